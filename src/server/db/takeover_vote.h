/*
 * One replica's part in the election of a takeover, as a pure function of the polls. A candidate
 * publishes a random ballot, and another replica votes by publishing the same one. A vote stands until
 * the candidate is seen without that ballot, because a silent candidate may have converted the database.
 */
#pragma once

#include "server/db/poll_result.h"

struct srv_vote {
	struct srv_upstream own;
	uint64_t            data_version;             /* of upstream's database here */
	char                candidate[SYS_ADDR_SIZE]; /* the replica that it voted for */
	uint64_t            majority_ms;    /* since when a majority answers; 0: none does */
	size_t              n_replicas;     /* in the last poll, including this one */
	bool                needs_majority; /* Changes wait until a majority has the result. */
	uint64_t system_id;  /* the identity that hosts had before upstream ran; 0: none */
	uint64_t written_ns; /* the latest write that any replica reported */
};

/* Decides the next step of the replica at `address`, and updates its vote. ret.peer borrows from r. */
struct mig_decision srv_vote_step(struct srv_vote *v, const char *address,
				  const struct srv_poll_result *r, uint64_t now_ms);
