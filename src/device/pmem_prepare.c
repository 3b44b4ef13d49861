/*
 * Making and removing regions and namespaces (storage.md §3.1). Namespaces are libndctl's work;
 * regions of Intel's modules are made by their firmware at the next boot, which the program ipmctl
 * asks for. Modules of others, such as those of a virtual machine, come with fixed regions.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "claim.h"
#include "common/advice.h"
#include "common/str.h"
#include "common/uuid.h"
#include "ipmctl.h"
#include "pmem.h"
#include "sysfs.h"

#define ALIGN       (2 * MIB)
#define SOCKETS_MAX 16 /* a handle has four bits for it */

struct work {
	const struct dev_env              *env;
	const struct pbin_scm_prepare_req *req;
	struct pbin_scm_prepare_resp      *resp;
	struct ndctl_ctx                  *ctx;
	pmem_regions                       regions;
	bool                               managed; /* modules whose regions ipmctl makes */
	size_t                             n_modules;
	struct dev_claim                   claim; /* the namespaces that a reset removes */
};

/* A region without modules is emulated, or is a second view of the memory of another region. */
static bool
is_selected(const struct work *w, struct ndctl_region *region)
{
	return ndctl_region_get_mappings(region) > 0 &&
	       dev_pmem_region_wanted(region, &w->req->socket_id);
}

/* ---- namespaces ---- */

static int
remove_namespace(struct ndctl_namespace *ns)
{
	int r = ndctl_namespace_disable_safe(ns);

	if (r != 0 || ndctl_namespace_get_type(ns) != ND_DEVICE_NAMESPACE_PMEM)
		return r;
	/* else the next namespace at this place would be what this one was */
	(void)ndctl_namespace_set_enforce_mode(ns, NDCTL_NS_MODE_RAW);
	return ndctl_namespace_delete(ns);
}

/* A new namespace shows what was in this memory before. */
static int
wipe(struct ndctl_pfn *pfn)
{
	_cleanup_(closep) int fd = -EBADF;
	int r = blk_claim(NULL, ndctl_pfn_get_block_device(pfn), BLK_PROTECT_NOTHING, O_RDWR, &fd,
			  NULL);

	return r < 0 ? r : blk_zero_ends(fd);
}

/* The first place when it is free: a namespace made anew has the name that it will have after a boot. */
static struct ndctl_namespace *
free_namespace(struct ndctl_region *region)
{
	struct ndctl_namespace *ns;

	ndctl_namespace_foreach(region, ns)
	{
		if (ndctl_namespace_get_id(ns) == 0 && ndctl_namespace_get_size(ns) == 0 &&
		    !ndctl_namespace_is_active(ns))
			return ns;
	}
	return ndctl_region_get_namespace_seed(region);
}

int
dev_pmem_namespace_create(struct ndctl_region *region, uint64_t size_bytes)
{
	struct ndctl_namespace *ns  = free_namespace(region);
	struct ndctl_pfn       *pfn = ndctl_region_get_pfn_seed(region);
	uuid_t                  id;
	int                     r;

	if (ns == NULL || pfn == NULL)
		return -ENODEV;
	uuid_generate(id);
	r = ndctl_namespace_set_uuid(ns, id);
	if (r == 0)
		r = ndctl_namespace_set_size(ns, size_bytes);
	if (r == 0)
		r = ndctl_namespace_set_enforce_mode(ns, NDCTL_NS_MODE_FSDAX);
	uuid_generate(id);
	if (r == 0)
		r = ndctl_pfn_set_uuid(pfn, id);
	if (r == 0)
		r = ndctl_pfn_set_location(pfn, NDCTL_PFN_LOC_PMEM);
	if (r == 0 && ndctl_pfn_has_align(pfn))
		r = ndctl_pfn_set_align(pfn, ALIGN);
	if (r == 0)
		r = ndctl_pfn_set_namespace(pfn, ns);
	if (r == 0)
		r = ndctl_pfn_enable(pfn);
	if (r == 0) {
		r = wipe(pfn);
		if (r < 0) /* the next prepare would accept it with its old contents */
			(void)remove_namespace(ns);
		return r;
	}
	/* the seed takes part in the next try again; r is the error that matters */
	(void)ndctl_pfn_set_namespace(pfn, NULL);
	(void)ndctl_namespace_delete(ns);
	return r;
}

/*
 * Modules whose label area was never used give a region one namespace that cannot be removed. With
 * labels written, the region is free. Modules without a label area stay as they are.
 */
static int
write_labels(struct ndctl_region *region)
{
	struct ndctl_dimm *d;
	int                r;

	if (ndctl_region_get_nstype(region) != ND_DEVICE_NAMESPACE_IO)
		return 0;
	ndctl_dimm_foreach_in_region(region, d)
	{
		if (!ndctl_dimm_is_cmd_supported(d, ND_CMD_SET_CONFIG_DATA))
			return 0;
	}
	r = ndctl_region_disable_invalidate(region);
	ndctl_dimm_foreach_in_region(region, d)
	{
		struct ndctl_cmd *index = r == 0 ? ndctl_dimm_read_label_index(d) : NULL;

		if (r == 0 &&
		    (index == NULL || ndctl_dimm_init_labels(d, NDCTL_NS_VERSION_1_2) < 0))
			r = -EIO;
		if (r == 0)
			r = ndctl_dimm_disable(d);
		if (r == 0)
			r = ndctl_dimm_enable(d);
		if (index != NULL)
			ndctl_cmd_unref(index);
	}
	return ndctl_region_enable(region) < 0 && r == 0 ? -EIO : r;
}

int
dev_pmem_namespaces_remove(struct ndctl_region *region)
{
	struct ndctl_namespace *ns, *next;
	int                     r = 0;

	ndctl_namespace_foreach_safe(region, ns, next)
	{
		if (ndctl_namespace_get_size(ns) == 0)
			continue; /* the seed */
		r = remove_namespace(ns);
		if (r != 0)
			return r;
	}
	return write_labels(region);
}

static int
each_region(const struct work *w, int (*fn)(struct ndctl_region *, unsigned), struct fault *f)
{
	struct ndctl_bus    *bus;
	struct ndctl_region *region;

	ndctl_bus_foreach(w->ctx, bus)
	{
		ndctl_region_foreach(bus, region)
		{
			int r;

			if (!is_selected(w, region))
				continue;
			r = fn(region, (unsigned)w->req->namespaces_per_socket);
			if (r != 0)
				return fault_plain(f, r < 0 ? r : -EIO, "%s: %s",
						   ndctl_region_get_devname(region),
						   strerror(r < 0 ? -r : EIO));
		}
	}
	return 0;
}

static int
fill_region(struct ndctl_region *region, unsigned count)
{
	struct pmem_region about;
	uint64_t           size;
	int                r = 0;

	dev_pmem_region_describe(region, &about);
	size = dev_pmem_namespace_size(&about, count);
	for (unsigned i = 0; size > 0 && r == 0 && i < count; i++)
		r = dev_pmem_namespace_create(region, size);
	return r;
}

static int
clear_region(struct ndctl_region *region, unsigned count)
{
	return dev_pmem_namespaces_remove(region);
}

/* NULL for a namespace that is disabled or in devdax mode. */
static const char *
block_device(struct ndctl_namespace *ns)
{
	struct ndctl_pfn *pfn  = ndctl_namespace_get_pfn(ns);
	struct ndctl_btt *btt  = ndctl_namespace_get_btt(ns);
	const char       *name = pfn   ? ndctl_pfn_get_block_device(pfn)
				 : btt ? ndctl_btt_get_block_device(btt)
				       : ndctl_namespace_get_block_device(ns);

	return str_empty(name) ? NULL : name;
}

static int
claim_namespace(struct work *w, struct ndctl_namespace *ns, struct fault *f)
{
	struct ndctl_dax *dax  = ndctl_namespace_get_dax(ns);
	const char       *name = dax ? ndctl_dax_get_devname(dax) : block_device(ns);

	if (name == NULL)
		return blk_use_unknown(ndctl_namespace_get_devname(ns), "its block device", -ENODEV,
				       f);
	if (dax == NULL)
		return dev_claim_block(w->env, name, BLK_PROTECT_NOTHING, &w->claim, f);
	return dev_check_dax(w->env, name, f);
}

static int
disable_namespace(struct work *w, struct ndctl_namespace *ns, struct fault *f)
{
	/* libndctl's own check of a block device would collide with our claim */
	int r = ndctl_namespace_get_dax(ns) ? ndctl_namespace_disable_safe(ns)
					    : ndctl_namespace_disable_invalidate(ns);

	return r < 0 ? fault_plain(f, r, "cannot disable %s: %s", ndctl_namespace_get_devname(ns),
				   strerror(-r))
		     : 0;
}

static int
each_active_namespace(struct work *w,
		      int (*fn)(struct work *, struct ndctl_namespace *, struct fault *),
		      struct fault *f)
{
	struct ndctl_bus       *bus;
	struct ndctl_region    *region;
	struct ndctl_namespace *ns;
	int                     r = 0;

	ndctl_bus_foreach(w->ctx, bus)
	{
		ndctl_region_foreach(bus, region)
		{
			if (!is_selected(w, region))
				continue;
			ndctl_namespace_foreach(region, ns)
			{
				if (r == 0 && ndctl_namespace_is_active(ns))
					r = fn(w, ns, f);
			}
		}
	}
	return r;
}

/* ---- the two requests ---- */

static int
read_state(struct work *w)
{
	struct ndctl_bus    *bus;
	struct ndctl_region *region;
	struct ndctl_dimm   *d;
	int                  r = 0;

	w->regions.n = 0;
	w->n_modules = 0;
	ndctl_bus_foreach(w->ctx,
			  bus){ndctl_dimm_foreach(bus, d){w->managed |= dev_pmem_is_managed(d);
	w->n_modules++;
}
ndctl_region_foreach(bus, region)
{
	struct pmem_region one;

	if (r < 0 || !is_selected(w, region))
		continue;
	dev_pmem_region_describe(region, &one);
	r = vec_push(&w->regions, one);
}
}
*w->resp->socket = dev_pmem_state(w->regions.v, w->regions.n);
if (w->n_modules == 0)
	w->resp->socket->state = PBIN_SCM_NO_MODULES;
return r;
}

static bool
lacks_region(const struct work *w, int socket)
{
	vec_foreach (&w->regions, region) {
		if (region->socket == socket)
			return false;
	}
	return !w->req->socket_id.set || w->req->socket_id.value == socket;
}

/* A module of a socket that is selected and has no region, or NULL. `filter` may be NULL. */
static struct ndctl_dimm *
find_without_region(const struct work *w, int socket, bool (*filter)(struct ndctl_dimm *))
{
	struct ndctl_bus  *bus;
	struct ndctl_dimm *d;

	ndctl_bus_foreach(w->ctx, bus)
	{
		ndctl_dimm_foreach(bus, d)
		{
			if (socket == dev_pmem_module_socket(d) && lacks_region(w, socket) &&
			    (filter == NULL || filter(d)))
				return d;
		}
	}
	return NULL;
}

static bool
is_unmapped(struct ndctl_dimm *d)
{
	return ndctl_dimm_failed_map(d) != 0;
}

/*
 * Finds a module of a socket whose region the firmware has failed to map; *ret is NULL if there is none.
 * The flag alone does not tell, because modules that never had a region have it too. Before regions are
 * requested, modules without the flag are checked as well.
 */
static int
find_lost_region(const struct work *w, struct ndctl_dimm **ret, struct fault *f)
{
	*ret = NULL;
	for (int socket = 0; *ret == NULL && socket < SOCKETS_MAX; socket++) {
		struct ndctl_dimm *d = find_without_region(w, socket, is_unmapped);
		int                r;

		if (d != NULL)
			*ret = dev_pmem_is_managed(d)
				   ? find_without_region(w, socket, dev_pmem_is_unhealthy)
				   : d;
		else if (w->regions.n == 0)
			d = find_without_region(w, socket, dev_pmem_is_managed);
		if (d == NULL || *ret != NULL)
			continue;
		r = dev_ipmctl_has_region(w->env, socket, f);
		if (r < 0)
			return r;
		*ret = r > 0 ? d : NULL;
	}
	return 0;
}

/* A reset is the way out of a lost region, so it also goes on if ipmctl cannot tell. */
static bool
may_have_lost_region(const struct work *w)
{
	struct ndctl_dimm *d;

	for (int socket = 0; socket < SOCKETS_MAX; socket++)
		if (find_without_region(w, socket, is_unmapped) != NULL)
			return true;
	return find_lost_region(w, &d, NULL) < 0 || d != NULL;
}

static int
list_bare_sockets(const struct work *w)
{
	int r = 0;

	for (int socket = 0; r == 0 && socket < SOCKETS_MAX; socket++)
		if (find_without_region(w, socket, NULL) != NULL)
			r = vec_push(&w->resp->bare_sockets, socket);
	return r;
}

static int
refuse_unmapped(struct ndctl_dimm *d, struct fault *f)
{
	int socket = dev_pmem_module_socket(d);
	int r      = fault_set(f, FAULT_SCM_BAD_REGION,
			       "PMem region on socket %d is unhealthy: the firmware could not map module %s",
			       socket, ndctl_dimm_get_unique_id(d) ?: ndctl_dimm_get_devname(d));

	fault_advise(
	    f, ADVICE(INSPECT, .hosts = ADVICE_THIS_HOST),
	    "check the modules of socket %d: " CMD(
		"ipmctl show -dimm") "; then reboot. " MARK_FIX
				     "To prepare only another socket, give it with --socket",
	    socket);
	fault_advise(f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
		     "Only if their data may be lost, run " CMD_HARM(
			 ERASE_DEVICE, "daos_server scm reset --socket %d") " and reboot",
		     socket);
	return r;
}

static int
read_namespaces(const struct work *w, struct pbin_scm_scan_resp *found)
{
	struct ndctl_bus    *bus;
	struct ndctl_region *region;
	int                  r = 0;

	ndctl_bus_foreach(w->ctx, bus)
	{
		ndctl_region_foreach(bus, region)
		{
			if (r == 0 && is_selected(w, region))
				r = dev_pmem_namespaces_read(region, found);
		}
	}
	return r;
}

/* libndctl keeps what it read: after a change everything is read anew. */
static int
reread(struct work *w)
{
	int r;

	ndctl_unref(w->ctx);
	w->ctx = NULL;
	r      = ndctl_new(&w->ctx);
	return r < 0 ? r : read_state(w);
}

static int
reset(struct work *w, struct fault *f)
{
	struct pbin_scm_socket *socket = w->resp->socket;
	int                     r      = each_active_namespace(w, claim_namespace, f);

	/* The modules have a region that the kernel cannot see. Only a new goal removes it. */
	if (socket->state == PBIN_SCM_NO_REGIONS && may_have_lost_region(w))
		socket->state = PBIN_SCM_NOT_HEALTHY;
	if (r < 0)
		fault_wrap(f, "nothing was changed");
	if (r == 0 && w->managed)
		r = dev_ipmctl_goal(w->env, &w->req->socket_id, false, f);
	if (r == 0)
		r = each_active_namespace(w, disable_namespace, f);
	dev_claim_release(&w->claim);
	if (r < 0 || socket->state == PBIN_SCM_NO_REGIONS)
		return r;
	r = each_region(w, clear_region, f);
	if (r < 0)
		return r;
	if (!w->managed) /* fixed regions: they are empty now, and stay */
		return reread(w);
	w->resp->reboot_required = true;
	return dev_ipmctl_goal(w->env, &w->req->socket_id, true, f);
}

int
dev_pmem_check_dax(const struct dev_env *env, const struct pbin_scm_scan_resp *found,
		   struct fault *f)
{
	vec_foreach (&found->namespaces, n) {
		char path[SYSFS_PATH_MAX];
		int  r;

		(void)dev_sysfs_path(env, path, "/sys/class/block/%s/queue/dax", n->blockdev);
		if (dev_sysfs_read_i64(path, 10, 1) != 0) /* an old kernel does not tell */
			continue;
		r = fault_set(
		    f, FAULT_SCM_INVALID_P_MEM,
		    "PMem is in an invalid state: namespace %s (%s) cannot be mounted with "
		    "dax",
		    n->name, n->blockdev);
		fault_advise(
		    f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
		    "destroy all data on the PMem: " CMD_HARM(
			ERASE_DEVICE,
			"daos_server scm reset") "; then: " CMD_HARM(ERASE_DEVICE,
								     "daos_server scm prepare"));
		return r;
	}
	return 0;
}

static int
prepare(struct work *w, struct fault *f)
{
	struct pbin_scm_scan_resp found = {0};
	struct ndctl_dimm        *lost;
	int                       r = find_lost_region(w, &lost, f);

	if (r == 0)
		r = lost ? refuse_unmapped(lost, f) : dev_pmem_state_check(w->resp->socket, f);
	if (r == 0 && w->managed)
		r = dev_ipmctl_goal(w->env, &w->req->socket_id, false, f);
	if (r == 0 && w->resp->socket->state == PBIN_SCM_NO_REGIONS) {
		w->resp->reboot_required = true;
		return dev_ipmctl_goal(w->env, &w->req->socket_id, true, f);
	}
	if (r == 0 && w->resp->socket->state == PBIN_SCM_FREE_CAPACITY) {
		r = each_region(w, fill_region, f);
		if (r == 0)
			r = reread(w);
	}
	if (r == 0)
		r = list_bare_sockets(w) ?: read_namespaces(w, &found);
	if (r == 0)
		r = dev_pmem_check_dax(w->env, &found, f);
	w->resp->namespaces.v   = found.namespaces.v;
	w->resp->namespaces.n   = found.namespaces.n;
	w->resp->namespaces.cap = found.namespaces.cap;
	return r < 0 ? r
		     : dev_pmem_verify(w->resp->socket,
				       w->regions.n * (size_t)w->req->namespaces_per_socket,
				       w->resp->namespaces.n, f);
}

int
dev_pmem_prepare(const struct dev_env *env, const struct pbin_scm_prepare_req *req,
		 struct pbin_scm_prepare_resp *resp, struct fault *f)
{
	struct pbin_scm_prepare_req own = *req;
	struct work                 w   = {.env = env, .req = &own, .resp = resp};
	int                         r;

	own.namespaces_per_socket = MAX(own.namespaces_per_socket, 1);
	if (own.namespaces_per_socket > PMEM_NAMESPACES_MAX)
		return fault_plain(f, -EINVAL, "at most %d namespaces per socket can be made",
				   PMEM_NAMESPACES_MAX);
	resp->socket = calloc(1, sizeof(*resp->socket));
	if (resp->socket == NULL)
		return -ENOMEM;
	r = ndctl_new(&w.ctx);
	if (r < 0)
		return fault_plain(f, r, "cannot look for persistent memory: %s", strerror(-r));
	r = read_state(&w);
	if (r == 0 && w.managed)
		r = dev_ipmctl_check(env, f);
	if (r == 0 && w.n_modules > 0)
		r = req->reset ? reset(&w, f) : prepare(&w, f);
	if (w.ctx != NULL)
		ndctl_unref(w.ctx);
	vec_fini(&w.regions);
	return r;
}
