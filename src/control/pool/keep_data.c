/*
 * Upstream's engine erases a returning rank unless the pool has reintegration:no_data_sync, and in
 * that mode it never finishes a reintegration. So the ranks return in that mode, and the rebuild is
 * started after it has ended. See DEFECT_NO_DATA_SYNC.
 *
 * Nothing is stored. A repetition learns from the pool how far an earlier run has come:
 *
 *   mode          disabled ranks  targets in state up  what is left
 *   any           some            any                  all steps
 *   no_data_sync  none            any                  the mode, the rebuild
 *   data_sync     none            some                 the rebuild
 *
 * A reintegration is requested only after the mode has been set, and the mode is set back only after
 * the pool has shown that no rank is left.
 *
 * The cleanup after a failed rebuild erases the returning ranks. So the rebuild starts only when all
 * ranks run, and a repeated one is a failure.
 */
#include "control/pool/keep_data.h"

#include <daos_control/system.h>
#include <string.h>

#include "common/deadline.h"
#include "common/error_cause.h"
#include "common/ranks.h"
#include "control/control_private.h"
#include "control/pool/ranks_plan.h"
#include "control/pool/rebuild_wait.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"

#define POLL_MS 1000
/* A pool hears of a restart 10 s later, and then fails its rebuild (DEFECT_ERASED_KEPT_DATA). */
#define STEADY_MS   20000
#define BEGIN_POLLS 15 /* the engine delays a rebuild by 5 s, and may not report it meanwhile */

#define ERASED                                                                                     \
	"an attempt of the rebuild has failed, after which the engine erases the returning "       \
	"ranks; restore the closed containers from a backup, or compare them with one"

struct work {
	struct daosctl             *c;
	const struct ctl_keep_data *req;
	struct daosctl_error       *e;
	uint64_t                    end_ms; /* UINT64_MAX: none */
	struct uuid                 uuid;
	struct daosctl_pool         pool;         /* the latest answer */
	bool                        is_read_only; /* it has no_data_sync, or may have */
	struct rank_set             disabled;     /* that can return */
	struct rank_set             removed;      /* disabled, and no members of the system */
	struct rank_set             returning;
	struct rank_set             used;         /* the enabled ranks, as last asked */
	bool                        was_repeated; /* the rebuild of returning ranks */
};

static void
work_fini(struct work *w)
{
	daosctl_pool_fini(&w->pool);
	rank_set_fini(&w->disabled);
	rank_set_fini(&w->removed);
	rank_set_fini(&w->returning);
	rank_set_fini(&w->used);
}

static int
local_error(struct work *w, int r)
{
	return r < 0 ? ctl_error_set(w->e, r, "%s", strerror(-r)) : 0;
}

static bool
is_embedded(const struct work *w)
{
	return daosctl_pool_get_values(&w->pool) != NULL;
}

static void
warn_of_ranks(struct work *w, const struct rank_set *ranks, const char *what)
{
	_cleanup_(freep) char *names = rank_set_text(ranks);
	_cleanup_(freep) char *text  = str_format("ranks %s %s", names ?: "?", what);

	if (text != NULL && !rank_set_empty(ranks))
		w->req->on_warning(text);
}

/* ---- reading the pool ---- */

/* After the first answer it is named by its UUID, because a label can move to another pool. */
static int
read_pool(struct work *w)
{
	const struct daosctl_pool_query_req query = {.pool = str_empty(w->uuid.s) ? w->req->pool
										  : w->uuid.s,
						     .health_only  = true,
						     .no_self_heal = true};
	struct daosctl_pool                 pool;
	int                                 r = daosctl_pool_query(w->c, &query, &pool, w->e);

	if (r != 0)
		return r;
	daosctl_pool_fini(&w->pool);
	w->pool = pool;
	if (pool.rebuild == NULL || pool.total_engines == 0 || uuid_read(pool.uuid, &w->uuid) != 0)
		return local_error(w, -EBADMSG);
	return 0;
}

static int
read_mode(struct work *w)
{
	struct daosctl_pool_props props;
	bool                      is_incremental;
	int r = daosctl_pool_get_props(w->c, w->uuid.s, "reintegration", &props, w->e);

	if (r != 0)
		return r;
	is_incremental  = props.n > 0 && str_eq(props.v[0].text, "incremental");
	w->is_read_only = props.n > 0 && str_eq(props.v[0].text, "no_data_sync");
	daosctl_pool_props_fini(&props);
	if (!is_incremental)
		return 0;
	return ctl_error_set(
	    w->e, -EINVAL,
	    "the pool has reintegration:incremental, which this command would change to "
	    "data_sync; " MARK_FIX "first change it as \"Reintegration modes\" in "
	    "docs/engine-faults.md says");
}

/* Adds those of `ranks` to `out` that have a target in the state. */
static int
find_state(struct work *w, const struct rank_set *ranks, const char *state, struct rank_set *out)
{
	size_t                     n       = w->pool.total_targets / w->pool.total_engines;
	_cleanup_(freep) uint32_t *indexes = calloc(n + 1, sizeof(*indexes));
	int                        r       = local_error(w, indexes != NULL ? 0 : -ENOMEM);

	for (size_t i = 0; indexes != NULL && i < n; i++)
		indexes[i] = (uint32_t)i;
	for (uint64_t rank = 0; r == 0 && rank_set_next(ranks, &rank); rank++) {
		struct daosctl_pool_targets targets;

		r = daosctl_pool_query_targets(w->c, w->uuid.s, (uint32_t)rank, indexes, n,
					       &targets, w->e);
		if (r != 0)
			return r;
		for (size_t i = 0; r == 0 && i < targets.n; i++)
			if (str_eq(targets.v[i].state, state))
				r = local_error(w, rank_set_add(out, (uint32_t)rank));
		daosctl_pool_targets_fini(&targets);
	}
	return r;
}

/* Two kinds of disabled ranks cannot return: removed ones, and those of a failed extension. */
static int
find_disabled(struct work *w)
{
	_cleanup_(rank_set_fini) struct rank_set unadded = RANK_SET_INIT;
	struct daosctl_system_query_resp         system;
	int                                      r;

	rank_set_fini(&w->disabled);
	r = local_error(w, rank_set_parse(&w->disabled, w->pool.disabled_ranks ?: "", NULL)
			       ?: rank_set_copy(&w->removed, &w->disabled));
	if (r != 0 || rank_set_empty(&w->disabled))
		return r;
	r = daosctl_system_query_states(w->c, &(struct daosctl_system_query_req){0}, &system, w->e);
	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < system.n_members; i++)
		r = local_error(w, rank_set_del(&w->removed, system.members[i].rank));
	daosctl_system_query_resp_fini(&system);
	return r ?: local_error(w, health_ranks_remove(&w->disabled, &w->removed))
		 ?: find_state(w, &w->disabled, "new", &unadded)
		 ?: local_error(w, health_ranks_remove(&w->disabled, &unadded));
}

static int
take_used_ranks(const ProtobufCMessage *message, void *arg)
{
	Health__PoolStatus status = health_status_of_query((const Mgmt__PoolQueryResp *)message);

	return health_used_ranks(&status, arg);
}

static int
find_used(struct work *w)
{
	Mgmt__PoolQueryReq         m    = MGMT__POOL_QUERY_REQ__INIT;
	const struct ctl_sync_opts opts = {.method = "PoolQuery",
					   .req    = &m.base,
					   .retry  = CTL_RETRY_POOL,
					   .take   = take_used_ranks,
					   .arg    = &w->used};

	rank_set_fini(&w->used);
	m.id         = w->uuid.s;
	m.query_mask = DAOSCTL_POOL_ENABLED_ENGINES | DAOSCTL_POOL_DISABLED_ENGINES;
	return ctl_ms_sync(w->c, &opts, w->e);
}

/* The ranks that an earlier run has brought back. */
static int
find_returning(struct work *w)
{
	return find_used(w) ?: find_state(w, &w->used, "up", &w->returning);
}

/* Fails unless all used ranks run. Each restart of one of them changes *ret. */
static int
sum_incarnations(struct work *w, uint64_t *ret)
{
	struct daosctl_system_query_resp system;
	int                              r =
	    daosctl_system_query_states(w->c, &(struct daosctl_system_query_req){0}, &system, w->e);

	if (r != 0)
		return r;
	*ret = 0;
	for (size_t i = 0; r == 0 && i < system.n_members; i++) {
		const struct daosctl_member *m = &system.members[i];

		if (!rank_set_has(&w->used, m->rank))
			continue;
		*ret += m->incarnation;
		if (m->state != DAOSCTL_STATE_JOINED)
			r = ctl_error_set(
			    w->e, -EHOSTDOWN,
			    "rank %u does not run, so the rebuild would fail and erase "
			    "the kept data; " MARK_FIX
			    "start it: " CMD("dmg system start --ranks %u --wait"),
			    m->rank, m->rank);
	}
	daosctl_system_query_resp_fini(&system);
	return r;
}

/* ---- the checks ---- */

static int
check_named_ranks(struct work *w)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT, others = RANK_SET_INIT;
	_cleanup_(freep) char                   *text = NULL;
	int                                      r;

	if (w->req->ranks == NULL)
		return 0;
	r = rank_set_parse(&named, w->req->ranks, NULL)
		?: rank_set_copy(&others, &w->disabled) ?: health_ranks_remove(&others, &named);
	if (r != 0 || rank_set_empty(&others))
		return local_error(w, r);
	text = rank_set_text(&others);
	return ctl_error_set(w->e, -EINVAL,
			     "ranks %s are disabled too, and data is lost unless all return "
			     "together; " MARK_FIX "leave out --ranks",
			     text ?: "?");
}

/*
 * Sends the reintegration of the disabled ranks, or its dry run. *ret gets the rows that fail. The dry
 * run comes before the mode is set, so its last check finds that the ranks would be erased.
 */
static int
request_ranks(struct work *w, bool is_dry_run, struct daosctl_pool_results *ret)
{
	_cleanup_(freep) char              *ranks = rank_set_wire_text(&w->disabled);
	const struct daosctl_pool_ranks_req req   = {.pool = w->uuid.s, .ranks = ranks};
	struct daosctl_pool_result         *v;
	size_t                              n = 0;
	int                                 r;

	if (ranks == NULL)
		return local_error(w, -ENOMEM);
	r = is_dry_run ? ctl_pool_ranks_plan(w->c, DAOSCTL_POOL_REINTEGRATE, &req, ret, w->e)
		       : daosctl_pool_ranks(w->c, DAOSCTL_POOL_REINTEGRATE, &req, ret, w->e);
	if (r != 0)
		return r;
	v = (struct daosctl_pool_result *)(uintptr_t)ret->v;
	for (size_t i = 0; i < ret->n; i++) {
		v[i].pool = w->req->pool;
		if (v[i].errored && !(is_dry_run && strstr(v[i].msg, CAUSE_TEXT_ONLY_COPY) != NULL))
			v[n++] = v[i];
	}
	ret->n = n;
	return 0;
}

/* A server without dry runs refuses a rank only later, when the pool is read-only already. */
static int
check_ranks(struct work *w, struct daosctl_pool_results *refused)
{
	int r = find_disabled(w) ?: check_named_ranks(w);

	if (r != 0 || rank_set_empty(&w->disabled))
		return r;
	r = request_ranks(w, true, refused);
	if (r == -EOPNOTSUPP && !w->req->is_dry_run)
		r = 0;
	if (r != 0 || refused->n > 0 || is_embedded(w))
		return r;
	return find_used(w) ?: sum_incarnations(w, &(uint64_t){0});
}

/* ---- the steps ---- */

static uint64_t
time_left_ms(const struct work *w)
{
	return deadline_left_ms(w->end_ms, loop_now_ms(w->c->loop));
}

static int
pause_polls(struct work *w)
{
	char limit[32];

	if (time_left_ms(w) == 0)
		return ctl_error_set(
		    w->e, -ETIMEDOUT,
		    "pool %s" CAUSE_TEXT_REBUILD_TIMEOUT "%s; " MARK_FIX
		    "repeat the command, or find the cause: " CMD("dmg system health"),
		    w->req->pool, ctl_duration(w->req->timeout_ms, limit, sizeof(limit)));
	(void)ctl_run_for(w->c, MIN(time_left_ms(w), (uint64_t)POLL_MS), &(bool){false});
	return 0;
}

static int
await_idle(struct work *w)
{
	int r = 0;

	for (unsigned polls = 0; r == 0; polls++) {
		const struct daosctl_pool_rebuild *rebuild = w->pool.rebuild;

		if (!str_eq(rebuild->state, "busy") &&
		    (!rebuild->degraded || rebuild->status != 0 || polls >= BEGIN_POLLS))
			return 0;
		w->req->on_progress("waiting for the running rebuild");
		if (polls == 2 * BEGIN_POLLS && rebuild->objects == 0)
			w->req->on_warning(
			    "the pool's rebuild must end first, and has moved nothing "
			    "so far; see " CMD_NAME("dmg system health"));
		r = pause_polls(w) ?: read_pool(w);
	}
	return r;
}

static int
await_steady_ranks(struct work *w)
{
	uint64_t since_ms = 0, last = 0, sum = 0;
	int      r = rank_set_empty(&w->returning) ? 0 : find_used(w);

	while (r == 0 && !rank_set_empty(&w->returning) && (r = sum_incarnations(w, &sum)) == 0) {
		if (since_ms == 0 || sum != last)
			since_ms = loop_now_ms(w->c->loop);
		if (loop_now_ms(w->c->loop) - since_ms >= STEADY_MS)
			break;
		last = sum;
		w->req->on_progress("checking that no rank restarts");
		r = pause_polls(w);
	}
	return r;
}

static int
reintegrate(struct work *w)
{
	_cleanup_(daosctl_pool_results_fini) struct daosctl_pool_results failed = {0};
	int r = local_error(w, rank_set_merge(&w->returning, &w->disabled))
		    ?: request_ranks(w, false, &failed);

	if (r == 0 && failed.n > 0)
		return ctl_error_set(w->e, -EREMOTEIO, "rank %u has not returned: %s",
				     failed.v[0].rank, failed.v[0].msg);
	return r;
}

/* A rank can fail meanwhile, and the leader leaves out the targets of a faulty drive. */
static int
check_none_left(struct work *w)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = read_pool(w) ?: find_disabled(w);

	if (r != 0 || rank_set_empty(&w->disabled))
		return r;
	text = rank_set_text(&w->disabled);
	return ctl_error_set(w->e, -EREMOTEIO,
			     "targets of ranks %s are still disabled; " MARK_FIX
			     "find the cause: " CMD("dmg system health"),
			     text ?: "?");
}

/* The mode is set even if the pool shows it: an interrupted request may not have reached all of it. */
static int
return_ranks(struct work *w)
{
	if (rank_set_empty(&w->disabled))
		return 0;
	warn_of_ranks(w, &w->disabled,
		      "return with their data, including what was deleted since their exclusion; "
		      "the pool refuses writes for a moment");
	w->is_read_only = true;
	return daosctl_pool_set_props(w->c, w->uuid.s, "reintegration:no_data_sync", w->e)
		   ?: reintegrate(w) ?: check_none_left(w);
}

static int
end_read_only(struct work *w)
{
	int r = 0;

	if (w->is_read_only || !rank_set_empty(&w->returning))
		r = daosctl_pool_set_props(w->c, w->uuid.s, "reintegration:data_sync", w->e);
	w->is_read_only &= r != 0;
	return r;
}

static int
rebuild(struct work *w, bool is_running)
{
	_cleanup_(freep) char        *ranks = rank_set_wire_text(&w->returning);
	const struct ctl_awaited_pool pool  = {
	     .name = w->req->pool, .uuid = w->uuid.s, .ranks = ranks};
	struct ctl_rebuild_wait wait = {.pools            = &pool,
					.n_pools          = 1,
					.ret_was_repeated = &w->was_repeated,
					.on_progress      = w->req->on_progress};
	int                     r    = 0;

	if (ranks == NULL || rank_set_empty(&w->returning))
		return local_error(w, ranks == NULL ? -ENOMEM : 0);
	if (!is_running)
		r = daosctl_pool_rebuild(w->c, w->uuid.s, DAOSCTL_REBUILD_START, false, w->e);
	if (w->req->timeout_ms != 0)
		wait.timeout_ms = MAX(time_left_ms(w), (uint64_t)1);
	return r ?: ctl_rebuild_wait(w->c, &wait, w->e);
}

/* Only a run that may continue another one looks at every rank. */
static int
take_back(struct work *w)
{
	int r = 0;

	if (is_embedded(w)) /* it erases nothing, and moves nothing */
		return rank_set_empty(&w->disabled) ? 0 : reintegrate(w);
	if (!w->is_read_only && rank_set_empty(&w->disabled) &&
	    str_eq(w->pool.rebuild->state, "busy")) {
		r = find_returning(w);
		if (r != 0 || !rank_set_empty(&w->returning)) {
			w->was_repeated = r == 0 && w->pool.rebuild->status != 0;
			return r ?: rebuild(w, true);
		}
	}
	if (!w->is_read_only)
		r = await_idle(w) ?: find_disabled(w) ?: check_named_ranks(w);
	if (r == 0 && (w->is_read_only || rank_set_empty(&w->disabled)))
		r = find_returning(w);
	return r ?: return_ranks(w) ?: await_steady_ranks(w) ?: end_read_only(w) ?: rebuild(w, false);
}

/* An earlier run may have returned ranks that still lack their rebuild. */
static int
forecast(struct work *w)
{
	int r = 0;

	if (!is_embedded(w) && (w->is_read_only || rank_set_empty(&w->disabled)))
		r = find_returning(w);
	return r ?: local_error(w, rank_set_merge(&w->disabled, &w->returning));
}

static int
list_ranks(struct work *w, const struct rank_set *ranks, struct daosctl_pool_results *ret)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool_result                  *v = NULL;
	size_t                                       n = 0;

	if (ctl_arena_new(&a) == 0)
		v = ctl_arena_alloc(a, rank_set_count(ranks) + 1, sizeof(*v));
	if (v == NULL)
		return local_error(w, -ENOMEM);
	for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++)
		v[n++] = (struct daosctl_pool_result){
		    .pool = w->req->pool, .rank = (uint32_t)rank, .msg = ""};
	*ret = (struct daosctl_pool_results){.v = v, .n = n, .memory = TAKE_PTR(a)};
	return 0;
}

int
ctl_pool_keep_data(struct daosctl *c, const struct ctl_keep_data *req,
		   struct daosctl_pool_results *ret, struct daosctl_error *e)
{
	_cleanup_(work_fini) struct work w = {.c = c, .req = req, .e = e, .end_ms = UINT64_MAX};
	_cleanup_(daosctl_pool_results_fini) struct daosctl_pool_results refused = {0};
	int                                                              r       = read_pool(&w);

	if (req->timeout_ms != 0)
		w.end_ms = loop_now_ms(c->loop) + req->timeout_ms;
	if (r == 0 && !is_embedded(&w))
		r = read_mode(&w);
	r = r ?: check_ranks(&w, &refused);
	if (r == 0 && refused.n == 0) {
		warn_of_ranks(&w, &w.removed,
			      "stay out, because they were removed from the system");
		ctl_progress_begin(c);
		r = req->is_dry_run ? forecast(&w) : take_back(&w);
		ctl_progress_end(c);
	}
	if ((r != 0 || refused.n > 0) && w.is_read_only)
		req->on_warning("the pool may be read-only, with reintegration:no_data_sync, until "
				"this command has succeeded; remove the cause, and repeat it");
	if (w.was_repeated && r != 0)
		req->on_warning(ERASED);
	else if (w.was_repeated)
		r = ctl_error_set(e, -EREMOTEIO, "the pool has rebuilt, but " ERASED);
	if (r != 0)
		return r;
	if (refused.n == 0)
		return list_ranks(&w, req->is_dry_run ? &w.disabled : &w.returning, ret);
	*ret    = refused;
	refused = (struct daosctl_pool_results){0};
	return 0;
}
