/*
 * The leader asks each pool for its label and service ranks, unless another answer has named them
 * recently. The rate is bounded, and the pool that has waited longest goes first. repair.c gets
 * the answers like all others.
 */
#include <string.h>

#include "common/der.h"
#include "common/sorted.h"
#include "server/poolrecords/poolrecords_private.h"
#include "system/defect.h"

#define INTERVAL_MS   20000ULL /* doubles with each check that gets no answer */
#define DOUBLINGS_MAX 4U
#define SOON_MS       1000
#define SPACING_MS    250
#define CHECKS_MAX    4
/* Upstream's engine keeps trying a service without a quorum for minutes. */
#define DOUBTFUL_SPACING_MS 10000
/* A client repeats an interrupted rename on the next leader, and names the pool by its old label. */
#define RETRY_GRACE_MS 5000

static uint64_t
now_ms(const struct srv_poolrecords *s)
{
	return loop_now_ms(s->deps.host->loop);
}

/* NULL unless this server checks the records. */
static struct sys_db *
checked_db(const struct srv_poolrecords *s)
{
	struct sys_db *db = s->timer != NULL ? srv_db_if_leading(s->deps.database) : NULL;

	return db != NULL && !srv_checker_is_enabled(s->deps.database) ? db : NULL;
}

static void
wake(struct srv_poolrecords *s)
{
	uint64_t next_ms = s->next_check_ms;

	if (checked_db(s) != NULL)
		loop_timer_start(s->timer, next_ms - MIN(next_ms, now_ms(s)), 0);
}

/* ---- the table ---- */

/* The index of the first state whose UUID is not below. */
static size_t
slot(const struct srv_poolrecords *s, const struct uuid *pool)
{
	return sorted_position(i, s->states.n, strcmp(s->states.v[i].pool.s, pool->s) < 0);
}

struct srv_record_state *
srv_record_state_find(const struct srv_poolrecords *s, const struct uuid *pool)
{
	size_t i = slot(s, pool);

	if (i == s->states.n || !str_eq(s->states.v[i].pool.s, pool->s))
		return NULL;
	return &s->states.v[i];
}

/* Another leader may have changed the record, and its reports and renames may be lost. */
static void
begin_term(const struct srv_poolrecords *s, struct srv_record_state *state)
{
	state->ranks_changed_ms   = s->term_began_ms;
	state->label_changed_ms   = s->term_began_ms + RETRY_GRACE_MS;
	state->due_ms             = state->label_changed_ms + SOON_MS;
	state->service_term       = 0;
	state->is_label_confirmed = false;
	state->n_unanswered       = 0;
}

struct srv_record_state *
srv_record_state_get(struct srv_poolrecords *s, const struct uuid *pool)
{
	struct srv_record_state *state = srv_record_state_find(s, pool);
	size_t                   i     = slot(s, pool);

	if (state != NULL || vec_reserve(&s->states, s->states.n + 1) < 0)
		return state;
	state = &s->states.v[i];
	memmove(state + 1, state, (s->states.n++ - i) * sizeof(*state));
	*state = (struct srv_record_state){.pool = *pool};
	begin_term(s, state);
	return state;
}

static void
forget_destroyed_pools(struct srv_poolrecords *s, const struct sys_db *db)
{
	size_t kept = 0;

	vec_foreach (&s->states, state)
		if (state->n_writes > 0 || state->is_being_checked ||
		    sys_db_pool(db, &state->pool) != NULL)
			s->states.v[kept++] = *state;
	s->states.n = kept;
}

void
srv_record_postpone_check(struct srv_poolrecords *s, struct srv_record_state *state)
{
	state->due_ms       = now_ms(s) + INTERVAL_MS;
	state->n_unanswered = 0;
}

void
srv_record_check_soon(struct srv_poolrecords *s, struct srv_record_state *state)
{
	state->due_ms = MIN(state->due_ms, now_ms(s) + SOON_MS);
	wake(s);
}

/* The operation may have changed the label, so earlier answers are outdated. */
static void
on_label_released(const struct uuid *pool, const char *label, void *arg)
{
	struct srv_poolrecords  *s      = arg;
	const struct sys_db     *db     = srv_db_if_leading(s->deps.database);
	const struct sys_pool   *p      = db != NULL ? sys_db_pool(db, pool) : NULL;
	bool                     is_new = srv_record_state_find(s, pool) == NULL;
	struct srv_record_state *state  = p != NULL ? srv_record_state_get(s, pool) : NULL;

	if (state == NULL)
		return;
	state->label_changed_ms   = now_ms(s);
	state->is_label_confirmed = str_eq(p->label, label);
	if (!state->is_label_confirmed) /* a rename that has failed may still take effect */
		srv_record_check_soon(s, state);
	else if (is_new)
		srv_record_postpone_check(s, state);
}

/* ---- one check ---- */

struct check {
	struct srv_op           op;
	struct srv_poolrecords *s;
	struct uuid             pool;
	struct rank_set         located;
	bool                    is_doubtful, has_answer;
	bool has_moved; /* the record's ranks say that they are not the service */
};

static int
check_ask(void *arg)
{
	struct check *x = arg;

	return srv_record_step_ask(x->s, &x->op, &x->pool, &x->located, SRV_POOL_QUERY_REQUEST_MS);
}

static int
check_ask_done(void *arg, const struct srv_outcome *outcome)
{
	struct check                *x    = arg;
	const Mgmt__PoolGetPropResp *resp = outcome->value;

	x->has_answer = resp != NULL && resp->status == 0;
	x->has_moved =
	    resp != NULL && (resp->status == -DER_NOTREPLICA || resp->status == -DER_NONEXIST);
	return SRV_STEP_NEXT;
}

static bool
has_moved(const void *arg)
{
	const struct check *x = arg;

	return x->has_moved;
}

static int
check_locate(void *arg)
{
	struct check          *x = arg;
	const struct sys_pool *p = sys_db_pool(x->op.db, &x->pool);

	if (p == NULL || p->state != SYS_POOL_READY)
		return SRV_STEP_FINISH;
	return srv_pool_step_locate(x->s->deps.pools, &x->op, &x->pool);
}

static int
check_locate_done(void *arg, const struct srv_outcome *outcome)
{
	struct check                   *x     = arg;
	const struct srv_pool_location *found = outcome->value;

	if (rank_set_empty(&found->service))
		return SRV_STEP_FINISH;
	return rank_set_copy(&x->located, &found->service);
}

static const struct srv_step check_steps[] = {
    {"ask the service", SRV_NEEDS_LEADER, .start = check_ask, .done = check_ask_done},
    {"locate the service", SRV_NEEDS_LEADER, .start = check_locate, .done = check_locate_done,
     .only_if = has_moved},
    {"ask the located service", SRV_NEEDS_LEADER, .start = check_ask, .done = check_ask_done,
     .only_if = has_moved},
};

static void
check_finish(void *arg, struct rpc_status *failed)
{
	struct check            *x     = arg;
	struct srv_record_state *state = srv_record_state_find(x->s, &x->pool);

	x->s->n_checks--;
	if (x->is_doubtful && x->has_answer) /* it has left nothing behind in the engine */
		x->s->next_doubtful_ms = 0;
	if (state == NULL)
		return;
	state->is_being_checked = false;
	state->n_unanswered     = x->has_answer ? 0 : MIN(state->n_unanswered + 1, DOUBLINGS_MAX);
	wake(x->s);
}

static void
check_fini(void *arg)
{
	struct check *x = arg;

	rank_set_fini(&x->located);
}

static const struct srv_op_type check_type = {
    .name    = "pool record check",
    .size    = sizeof(struct check),
    .steps   = check_steps,
    .n_steps = ARRAY_SIZE(check_steps),
    .finish  = check_finish,
    .fini    = check_fini,
};

static void
start_check(struct srv_poolrecords *s, struct srv_record_state *state, bool is_doubtful)
{
	struct check *x = srv_op_new(s->deps.runner, &check_type, SRV_RECORD_TIME_MS);

	if (x == NULL)
		return;
	x->s                    = s;
	x->pool                 = state->pool;
	x->is_doubtful          = is_doubtful;
	state->due_ms           = now_ms(s) + (INTERVAL_MS << state->n_unanswered);
	state->is_being_checked = true;
	s->n_checks++;
	srv_op_start(&x->op);
}

/* ---- the schedule ---- */

static size_t
count_running(const struct sys_db *db, const struct sys_pool *p)
{
	size_t n = 0;

	for (size_t i = 0; i < p->n_replicas; i++) {
		const struct sys_member *m = sys_db_member(db, p->replicas[i]);

		n += m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0;
	}
	return n;
}

struct turn {
	const struct sys_pool *pool; /* NULL: none can be asked */
	uint64_t               due_ms;
	bool                   is_doubtful; /* it is unlikely to answer */
};

/* A service that has no quorum by its record is asked too, because the record may be wrong. */
static struct turn
next_turn(struct srv_poolrecords *s, const struct sys_db *db)
{
	struct sys_pools pools = sys_db_pools(db);
	struct turn      first = {.due_ms = UINT64_MAX};

	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];
		size_t running           = p->state == SYS_POOL_READY ? count_running(db, p) : 0;
		const struct srv_record_state *state =
		    running > 0 ? srv_record_state_get(s, &p->uuid) : NULL;
		struct turn turn;

		if (state == NULL || state->is_being_checked)
			continue;
		turn = (struct turn){p, state->due_ms,
				     running <= p->n_replicas / 2 || state->n_unanswered > 0};
		if (turn.is_doubtful && s->next_doubtful_ms > now_ms(s))
			turn.due_ms = MAX(turn.due_ms, s->next_doubtful_ms);
		if (turn.due_ms < first.due_ms)
			first = turn;
	}
	return first;
}

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct srv_poolrecords *s   = arg;
	const struct sys_db    *db  = checked_db(s);
	uint64_t                now = now_ms(s);
	struct turn             turn;

	if (db == NULL || s->n_checks >= CHECKS_MAX)
		return;
	s->next_check_ms = now + SPACING_MS;
	forget_destroyed_pools(s, db);
	turn = next_turn(s, db);
	if (turn.pool == NULL)
		return; /* until the database changes */
	if (turn.due_ms > now || !srv_pools_can_be_asked(s->deps.pools)) {
		loop_timer_start(timer, turn.due_ms > now ? turn.due_ms - now : SOON_MS, 0);
		return;
	}
	if (turn.is_doubtful)
		s->next_doubtful_ms = now + DOUBTFUL_SPACING_MS;
	start_check(s, srv_record_state_find(s, &turn.pool->uuid), turn.is_doubtful);
	wake(s);
}

static void
on_changed(void *arg)
{
	wake(arg);
}

static void
on_stepped_up(void *arg)
{
	struct srv_poolrecords *s = arg;

	s->term_began_ms = now_ms(s);
	vec_foreach (&s->states, state)
		begin_term(s, state);
}

int
srv_checks_init(struct srv_poolrecords *s)
{
	int r = loop_timer_new(s->deps.host->loop, on_timer, s, &s->timer);

	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_STEPPED_UP, on_stepped_up, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_LEADING, on_changed, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s);
	if (r == 0 && !SYS_HAS_DEFECT(RECORD_UNCHECKED))
		srv_poolquery_on_properties(s->deps.poolquery, srv_record_compare, s);
	srv_pools_on_label_released(s->deps.pools, on_label_released, s);
	return r;
}

void
srv_checks_fini(struct srv_poolrecords *s)
{
	s->timer = loop_timer_free(s->timer);
}
