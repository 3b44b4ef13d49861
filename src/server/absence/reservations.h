/*
 * The commands that make, renew and end reservations: which of them are refused, and what the
 * others store. Pure, like machine.h. The caller commits the edits in one log entry, if the table is
 * still the same, and the machine sees the result in the database.
 */
#pragma once

#include "system/reservation.h"

#define AVAIL_REQUEST_TEXT_MAX 200 /* bytes of a reason or a login */

struct avail_edit_input {
	struct sys_members             members;
	const struct sys_reservations *table;

	/* Only avail_reserve() reads these. */
	uint64_t           wall_ms;
	const char        *owner;  /* who asks */
	const char *const *voters; /* their addresses; a voter can be reserved without ranks */
	size_t             n_voters;
};

struct avail_edits {
	VEC(Admin__Reservation *) put;
	VEC(const char *) drop; /* names in the input's table */
	bool pause;             /* store SYS_POOL_EXCLUSION_PAUSED with them */
	bool has_requests;      /* avail_cancel(): a stop or a removal must still end */
};
void avail_edits_fini(struct avail_edits *edits);

/*
 * The next three always set *ret, and leave it empty if they fail. They return 0, -ENOMEM, -ESTALE
 * if the client must ask again, or another negative errno with the refusal in f.
 */

/* -ESTALE: req->seen is not the digest of the table. */
int avail_reserve(const struct avail_edit_input *in, const Admin__ReserveReq *req,
		  struct avail_edits *ret, struct fault *f);
/* Ends the leader's work for the named hosts, which stay in maintenance. */
int avail_cancel(const struct avail_edit_input *in, const Admin__ReleaseReq *req,
		 struct avail_edits *ret, struct fault *f);
/* It ignores names that are not reserved. -ESTALE: a stop is on its way to a host. */
int avail_release(const struct avail_edit_input *in, const Admin__ReleaseReq *req,
		  struct avail_edits *ret, struct fault *f);

/* The refusals of avail_reserve() that follow from the request alone. */
int avail_check_reserve(const Admin__ReserveReq *req, struct fault *f);
/* Whether each of the ranks has joined, is excluded by an administrator, or is no member. */
bool avail_ranks_run(const struct sys_members *ms, const struct rank_set *ranks);
