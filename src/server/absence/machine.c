/* The step: matches the leader's memory with the stored state, and applies the rules in order. */
#include <assert.h>

#include "rpc/message.h"
#include "server/absence/machine_private.h"

#define CHANGES_MAX 128 /* of each kind, so that they fit in one log entry */

#define MOVING_MS          200
#define STEADY_MS          1000
#define POLL_MOVING_MS     200
#define POLL_STEADY_MS     2000
#define POLL_PER_MEMBER_MS 2
/* Two such polls leave time for a pool's question that was already on its way. */
#define MAP_POLL_MS 1000

/* ---- helpers ---- */

void
avail_check(struct avail_step *s, int r)
{
	if (r < 0 && s->error == 0)
		s->error = r;
}

void
avail_intersect(struct avail_step *s, const struct rank_set *set, const struct rank_set *other,
		struct rank_set *out)
{
	avail_check(s, rank_set_intersect(set, other, out));
}

void
avail_subtract(struct avail_step *s, struct rank_set *set, const struct rank_set *other)
{
	avail_check(s, health_ranks_remove(set, other));
}

bool
avail_overlap(const struct rank_set *set, const struct rank_set *other)
{
	return health_ranks_meet(set, other);
}

bool
avail_request(struct avail_step *s, struct avail_request request, const struct rank_set *ranks)
{
	if (ranks != NULL)
		avail_check(s, rank_set_copy(&request.ranks, ranks));
	if (s->error == 0)
		avail_check(s, vec_push(&s->out->requests, request));
	if (s->error != 0)
		rank_set_fini(&request.ranks);
	return s->error == 0;
}

void
avail_add_reservation(struct avail_step *s, const Admin__Reservation *msg)
{
	struct avail_reservation_change change = {.is_new = true};

	if (s->error != 0)
		return;
	change.msg = rpc_message_copy(&msg->base);
	avail_check(s, change.msg != NULL ? vec_push(&s->out->reservations, change) : -ENOMEM);
	if (s->error != 0 && change.msg != NULL)
		admin__reservation__free_unpacked(change.msg, NULL);
}

bool
avail_hosts_are_current(const struct avail *a)
{
	return a->hosts.known && a->hosts.epoch == a->epoch;
}

bool
avail_pool_is_current(const struct avail *a, const struct avail_pool *p)
{
	return p->known && !p->stale && p->epoch == a->epoch;
}

uint64_t
avail_epoch_ms(const struct avail_step *s)
{
	if (s->a->timed_epoch != s->a->epoch || s->a->epoch_ms == 0)
		s->a->epoch_ms = s->in->now_ms;
	s->a->timed_epoch = s->a->epoch;
	return s->a->epoch_ms;
}

uint64_t
avail_stalled_ms(const struct avail_step *s, const struct avail_item *x)
{
	return s->in->now_ms - MAX(x->progress->since_ms, s->a->advanced_ms);
}

/* ---- memory ---- */

static void
progress_fini(struct avail_progress *p)
{
	free(p->name);
	free(p->error);
	rank_set_fini(&p->silent);
	rank_set_fini(&p->chosen);
}

static void
begin_state(struct avail_step *s, struct avail_progress *p, const Admin__Reservation *msg)
{
	struct avail_progress next = {.name       = TAKE_PTR(p->name),
				      .begin_ms   = msg->begin_ms,
				      .state      = msg->state,
				      .phase      = msg->phase,
				      .drive      = msg->drive,
				      .since_ms   = s->in->now_ms,
				      .moved_ms   = s->in->now_ms,
				      .epoch      = ++s->a->epoch,
				      .end_ms     = p->end_ms,
				      .left_ms    = p->left_ms,
				      .spent_ms   = p->spent_ms,
				      .counted_ms = s->in->now_ms};

	progress_fini(p);
	*p = next;
}

/* Both lists are sorted, so one pass merges them. */
static int
match_reservations(struct avail_step *s)
{
	struct avail           *a    = s->a;
	__typeof__(a->progress) next = {0};
	size_t                  k    = 0;
	int                     r    = vec_reserve(&next, s->in->table->list.n);

	if (r < 0)
		return r;
	vec_foreach (&s->in->table->list, stored) {
		const Admin__Reservation *msg = stored->msg;
		struct avail_progress     p   = {0};

		for (; k < a->progress.n && strcmp(a->progress.v[k].name, msg->name) < 0; k++)
			progress_fini(&a->progress.v[k]);
		if (k < a->progress.n && str_eq(a->progress.v[k].name, msg->name))
			p = a->progress.v[k++];
		else
			p.name = strdup(msg->name);
		if (p.name == NULL) {
			r = -ENOMEM;
			continue;
		}
		if (p.epoch == 0 || p.state != msg->state || p.phase != msg->phase ||
		    p.begin_ms != msg->begin_ms || p.drive != msg->drive)
			begin_state(s, &p, msg);
		next.v[next.n++] = p;
	}
	for (; k < a->progress.n; k++)
		progress_fini(&a->progress.v[k]);
	free(a->progress.v);
	a->progress = next;
	return r;
}

static void
list_items(struct avail_step *s)
{
	const struct sys_members *ms = &s->in->members;
	AVAIL_RANKS(members);

	assert(s->a->progress.n == s->in->table->list.n);
	for (size_t i = 0; i < ms->n; i++)
		if ((ms->v[i]->state & SYS_MEMBERS_AVAILABLE) != 0)
			avail_check(s, rank_set_add(&s->joined, ms->v[i]->rank));
		else if (ms->v[i]->state == SYS_MEMBER_EXCLUDED)
			avail_check(s, rank_set_add(&s->excluded, ms->v[i]->rank));
		else if (ms->v[i]->state == SYS_MEMBER_ADMIN_EXCLUDED)
			avail_check(s, rank_set_add(&s->admin_excluded, ms->v[i]->rank));
	for (size_t i = 0; i < ms->n; i++)
		if (ms->v[i]->state != SYS_MEMBER_ADMIN_EXCLUDED)
			avail_check(s, rank_set_add(&members, ms->v[i]->rank));
	avail_check(s, rank_set_merge(&s->outside, &s->excluded)
			   ?: rank_set_merge(&s->outside, &s->admin_excluded));
	avail_check(s, vec_reserve(&s->items, s->in->table->list.n));
	for (size_t i = 0; s->error == 0 && i < s->in->table->list.n; i++) {
		const struct sys_reservation *stored = &s->in->table->list.v[i];
		struct avail_item            *x      = &s->items.v[s->items.n++];

		*x = (struct avail_item){.msg      = stored->msg,
					 .state    = stored->msg->state,
					 .progress = &s->a->progress.v[i]};
		avail_intersect(s, &members, &stored->ranks, &x->ranks);
		avail_check(s, rank_set_merge(&s->named, &x->ranks));
		avail_classify(s, x);
	}
}

/* ---- hosts ---- */

static bool
needs_hosts(const struct avail_step *s)
{
	vec_foreach (&s->items, x)
		if (reservation_is_step(x->msg) ||
		    (!reservation_is_drain(x->msg) && !reservation_is_plan(x->msg)))
			return true;
	return s->moving || avail_absences_need_polls(s);
}

static void
forget_hosts(struct avail *a, bool known)
{
	struct avail_hosts *h = &a->hosts;

	rank_set_fini(&h->listed);
	rank_set_fini(&h->running);
	rank_set_fini(&h->dead);
	rank_set_fini(&h->unpolled);
	avail_forget_faults(h);
	h->known      = known;
	h->epoch      = a->epoch;
	h->has_writes = false;
}

static void
request_poll(struct avail_step *s, bool needs_writes)
{
	struct avail_hosts     *h          = &s->a->hosts;
	enum avail_request_kind kind       = needs_writes ? AVAIL_POLL_WRITES : AVAIL_POLL;
	uint64_t                gap        = POLL_PER_MEMBER_MS * s->in->members.n;
	bool                    converging = s->a->absences.is_settling;

	vec_foreach (&s->items, x) {
		if (reservation_awaits_writes(x->msg))
			kind = AVAIL_POLL_WRITES;
		converging |= (x->state == AVAIL_STATE(CONVERGING) ||
			       x->state == AVAIL_STATE(REINTEGRATING)) &&
			      !avail_has_converged(s, x->progress);
	}
	if (avail_hosts_are_current(s->a))
		gap += s->moving ? POLL_MOVING_MS : POLL_STEADY_MS;
	if (h->in_flight || (h->known && s->in->now_ms - h->ended_ms < gap))
		return;
	if (converging && h->request != AVAIL_POLL_MAP && s->in->now_ms - h->map_ms >= MAP_POLL_MS)
		kind = AVAIL_POLL_MAP;
	if (avail_request(s, (struct avail_request){.kind = kind}, NULL)) {
		h->in_flight     = true;
		h->request       = kind;
		h->request_epoch = s->a->epoch;
	}
}

/* ---- the step ---- */

static bool
has_quorum(const struct avail_step *s, const struct avail_stored_pool *pool)
{
	size_t up = 0;

	for (size_t i = 0; i < pool->n_service_ranks; i++)
		up += rank_set_has(&s->joined, pool->service_ranks[i]);
	return up > pool->n_service_ranks / 2;
}

static void
decide(struct avail_step *s, bool polls)
{
	struct avail_actions *out = s->out;

	vec_foreach (&s->a->pools, p)
		p->has_quorum = has_quorum(s, p->stored);
	vec_foreach (&s->a->bystanders, p)
		p->has_quorum = has_quorum(s, p->stored);
	if (polls)
		avail_follow_absences(s);
	avail_watch_pools(s);
	vec_foreach (&s->a->pools, p)
		avail_treat(s, p);
	avail_decide_pause(s);
	s->a->pools_may_exclude = s->error == 0 && out->exclusion != SYS_POOL_EXCLUSION_PAUSED &&
				  (s->a->absences.is_current || s->in->n_pools == 0);
	vec_foreach (&s->a->pools, p)
		if (out->policies.n < CHANGES_MAX)
			avail_store_policy(s, p);
	for (size_t i = 0, n = 0; i < s->items.n && n < CHANGES_MAX; i++) {
		avail_advance(s, &s->items.v[i]);
		n += s->items.v[i].changed || s->items.v[i].dropped;
	}
	if (polls)
		avail_await_late_hosts(s);
	vec_foreach (&s->items, x)
		if (x->changed || x->dropped)
			avail_check(s,
				    vec_push(&out->reservations, (struct avail_reservation_change){
								     .msg         = x->msg,
								     .from        = x->state,
								     .drop        = x->dropped,
								     .has_stalled = x->has_stalled,
								     .reason      = x->reason}));
	out->store = s->error == 0 && (out->reservations.n > 0 || out->policies.n > 0 ||
				       out->exclusion != s->in->exclusion);
}

static void
run(struct avail_step *s)
{
	bool polls = needs_hosts(s), pools = s->in->exclusion != SYS_POOL_EXCLUSION_OPEN;

	/* A stopped system is not polled. Its first join changes the database. */
	if (!polls || rank_set_empty(&s->joined))
		forget_hosts(s->a, polls);
	if (!polls)
		rank_set_fini(&s->a->absences.silent);
	if (!polls && !pools && s->items.n == 0)
		avail_forget_pools(s->a);
	if (!polls || s->a->hosts.known)
		decide(s, polls);
	if (s->out->store) {
		/* Nothing is stopped or changed before the state that demands it is committed. */
		vec_foreach (&s->out->requests, request)
			assert(request->kind == AVAIL_JUDGE ||
			       request->kind == AVAIL_RANKS_EXAMINE);
		return;
	}
	if (polls && !rank_set_empty(&s->joined))
		request_poll(s, avail_watch_writes(s));
	if (!polls || s->a->hosts.known) {
		vec_foreach (&s->items, x)
			avail_request_ranks(s, x);
		avail_request_pools(s);
	}
	if (s->moving)
		s->out->again_ms = MOVING_MS;
	else if ((polls || pools) && !rank_set_empty(&s->joined))
		s->out->again_ms = STEADY_MS;
}

int
avail_step(struct avail *a, const struct avail_input *in, struct avail_actions *ret)
{
	struct avail_step s = {.a = a, .in = in, .out = ret};

	*ret    = (struct avail_actions){.exclusion = in->exclusion};
	s.error = match_reservations(&s);
	if (s.error == 0)
		list_items(&s);
	if (s.error == 0)
		avail_match_pools(&s);
	if (s.error == 0)
		run(&s);
	(void)avail_epoch_ms(&s);
	if (s.error != 0)
		ret->again_ms = STEADY_MS;
	vec_foreach (&s.items, x)
		rank_set_fini(&x->ranks);
	vec_fini(&s.items);
	rank_set_fini(&s.joined);
	rank_set_fini(&s.excluded);
	rank_set_fini(&s.admin_excluded);
	rank_set_fini(&s.outside);
	rank_set_fini(&s.down);
	rank_set_fini(&s.named);
	rank_set_fini(&s.reserved);
	rank_set_fini(&s.protected_ranks);
	rank_set_fini(&s.overdue);
	rank_set_fini(&s.excluding);
	rank_set_fini(&s.draining);
	rank_set_fini(&s.returning);
	return s.error;
}

void
avail_actions_fini(struct avail_actions *x)
{
	vec_foreach (&x->reservations, change)
		if (change->is_new)
			admin__reservation__free_unpacked(change->msg, NULL);
	vec_foreach (&x->policies, change)
		if (!change->drop)
			free(change->saved.disabled);
	vec_foreach (&x->requests, request)
		rank_set_fini(&request->ranks);
	vec_fini(&x->reservations);
	vec_fini(&x->policies);
	vec_fini(&x->at_risk);
	vec_fini(&x->requests);
}

int
avail_new(struct avail **ret)
{
	*ret = calloc(1, sizeof(**ret));
	return *ret != NULL ? 0 : -ENOMEM;
}

struct avail *
avail_free(struct avail *a)
{
	if (a == NULL)
		return NULL;
	vec_foreach (&a->progress, p)
		progress_fini(p);
	avail_free_pools(a);
	forget_hosts(a, false);
	rank_set_fini(&a->hosts.measured);
	rank_set_fini(&a->hosts.uncommitted);
	rank_set_fini(&a->hosts.map_dead);
	rank_set_fini(&a->absences.ranks);
	rank_set_fini(&a->absences.back);
	rank_set_fini(&a->absences.silent);
	vec_fini(&a->progress);
	vec_fini(&a->before_outage);
	free(a);
	return NULL;
}
