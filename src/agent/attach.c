/*
 * A request waits in turn for the caller's name (only with a telemetry pattern), the attach
 * information and the table of interfaces. Its reply is a few own fields plus the shared ranks.
 */
#include "agent/attach_private.h"

#include <string.h>

#include "agent/attach_cache_private.h"
#include "agent/client_log_private.h"
#include "agent/fabric_scan_private.h"
#include "agent/guard_private.h"
#include "agent/process_filter_private.h"
#include "agent/process_name_private.h"
#include "common/client_env.h"
#include "common/der.h"
#include "hw/affinity.h"

#define MS_PER_MINUTE 60000ULL

struct agent_attach {
	const struct cfg_agent      *cfg;
	struct agent_attach_cache   *cache;
	struct agent_fabric         *fabric;
	struct agent_guard          *guard;
	struct agent_process_filter *filter;
	struct agent_name_queue      names;
	struct hw_cpu_map            cpus;
};

struct request {
	struct agent_waiter       waiter;
	struct agent_attach      *attach;
	struct drpc_call         *call;
	Mgmt__GetAttachInfoReq   *message;
	struct agent_name_lookup  caller;
	uint32_t                  numa_node;
	struct agent_attach_info *info;
};

/* The memory behind numa_fabric_interfaces. */
struct numa_list {
	Mgmt__FabricInterfaces *nodes, **node_pointers;
	Mgmt__FabricInterface  *ifaces, **iface_pointers;
	size_t                  n_nodes;
};

static void
request_free(struct request *req)
{
	mgmt__get_attach_info_req__free_unpacked(req->message, NULL);
	(void)agent_attach_info_unref(req->info);
	free(req);
}

static void
refuse(struct request *req, int32_t status)
{
	Mgmt__GetAttachInfoResp resp = MGMT__GET_ATTACH_INFO_RESP__INIT;

	resp.status = status;
	if (status == AGENT_FAILURE)
		drpc_call_fail(req->call, DRPC__STATUS__FAILURE);
	else
		drpc_call_reply(req->call, &resp.base);
	request_free(req);
}

static void
numa_list_fini(struct numa_list *list)
{
	free(list->nodes);
	free(list->node_pointers);
	free(list->ifaces);
	free(list->iface_pointers);
}

/* With D_DYNAMIC_CTX a client uses the whole list, so that has only interfaces that are up, if any is. */
static int
numa_list_fill(struct numa_list *list, const struct agent_fabric_table *table, char *provider)
{
	bool   any_up = agent_fabric_table_best(table) == AGENT_LINK_UP;
	size_t n      = 0;

	for (size_t id = 0; id < table->nodes.n; id++)
		n += table->nodes.v[id].ifaces.n;
	list->nodes          = calloc(table->nodes.n + 1, sizeof(*list->nodes));
	list->node_pointers  = calloc(table->nodes.n + 1, sizeof(*list->node_pointers));
	list->ifaces         = calloc(n + 1, sizeof(*list->ifaces));
	list->iface_pointers = calloc(n + 1, sizeof(*list->iface_pointers));
	if (list->nodes == NULL || list->node_pointers == NULL || list->ifaces == NULL ||
	    list->iface_pointers == NULL)
		return -ENOMEM;
	n = 0;
	for (uint32_t id = 0; id < table->nodes.n; id++) {
		Mgmt__FabricInterfaces *node = &list->nodes[id];

		mgmt__fabric_interfaces__init(node);
		node->numa_node = id;
		node->ifaces    = &list->iface_pointers[n];
		vec_foreach (&table->nodes.v[id].ifaces, from) {
			Mgmt__FabricInterface *iface = &list->ifaces[n];

			if (from->excluded || from->lacks_route ||
			    (any_up && from->state != AGENT_LINK_UP))
				continue;
			n++;
			mgmt__fabric_interface__init(iface);
			iface->numa_node               = id;
			iface->interface               = from->name;
			iface->domain                  = from->domain;
			iface->provider                = provider;
			node->ifaces[node->n_ifaces++] = iface;
		}
		/* libdaos divides by a node's count, so a node that was emptied here is left out. */
		if (node->n_ifaces > 0 || table->nodes.v[id].ifaces.n == 0)
			list->node_pointers[list->n_nodes++] = node;
	}
	return 0;
}

static int
use_requested_interface(struct request *req, Mgmt__ClientNetHint *hint)
{
	const struct agent_fabric *fabric = req->attach->fabric;

	hint->interface = req->message->interface;
	hint->domain    = str_empty(req->message->domain) ? hint->interface : req->message->domain;
	if (agent_fabric_lacks_provider(fabric, hint->interface)) {
		agent_client_log(
		    req->caller.uid, LOG_LEVEL_ERROR,
		    "pid:%d (%s): provider %s is not supported by requested interface \"%s\"",
		    req->caller.pid, req->caller.name, hint->provider, hint->interface);
		return -EPROTONOSUPPORT;
	}
	if (agent_fabric_table_find(agent_fabric_table(fabric), hint->interface) == NULL)
		agent_client_log(
		    req->caller.uid, LOG_LEVEL_ERROR,
		    "pid:%d (%s): requested fabric interface \"%.64s\" is unknown and may not work",
		    req->caller.pid, req->caller.name, hint->interface);
	return 0;
}

static int
choose_interface(struct request *req, Mgmt__ClientNetHint *hint)
{
	const struct agent_iface *iface;

	if (!str_empty(req->message->interface))
		return use_requested_interface(req, hint);
	iface = agent_fabric_pick(req->attach->fabric, req->numa_node);
	if (iface == NULL) {
		agent_client_log(
		    req->caller.uid, LOG_LEVEL_ERROR,
		    "pid:%d (%s): no %s interface for provider %s has an IP address; check the "
		    "network, fabric_ifaces, include_fabric_ifaces and exclude_fabric_ifaces",
		    req->caller.pid, req->caller.name, hw_net_class_name(hint->net_dev_class),
		    hint->provider);
		return -ENODEV;
	}
	if (iface->state != AGENT_LINK_UP)
		agent_client_log(req->caller.uid, LOG_LEVEL_ERROR,
				 "pid:%d (%s): no fabric interface is up, so the client gets %s, "
				 "which is down; check the links with `ip link`",
				 req->caller.pid, req->caller.name, iface->name);
	hint->interface = iface->name;
	hint->domain    = iface->domain;
	return 0;
}

/* Points the hint at a longer list of variables, which the caller frees. */
static char **
add_variables(struct request *req, Mgmt__ClientNetHint *hint)
{
	static char enable[]        = "D_CLIENT_METRICS_ENABLE=1";
	static char announce[]      = "D_CLIENT_METRICS_REGISTER=1";
	static char retain[]        = "D_CLIENT_METRICS_RETAIN=1"; /* makes libdaos 2.6 register */
	const struct cfg_list given = {.v = hint->env_vars, .n = hint->n_env_vars};
	char                **variables = calloc(given.n + 3, sizeof(*variables));

	if (variables == NULL)
		return NULL; /* the client works without them */
	for (size_t i = 0; i < given.n; i++)
		variables[i] = given.v[i];
	hint->env_vars = variables;
	/* Upstream's servers do not send it. */
	if (client_env_applies(hint->provider) && cfg_env_get(&given, CLIENT_ENV_MAX_SAVED) == NULL)
		variables[hint->n_env_vars++] = TEXT(CLIENT_ENV_MAX_SAVED_DEFAULT);
	if (!req->attach->cfg->telemetry_enabled)
		return variables;
	variables[hint->n_env_vars++] = enable;
	if (agent_process_filter_admits(req->attach->filter, req->caller.name))
		variables[hint->n_env_vars++] = drpc_call_is_bare(req->call) ? retain : announce;
	return variables;
}

static bool
fits_framing(const struct request *req, const Mgmt__GetAttachInfoResp *resp)
{
	if (!drpc_call_is_bare(req->call) ||
	    protobuf_c_message_get_packed_size(&resp->base) + req->info->rest->len <=
		DRPC_MAX_BARE_BODY)
		return true;
	agent_client_log(
	    req->caller.uid, LOG_LEVEL_ERROR,
	    "pid:%d (%s): this system's list of ranks exceeds the 128 KiB that libdaos "
	    "2.6 can receive; give the program libdaos 2.8",
	    req->caller.pid, req->caller.name);
	return false;
}

static void
reply(struct agent_waiter *w, int32_t status)
{
	struct request                            *req   = container_of(w, struct request, waiter);
	const struct agent_fabric_table           *table = agent_fabric_table(req->attach->fabric);
	_cleanup_(numa_list_fini) struct numa_list list  = {0};
	Mgmt__GetAttachInfoResp                    resp  = MGMT__GET_ATTACH_INFO_RESP__INIT;
	Mgmt__ClientNetHint                        hint  = *req->info->hint;
	char                                     **variables = NULL;

	/* A client that names its interface does not depend on the scan. */
	if ((status != 0 && str_empty(req->message->interface)) ||
	    choose_interface(req, &hint) < 0 || numa_list_fill(&list, table, hint.provider) < 0) {
		refuse(req, AGENT_FAILURE);
		return;
	}
	variables                     = add_variables(req, &hint);
	resp.client_net_hint          = &hint;
	resp.numa_fabric_interfaces   = list.node_pointers;
	resp.n_numa_fabric_interfaces = list.n_nodes;
	if (!fits_framing(req, &resp)) {
		free(variables);
		refuse(req, -DER_AGENT_INCOMPAT);
		return;
	}
	agent_client_log(req->caller.uid, LOG_LEVEL_INFO,
			 "pid:%d (%s): numa:%u iface:%.64s dom:%.64s prov:%s srx:%d%s",
			 req->caller.pid, req->caller.name, req->numa_node, hint.interface,
			 hint.domain, hint.provider, hint.srv_srx_set,
			 drpc_call_is_bare(req->call) ? " libdaos:2.6" : "");
	drpc_call_reply_with_tail(req->call, &resp.base, req->info->rest); /* frees the call */
	free(variables);
	request_free(req);
}

static void
await_fabric(struct agent_waiter *w, int32_t status)
{
	struct request *req = container_of(w, struct request, waiter);

	if (status != 0) {
		refuse(req, status);
		return;
	}
	req->info = agent_attach_cache_ref(req->attach->cache);
	w->wake   = reply;
	agent_guard_cover(req->attach->guard, req->info);
	agent_fabric_get(req->attach->fabric, req->info->hint, &req->info->addresses, w);
}

static void
await_info(struct agent_waiter *w, int32_t status)
{
	struct request *req = container_of(w, struct request, waiter);

	w->wake = await_fabric;
	agent_attach_cache_get(req->attach->cache, w);
}

void
agent_attach_serve(struct agent_attach *a, struct drpc_call *call)
{
	const struct ucred *peer = drpc_call_peer(call);
	struct request     *req  = calloc(1, sizeof(*req));

	if (req == NULL) {
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
		return;
	}
	*req = (struct request){
	    .waiter.wake = await_info,
	    .attach      = a,
	    .call        = call,
	    .caller      = {.waiter = &req->waiter, .pid = peer->pid, .uid = peer->uid}};
	req->message = (Mgmt__GetAttachInfoReq *)drpc_call_unpack(
	    call, &mgmt__get_attach_info_req__descriptor);
	if (req->message == NULL) {
		free(req);
		return;
	}
	agent_process_short_name(peer->pid, req->caller.name);
	if (!str_empty(req->message->sys) && !str_eq(req->message->sys, a->cfg->name)) {
		agent_client_log(peer->uid, LOG_LEVEL_ERROR,
				 "pid:%d (%s): %.64s: unknown system name; this agent serves %s",
				 peer->pid, req->caller.name, req->message->sys, a->cfg->name);
		refuse(req, -DER_INVAL);
		return;
	}
	req->numa_node = hw_cpu_map_node_of_pid(&a->cpus, peer->pid);
	if (a->filter != NULL)
		agent_name_queue_add(&a->names, &req->caller);
	else
		await_info(&req->waiter, 0);
}

void
agent_attach_follow(struct agent_attach *a)
{
	agent_guard_follow(a->guard);
}

void
agent_attach_resume(struct agent_attach *a)
{
	agent_guard_resume(a->guard);
}

void
agent_attach_refresh(struct agent_attach *a)
{
	agent_attach_cache_refresh(a->cache);
	agent_fabric_refresh(a->fabric);
}

static bool
is_cached(const struct cfg_agent *cfg, const char *variable)
{
	const char *value = getenv(variable);

	return !cfg->disable_caching && (value == NULL || !str_eq(value, "true"));
}

int
agent_attach_new(const struct cfg_agent *cfg, struct ctl_client *client,
		 const struct agent_handles *handles, struct agent_attach **ret, struct fault *f)
{
	struct agent_attach_cache_opts cache = {
	    .client         = client,
	    .disabled       = !is_cached(cfg, "DAOS_AGENT_DISABLE_CACHE"),
	    .lifetime_ms    = cfg->cache_expiration * MS_PER_MINUTE,
	    .provider_index = cfg->provideridx};
	struct agent_attach *a = calloc(1, sizeof(*a));
	int                  r;

	if (a == NULL)
		return -ENOMEM;
	a->cfg = cfg;
	agent_name_queue_init(&a->names, ctl_client_loop(client));
	r = hw_cpu_map_read(NULL, &a->cpus);
	if (r < 0)
		log_notice("cannot read the NUMA nodes (%s); all clients count as on node 0",
			   strerror(-r));
	r = agent_process_filter_new(cfg, &a->filter, f);
	if (r == 0)
		r = agent_attach_cache_new(&cache, &a->cache);
	if (r == 0)
		r = agent_guard_new(ctl_client_loop(client), a->cache, handles, &a->guard);
	if (r == 0)
		r = agent_fabric_new(ctl_client_loop(client), cfg,
				     is_cached(cfg, "DAOS_AGENT_DISABLE_OFI_CACHE"), &a->fabric);
	if (r < 0)
		(void)agent_attach_free(a);
	else
		*ret = a;
	return r;
}

struct agent_attach *
agent_attach_free(struct agent_attach *a)
{
	if (a == NULL)
		return NULL;
	(void)agent_attach_cache_free(a->cache);
	(void)agent_guard_free(a->guard);
	(void)agent_fabric_free(a->fabric);
	(void)agent_process_filter_free(a->filter);
	hw_cpu_map_fini(&a->cpus);
	free(a);
	return NULL;
}
