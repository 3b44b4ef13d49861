/*
 * Network scan: fabric interfaces of hosts, equal ones folded.
 */
#include <daos_control/network.h>
#include <string.h>

#include "admin/extension.h"
#include "admin/numa.pb-c.h"
#include "control/control_private.h"
#include "control/host/network_private.h"
#include "ctl/ctl.pb-c.h"

struct scan {
	struct ctl_fold       *fold;
	struct numa_layout    *layout;
};

static int
by_device(const void *a, const void *b)
{
	const struct daosctl_fabric_if *x = a, *y = b;
	int                             d = strcmp(x->device, y->device);

	if (d == 0)
		d = (x->priority > y->priority) - (x->priority < y->priority);
	return d != 0 ? d : strcmp(x->provider, y->provider);
}

static void
take_providers(struct ctl_arena *a, struct daosctl_host_fabric *h)
{
	const char **v = ctl_arena_alloc(a, h->n_ifs, sizeof(*v));
	size_t       n = 0;

	if (v == NULL)
		return;
	for (size_t i = 0; i < h->n_ifs; i++)
		v[i] = h->ifs[i].provider;
	qsort(v, h->n_ifs, sizeof(*v), str_order);
	for (size_t i = 0; i < h->n_ifs; i++)
		if (n == 0 || !str_eq(v[n - 1], v[i]))
			v[n++] = v[i];
	h->providers   = v;
	h->n_providers = n;
}

static void
take_layout(const ProtobufCMessage *resp, struct numa_layout *layout)
{
	Admin__NumaLayout *m =
	    (Admin__NumaLayout *)extension_extract(resp, &admin__numa_layout__descriptor);

	if (m == NULL)
		return;
	layout->n = m->n_nodes <= NUMA_LAYOUT_NODES_MAX ? m->n_nodes : 0;
	for (size_t i = 0; i < layout->n; i++)
		layout->nodes[i] = (struct numa_layout_node){.id         = m->nodes[i]->id,
							     .first_core = m->nodes[i]->first_core,
							     .n_cores    = m->nodes[i]->cores};
	admin__numa_layout__free_unpacked(m, NULL);
}

static void
take_network(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	     void *arg)
{
	const Ctl__NetworkScanResp *m    = (const Ctl__NetworkScanResp *)message;
	const struct scan          *scan = arg;
	struct ctl_fold            *fold = scan->fold;
	struct ctl_arena           *a    = ctl_fold_memory(fold);
	struct daosctl_host_fabric  h    = {0};
	struct strbuf               key  = STRBUF_INIT;
	struct daosctl_fabric_if   *ifs;

	if (status->code != RPC_OK) {
		ctl_fold_status(fold, host, status);
		return;
	}
	if (scan->layout->n == 0)
		take_layout(message, scan->layout);
	ifs = ctl_arena_alloc(a, m->n_interfaces, sizeof(*ifs));
	for (size_t i = 0; ifs != NULL && i < m->n_interfaces; i++)
		ifs[i] = (struct daosctl_fabric_if){
		    .provider  = ctl_arena_text(a, m->interfaces[i]->provider),
		    .device    = ctl_arena_text(a, m->interfaces[i]->device),
		    .numa_node = m->interfaces[i]->numanode,
		    .priority  = m->interfaces[i]->priority,
		    .net_class = m->interfaces[i]->netdevclass,
		};
	h.ifs            = ifs;
	h.n_ifs          = ifs ? m->n_interfaces : 0;
	h.numa_count     = (uint32_t)m->numacount;
	h.cores_per_numa = (uint32_t)m->corespernuma;
	if (h.n_ifs > 1)
		qsort(ifs, h.n_ifs, sizeof(*ifs), by_device);
	take_providers(a, &h);
	strbuf_addf(&key, "%u,%u", h.numa_count, h.cores_per_numa);
	for (size_t i = 0; i < h.n_ifs; i++)
		strbuf_addf(&key, ";%s|%s|%u,%u,%u", ifs[i].provider, ifs[i].device,
			    ifs[i].numa_node, ifs[i].priority, ifs[i].net_class);
	ctl_fold_value(fold, host, &key, &h, sizeof(h));
}

static void
fill_entry(void *entry, const struct ctl_group *g)
{
	struct daosctl_host_fabric *h = entry;

	*h         = *(const struct daosctl_host_fabric *)g->value;
	h->hosts   = g->hosts;
	h->n_hosts = g->n_hosts;
	h->hash    = g->hash;
}

static int
finish(struct ctl_fold *fold, struct daosctl_network_resp *ret)
{
	struct ctl_folded all;
	int r = ctl_fold_take_entries(fold, sizeof(*ret->hosts), fill_entry, &all);

	if (r == 0)
		*ret = (struct daosctl_network_resp){
		    .errors = all.errors, .hosts = all.entries, .n_hosts = all.n, .memory = all.memory};
	return r;
}

int
daosctl_network_scan(struct daosctl *c, const char *provider, struct daosctl_network_resp *ret,
		     struct daosctl_error *e)
{
	struct numa_layout unused = {0};

	return ctl_network_scan(c, provider, ret, &unused, e);
}

int
ctl_network_scan(struct daosctl *c, const char *provider, struct daosctl_network_resp *ret,
		 struct numa_layout *layout, struct daosctl_error *e)
{
	Ctl__NetworkScanReq m    = CTL__NETWORK_SCAN_REQ__INIT;
	struct ctl_fold    *fold = NULL;
	int                 r    = ctl_fold_new(&fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	m.provider = (char *)(uintptr_t)(provider ? provider : "");
	r          = ctl_hosts_sync(c, "NetworkScan", &ctl__ctl_svc__descriptor, &m.base, NULL, 0,
				    take_network, &(struct scan){fold, layout}, e);
	if (r == 0) {
		r = finish(fold, ret);
		if (r != 0)
			(void)ctl_error_set(e, r, "unable to read the answers to NetworkScan");
	}
	(void)ctl_fold_free(fold);
	return r;
}

void
daosctl_network_resp_fini(struct daosctl_network_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_network_resp){0};
}
