/*
 * The leader cleans up the creations and destructions of pools that somebody began and nobody ended.
 *
 * A pool in Destroying is destroyed again when this replica begins to lead and when an engine of this host
 * comes up. One in Creating that this leader did not begin may still become one: the engine that creates it
 * is left in peace until it is gone, started anew, or has had its time. Then the pool's service is looked
 * for. If it answers, the pool is ready. The pool is destroyed only if all its ranks say that they have no
 * such service. A held record (sys_pool_is_held()) of either state is looked for too, but never destroyed.
 */
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "common/ranks.h"
#include "server/request/pool_name.h"
#include "server/pools/pool_private.h"

#define CLEAN_AGAIN_MS 30000
#define QUERY_SPACE    0x01U /* a bit of query_mask: every rank of the pool must answer */

/* ---- leftovers ---- */

static void
cleaned(const struct rpc_status *failed, void *arg)
{
	struct srv_pools *s = arg;
	char              text[1200];

	if (failed == NULL || s->host->stopping)
		return;
	log_error("a leftover pool is not cleaned up yet: %s",
		  rpc_status_format(failed, text, sizeof(text)));
	if (!loop_timer_active(s->left_timer))
		loop_timer_start(s->left_timer, CLEAN_AGAIN_MS, 0);
}

static void
clean(struct srv_pools *s, const struct uuid *pool)
{
	struct rpc_status       failed = RPC_STATUS_INIT;
	struct srv_destroy_opts o      = {.pool      = *pool,
					  .force     = true,
					  .recursive = true,
					  .time_ms   = SRV_POOL_TIME_MS,
					  .cb        = cleaned,
					  .arg       = s};

	log_notice("pool %s was left unfinished and is removed",
		   srv_pool_name(srv_db_get(s->database), pool).s);
	if (srv_pool_destroy(s, &o, &failed) < 0)
		cleaned(&failed, s);
	rpc_status_fini(&failed);
}

/* ---- creations without an owner ---- */

/* A search for a pool's service. It takes no lock, so silent ranks do not delay a command. */
struct srv_search {
	struct srv_pools *s;
	struct uuid       pool;
	uint64_t          record_ns; /* identifies the record's version */
	uint32_t          map_version;
	uint32_t          service_leader; /* once it has answered */
};

static bool
is_searched_for(const struct srv_pools *s, const struct uuid *pool)
{
	vec_foreach (&s->searches, search)
		if (str_eq((*search)->pool.s, pool->s))
			return true;
	return false;
}

static void
forget_search(struct srv_search *search)
{
	struct srv_pools *s = search->s;

	for (size_t i = 0; i < s->searches.n; i++)
		if (s->searches.v[i] == search)
			vec_remove(&s->searches, i);
	free(search);
}

/* Upstream's engine also counts a rank that is out of the group as one without the service. */
static bool
ranks_are_joined(const struct sys_db *db, const struct sys_pool *p)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (rank_set_parse(&ranks, p->ranks, NULL) < 0)
		return false;
	rank_set_foreach(&ranks, rank)
	{
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m == NULL || m->state != SYS_MEMBER_JOINED)
			return false;
	}
	return true;
}

static void
on_ready_stored(int err, const struct fault *f, void *arg)
{
	char text[1200];

	if (err < 0)
		log_notice("a pool whose service answers was not recorded as ready: %s",
			   fault_format(f, text, sizeof(text)));
}

static void
set_ready(struct srv_pools *s, const struct sys_pool *p, const uint32_t *replicas, size_t n)
{
	struct srv_pool_name   name = srv_pool_name_of(p->uuid.s, p->label);
	struct sys_pool_change c    = {
	       .set_state = true, .state = SYS_POOL_READY, .replicas = replicas, .n_replicas = n};
	int r;

	log_notice("pool %s was recorded as %s, but its service answers: it is ready", name.s,
		   sys_pool_state_name(p->state));
	r = sys_db_pool_update(srv_db_get(s->database), &p->uuid, &c, on_ready_stored, NULL);
	if (r < 0)
		log_error("pool %s was not stored: %s", name.s, strerror(-r));
}

/* NULL if this server no longer has to decide about the record. */
static const struct sys_pool *
unfinished_record(const struct srv_search *search)
{
	const struct sys_db   *db = srv_db_if_leading(search->s->database);
	const struct sys_pool *p  = db != NULL ? sys_db_pool(db, &search->pool) : NULL;

	return p != NULL && p->state != SYS_POOL_READY ? p : NULL;
}

static bool
has_same_record(const struct srv_search *search, const struct sys_pool *p)
{
	return p->last_update_ns == search->record_ns && !srv_pool_is_locked(search->s, &p->uuid);
}

static bool
has_same_ranks(const struct srv_search *search)
{
	return sys_db_map_version(srv_db_get(search->s->database)) == search->map_version;
}

static void
seek_later(const struct srv_search *search)
{
	struct loop_timer *timer = search->s->left_timer;

	log_debug("pool %s is kept and looked for later", search->pool.s);
	if (!has_same_ranks(search))
		loop_timer_start(timer, 0, 0);
	else if (!loop_timer_active(timer))
		loop_timer_start(timer, CLEAN_AGAIN_MS, 0);
}

static void
replicas_read(int err, const struct fault *f, ProtobufCMessage *msg, void *arg)
{
	struct srv_search        search = *(struct srv_search *)arg;
	const struct sys_pool   *p      = unfinished_record(&search);
	struct srv_pool_identity own;

	forget_search(arg);
	if (p == NULL)
		return;
	if (err < 0 || srv_pool_status(msg) != 0 || !has_same_record(&search, p)) {
		seek_later(&search);
		return;
	}
	own = srv_pool_identity_of((const Mgmt__PoolGetPropResp *)msg);
	if (own.n_replicas == 0) /* its leader is one, and a repair adds the others */
		own.replicas[own.n_replicas++] = search.service_leader;
	set_ready(search.s, p, own.replicas, own.n_replicas);
}

static int
read_replicas(struct srv_search *search, uint32_t service_leader)
{
	struct srv_identity_request q;

	search->service_leader = service_leader;
	srv_identity_request_init(search->s, &search->pool, &search->service_leader, 1, &q);
	return srv_engine_call(search->s, DRPC_MGMT_POOL_GET_PROP, &q.req.base,
			       &mgmt__pool_get_prop_resp__descriptor, SRV_POOL_TIME_MS,
			       replicas_read, search, NULL);
}

static void
service_sought(int err, const struct fault *f, ProtobufCMessage *msg, void *arg)
{
	struct srv_search          search = *(struct srv_search *)arg;
	const Mgmt__PoolQueryResp *resp   = (const Mgmt__PoolQueryResp *)msg;
	const struct sys_pool     *p      = unfinished_record(&search);
	bool                       counts = p != NULL && err == 0 && has_same_record(&search, p);

	if (counts && resp->status == 0 && read_replicas(arg, resp->svc_ldr) == 0)
		return;
	forget_search(arg);
	if (counts && has_same_ranks(&search) && !sys_pool_is_held(p) &&
	    (resp->status == -DER_NOTREPLICA || resp->status == -DER_NONEXIST) &&
	    ranks_are_joined(srv_db_get(search.s->database), p))
		clean(search.s, &search.pool);
	else if (p != NULL)
		seek_later(&search);
}

/* Asks all ranks of a pool whether they are its service. */
static int
seek_service(struct srv_pools *s, const struct sys_pool *p)
{
	Mgmt__PoolQueryReq         req    = MGMT__POOL_QUERY_REQ__INIT;
	struct rank_set            ranks  = RANK_SET_INIT;
	_cleanup_(freep) uint32_t *list   = NULL;
	struct srv_search         *search = malloc(sizeof(*search));
	int r = search == NULL ? -ENOMEM : rank_set_parse(&ranks, p->ranks, NULL);

	for (size_t i = 0; r == 0 && i < p->n_replicas; i++)
		r = rank_set_add(&ranks, p->replicas[i]);
	if (r == 0)
		r = rank_set_array(&ranks, &list, &req.n_svc_ranks);
	rank_set_fini(&ranks);
	if (r == 0)
		r = vec_push(&s->searches, search);
	if (r < 0) {
		free(search);
		return r;
	}
	*search       = (struct srv_search){.s           = s,
					    .pool        = p->uuid,
					    .record_ns   = p->last_update_ns,
					    .map_version = sys_db_map_version(srv_db_get(s->database))};
	req.sys       = s->cfg->name;
	req.id        = (char *)(uintptr_t)p->uuid.s;
	req.svc_ranks = list;
	/* A pool that is partly destroyed must not return to service. */
	req.query_mask = p->state == SYS_POOL_DESTROYING ? QUERY_SPACE : 0;

	r = srv_engine_call(s, DRPC_MGMT_POOL_QUERY, &req.base, &mgmt__pool_query_resp__descriptor,
			    SRV_POOL_TIME_MS, service_sought, search, NULL);
	if (r < 0)
		forget_search(search);
	return r;
}

/* Whether the engine that was told to create the pool can no longer be at it. */
static bool
creation_is_over(const struct srv_pools *s, const struct sys_pool *p)
{
	const struct sys_member *m = sys_db_member(srv_db_get(s->database), p->creator);

	return p->creator_incarnation == 0 || m == NULL ||
	       m->incarnation != p->creator_incarnation ||
	       (m->state != SYS_MEMBER_JOINED && m->state != SYS_MEMBER_READY) ||
	       loop_wall_ms(s->loop) > p->last_update_ns / 1000000 + SRV_CREATE_TIME_MS;
}

void
srv_pools_check(struct srv_pools *s, bool all)
{
	struct sys_pools pools;
	bool             waits = false;

	if (srv_db_if_leading(s->database) == NULL || (!all && !s->orphans) ||
	    srv_ready_engine(s) == NULL)
		return;
	pools = sys_db_pools(srv_db_get(s->database));
	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];
		int                    r = 0;

		if (p->state == SYS_POOL_READY || srv_pool_is_locked(s, &p->uuid) ||
		    is_searched_for(s, &p->uuid))
			continue;
		if (sys_pool_is_held(p))
			r = all ? seek_service(s, p) : 0;
		else if (p->state == SYS_POOL_DESTROYING && all)
			clean(s, &p->uuid);
		else if (p->state == SYS_POOL_CREATING && creation_is_over(s, p))
			r = seek_service(s, p);
		else if (p->state == SYS_POOL_CREATING)
			waits = true;
		if (r < 0)
			log_error("pool %s cannot be looked for: %s",
				  srv_pool_name_of(p->uuid.s, p->label).s, strerror(-r));
	}
	s->orphans = waits;
	if (waits)
		loop_timer_start(s->check_timer, SRV_CREATE_TIME_MS, 0);
}

static void
check_again(struct loop_timer *t, void *arg)
{
	srv_pools_check(arg, false);
}

static void
check_left_again(struct loop_timer *t, void *arg)
{
	srv_pools_check(arg, true);
	srv_pool_check_left(arg);
}

int
srv_pools_init(struct srv_pools *s)
{
	int r = loop_timer_new(s->loop, check_again, s, &s->check_timer);

	return r < 0 ? r : loop_timer_new(s->loop, check_left_again, s, &s->left_timer);
}

void
srv_pools_fini(struct srv_pools *s)
{
	vec_fini(&s->locks);
	vec_fini(&s->creates.entries);
	vec_fini(&s->searches);
	vec_fini(&s->evictions);
	s->evict_timer = loop_timer_free(s->evict_timer);
	s->check_timer = loop_timer_free(s->check_timer);
	s->left_timer  = loop_timer_free(s->left_timer);
}
