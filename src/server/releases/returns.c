/* AddressSvc.CheckReturn: a host asks before its engine gets a drive, and reintegrates by itself. */
#include "admin/address.pb-c.h"
#include "server/releases/releases_private.h"

struct request {
	struct srv_op        op;
	struct srv_releases *s;
	uint32_t             rank;
};

static int
request_check(void *arg)
{
	struct request   *x     = arg;
	struct rank_range range = {x->rank, x->rank};

	return srv_op_wait(
	    srv_releases_check(x->s, (struct srv_move){.ranks = &(struct rank_set){&range, 1, 1}},
			       srv_op_on_commit, x));
}

static int
request_reply(void *arg)
{
	Admin__CheckReturnResp resp = ADMIN__CHECK_RETURN_RESP__INIT;

	return srv_op_reply(arg, &resp.base);
}

static const struct srv_step request_steps[] = {
    {"check the engines' releases", SRV_NEEDS_LEADER, .start = request_check},
    {"reply", SRV_NEEDS_NOTHING, .start = request_reply},
};

static const struct srv_op_type request_type = {
    .name    = "check of a drive's return",
    .size    = sizeof(struct request),
    .steps   = request_steps,
    .n_steps = ARRAY_SIZE(request_steps),
};

static void
check_return(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct srv_releases *s = arg;
	struct request      *x = srv_op_for_call(s->deps.runner, &request_type, call);

	if (x == NULL)
		return;
	x->s    = s;
	x->rank = ((const Admin__CheckReturnReq *)req)->rank;
	srv_op_start(&x->op);
}

int
srv_releases_register(struct srv_releases *s, struct rpc_server *rpc)
{
	static const struct rpc_method_handler handler = {"CheckReturn", check_return};

	return rpc_server_add_handlers(rpc, &admin__address_svc__descriptor, &handler, 1, s);
}
