/*
 * Requests about real devices, made from the description of the host and sent to the helper.
 */
#include "storage/device.h"

#include <pthread.h>
#include <pwd.h>
#include <string.h>

#include "common/pci.h"
#include "common/str.h"
#include "contents.h"
#include "pbin/pbin.h"
#include "storage/checked_call.h"
#include "storage/drivers.h"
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

static int
scan_configured(const struct stor_host *h, const bool *engines, bool for_format,
		struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	struct pbin_bdev_scan_req req = {
	    .forwarded = true, .vmd_enabled = h->prep.vmd_prepared, .for_format = for_format};
	int r = configured(h, engines, &req);

	memset(ret, 0, sizeof(*ret));
	if (r == 0 && req.devices.n > 0)
		r = ask(h, PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req, &PBIN_BDEV_SCAN_RESP, ret, f);
	vec_fini(&req.devices);
	return r;
}

int
stor_nvme_scan_engines(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
		       struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	for (unsigned i = 0; i < h->n_engines; i++)
		if (engines[i])
			return scan_configured(h, engines, false, ret, f);
	return stor_nvme_discover(h, ret, f);
}

int
stor_nvme_check(const struct stor_host *h, const struct stor_engine *e,
		struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	bool engines[STOR_MAX_ENGINES] = {false};

	engines[e->idx] = true;
	return scan_configured(h, engines, true, ret, f);
}

int
stor_nvme_scan_used(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
		    struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	struct pbin_bdev_scan_req req  = {.forwarded = true, .vmd_enabled = h->prep.vmd_prepared};
	int                       r    = h->prep.spdk ? 0 : configured(h, engines, &req);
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
 * "nodes_hp[0]=2048,…": never fewer pages than a node has now, and no more than those unless they are
 * for SPDK. Fresh memory.
 */
static int
huge_nodes(const struct stor_host *h, bool spdk, char **ret, struct fault *f)
{
	struct strbuf b = STRBUF_INIT;
	struct hw_mem mem;
	int           r = hw_mem_read(h->hw, &mem, f);

	if (r < 0)
		return r;
	for (size_t i = 0; i < h->prep.n_nodes; i++) {
		uint64_t pages = spdk ? h->prep.pages : 0;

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
prepare(const struct stor_host *h, bool spdk, const char *allow_list, bool *ret_vmd,
	struct fault *f)
{
	_cleanup_(freep) char        *pages = NULL;
	struct passwd                 pw, *user = NULL;
	char                          buf[4096];
	struct pbin_bdev_prepare_resp resp;
	struct pbin_bdev_prepare_req  req = {
	     .forwarded    = true,
	     .allow_list   = TEXT(allow_list),
	     .block_list   = h->prep.block_list,
	     .keep_driver  = !spdk,
	     .disable_vfio = h->prep.disable_vfio,
	     .enable_vmd   = h->prep.vmd,
        };
	int r = -getpwuid_r(h->uid, &pw, buf, sizeof(buf), &user);

	if (user == NULL)
		return fault_plain(f, r < 0 ? r : -ENOENT, "user %u has no name", (unsigned)h->uid);
	r = huge_nodes(h, spdk, &pages, f);
	if (r < 0)
		return r;
	if (spdk)
		stor_contents_record(h, allow_list);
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

/* A request that names a VMD binds nothing but VMDs, so other drives need one of their own. */
static int
bind_drives(const struct stor_host *h, const char *list, bool *ret_vmd, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf direct = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf on_vmd = STRBUF_INIT;
	_cleanup_(freep) char               *copy   = strdup(list);
	int                                  r      = 0;

	for (char *rest = copy, *addr; !str_empty(rest) && (addr = strsep(&rest, " ")) != NULL;) {
		struct strbuf *b = stor_is_on_vmd(h, addr) ? &on_vmd : &direct;

		strbuf_addf(b, "%s%s", b->len > 0 ? " " : "", addr);
	}
	if (copy == NULL || strbuf_error(&direct) < 0 || strbuf_error(&on_vmd) < 0)
		return -ENOMEM;
	if (direct.len > 0 || on_vmd.len == 0)
		r = prepare(h, true, direct.len > 0 ? direct.s : STOR_NO_DRIVE, ret_vmd, f);
	if (on_vmd.len > 0)
		r = prepare(h, true, on_vmd.s, ret_vmd, f) ?: r;
	return r;
}

int
stor_nvme_bind(const struct stor_host *h, const char *list, struct fault *f)
{
	bool vmd;

	return bind_drives(h, list, &vmd, f);
}

static bool
tier_uses_vmd(const struct stor_host *h, const struct stor_tier *t)
{
	for (size_t d = 0; t->class == STOR_CLASS_NVME && d < t->n_devices; d++)
		if (stor_is_on_vmd(h, t->devices[d]))
			return true;
	return false;
}

void
stor_host_set_spdk(struct stor_host *h)
{
	h->prep.spdk = true;
	for (unsigned i = 0; h->prep.vmd && i < h->n_engines; i++)
		for (size_t t = 0; t < h->engines[i].n_bdevs; t++)
			if (tier_uses_vmd(h, &h->engines[i].bdevs[t]))
				h->prep.vmd_prepared = true;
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

	if (r == 0 && h->prep.spdk && has_bdevs(h))
		r = bind_drives(h, strbuf_str(&drives), &vmd, f);
	else if (r == 0 && drives.len > 0)
		r = prepare(h, false, strbuf_str(&drives), &vmd, f);
	if (h->prep.spdk && vmd)
		h->prep.vmd_prepared = true;
	if (h->prep.spdk)
		stor_warn_of_shared_groups(h);
	return r;
}

/* One at a time: upstream's helper runs SPDK's script, which sets the hugepages of the whole host. */
static pthread_mutex_t late_prepare_lock = PTHREAD_MUTEX_INITIALIZER;

int
stor_engine_prepare_drives(const struct stor_host *h, unsigned idx, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list                      = STRBUF_INIT;
	bool                                 engines[STOR_MAX_ENGINES] = {false};
	struct pbin_bdev_scan_req            drives                    = {0};
	bool                                 vmd; /* as it was at the start */
	int                                  r;

	if (h->no_hugepages)
		return 0;
	engines[idx] = true;
	r            = configured(h, engines, &drives);
	vec_foreach (&drives.devices, d) {
		if (stor_drive_is_unprepared(h, *d))
			strbuf_addf(&list, "%s%s", list.len > 0 ? " " : "", *d);
	}
	vec_fini(&drives.devices);
	r = r ?: strbuf_error(&list);
	if (r < 0 || list.len == 0)
		return r;
	(void)pthread_mutex_lock(&late_prepare_lock);
	r = h->prep.spdk ? bind_drives(h, list.s, &vmd, f) : prepare(h, false, list.s, &vmd, f);
	(void)pthread_mutex_unlock(&late_prepare_lock);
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

/*
 * A cleanup removes the hugepages of every dead process. If another one removes a file first,
 * upstream's helper fails before it reaches the lock files.
 */
static pthread_mutex_t cleanup_lock = PTHREAD_MUTEX_INITIALIZER;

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
	(void)pthread_mutex_lock(&cleanup_lock);
	r = ask(h, PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, &req, &PBIN_BDEV_PREPARE_RESP, &resp,
		f);
	(void)pthread_mutex_unlock(&cleanup_lock);
	if (r == 0)
		pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
	return r;
}

int
stor_nvme_find(const struct stor_host *h, const char *text, char canonical[PCI_ADDR_TEXT_MAX],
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
	int  r = stor_nvme_find(h, pci_addr, addr, f);

	return r < 0 ? r : prepare(h, h->prep.spdk, addr, &vmd, f);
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

/* The helpers take no VMD for its drives, so a query finds them. req borrows from *found. */
static int
select_configured(const struct stor_host *h, struct pbin_firmware_req *req,
		  struct pbin_nvme_firmware_resp *found, struct fault *f)
{
	uint32_t roles;
	int      r = stor_nvme_firmware_query(h, req, found, f);

	vec_foreach (&found->results, row)
		if (r == 0 && stor_drive_roles(h, row->device.pci_addr, &roles))
			r = vec_push(&req->devices, row->device.pci_addr);
	if (r < 0 || req->devices.n > 0)
		return r;
	r = fault_set(f, FAULT_BDEV_NO_DEVICES_MATCH_FILTER,
		      "no NVMe drive in a bdev_list matches the request");
	fault_resolve(f, "name other drives with --devices; this lists them: " CMD(
			     "dmg firmware query --type nvme --verbose"));
	return r;
}

int
stor_nvme_firmware_update(const struct stor_host *h, const struct pbin_firmware_req *req,
			  struct pbin_nvme_firmware_resp *ret, struct fault *f)
{
	struct pbin_nvme_firmware_resp found = {0};
	struct pbin_firmware_req       own   = *req;
	int r = req->devices.n == 0 ? select_configured(h, &own, &found, f) : 0;

	r = r
		?: firmware(h, PBIN_NVME_FIRMWARE_UPDATE, &PBIN_NVME_FIRMWARE_REQ, &own,
			    &PBIN_NVME_FIRMWARE_RESP, ret, f);
	if (req->devices.n == 0)
		vec_fini(&own.devices);
	pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &found);
	return r;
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
