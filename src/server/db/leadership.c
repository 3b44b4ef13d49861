/*
 * The beginning and the planned end of a term. An elected replica checks the fabric provider, then
 * notifies the subscribers. A transfer first waits for the changes of pools that run.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "server/db/db_private.h"
#include "server/db/pause.h"
#include "server/events/events.h"
#include "server/request/call.h"
#include "system/defect.h"
#include "system/reservation.h"

#define RETRY_MS    500 /* after a failed step-up */
#define MAJORITY_MS 50  /* between checks whether a takeover has reached a majority */

#define TRANSFER_POLL_MS  100
#define TRANSFER_LIMIT_MS 10000

/* ---- the step-up ---- */

/* Offers leadership to the other replicas. If none takes it, this one stays elected and tries again. */
static void
step_up_failed(struct srv_db *s, const char *why)
{
	int r = sys_db_resign(s->db, NULL);

	if (!s->leader.step_up_logged)
		log_error("this replica cannot lead the management service, and keeps trying: %s",
			  why);
	s->leader.step_up_logged = true;
	if (r < 0)
		log_debug("leadership is not given to another replica: %s", strerror(-r));
	loop_timer_start(s->leader.retry, RETRY_MS, 0);
}

static void
identity_stored(int err, const struct fault *f, void *arg)
{
	if (err < 0)
		log_debug("the system has no identity yet: %s", strerror(-err));
}

/* A database of release 0.1.0 has no system identity. If storing one fails, the next leader tries again. */
static void
make_identity(struct srv_db *s)
{
	char            text[SYS_IDENTITY_TEXT_SIZE];
	struct sys_attr attr = {SYS_ATTR_SYSTEM_ID, text};
	uint64_t        identity;

	if (sys_db_generation(s->db)->system_id != 0 || sys_identity_new(&identity) < 0)
		return;
	(void)sys_identity_text(identity, text);
	(void)sys_db_set_attrs(s->db, &attr, 1, identity_stored, s);
}

static void
step_up_done(int err, const struct fault *f, enum sys_providers_verdict verdict, const char *before,
	     void *arg)
{
	struct srv_db *s = arg;
	char           text[1200];

	s->leader.stepping_up = false;
	if (!s->leader.elected || !sys_db_is_leader(s->db) || s->host->stopping)
		return;
	if (err < 0) {
		step_up_failed(s, fault_format(f, text, sizeof(text)));
		return;
	}
	if (verdict == SYS_PROVIDERS_CHANGED) {
		struct srv_event e;
		char             msg[SRV_EVENT_MSG_SIZE];

		srv_event_provider_changed(&e, before,
					   sys_db_attr(s->db, SYS_ATTR_FABRIC_PROVIDERS), msg);
		srv_publish(s->events, &e);
	}
	s->leader.ready = true;
	log_info("this replica leads the management service of system %s", s->cfg->name);
	sys_step("ready", "leader");
	make_identity(s);
	srv_subscribers_notify(&s->subscribers[SRV_DB_STEPPED_UP]);
	srv_voters_update(s);
	srv_subscribers_notify(&s->subscribers[SRV_DB_LEADING]);
}

static bool
awaits_majority(const struct srv_db *s)
{
	return s->leader.elected && s->db != NULL && srv_takeover_is_pending(s->db);
}

bool
srv_leader_adds_replicas(const struct srv_db *s)
{
	return s->leader.ready || awaits_majority(s);
}

static void
takeover_confirmed(int err, const struct fault *f, void *arg)
{
	struct srv_db *s = arg;

	s->leader.stepping_up = false;
	if (s->leader.elected && !s->host->stopping)
		loop_timer_start(s->leader.retry, err < 0 ? RETRY_MS : 0, 0);
}

/* Until a majority has left upstream's database, the others could convert it a second time. */
static void
confirm_takeover(struct srv_db *s)
{
	const struct sys_attr clear  = {SRV_ATTR_TAKEOVER_PENDING, ""};
	size_t                voters = 0;
	struct rep_info       group;

	sys_db_info(s->db, &group);
	for (size_t i = 0; i < group.n_servers; i++)
		voters += group.servers[i].voter;
	if (voters > s->host->net.replicas.n / 2)
		s->leader.stepping_up =
		    sys_db_set_attrs(s->db, &clear, 1, takeover_confirmed, s) == 0;
	if (!s->leader.stepping_up)
		loop_timer_start(s->leader.retry, MAJORITY_MS, 0);
}

static void
step_up(struct srv_db *s)
{
	const char *provider = s->cfg->fabric.provider;
	int         r;

	if (s->leader.stepping_up)
		return;
	if (awaits_majority(s)) {
		confirm_takeover(s);
		return;
	}
	r = sys_db_check_providers(s->db, provider == NULL ? "" : provider, step_up_done, s);
	if (r < 0)
		step_up_failed(s, strerror(-r));
	s->leader.stepping_up = r == 0;
}

static void
retry(struct loop_timer *t, void *arg)
{
	struct srv_db *s = arg;

	if (s->leader.elected && !s->leader.ready && !s->host->stopping)
		step_up(s);
}

void
srv_leadership_changed(bool is_leader, void *arg)
{
	struct srv_db *s = arg;

	s->leader.raft_leads = is_leader;
	srv_leadership_update(s);
}

void
srv_leadership_update(struct srv_db *s)
{
	bool is_leader = s->leader.raft_leads && s->life.state == SRV_LIFE_SERVING;

	if (s->leader.elected == is_leader)
		return;
	s->leader.elected        = is_leader;
	s->leader.ready          = false;
	s->leader.step_up_logged = false;
	if (!is_leader) {
		srv_subscribers_notify(&s->subscribers[SRV_DB_STEPPED_DOWN]);
		loop_timer_stop(s->leader.retry);
		log_info("this replica no longer leads the management service");
		return;
	}
	sys_step("elected", "leader");
	if (awaits_majority(s))
		log_notice(
		    "the takeover accepts no changes until a majority of the replicas has "
		    "the database; " MARK_FIX "start the others; " MARK_OR
		    "if the others are lost, run " CMD_HARM(RECOVER, "daos_server ms recover"));
	step_up(s);
}

int
srv_leader_init(struct srv_db *s)
{
	return loop_timer_new(s->loop, retry, s, &s->leader.retry);
}

void
srv_leader_fini(struct srv_db *s)
{
	s->leader.retry = loop_timer_free(s->leader.retry);
}

/* ---- the transfer ---- */

struct transfer {
	struct srv_db     *s;
	sys_done_cb        cb;
	void              *arg;
	struct loop_timer *timer;
	uint64_t           end_ms;                 /* 0 while changes of pools still run */
	char               address[SYS_ADDR_SIZE]; /* empty: any replica that stays in service */
};

/* As sys_db_resign(). A host that is returning may be restarted too, and would hand back. */
static int
resign_to_unreserved(struct srv_db *s)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table   = {0};
	struct sys_members                                       members = sys_db_members(s->db);
	int r = sys_reservations_read(s->db, &table);

	if (r < 0)
		return r;
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *m = members.v[i];

		if (m->state != SYS_MEMBER_JOINED || str_eq(m->addr, s->host->net.replica_addr) ||
		    sys_reservations_find(&table, m->addr) != NULL)
			continue;
		r = sys_db_resign(s->db, m->addr);
		if (r != -ENOENT && r != -EHOSTUNREACH)
			return r;
	}
	return -ENOENT;
}

/* 0 or -EBUSY while the transfer goes on. */
static int
resign(struct transfer *t)
{
	struct srv_db *s = t->s;

	if (s->db == NULL || s->host->stopping || !sys_db_is_leader(s->db))
		return -EAGAIN;
	if (!srv_pause_may_proceed(s))
		return -EBUSY;
	if (t->end_ms == 0)
		t->end_ms = loop_now_ms(s->loop) + TRANSFER_LIMIT_MS;
	return t->address[0] != '\0' ? sys_db_resign(s->db, t->address) : resign_to_unreserved(s);
}

static void
transfer_step(struct loop_timer *timer, void *arg)
{
	struct transfer *t = arg;
	struct fault     f = FAULT_INIT;
	int              r = resign(t);

	if (r == -ENOENT)
		(void)fault_plain(&f, r, "%s is not a voting replica", t->address);
	else if (r == -EHOSTUNREACH)
		(void)fault_plain(&f, r, "replica %s does not answer the leader", t->address);
	else if (r != -EAGAIN && t->end_ms != 0 && loop_now_ms(t->s->loop) >= t->end_ms)
		r = fault_plain(&f, -ETIMEDOUT, "replica %s did not take over", t->address);
	if (f.set)
		fault_resolve(&f, "see " CMD("dmg system replica list"));
	if (r == 0 || r == -EBUSY) {
		loop_timer_start(timer, TRANSFER_POLL_MS, 0);
		return;
	}
	srv_pause_end(t->s);
	t->cb(r, &f, t->arg);
	loop_timer_free(t->timer);
	free(t);
}

int
srv_db_transfer(struct srv_db *s, const char *address, sys_done_cb cb, void *arg)
{
	struct transfer *t = malloc(sizeof(*t));
	int              r;

	if (t == NULL)
		return -ENOMEM;
	*t = (struct transfer){.s = s, .cb = cb, .arg = arg};
	(void)snprintf(t->address, sizeof(t->address), "%s", address != NULL ? address : "");
	r = loop_timer_new(s->loop, transfer_step, t, &t->timer);
	if (r < 0) {
		free(t);
		return r;
	}
	srv_pause_begin(s);
	transfer_step(t->timer, t);
	return 0;
}

/* ---- ReplicaTransfer: the old leader redirects the request, and the new one answers it ---- */

static void
reply(const struct srv_db *s, struct rpc_call *call)
{
	Replicas__ReplicaChangeResp resp   = REPLICAS__REPLICA_CHANGE_RESP__INIT;
	char                       *leader = (char *)(uintptr_t)s->host->net.replica_addr;

	resp.replicas   = &leader;
	resp.n_replicas = 1;
	rpc_call_reply(call, &resp.base);
}

static int
check_reservation(const struct srv_db *s, const char *address, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(s->db, &table);

	if (r < 0 || !srv_replica_is_reserved(&table, address))
		return r;
	r = fault_plain(f, -EINVAL, "%s is in maintenance or being removed", address);
	fault_resolve(f,
		      "name another replica, or first end its maintenance: " CMD(
			  "dmg system maintenance exit " HOST_ARG),
		      address);
	return r;
}

struct request {
	struct srv_db   *s;
	struct rpc_call *call;
};

static void
on_transferred(int err, const struct fault *f, void *arg)
{
	_cleanup_(freep) struct request *q = arg;

	srv_call_fail_db(q->s, q->call, err, f);
}

void
srv_replica_transfer(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_db  *s = arg;
	struct request *q = NULL;
	struct fault    f = FAULT_INIT;
	char            address[SYS_ADDR_SIZE];
	int             r =
	    srv_replica_address(s, ((const Replicas__ReplicaChangeReq *)msg)->hosts, address, &f);

	if (r == 0 && strcmp(address, s->host->net.replica_addr) == 0) {
		reply(s, call);
		return;
	}
	if (r == 0)
		r = check_reservation(s, address, &f);
	if (r == 0 && (q = malloc(sizeof(*q))) == NULL)
		r = -ENOMEM;
	if (r == 0) {
		*q = (struct request){s, call};
		r  = srv_db_transfer(s, address, on_transferred, q);
	}
	if (r < 0) {
		free(q);
		srv_call_fail_db(s, call, r, &f);
	}
}
