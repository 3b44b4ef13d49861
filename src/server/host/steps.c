/* A new check of the host belongs into the table here, so that `config check` has it too. */
#include "server/host/steps.h"

#include <string.h>

#include "hw/net_device.h"
#include "server/host/preflight.h"

typedef int (*step_fn)(struct srv_host *host, struct fault *f);

static int
fix_provider(struct srv_host *host, struct fault *f)
{
	int r = cfg_server_fix_provider(host->cfg);

	return r == -EINVAL ? fault_plain(f, r, "provider not set") : r;
}

static int
check_fabric(struct srv_host *host, struct fault *f)
{
	return srv_check_fabric(host->cfg, &host->ifs, f);
}

int
srv_check_rdma_device(const struct cfg_engine *e, size_t index, const struct hw_netif *nif,
		      struct fault *f)
{
	const char *provider = e->fabric.provider ?: "";

	if (!str_starts(provider, "ofi+verbs") || cfg_env_get(&e->env_vars, "D_DOMAIN") != NULL ||
	    hw_net_has_device(NULL, provider, nif->name))
		return 0;
	(void)fault_plain(f, -ENODEV,
			  "engine %zu: fabric interface \"%s\" has no RDMA device for %s", index,
			  nif->name, provider);
	fault_resolve(
	    f, "set a fabric_iface and provider that this lists: " CMD("daos_server network scan"));
	return -ENODEV;
}

static int
check_endpoint(const struct cfg_engine *e, size_t index, const struct hw_netif *nif,
	       struct fault *f)
{
	const char *provider = e->fabric.provider;
	int         r        = srv_check_rdma_device(e, index, nif, f);

	if (r < 0)
		return r;
	if (nif->n_addrs > 0 ||
	    !(str_starts(provider, "ofi+verbs") || str_starts(provider, "ofi+tcp")))
		return 0;
	(void)fault_plain(f, -EADDRNOTAVAIL,
			  "engine %zu: fabric interface \"%s\" has no IPv4 address", index,
			  nif->name);
	fault_resolve(f, "give the interface an address, or set another fabric_iface");
	return -EADDRNOTAVAIL;
}

/* Must run before the configuration is completed, which sets D_DOMAIN. */
static int
check_endpoints(struct srv_host *host, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < host->cfg->n_engines; i++) {
		const struct cfg_engine *e    = &host->cfg->engines[i];
		const char              *name = e->fabric.fabric_iface;
		const struct hw_netif   *nif =
                    str_empty(name) ? NULL : hw_netifs_find(&host->ifs, name);

		if (nif != NULL && nif->up && !str_empty(e->fabric.provider))
			r = check_endpoint(e, i, nif, f);
	}
	return r;
}

static int
complete_config(struct srv_host *host, struct fault *f)
{
	return srv_prepare_config(host->cfg, &host->ifs, false, f);
}

static int
complete_checked_config(struct srv_host *host, struct fault *f)
{
	return srv_prepare_config(host->cfg, &host->ifs, true, f);
}

static int
check_devices(struct srv_host *host, struct fault *f)
{
	return srv_check_devices(host->cfg, f);
}

static int
find_fault_domain(struct srv_host *host, struct fault *f)
{
	if (gethostname(host->hostname, sizeof(host->hostname) - 1) < 0)
		return fault_plain(f, -errno, "cannot get the host's name: %s", strerror(errno));
	(void)marks_defuse(host->hostname);
	return srv_prepare_fault_domain(host->cfg, host->hostname, &host->fault_domain, f);
}

static int
check_net_class(struct srv_host *host, struct fault *f)
{
	return srv_check_net_class(host->cfg, &host->ifs, f);
}

static int
find_addresses(struct srv_host *host, struct fault *f)
{
	return srv_net_init(&host->net, host->cfg, &host->ifs, f);
}

static const struct {
	step_fn start, check;
} steps[] = {
    {fix_provider, fix_provider},
    {check_fabric, check_fabric},
    {NULL, check_endpoints}, /* at a start, the engine waits for the address */
    {complete_config, complete_checked_config},
    {check_devices, NULL}, /* srv_check_hardware() lists every such setting */
    {find_fault_domain, find_fault_domain},
    {check_net_class, check_net_class},
    {find_addresses, find_addresses},
};

int
srv_host_prepare(struct srv_host *host, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(steps); i++)
		r = steps[i].start != NULL ? steps[i].start(host, f) : 0;
	return r;
}

int
srv_host_check(struct cfg_server *cfg, void (*report)(const struct fault *f, void *arg), void *arg)
{
	struct srv_host host = {.cfg = cfg};
	int             r    = hw_netifs_read(NULL, &host.ifs);

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(steps); i++) {
		struct fault f   = FAULT_INIT;
		int          err = steps[i].check != NULL ? steps[i].check(&host, &f) : 0;

		if (err < 0 && f.set)
			report(&f, arg);
		else
			r = err;
	}
	srv_net_fini(&host.net);
	hw_netifs_fini(&host.ifs);
	free(host.fault_domain);
	return r;
}
