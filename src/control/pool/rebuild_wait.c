/*
 * Asks each pool for its map once a second, and for the states of the changed targets whenever the
 * map's version is new. rebuild_progress.c judges the answers. The wait keeps no state on a server,
 * so any replica can answer the next query.
 */
#include "control/pool/rebuild_wait.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "common/deadline.h"
#include "common/der.h"
#include "common/error_cause.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "control/control_private.h"
#include "control/pool/pool_wire.h"
#include "control/pool/rebuild_progress.h"
#include "loop/loop.h"

#define POLL_MS      1000
#define QUERY_MIN_MS 2000ULL
#define QUERY_MAX_MS 60000ULL
#define BEGIN_POLLS  15 /* the engine delays a rebuild by 5 s */

/* Without the space, for which every rank would have to answer. */
#define QUERY_MAP                                                                                  \
	(DAOSCTL_POOL_REBUILD | DAOSCTL_POOL_ENABLED_ENGINES | DAOSCTL_POOL_DISABLED_ENGINES |     \
	 DAOSCTL_POOL_DEAD_ENGINES)
#define STATE(name) MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__##name

struct pool {
	const char     *name; /* borrowed from the request or the list */
	struct uuid     uuid; /* from the first answer, because a label can change */
	void           *arg;  /* for on_failure */
	struct rank_set ranks;
	struct rank_set unreported; /* these count only if their data is found moving */
	bool            has_ended, is_embedded, has_targets, knows_policy, is_delayed;
	bool            is_taken_back; /* the targets of astray_rank are new again */
	uint32_t        targets_per_rank, targets_version, astray_rank;
	uint64_t        objects;
	size_t          n_excluded; /* targets of the change that wait for a rebuild */
	unsigned        idle_polls; /* in a row, with the same verdict and no object moved */

	struct ctl_rebuild_sample   sample;
	struct ctl_rebuild_progress progress;
	enum ctl_rebuild_verdict    verdict;
};

struct wait {
	struct daosctl                *c;
	const struct ctl_rebuild_wait *req;
	VEC(struct pool) pools;
	struct daosctl_pool_list all_pools;
	uint64_t                 end_ms; /* UINT64_MAX: none */

	struct rpc_status    status; /* of the latest query */
	struct daosctl_error error;  /* likewise */
	struct strbuf        trouble;
	struct strbuf        failures;
	struct daosctl_error first_failure;
	int                  result;
};

static void
wait_fini(struct wait *w)
{
	vec_foreach (&w->pools, p) {
		rank_set_fini(&p->ranks);
		rank_set_fini(&p->unreported);
	}
	vec_fini(&w->pools);
	daosctl_pool_list_fini(&w->all_pools);
	rpc_status_fini(&w->status);
	strbuf_fini(&w->trouble);
	strbuf_fini(&w->failures);
}

static uint64_t
time_left_ms(const struct wait *w)
{
	uint64_t now = loop_now_ms(w->c->loop);

	return deadline_left_ms(w->end_ms, now);
}

/* ---- the pools ---- */

static struct pool *
find_or_add_pool(struct wait *w, const char *name, const char *uuid)
{
	struct pool added = {.name = name, .progress.version_before = w->req->version_before};

	vec_foreach (&w->pools, p)
		if (str_eq(p->name, name) || str_eq(p->name, uuid))
			return p;
	return vec_push(&w->pools, added) == 0 ? &w->pools.v[w->pools.n - 1] : NULL;
}

static int
add_changed(struct wait *w)
{
	const struct daosctl_pool_results *changed = w->req->changed;

	for (size_t i = 0; changed != NULL && i < changed->n; i++) {
		struct pool *p;

		if (changed->v[i].errored)
			continue;
		p = find_or_add_pool(w, changed->v[i].pool, changed->v[i].pool);
		if (p == NULL || rank_set_add(&p->ranks, changed->v[i].rank) < 0)
			return -ENOMEM;
	}
	return 0;
}

static int
add_awaited(struct wait *w)
{
	for (size_t i = 0; i < w->req->n_pools; i++) {
		const struct ctl_awaited_pool *from = &w->req->pools[i];
		struct pool                    p    = {.name = from->name,
						       .arg  = from->arg,
						       .progress.version_before = from->version_before};

		(void)uuid_read(from->uuid, &p.uuid); /* else the name must do */
		if (rank_set_parse(&p.ranks, from->ranks, NULL) < 0 || vec_push(&w->pools, p) < 0) {
			rank_set_fini(&p.ranks);
			return -ENOMEM;
		}
	}
	return 0;
}

/* A failure counts as a report, so a pool that the leader could not query is not awaited. */
static int
add_unreported_of_pool(struct wait *w, const struct daosctl_pool *listed,
		       const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set rest    = RANK_SET_INIT;
	const struct daosctl_pool_results       *changed = w->req->changed;
	const char  *name = str_empty(listed->label) ? listed->uuid : listed->label;
	struct pool *p;
	int          r = rank_set_copy(&rest, ranks);

	for (size_t i = 0; r == 0 && changed != NULL && i < changed->n; i++)
		if (str_eq(changed->v[i].pool, name) || str_eq(changed->v[i].pool, listed->uuid))
			r = rank_set_del(&rest, changed->v[i].rank);
	if (r != 0 || rank_set_empty(&rest))
		return r;
	p = find_or_add_pool(w, name, listed->uuid);
	return p != NULL ? rank_set_merge(&p->unreported, &rest) : -ENOMEM;
}

static int
add_unreported(struct wait *w, struct daosctl_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	const struct daosctl_system_query_req    query = {.filter = *w->req->unreported};
	struct daosctl_system_query_resp         resp;
	int r = daosctl_pool_list(w->c, false, &w->all_pools, e)
		    ?: daosctl_system_query_states(w->c, &query, &resp, e);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < resp.n_members; i++)
		r = rank_set_add(&ranks, resp.members[i].rank);
	daosctl_system_query_resp_fini(&resp);
	for (size_t i = 0; r == 0 && i < w->all_pools.n; i++) {
		const struct daosctl_pool *listed = &w->all_pools.v[i];

		if (str_eq(listed->state, "Ready"))
			r = add_unreported_of_pool(w, listed, &ranks);
	}
	return r == 0 ? 0 : ctl_error_set(e, r, "out of memory");
}

/* ---- queries ---- */

static char *
id_of(const struct pool *p)
{
	return ctl_readonly(str_empty(p->uuid.s) ? p->name : p->uuid.s);
}

static int
ask(struct wait *w, const char *method, const ProtobufCMessage *req, ctl_take_fn take, void *arg)
{
	uint64_t limit_ms = MIN(MAX(time_left_ms(w), QUERY_MIN_MS), QUERY_MAX_MS);

	rpc_status_fini(&w->status);
	return ctl_ms_sync(w->c,
			   &(struct ctl_sync_opts){.method     = method,
						   .req        = req,
						   .retry      = CTL_RETRY_POOL,
						   .total_ms   = limit_ms,
						   .take       = take,
						   .arg        = arg,
						   .ret_status = &w->status},
			   &w->error);
}

static int
take_map(const ProtobufCMessage *message, void *arg)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a      = NULL;
	struct pool                                 *p      = arg;
	struct daosctl_pool                          answer = {.uuid = ""};
	int                                          r      = ctl_arena_new(&a);

	r = r ?: ctl_pool_take(a, (const Mgmt__PoolQueryResp *)message, &answer);
	r = r ?: ctl_arena_error(a);
	if (r != 0)
		return r;
	if (answer.rebuild == NULL || answer.total_engines == 0)
		return -EBADMSG;
	(void)uuid_read(answer.uuid, &p->uuid); /* else the name must do */
	p->is_embedded      = daosctl_pool_get_values(&answer) != NULL;
	p->targets_per_rank = answer.total_targets / answer.total_engines;
	p->objects          = answer.rebuild->objects;
	p->sample.version   = answer.version;
	p->sample.is_busy   = str_eq(answer.rebuild->state, "busy");
	p->sample.status    = answer.rebuild->status;
	return 0;
}

static int
read_map(struct wait *w, struct pool *p)
{
	Mgmt__PoolQueryReq m = MGMT__POOL_QUERY_REQ__INIT;

	m.id         = id_of(p);
	m.query_mask = QUERY_MAP;
	return ask(w, "PoolQuery", &m.base, take_map, p);
}

uint32_t
ctl_pool_map_version(struct daosctl *c, const char *pool)
{
	_cleanup_(wait_fini) struct wait w = {.c = c};
	struct pool                      p = {.name = pool};

	return read_map(&w, &p) == 0 ? p.sample.version : 0;
}

struct tally {
	bool   are_leaving;
	size_t n_moving, n_astray, n_excluded, n_new;
};

static int
take_targets(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolQueryTargetResp *m = (const Mgmt__PoolQueryTargetResp *)message;
	struct tally                    *t = arg;

	for (size_t i = 0; i < m->n_infos; i++) {
		int  state      = m->infos[i]->state;
		bool moves      = t->are_leaving ? state == STATE(DOWN) || state == STATE(DRAIN)
						 : state == STATE(UP);
		bool is_at_goal = t->are_leaving ? state == STATE(DOWN_OUT) || state == STATE(NEW)
						 : state == STATE(UP_IN);

		t->n_moving += moves;
		t->n_excluded += moves && state == STATE(DOWN);
		t->n_astray += !moves && !is_at_goal;
		t->n_new += state == STATE(NEW);
	}
	return m->n_infos > 0 ? 0 : -EBADMSG;
}

static int
read_rank(struct wait *w, const struct pool *p, uint32_t rank, struct tally *ret)
{
	Mgmt__PoolQueryTargetReq   m       = MGMT__POOL_QUERY_TARGET_REQ__INIT;
	size_t                     n       = w->req->n_targets ?: p->targets_per_rank;
	_cleanup_(freep) uint32_t *indexes = calloc(n + 1, sizeof(*indexes));

	if (indexes == NULL)
		return ctl_error_set(&w->error, -ENOMEM, "out of memory");
	for (size_t i = 0; i < n; i++)
		indexes[i] = w->req->n_targets > 0 ? w->req->targets[i] : (uint32_t)i;
	m.id        = id_of(p);
	m.rank      = rank;
	m.targets   = indexes;
	m.n_targets = n;
	*ret        = (struct tally){.are_leaving = w->req->are_leaving};
	return ask(w, "PoolQueryTarget", &m.base, take_targets, ret);
}

static int
adopt_unreported(struct wait *w, struct pool *p)
{
	rank_set_foreach(&p->unreported, rank)
	{
		struct tally t;
		int          r = read_rank(w, p, (uint32_t)rank, &t);

		if (r != 0 && w->error.daos_status != -DER_NONEXIST) /* the pool lacks the rank */
			return r;
		if (r == 0 && t.n_moving > 0 && rank_set_add(&p->ranks, (uint32_t)rank) < 0)
			return ctl_error_set(&w->error, -ENOMEM, "out of memory");
	}
	rank_set_fini(&p->unreported);
	return 0;
}

static int
read_targets(struct wait *w, struct pool *p)
{
	size_t n_moving = 0, n_astray = 0, n_excluded = 0;
	int    r = adopt_unreported(w, p);

	p->is_taken_back = false;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&p->ranks, &rank); rank++) {
		struct tally t = {0};

		r = read_rank(w, p, (uint32_t)rank, &t);
		if (t.n_astray > 0 && n_astray == 0) {
			p->astray_rank   = (uint32_t)rank;
			p->is_taken_back = !t.are_leaving && t.n_new > 0;
		}
		n_moving += t.n_moving;
		n_astray += t.n_astray;
		n_excluded += t.n_excluded;
	}
	if (r != 0)
		return r;
	p->sample.n_moving = n_moving;
	p->sample.n_astray = n_astray;
	p->n_excluded      = n_excluded;
	p->targets_version = p->sample.version;
	p->has_targets     = true;
	return 0;
}

/* The sample is whole only if the map is still the one that the targets were read from. */
static int
read_sample(struct wait *w, struct pool *p)
{
	int r = read_map(w, p);

	if (r != 0 || p->is_embedded || (p->has_targets && p->targets_version == p->sample.version))
		return r;
	return read_targets(w, p) ?: read_map(w, p);
}

/* With this policy the engine reports an exclusion's rebuild as busy, and does not start it. */
static bool
is_delayed(struct wait *w, struct pool *p)
{
	struct daosctl_pool_props props;
	uint64_t                  limit_ms = w->c->timeout_ms;

	if (p->knows_policy)
		return p->is_delayed;
	p->knows_policy = true;
	daosctl_set_timeout(w->c, QUERY_MIN_MS);
	if (daosctl_pool_get_props(w->c, id_of(p), "self_heal", &props, NULL) == 0) {
		p->is_delayed = props.n > 0 && strstr(props.v[0].text, "delay_rebuild") != NULL;
		daosctl_pool_props_fini(&props);
	}
	daosctl_set_timeout(w->c, limit_ms);
	return p->is_delayed;
}

/* ---- verdicts ---- */

/* Ends the wait for the pool with w->error. */
static void
fail(struct wait *w, struct pool *p, int err, const char *prefix)
{
	enum ctl_wait_failure failure =
	    p->is_taken_back ? CTL_WAIT_TAKEN_BACK : CTL_WAIT_UNFINISHED;

	if (err == -EREMOTEIO && w->status.detail == RPC_DETAIL_POOL_NOT_FOUND)
		failure = CTL_WAIT_DESTROYED;
	p->has_ended = true;
	if (w->req->on_failure != NULL)
		w->req->on_failure(&w->error, failure, p->arg);
	strbuf_addf(&w->failures, "%s%s%s", w->result != 0 ? ", " : "", prefix, w->error.text);
	if (w->result != 0)
		return;
	w->result        = err;
	w->first_failure = w->error;
}

static void
fail_rebuild(struct wait *w, struct pool *p, enum ctl_rebuild_verdict verdict)
{
	struct fault f = FAULT_INIT;
	char         status[160];

	if (verdict == CTL_REBUILD_STOPPED) {
		(void)fault_plain(&f, -ECANCELED, "pool %s" CAUSE_TEXT_REBUILD_STOPPED, p->name);
	} else if (verdict == CTL_REBUILD_FAILED) {
		(void)fault_plain(&f, -EIO, "pool %s" CAUSE_TEXT_REBUILD_FAILED "%s", p->name,
				  der_format(p->progress.last_failure, status, sizeof(status)));
	} else if (p->is_taken_back) {
		(void)fault_plain(&f, -EIO,
				  "pool %s" CAUSE_TEXT_REBUILD_FAILED
				  "the extension was taken back, and rank %u holds no data",
				  p->name, p->astray_rank);
	} else {
		(void)fault_plain(
		    &f, -EIO, "pool %s" CAUSE_TEXT_REBUILD_FAILED "targets of rank %u are %s",
		    p->name, p->astray_rank, w->req->are_leaving ? "still in use" : "not in use");
	}
	ctl_error_from_fault(&w->error, &f);
	if (verdict == CTL_REBUILD_FAILED)
		w->error.daos_status = p->progress.last_failure;
	(void)marks_snprintf(
	    w->error.resolution, sizeof(w->error.resolution), "%s: " CMD("dmg system health"),
	    p->is_taken_back ? "remove the cause, and repeat the extension; to find it"
			     : "find the cause");
	fail(w, p, -EREMOTEIO, "waiting for rebuild: ");
}

/* Only the first one of a round is shown. */
_printf_(2, 3) static void note_trouble(struct wait *w, const char *fmt, ...)
{
	va_list ap;

	if (w->trouble.len > 0)
		return;
	va_start(ap, fmt);
	strbuf_vaddf(&w->trouble, fmt, ap);
	va_end(ap);
}

/* Outages have many forms, and the pool's work goes on meanwhile. So only these end a wait. */
bool
ctl_ends_pool_wait(int err, const struct rpc_status *s, const struct daosctl_error *e)
{
	return err != -EREMOTEIO || s->detail == RPC_DETAIL_POOL_NOT_FOUND ||
	       s->code == RPC_UNAUTHENTICATED || ctl_status_is_mismatch(s) ||
	       ctl_status_is_uninitialized(s) || e->daos_status == -DER_INVAL ||
	       e->fault_code == FAULT_SYSTEM_CHECKER_ENABLED;
}

static void
poll_pool(struct wait *w, struct pool *p)
{
	enum ctl_rebuild_verdict verdict;
	char                     status[160];
	uint64_t                 objects = p->objects;
	int                      r       = read_sample(w, p);

	if (r != 0) {
		if (w->req->is_for_all_pools && w->status.detail == RPC_DETAIL_POOL_NOT_FOUND)
			p->has_ended = true;
		else if (ctl_ends_pool_wait(r, &w->status, &w->error))
			fail(w, p, r, "waiting for rebuild: ");
		else
			note_trouble(w, "pool %s does not answer: %s", p->name, w->error.brief);
		return;
	}
	/* The embedded engine moves no data. */
	p->has_ended = p->is_embedded || rank_set_empty(&p->ranks);
	if (p->has_ended || p->targets_version != p->sample.version)
		return;
	verdict       = ctl_rebuild_judge(&p->progress, &p->sample);
	p->idle_polls = verdict == p->verdict && objects == p->objects ? p->idle_polls + 1 : 0;
	p->verdict    = verdict;
	if (w->req->ret_was_repeated != NULL)
		*w->req->ret_was_repeated |= p->progress.was_repeated;
	switch (verdict) {
	case CTL_REBUILD_RUNS:
		if (p->idle_polls > BEGIN_POLLS && p->n_excluded > 0 && is_delayed(w, p))
			note_trouble(w,
				     "pool %s has self_heal:delay_rebuild, so an exclusion is not "
				     "rebuilt before " CMD_NAME("dmg pool rebuild start"),
				     p->name);
		break;
	case CTL_REBUILD_RETRIES:
		note_trouble(w, "pool %s repeats a rebuild that has failed: %s", p->name,
			     der_format(p->sample.status, status, sizeof(status)));
		break;
	case CTL_REBUILD_NOT_BEGUN:
		if (p->idle_polls > BEGIN_POLLS)
			note_trouble(w,
				     "pool %s has not begun the rebuild; " MARK_FIX
				     "find the cause: " CMD("dmg system health"),
				     p->name);
		break;
	case CTL_REBUILD_DONE:
		p->has_ended = true;
		break;
	case CTL_REBUILD_FAILED:
	case CTL_REBUILD_STOPPED:
	case CTL_REBUILD_UNDONE:
		fail_rebuild(w, p, verdict);
		break;
	}
}

/* ---- the wait ---- */

/* Returns whether a pool is left. */
static bool
report_progress(struct wait *w)
{
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	size_t                               n_left = 0, n_moving = 0;
	uint64_t                             objects = 0;

	vec_foreach (&w->pools, p) {
		n_left += !p->has_ended;
		n_moving += !p->has_ended && (!p->has_targets || p->sample.n_moving > 0);
		objects += p->has_ended || !p->sample.is_busy ? 0 : p->objects;
	}
	if (w->pools.n > 1)
		strbuf_addf(&text, "%zu of %zu pools left, ", n_left, w->pools.n);
	if (n_moving > 0)
		strbuf_addf(&text, "rebuilding, %" PRIu64 " objects moved", objects);
	else
		strbuf_add(&text, "reclaiming space");
	if (w->req->on_progress != NULL)
		w->req->on_progress(strbuf_str(&text));
	ctl_progress_set(w->c, w->trouble.len > 0 ? strbuf_str(&w->trouble) : NULL);
	return n_left > 0;
}

static void
poll_until_end(struct wait *w)
{
	for (bool is_first = true;; is_first = false) {
		strbuf_reset(&w->trouble);
		vec_foreach (&w->pools, p) {
			if (!p->has_ended)
				poll_pool(w, p);
			/* Even the shortest timeout lets each pool that answers be asked once. */
			if (time_left_ms(w) == 0 && (!is_first || w->status.code != RPC_OK))
				return;
		}
		if (!report_progress(w) || time_left_ms(w) == 0)
			return;
		(void)ctl_run_for(w->c, MIN(time_left_ms(w), (uint64_t)POLL_MS), &(bool){false});
	}
}

static int
conclude(struct wait *w, struct daosctl_error *e)
{
	char limit[32];

	vec_foreach (&w->pools, p) {
		if (p->has_ended)
			continue;
		(void)ctl_error_set(&w->error, 0, "pool %s" CAUSE_TEXT_REBUILD_TIMEOUT "%s",
				    p->name,
				    ctl_duration(w->req->timeout_ms, limit, sizeof(limit)));
		(void)marks_snprintf(w->error.resolution, sizeof(w->error.resolution),
				     "the change stays in effect; watch the rebuild: " CMD(
					 "dmg pool query --health-only " ARG),
				     p->name);
		fail(w, p, -ETIMEDOUT, "");
	}
	if (w->result != 0 && e != NULL) {
		*e = w->first_failure;
		if (strbuf_error(&w->failures) == 0)
			(void)marks_snprintf(e->text, sizeof(e->text), "%s", w->failures.s);
	}
	return w->result;
}

int
ctl_rebuild_wait(struct daosctl *c, const struct ctl_rebuild_wait *req, struct daosctl_error *e)
{
	_cleanup_(wait_fini) struct wait w = {.c = c, .req = req, .end_ms = UINT64_MAX};
	int                              r;

	(void)loop_run_once(c->loop, false); /* for the clock */
	if (req->timeout_ms > 0)
		w.end_ms = loop_now_ms(c->loop) + req->timeout_ms;
	if (add_changed(&w) < 0 || add_awaited(&w) < 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	r = req->unreported != NULL ? add_unreported(&w, e) : 0;
	if (r != 0)
		return r;
	ctl_progress_begin(c);
	poll_until_end(&w);
	ctl_progress_end(c);
	return conclude(&w, e);
}
