/*
 * The agent's handlers answer every call. The input is a sequence of calls: a byte for the method,
 * a byte for the length, and the body. The management service is a mock in this process.
 */
#include <assert.h>
#include <stdio.h>

#include "agent/attach_private.h"
#include "agent/handles_private.h"
#include "agent/metrics_private.h"
#include "common/log.h"
#include "drpc/public.h"
#include "drpc/socket_private.h"
#include "mgmt/mgmt.pb-c.h"

static const struct agent_records no_records = {.dir = -EBADF};

struct parts {
	struct rpc_server      *service;
	struct agent_connection connection;
	struct agent_attach    *attach;
	struct agent_evictor   *evictor;
	struct agent_handles   *handles;
	struct agent_handles   *no_handles; /* for the guard, which outlives the inputs */
	struct drpc_server     *server;
};

static void
serve(struct drpc_call *call, void *arg)
{
	const struct parts *p      = arg;
	int32_t             method = drpc_call_method(call);

	if (method == 0)
		agent_attach_serve(p->attach, call);
	else if (method == 1)
		agent_handles_serve_connect(p->handles, call);
	else if (method == 2)
		agent_handles_serve_disconnect(p->handles, call);
	else if (method == 3)
		agent_handles_serve_exit(p->handles, call);
	else
		agent_metrics_serve(NULL, call);
}

static const struct drpc_method methods[] = {
    {0, serve}, {1, serve}, {2, serve}, {3, serve}, {4, serve}};

static void
call(struct loop *loop, int fd, int32_t method, const uint8_t *body, size_t len)
{
	struct drpc_assembler in       = {.max_bytes = MIB};
	Drpc__Call            message  = DRPC__CALL__INIT;
	uint8_t              *packed   = malloc(512);
	struct drpc_output    out      = {0};
	bool                  complete = false;
	int                   r;

	assert(packed != NULL);
	message.method = method;
	message.body   = (ProtobufCBinaryData){len, (uint8_t *)body};
	drpc_output_begin_take(&out, packed, drpc__call__pack(&message, packed));
	r = drpc_socket_flush(fd, &out);
	while (r == 0 && !complete)
		while ((r = drpc_socket_read(fd, &in, &complete)) == -EAGAIN)
			(void)loop_run_once(loop, false);
	assert(r == 0);
	drpc_assembler_reset(&in);
}

static void
serve_attach_info(struct rpc_call *request, const ProtobufCMessage *message, void *arg)
{
	Mgmt__GetAttachInfoResp resp = MGMT__GET_ATTACH_INFO_RESP__INIT;
	Mgmt__ClientNetHint     hint = MGMT__CLIENT_NET_HINT__INIT;

	hint.provider        = (char *)"ofi+tcp";
	resp.client_net_hint = &hint;
	rpc_call_reply(request, &resp.base);
}

static int
start_service(struct parts *p)
{
	static const struct rpc_method_handler handler = {"GetAttachInfo", serve_attach_info};
	char                                   address[32];
	int r = rpc_server_new(p->connection.io, &(struct rpc_server_opts){.address = "127.0.0.1"},
			       &p->service, NULL);

	if (r == 0)
		r = rpc_server_add_service(p->service, &mgmt__mgmt_svc__descriptor, &handler, 1);
	if (r == 0)
		r = rpc_server_start(p->service);
	if (r < 0)
		return r;
	(void)snprintf(address, sizeof(address), "127.0.0.1:%u", rpc_server_port(p->service));
	return ctl_client_set_hosts(p->connection.client, (const char *[]){address}, 1, NULL);
}

static int
start(struct parts *p, const char *path)
{
	static struct cfg_fabric_device device = {.iface = (char *)"lo"};
	static struct cfg_numa_fabric   node   = {.devices = {&device, 1}};
	static const struct cfg_agent   cfg    = {.name          = (char *)"daos_server",
						  .fabric_ifaces = {&node, 1}};
	int                             r = agent_connection_init(&p->connection, &cfg, NULL, NULL);

	if (r == 0)
		r = start_service(p);
	if (r == 0)
		r = agent_handles_new(p->connection.loop, NULL, &no_records, &p->no_handles);
	if (r == 0)
		r = agent_attach_new(&cfg, p->connection.client, p->no_handles, &p->attach, NULL);
	if (r == 0)
		r = drpc_server_new(p->connection.loop, &(struct drpc_server_opts){.path = path},
				    &p->server, NULL);
	if (r == 0)
		r = drpc_server_make_public(p->server, &(struct drpc_public_opts){1, 600000}, NULL);
	return r < 0 ? r : drpc_server_add_module(p->server, 0, methods, ARRAY_SIZE(methods), p);
}

/* One agent serves all inputs; only its pool handles start anew. */
static struct parts agent;
static int          client = -EBADF;

static void
stop(void)
{
	closep(&client);
	(void)drpc_server_free(agent.server, false);
	(void)agent_attach_free(agent.attach);
	(void)agent_handles_free(agent.no_handles);
	(void)rpc_server_free(agent.service);
	agent_connection_fini(&agent.connection);
}

static int
start_and_connect(void)
{
	char dir[] = "/tmp/agent-fuzz.XXXXXX", path[64];
	int  r     = mkdtemp(dir) != NULL ? 0 : -errno;

	log_set_level(LOG_LEVEL_DISABLED);
	(void)snprintf(path, sizeof(path), "%s/sock", dir);
	if (r == 0)
		r = start(&agent, path);
	if (r == 0)
		r = drpc_socket_connect(path, &client);
	(void)unlink(path);
	(void)rmdir(dir);
	return r < 0 ? r : atexit(stop);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int r = client < 0 ? start_and_connect() : 0;

	if (r == 0)
		r = agent_evictor_new(agent.connection.client, &no_records, &agent.evictor);
	if (r == 0)
		r = agent_handles_new(agent.connection.loop, agent.evictor, &no_records,
				      &agent.handles);
	assert(r == 0);
	for (size_t at = 0; at + 2 <= size; at += 2 + data[at + 1])
		call(agent.connection.loop, client, (int32_t)(data[at] % ARRAY_SIZE(methods)),
		     data + at + 2, MIN(data[at + 1], size - at - 2));
	agent.handles = agent_handles_free(agent.handles);
	agent.evictor = agent_evictor_free(agent.evictor);
	return 0;
}
