/*
 * The leader's side. A round tells every member's host, in batches. The next round has only the hosts
 * that failed. A new leader does not know what its predecessor has done, so it begins with a full one.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "server/discovery/discovery_private.h"
#include "system/membership.h"

#define REVIEW_MS      500 /* after a change; joins go first after an election */
#define BATCH_HOSTS    64U
#define BATCH_PAUSE_MS 1000
#define CALL_MS        3000
#define KEEP_MS        1 /* uses a connection that is open anyway */
#define REPEAT_MIN_MS  1000ULL
#define REPEAT_DOUBLES 6U

Admin__SystemInfo
srv_discovery_describe(const struct srv_discovery *s)
{
	const struct sys_db *db   = srv_db_get(s->deps.database);
	Admin__SystemInfo    info = ADMIN__SYSTEM_INFO__INIT;

	info.system_id  = srv_discovery_database_id(s);
	info.generation = db != NULL ? sys_db_generation(db)->id : 0;
	info.replicas   = s->deps.host->net.replicas.v;
	info.n_replicas = MIN(s->deps.host->net.replicas.n, (size_t)SRV_MEMO_REPLICAS_MAX);
	return info;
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
	}
	if (req->has_refused_engine &&
	    sys_join_addr(req->address, rpc_call_peer_ip(call), address) == 0)
		srv_refused_note(s, address);
	resp.system       = &info;
	resp.member_uuids = members;
	rpc_call_reply(call, &resp.base);
}

/* ---- rounds ---- */

static int
compare_addresses(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void
sort_unique(struct srv_addresses *a)
{
	size_t n = 0;

	if (a->list.n == 0)
		return;
	qsort(a->list.v, a->list.n, sizeof(*a->list.v), compare_addresses);
	for (size_t i = 0; i < a->list.n; i++)
		if (n == 0 || !str_eq(a->list.v[i].s, a->list.v[n - 1].s))
			a->list.v[n++] = a->list.v[i];
	a->list.n = n;
}

static void
add_address(struct srv_addresses *a, const char *text)
{
	struct srv_address address;

	(void)snprintf(address.s, sizeof(address.s), "%s", text);
	if (vec_push(&a->list, address) < 0)
		log_error("the replicas are not announced to %s: out of memory", text);
}

/* The members' hosts, or those among them that are in `only`. Retired hosts are left alone. */
static void
plan_round(struct srv_discovery *s, const struct srv_addresses *only)
{
	struct srv_announcer *a       = &s->announcer;
	struct sys_members    members = sys_db_members(srv_db_get(s->deps.database));

	a->round.list.n = 0;
	a->next         = 0;
	for (size_t i = 0; i < members.n; i++)
		if (members.v[i]->state != SYS_MEMBER_ADMIN_EXCLUDED &&
		    (only == NULL || bsearch(members.v[i]->addr, only->list.v, only->list.n,
					     sizeof(*only->list.v), compare_addresses) != NULL))
			add_address(&a->round, members.v[i]->addr);
	sort_unique(&a->round);
}

static void
stop(void *discovery)
{
	struct srv_announcer *a = &((struct srv_discovery *)discovery)->announcer;

	a->batch               = ctl_fanout_cancel(a->batch);
	a->announced.system_id = 0;
	a->repeats             = 0;
	a->next                = 0;
	vec_fini(&a->round.list);
	vec_fini(&a->failed.list);
	if (a->pace != NULL)
		loop_timer_stop(a->pace);
}

static bool
is_leading(const struct srv_discovery *s)
{
	return srv_db_is_leading(s->deps.database) && srv_db_get(s->deps.database) != NULL &&
	       !s->deps.host->stopping;
}

/* An older server checks in after its reexec, and a host of another system stays one. */
static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct srv_discovery *s = arg;

	if (status->code != RPC_OK && status->code != RPC_UNIMPLEMENTED &&
	    status->fault.code != FAULT_SERVER_OTHER_SYSTEM)
		add_address(&s->announcer.failed, host);
}

static void
on_batch_done(void *arg)
{
	struct srv_announcer *a = &((struct srv_discovery *)arg)->announcer;

	a->batch = NULL;
	if (a->next < a->round.list.n) {
		loop_timer_start(a->pace, BATCH_PAUSE_MS, 0);
		return;
	}
	vec_fini(&a->round.list);
	if (a->failed.list.n == 0)
		return;
	loop_timer_start(a->pace, REPEAT_MIN_MS << MIN(a->repeats, REPEAT_DOUBLES), 0);
	a->repeats++;
}

static void
send_batch(struct loop_timer *timer, void *arg)
{
	struct srv_discovery  *s = arg;
	struct srv_announcer  *a = &s->announcer;
	const char            *hosts[BATCH_HOSTS];
	struct ctl_fanout_opts opts = {.service     = &admin__discovery_svc__descriptor,
				       .method      = "Announce",
				       .req         = &a->req.base,
				       .hosts       = hosts,
				       .deadline_ms = CALL_MS,
				       .keep_ms     = KEEP_MS,
				       .on_result   = on_result,
				       .on_done     = on_batch_done,
				       .arg         = s};

	if (!is_leading(s)) {
		stop(s);
		return;
	}
	if (a->round.list.n == 0 && a->failed.list.n > 0) {
		sort_unique(&a->failed);
		plan_round(s, &a->failed);
		vec_fini(&a->failed.list);
	}
	for (; opts.n_hosts < BATCH_HOSTS && a->next + opts.n_hosts < a->round.list.n;
	     opts.n_hosts++)
		hosts[opts.n_hosts] = a->round.list.v[a->next + opts.n_hosts].s;
	if (opts.n_hosts == 0)
		return;
	if (ctl_fanout_start(s->deps.client, &opts, &a->batch, NULL) == 0)
		a->next += opts.n_hosts;
	else
		loop_timer_start(timer, BATCH_PAUSE_MS, 0);
}

static void
review(struct loop_timer *timer, void *arg)
{
	struct srv_discovery *s    = arg;
	struct srv_announcer *a    = &s->announcer;
	Admin__SystemInfo     info = srv_discovery_describe(s);
	struct srv_memo       memo;

	if (!is_leading(s) || srv_memo_from_info(&info, &memo) < 0 ||
	    srv_memo_equal(&memo, &a->announced))
		return;
	stop(s);
	a->announced = memo;
	for (size_t i = 0; i < memo.n_replicas; i++)
		a->replicas[i] = a->announced.replicas[i];
	a->req          = info;
	a->req.replicas = a->replicas;
	plan_round(s, NULL);
	send_batch(a->pace, s);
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
	int r = loop_timer_new(s->loop, review, s, &s->announcer.review);

	if (r == 0)
		r = loop_timer_new(s->loop, send_batch, s, &s->announcer.pace);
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
	s->announcer.review = loop_timer_free(s->announcer.review);
	s->announcer.pace   = loop_timer_free(s->announcer.pace);
}
