/*
 * Finds out how far each disabled rank of a pool is out, for pool_probe.c. A pool service answers
 * for a target that is out, but asks the rank about one in use, and waits if that rank is down. So
 * the survey asks running ranks first, and concludes what it can from the number of disabled targets.
 *
 * After a failed extension, the engine lists a rank as disabled but counts none of its targets, which
 * are in state new. Only a question tells such a rank from one that is partly out.
 */
#pragma once

#include "health/pool_probe.h"

/* Why ranks are asked, as a mask. */
enum health_survey_goal {
	HEALTH_SURVEY_DOWN    = 1U << 0, /* which ranks have targets that are not rebuilt */
	HEALTH_SURVEY_PARTIAL = 1U << 1, /* which ranks have targets in use */
	HEALTH_SURVEY_INDEXES = 1U << 2, /* which targets those are */
};

/* All zeroes is a survey of no ranks. */
struct health_survey {
	bool            rebuilds; /* false for the embedded engine, which takes no extension back */
	uint32_t        targets;  /* of each rank */
	uint64_t        uncounted; /* targets that are out on the ranks of `open` */
	struct rank_set open;      /* disabled ranks without an answer */
	struct rank_set unasked;   /* those of them that may still be asked */
	struct rank_set silent;    /* disabled ranks that do not run */
	struct rank_set dead;      /* ranks that do not run, and that the pool has not evicted */

	struct rank_set partial; /* those that have a target in use, or may have one */
	struct rank_set down, not_down;
	struct rank_set new_ranks; /* in no other set of answers */
};

/* Each rank has `targets`. `runs` may be NULL. Returns 0, -ENOMEM or -EBADMSG, as do the others. */
int  health_survey_init(struct health_survey *s, const Health__PoolStatus *status, uint32_t targets,
			health_rank_runs_fn runs, const void *arg);
void health_survey_fini(struct health_survey *s);
/* The next rank to ask for these goals. A rank that may be new, or is partial and among `returning`, is always asked. */
bool health_survey_next(const struct health_survey *s, unsigned goals,
			const struct rank_set *returning, uint32_t *ret);
/* Whether a rank that may be new has yet to be asked. */
bool health_survey_seeks_new_ranks(const struct health_survey *s);
/* Sets *ret_in_use to the indexes of the rank's targets in use. */
int health_survey_answer(struct health_survey *s, uint32_t rank,
			 const Mgmt__PoolQueryTargetResp *resp, struct rank_set *ret_in_use);
