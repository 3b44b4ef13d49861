/* Clients of a pool: connections and containers, over the fabric. */
#include "cluster_fixture.h"

#include "engine/engine.pb-c.h"
#include "engine/opcodes.h"
#include "fabric/fabric.h"
#include "security/auth.pb-c.h"

#define HANDLE(n) "bbbbbbbb-0000-4000-8000-00000000000" #n

/* The server's part: a credential is good when its verifier says so. */
static void
validate(struct drpc_call *call, void *arg)
{
	Auth__ValidateCredResp resp = AUTH__VALIDATE_CRED_RESP__INIT;
	Auth__ValidateCredReq *req;

	req = (Auth__ValidateCredReq *)drpc_call_unpack(call, &auth__validate_cred_req__descriptor);
	assert_non_null(req);
	if (req->cred->verifier->data.len == 4)
		resp.token = req->cred->token;
	else
		resp.status = -1001;
	drpc_call_reply(call, &resp.base);
	auth__validate_cred_req__free_unpacked(req, NULL);
}

static const struct drpc_method security_methods[] = {
    {DRPC_SECURITY_SERVER_VALIDATE_CREDENTIALS, validate},
};

struct client {
	struct cluster  *c;
	struct fab_node *node;
};

static struct client
client_new(void)
{
	struct client   x    = {.c = cluster_new(0)};
	struct fab_opts opts = {
	    .provider = "ofi+tcp", .address = "127.0.0.1", .group = "daos_server"};
	Mgmt__PoolCreateReq req = pool_create_req();

	for (int i = 0; i < RANKS; i++)
		assert_int_equal(drpc_server_add_module(x.c->hosts[i]->server,
							DRPC_MODULE_SECURITY_SERVER,
							security_methods, 1, NULL),
				 0);
	assert_int_equal(cluster_status(x.c, 0, DRPC_MGMT_POOL_CREATE, &req.base), 0);
	assert_int_equal(fab_node_open(x.c->hosts[0]->loop, &opts, &x.node, NULL), 0);
	return x;
}

static void
client_free(struct client *x)
{
	fab_node_close(x->node);
	cluster_free(x->c);
}

struct reply {
	bool    done;
	int     err;
	int32_t status;
	size_t  len;
	uint8_t body[8192];
};

static void
replied(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct reply *r = arg;

	r->err    = err;
	r->status = status;
	r->len    = MIN(len, sizeof(r->body));
	if (r->len > 0)
		memcpy(r->body, data, r->len);
	r->done = true;
}

/* Asks the ranks in turn until one says that it leads, as a client does. */
static void *
ask(struct client *x, uint32_t method, const ProtobufCMessage *req,
    const ProtobufCMessageDescriptor *type)
{
	Eng__PoolCall call = ENG__POOL_CALL__INIT;
	uint8_t       body[1024], buf[2048];
	size_t        len;
	void         *resp;

	call.method    = method;
	call.pool      = (char *)POOL_UUID;
	call.body.data = body;
	call.body.len  = protobuf_c_message_pack(req, body);
	len            = eng__pool_call__pack(&call, buf);
	for (uint32_t i = 0;; i++) {
		struct reply r = {0};

		assert_int_equal(fab_call(x->node, x->c->hosts[i % RANKS]->uri, ENG_OP_POOL_SERVICE,
					  buf, len, 30000, replied, &r),
				 0);
		cluster_until(x->c, r.done);
		if (r.err < 0 || r.status == -2008) /* a dead rank, or one that does not lead */
			continue;
		assert_int_equal(r.status, 0);
		resp = protobuf_c_message_unpack(type, NULL, r.len, r.body);
		assert_non_null(resp);
		return resp;
	}
}

static int32_t
ask_status(struct client *x, uint32_t method, const ProtobufCMessage *req)
{
	Eng__StatusResp *resp   = ask(x, method, req, &eng__status_resp__descriptor);
	int32_t          status = resp->status;

	eng__status_resp__free_unpacked(resp, NULL);
	return status;
}

#define METHOD(name) ENG__POOL_METHOD__##name

static int32_t
connect_as(struct client *x, const char *user, const char *verifier, const char *handle,
	   uint32_t flags)
{
	Auth__Sys           who   = AUTH__SYS__INIT;
	Auth__Token         token = AUTH__TOKEN__INIT, sign = AUTH__TOKEN__INIT;
	Auth__Credential    cred = AUTH__CREDENTIAL__INIT;
	Eng__PoolConnectReq req  = ENG__POOL_CONNECT_REQ__INIT;
	uint8_t             sys[256], packed[512];

	who.user            = (char *)user;
	who.group           = (char *)"staff@";
	who.machinename     = (char *)"node1";
	token.flavor        = AUTH__FLAVOR__AUTH_SYS;
	token.data.data     = sys;
	token.data.len      = auth__sys__pack(&who, sys);
	sign.data.data      = (uint8_t *)verifier;
	sign.data.len       = strlen(verifier);
	cred.token          = &token;
	cred.verifier       = &sign;
	req.credential.data = packed;
	req.credential.len  = auth__credential__pack(&cred, packed);
	req.handle          = (char *)handle;
	req.flags           = flags;
	return ask_status(x, METHOD(POOL_CONNECT), &req.base);
}

static int32_t
make_cont(struct client *x, const char *uuid, const char *label)
{
	Eng__ContCreateReq req = ENG__CONT_CREATE_REQ__INIT;

	req.pool_handle = (char *)HANDLE(1);
	req.uuid        = (char *)uuid;
	req.label       = (char *)label;
	return ask_status(x, METHOD(CONT_CREATE), &req.base);
}

static void
open_and_query(struct client *x)
{
	Eng__ContOpenReq      open  = ENG__CONT_OPEN_REQ__INIT;
	Eng__ContQueryReq     query = ENG__CONT_QUERY_REQ__INIT;
	Eng__HandleCheckReq   check = ENG__HANDLE_CHECK_REQ__INIT;
	Eng__ContOpenResp    *o;
	Eng__ContQueryResp   *q;
	Eng__HandleCheckResp *h;

	open.pool_handle = (char *)HANDLE(1);
	open.cont_handle = (char *)HANDLE(6);
	open.cont        = (char *)"box";
	open.flags       = ENG__ACCESS_FLAGS__ACCESS_READ_WRITE;
	o                = ask(x, METHOD(CONT_OPEN), &open.base, &eng__cont_open_resp__descriptor);
	assert_int_equal(o->status, 0);
	assert_string_equal(o->uuid, HANDLE(5));
	assert_int_equal(o->n_targets, 6);
	assert_int_equal(o->targets[0]->state, 4);
	eng__cont_open_resp__free_unpacked(o, NULL);
	query.pool_handle = (char *)HANDLE(1);
	query.cont        = (char *)HANDLE(5);
	q = ask(x, METHOD(CONT_QUERY), &query.base, &eng__cont_query_resp__descriptor);
	assert_string_equal(q->owner, "bob@");
	assert_int_equal(q->open_handles, 1);
	eng__cont_query_resp__free_unpacked(q, NULL);
	check.cont_handle = (char *)HANDLE(6);
	h = ask(x, METHOD(HANDLE_CHECK), &check.base, &eng__handle_check_resp__descriptor);
	assert_int_equal(h->status, 0);
	assert_true(h->may_write);
	assert_string_equal(h->cont, HANDLE(5));
	eng__handle_check_resp__free_unpacked(h, NULL);
}

static void
clients_use_containers(void **state)
{
	struct client       x       = client_new();
	Eng__ContDestroyReq destroy = ENG__CONT_DESTROY_REQ__INIT;
	Mgmt__PoolEvictReq  evict   = MGMT__POOL_EVICT_REQ__INIT;
	Eng__HandleCheckReq check   = ENG__HANDLE_CHECK_REQ__INIT;
	Mgmt__ListContReq   list    = MGMT__LIST_CONT_REQ__INIT;
	Mgmt__ListContResp *conts;

	assert_int_equal(connect_as(&x, "bob@", "bad", HANDLE(1), 2), -1001);
	assert_int_equal(connect_as(&x, "eve@", "good", HANDLE(1), 2), -1001);
	assert_int_equal(make_cont(&x, HANDLE(5), "box"), -1002);
	assert_int_equal(connect_as(&x, "bob@", "good", HANDLE(1), 2), 0);
	assert_int_equal(make_cont(&x, HANDLE(5), "box"), 0);
	open_and_query(&x);
	destroy.pool_handle = (char *)HANDLE(1);
	destroy.cont        = (char *)"box";
	assert_int_equal(ask_status(&x, METHOD(CONT_DESTROY), &destroy.base), -1012);

	/* The administrator's side sees it, and ends it. */
	list.id          = (char *)POOL_UUID;
	list.svc_ranks   = all_ranks;
	list.n_svc_ranks = RANKS;
	conts            = cluster_call(x.c, 0, DRPC_MGMT_LIST_CONTAINERS, &list.base,
					&mgmt__list_cont_resp__descriptor);
	assert_int_equal(conts->n_containers, 1);
	assert_string_equal(conts->containers[0]->uuid, HANDLE(5));
	mgmt__list_cont_resp__free_unpacked(conts, NULL);
	evict.id          = (char *)POOL_UUID;
	evict.svc_ranks   = all_ranks;
	evict.n_svc_ranks = RANKS;
	evict.destroy     = true;
	assert_int_equal(cluster_status(x.c, 0, DRPC_MGMT_POOL_EVICT, &evict.base), -1012);
	evict.destroy = false;
	evict.machine = (char *)"node1";
	assert_int_equal(cluster_status(x.c, 0, DRPC_MGMT_POOL_EVICT, &evict.base), 0);
	check.cont_handle = (char *)HANDLE(6);
	assert_int_equal(ask_status(&x, METHOD(HANDLE_CHECK), &check.base), -1002);

	assert_int_equal(connect_as(&x, "bob@", "good", HANDLE(1), 2), 0);
	assert_int_equal(ask_status(&x, METHOD(CONT_DESTROY), &destroy.base), 0);
	assert_int_equal(ask_status(&x, METHOD(CONT_DESTROY), &destroy.base), -1005);
	client_free(&x);
}

/* A rank is away when a container goes: the service removes the rest of it by itself when the rank is back. */
static void
half_a_container_goes(void **state)
{
	struct client       x       = client_new();
	Eng__ContDestroyReq destroy = ENG__CONT_DESTROY_REQ__INIT;

	assert_int_equal(connect_as(&x, "bob@", "good", HANDLE(1), 2), 0);
	assert_int_equal(make_cont(&x, HANDLE(5), "box"), 0);
	cluster_kill(x.c, 2);
	destroy.pool_handle = (char *)HANDLE(1);
	destroy.cont        = (char *)"box";
	assert_true(ask_status(&x, METHOD(CONT_DESTROY), &destroy.base) < 0);
	assert_int_equal(make_cont(&x, HANDLE(6), "box"), -1004);
	cluster_start_rank(x.c, 2);
	cluster_update_group(x.c);
	cluster_until(x.c, make_cont(&x, HANDLE(6), "box") == 0);
	client_free(&x);
}

/* ---- messages that make no sense ---- */

static int32_t
send_raw(struct client *x, uint16_t opcode, const void *data, size_t len)
{
	struct reply r = {0};

	assert_int_equal(
	    fab_call(x->node, x->c->hosts[0]->uri, opcode, data, len, 30000, replied, &r), 0);
	cluster_until(x->c, r.done);
	assert_int_equal(r.err, 0);
	return r.status;
}

/* Every kind of request about shards, with nothing but a pool that is not there. */
static void
empty_shard_requests(struct client *x)
{
	for (int op = 0; op < 12; op++) {
		Eng__ShardReq req = ENG__SHARD_REQ__INIT;
		uint8_t       buf[128];

		req.op   = (Eng__ShardOp)op;
		req.pool = (char *)HANDLE(9);
		assert_int_equal(send_raw(x, ENG_OP_SHARD, buf, eng__shard_req__pack(&req, buf)),
				 0);
	}
}

/* What only ranks may ask; the shard's status is in its answer. */
static void
ranks_answer_ranks(void **state)
{
	struct client        x      = client_new();
	Eng__ShardReq        remove = ENG__SHARD_REQ__INIT;
	Mgmt__PoolSetPropReq set    = MGMT__POOL_SET_PROP_REQ__INIT;
	Eng__PoolCall        call   = ENG__POOL_CALL__INIT;
	Eng__LinkData        link   = ENG__LINK_DATA__INIT;
	struct reply         r      = {0};
	Eng__ShardResp      *resp;
	uint8_t              buf[256], body[128];
	Mgmt__PoolQueryResp *q;

	remove.op       = ENG__SHARD_OP__SHARD_DESTROY;
	remove.pool     = (char *)POOL_UUID;
	remove.begun_ms = UINT64_MAX / 2;
	assert_int_equal(fab_call(x.node, x.c->hosts[0]->uri, ENG_OP_SHARD, buf,
				  eng__shard_req__pack(&remove, buf), 30000, replied, &r),
			 0);
	cluster_until(x.c, r.done);
	resp = eng__shard_resp__unpack(NULL, r.len, r.body);
	assert_int_equal(resp->status, -1001);
	eng__shard_resp__free_unpacked(resp, NULL);

	set.id         = (char *)POOL_UUID;
	call.pool      = (char *)POOL_UUID;
	call.method    = DRPC_MGMT_POOL_SET_PROP;
	call.body.data = body;
	call.body.len  = mgmt__pool_set_prop_req__pack(&set, body);
	assert_int_equal(send_raw(&x, ENG_OP_POOL_SERVICE, buf, eng__pool_call__pack(&call, buf)),
			 -1001);
	assert_int_equal(send_raw(&x, ENG_OP_RAFT_LINK, buf, eng__link_data__pack(&link, buf)),
			 -1001);
	q = pool_query(x.c, 0);
	assert_int_equal(q->active_targets, 6);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	client_free(&x);
}

/* The client's node counts as one more rank. */
static void
become_rank(struct client *x)
{
	Mgmt__GroupUpdateReq         req = MGMT__GROUP_UPDATE_REQ__INIT;
	Mgmt__GroupUpdateReq__Engine engines[RANKS + 1], *list[RANKS + 1];

	for (uint32_t i = 0; i <= RANKS; i++) {
		mgmt__group_update_req__engine__init(&engines[i]);
		engines[i].rank = i;
		engines[i].uri =
		    i < RANKS ? x->c->hosts[i]->uri : (char *)(uintptr_t)fab_node_uri(x->node);
		engines[i].incarnation = i < RANKS ? x->c->hosts[i]->incarnation : 1;
		list[i]                = &engines[i];
	}
	req.map_version = ++x->c->version;
	req.engines     = list;
	req.n_engines   = RANKS + 1;
	assert_int_equal(host_mgmt(x->c->hosts[0], DRPC_MGMT_GROUP_UPDATE, &req.base), 0);
}

/* The status of a request about a pool that no service knows; whether another creation had made it. */
static int32_t
shard(struct client *x, Eng__ShardOp op, uint64_t begun_ms, bool *existed)
{
	static uint64_t bytes[] = {64 * MIB, 0};
	Eng__ShardReq   req     = ENG__SHARD_REQ__INIT;
	Eng__ShardResp *resp;
	struct reply    r = {0};
	uint8_t         buf[128];
	int32_t         status;

	req.op           = op;
	req.pool         = (char *)HANDLE(9);
	req.begun_ms     = begun_ms;
	req.undo         = op == ENG__SHARD_OP__SHARD_DESTROY;
	req.tier_bytes   = bytes;
	req.n_tier_bytes = ARRAY_SIZE(bytes);
	assert_int_equal(fab_call(x->node, x->c->hosts[0]->uri, ENG_OP_SHARD, buf,
				  eng__shard_req__pack(&req, buf), 30000, replied, &r),
			 0);
	cluster_until(x->c, r.done);
	assert_int_equal(r.err, 0);
	resp   = eng__shard_resp__unpack(NULL, r.len, r.body);
	status = resp->status;
	if (existed != NULL)
		*existed = resp->existed;
	eng__shard_resp__free_unpacked(resp, NULL);
	return status;
}

/* Also when the engine was killed after it had made them, and the request comes again. */
static void
shards_know_their_creation(void **state)
{
	struct client x = client_new();
	bool          existed;

	become_rank(&x);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_CREATE, 1000, &existed), 0);
	assert_false(existed);
	cluster_kill(x.c, 0);
	cluster_start_rank(x.c, 0);
	become_rank(&x);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_CREATE, 1000, &existed), 0);
	assert_false(existed);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_DESTROY, 1000, NULL), 0);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_QUERY, 0, NULL), -1005);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_CREATE, 2000, NULL), 0);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_CREATE, 3000, &existed), 0);
	assert_true(existed);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_DESTROY, 3000, NULL), 0);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_DESTROY, 2000, NULL), 0);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SHARD_QUERY, 0, NULL), 0);
	client_free(&x);
}

/* A leader that comes back late wants to have its replicas again. */
static void
no_replica_without_shards(void **state)
{
	struct client x = client_new();

	become_rank(&x);
	assert_int_equal(shard(&x, ENG__SHARD_OP__SERVICE_JOIN, UINT64_MAX / 2, NULL), -1005);
	client_free(&x);
}

static void
junk_is_answered(void **state)
{
	static const uint16_t opcodes[] = {ENG_OP_SHARD, ENG_OP_POOL_SERVICE, ENG_OP_RAFT_LINK};
	struct client         x         = client_new();
	Eng__PoolCall         call      = ENG__POOL_CALL__INIT;
	Eng__LinkData         link      = ENG__LINK_DATA__INIT;
	uint8_t               junk[64], buf[256];
	Mgmt__PoolQueryResp  *q;

	become_rank(&x);
	memset(junk, 0xA5, sizeof(junk));
	for (size_t i = 0; i < ARRAY_SIZE(opcodes); i++) {
		(void)send_raw(&x, opcodes[i], junk, sizeof(junk)); /* whatever it says */
		(void)send_raw(&x, opcodes[i], junk, 0);
	}
	empty_shard_requests(&x);
	call.pool      = (char *)POOL_UUID;
	call.body.data = junk;
	call.body.len  = sizeof(junk);
	for (call.method = 200; call.method < 1020; call.method++)
		(void)send_raw(&x, ENG_OP_POOL_SERVICE, buf, eng__pool_call__pack(&call, buf));
	/* A line from a rank that is not there, and from one that is: out of order, and with what is no frame. */
	link.link      = 7;
	link.from_rank = 99;
	assert_int_not_equal(send_raw(&x, ENG_OP_RAFT_LINK, buf, eng__link_data__pack(&link, buf)),
			     0);
	link.from_rank = 1;
	link.sequence  = 5;
	assert_int_not_equal(send_raw(&x, ENG_OP_RAFT_LINK, buf, eng__link_data__pack(&link, buf)),
			     0);
	link.sequence  = 0;
	link.data.data = junk;
	link.data.len  = sizeof(junk);
	assert_int_not_equal(send_raw(&x, ENG_OP_RAFT_LINK, buf, eng__link_data__pack(&link, buf)),
			     0);
	q = pool_query(x.c, 0);
	assert_int_equal(q->status, 0);
	assert_int_equal(q->active_targets, 6);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	client_free(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(clients_use_containers),
	    cmocka_unit_test(half_a_container_goes),
	    cmocka_unit_test(ranks_answer_ranks),
	    cmocka_unit_test(shards_know_their_creation),
	    cmocka_unit_test(no_replica_without_shards),
	    cmocka_unit_test(junk_is_answered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
