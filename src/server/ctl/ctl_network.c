/*
 * CtlSvc.NetworkScan: fabric interfaces and NUMA layout of this host, asked of the probe program anew each time.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/extension.h"
#include "admin/numa.pb-c.h"
#include "common/str.h"
#include "ctl/network.pb-c.h"
#include "server/ctl/ctl_private.h"

static int
by_device(const void *a, const void *b)
{
	const Ctl__FabricInterface *x = a, *y = b;
	int                         d = strcmp(x->device, y->device);

	return d != 0 ? d : (x->priority > y->priority) - (x->priority < y->priority);
}

static void
attach_layout(Ctl__NetworkScanResp *resp, const struct numa_layout *layout,
	      struct extension_field *mem)
{
	Admin__NumaLayout m = ADMIN__NUMA_LAYOUT__INIT;
	Admin__NumaNode   nodes[NUMA_LAYOUT_NODES_MAX];
	Admin__NumaNode  *list[NUMA_LAYOUT_NODES_MAX];

	for (size_t i = 0; i < layout->n; i++) {
		admin__numa_node__init(&nodes[i]);
		nodes[i].id         = layout->nodes[i].id;
		nodes[i].first_core = layout->nodes[i].first_core;
		nodes[i].cores      = layout->nodes[i].n_cores;
		list[i]             = &nodes[i];
	}
	m.nodes   = list;
	m.n_nodes = layout->n;
	(void)extension_attach(&resp->base, &m.base, mem); /* it fits */
}

static void
reply(struct rpc_call *call, const struct hw_fabric *fab)
{
	Ctl__NetworkScanResp   resp = CTL__NETWORK_SCAN_RESP__INIT;
	size_t                 n    = fab->ifs.n;
	Ctl__FabricInterface  *ifs  = calloc(n + 1, sizeof(*ifs));
	Ctl__FabricInterface **list = calloc(n + 1, sizeof(*list));
	struct fault           f    = FAULT_INIT;
	struct extension_field extension;

	if (ifs == NULL || list == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		free(ifs);
		free(list);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		ctl__fabric_interface__init(&ifs[i]);
		ifs[i].provider    = fab->ifs.v[i].provider;
		ifs[i].device      = fab->ifs.v[i].netdev;
		ifs[i].numanode    = fab->ifs.v[i].numa_node;
		ifs[i].priority    = fab->ifs.v[i].priority;
		ifs[i].netdevclass = fab->ifs.v[i].net_class;
	}
	qsort(ifs, n, sizeof(*ifs), by_device);
	for (size_t i = 0; i < n; i++)
		list[i] = &ifs[i];
	resp.n_interfaces = n;
	resp.interfaces   = list;
	resp.numacount    = (int32_t)fab->numa_count;
	resp.corespernuma = (int32_t)fab->cores_per_node;
	attach_layout(&resp, &fab->layout, &extension);
	rpc_call_reply(call, &resp.base);
	free(ifs);
	free(list);
}

static void
probed(int error, const struct hw_fabric *fab, const struct fault *f, void *arg)
{
	struct rpc_call *call = arg;
	struct fault     own  = *f;

	if (error == 0)
		reply(call, fab);
	else
		srv_call_fail(call, error, &own);
}

void
srv_network_scan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__NetworkScanReq *req = (const Ctl__NetworkScanReq *)msg;
	struct srv_ctl            *s   = arg;
	struct fault               f   = FAULT_INIT;
	const char *provider = str_empty(req->provider) ? s->cfg->fabric.provider : req->provider;
	struct hw_probe *probe;
	int              r;

	if (str_empty(provider))
		r = fault_plain(&f, -EINVAL, "provider not set");
	else
		r = hw_probe_start(s->loop,
				   &(struct hw_probe_opts){
				       .provider = str_eq_nocase(provider, "all") ? NULL : provider,
				       .cb       = probed,
				       .arg      = call,
				   },
				   &probe, &f);
	if (r < 0)
		srv_call_fail(call, r, &f);
}
