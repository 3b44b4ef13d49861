/*
 * The table of pools, with the latest answer of each. Requests go straight to an engine of this host
 * and not through server/pools, where a failed request makes the leader transfer leadership.
 * If no engine runs here, another server relays them.
 */
#include "common/str.h"
#include "control/call.h"
#include "control/client.h"
#include "server/health/health_private.h"

#define RELAY_KEEP_MS 1000 /* the requests of one probe share a connection */

static void
pool_free(struct srv_health_pool *pool)
{
	if (pool->call != NULL)
		har_call_cancel(pool->call);
	ctl_call_cancel(pool->relay);
	health_pool_probe_free(pool->probe);
	health_pool_probe_free(pool->result);
	free(pool);
}

static int
list_pool(struct srv_health *s, size_t at, const struct sys_pool *record, uint32_t map_version)
{
	struct srv_health_pool *pool;

	/* Both tables have the same order, so an entry that sorts earlier is a pool that is gone. */
	while (at < s->pools.n && strcmp(s->pools.v[at]->uuid.s, record->uuid.s) < 0) {
		pool_free(s->pools.v[at]);
		vec_remove(&s->pools, at);
	}
	if (at == s->pools.n || !str_eq(s->pools.v[at]->uuid.s, record->uuid.s)) {
		pool = calloc(1, sizeof(*pool));
		if (pool == NULL || vec_push(&s->pools, pool) < 0) {
			free(pool);
			return -ENOMEM;
		}
		pool->owner = s;
		pool->uuid  = record->uuid;
		memmove(&s->pools.v[at + 1], &s->pools.v[at],
			(s->pools.n - 1 - at) * sizeof(struct srv_health_pool *));
		s->pools.v[at] = pool;
	}
	if (s->pools.v[at]->since_epoch == 0 ||
	    s->pools.v[at]->ready != (record->state == SYS_POOL_READY))
		s->pools.v[at]->since_epoch = s->pools_epoch;
	s->pools.v[at]->ready         = record->state == SYS_POOL_READY;
	s->pools.v[at]->check.version = record->last_update_ns + map_version;
	return 0;
}

int
srv_health_pools_update(struct srv_health *s)
{
	struct sys_db   *db      = srv_health_db(s);
	struct sys_pools records = db != NULL ? sys_db_pools(db) : (struct sys_pools){0};

	srv_inventory_watch(s);
	for (size_t i = 0; i < records.n; i++) {
		int r = list_pool(s, i, records.v[i], sys_db_map_version(db));

		if (r < 0)
			return r;
	}
	while (s->pools.n > records.n)
		pool_free(s->pools.v[--s->pools.n]);
	return 0;
}

static void send_next(struct srv_health_pool *pool);

static void relay_next(struct srv_health_pool *pool);

static void
on_relayed(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_health_pool *pool = arg;

	pool->relay = NULL;
	if (resp != NULL) {
		health_pool_probe_answer(pool->probe, resp);
		send_next(pool);
		return;
	}
	pool->relay_index++;
	pool->relay_failures++;
	relay_next(pool);
}

static bool
start_relay(struct srv_health_pool *pool, const struct sys_member *member)
{
	struct health_pool_request request;

	return member != NULL && member->state == SYS_MEMBER_JOINED &&
	       health_pool_probe_next(pool->probe, &request) &&
	       ctl_call_start(pool->owner->deps.client,
			      &(struct ctl_call_opts){.address  = member->addr,
						      .service  = &health__facts_svc__descriptor,
						      .method   = request.is_query
								      ? "RelayPoolQuery"
								      : "RelayPoolGetProp",
						      .req      = request.message,
						      .limit_ms = SRV_HEALTH_POOL_REQUEST_MS,
						      .keep_ms  = RELAY_KEEP_MS,
						      .cb       = on_relayed,
						      .arg      = pool},
			      &pool->relay) == 0;
}

static void
relay_next(struct srv_health_pool *pool)
{
	struct sys_db         *db     = srv_health_db(pool->owner);
	const struct sys_pool *record = db != NULL ? sys_db_pool(db, &pool->uuid) : NULL;

	for (; record != NULL && pool->relay_failures < record->n_replicas;
	     pool->relay_failures++, pool->relay_index++) {
		uint32_t rank = record->replicas[pool->relay_index % record->n_replicas];

		if (start_relay(pool, sys_db_member(db, rank)))
			return;
	}
	health_pool_probe_fail(pool->probe, "no engine runs on the server that was asked, and no "
					    "host of the pool's service answers for it");
	send_next(pool);
}

static void
on_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_health_pool    *pool = arg;
	struct health_pool_request request;
	ProtobufCMessage          *resp = NULL;

	pool->call = NULL;
	if (err == -EAGAIN) {
		relay_next(pool);
		return;
	}
	if (err == 0 && health_pool_probe_next(pool->probe, &request))
		resp = protobuf_c_message_unpack(request.response, NULL, len, body);
	if (resp != NULL)
		health_pool_probe_answer(pool->probe, resp);
	else
		health_pool_probe_fail(pool->probe, err < 0 ? f->description
							    : "the engine's answer cannot be read");
	protobuf_c_message_free_unpacked(resp, NULL);
	send_next(pool);
}

static void
send_next(struct srv_health_pool *pool)
{
	struct health_pool_request request;

	if (pool->probe != NULL && health_pool_probe_next(pool->probe, &request)) {
		int r = har_harness_call(
		    pool->owner->deps.harness,
		    request.is_query ? DRPC_MGMT_POOL_QUERY : DRPC_MGMT_POOL_GET_PROP,
		    request.message, SRV_HEALTH_POOL_REQUEST_MS, on_reply, pool, &pool->call);

		if (r == 0)
			return;
		health_pool_probe_fail(pool->probe, strerror(-r));
	}
	health_pool_probe_free(pool->result);
	pool->result = TAKE_PTR(pool->probe);
	if (pool->result != NULL) {
		Health__Pool facts = HEALTH__POOL__INIT;

		health_pool_probe_result(pool->result, &facts);
		pool->has_answered = pool->has_answered || facts.status != NULL;
	}
	srv_check_end(pool->owner, &pool->check);
}

void
srv_pool_probe(struct srv_health_pool *pool)
{
	struct srv_health     *s      = pool->owner;
	struct sys_db         *db     = srv_health_db(s);
	const struct sys_pool *record = db != NULL ? sys_db_pool(db, &pool->uuid) : NULL;
	uint32_t               joined[SYS_POOL_REPLICAS_MAX];
	size_t                 n = 0;

	srv_check_begin(s, &pool->check);
	pool->relay_failures = 0;
	for (size_t i = 0; record != NULL && i < MIN(record->n_replicas, ARRAY_SIZE(joined)); i++) {
		const struct sys_member *member = sys_db_member(db, record->replicas[i]);

		if (member != NULL && (member->state & SYS_MEMBERS_AVAILABLE) != 0)
			joined[n++] = member->rank;
	}
	if (record != NULL &&
	    health_pool_probe_new(ctl_client_sys(s->deps.client), pool->uuid.s, joined, n,
				  &pool->probe) == 0 &&
	    n <= record->n_replicas / 2)
		health_pool_probe_fail(pool->probe, "its service has no quorum");
	send_next(pool);
}

void
srv_health_pools_clear(struct srv_health *s)
{
	vec_foreach (&s->pools, pool)
		pool_free(*pool);
	vec_fini(&s->pools);
}
