/*
 * `daos_server nvme prepare|reset|scan`: drives of this host (cli-daos-server.md §3).
 *
 * A helper that uses drives through the kernel's driver needs neither another driver nor hugepages to
 * look at them, so a scan prepares nothing for it.
 */
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/pci.h"
#include "common/str.h"
#include "hw/hw.h"
#include "storage.h"

#define OPTION_BLOCK_LIST                                                                          \
	{                                                                                          \
		.long_name = "pci-block-list", .type = CLI_STRING,                                 \
		.offset = offsetof(struct ds_nvme_args, block_list), .value_name = "ADDRESS,...",  \
		.help = "Drives to leave as they are"                                              \
	}
#define OPTION_TARGET_USER                                                                         \
	{                                                                                          \
		.short_name = 'u', .long_name = "target-user", .type = CLI_STRING,                 \
		.offset = offsetof(struct ds_nvme_args, target_user), .value_name = "NAME",        \
		.help = "Who is to use the drives and hugepages (default: the current user)"       \
	}
#define OPTION_DISABLE_VFIO                                                                        \
	{                                                                                          \
		.long_name = "disable-vfio", .type = CLI_BOOL,                                     \
		.offset = offsetof(struct ds_nvme_args, disable_vfio),                             \
		.help   = "Use the UIO driver instead of VFIO"                                                     \
	}

const struct cli_option ds_nvme_prepare_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    DS_OPTION_HELPER_LOG,
    OPTION_BLOCK_LIST,
    OPTION_TARGET_USER,
    OPTION_DISABLE_VFIO,
    {.short_name = 'p',
     .long_name  = "hugepages",
     .type       = CLI_U32,
     .offset     = offsetof(struct ds_nvme_args, hugepages),
     .help       = "Hugepages to have at least (default: 128)",
     .value_name = "N"},
    CLI_OPTIONS_END,
};
const struct cli_option ds_nvme_reset_options[] = {
    DS_OPTION_CONFIG,   DS_OPTION_IGNORE_CONFIG, DS_OPTION_HELPER_LOG, OPTION_BLOCK_LIST,
    OPTION_TARGET_USER, OPTION_DISABLE_VFIO,     CLI_OPTIONS_END,
};
const struct cli_option ds_nvme_scan_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    DS_OPTION_HELPER_LOG,
    {.long_name = "disable-vmd",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_nvme_args, disable_vmd),
     .help      = "Do not look behind volume management devices"},
    {.long_name = "skip-prep",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_nvme_args, skip_prep),
     .help      = "Do not prepare drives before the scan and reset them after it"},
    CLI_OPTIONS_END,
};
const struct cli_word ds_nvme_words[] = {
    {.name   = "pci-allow-list",
     .offset = offsetof(struct ds_nvme_args, allow_list),
     .help   = "PCI addresses of the drives, separated by commas",
     .value_name = "ADDRESSES"},
    {0},
};

/* ---- the parameters of a request ---- */

/* What a request is made from; texts are owned. */
struct params {
	char                    *allow;
	char                    *block;
	char                    *user;
	bool                     disable_vfio;
	bool                     own_helper; /* false: upstream's */
	bool                     skipped;    /* a named drive was left as it is */
	const char              *why_no_vmd; /* NULL: VMDs are used */
	const struct cfg_server *cfg;
};

static void
params_fini(struct params *p)
{
	free(p->allow);
	free(p->block);
	free(p->user);
}

/* A list of the command line, sorted and separated by blanks; one with blanks is taken as it stands. */
static int
read_list(const char *text, const char *what, char **ret, struct cli_error *e)
{
	struct pci_set set = PCI_SET_INIT;
	struct fault   f   = FAULT_INIT;
	int            r   = 0;

	if (text == NULL || strchr(text, ' ') != NULL) {
		*ret = strdup(text ? text : "");
		return *ret ? 0 : -ENOMEM;
	}
	r = pci_set_parse(&set, text, ',', &f);
	if (r == 0) {
		*ret = pci_set_text(&set, ' ');
		r    = *ret ? 0 : -ENOMEM;
	} else {
		(void)cli_error_set(
		    e, r,
		    "processing request parameters: sanitizing cli input pci address lists: "
		    "invalid addresses in pci %s list: %s",
		    what, f.description);
	}
	pci_set_fini(&set);
	return r;
}

/* An empty list is filled from the configuration. */
static int
fill_list(char **list, const struct pci_set *from)
{
	if ((*list)[0] != '\0' || from->n == 0)
		return 0;
	free(*list);
	*list = pci_set_text(from, ' ');
	return *list ? 0 : -ENOMEM;
}

static int
add_all(const struct cfg_list *texts, struct pci_set *set)
{
	struct pci_addr a;
	int             r = 0;

	for (size_t i = 0; r == 0 && i < texts->n; i++) {
		if (pci_addr_parse(texts->v[i], &a, NULL) == 0)
			r = pci_set_add(set, &a);
	}
	return r;
}

static int
configured_drives(const struct cfg_server *cfg, struct pci_set *set)
{
	int r = 0;

	for (size_t i = 0; cfg != NULL && i < cfg->n_engines; i++) {
		for (size_t t = 0; t < cfg->engines[i].n_storage; t++) {
			if (r == 0 && cfg->engines[i].storage[t].class == CFG_CLASS_NVME)
				r = add_all(&cfg->engines[i].storage[t].bdev_list, set);
		}
	}
	return r;
}

static int
apply_config(struct params *p)
{
	struct pci_set drives = PCI_SET_INIT, excluded = PCI_SET_INIT;
	int            r = 0;

	if (p->cfg == NULL)
		return 0;
	p->disable_vfio |= p->cfg->disable_vfio;
	r = configured_drives(p->cfg, &drives);
	if (r == 0)
		r = add_all(&p->cfg->bdev_exclude, &excluded);
	if (r == 0)
		r = fill_list(&p->allow, &drives);
	if (r == 0)
		r = fill_list(&p->block, &excluded);
	pci_set_fini(&drives);
	pci_set_fini(&excluded);
	return r;
}

static int
check_user(struct params *p, const char *name, bool iommu, struct cli_error *e)
{
	struct passwd *pw = name == NULL ? getpwuid(geteuid()) : NULL;
	struct fault   f  = FAULT_INIT;
	int            r  = 0;

	if (name == NULL && pw == NULL)
		return cli_error_set(e, -ENOENT, "couldn't lookup running user: no user with id %u",
				     (unsigned)geteuid());
	p->user = strdup(name ? name : pw->pw_name);
	if (p->user == NULL)
		return -ENOMEM;
	if (!str_eq(p->user, "root") && p->disable_vfio)
		r = fault_set(&f, FAULT_BDEV_NON_ROOT_VFIO_DISABLE,
			      "VFIO can not be disabled if running as non-root user");
	else if (!str_eq(p->user, "root") && !iommu)
		r = fault_set(&f, FAULT_BDEV_NO_IOMMU,
			      "IOMMU capability is required to access NVMe devices but no IOMMU "
			      "capability detected");
	if (r < 0) {
		(void)ds_error_from_fault(e, r, &f);
		cli_error_wrap(e, "processing request parameters");
	}
	return r;
}

static int
check_hugepages(const struct cfg_server *cfg, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (cfg == NULL || !cfg->disable_hugepages)
		return 0;
	r = fault_set(
	    &f, FAULT_STORAGE_HUGEPAGES_DISABLED,
	    "the use of hugepages has been disabled in the server config or via commandline "
	    "option");
	return ds_error_from_fault(e, r, &f);
}

static int
params_init(struct params *p, const struct ds_nvme_args *a, const struct cfg_server *cfg,
	    struct cli_error *e)
{
	bool iommu = hw_iommu_present(NULL);
	int  r;

	*p = (struct params){.cfg = cfg, .disable_vfio = a->disable_vfio};
	r  = check_hugepages(cfg, e);
	if (r < 0)
		return r;
	r = read_list(a->allow_list, "allow", &p->allow, e);
	if (r == 0)
		r = read_list(a->block_list, "block", &p->block, e);
	if (r == 0)
		r = apply_config(p);
	if (r == 0)
		r = check_user(p, a->target_user, iommu, e);
	if (r < 0)
		return r;
	p->why_no_vmd = cfg != NULL && cfg->disable_vmd == CFG_TRUE ? "VMD disabled in config file"
			: p->disable_vfio ? "VFIO disabled in command options"
			: !iommu          ? "IOMMU disabled on platform"
					  : NULL;
	if (p->why_no_vmd != NULL)
		log_info("VMD not enabled because %s", p->why_no_vmd);
	return 0;
}

/* ---- requests ---- */

static int
prepare_request(struct params *p, const struct pbin_bdev_prepare_req *req, bool *ret_vmd,
		struct cli_error *e)
{
	struct pbin_bdev_prepare_resp resp;
	int r = ds_helper(PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, req, &PBIN_BDEV_PREPARE_RESP,
			  &resp, e);

	if (r < 0)
		return r;
	if (ret_vmd != NULL)
		*ret_vmd = resp.vmd_prepared;
	vec_foreach (&resp.skipped, why)
		log_notice("%s", *why);
	p->skipped |= resp.skipped.n > 0 && !str_empty(req->allow_list);
	pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	return 0;
}

/* What dead processes left behind; a failure is only told. */
static void
clean(struct params *p)
{
	bool                         all = p->allow[0] == '\0' && p->block[0] == '\0';
	struct pbin_bdev_prepare_req req = {
	    .forwarded           = true,
	    .clean_hugepages     = true,
	    .clean_lockfiles     = true,
	    .clean_lockfiles_any = all,
	    .allow_list          = p->allow,
	    .block_list          = p->block,
	};
	struct cli_error e = {0};

	if (prepare_request(p, &req, NULL, &e) < 0)
		log_error("cleanup spdk resources: %s", e.text ? e.text : "out of memory");
	cli_error_fini(&e);
}

static int
do_prepare(struct params *p, uint32_t hugepages, struct cli_error *e)
{
	uint64_t                     pages = MAX(hugepages, CFG_SCAN_MIN_HUGEPAGES);
	uint64_t                     have  = 0;
	char                         nodes[64];
	struct hw_mem                mem = {0};
	struct pbin_bdev_prepare_req req = {
	    .forwarded    = true,
	    .huge_nodes   = nodes,
	    .allow_list   = p->allow,
	    .block_list   = p->block,
	    .target_user  = p->user,
	    .disable_vfio = p->disable_vfio,
	    .enable_vmd   = p->why_no_vmd == NULL,
	};
	int r;

	clean(p);
	if (hw_mem_read(NULL, &mem, NULL) == 0) {
		vec_foreach (&mem.nodes, n)
			have = n->node == 0 ? n->hugepages_total : have;
		hw_mem_fini(&mem);
	}
	if (pages > have)
		log_notice("Increasing number of hugepages on NUMA-0 from %llu to %llu",
			   (unsigned long long)have, (unsigned long long)pages);
	pages = MAX(pages, have);
	(void)snprintf(nodes, sizeof(nodes), "nodes_hp[0]=%llu",
		       (unsigned long long)pages); /* fits */
	r = prepare_request(p, &req, NULL, e);
	if (r < 0)
		cli_error_wrap(e, "nvme prepare backend");
	return r;
}

static int
do_reset(struct params *p, struct cli_error *e)
{
	bool                         vmd = false;
	struct pbin_bdev_prepare_req req = {
	    .forwarded    = true,
	    .reset        = true,
	    .allow_list   = p->allow,
	    .block_list   = p->block,
	    .target_user  = p->user,
	    .disable_vfio = p->disable_vfio,
	    .enable_vmd   = p->why_no_vmd == NULL,
	};
	int r;

	clean(p);
	r = prepare_request(p, &req, &vmd, e);
	if (r == 0 && vmd) { /* drives that were behind a VMD may be left without a driver */
		if (!p->own_helper) /* it finds them only without a list */
			req.allow_list = TEXT("");
		req.enable_vmd = false;
		r              = prepare_request(p, &req, NULL, e);
	}
	if (r < 0)
		cli_error_wrap(e, "nvme reset backend");
	return r;
}

/* Addresses without a drive: 2.8 passes over them too, but in silence. */
static void
tell_absent(struct params *p, bool is_error)
{
	struct pci_set set = PCI_SET_INIT;
	char           text[PCI_ADDR_TEXT_MAX];

	if (pci_set_parse(&set, p->allow, ' ', NULL) < 0)
		return; /* the helper says what is wrong */
	vec_foreach (&set, a) {
		if (hw_has_drive_at(NULL, a))
			continue;
		log_notice("there is no drive at %s: nothing is done there", pci_addr_format(a, text));
		p->skipped |= is_error;
	}
	pci_set_fini(&set);
}

/* Named drives that were not taken from the kernel; upstream's helper does not report them. */
static void
tell_kept(struct params *p)
{
	struct pci_set set = PCI_SET_INIT;
	struct hw_nvme drive;
	char           text[PCI_ADDR_TEXT_MAX];

	if (pci_set_parse(&set, p->allow, ' ', NULL) < 0)
		return; /* the helper took it, so it cannot be */
	vec_foreach (&set, a) {
		if (hw_nvme_read(NULL, pci_addr_format(a, text), &drive) != 0)
			continue;
		log_notice("drive %s stays with the kernel: it is in use, or blocked", text);
		p->skipped |= strcasestr(p->block, text) == NULL;
	}
	pci_set_fini(&set);
}

/* ---- the commands ---- */

static int
run(const struct ds_nvme_args *a, bool reset, struct cli_error *e)
{
	struct cfg_server    *cfg  = NULL;
	struct params         p    = {0};
	struct pbin_ping_resp ping = {0};
	int                   r    = ds_storage_begin(&a->storage, &ping, &cfg, e);

	if (r == 0)
		r = params_init(&p, a, cfg, e);
	p.own_helper = ping.kernel_nvme;
	pbin_fini(&PBIN_PING_RESP, &ping);
	if (r == 0)
		tell_absent(&p, !str_empty(a->allow_list));
	if (r == 0)
		r = reset ? do_reset(&p, e) : do_prepare(&p, a->hugepages, e);
	if (r == 0 && !reset && !p.own_helper && !p.skipped)
		tell_kept(&p);
	if (r == 0 && p.skipped)
		r = cli_error_set(e, -EBUSY, "not all named drives were %s: see the notices",
				  reset ? "reset" : "prepared");
	params_fini(&p);
	(void)cfg_server_free(cfg);
	return r;
}

int
ds_nvme_prepare(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(args, false, e);
}

int
ds_nvme_reset(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(args, true, e);
}

/* A scan of all drives passes over those that there is no way to. */
static void
tell_unreachable(size_t found)
{
	size_t n = hw_count_nvme(NULL);

	if (n > found)
		log_notice(
		    "%zu more drive%s on the PCI bus cannot be reached: an engine uses %s, or "
		    "the driver needs the module for SPDK; " CMD_NAME(
			"daos_server nvme reset") " gives %s "
						  "back to the kernel",
		    n - found, n - found == 1 ? "" : "s", n - found == 1 ? "it" : "them",
		    n - found == 1 ? "it" : "them");
}

/* The drives of the configuration, or all. */
static int
scan_request(const struct ds_nvme_args *a, const struct cfg_server *cfg,
	     struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	struct pbin_bdev_scan_req req = {
	    .forwarded   = true,
	    .vmd_enabled = !a->disable_vmd && (cfg == NULL || cfg->disable_vmd != CFG_TRUE)};
	struct pci_set drives = PCI_SET_INIT;
	int            r      = configured_drives(cfg, &drives);

	for (size_t i = 0; r == 0 && i < drives.n; i++) {
		char  text[PCI_ADDR_TEXT_MAX];
		char *copy = strdup(pci_addr_format(&drives.v[i], text));

		r = vec_push_take(&req.devices, copy);
	}
	if (r == 0)
		r = ds_helper(PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req, &PBIN_BDEV_SCAN_RESP, resp,
			      e);
	if (r == 0 && drives.n == 0)
		tell_unreachable(resp->ctrlrs.n);
	pci_set_fini(&drives);
	pbin_fini(&PBIN_BDEV_SCAN_REQ, &req);
	return r;
}

/* A drive that was prepared is given back; a failure of that counts when the scan itself went well. */
static int
give_back(struct params *p, int r, struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	struct cli_error late = {0};
	int              after = do_reset(p, &late);

	if (after == 0)
		return r;
	cli_error_wrap(
	    &late, "nvme reset after scan failed, try with --skip-prep before manual nvme reset");
	if (r < 0) {
		log_error("%s", late.text ? late.text : "out of memory");
		cli_error_fini(&late);
		return r;
	}
	pbin_fini(&PBIN_BDEV_SCAN_RESP, resp);
	*e = late;
	return after;
}

static int
scan(const struct ds_nvme_args *a, const struct cfg_server *cfg, bool kernel,
     struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	struct params p = {0};
	int           r = check_hugepages(cfg, e);

	if (r == 0 && !a->skip_prep) {
		r = params_init(&p, a, cfg, e);
		if (r == 0 && !kernel)
			r = do_prepare(&p, 0, e);
		if (r < 0)
			cli_error_wrap(e,
				       "nvme prep before scan failed, try with --skip-prep after "
				       "manual nvme prepare");
	}
	if (r == 0) {
		log_info("Scan locally-attached NVMe storage...");
		r = scan_request(a, cfg, resp, e);
		if (!a->skip_prep && !kernel)
			r = give_back(&p, r, resp, e);
	}
	params_fini(&p);
	return r;
}

static int
find_drives(const struct ds_nvme_args *a, struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	struct cfg_server    *cfg  = NULL;
	struct pbin_ping_resp ping = {0};
	int                   r    = ds_storage_begin(&a->storage, &ping, &cfg, e);

	if (r < 0)
		return r;
	r = scan(a, cfg, ping.kernel_nvme, resp, e);
	if (r < 0 && e->set)
		cli_error_wrap(e, "nvme scan backend");
	pbin_fini(&PBIN_PING_RESP, &ping);
	(void)cfg_server_free(cfg);
	return r;
}

int
ds_find_drives(const struct ds_nvme_args *a, struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	int r = find_drives(a, resp, e);

	for (size_t i = r == 0 ? resp->ctrlrs.n : 0; i-- > 0;) {
		if (!pbin_nvme_failed(&resp->ctrlrs.v[i]))
			continue;
		log_notice("a drive is left out: %s", resp->ctrlrs.v[i].info);
		pbin_fini(&PBIN_NVME_CTRLR, &resp->ctrlrs.v[i]);
		vec_remove(&resp->ctrlrs, i);
	}
	return r;
}

static int
report_failed_drives(const struct pbin_bdev_scan_resp *resp, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf errors = STRBUF_INIT;

	vec_foreach (&resp->ctrlrs, c) {
		if (pbin_nvme_failed(c))
			strbuf_addf(&errors, "%s%s", errors.len > 0 ? "; " : "", c->info);
	}
	return errors.len > 0 ? cli_error_set(e, -EIO, "%s", errors.s) : strbuf_error(&errors);
}

int
ds_nvme_scan(struct cli_call *call, void *args, struct cli_error *e)
{
	struct pbin_bdev_scan_resp resp = {0};
	int                        r    = find_drives(args, &resp, e);

	if (r == 0) {
		int failed = report_failed_drives(&resp, e);

		r = ds_print_drives(call, resp.ctrlrs.v, resp.ctrlrs.n, failed ? e : NULL) ?: failed;
	}
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	return r;
}
