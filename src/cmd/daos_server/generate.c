/*
 * A configuration out of what this host has: interfaces from daos_hwprobe, drives and persistent memory from the
 * privileged helper. Standard output is the file and nothing else.
 */
#include "generate.h"

#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "config/generate.h"
#include "hw/hw.h"

const struct cli_option ds_generate_options[] = {
    GENERATE_OPTIONS(struct ds_generate_args, generate),
    DS_OPTION_HELPER_LOG,
    {.long_name = "skip-prep",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_generate_args, nvme.skip_prep),
     .help      = "Do not prepare drives before the scan and reset them after it"},
    CLI_OPTIONS_END,
};

/* What was found; cfg_gen_host borrows from it. */
struct found {
	struct hw_fabric           fabric;
	struct hw_mem              mem;
	struct pbin_bdev_scan_resp drives;
	struct pbin_scm_scan_resp  pmem;
	struct cfg_gen_if         *ifs;
	struct cfg_gen_device     *ssds, *pmems;
};

static void
found_fini(struct found *h)
{
	hw_fabric_fini(&h->fabric);
	hw_mem_fini(&h->mem);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &h->drives);
	pbin_fini(&PBIN_SCM_SCAN_RESP, &h->pmem);
	free(h->ifs);
	free(h->ssds);
	free(h->pmems);
}

static int
find(struct ds_generate_args *a, struct found *h, struct cli_error *e)
{
	/* Upstream's helper fails without ipmctl, unless persistent memory is not needed. */
	struct pbin_scm_scan_req scm = {.forwarded      = true,
					.pmem_in_config = !a->generate.req.tmpfs_scm};
	struct fault             f   = FAULT_INIT;
	int                      r   = hw_fabric_read(NULL, &h->fabric, &f);

	if (r == 0)
		r = hw_mem_read_totals(NULL, &h->mem, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	a->nvme.storage.config.ignore_config = true;
	r                                    = ds_find_drives(&a->nvme, &h->drives, e);
	if (r < 0) {
		cli_error_wrap(e, "nvme scan");
		return r;
	}
	r = ds_helper(PBIN_SCM_SCAN, &PBIN_SCM_SCAN_REQ, &scm, &PBIN_SCM_SCAN_RESP, &h->pmem, e);
	if (r < 0)
		cli_error_wrap(e, "scm scan");
	return r;
}

static int
describe(struct found *h, struct cfg_gen_host *ret)
{
	h->ifs   = calloc(h->fabric.ifs.n + 1, sizeof(*h->ifs));
	h->ssds  = calloc(h->drives.ctrlrs.n + 1, sizeof(*h->ssds));
	h->pmems = calloc(h->pmem.namespaces.n + 1, sizeof(*h->pmems));
	if (h->ifs == NULL || h->ssds == NULL || h->pmems == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < h->fabric.ifs.n; i++) {
		const struct hw_fabric_if *x = &h->fabric.ifs.v[i];

		h->ifs[i] = (struct cfg_gen_if){x->provider, x->netdev, x->numa_node, x->priority,
						x->net_class};
	}
	for (size_t i = 0; i < h->drives.ctrlrs.n; i++)
		h->ssds[i] =
		    (struct cfg_gen_device){h->drives.ctrlrs.v[i].pci_addr,
					    (uint32_t)MAX(h->drives.ctrlrs.v[i].socket_id, 0)};
	for (size_t i = 0; i < h->pmem.namespaces.n; i++)
		h->pmems[i] = (struct cfg_gen_device){h->pmem.namespaces.v[i].blockdev,
						      (uint32_t)h->pmem.namespaces.v[i].numa_node};
	*ret = (struct cfg_gen_host){
	    .ifs            = h->ifs,
	    .n_ifs          = h->fabric.ifs.n,
	    .ssds           = h->ssds,
	    .n_ssds         = h->drives.ctrlrs.n,
	    .pmems          = h->pmems,
	    .n_pmems        = h->pmem.namespaces.n,
	    .numa_count     = h->fabric.numa_count,
	    .cores_per_numa = h->fabric.cores_per_node,
	    .hugepage_kib   = h->mem.hugepage_size_kb,
	    .mem_total_kib  = h->mem.mem_total_kb,
	    .layout         = h->fabric.layout,
	};
	return 0;
}

static int
generate(const struct daosctl_generate_req *req, bool numa_imbalance,
	 const struct cfg_gen_host *host, struct cfg_server **ret, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
	struct fault                         f     = FAULT_INIT;
	int                                  r;

	r = cfg_generate(host,
			 &(struct cfg_gen_opts){.replicas      = req->replicas,
						.engines       = req->engines,
						.scm_only      = req->scm_only,
						.net_class     = req->net_class,
						.provider      = req->provider,
						.tmpfs         = req->tmpfs_scm,
						.metadata_path = req->metadata_path,
						.ports         = req->fabric_ports,
						.numa_imbalance = numa_imbalance},
			 ret, &notes, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (notes.len > 0)
		cli_print_notice(strbuf_str(&notes));
	return 0;
}

int
ds_generate(struct ds_generate_args *a, struct cfg_server **ret, struct cli_error *e)
{
	struct daosctl_generate_req req  = generate_request(&a->generate);
	struct found                h    = {0};
	struct cfg_gen_host         host = {0};
	int                         r    = find(a, &h, e);

	if (r == 0)
		r = describe(&h, &host);
	if (r == 0)
		r = generate(&req, a->generate.numa_imbalance, &host, ret, e);
	found_fini(&h);
	return r;
}

int
ds_config_generate(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_globals *g    = call->globals;
	_cleanup_(freep) char   *yaml = NULL;
	struct cfg_server       *cfg  = NULL;
	int                      r;

	r = log_configure(&(struct log_opts){.level = g->debug ? LOG_LEVEL_TRACE : LOG_LEVEL_NOTICE,
					     .terminal   = true,
					     .quiet_info = true,
					     .json       = g->json_logging,
					     .syslog     = g->syslog});
	if (r == 0)
		r = ds_generate(args, &cfg, e);
	if (r == 0)
		r = cfg_server_print(cfg, &yaml);
	if (r == 0)
		cli_print(call, yaml);
	(void)cfg_server_free(cfg);
	return r;
}
