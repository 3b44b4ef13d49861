/* Judgements for planned work: draining hosts, and waiting for pools. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"

/* The reservation of facts->hosts[index]; NULL: it has none. */
const Admin__Reservation *health_host_reservation(const Health__SystemFacts *facts, size_t index);

/*
 * Whether the pools can move their data off the hosts with stop[i] set. For a removal, also whether
 * the system can do without those hosts. Report and errors as for health_ok_to_stop().
 */
int health_ok_to_drain(const Health__SystemFacts *facts, const bool *stop, bool removal,
		       struct health_report *ret);

enum health_goal {
	HEALTH_GOAL_WHOLE,    /* the ranks run, and their pools have their full redundancy */
	HEALTH_GOAL_DRAINED,  /* no pool has data on the ranks */
	HEALTH_GOAL_RELEASED, /* nor a service replica, which it moves once the ranks have stopped */
};

enum health_progress {
	HEALTH_REACHED,
	HEALTH_UNDER_WAY, /* a rebuild runs */
	HEALTH_STALLED,
	HEALTH_BLOCKED, /* waiting does not help */
};

/* Returns enum health_progress or a negative errno. Unless the goal is reached, `why` gets a line. */
int health_progress(const Health__SystemFacts *facts, const struct rank_set *ranks,
		    enum health_goal goal, struct strbuf *why);
/* The ranks of a text such as "0-3" that are among `ranks`. *ret is replaced. -EBADMSG, -ENOMEM. */
int health_ranks_among(const char *text, const struct rank_set *ranks, struct rank_set *ret);
