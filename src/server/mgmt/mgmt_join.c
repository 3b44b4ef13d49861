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

#include "common/address.h"
#include "common/log.h"
#include "common/ranks.h"
#include "drpc/last_start.h"
#include "harness/embedded.h"
#include "rpc/message.h"
#include "rpc/system_id.h"
#include "server/discovery/discovery.h"
#include "server/eventlog/eventlog.h"
#include "server/group/group.h"
#include "server/mgmt/join_key.h"
#include "server/mgmt/join_replace.h"
#include "server/mgmt/join_storage.h"
#include "server/mgmt/mgmt_private.h"
#include "server/pools/pools.h"
#include "server/releases/releases.h"
#include "system/defect.h"

/* Between batches that follow each other: grows by a step each, and this many joins end it. */
#define PAUSE_STEP_MS 10
#define PAUSE_MAX_MS  200
#define PAUSE_ENDS    256
#define IDLE_MS       500
/* More than these do not wait; they are told to try again, which they do after a pause that grows. */
#define WAITING_MAX 16384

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
	Mgmt__JoinResp          resp = MGMT__JOIN_RESP__INIT;
	struct rank_key_field   key;
	struct last_start_field last_start;
	Admin__SystemInfo       info = srv_discovery_describe(j->s->discovery);
	struct extension_field  field;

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

	if (j->req->idx != 0 || i == NULL || address_host_copy(j->addr, ip, sizeof(ip)) < 0 ||
	    !srv_net_is_local(&j->s->host->ifs, ip))
		return NULL;
	/* Another server on the same machine has another engine. */
	if (har_instance_state(i) != HAR_STATE_JOINING ||
	    !str_eq(har_instance_uuid(i)->s, j->req->uuid))
		return NULL;
	return i;
}

static void
report_domain(const struct srv_join *j, const struct sys_join_outcome *o)
{
	const struct sys_db     *db   = srv_db_get(j->s->database);
	const struct sys_member *m    = db != NULL ? sys_db_member(db, o->rank) : NULL;
	_cleanup_(freep) char   *text = NULL;

	if (m == NULL)
		return;
	if (o->renames_host)
		text = str_format("the fault domain of rank %u and its host has changed from %s to %s, "
				  "because the host has a new name and no pool uses it",
				  o->rank, o->former_domain, m->fault_domain);
	else if (!str_empty(o->former_domain))
		text = str_format("the fault domain of rank %u has changed from %s to %s", o->rank,
				  o->former_domain, m->fault_domain);
	if (text != NULL) {
		log_notice("%s", text);
		srv_eventlog_note_about(
		    j->s->eventlog, "fault_domain_changed", SRV_SEV_WARNING,
		    (struct srv_event_subject){.rank = &o->rank, .address = m->addr}, text);
	} else if (domain_source_extract(&j->req->base) == SYS_DOMAIN_HOST_NAME &&
		   !str_eq(m->fault_domain, j->req->srvfaultdomain)) {
		log_notice("rank %u keeps the fault domain %s, although its host's name gives %s",
			   o->rank, m->fault_domain, j->req->srvfaultdomain);
	}
}

static void
joined(struct srv_join *j, const struct sys_join_outcome *o, uint32_t map_version)
{
	struct har_instance *i = local_instance(j);
	struct fault         f = FAULT_INIT;
	int                  r;

	report_domain(j, o);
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
		fault_wrap(&f, "rank %u belongs to another host (%s)", owner->rank, owner->addr);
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

/* Only a join that brings a new name needs to know; for the others it is false. */
static bool
is_host_unused(const struct srv_join *j)
{
	const struct sys_db     *db = srv_db_get(j->s->database);
	const struct sys_member *own;
	struct sys_members       ms;

	if (db == NULL || domain_source_extract(&j->req->base) != SYS_DOMAIN_HOST_NAME)
		return false;
	ms  = sys_db_members(db);
	own = sys_members_by_rank(&ms, j->req->rank);
	if (own != NULL && str_eq(own->fault_domain, j->req->srvfaultdomain))
		return false;
	for (size_t i = 0; i < ms.n; i++)
		if (str_eq(ms.v[i]->addr, j->addr) &&
		    srv_pools_may_use(j->s->pools, &ms.v[i]->rank, 1))
			return false;
	return true;
}

static void
fill_request(const struct srv_join *j, struct sys_join_req *ret)
{
	const Mgmt__JoinReq *q       = j->req;
	enum no_rank         no_rank = no_rank_extract(&q->base);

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
	    .domain_source     = (enum sys_domain_source)domain_source_extract(&q->base),
	    .is_host_unused    = is_host_unused(j),
	    .had_rank = rpc_call_system_id(j->call).system_id != 0 && no_rank == NO_RANK_UNSAID,
	    .is_preference  = no_rank != NO_RANK_UNSAID,
	    .wants_new_rank = no_rank == NO_RANK_WANTS_NEW,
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
replacement_checked(const struct fault *refusal, void *arg)
{
	struct srv_join *j = arg;
	struct fault     f = FAULT_INIT;

	if (refusal != NULL && refusal->code == FAULT_SERVER_DATA_PLANE_NOT_STARTED) {
		f = *refusal;
		srv_call_fail(j->call, -EIO, &f); /* it is repeated, so it is not logged */
		join_free(j);
	} else if (refusal != NULL) {
		join_fail(j, -EPERM, refusal);
	} else if (take_turn(j) < 0) {
		fault_plain(&f, -ENOMEM, "%s", strerror(ENOMEM));
		join_fail(j, -EIO, &f);
	}
}

static void
release_checked(int err, const struct fault *f, void *arg)
{
	struct srv_join *j = arg;

	if (err == 0)
		err = srv_db_get(j->s->database) != NULL ? take_turn(j) : -EBUSY;
	if (err == -EXDEV) {
		join_fail(j, -EPERM, f);
	} else if (err < 0) {
		srv_call_fail(j->call, err, NULL);
		join_free(j);
	}
}

/* A rank that returns may find a pool in the midst of moving its data. */
static int
check_release(struct srv_join *j)
{
	int r = srv_releases_check_join(srv_pools_releases(j->s->pools), srv_db_get(j->s->database),
					j->req->rank, j->addr, release_checked, j);

	return r == 0 ? take_turn(j) : MIN(r, 0);
}

/* The rank must not hold data of a pool any more. One that is not found is refused in its batch. */
static int
check_replacement(struct srv_join *j)
{
	struct sys_members          ms = sys_db_members(srv_db_get(j->s->database));
	struct sys_join_req         req;
	struct srv_replacement_opts o = {
	    .call = j->call, .req = j->req, .addr = j->addr, .cb = replacement_checked, .arg = j};

	fill_request(j, &req);
	if (!req.replace || sys_join_find_replaced(&ms, &req, &o.rank, NULL) < 0)
		return check_release(j);
	return srv_join_check_replacement(j->s, &o);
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
		*j = (struct srv_join){.s = s, .call = call, .req = rpc_message_copy(msg)};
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
	srv_call_fail_with(call, r, &f, r == -EHOSTDOWN ? RPC_CAUSE_UPGRADE : RPC_CAUSE_NONE);
}
