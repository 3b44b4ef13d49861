/* ReplicaSvc.ReplicaTransfer. The old leader redirects the request, and the new one answers it. */
#include "server/db/db_private.h"
#include "server/request/call.h"
#include "system/reservation.h"

#define STEP_MS  100
#define LIMIT_MS 10000

struct transfer {
	struct srv_db     *s;
	struct rpc_call   *call;
	struct loop_timer *timer;
	uint64_t           end_ms;
	char               address[SYS_ADDR_SIZE];
};

static void
fail(struct transfer *t, int err, const struct fault *f)
{
	srv_call_fail_db(t->s, t->call, err, f);
	loop_timer_free(t->timer);
	free(t);
}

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
		fault_resolve(&f, "see dmg system replica list");
	if (r == 0 || r == -EBUSY)
		loop_timer_start(timer, STEP_MS, 0);
	else
		fail(t, r, &f);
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
check_reservation(const struct transfer *t, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(t->s->db, &table);

	if (r < 0 || !srv_replica_is_reserved(&table, t->address))
		return r;
	r = fault_plain(f, -EINVAL, "%s is reserved for maintenance or removal", t->address);
	fault_resolve(f, "name another replica, or run dmg system maintenance exit %s first",
		      t->address);
	return r;
}

void
srv_replica_transfer(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_db   *s = arg;
	struct transfer *t = calloc(1, sizeof(*t));
	struct fault     f = FAULT_INIT;
	int              r;

	if (t == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*t = (struct transfer){.s = s, .call = call, .end_ms = loop_now_ms(s->loop) + LIMIT_MS};
	r  = srv_replica_address(s, ((const Replicas__ReplicaChangeReq *)msg)->hosts, t->address,
				 &f);
	if (r == 0 && strcmp(t->address, s->host->net.replica_addr) == 0) {
		reply(s, call);
		free(t);
		return;
	}
	if (r == 0)
		r = check_reservation(t, &f);
	if (r == 0)
		r = loop_timer_new(s->loop, step, t, &t->timer);
	if (r < 0)
		fail(t, r, &f);
	else
		step(t->timer, t);
}
