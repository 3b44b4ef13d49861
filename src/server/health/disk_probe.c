/* At most one probe runs, so a file system that hangs for days costs one thread. */
#include "server/health/disk_probe.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void
srv_disk_probe_tick(struct srv_disk_probe *p, bool may_start)
{
	int r = p->queue != NULL ? io_queue_wait(p->queue, 0) : 0;

	if (r == -EINPROGRESS) {
		if (++p->running_s >= SRV_DISK_HUNG_S)
			p->error = -ETIMEDOUT;
		return;
	}
	p->error     = may_start ? r : 0;
	p->running_s = 0;
	if (++p->idle_s < SRV_DISK_INTERVAL_S || !may_start)
		return;
	p->idle_s = 0;
	/* Without memory, the next interval tries again. */
	if (p->queue != NULL || io_queue_new(&p->queue) == 0)
		(void)io_queue_run(p->queue, p->fn, p->path, strlen(p->path) + 1, 0);
}

void
srv_disk_probe_fini(struct srv_disk_probe *p)
{
	p->queue = io_queue_free(p->queue);
	free(p->path);
}
