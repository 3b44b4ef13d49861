/* Each report asks for a new poll, also while an earlier one waits for a silent host. */
#include "server/absence/failures.h"

#include <assert.h>

#include "system/membership.h"

#define GAP_MS           50 /* between the starts of two polls */
#define GAP_PER_HOST_MS  2
#define REPEAT_MIN_MS    1000 /* without new reports */
#define REPEAT_MAX_MS    10000
#define NOTICE_MS        3000
#define DISPUTE_MS       6000 /* until then the report of a death may still be spreading */
#define OVERDUE_MS       10000
#define LEGACY_REPORT_MS 60000 /* such a report counts for this long */

enum stage {
	STAGE_REPORTED,
	STAGE_UNCONFIRMED, /* too few hosts confirm it, and that was logged */
	STAGE_EXCLUDING,
};

struct avail_failure {
	uint32_t        rank;
	uint64_t        incarnation;
	enum stage      stage;
	uint64_t        first_poll; /* that started after the first report */
	uint64_t        last_poll;  /* and after the latest */
	uint64_t        since_ms;
	struct rank_set legacy_senders;
	uint64_t        legacy_ms; /* of the latest of their reports */
	bool            disputed;  /* for some time; see is_disputed() */
};

static bool
is_excludable(const struct avail_failures_input *in, uint32_t rank, uint64_t incarnation)
{
	/* The rank is no member, is excluded already, or has started again since. */
	if (sys_event_rank_dead(&in->members, rank, incarnation) != SYS_EVENT_APPLY)
		return false;
	return !sys_rank_state_is_protected(in->state_of(rank, in->arg));
}

static bool
is_unproven(const struct avail_failures_input *in, uint32_t rank)
{
	return in->unproven != NULL && rank_set_has(in->unproven, rank) &&
	       sys_members_by_rank(&in->members, rank)->state == SYS_MEMBER_JOINED;
}

static struct avail_failure *
find(const struct avail_failures *f, uint32_t rank)
{
	vec_foreach (&f->list, x)
		if (x->rank == rank)
			return x;
	return NULL;
}

static void
drop(struct avail_failures *f, size_t index)
{
	rank_set_fini(&f->list.v[index].legacy_senders);
	vec_remove(&f->list, index);
}

void
avail_failures_fini(struct avail_failures *f)
{
	vec_foreach (&f->list, x)
		rank_set_fini(&x->legacy_senders);
	vec_fini(&f->list);
	*f = (struct avail_failures){0};
}

int
avail_failures_report(struct avail_failures *f, const struct avail_failures_input *in,
		      uint32_t rank, uint64_t incarnation, const uint32_t *legacy_sender)
{
	struct avail_failure *x     = find(f, rank);
	struct avail_failure  added = {.rank        = rank,
				       .incarnation = incarnation,
				       .first_poll  = in->next_poll,
				       .since_ms    = in->now_ms};

	if (!is_excludable(in, rank, incarnation))
		return 0;
	if (incarnation == 0)
		added.incarnation = sys_members_by_rank(&in->members, rank)->incarnation;
	if (x != NULL && x->incarnation < added.incarnation) { /* it has been alive in between */
		drop(f, (size_t)(x - f->list.v));
		x = NULL;
	}
	if (x == NULL) {
		if (vec_push(&f->list, added) < 0)
			return -ENOMEM;
		x = &f->list.v[f->list.n - 1];
	}
	x->last_poll   = in->next_poll;
	f->reported_ms = in->now_ms;
	f->poll_due_ms = MAX(in->now_ms, f->polled_ms + GAP_MS + GAP_PER_HOST_MS * f->n_hosts);
	if (legacy_sender == NULL || incarnation < x->incarnation)
		return 0;
	x->legacy_ms = in->now_ms;
	return rank_set_add(&x->legacy_senders, *legacy_sender % RANK_MAX);
}

bool
avail_failures_poll(struct avail_failures *f, const struct avail_failures_input *in)
{
	uint64_t pause_ms = MIN(in->now_ms - f->reported_ms, (uint64_t)REPEAT_MAX_MS);

	for (size_t i = f->list.n; i-- > 0;)
		if (!is_excludable(in, f->list.v[i].rank, f->list.v[i].incarnation))
			drop(f, i);
	if (f->list.n == 0)
		return false;
	f->polled_ms   = in->now_ms;
	f->poll_due_ms = in->now_ms + MAX(pause_ms, (uint64_t)REPEAT_MIN_MS);
	return true;
}

/* All hosts have answered, and some but too few vote "dead". */
static bool
is_disputed(const struct sys_tally *tally)
{
	return tally->finding == SYS_FINDING_UNCONFIRMED && tally->unknown == 0 &&
	       tally->dead_votes > 0;
}

static void
add_verdict(struct avail_failure_verdicts *out, const struct avail_failure *x,
	    struct sys_tally tally)
{
	assert(out->list.n < out->list.cap);
	assert((tally.finding == SYS_FINDING_DEAD) == (x->stage == STAGE_EXCLUDING));
	out->list.v[out->list.n++] = (struct avail_failure_verdict){x->rank, x->incarnation, tally};
}

/* Returns whether the report is kept. `out` has room for a verdict. */
static bool
judge(struct avail_failure *x, const struct avail_failures_input *in, const struct avail_poll *poll,
      const struct sys_evidence *evidence, struct avail_failure_verdicts *out)
{
	uint64_t                age_ms = in->now_ms - x->since_ms;
	struct sys_death_report report = {
	    .rank = x->rank, .incarnation = x->incarnation, .overdue = age_ms >= OVERDUE_MS};
	struct sys_tally tally;

	if (x->stage == STAGE_EXCLUDING || poll->number < x->first_poll)
		return true;
	if (in->now_ms - x->legacy_ms >= LEGACY_REPORT_MS)
		rank_set_fini(&x->legacy_senders);
	report.legacy_reports = rank_set_count(&x->legacy_senders);
	tally                 = sys_evidence_judge(evidence, &report);
	if (tally.finding == SYS_FINDING_OBSOLETE)
		return false;
	if (!is_excludable(in, x->rank, x->incarnation))
		return false;
	if (poll->complete)
		x->disputed = is_disputed(&tally) && age_ms >= DISPUTE_MS;

	switch (tally.finding) {
	case SYS_FINDING_DEAD:
		/* Without the group map, its engine had no chance to refute the suspicion. */
		if (is_unproven(in, x->rank))
			return true;
		x->stage = STAGE_EXCLUDING;
		add_verdict(out, x, tally);
		return true;
	case SYS_FINDING_WITHDRAWN:
		/* A report that is newer than this poll still needs its own. */
		if (poll->number < x->last_poll)
			return true;
		add_verdict(out, x, tally);
		return false;
	case SYS_FINDING_UNCONFIRMED:
		if (x->stage == STAGE_REPORTED && poll->complete && age_ms >= NOTICE_MS) {
			x->stage = STAGE_UNCONFIRMED;
			add_verdict(out, x, tally);
		}
		return true;
	default:
		return true;
	}
}

int
avail_failures_judge(struct avail_failures *f, const struct avail_failures_input *in,
		     const struct avail_poll *poll, struct avail_failure_verdicts *out)
{
	struct sys_evidence *evidence = NULL;
	int                  r;

	f->n_hosts = poll->n_hosts;
	if (f->list.n == 0)
		return 0;
	r = vec_reserve(&out->list, out->list.n + f->list.n)
		?: sys_evidence_new(&in->members, poll->hosts, poll->n_hosts, &evidence);
	for (size_t i = f->list.n; r == 0 && i-- > 0;)
		if (!judge(&f->list.v[i], in, poll, evidence, out))
			drop(f, i);
	sys_evidence_free(evidence);
	return r;
}

void
avail_failures_excluded(struct avail_failures *f, uint32_t rank)
{
	struct avail_failure *x = find(f, rank);

	if (x != NULL)
		x->stage = STAGE_REPORTED;
}

bool
avail_failures_are_disputed(const struct avail_failures *f)
{
	vec_foreach (&f->list, x)
		if (x->disputed)
			return true;
	return false;
}
