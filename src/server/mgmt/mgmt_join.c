/*
 * MgmtSvc.Join. Requests that come while a batch is being written wait and become the next batch,
 * so a lone join is not delayed and a thousand of them are a few log entries. The first engine of
 * the leader's own host is set up before its answer, so that there is an engine to tell the group
 * to.
 */
#include <stdio.h>
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "common/advice.h"
#include "common/log.h"
#include "common/ranks.h"
#include "drpc/last_start.h"
#include "harness/embedded.h"
#include "rpc/message.h"
#include "rpc/system_id.h"
#include "server/discovery/discovery.h"
#include "server/group/group.h"
#include "server/mgmt/join_key.h"
#include "server/mgmt/join_storage.h"
#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/silent_pool.h"
#include "server/pools/pools.h"
#include "server/request/join_refusal.h"
#include "system/defect.h"
#include "system/reservation.h"

/* Between batches that follow each other: grows by a step each, and this many joins end it. */
#define PAUSE_STEP_MS 10
#define PAUSE_MAX_MS  200
#define PAUSE_ENDS    256
#define IDLE_MS       500
/* More than these do not wait; they are told to try again, which they do after a pause that grows. */
#define WAITING_MAX 16384
/* For the leader's own engine to start, or the leadership to move to a replica that has one. */
#define ENGINE_WAIT_MS (2 * 60 * 1000ULL)

struct srv_join {
	struct srv_mgmt *s;
	struct rpc_call *call;
	Mgmt__JoinReq   *req; /* a copy of our own */
	char             addr[SYS_ADDR_SIZE];
	/* the outcome */
	uint32_t        rank;
	uint32_t        map_version;
	struct rank_key key;
	uint64_t        last_start; /* see srv_join_last_start() */
	bool            check_mode;
};

struct batch {
	struct srv_mgmt  *s;
	size_t            n;
	struct srv_join **joins;
};

static void next_batch(struct srv_mgmt *s);

static void
join_free(struct srv_join *j)
{
	if (j->req != NULL)
		mgmt__join_req__free_unpacked(j->req, NULL);
	free(j);
}

/* ---- answers ---- */

/* err is why the database did not take it, or anything else when f says all. */
static void
join_fail_with(struct srv_join *j, int err, const struct fault *f, enum rpc_cause cause)
{
	struct fault why = *f;
	char         text[1200];

	log_error("join of engine %u at %s (rank %u, uuid %s) failed: %s", j->req->idx, j->addr,
		  j->req->rank, j->req->uuid, fault_format(f, text, sizeof(text)));
	srv_call_fail_with(j->call, err, &why, cause);
	join_free(j);
}

static void
join_fail(struct srv_join *j, int err, const struct fault *f)
{
	join_fail_with(j, err, f, RPC_CAUSE_NONE);
}

static void
join_reply(struct srv_join *j, bool local)
{
	Mgmt__JoinResp           resp = MGMT__JOIN_RESP__INIT;
	struct rank_key_field    key;
	struct last_start_field  last_start;
	Admin__SystemInfo        info = srv_discovery_describe(j->s->discovery);
	struct system_info_field field;

	if (j->key.s[0] != '\0')
		rank_key_attach(&resp.base, &j->key, &key);
	last_start_attach(&resp.base, j->last_start, &last_start);
	(void)system_info_attach(&resp.base, &info, &field); /* its list is limited, so it fits */
	resp.rank        = j->rank;
	resp.map_version = j->map_version;
	resp.localjoin   = local;
	resp.state = j->check_mode ? MGMT__JOIN_RESP__STATE__CHECK : MGMT__JOIN_RESP__STATE__IN;
	rpc_call_reply(j->call, &resp.base);
	join_free(j);
}

/* ---- the leader's own first engine ---- */

static void
local_set_up(const struct fault *f, void *arg)
{
	struct srv_join *j = arg;

	if (f == NULL)
		join_reply(j, true);
	else
		join_fail(j, -EIO, f);
}

/* The instance this join is for, when it is the first one of this very server. */
static struct har_instance *
local_instance(const struct srv_join *j)
{
	struct har_instance *i = har_harness_get(j->s->harness, 0);
	char                 ip[INET_ADDRSTRLEN];

	(void)snprintf(ip, sizeof(ip), "%.*s", (int)strcspn(j->addr, ":"), j->addr);
	if (j->req->idx != 0 || i == NULL || !srv_net_is_local(&j->s->host->ifs, ip))
		return NULL;
	/* Another server on the same machine has another engine. */
	if (har_instance_state(i) != HAR_STATE_JOINING ||
	    !str_eq(har_instance_uuid(i)->s, j->req->uuid))
		return NULL;
	return i;
}

static void
joined(struct srv_join *j, const struct sys_join_outcome *o, uint32_t map_version)
{
	struct har_instance *i = local_instance(j);
	struct fault         f = FAULT_INIT;
	int                  r;

	r = srv_join_key_get(j->s, j->req, &j->key);
	if (r < 0) {
		fault_plain(&f, r, "the rank key is not stored yet");
		join_fail(j, r, &f);
		return;
	}
	j->rank        = o->rank;
	j->map_version = map_version;
	/* The database may be closed by the time that the local engine is set up. */
	j->check_mode =
	    srv_db_get(j->s->database) != NULL && srv_checker_is_enabled(j->s->database);
	log_info("rank %u joined: addr=%s uuid=%s uri=%s", o->rank, j->addr, j->req->uuid,
		 j->req->uri);
	if (i == NULL) {
		join_reply(j, false);
		return;
	}
	har_embedded_set_key(i, &j->key);
	har_embedded_set_last_start(i, j->last_start);
	r = har_instance_set_up(i, j->rank, j->map_version, local_set_up, j);
	if (r < 0) {
		fault_plain(&f, r, "set-up of rank %u: %s", j->rank, strerror(-r));
		join_fail(j, r, &f);
	}
}

/* The member whose rank the request names, if it is on another host and has not merely moved. */
static const struct sys_member *
foreign_member(const struct srv_join *j)
{
	const struct sys_member *m = srv_db_get(j->s->database) == NULL
					 ? NULL
					 : sys_db_member(srv_db_get(j->s->database), j->req->rank);

	if (m == NULL || str_eq(m->addr, j->addr))
		return NULL;
	if (!str_eq(m->uuid.s, j->req->uuid) || !str_eq(m->fault_domain, j->req->srvfaultdomain))
		return m;
	/* An exact clone must not get a running rank marked as errored. The leader is no clone. */
	if ((m->state & SYS_MEMBERS_AVAILABLE) != 0 &&
	    !str_eq(j->addr, j->s->host->net.control_addr))
		return m;
	return NULL;
}

static void
refused(struct srv_join *j, const struct sys_join_outcome *o)
{
	const char              *why   = sys_join_event_reason(o);
	const struct sys_member *owner = foreign_member(j);
	struct fault             f     = o->fault;

	if (why != NULL) {
		struct srv_event e;
		char             msg[SRV_EVENT_MSG_SIZE];

		srv_event_join_failed(&e, j->req, j->addr, why, msg);
		srv_publish(j->s->events, &e);
	}
	if (o->reason == SYS_JOIN_WRONG_PROVIDER)
		(void)fault_plain(&f, -EPERM,
				  "%s, which leader %s has in its configuration; " MARK_FIX
				  "correct `provider` on the host where it is wrong and restart "
				  "that server in maintenance (docs/maintenance.md)",
				  o->fault.description, j->s->host->net.replica_addr);
	if (owner != NULL)
		fault_wrap(&f, "rank %u " SRV_TEXT_FOREIGN_RANK " (%s)", owner->rank, owner->addr);
	join_fail_with(j, -EPERM, &f, owner != NULL ? RPC_CAUSE_FOREIGN_RANK : RPC_CAUSE_NONE);
}

/* ---- batches ---- */

static void
resumed(int err, const struct fault *f, void *arg)
{
	struct srv_mgmt *s = arg;
	char             text[1200];

	if (err < 0)
		log_error("group updates could not be resumed: %s",
			  fault_format(f, text, sizeof(text)));
	else
		srv_group_update(s->group, true);
}

/* After a change of the fabric provider, updates go on when everybody is back. */
static void
resume_if_settled(struct srv_mgmt *s)
{
	const struct sys_attr attr = {SYS_ATTR_GROUP_UPDATE_PAUSED, ""};
	struct sys_members    ms   = sys_db_members(srv_db_get(s->database));

	if (srv_group_update_paused(s->group) && sys_members_all_settled(&ms) &&
	    sys_db_set_attrs(srv_db_get(s->database), &attr, 1, resumed, s) < 0)
		log_error("group updates could not be resumed");
}

static void
batch_done(int err, const struct fault *f, const struct sys_join_outcome *outcomes, size_t n,
	   uint32_t map_version, void *arg)
{
	struct batch    *b   = arg;
	struct srv_mgmt *s   = b->s;
	bool             any = false;

	if (err == 0)
		s->policy.joined(outcomes, n, s->policy.arg);
	for (size_t k = 0; k < b->n; k++) {
		if (err < 0) {
			join_fail(b->joins[k], err, f);
		} else if (outcomes[k].result == SYS_JOIN_REFUSED) {
			refused(b->joins[k], &outcomes[k]);
		} else {
			any = true;
			joined(b->joins[k], &outcomes[k], map_version);
		}
	}
	sys_step("answered", "join members");
	free(b->joins);
	free(b);
	s->joins.busy = false;
	if (any) {
		resume_if_settled(s);
		srv_leader_engines_joined(s->group);
	}
	next_batch(s);
}

static void
fill_request(const struct srv_join *j, struct sys_join_req *ret)
{
	const Mgmt__JoinReq *q = j->req;

	*ret = (struct sys_join_req){
	    .rank              = q->rank,
	    .uuid              = q->uuid,
	    .addr              = j->addr,
	    .uri               = q->uri,
	    .nctxs             = q->nctxs,
	    .secondary_uris    = (const char *const *)q->secondary_uris,
	    .n_secondary_uris  = q->n_secondary_uris,
	    .secondary_nctxs   = q->secondary_nctxs,
	    .n_secondary_nctxs = q->n_secondary_nctxs,
	    .fault_domain      = q->srvfaultdomain,
	    .incarnation       = q->incarnation,
	    .check_mode        = q->check_mode,
	    .replace           = q->replace,
	    .had_rank = rpc_call_system_id(j->call).system_id != 0 && !no_rank_extract(&q->base),
	};
}

static void
pause_over(struct loop_timer *t, void *arg)
{
	next_batch(arg);
}

/* A batch has a cost for each member of the system, so a large system collects more joins. */
static size_t
enough_joins(const struct srv_mgmt *s)
{
	const struct sys_db *db      = srv_db_get(s->database);
	size_t               members = db == NULL ? 0 : sys_db_members(db).n;

	return MIN(MAX(members / 16, (size_t)PAUSE_ENDS), (size_t)SYS_JOIN_BATCH_MAX);
}

/*
 * Whether the next batch waits for more joins. One that comes after an idle time does not; when
 * batches follow each other, because joins trickle in, each begins a little later after the one
 * before, as every batch costs a log entry and a group update.
 */
static bool
collects(struct srv_mgmt *s)
{
	uint64_t now  = loop_now_ms(s->loop);
	uint64_t next = s->joins.begun_ms +
			MIN((uint64_t)s->joins.in_a_row * PAUSE_STEP_MS, (uint64_t)PAUSE_MAX_MS);

	if (now - s->joins.begun_ms >= IDLE_MS)
		s->joins.in_a_row = 0;
	else if (now < next && s->joins.waiting.n < enough_joins(s) && !s->host->stopping &&
		 (s->joins.pause != NULL ||
		  loop_timer_new(s->loop, pause_over, s, &s->joins.pause) == 0)) {
		loop_timer_start(s->joins.pause, next - now, 0);
		return true;
	}
	return false;
}

/* Their callers repeat them, or have gone; one that still listens for a moment must not take it for a refusal. */
static void
drop_abandoned(struct srv_mgmt *s)
{
	struct rpc_status expired = RPC_STATUS_INIT;
	size_t            kept    = 0;

	rpc_status_set(&expired, RPC_DEADLINE_EXCEEDED, "context deadline exceeded");
	for (size_t k = 0; k < s->joins.waiting.n; k++) {
		struct srv_join *j = s->joins.waiting.v[k];

		if (srv_call_is_abandoned(j->call)) {
			rpc_call_fail(j->call, &expired);
			join_free(j);
		} else {
			s->joins.waiting.v[kept++] = j;
		}
	}
	s->joins.waiting.n = kept;
	rpc_status_fini(&expired);
}

static void
next_batch(struct srv_mgmt *s)
{
	size_t               n;
	struct batch        *b;
	struct sys_join_req *reqs;
	struct fault         f = FAULT_INIT;
	int                  r = -ENOMEM;

	if (s->joins.busy || s->joins.waiting.n == 0 || collects(s))
		return;
	drop_abandoned(s);
	n = MIN(s->joins.waiting.n, (size_t)SYS_JOIN_BATCH_MAX);
	if (n == 0)
		return;
	s->joins.begun_ms = loop_now_ms(s->loop);
	s->joins.in_a_row++;
	b    = calloc(1, sizeof(*b));
	reqs = calloc(n, sizeof(*reqs));
	if (b != NULL)
		*b = (struct batch){.s = s, .n = n, .joins = calloc(n, sizeof(*b->joins))};
	if (b != NULL && reqs != NULL && b->joins != NULL) {
		for (size_t k = 0; k < n; k++) {
			b->joins[k] = s->joins.waiting.v[k];
			fill_request(b->joins[k], &reqs[k]);
		}
		r = srv_db_get(s->database) == NULL
			? -ECANCELED
			: sys_db_join(srv_db_get(s->database), reqs, n, batch_done, b);
	}
	free(reqs);
	if (r < 0) {
		fault_plain(&f, r, "%s", strerror(-r));
		if (b != NULL)
			free(b->joins);
		free(b);
		for (size_t k = 0; k < n; k++)
			join_fail(s->joins.waiting.v[k], r, &f);
	} else {
		s->joins.busy = true;
	}
	memmove(s->joins.waiting.v, s->joins.waiting.v + n,
		(s->joins.waiting.n - n) * sizeof(struct srv_join *));
	s->joins.waiting.n -= n;
}

/* ---- a join that replaces an engine ---- */

static int
take_turn(struct srv_join *j)
{
	struct srv_mgmt *s = j->s;
	int              r = srv_join_key_ensure(s, j->req);

	j->last_start = srv_join_last_start(s, j->req);
	if (r == 0)
		r = vec_push(&s->joins.waiting, j);
	if (r == 0)
		next_batch(s);
	return r;
}

static void
refuse_replacement(struct srv_join *j, const struct srv_found_ranks *found)
{
	struct strbuf names = STRBUF_INIT;
	struct fault  f     = FAULT_INIT;
	char          rank[16];

	vec_foreach (&found->list, p)
		strbuf_addf(&names, "%s%s", names.len > 0 ? "," : "", p->pool);
	fault_set(&f, FAULT_SERVER_JOIN_REPLACE_ENABLED_POOL_RANK,
		  "rank %u is enabled on %s %s and cannot be replaced until excluded on all pools",
		  found->list.v[0].ranks[0], found->list.n == 1 ? "pool" : "pools",
		  strbuf_str(&names));
	strbuf_fini(&names);
	(void)snprintf(rank, sizeof(rank), "%u", found->list.v[0].ranks[0]);
	fault_advise(&f, ADVICE(MOUNT_STORAGE, .hosts = j->addr),
		     "check that the rank's storage is mounted");
	fault_advise(
	    &f, ADVICE(EXCLUDE_RANKS, .ranks = rank),
	    "only if it is lost for good, follow \"Replace a rank\" in docs/repair.md, "
	    "where " CMD_NAME("dmg system exclude") " first excludes the rank from its pools");
	join_fail(j, -EPERM, &f);
}

/*
 * Upstream's pool service would keep counting on a replica that the new storage does not have. Only
 * the pool's eviction of the dead rank takes it out of the service; an exclusion by command does not.
 */
static int
check_no_service(const struct srv_join *j, struct fault *f)
{
	const struct sys_db *db = srv_db_get(j->s->database);
	struct sys_pools     pools;

	if (db == NULL || rank_key_extract(&j->req->base, &(struct rank_key){0}) != -ENOENT)
		return 0;
	pools = sys_db_pools(db);
	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];

		if (p->state == SYS_POOL_READY &&
		    rank_is_among(j->rank, p->replicas, p->n_replicas))
			return fault_plain(
			    f, -EPERM,
			    "rank %u is still a service replica of pool %s and cannot be replaced "
			    "until the pool has evicted it, which needs exclude in "
			    "self_heal. " MARK_FIX "Repeat the format when " CMD_NAME(
				"dmg pool list -v") " no longer names the rank",
			    j->rank, str_empty(p->label) ? p->uuid.s : p->label);
	}
	return 0;
}

/* The other ranks that a reservation keeps down. */
static int
find_reserved_ranks(const struct srv_join *j, struct rank_set *ret)
{
	const struct sys_db *db      = srv_db_get(j->s->database);
	struct sys_members   members = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = db != NULL ? sys_reservations_read(db, &table) : 0;

	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *m = members.v[i];

		if (m->rank == j->rank || m->state != SYS_MEMBER_STOPPED)
			continue;
		vec_foreach (&table.list, reserved)
			if (r == 0 && rank_set_has(&reserved->ranks, m->rank))
				r = rank_set_add(ret, m->rank);
	}
	return r;
}

struct silence {
	struct srv_join *j;
	struct uuid      pool;
	struct fault     f;
};

static void
refuse_with_advice(const struct sys_host_view *hosts, size_t n, void *arg)
{
	_cleanup_(freep) struct silence *x  = arg;
	const struct sys_db             *db = hosts != NULL ? srv_db_get(x->j->s->database) : NULL;

	srv_advise_on_silent_pool(&x->f, db != NULL ? sys_db_pool(db, &x->pool) : NULL, hosts, n,
				  x->j->rank);
	join_fail(x->j, -EIO, &x->f);
}

/* id is a label or a UUID. */
static void
refuse_after_poll(struct srv_join *j, const char *id, const struct fault *f)
{
	_cleanup_(rpc_status_fini) struct rpc_status unknown = RPC_STATUS_INIT;
	struct silence                              *x       = malloc(sizeof(*x));

	if (x == NULL) {
		join_fail(j, -EIO, f);
		return;
	}
	*x = (struct silence){.j = j, .f = *f};
	if (j->s->host->stopping || srv_db_if_leading(j->s->database) == NULL ||
	    srv_pool_resolve(j->s->pools, id, &x->pool, &unknown) < 0 ||
	    srv_pools_poll_hosts(j->s->pools, refuse_with_advice, x) < 0)
		refuse_with_advice(NULL, 0, x);
}

/* While ranks are down on purpose, silence is no sign that a pool is lost. */
static void
refuse_for_silence(struct srv_join *j, const char *pool, const char *cause)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT;
	int                                      r        = find_reserved_ranks(j, &reserved);
	_cleanup_(freep) char                   *ranks    = rank_set_text(&reserved);
	struct fault                             f        = FAULT_INIT;

	fault_plain(&f, -EIO, "query on pool failed: %s", cause);
	if (r >= 0 && ranks != NULL && rank_set_empty(&reserved)) {
		refuse_after_poll(j, pool, &f);
		return;
	}
	if (r >= 0 && ranks != NULL) {
		fault_advise(&f, ADVICE(START_RANKS, .ranks = ranks),
			     "ranks %s are stopped for maintenance: run " CMD(
				 "dmg system start --ranks " OPT_ARG
				 " --wait") ", then repeat the format",
			     ranks, ranks);
	}
	join_fail(j, -EIO, &f);
}

/* The leader asks the pools through an engine of its own, and there is no replica to take over. */
static bool
has_nobody_to_ask(const struct srv_join *j)
{
	const struct srv_net *net = &j->s->host->net;

	return net->replicas.n == 1 && har_harness_count(j->s->harness) == 1 &&
	       str_eq(j->addr, net->control_addr);
}

/* Its server repeats the join. The wait is limited, because a format cannot change an engine that joins. */
static void
wait_for_engine(struct srv_join *j)
{
	struct srv_joins *joins = &j->s->joins;
	uint64_t          now   = loop_now_ms(j->s->loop);
	struct fault      f     = FAULT_INIT;

	if (joins->wait_end_ms == 0 || now > joins->wait_end_ms + ENGINE_WAIT_MS)
		joins->wait_end_ms = now + ENGINE_WAIT_MS;
	if (now < joins->wait_end_ms) {
		(void)fault_set(&f, FAULT_SERVER_DATA_PLANE_NOT_STARTED, SRV_TEXT_NO_ENGINE_TO_ASK);
		srv_call_fail(j->call, -EIO, &f);
		if (str_eq(j->addr, j->s->host->net.control_addr))
			srv_leader_needs_other_engine(j->s->group);
		join_free(j);
		return;
	}
	joins->wait_end_ms = 0;
	(void)fault_plain(&f, -EIO, "rank %u cannot be replaced: " SRV_TEXT_NO_ENGINE_TO_ASK,
			  j->rank);
	fault_advise(&f, ADVICE(START_RANKS),
		     "start the engines of the replicas: " CMD(
			 "dmg system start") "; then repeat the format");
	fault_advise(&f, ADVICE(FORMAT_HOSTS, .hosts = j->addr),
		     "Only if all of them have lost their storage, repeat it without --replace, "
		     "which gives the engine a new rank");
	join_fail(j, -EIO, &f);
}

static void
pools_asked(const struct rpc_status *failed, const struct srv_found_ranks *found, void *arg)
{
	struct srv_join *j = arg;
	struct fault     f = FAULT_INIT;
	char             text[1200];

	if (failed != NULL)
		(void)rpc_status_format(failed, text, sizeof(text));
	if (failed != NULL && has_nobody_to_ask(j)) {
		fault_plain(&f, -EPERM,
			    "rank %u cannot be replaced: the only replica has no other engine to "
			    "ask the pools; " MARK_FIX
			    "only if its storage is lost for good, repeat the format without "
			    "--replace, which gives the engine a new rank",
			    j->rank);
		join_fail(j, -EPERM, &f);
	} else if (failed != NULL && failed->cause == RPC_CAUSE_SILENT_POOL) {
		refuse_for_silence(j, found->unasked, text);
	} else if (failed != NULL && !srv_pools_can_be_asked(j->s->pools)) {
		wait_for_engine(j);
	} else if (failed != NULL) {
		fault_plain(&f, -EIO, "query on pool failed: %s", text);
		join_fail(j, -EIO, &f);
	} else if (found->list.n > 0) {
		refuse_replacement(j, found);
	} else if (found->unasked[0] != '\0') {
		(void)snprintf(text, sizeof(text), "the service of pool %s does not answer",
			       found->unasked);
		refuse_for_silence(j, found->unasked, text);
	} else if (check_no_service(j, &f) < 0) {
		join_fail(j, -EPERM, &f);
	} else if (take_turn(j) < 0) {
		fault_plain(&f, -ENOMEM, "%s", strerror(ENOMEM));
		join_fail(j, -EIO, &f);
	}
}

/* The rank must not hold data of a pool any more. One that is not found is refused in its batch. */
static int
check_replacement(struct srv_join *j)
{
	struct sys_members  ms = sys_db_members(srv_db_get(j->s->database));
	struct sys_join_req req;

	fill_request(j, &req);
	if (!req.replace || sys_join_find_replaced(&ms, &req, &j->rank, NULL) < 0)
		return take_turn(j);
	return srv_pool_find_ranks(j->s->pools, &j->rank, 1, true, srv_call_time_ms(j->call),
				   pools_asked, j);
}

void
srv_join(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt *s = arg;
	struct srv_join *j = calloc(1, sizeof(*j));
	struct fault     f = FAULT_INIT;
	int              r = -ENOMEM;

	if (s->joins.waiting.n >= WAITING_MAX) {
		r = -EBUSY;
	} else if (j != NULL) {
		*j = (struct srv_join){
		    .s = s, .call = call, .req = rpc_message_copy(msg)};
		if (j->req != NULL) {
			srv_discovery_note_rank(s->discovery, call, j->req->rank);
			r = sys_join_addr(j->req->addr, rpc_call_peer_ip(call), j->addr);
			if (r < 0)
				fault_plain(&f, r,
					    "invalid control address \"%.64s\" in join request",
					    j->req->addr);
			else if (MAX(j->req->n_secondary_uris, j->req->n_secondary_nctxs) >
				 SYS_MAX_SECONDARY) /* it would fail its whole batch */
				r = fault_plain(&f, -EINVAL, "more than %d secondary fabric URIs",
						SYS_MAX_SECONDARY);
			else
				r = srv_join_check_storage(s, j->req, j->addr, &f)
					?: s->policy.admit(j->req, j->addr, &f, s->policy.arg)
					?: check_replacement(j);
		}
	}
	if (r == 0)
		return;
	if (j != NULL)
		join_free(j);
	srv_call_fail(call, r, &f);
}
