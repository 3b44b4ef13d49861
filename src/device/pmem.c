/*
 * Modules, regions and namespaces of persistent memory through libndctl.
 *
 * A module's place is encoded in its handle by the firmware (ACPI NFIT device handle): DIMM, channel,
 * memory controller and socket, four bits each.
 */
#include "pmem.h"
#include "smbios.h"

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "common/uuid.h"

#define HEALTH_BAD (ND_SMART_CRITICAL_HEALTH | ND_SMART_FATAL_HEALTH)

#define INTEL_UID "8089-" /* JEDEC's number of the maker comes first */

/* ---- regions ---- */

bool
dev_pmem_is_managed(struct ndctl_dimm *d)
{
	const char *uid = ndctl_dimm_get_unique_id(d);

	return uid != NULL && str_starts(uid, INTEL_UID);
}

int
dev_pmem_module_socket(struct ndctl_dimm *d)
{
	return (int)(ndctl_dimm_get_handle(d) >> 12 & 0xf);
}

int
dev_pmem_region_socket(struct ndctl_region *r)
{
	struct ndctl_dimm *d = ndctl_region_get_first_dimm(r);

	/* with sub-NUMA clustering a socket has several nodes, so the modules decide */
	return d != NULL ? dev_pmem_module_socket(d) : MAX(ndctl_region_get_numa_node(r), 0);
}

bool
dev_pmem_region_wanted(struct ndctl_region *r, const struct pbin_opt_int *socket)
{
	return ndctl_region_get_type(r) == ND_DEVICE_REGION_PMEM &&
	       (!socket->set || socket->value == dev_pmem_region_socket(r));
}

static unsigned
count_modules_on(struct ndctl_region *r)
{
	struct ndctl_dimm *d;
	unsigned           n = 0;

	ndctl_dimm_foreach(ndctl_region_get_bus(r), d)
	{
		n += dev_pmem_module_socket(d) == dev_pmem_region_socket(r);
	}
	return n;
}

static const char *
module_health(struct ndctl_dimm *d)
{
	struct ndctl_cmd *cmd    = ndctl_dimm_cmd_new_smart(d);
	unsigned          health = 0;
	bool              known  = cmd != NULL && ndctl_cmd_submit(cmd) >= 0 &&
		     (ndctl_cmd_smart_get_flags(cmd) & ND_SMART_HEALTH_VALID) != 0;

	if (known)
		health = ndctl_cmd_smart_get_health(cmd);
	if (cmd != NULL)
		ndctl_cmd_unref(cmd);
	if (!known)
		return "Unknown";
	if ((health & HEALTH_BAD) != 0)
		return "Unhealthy";
	return (health & ND_SMART_NON_CRITICAL_HEALTH) != 0 ? "Noncritical" : "Healthy";
}

bool
dev_pmem_is_unhealthy(struct ndctl_dimm *d)
{
	return str_eq(module_health(d), "Unhealthy");
}

void
dev_pmem_region_describe(struct ndctl_region *r, struct pmem_region *ret)
{
	struct ndctl_dimm *d;
	unsigned           ways = ndctl_region_get_mappings(r);

	*ret = (struct pmem_region){
	    .socket     = dev_pmem_region_socket(r),
	    .size       = ndctl_region_get_size(r),
	    .available  = ndctl_region_get_available_size(r),
	    .align      = ndctl_region_get_align(r) == ULONG_MAX ? 0 : ndctl_region_get_align(r),
	    .ways       = ways,
	    .healthy    = true,
	    .persistent = ndctl_region_get_type(r) == ND_DEVICE_REGION_PMEM,
	};
	(void)snprintf(ret->name, sizeof(ret->name), "%s", ndctl_region_get_devname(r)); /* short */
	/* one module of several by itself means that they are not interleaved, unless they are virtual */
	ret->interleaved = ways != 1 || count_modules_on(r) <= 1;
	ndctl_dimm_foreach_in_region(r, d)
	{
		ret->healthy = ret->healthy && !dev_pmem_is_unhealthy(d);
		if (!dev_pmem_is_managed(d))
			ret->interleaved = true;
	}
}

/* ---- modules ---- */

/* The parts of all regions that a module holds, else the size that the firmware gives. 0: unknown. */
static uint64_t
module_capacity(const struct dev_env *env, struct ndctl_bus *bus, struct ndctl_dimm *d)
{
	struct ndctl_region  *r;
	struct ndctl_mapping *m;
	uint64_t              bytes = 0;

	ndctl_region_foreach(bus, r)
	{
		ndctl_mapping_foreach(r, m)
		{
			if (ndctl_mapping_get_dimm(m) == d)
				bytes += ndctl_mapping_get_length(m);
		}
	}
	return bytes > 0 ? bytes : dev_smbios_size(env, ndctl_dimm_get_phys_id(d));
}

static int
add_module(const struct dev_env *env, struct ndctl_bus *bus, struct ndctl_dimm *d,
	   struct pbin_scm_scan_resp *resp)
{
	unsigned                handle = ndctl_dimm_get_handle(d);
	const char             *uid    = ndctl_dimm_get_unique_id(d);
	struct pbin_scm_module *m;
	int                     r = vec_reserve(&resp->modules, resp->modules.n + 1);

	if (r < 0)
		return r;
	m  = &resp->modules.v[resp->modules.n++];
	*m = (struct pbin_scm_module){
	    .channel_position  = handle & 0xf,
	    .channel_id        = handle >> 4 & 0xf,
	    .controller_id     = handle >> 8 & 0xf,
	    .socket_id         = handle >> 12 & 0xf,
	    .physical_id       = ndctl_dimm_get_phys_id(d),
	    .capacity          = (int64_t)module_capacity(env, bus, d),
	    .uid               = strdup(uid ? uid : ndctl_dimm_get_devname(d)),
	    .part_number       = dev_smbios_part_number(env, ndctl_dimm_get_phys_id(d)),
	    .firmware_revision = dev_pmem_firmware_revision(d),
	    .health_state      = strdup(module_health(d)),
	};
	return m->uid && m->part_number && m->firmware_revision && m->health_state ? 0 : -ENOMEM;
}

static int
read_modules(const struct dev_env *env, struct ndctl_ctx *ctx, const struct pbin_opt_int *socket,
	     struct pbin_scm_scan_resp *resp)
{
	struct ndctl_bus  *bus;
	struct ndctl_dimm *d;
	int                r = 0;

	ndctl_bus_foreach(ctx, bus)
	{
		ndctl_dimm_foreach(bus, d)
		{
			if (r == 0 && (!socket->set ||
				       socket->value == (ndctl_dimm_get_handle(d) >> 12 & 0xf)))
				r = add_module(env, bus, d, resp);
		}
	}
	return r;
}

/* ---- namespaces ---- */

static int
add_namespace(struct ndctl_namespace *ns, struct pbin_scm_scan_resp *resp)
{
	struct ndctl_pfn *pfn = ndctl_namespace_get_pfn(ns);
	const char       *dev =
            pfn ? ndctl_pfn_get_block_device(pfn) : ndctl_namespace_get_block_device(ns);
	char                       uuid[UUID_TEXT_LEN + 1];
	uuid_t                     id;
	struct pbin_scm_namespace *n;
	int                        r = vec_reserve(&resp->namespaces, resp->namespaces.n + 1);

	if (r < 0)
		return r;
	if (pfn != NULL)
		ndctl_pfn_get_uuid(pfn, id);
	else
		ndctl_namespace_get_uuid(ns, id);
	uuid_unparse_lower(id, uuid);
	n  = &resp->namespaces.v[resp->namespaces.n++];
	*n = (struct pbin_scm_namespace){
	    .uuid      = strdup(uuid),
	    .blockdev  = strdup(dev ? dev : ""),
	    .name      = strdup(ndctl_namespace_get_devname(ns)),
	    .numa_node = MAX(ndctl_namespace_get_numa_node(ns), 0),
	    .size      = (int64_t)(pfn ? ndctl_pfn_get_size(pfn) : ndctl_namespace_get_size(ns)),
	};
	return n->uuid && n->blockdev && n->name ? 0 : -ENOMEM;
}

int
dev_pmem_namespaces_read(struct ndctl_region *region, struct pbin_scm_scan_resp *resp)
{
	struct ndctl_namespace *ns;
	int                     r = 0;

	ndctl_namespace_foreach(region, ns)
	{
		if (r == 0 && ndctl_namespace_is_active(ns))
			r = add_namespace(ns, resp);
	}
	return r;
}

static int
read_namespaces(struct ndctl_ctx *ctx, const struct pbin_opt_int *socket,
		struct pbin_scm_scan_resp *resp)
{
	struct ndctl_bus    *bus;
	struct ndctl_region *region;
	int                  r = 0;

	ndctl_bus_foreach(ctx, bus)
	{
		ndctl_region_foreach(bus, region)
		{
			if (r == 0 && dev_pmem_region_wanted(region, socket))
				r = dev_pmem_namespaces_read(region, resp);
		}
	}
	return r;
}

int
dev_pmem_scan(const struct dev_env *env, const struct pbin_scm_scan_req *req,
	      struct pbin_scm_scan_resp *resp, struct fault *f)
{
	struct ndctl_ctx *ctx;
	int               r = ndctl_new(&ctx);

	if (r < 0)
		return fault_plain(f, r, "cannot look for persistent memory: %s", strerror(-r));
	r = read_modules(env, ctx, &req->socket_id, resp);
	if (r == 0 && resp->modules.n > 0)
		r = read_namespaces(ctx, &req->socket_id, resp);
	ndctl_unref(ctx);
	return r;
}
