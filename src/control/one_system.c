/*
 * A silent host delays the command by a few seconds, but cannot prevent it. The request that follows names
 * what the others have said, so such a host cannot take it to another system.
 */
#include "control/one_system.h"

#include <inttypes.h>
#include <stdio.h>

#include "control/control_private.h"
#include "replicas/replicas.pb-c.h"
#include "rpc/policy.h"

#define LIMIT_MS    5000
#define PATIENCE_MS 3000 /* after the latest answer; a slow network adds to it */
#define REPEAT_MS   250  /* the same, once the context has waited in vain */
#define TICK_MS     25
/* Replicas and hosts need a moment to change over after a restore or a choice. */
#define ATTEMPTS 6
#define PAUSE_MS 500
/* A copy that was just opened waits up to 6 s for hosts that have moved; the next may open then. */
#define UNDECIDED_ATTEMPTS 30

struct claim {
	uint64_t value;
	char     host[320];
};

/* The first value that a host has named, and one that differs. */
struct claims {
	struct claim first, other;
};

struct census {
	struct daosctl *c;
	struct claims   systems, databases;
	uint64_t        begin_ms, answered_ms; /* 0: nobody has answered */
	bool            done, has_timeout;
	bool            is_undecided; /* a copy has neither had a leader nor met a conflict */
};

static void
add_claim(struct claims *claims, uint64_t value, const char *host)
{
	struct claim *c = claims->first.value == 0 ? &claims->first : &claims->other;

	if (value == 0 || value == claims->first.value || c->value != 0)
		return;
	c->value = value;
	(void)snprintf(c->host, sizeof(c->host), "%s", host);
}

/* Such a copy accepts no request, so the host counts for the database that it follows. */
static bool
has_superseded_copy(const Replicas__ReplicaStatusResp *m)
{
	return m->fenced && m->host_system == m->history->lineage && m->follows != 0 &&
	       m->follows_number > m->history->number;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct census                     *x = arg;

	if (!status->local)
		x->answered_ms = loop_now_ms(x->c->loop);
	x->has_timeout = x->has_timeout || status->fault.code == FAULT_CLIENT_RPC_TIMEOUT;
	if (status->code != RPC_OK)
		return;
	if (m->state == REPLICAS__STATE__RUNNING && m->history != NULL && !has_superseded_copy(m)) {
		x->is_undecided = x->is_undecided || (!m->fenced && m->age_ms == UINT64_MAX);
		add_claim(&x->systems, m->history->lineage, host);
		add_claim(&x->databases, m->history->id ?: m->history->lineage, host);
	} else if (m->has_ready_engine) {
		add_claim(&x->systems, m->host_system, host);
		add_claim(&x->databases, m->follows, host);
	} else {
		add_claim(&x->systems, m->host_system, host);
	}
}

static void
on_done(void *arg)
{
	((struct census *)arg)->done = true;
}

static bool
is_patient(const struct census *x)
{
	uint64_t patience_ms = x->c->has_silent_hosts ? REPEAT_MS : PATIENCE_MS;

	return x->answered_ms == 0 || loop_now_ms(x->c->loop) - x->answered_ms <
					  patience_ms + (4 * (x->answered_ms - x->begin_ms));
}

static int
take_census(struct census *x, struct daosctl_error *e)
{
	Replicas__ReplicaStatusReq req = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct ctl_fanout         *fanout;
	struct fault               f = FAULT_INIT;
	int                        r;

	req.sys     = ctl_readonly(ctl_client_sys(x->c->client));
	req.routine = true;
	(void)loop_run_once(x->c->loop, false); /* the clock may have stood still */
	x->begin_ms = loop_now_ms(x->c->loop);
	r           = ctl_fanout_start(
            x->c->client,
            &(struct ctl_fanout_opts){
			  .service     = &replicas__replica_svc__descriptor,
			  .method      = "ReplicaStatus",
			  .req         = &req.base,
			  .deadline_ms = MIN(x->c->timeout_ms ?: LIMIT_MS, (uint64_t)LIMIT_MS),
			  .keep_ms     = ctl_client_keep_ms(x->c->client),
			  .on_result   = on_result,
			  .on_done     = on_done,
			  .arg         = x,
            },
            &fanout, &f);
	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	while (!ctl_run_for(x->c, TICK_MS, &x->done) && is_patient(x))
		continue;
	x->c->has_silent_hosts = !x->done || x->has_timeout;
	if (!x->done)
		(void)ctl_fanout_cancel(fanout); /* always NULL */
	return 0;
}

static int
refuse(const struct claims *claims, const char *what, const char *advice, struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;

	(void)fault_set(&f, FAULT_SERVER_OTHER_SYSTEM,
			"nothing was changed: the host list names two %ss, %016" PRIx64
			" at %s and %016" PRIx64 " at %s",
			what, claims->first.value, claims->first.host, claims->other.value,
			claims->other.host);
	fault_resolve(&f,
		      "name only hosts of the %s that you mean, in hostlist of daos_control.yml%s",
		      what, advice);
	ctl_error_from_fault(e, &f);
	return -EXDEV;
}

static int
check_hosts(struct daosctl *c, struct census *ret, struct daosctl_error *e)
{
	static const bool never;
	struct census     x = {0};
	int               r = daosctl_load_hosts(c, e);

	for (unsigned i = 0; r == 0 && daosctl_host_count(c) > 1 &&
			     i < (x.is_undecided ? UNDECIDED_ATTEMPTS : ATTEMPTS);
	     i++) {
		if (i > 0)
			(void)ctl_run_for(c, PAUSE_MS, &never);
		x = (struct census){.c = c};
		r = take_census(&x, e);
		if (x.systems.other.value != 0 || x.databases.other.value == 0)
			break;
	}
	if (r != 0)
		return r;
	if (x.systems.other.value != 0)
		return refuse(&x.systems, "system",
			      ", or with -l if the command has it. First run dmg system health "
			      "with both: it tells whether one has lost its database",
			      e);
	if (x.databases.other.value != 0)
		return refuse(&x.databases, "database",
			      "; dmg system health shows which one each host follows", e);
	*ret = x;
	return 0;
}

int
ctl_check_one_system(struct daosctl *c, struct rpc_system_id *ret, struct daosctl_error *e)
{
	struct census x = {0};
	int           r = check_hosts(c, &x, e);

	if (r != 0)
		return r;
	/* No number is higher, so no other database admits the request. */
	*ret = (struct rpc_system_id){x.systems.first.value, {x.databases.first.value, UINT32_MAX}};
	return 0;
}

static struct rpc_system_id
pinned_id(const char *path, const ProtobufCMessage *req, void *arg)
{
	const struct rpc_policy *p = rpc_policy_by_path(path);

	/* Surveys must see all hosts. */
	return p != NULL && p->audit.scope != RPC_AUDIT_NONE ? *(const struct rpc_system_id *)arg
							     : (struct rpc_system_id){0};
}

void
ctl_pin_system(struct daosctl *c, const struct rpc_system_id *id)
{
	rpc_io_set_system_id(c->io, id != NULL ? pinned_id : NULL, (void *)(uintptr_t)id);
}
