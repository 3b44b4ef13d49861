/*
 * What drives tell of themselves, and selecting them. What the bus knows (address, NUMA node, link) comes
 * from sysfs.
 */
#include "nvme.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/log.h"
#include "common/str.h"
#include "intel_smart.h"
#include "module.h"
#include "session.h"
#include "sysfs.h"

#define BLOCKS_WAIT_MS 10000
#define VENDOR_INTEL   0x8086

/* ---- describing one ---- */

/* Identification texts are padded with blanks and not terminated. */
static int
copy_padded(const char *s, size_t size, char **ret)
{
	char *copy = strndup(s, size);

	if (copy == NULL)
		return -ENOMEM;
	memmove(copy, str_trim(copy), strlen(str_trim(copy)) + 1);
	*ret = copy;
	return 0;
}

/* "8.0 GT/s PCIe" → 8e9. */
static double
link_speed(const struct dev_env *env, const struct dev_drive *d, const char *file)
{
	char path[SYSFS_PATH_MAX], text[64];

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/%s", d->kernel, file);
	return dev_sysfs_read(path, text, sizeof(text)) < 0 ? 0 : strtod(text, NULL) * 1e9;
}

static int64_t
link_width(const struct dev_env *env, const struct dev_drive *d, const char *file)
{
	char    path[SYSFS_PATH_MAX];
	int64_t width;

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/%s", d->kernel, file);
	width = dev_sysfs_read_i64(path, 10, 0);
	return width > 0 && width <= 32 ? width : 0; /* 255: the bus has no link */
}

/* A 128-bit counter; what does not fit is cut to the largest number. */
static int64_t
counter(const uint8_t *bytes)
{
	uint64_t v = 0;

	for (int i = 15; i >= 0; i--) {
		if (v > (uint64_t)INT64_MAX >> 8)
			return INT64_MAX;
		v = v << 8 | bytes[i];
	}
	return (int64_t)v;
}

static int
describe_health(const struct dev_env *env, const struct dev_drive *d, const struct dev_session *c,
		struct pbin_nvme_ctrlr *ret)
{
	struct nvme_smart_log    log = {0};
	struct pbin_nvme_health *h;

	if (dev_smart_log(c, &log) != 0)
		return 0; /* a drive without it is still a drive */
	h = calloc(1, sizeof(*h));
	if (h == NULL)
		return -ENOMEM;
	*h = (struct pbin_nvme_health){
	    .timestamp            = time(NULL),
	    .warn_temp_time       = le32toh(log.warning_temp_time),
	    .crit_temp_time       = le32toh(log.critical_comp_time),
	    .ctrl_busy_time       = counter(log.ctrl_busy_time),
	    .power_cycles         = counter(log.power_cycles),
	    .power_on_hours       = counter(log.power_on_hours),
	    .unsafe_shutdowns     = counter(log.unsafe_shutdowns),
	    .media_errs           = counter(log.media_errors),
	    .err_log_entries      = counter(log.num_err_log_entries),
	    .percentage_used      = log.percent_used,
	    .temperature          = log.temperature[1] << 8 | log.temperature[0],
	    .temp_warn            = (log.critical_warning & NVME_SMART_CRIT_TEMPERATURE) != 0,
	    .avail_spare_warn     = (log.critical_warning & NVME_SMART_CRIT_SPARE) != 0,
	    .dev_reliability_warn = (log.critical_warning & NVME_SMART_CRIT_DEGRADED) != 0,
	    .read_only_warn       = (log.critical_warning & NVME_SMART_CRIT_MEDIA) != 0,
	    .volatile_mem_warn    = (log.critical_warning & NVME_SMART_CRIT_VOLATILE_MEMORY) != 0,
	    .link_max_speed       = link_speed(env, d, "max_link_speed"),
	    .link_max_width       = link_width(env, d, "max_link_width"),
	    .link_neg_speed       = link_speed(env, d, "current_link_speed"),
	    .link_neg_width       = link_width(env, d, "current_link_width"),
	};
	ret->health = h;
	return 0;
}

static int
describe_namespaces(const struct dev_session *c, struct pbin_nvme_ctrlr *ret)
{
	_cleanup_(freep) struct nvme_ns_list *list = calloc(1, sizeof(*list));
	_cleanup_(freep) struct nvme_id_ns   *ns   = calloc(1, sizeof(*ns));
	int                                   r    = 0;

	if (list == NULL || ns == NULL)
		return -ENOMEM;
	if (dev_list_namespaces(c, list) != 0)
		return -EIO;
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(list->ns) && list->ns[i] != 0; i++) {
		struct pbin_nvme_namespace n = {.id = le32toh(list->ns[i])};

		if (dev_identify(c, NVME_IDENTIFY_CNS_NS, (uint32_t)n.id, ns) != 0)
			return -EIO;
		n.size = (int64_t)dev_namespace_bytes(ns);
		r      = vec_push(&ret->namespaces, n);
	}
	return r;
}

static int
describe_identity(const struct dev_drive *d, const struct dev_session *c,
		  const struct nvme_id_ctrl *id, struct pbin_nvme_ctrlr *ret)
{
	int r = copy_padded(id->mn, sizeof(id->mn), &ret->model);

	if (r == 0)
		r = copy_padded(id->sn, sizeof(id->sn), &ret->serial);
	if (r == 0)
		r = copy_padded(id->fr, sizeof(id->fr), &ret->fw_rev);
	if (r < 0)
		return r;
	ret->socket_id = d->numa_node;
	ret->pci_addr  = strdup(d->text);
	ret->vendor_id = str_format("0x%04x", le16toh(id->vid));
	ret->pci_type  = strdup(d->addr.behind_vmd ? "vmd" : "pci");
	ret->dev_state = strdup("NORMAL");
	ret->led_state = strdup(c->user ? c->user->led(c->ctrl) : "NA");
	return ret->pci_addr && ret->vendor_id && ret->pci_type && ret->dev_state && ret->led_state
		   ? 0
		   : -ENOMEM;
}

int
dev_drive_describe(const struct dev_env *env, struct dev_job *j, struct pbin_nvme_ctrlr *ret)
{
	_cleanup_(freep) struct nvme_id_ctrl *id = calloc(1, sizeof(*id));
	const struct dev_drive               *d  = j->drive;
	const struct dev_session             *c  = &j->session;
	int                                   r;

	if (id == NULL)
		return -ENOMEM;
	r = dev_identify(c, NVME_IDENTIFY_CNS_CTRL, 0, id);
	if (r != 0)
		return fault_plain(&j->fault, -EIO, "drive %s does not identify itself: %s", d->text,
				   dev_result_text(r));
	r = describe_identity(d, c, id, ret);
	if (r == 0)
		r = describe_namespaces(c, ret);
	if (r == 0)
		r = describe_health(env, d, c, ret);
	if (ret->health != NULL && le16toh(id->vid) == VENDOR_INTEL)
		dev_intel_smart_read(c, ret->health);
	if (r == -EIO)
		r = fault_plain(&j->fault, r, "drive %s does not tell its namespaces", d->text);
	return r;
}

int
dev_drive_describe_failure(const struct dev_drive *d, const struct fault *why,
			   struct pbin_nvme_ctrlr *ret)
{
	pbin_fini(&PBIN_NVME_CTRLR, ret);
	ret->socket_id = d->numa_node;
	ret->pci_addr  = strdup(d->text);
	ret->pci_type  = strdup(d->addr.behind_vmd ? "vmd" : "pci");
	ret->dev_state = strdup("UNKNOWN");
	ret->led_state = strdup("NA");
	ret->info = str_format("%s%s%s", why->description, why->resolution[0] ? "; " MARK_FIX : "",
			       why->resolution);
	return ret->pci_addr && ret->pci_type && ret->dev_state && ret->led_state && ret->info
		   ? 0
		   : -ENOMEM;
}

/* ---- waiting for block devices ---- */

struct awaited {
	const struct dev_env   *env;
	const struct dev_drive *drive;
};

static int
count_block(const struct dev_env *env, const char *block, void *count)
{
	char path[SYSFS_PATH_MAX];

	/* the device file exists before it can be opened */
	_cleanup_(closep) int fd =
	    open(dev_sysfs_path(env, path, "/dev/%s", block), O_RDONLY | O_CLOEXEC);

	*(size_t *)count += fd >= 0;
	return 0;
}

/* Also true for a broken drive, for which no block devices will come. */
static bool
has_all_blocks(void *arg)
{
	_cleanup_(dev_session_close) struct dev_session c    = DEV_SESSION_INIT;
	const struct awaited                           *a    = arg;
	struct nvme_ns_list                             list = {0};
	size_t                                          n    = 0;
	int r = dev_session_open(a->env, a->drive, &c, NULL);

	if (r == 0)
		r = dev_list_namespaces(&c, &list);
	if (r == 0)
		r = dev_drive_blocks(a->env, a->drive, count_block, &n);
	return r != 0 ? r != -EAGAIN : n >= ARRAY_SIZE(list.ns) || list.ns[n] == 0;
}

void
dev_drive_await_blocks(const struct dev_env *env, const struct dev_drive *d)
{
	(void)dev_sysfs_wait(has_all_blocks, &(struct awaited){env, d}, BLOCKS_WAIT_MS);
}

/* ---- selecting ---- */

static int
missing(const struct strbuf *names, size_t n, bool vmd, struct fault *f)
{
	const char *what = vmd ? "backing devices for VMDs" : n == 1 ? "NVMe SSD" : "NVMe SSDs";
	int r = fault_set(f, FAULT_BDEV_NOT_FOUND, "%s [%s] not found", what, strbuf_str(names));

	fault_resolve(f, "check %s [%s] that are specified in server config exist", what,
		      strbuf_str(names));
	return r;
}

/* Whether one of the addresses is the VMD's, or that of a drive behind it. */
static bool
names_vmd(char *const *addrs, size_t n, const struct pci_addr *vmd)
{
	for (size_t i = 0; i < n; i++) {
		struct pci_addr addr, owner;

		if (pci_addr_parse(addrs[i], &addr, NULL) == 0 &&
		    pci_addr_compare(pci_addr_vmd(&addr, &owner) ? &owner : &addr, vmd) == 0)
			return true;
	}
	return false;
}

/*
 * Drives behind a VMD vanish from the kernel's view when the VMD gets a driver for user space. SPDK
 * takes a VMD that it searches, so it gets only those of the request: the others may be an engine's.
 */
static int
add_behind_vmds(const struct dev_env *env, char *const *addrs, size_t n, dev_drives *all,
		struct fault *f)
{
	const struct dev_user_ops *user;
	struct pci_set             vmds = PCI_SET_INIT, ours = PCI_SET_INIT;
	int                        r = dev_vmds_read(env, &vmds);

	for (size_t i = 0; r == 0 && i < vmds.n; i++) {
		char text[PCI_ADDR_TEXT_MAX], driver[32];

		dev_driver_read(env, pci_addr_format(&vmds.v[i], text), driver, sizeof(driver));
		if (dev_is_user_driver(driver) && (n == 0 || names_vmd(addrs, n, &vmds.v[i])))
			r = pci_set_add(&ours, &vmds.v[i]);
	}
	if (r == 0 && ours.n > 0 && dev_has_user(env)) {
		r = dev_user(env, &user, f);
		if (r == 0)
			r = user->find(&ours, all, f);
	}
	pci_set_fini(&vmds);
	pci_set_fini(&ours);
	return r;
}

/* A module that cannot be loaded fails the request. It must not look like broken drives. */
static int
check_module(const struct dev_env *env, const dev_drives *drives, struct fault *f)
{
	vec_foreach (drives, d) {
		if (dev_is_user_driver(d->driver))
			return dev_module_check(env, f);
	}
	return 0;
}

static int
add_once(dev_drives *drives, const struct dev_drive *d)
{
	vec_foreach (drives, other) {
		if (pci_addr_compare(&other->addr, &d->addr) == 0)
			return 0;
	}
	return vec_push(drives, *d);
}

int
dev_drives_select(const struct dev_env *env, char *const *addrs, size_t n, dev_drives *ret,
		  struct fault *f)
{
	dev_drives    all = {0}, out = {0};
	struct strbuf names     = STRBUF_INIT;
	size_t        n_missing = 0;
	bool          vmd       = false;
	int           r         = dev_drives_read(env, &all);

	if (r == 0)
		r = add_behind_vmds(env, addrs, n, &all, f);
	vec_foreach (&all, d) {
		if (r == 0 && n == 0 && dev_drive_is_reachable(env, d))
			r = add_once(&out, d);
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		bool            found = false;
		struct pci_addr want, owner;

		if (pci_addr_parse(addrs[i], &want, NULL) < 0) {
			r = fault_set(f, FAULT_BDEV_BAD_PCI_ADDRESS,
				      "request contains invalid NVMe PCI address \"%s\"", addrs[i]);
			break;
		}
		vec_foreach (&all, d) { /* a VMD's address stands for all drives behind it */
			if (r == 0 && (pci_addr_compare(&d->addr, &want) == 0 ||
				       (pci_addr_vmd(&d->addr, &owner) &&
					pci_addr_compare(&owner, &want) == 0))) {
				found = true;
				r     = add_once(&out, d);
			}
		}
		vmd = vmd || want.behind_vmd;
		if (!found)
			strbuf_addf(&names, "%s%s", n_missing++ > 0 ? " " : "", addrs[i]);
	}
	if (r == 0 && n_missing > 0)
		r = missing(&names, n_missing, vmd, f);
	if (r == 0)
		r = check_module(env, n == 0 ? &all : &out, f);
	strbuf_fini(&names);
	vec_fini(&all);
	if (r < 0)
		vec_fini(&out);
	*ret = out;
	return r;
}

/* ---- scan ---- */

/* How many drives the request names. Files and block devices that take a drive's place choose none: upstream's server
 * sends those of its configuration, which may not exist yet. */
static size_t
count_named(const struct pbin_bdev_scan_req *req)
{
	return req->devices.n > 0 && req->devices.v[0][0] == '/' ? 0 : req->devices.n;
}

static int
scan_check_format(const struct dev_batch *b, size_t index, void *arg)
{
	struct dev_job *j = &b->jobs[index];

	return dev_drive_check_format(b->env, j->drive, &j->fault);
}

static int
scan_describe(const struct dev_batch *b, size_t index, void *arg)
{
	struct pbin_bdev_scan_resp *resp = arg;

	return dev_drive_describe(b->env, &b->jobs[index], &resp->ctrlrs.v[index]);
}

/* The error of the first drive that has one. */
static int
first_error(const struct dev_batch *b, struct fault *f)
{
	for (size_t i = 0; i < b->n; i++) {
		if (b->jobs[i].err < 0 && f != NULL)
			*f = b->jobs[i].fault;
		if (b->jobs[i].err < 0)
			return b->jobs[i].err;
	}
	return 0;
}

/* Drops the drives that other processes have, unless they were named, and marks those that failed. */
static int
scan_sort_out(const struct dev_batch *b, bool are_named, struct pbin_bdev_scan_resp *resp)
{
	size_t n = 0;
	int    r = 0;

	for (size_t i = 0; i < b->n; i++) {
		const struct dev_job   *j = &b->jobs[i];
		struct pbin_nvme_ctrlr *c = &resp->ctrlrs.v[i];

		if (j->err == -EBUSY && !are_named) {
			log_debug("drive %s is left out: another process has it", j->drive->text);
			pbin_fini(&PBIN_NVME_CTRLR, c);
			continue;
		}
		if (r == 0 && j->err < 0)
			r = j->fault.set ? dev_drive_describe_failure(j->drive, &j->fault, c) : j->err;
		resp->ctrlrs.v[n++] = *c;
	}
	resp->ctrlrs.n = n;
	return r;
}

int
dev_nvme_scan(const struct dev_env *env, const struct pbin_bdev_scan_req *req,
	      struct pbin_bdev_scan_resp *resp, struct fault *f)
{
	size_t           named = count_named(req);
	struct dev_batch batch = {0};
	dev_drives       drives;
	int              r = dev_drives_select(env, req->devices.v, named, &drives, f);

	if (r == 0 && req->for_format && named > 0)
		r = dev_module_check(env, f);
	if (r == 0)
		r = vec_reserve(&resp->ctrlrs, drives.n) ?: dev_batch_init(&batch, env, &drives);
	if (r == 0 && req->for_format) {
		dev_batch_run(&batch, "checking", scan_check_format, NULL);
		r = first_error(&batch, f);
	}
	if (r == 0) {
		while (resp->ctrlrs.n < batch.n) /* filled in place: what is half there is released */
			resp->ctrlrs.v[resp->ctrlrs.n++] = (struct pbin_nvme_ctrlr){0};
		dev_batch_open(&batch, DEV_ACCESS_READ);
		dev_batch_run(&batch, "reading", scan_describe, resp);
	}
	/* a request about one drive, or before a format, fails with that drive */
	if (r == 0 && (req->for_format || (named > 0 && drives.n == 1)))
		r = first_error(&batch, f);
	if (r == 0)
		r = scan_sort_out(&batch, named > 0, resp);
	dev_batch_fini(&batch);
	vec_fini(&drives);
	return r;
}
