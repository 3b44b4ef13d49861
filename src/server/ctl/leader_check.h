/* Whether an engine may take a drive, whose targets it then reintegrates by itself. */
#pragma once

#include "common/fault.h"
#include "ctl/smd.pb-c.h"

struct har_instance;

/* err is 0 for a yes. Otherwise f, which is borrowed, has the refusal. */
typedef void (*srv_leader_check_cb)(int err, const struct fault *f, void *arg);

/*
 * Returns 0 for a yes, 1 if cb runs later, or a negative errno. `pools` are those of the engine, and
 * are borrowed until then; NULL: none.
 */
int srv_leader_check(struct har_instance *engine, const Ctl__SmdPoolResp *pools,
		     srv_leader_check_cb cb, void *arg);
