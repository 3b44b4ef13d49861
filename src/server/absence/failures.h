/*
 * Ranks that were reported dead and are not excluded yet. It has no clock, socket or database. A
 * report may be of any age, so it only asks for a poll of the hosts, and system/evidence.h counts
 * the votes of that poll.
 *
 * A report is kept until the rank is excluded or protected, starts again, or no engine considers it
 * dead.
 */
#pragma once

#include "system/evidence.h"
#include "system/reservation.h"

/* The engines' views, as far as they have arrived. */
struct avail_poll {
	uint64_t                    number; /* rises in the order of their starts */
	bool                        complete;
	const struct sys_host_view *hosts; /* by address */
	size_t                      n_hosts;
};

struct avail_failures_input {
	uint64_t           now_ms; /* monotonic */
	uint64_t           next_poll;
	struct sys_members members;
	enum sys_rank_state (*state_of)(uint32_t rank, const void *arg);
	const void *arg;
	/* Their engines run, but could not refute a suspicion without the group map. May be NULL. */
	const struct rank_set *unproven;
};

/* All zeroes: no reports. */
struct avail_failures {
	VEC(struct avail_failure) list;
	size_t   n_hosts; /* of the latest poll */
	uint64_t reported_ms;
	uint64_t polled_ms;
	uint64_t poll_due_ms; /* call avail_failures_poll() then */
};

void avail_failures_fini(struct avail_failures *f);
/*
 * incarnation 0: the one that joined last. legacy_sender identifies a server that cannot be polled,
 * whose report then counts as its vote; NULL for all others. -ENOMEM.
 */
int avail_failures_report(struct avail_failures *f, const struct avail_failures_input *in,
			  uint32_t rank, uint64_t incarnation, const uint32_t *legacy_sender);
/* Returns whether to poll now. If not, no report is left. */
bool avail_failures_poll(struct avail_failures *f, const struct avail_failures_input *in);

/*
 * After SYS_FINDING_DEAD, the caller excludes the rank and then calls avail_failures_excluded().
 * Any other finding is only for the log, and is returned once.
 */
struct avail_failure_verdict {
	uint32_t         rank;
	uint64_t         incarnation;
	struct sys_tally tally;
};
struct avail_failure_verdicts {
	VEC(struct avail_failure_verdict) list;
};
/* Judges the reports that are older than the poll. Adds to *out. -ENOMEM. */
int avail_failures_judge(struct avail_failures *f, const struct avail_failures_input *in,
			 const struct avail_poll *poll, struct avail_failure_verdicts *out);
/* Call it also after an exclusion that failed, so that the next poll tries again. */
void avail_failures_excluded(struct avail_failures *f, uint32_t rank);
/* Whether the hosts keep disagreeing about a rank, as they do if the fabric does not connect them all. */
bool avail_failures_are_disputed(const struct avail_failures *f);
