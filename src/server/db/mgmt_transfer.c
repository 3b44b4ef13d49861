/* ReplicaSvc.ReplicaTransfer. The old leader redirects the request, and the new one answers it. */
#include <stdio.h>

#include "server/db/db_private.h"
#include "server/request/call.h"
#include "system/reservation.h"

#define STEP_MS  100
#define LIMIT_MS 10000

struct transfer {
	struct srv_db     *s;
	sys_done_cb        cb;
	void              *arg;
	struct loop_timer *timer;
	uint64_t           end_ms;
	char               address[SYS_ADDR_SIZE];
};

static void
step(struct loop_timer *timer, void *arg)
{
	struct transfer *t = arg;
	struct fault     f = FAULT_INIT;
	int              r;

	r = t->s->db != NULL && !t->s->host->stopping ? sys_db_resign(t->s->db, t->address)
						      : -EAGAIN;
	if (r == -ENOENT)
		(void)fault_plain(&f, r, "%s is not a voting replica", t->address);
	else if (r == -EHOSTUNREACH)
		(void)fault_plain(&f, r, "replica %s does not answer the leader", t->address);
	else if (r != -EAGAIN && loop_now_ms(t->s->loop) >= t->end_ms)
		r = fault_plain(&f, -ETIMEDOUT, "replica %s did not take over", t->address);
	if (f.set)
		fault_resolve(&f, "see " CMD("dmg system replica list"));
	if (r == 0 || r == -EBUSY) {
		loop_timer_start(timer, STEP_MS, 0);
		return;
	}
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
	*t = (struct transfer){s, cb, arg, .end_ms = loop_now_ms(s->loop) + LIMIT_MS};
	(void)snprintf(t->address, sizeof(t->address), "%s", address);
	r = loop_timer_new(s->loop, step, t, &t->timer);
	if (r < 0)
		free(t);
	else
		step(t->timer, t);
	return r;
}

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
	r = fault_plain(f, -EINVAL, "%s is reserved for maintenance or removal", address);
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
