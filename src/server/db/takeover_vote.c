/* Translates the result of a poll for the rules of migrate/election.h, and casts the vote. */
#include "server/db/takeover_vote.h"

#include <assert.h>
#include <stdio.h>

#include "common/str.h"

#define GRACE_MS 3000 /* A majority waits this long for the other replicas. */

static const struct srv_report *
find(const struct srv_poll_result *r, const char *address)
{
	for (size_t i = 0; i < r->n_reports; i++)
		if (str_eq(r->reports[i].address, address))
			return &r->reports[i];
	return NULL;
}

static struct mig_replica
view_of(const struct srv_vote *v, const struct srv_report *p)
{
	struct mig_replica m = {.address = p->address};

	if (p->state == SRV_REPLICA_UPSTREAM) {
		m.state        = MIG_REPLICA_UPSTREAM;
		m.position     = p->upstream.position;
		m.votes_for_us = v->own.is_candidate && p->upstream.ballot == v->own.ballot;
	} else if (p->state == SRV_REPLICA_RUNNING && p->copy->names_us) {
		m.state        = MIG_REPLICA_NATIVE;
		m.generation   = &p->copy->generation;
		m.data_version = p->copy->data_version;
		m.n_voters     = p->copy->n_voters;
		m.is_leader    = p->is_leader;
	} else if (p->state == SRV_REPLICA_BLANK) {
		m.state = MIG_REPLICA_BLANK;
	}
	return m;
}

/* The ballot of a replica that is a candidate, else 0. */
static uint64_t
ballot_of(const struct srv_report *p)
{
	return p != NULL && p->state == SRV_REPLICA_UPSTREAM && p->upstream.is_candidate
		   ? p->upstream.ballot
		   : 0;
}

/* Whether the vote that this replica has cast still binds it. */
static bool
vote_stands(const struct srv_vote *v, const struct srv_poll_result *r, enum mig_step step)
{
	const struct srv_report *candidate = find(r, v->candidate);
	enum mig_replica_state   state;

	if (v->own.ballot == 0)
		return false;
	if (v->own.is_candidate)
		return step == MIG_CAMPAIGN;
	state = candidate != NULL ? view_of(v, candidate).state : MIG_REPLICA_UNKNOWN;
	/* A candidate that does not answer may have converted the database. */
	if (state == MIG_REPLICA_UNKNOWN)
		return true;
	if (state == MIG_REPLICA_NATIVE)
		return true;
	return ballot_of(candidate) == v->own.ballot;
}

static bool
may_campaign(const struct srv_vote *v, const struct mig_decision *d, uint64_t now_ms)
{
	if (d->step != MIG_CAMPAIGN)
		return false;
	if (d->n_unknown == 0)
		return true;
	/* A replica that has not answered yet may have a newer log. */
	return now_ms - v->majority_ms >= GRACE_MS;
}

static void
cast(struct srv_vote *v, const struct srv_poll_result *r, const struct mig_decision *d,
     uint64_t now_ms)
{
	assert(d->step != MIG_CONVERT && d->step != MIG_FOLLOW);
	assert(d->step != MIG_WAIT_PEER || d->peer != NULL);
	if (d->step == MIG_WAIT_MAJORITY)
		v->majority_ms = 0;
	else if (v->majority_ms == 0)
		v->majority_ms = now_ms;
	if (vote_stands(v, r, d->step))
		return;
	v->own.is_candidate = may_campaign(v, d, now_ms);
	if (v->own.is_candidate)
		v->own.ballot = r->random;
	else if (d->step == MIG_WAIT_PEER)
		v->own.ballot = ballot_of(find(r, d->peer));
	else
		v->own.ballot = 0;
	(void)snprintf(v->candidate, sizeof(v->candidate), "%s", d->peer != NULL ? d->peer : "");
}

struct mig_decision
srv_vote_step(struct srv_vote *v, const char *address, const struct srv_poll_result *r,
	      uint64_t now_ms)
{
	struct mig_replica  view[SRV_PEERS_MAX + 1];
	struct mig_decision d;
	size_t              n = 1;

	for (size_t i = 0; i < r->n_reports && n < ARRAY_SIZE(view); i++) {
		if (!r->reports[i].is_listed)
			continue;
		view[n++] = view_of(v, &r->reports[i]);
		if (v->system_id == 0 && r->reports[i].state == SRV_REPLICA_UPSTREAM)
			v->system_id = r->reports[i].system_id;
	}
	view[0] = (struct mig_replica){.address      = address,
				       .state        = MIG_REPLICA_UPSTREAM,
				       .position     = v->own.position,
				       .data_version = v->data_version,
				       .votes_for_us = n == 1 || v->own.is_candidate};
	for (size_t i = 0; i < n; i++)
		v->written_ns = MAX(v->written_ns, view[i].position.written_ns);
	v->n_replicas = n;
	d             = mig_decide(view, n);
	/*
	 * If only a minority has logs, they cannot elect a second converter. The result then accepts
	 * changes at once, because the blank replicas may be waiting for a format.
	 */
	v->needs_majority = n > 1 && d.n_logs > n / 2;
	if (d.step != MIG_CONVERT && d.step != MIG_FOLLOW)
		cast(v, r, &d, now_ms);
	return d;
}
