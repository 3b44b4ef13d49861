/* When the engines may stop for an upgrade, and which of them may join afterwards. Pure. */
#pragma once

#include "admin/upgrade.pb-c.h"
#include "common/fault.h"
#include "health/facts.pb-c.h"
#include "system/membership.h"

/* In all these, `u` is the stored upgrade, or NULL if there has been none. */

/* Whether no rank has joined since a stop for an upgrade, whose check of the pools so still holds. */
bool avail_upgrade_is_untouched(const Admin__EngineUpgrade *u, const struct sys_members *ms);
/* Whether the rank has not joined since the stop. m is NULL for an engine without a rank. */
bool avail_upgrade_awaits(const Admin__EngineUpgrade *u, const struct sys_member *m);
/* -EPERM if the next release might have to finish a move of data that this one has begun. */
int avail_upgrade_check_pools(const Health__SystemFacts *facts, bool must_answer, struct fault *f);

enum avail_upgrade_verdict {
	AVAIL_UPGRADE_ADMIT,
	AVAIL_UPGRADE_DEFER,  /* the engine stops again, and has not failed */
	AVAIL_UPGRADE_ADOPT,  /* store its release; the server repeats the join */
	AVAIL_UPGRADE_REFUSE, /* it has another release */
};
/* release is "" if it is not known. f is set for DEFER and REFUSE. */
enum avail_upgrade_verdict avail_upgrade_judge_join(const Admin__EngineUpgrade *u,
						    const struct sys_member *m, const char *release,
						    struct fault *f);
