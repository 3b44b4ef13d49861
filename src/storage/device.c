/*
 * Requests about real devices, made from the description of the host and sent to the helper.
 */
#include "storage/device.h"

#include <pwd.h>
#include <string.h>

#include "common/pci.h"
#include "common/str.h"
#include "pbin/pbin.h"
#include "storage/checked_call.h"
#include "storage_private.h"

static int
ask(const struct stor_host *h, const char *method, const struct pbin_message *req_type,
    const void *req, const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	return h->ops->helper(h->ops, PBIN_HELPER, method, req_type, req, resp_type, resp, f);
}

/* ---- drives ---- */

/* Addresses of the drives of these engines (NULL: all), borrowed from the host. */
static int
configured(const struct stor_host *h, const bool *engines, struct pbin_bdev_scan_req *req)
{
	int r = 0;

	for (unsigned i = 0; i < h->n_engines; i++) {
		if (engines != NULL && !engines[i])
			continue;
		for (size_t t = 0; t < h->engines[i].n_bdevs; t++) {
			const struct stor_tier *tier = &h->engines[i].bdevs[t];

			for (size_t d = 0; tier->class == STOR_CLASS_NVME && d < tier->n_devices;
			     d++) {
				if (r == 0)
					r = vec_push(&req->devices, tier->devices[d]);
			}
		}
	}
	return r;
}

int
stor_nvme_scan_engines(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
		       struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	struct pbin_bdev_scan_req req = {.forwarded = true, .vmd_enabled = h->prep.vmd_prepared};
	int                       r   = configured(h, engines, &req);
	bool                      any = false;

	for (unsigned i = 0; i < h->n_engines; i++)
		any = any || engines[i];
	memset(ret, 0, sizeof(*ret));
	if (r == 0 && (any ? req.devices.n > 0 : hw_count_nvme(h->hw) > 0))
		r = ask(h, PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req, &PBIN_BDEV_SCAN_RESP, ret, f);
	vec_fini(&req.devices);
	return r;
}

int
stor_nvme_scan_used(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
		    struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	struct pbin_bdev_scan_req req  = {.forwarded = true, .vmd_enabled = h->prep.vmd_prepared};
	int                       r    = configured(h, engines, &req);
	size_t                    kept = 0;
	struct hw_nvme            drive;

	memset(ret, 0, sizeof(*ret));
	for (size_t i = 0; r == 0 && i < req.devices.n; i++) {
		if (hw_nvme_read(h->hw, req.devices.v[i], &drive) == 0)
			req.devices.v[kept++] = req.devices.v[i];
	}
	req.devices.n = kept;
	if (r == 0 && kept > 0)
		r = ask(h, PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req, &PBIN_BDEV_SCAN_RESP, ret, f);
	vec_fini(&req.devices);
	return r;
}

bool
stor_uses_nvme(const struct stor_host *h, unsigned idx)
{
	for (size_t t = 0; t < h->engines[idx].n_bdevs; t++) {
		if (h->engines[idx].bdevs[t].class == STOR_CLASS_NVME)
			return true;
	}
	return false;
}

bool
stor_drive_roles(const struct stor_host *h, const char *pci_addr, uint32_t *ret_roles)
{
	for (unsigned i = 0; i < h->n_engines; i++) {
		for (size_t t = 0; t < h->engines[i].n_bdevs; t++) {
			const struct stor_tier *tier = &h->engines[i].bdevs[t];

			for (size_t d = 0; tier->class == STOR_CLASS_NVME && d < tier->n_devices;
			     d++) {
				if (!stor_drive_is(tier->devices[d], pci_addr))
					continue;
				*ret_roles = tier->role_bits;
				return true;
			}
		}
	}
	return false;
}

/* The same as one text, separated by blanks. */
static int
list_configured(const struct stor_host *h, const bool *engines, struct strbuf *ret)
{
	struct pbin_bdev_scan_req req = {0};
	int                       r   = configured(h, engines, &req);

	vec_foreach (&req.devices, d)
		strbuf_addf(ret, "%s%s", ret->len > 0 ? " " : "", *d);
	vec_fini(&req.devices);
	return r < 0 ? r : strbuf_error(ret);
}

/* ---- preparation ---- */

/*
 * "nodes_hp[0]=2048,…": never fewer pages than a node has now, and no more than those unless an engine works
 * with SPDK. Fresh memory.
 */
static int
huge_nodes(const struct stor_host *h, char **ret, struct fault *f)
{
	struct strbuf b = STRBUF_INIT;
	struct hw_mem mem;
	int           r = hw_mem_read(h->hw, &mem, f);

	if (r < 0)
		return r;
	for (size_t i = 0; i < h->prep.n_nodes; i++) {
		uint64_t pages = h->prep.spdk ? h->prep.pages : 0;

		vec_foreach (&mem.nodes, n) {
			if (n->node == h->prep.nodes[i])
				pages = MAX(pages, n->hugepages_total);
		}
		strbuf_addf(&b, "%snodes_hp[%u]=%llu", i > 0 ? "," : "", h->prep.nodes[i],
			    (unsigned long long)pages);
	}
	hw_mem_fini(&mem);
	*ret = strbuf_take(&b);
	return *ret ? 0 : -ENOMEM;
}

static int
prepare(const struct stor_host *h, const char *allow_list, bool *ret_vmd, struct fault *f)
{
	_cleanup_(freep) char        *pages = NULL;
	struct passwd                 pw, *user = NULL;
	char                          buf[4096];
	struct pbin_bdev_prepare_resp resp;
	struct pbin_bdev_prepare_req  req = {
	     .forwarded    = true,
	     .allow_list   = TEXT(allow_list),
	     .block_list   = h->prep.block_list,
	     .keep_driver  = !h->prep.spdk,
	     .disable_vfio = h->prep.disable_vfio,
	     .enable_vmd   = h->prep.vmd,
        };
	int r = -getpwuid_r(h->uid, &pw, buf, sizeof(buf), &user);

	if (user == NULL)
		return fault_plain(f, r < 0 ? r : -ENOENT, "user %u has no name", (unsigned)h->uid);
	r = huge_nodes(h, &pages, f);
	if (r < 0)
		return r;
	req.huge_nodes  = pages;
	req.target_user = pw.pw_name;
	r = ask(h, PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, &req, &PBIN_BDEV_PREPARE_RESP, &resp,
		f);
	if (r < 0)
		return r;
	*ret_vmd = resp.vmd_prepared;
	vec_foreach (&resp.skipped, why) {
		if (r == 0)
			r = fault_plain(f, -EBUSY, "%s", *why);
		else
			fault_wrap(f, "%s", *why);
	}
	pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	return r;
}

void
stor_host_set_spdk(struct stor_host *h)
{
	h->prep.spdk = true;
}

static bool
has_bdevs(const struct stor_host *h)
{
	for (unsigned i = 0; i < h->n_engines; i++) {
		if (h->engines[i].n_bdevs > 0)
			return true;
	}
	return false;
}

int
stor_nvme_prepare(struct stor_host *h, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf drives = STRBUF_INIT;
	bool                                 vmd    = false;
	int                                  r      = list_configured(h, NULL, &drives);

	if (r == 0 && drives.len > 0)
		r = prepare(h, strbuf_str(&drives), &vmd, f);
	else if (r == 0 && h->prep.spdk && has_bdevs(h))
		r = prepare(h, STOR_NO_DRIVE, &vmd, f);
	h->prep.vmd_prepared = h->prep.spdk && vmd;
	h->prep.skipped      = r == -EBUSY;
	return r;
}

/* ---- what a killed engine leaves ---- */

static bool
leaves_spdk(const struct stor_host *h, unsigned idx)
{
	return h->prep.spdk && h->engines[idx].n_bdevs > 0;
}

bool
stor_engine_leaves(const struct stor_host *h, unsigned idx)
{
	return h->meta_path != NULL || leaves_spdk(h, idx);
}

/* Locks of other engines' drives stay: those may be running. */
int
stor_engine_clean(const struct stor_host *h, unsigned idx, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf drives                    = STRBUF_INIT;
	bool                                 engines[STOR_MAX_ENGINES] = {false};
	struct pbin_bdev_prepare_resp        resp;
	struct pbin_bdev_prepare_req         req = {
		    .forwarded = true, .clean_hugepages = true, .clean_lockfiles = true};
	int r;

	if (!leaves_spdk(h, idx))
		return 0;
	engines[idx] = true;
	r            = list_configured(h, engines, &drives);
	if (r < 0)
		return r;
	req.allow_list = TEXT(strbuf_str(&drives));
	r = ask(h, PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, &req, &PBIN_BDEV_PREPARE_RESP, &resp,
		f);
	if (r == 0)
		pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	return r;
}

static int
check_address(const struct stor_host *h, const char *text, char canonical[PCI_ADDR_TEXT_MAX],
	      struct fault *f)
{
	struct pci_addr addr;
	int             r = pci_addr_parse(text, &addr, f);

	if (r < 0)
		return r;
	(void)pci_addr_format(&addr, canonical);
	if (hw_has_drive_at(h->hw, &addr))
		return 0;
	r = fault_plain(f, -ENODEV, "there is no drive at %s", canonical);
	if (f != NULL)
		fault_resolve(f, "on that host, list the addresses of its drives: " CMD(
				     "daos_server nvme scan"));
	return r;
}

int
stor_nvme_rebind(const struct stor_host *h, const char *pci_addr, struct fault *f)
{
	char addr[PCI_ADDR_TEXT_MAX];
	bool vmd; /* as it was at the start */
	int  r = check_address(h, pci_addr, addr, f);

	return r < 0 ? r : prepare(h, addr, &vmd, f);
}

/* ---- adding a drive ---- */

static struct stor_tier *
find_tier(struct stor_engine *e, int tier_idx)
{
	for (size_t t = 0; t < e->n_bdevs; t++) {
		if (tier_idx == -1 || (int)e->bdevs[t].number == tier_idx)
			return &e->bdevs[t];
	}
	return NULL;
}

/* The entry of the only slot without a drive, or NULL. Upstream's engine does not start with one. */
static char **
find_only_empty_slot(const struct stor_host *h, const struct stor_tier *t)
{
	char **found = NULL;

	for (size_t i = 0; i < t->n_devices; i++) {
		struct pci_addr addr;

		if (pci_addr_parse(t->devices[i], &addr, NULL) < 0 || hw_has_drive_at(h->hw, &addr))
			continue;
		if (found != NULL)
			return NULL;
		found = &t->devices[i];
	}
	return found;
}

/*
 * Readers on other threads see the list with or without the new device: it is written first and
 * counted afterwards.
 */
static int
add_to_tier(const struct stor_host *h, struct stor_tier *t, const char *addr, struct fault *f)
{
	size_t n        = t->n_devices;
	char **replaced = h->prep.spdk ? find_only_empty_slot(h, t) : NULL;
	char  *copy;

	for (size_t i = 0; i < n; i++) {
		if (str_eq(t->devices[i], addr))
			return 0; /* repeated: only the file is written again */
	}
	if (n == t->cap_devices)
		return fault_plain(
		    f, -ENOSPC,
		    "tier %u has had %u devices added: add them to the configuration and "
		    "restart daos_server in maintenance (docs/maintenance.md)",
		    t->number, STOR_TIER_SPARE);
	copy = strdup(addr);
	if (copy == NULL)
		return -ENOMEM;
	if (replaced != NULL) {
		t->devices[--t->cap_devices] =
		    __atomic_exchange_n(replaced, copy, __ATOMIC_RELEASE);
		t->n_replaced++;
		return 0;
	}
	t->devices[n] = copy;
	t->n_devices  = n + 1;
	return 0;
}

int
stor_nvme_add_device(struct stor_host *h, unsigned engine_idx, int tier_idx, const char *pci_addr,
		     bool *ret_added, struct fault *f)
{
	struct stor_tier *t;
	char              addr[PCI_ADDR_TEXT_MAX];
	int               r;

	*ret_added = false;
	if (engine_idx >= h->n_engines)
		return fault_plain(f, -ENOENT, "engine with index %u not found", engine_idx);
	t = find_tier(&h->engines[engine_idx], tier_idx);
	if (t == NULL && tier_idx == -1)
		r = fault_plain(f, -ENOENT, "no bdev storage tiers in config");
	else if (t == NULL)
		r = fault_plain(f, -ENOENT, "bdev storage tier with index %d not found in config",
				tier_idx);
	else if (t->class != STOR_CLASS_NVME)
		r = fault_plain(f, -EINVAL, "tier %u is of class %s, not nvme", t->number,
				stor_class_name(t->class));
	else
		r = check_address(h, pci_addr, addr, f);
	if (r == 0)
		r = add_to_tier(h, t, addr, f);
	*ret_added = r == 0;
	if (r == 0) {
		r = stor_engine_conf_write(h, &h->engines[engine_idx], f);
		if (r < 0)
			fault_wrap(f, "write nvme config for engine %u", engine_idx);
	} else {
		fault_wrap(f, "engine %u", engine_idx);
	}
	return r;
}

/* ---- firmware ---- */

static int
firmware(const struct stor_host *h, const char *method, const struct pbin_message *req_type,
	 const struct pbin_firmware_req *req, const struct pbin_message *resp_type, void *resp,
	 struct fault *f)
{
	struct pbin_firmware_req own = *req;
	/* The helper follows no links. It also reports a path that cannot be resolved. */
	_cleanup_(freep) char *image = str_empty(req->path) ? NULL : realpath(req->path, NULL);

	own.path      = image ? image : req->path;
	own.forwarded = true;
	return h->ops->helper(h->ops, PBIN_FIRMWARE_HELPER, method, req_type, &own, resp_type, resp,
			      f);
}

int
stor_nvme_firmware_query(const struct stor_host *h, const struct pbin_firmware_req *req,
			 struct pbin_nvme_firmware_resp *ret, struct fault *f)
{
	return firmware(h, PBIN_NVME_FIRMWARE_QUERY, &PBIN_NVME_FIRMWARE_REQ, req,
			&PBIN_NVME_FIRMWARE_RESP, ret, f);
}

int
stor_nvme_firmware_update(const struct stor_host *h, const struct pbin_firmware_req *req,
			  struct pbin_nvme_firmware_resp *ret, struct fault *f)
{
	return firmware(h, PBIN_NVME_FIRMWARE_UPDATE, &PBIN_NVME_FIRMWARE_REQ, req,
			&PBIN_NVME_FIRMWARE_RESP, ret, f);
}

int
stor_scm_firmware_query(const struct stor_host *h, const struct pbin_firmware_req *req,
			struct pbin_scm_firmware_resp *ret, struct fault *f)
{
	return firmware(h, PBIN_SCM_FIRMWARE_QUERY, &PBIN_SCM_FIRMWARE_REQ, req,
			&PBIN_SCM_FIRMWARE_RESP, ret, f);
}

int
stor_scm_firmware_update(const struct stor_host *h, const struct pbin_firmware_req *req,
			 struct pbin_scm_firmware_resp *ret, struct fault *f)
{
	return firmware(h, PBIN_SCM_FIRMWARE_UPDATE, &PBIN_SCM_FIRMWARE_REQ, req,
			&PBIN_SCM_FIRMWARE_RESP, ret, f);
}

/* ---- persistent memory ---- */

bool
stor_uses_pmem(const struct stor_host *h)
{
	for (unsigned i = 0; i < h->n_engines; i++) {
		if (h->engines[i].scm_class == STOR_CLASS_DCPM)
			return true;
	}
	return false;
}

int
stor_pmem_scan(const struct stor_host *h, struct pbin_scm_scan_resp *ret, struct fault *f)
{
	struct pbin_scm_scan_req req = {.forwarded = true, .pmem_in_config = stor_uses_pmem(h)};

	return ask(h, PBIN_SCM_SCAN, &PBIN_SCM_SCAN_REQ, &req, &PBIN_SCM_SCAN_RESP, ret, f);
}
