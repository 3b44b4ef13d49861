/* Probes one path again and again on a thread of its own. It counts seconds, and reads no clock. */
#pragma once

#include "common/io_queue.h"

#define SRV_DISK_INTERVAL_S 4
#define SRV_DISK_HUNG_S     15 /* a probe that takes less is only slow */

struct srv_disk_probe {
	io_task_fn       fn; /* gets the path */
	char            *path;
	struct io_queue *queue; /* NULL before the first probe */
	unsigned         idle_s, running_s;
	int              error; /* of the last probe, or -ETIMEDOUT while it hangs */
};

/* Call it once a second. */
void srv_disk_probe_tick(struct srv_disk_probe *p, bool may_start);
/* Frees the path too. A probe that hangs is left behind. */
void srv_disk_probe_fini(struct srv_disk_probe *p);
