/* An event in words, for dmg system events and the console. The texts are not escaped. */
#pragma once

#include <daos_control/events.h>

#include "common/str.h"

struct dmg_event_text {
	struct strbuf subject; /* "pool tank, rank 3, on host3" */
	struct strbuf message; /* the error of a change comes first */
	struct strbuf caller;  /* "by alice (admin) from 10.0.0.9" */
};

/* Records the host names in the events (common/host_names.h). Call it before they are described. */
void dmg_learn_event_hosts(const struct daosctl_events *events);
/* Describes events->v[index]. 0 or -ENOMEM; the result needs dmg_event_text_fini() either way. */
int  dmg_describe_event(const struct daosctl_events *events, size_t index,
			struct dmg_event_text *ret);
void dmg_event_text_fini(struct dmg_event_text *text);
