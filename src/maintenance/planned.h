/* Judgements for planned work: stopping and draining hosts, and waiting for pools. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"
#include "health/reservations.h"

/*
 * Whether the system survives stopping the hosts with hosts[i] set; i is the index in facts->hosts.
 * The report is OK; ERROR with the reasons; or WARN for a yes with conditions. The conditions are
 * the problems of severity WARN, and can also stand beside reasons. Errors as above.
 */
int health_ok_to_stop(const Health__SystemFacts *facts, const bool *hosts,
		      struct health_report *ret);

enum health_purpose {
	HEALTH_FOR_HOLD,    /* the pools keep the ranks, and wait for them */
	HEALTH_FOR_DEGRADE, /* the pools exclude the ranks, and do not rebuild */
	HEALTH_FOR_DRAIN,
	HEALTH_FOR_REMOVAL,
	HEALTH_FOR_RESTART, /* a held step of a rolling restart: servers and storage stay */
};

/*
 * Whether the hosts with hosts[i] set may stop for a purpose; i is the index in facts->hosts. The
 * report is OK, or ERROR with the reasons. It has no conditions. A command that is repeated for
 * reserved hosts passes. Errors as for health_evaluate().
 *
 * Pools that are in progress are left out, because only a reservation keeps further ones off the ranks.
 */
int health_may_stop(const Health__SystemFacts *facts, const bool *hosts,
		    enum health_purpose purpose, struct health_report *ret);
/* The same once the hosts are reserved. A pool in progress that may have their ranks is a reason. */
int health_may_stop_now(const Health__SystemFacts *facts, const bool *hosts,
			enum health_purpose purpose, struct health_report *ret);

/*
 * Whether held hosts may also be rebooted. The report is OK, or WARN with a condition if that
 * may erase ramdisks that pools use. Errors as for health_evaluate().
 */
int health_may_reboot(const Health__SystemFacts *facts, const bool *hosts,
		      struct health_report *ret);

/* The option that overrides a reason. --force also overrides those of the first kind. */
enum health_override {
	HEALTH_OVERRIDE_UNAVAILABLE, /* --allow-unavailable */
	HEALTH_OVERRIDE_FORCE,
	HEALTH_OVERRIDE_NEVER,
};

/* `reason` is a problem that health_may_stop() reported for the same purpose. */
enum health_override health_reason_override(enum health_purpose          purpose,
					    const struct health_problem *reason);

enum health_goal {
	HEALTH_GOAL_WHOLE,    /* the ranks serve their pools, which have their full redundancy */
	HEALTH_GOAL_DRAINED,  /* no pool has data on the ranks */
	HEALTH_GOAL_RELEASED, /* nor a service replica, which it moves once the ranks have stopped */
};

enum health_progress {
	HEALTH_REACHED,
	HEALTH_IN_PROGRESS, /* a rebuild runs */
	HEALTH_STALLED,
	HEALTH_BLOCKED, /* waiting does not help */
};

/* Returns enum health_progress or a negative errno. Unless the goal is reached, `why` gets a line. */
int health_progress(const Health__SystemFacts *facts, const struct rank_set *ranks,
		    enum health_goal goal, struct strbuf *why);
