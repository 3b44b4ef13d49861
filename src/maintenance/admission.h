/* The leader's decision on a request to take hosts out of service. No I/O. */
#pragma once

#include "maintenance/verdict.h"

/* It points into the facts and the request. */
struct health_admission {
	Admin__Decision decision;
	const char     *next_leader; /* NULL: the leader stays, or no replica can take over */

	Admin__ReserveReq    granted;
	struct health_report report;
	VEC(char *) notes;
	VEC(char *) names;
	VEC(Admin__PoolRanks *) disabled;
	VEC(void *) memory;
};

/*
 * A refusal is in the decision. The granted request names no address if none of the hosts needs a
 * reservation. Release *ret in any case, and do not move it. Errors as for health_evaluate().
 */
int  health_admit(const Health__SystemFacts *facts, const Admin__ReserveReq *req,
		  struct health_admission *ret);
void health_admission_fini(struct health_admission *a);

/* How the notes begin that forecast the steps of a removal. */
#define HEALTH_STEP_NOTE "Planned step "

/* Whether a note of a decision does more than describe the work. */
bool health_note_is_warning(const char *note);

/* Adds the names of the pools that may use the ranks, and returns their number. */
size_t health_name_pools(const Health__SystemFacts *facts, const struct rank_set *ranks,
			 struct strbuf *out);
