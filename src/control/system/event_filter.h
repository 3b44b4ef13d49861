/* The conditions of a request for events. No I/O. */
#pragma once

#include <daos_control/events.h>

#include "admin/events.pb-c.h"
#include "common/hostlist.h"
#include "common/ranks.h"
#include "common/vec.h"

struct ctl_event_filter {
	const struct daosctl_events_req *req;      /* borrowed */
	uint32_t                         severity; /* the highest number that passes */
	struct rank_set                  ranks;
	VEC(char *) hosts;
	/* The caller may add the ranks of those hosts: an event about one of them then matches. */
	struct rank_set host_ranks;
};

/* -EINVAL with a message for a bad condition. Call ctl_event_filter_fini() also then. */
int  ctl_event_filter_init(struct ctl_event_filter *f, const struct daosctl_events_req *req,
			   struct daosctl_error *e);
void ctl_event_filter_fini(struct ctl_event_filter *f);
bool ctl_event_filter_match(const struct ctl_event_filter *f, const Admin__Event *e);
/* "error", "warning" or "notice". */
const char *ctl_event_severity(uint32_t severity);
