/*
 * Configuration from hardware: network and storage of all hosts, which must be alike, then config's decisions.
 */
#include <daos_control/advice.h>
#include <daos_control/config.h>
#include <daos_control/network.h>
#include <string.h>

#include "config/generate.h"
#include "control/control_private.h"
#include "control/host/network_private.h"
#include "control/storage/inventory.h"

void
daosctl_generated_fini(struct daosctl_generated *g)
{
	(void)ctl_arena_free(g->memory);
	*g = (struct daosctl_generated){0};
}

/* ---- hosts that differ ---- */

/* What can be said of a host's hardware in a few words. */
static void
add_fabric(struct strbuf *out, const struct daosctl_host_fabric *h)
{
	strbuf_addf(out, "%s%s: %u NUMA nodes with %u cores, interfaces",
		    out->len > 0 ? "; " MARK_REASON : "", h->hosts, h->numa_count,
		    h->cores_per_numa);
	for (size_t i = 0; i < h->n_ifs; i++)
		if (i == 0 || !str_eq(h->ifs[i].device, h->ifs[i - 1].device))
			strbuf_addf(out, " %s", h->ifs[i].device);
	if (h->n_ifs == 0)
		strbuf_add(out, " none");
}

static void
add_storage(struct strbuf *out, const struct daosctl_host_storage *h)
{
	strbuf_addf(out, "%s%s: %zu NVMe drives, %zu PMem namespaces",
		    out->len > 0 ? "; " MARK_REASON : "", h->hosts, h->storage.n_nvme_devices,
		    h->storage.n_scm_namespaces);
}

/* ---- the pieces of a host ---- */

static int
take_pieces(struct ctl_arena *a, const struct daosctl_host_fabric *fabric,
	    const struct daosctl_storage *s, const struct numa_layout *layout,
	    struct cfg_gen_host *ret)
{
	struct cfg_gen_if     *ifs   = ctl_arena_alloc(a, fabric->n_ifs, sizeof(*ifs));
	struct cfg_gen_device *ssds  = ctl_arena_alloc(a, s->n_nvme_devices, sizeof(*ssds));
	struct cfg_gen_device *pmems = ctl_arena_alloc(a, s->n_scm_namespaces, sizeof(*pmems));

	if (ctl_arena_error(a) != 0)
		return -ENOMEM;
	for (size_t i = 0; i < fabric->n_ifs; i++)
		ifs[i] = (struct cfg_gen_if){.provider  = fabric->ifs[i].provider,
					     .device    = fabric->ifs[i].device,
					     .numa_node = fabric->ifs[i].numa_node,
					     .priority  = fabric->ifs[i].priority,
					     .net_class = fabric->ifs[i].net_class};
	for (size_t i = 0; i < s->n_nvme_devices; i++)
		ssds[i] = (struct cfg_gen_device){.name = s->nvme_devices[i].pci_addr,
						  .numa_node =
						      (uint32_t)MAX(s->nvme_devices[i].socket, 0)};
	for (size_t i = 0; i < s->n_scm_namespaces; i++)
		pmems[i] = (struct cfg_gen_device){.name      = s->scm_namespaces[i].blockdev,
						   .numa_node = s->scm_namespaces[i].numa_node};
	*ret = (struct cfg_gen_host){
	    .ifs            = ifs,
	    .n_ifs          = fabric->n_ifs,
	    .ssds           = ssds,
	    .n_ssds         = s->n_nvme_devices,
	    .pmems          = pmems,
	    .n_pmems        = s->n_scm_namespaces,
	    .numa_count     = fabric->numa_count,
	    .cores_per_numa = fabric->cores_per_numa,
	    .hugepage_kib   = s->mem_info ? s->mem_info->hugepage_size_kb : 0,
	    .mem_total_kib  = s->mem_info ? s->mem_info->mem_total_kb : 0,
	    .layout         = *layout,
	};
	return 0;
}

static int
decide(struct ctl_arena *a, const struct cfg_gen_host *host, const struct daosctl_generate_req *req,
       bool numa_imbalance, const char *warnings, struct daosctl_generated *ret,
       struct daosctl_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
	_cleanup_(freep) char               *yaml  = NULL;
	_cleanup_(freep) char               *json  = NULL;
	struct cfg_server                   *cfg   = NULL;
	struct fault                         f     = FAULT_INIT;
	int                                  r;

	r = cfg_generate(host,
			 &(struct cfg_gen_opts){.replicas       = req->replicas,
						.engines        = req->engines,
						.scm_only       = req->scm_only,
						.net_class      = req->net_class,
						.provider       = req->provider,
						.tmpfs          = req->tmpfs_scm,
						.metadata_path  = req->metadata_path,
						.ports          = req->fabric_ports,
						.numa_imbalance = numa_imbalance},
			 &cfg, &notes, &f);
	if (r < 0) {
		if (!f.set)
			fault_plain(&f, r, "%s", strerror(-r));
		ctl_error_from_fault(e, &f);
		return r;
	}
	r = cfg_server_print(cfg, &yaml);
	if (r == 0)
		r = cfg_server_json(cfg, &json);
	(void)cfg_server_free(cfg);
	strbuf_add(&notes, warnings);
	r          = r ?: strbuf_error(&notes);
	ret->yaml  = ctl_arena_text(a, yaml);
	ret->json  = ctl_arena_text(a, json);
	ret->notes = ctl_arena_text(a, strbuf_str(&notes));
	return r < 0 || ctl_arena_error(a) != 0 ? ctl_error_set(e, -ENOMEM, "out of memory") : 0;
}

/* ---- the request ---- */

/* Errors of hosts outlive the response they came with. */
static int
keep_errors(struct ctl_arena *a, const struct daosctl_host_errors *from,
	    struct daosctl_host_errors *ret, struct daosctl_error *e)
{
	struct daosctl_host_error *v = ctl_arena_alloc(a, from->n, sizeof(*v));

	for (size_t i = 0; v != NULL && i < from->n; i++)
		v[i] = (struct daosctl_host_error){
		    .hosts   = ctl_arena_text(a, from->v[i].hosts),
		    .n_hosts = from->v[i].n_hosts,
		    .text    = ctl_arena_text(a, from->v[i].text),
		    .brief   = ctl_host_error_brief(a, from->v[i].brief,
						    daosctl_host_error_advice(&from->v[i]))};
	if (ret != NULL && v != NULL)
		*ret = (struct daosctl_host_errors){.v = v, .n = from->n, .n_hosts = from->n_hosts};
	return ctl_error_set(e, -EREMOTEIO, "%zu host%s had errors", from->n_hosts,
			     from->n_hosts == 1 ? "" : "s");
}

static int
check_network(const struct daosctl_network_resp *r, struct daosctl_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	for (size_t i = 0; i < r->n_hosts; i++)
		add_fabric(&text, &r->hosts[i]);
	return r->n_hosts == 1
		   ? 0
		   : ctl_error_set(e, -EINVAL,
				   "network hardware not consistent across hosts: %s; " MARK_FIX
				   "generate a configuration for each kind with --host-list",
				   strbuf_str(&text));
}

static int
check_storage(const struct daosctl_storage_resp *r, struct daosctl_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	for (size_t i = 0; i < r->n_hosts; i++)
		add_storage(&text, &r->hosts[i]);
	return r->n_hosts == 1
		   ? 0
		   : ctl_error_set(e, -EINVAL,
				   "storage hardware not consistent across hosts: %s; " MARK_FIX
				   "generate a configuration for each kind with --host-list",
				   strbuf_str(&text));
}

int
daosctl_config_generate(struct daosctl *c, const struct daosctl_generate_req *req,
			struct daosctl_generated *ret, struct daosctl_host_errors *ret_errors,
			struct daosctl_error *e)
{
	return daosctl_config_generate_flags(c, req, 0, ret, ret_errors, e);
}

int
daosctl_config_generate_flags(struct daosctl *c, const struct daosctl_generate_req *req,
			      uint32_t flags, struct daosctl_generated *ret,
			      struct daosctl_host_errors *ret_errors, struct daosctl_error *e)
{
	struct daosctl_network_resp network = {0};
	struct daosctl_storage_resp storage = {0};
	struct ctl_arena           *a       = NULL;
	struct numa_layout          layout  = {0};
	struct strbuf               shared  = STRBUF_INIT;
	struct cfg_gen_host         host;
	int                         r = ctl_arena_new(&a);

	*ret = (struct daosctl_generated){.yaml = "", .json = "", .notes = "", .memory = a};
	if (ret_errors != NULL)
		*ret_errors = (struct daosctl_host_errors){0};
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	if ((flags & ~DAOSCTL_GENERATE_NUMA_IMBALANCE) != 0)
		return ctl_error_set(e, -EINVAL, "unknown flags: %#x", flags);
	r = ctl_network_scan(c, "all", &network, &layout, e);
	if (r == 0)
		r = network.errors.n > 0 ? keep_errors(a, &network.errors, ret_errors, e)
					 : check_network(&network, e);
	if (r == 0)
		r = ctl_storage_inventory(c, network.hosts[0].n_hosts > 1, &storage, &shared, e);
	if (r == 0)
		r = storage.errors.n > 0 ? keep_errors(a, &storage.errors, ret_errors, e)
					 : check_storage(&storage, e);
	if (r == 0) {
		r = take_pieces(a, &network.hosts[0], &storage.hosts[0].storage, &layout, &host);
		r = r != 0 ? ctl_error_set(e, r, "out of memory")
			   : decide(a, &host, req, (flags & DAOSCTL_GENERATE_NUMA_IMBALANCE) != 0,
				    strbuf_str(&shared), ret, e);
	}
	strbuf_fini(&shared);
	daosctl_network_resp_fini(&network);
	daosctl_storage_resp_fini(&storage);
	return r;
}
