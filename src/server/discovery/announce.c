/*
 * The leader's side. A rollout tells every member's host. A new leader does not know what its
 * predecessor has done, so it begins with one.
 */
#include "common/log.h"
#include "rpc/system_id.h"
#include "server/discovery/discovery_private.h"
#include "system/membership.h"

#define REVIEW_MS      500 /* after a change; joins go first after an election */
#define BATCH_HOSTS    64U
#define BATCH_PAUSE_MS 1000
#define CALL_MS        3000
#define KEEP_MS        1 /* uses a connection that is open anyway */
#define REPEAT_MAX_MS  64000

Admin__SystemInfo
srv_discovery_describe(const struct srv_discovery *s)
{
	const struct sys_db *db   = srv_db_get(s->deps.database);
	Admin__SystemInfo    info = ADMIN__SYSTEM_INFO__INIT;

	info.system_id  = srv_discovery_database_id(s);
	info.generation = db != NULL ? sys_db_generation(db)->id : 0;
	info.number     = srv_db_ref(s->deps.database).number;
	info.replicas   = s->deps.host->net.replicas.v;
	info.n_replicas = MIN(s->deps.host->net.replicas.n, (size_t)SRV_LEARNED_REPLICAS_MAX);
	return info;
}

static void
on_ranks_skipped(int err, const struct fault *f, void *arg)
{
	if (err < 0)
		log_error("new ranks may get numbers that engines have: %s", strerror(-err));
	else
		log_notice(
		    "a host has a rank that this database has not given out, so the database "
		    "was set back; new ranks skip numbers");
}

void
srv_discovery_note_rank(struct srv_discovery *s, struct rpc_call *call, uint32_t rank)
{
	struct sys_db *db        = srv_db_get(s->deps.database);
	uint64_t       system_id = rpc_call_system_id(call).system_id;
	int            r;

	if (system_id == 0 || system_id != srv_discovery_database_id(s) || rank == 0 ||
	    sys_db_member(db, rank) != NULL)
		return;
	r = sys_db_skip_ranks(db, rank, on_ranks_skipped, NULL);
	if (r < 0 && r != -EALREADY)
		on_ranks_skipped(r, NULL, NULL);
}

void
srv_handle_check_in(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_discovery    *s    = arg;
	const Admin__CheckInReq *req  = (const Admin__CheckInReq *)msg;
	const struct sys_db     *db   = srv_db_get(s->deps.database);
	Admin__SystemInfo        info = srv_discovery_describe(s);
	Admin__CheckInResp       resp = ADMIN__CHECK_IN_RESP__INIT;
	char                    *members[HAR_INSTANCES_MAX];
	char                     address[SYS_ADDR_SIZE];

	for (size_t i = 0; i < MIN(req->n_engines, ARRAY_SIZE(members)); i++) {
		const struct sys_member *m = sys_db_member(db, req->engines[i]->rank);

		if (m != NULL && str_eq(m->uuid.s, req->engines[i]->uuid))
			members[resp.n_member_uuids++] = req->engines[i]->uuid;
		srv_discovery_note_rank(s, call, req->engines[i]->rank);
	}
	if (req->has_refused_engine &&
	    sys_join_addr(req->address, rpc_call_peer_ip(call), address) == 0)
		srv_refused_note(s, address);
	resp.system       = &info;
	resp.member_uuids = members;
	rpc_call_reply(call, &resp.base);
}

/* ---- rollouts ---- */

/* Retired hosts are left alone. */
static void
list_hosts(bool is_first_pass, void *arg)
{
	struct srv_discovery *s       = arg;
	struct sys_members    members = {0};

	if (srv_db_if_leading(s->deps.database) != NULL)
		members = sys_db_members(srv_db_get(s->deps.database));
	for (size_t i = 0; i < members.n; i++)
		if (members.v[i]->state != SYS_MEMBER_ADMIN_EXCLUDED)
			ctl_rollout_add(s->announcer.rollout, members.v[i]->addr);
}

static size_t
prepare_batch(unsigned step, struct ctl_fanout_opts *batch, void *arg)
{
	struct srv_discovery *s = arg;

	*batch = (struct ctl_fanout_opts){.service     = &admin__discovery_svc__descriptor,
					  .method      = "Announce",
					  .req         = &s->announcer.req.base,
					  .deadline_ms = CALL_MS,
					  .keep_ms     = KEEP_MS};
	return srv_db_if_leading(s->deps.database) != NULL ? BATCH_HOSTS : 0;
}

/* Upstream's server lacks the method, and a host of another system stays one. */
static void
on_result(struct ctl_rollout_host *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	if (status->code == RPC_OK)
		host->state = CTL_ROLLOUT_DONE;
	else if (status->code == RPC_UNIMPLEMENTED ||
		 status->fault.code == FAULT_SERVER_OTHER_SYSTEM)
		host->state = CTL_ROLLOUT_REFUSED;
}

static bool
on_pass_end(unsigned passes, void *arg)
{
	struct srv_discovery *s = arg;

	if (srv_db_if_leading(s->deps.database) == NULL)
		s->announcer.announced.system_id = 0;
	return srv_db_if_leading(s->deps.database) != NULL;
}

static void
stop(void *discovery)
{
	struct srv_announcer *a = &((struct srv_discovery *)discovery)->announcer;

	a->announced.system_id = 0;
	ctl_rollout_stop(a->rollout);
}

static void
review(struct loop_timer *timer, void *arg)
{
	struct srv_discovery *s    = arg;
	struct srv_announcer *a    = &s->announcer;
	Admin__SystemInfo     info = srv_discovery_describe(s);
	struct srv_learned    learned;

	if (srv_db_if_leading(s->deps.database) == NULL ||
	    srv_learned_from_info(&info, &learned) < 0 ||
	    srv_learned_equal(&learned, &a->announced))
		return;
	stop(s);
	a->announced = learned;
	for (size_t i = 0; i < learned.n_replicas; i++)
		a->replicas[i] = a->announced.replicas[i];
	a->req          = info;
	a->req.replicas = a->replicas;
	ctl_rollout_start(a->rollout, 0);
}

static void
on_changed(void *arg)
{
	struct srv_discovery *s = arg;

	if (!s->detached && srv_db_is_elected(s->deps.database) &&
	    !loop_timer_active(s->announcer.review))
		loop_timer_start(s->announcer.review, REVIEW_MS, 0);
}

static void
on_leading(void *arg)
{
	stop(arg);
	on_changed(arg);
}

int
srv_announcer_init(struct srv_discovery *s)
{
	const struct ctl_rollout_opts rollout = {.loop          = s->loop,
						 .client        = s->deps.client,
						 .pause_ms      = BATCH_PAUSE_MS,
						 .repeat_max_ms = REPEAT_MAX_MS,
						 .list_hosts    = list_hosts,
						 .prepare       = prepare_batch,
						 .on_result     = on_result,
						 .on_pass_end   = on_pass_end,
						 .arg           = s};
	int                           r = loop_timer_new(s->loop, review, s, &s->announcer.review);

	if (r == 0)
		r = ctl_rollout_new(&rollout, &s->announcer.rollout);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_LEADING, on_leading, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_STEPPED_DOWN, stop, s);
	return r;
}

void
srv_announcer_fini(struct srv_discovery *s)
{
	stop(s);
	s->announcer.review  = loop_timer_free(s->announcer.review);
	s->announcer.rollout = ctl_rollout_free(s->announcer.rollout);
}
