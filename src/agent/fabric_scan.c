/*
 * A scan waits for interfaces that are coming up and then runs daos_hwprobe. The interfaces of UCX
 * come from sysfs alone, so they need no such run.
 */
#include "agent/fabric_scan_private.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "agent/client_log_private.h"
#include "common/str.h"
#include "hw/net_device.h"

#define READY_POLL_MS 1000
#define READY_POLLS   10
#define RESCAN_MS     5000 /* the least time between two scans, unless caching is off */

struct agent_fabric {
	struct loop              *loop;
	const struct cfg_agent   *cfg;
	bool                      cached;
	struct agent_fabric_table table;

	char            *provider; /* that the table is for; NULL before the first scan */
	uint32_t         net_class;
	struct hw_fabric scan;
	struct hw_netifs netifs; /* when that scan began */
	int32_t          status; /* of the last scan */
	uint64_t         scanned_ms;
	bool             incomplete; /* another scan may find more */

	struct loop_timer   *poll;
	unsigned             polls;
	struct hw_probe     *probe;
	struct agent_waiters waiters;
};

/* Every interface that is up has a link-local address, also the bond below a VLAN. */
static bool
is_routable_ipv6(const struct sockaddr *address)
{
	struct sockaddr_in6 in6;

	if (address == NULL || address->sa_family != AF_INET6)
		return false;
	memcpy(&in6, address, sizeof(in6));
	return !IN6_IS_ADDR_LINKLOCAL(&in6.sin6_addr);
}

static bool
has_ipv6_address(const char *name)
{
	struct ifaddrs *list;
	bool            found = false;

	if (getifaddrs(&list) != 0)
		return false;
	for (const struct ifaddrs *a = list; a != NULL && !found; a = a->ifa_next)
		found = is_routable_ipv6(a->ifa_addr) && str_eq(a->ifa_name, name);
	freeifaddrs(list);
	return found;
}

/* The ioctl is many times cheaper than the list of all addresses. */
static bool
has_address(const char *name)
{
	_cleanup_(closep) int fd      = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq          request = {0};

	(void)snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	return (fd >= 0 && ioctl(fd, SIOCGIFADDR, &request) == 0) || has_ipv6_address(name);
}

static void
finish(struct agent_fabric *f, const struct hw_fabric *found, const char *failure)
{
	struct agent_fabric_table table = {0};
	struct hw_fabric          scan  = {0};

	if (failure == NULL &&
	    (hw_fabric_copy(found, &scan) < 0 ||
	     agent_fabric_table_from_scan(&table, f->cfg, found, f->provider, f->net_class) < 0))
		failure = "out of memory";
	if (failure != NULL)
		agent_client_log(AGENT_NO_USER, LOG_LEVEL_ERROR,
				 "cannot scan the fabric: %s; repair that, or list the interfaces "
				 "in fabric_ifaces",
				 failure);
	/* The round robin continues across scans. */
	for (size_t i = 0; i < MIN(table.nodes.n, f->table.nodes.n); i++)
		if (f->table.nodes.v[i].next < table.nodes.v[i].ifaces.n)
			table.nodes.v[i].next = f->table.nodes.v[i].next;
	table.last_fallback = f->table.last_fallback;
	agent_fabric_table_fini(&f->table);
	hw_fabric_fini(&f->scan);
	f->table      = table;
	f->scan       = scan;
	f->status     = failure != NULL ? AGENT_FAILURE : 0;
	f->incomplete = f->incomplete || failure != NULL;
	f->scanned_ms = loop_now_ms(f->loop);
	agent_waiters_wake(&f->waiters, f->status);
}

static void
probed(int error, const struct hw_fabric *found, const struct fault *fault, void *arg)
{
	struct agent_fabric *f = arg;

	f->probe = NULL;
	finish(f, found, error < 0 ? fault->description : NULL);
}

static void
scan_for_ucx(struct agent_fabric *f, const struct hw_netifs *netifs)
{
	_cleanup_(hw_fabric_fini) struct hw_fabric found = {0};
	bool complete = vec_reserve(&found.ifs, netifs->v.n + 1) == 0;

	for (size_t i = 0; complete && i < netifs->v.n; i++) {
		const struct hw_netif *netif = &netifs->v.v[i];
		struct hw_fabric_if    entry = {.numa_node = netif->numa_node,
						.net_class = netif->type};
		char                   domain[80];

		if (hw_net_is_alias(netif->name))
			continue; /* libdaos cannot use such a name */
		hw_net_domain(NULL, f->provider, netif->name, domain, sizeof(domain));
		if (str_eq(domain, netif->name) && !str_starts(f->provider, "ucx+tcp"))
			continue; /* no RDMA device is behind it */
		entry.provider             = strdup(f->provider);
		entry.domain               = strdup(domain);
		entry.netdev               = strdup(netif->name);
		found.ifs.v[found.ifs.n++] = entry;
		complete = entry.provider != NULL && entry.domain != NULL && entry.netdev != NULL;
	}
	finish(f, &found, complete ? NULL : "out of memory");
}

static void
scan_when_ready(struct loop_timer *timer, void *arg)
{
	struct agent_fabric *f     = arg;
	struct hw_probe_opts opts  = {.provider      = f->provider,
				      .any_layer     = true,
				      .with_loopback = true,
				      .cb            = probed,
				      .arg           = f};
	struct fault         fault = FAULT_INIT;

	hw_netifs_fini(&f->netifs);
	if (hw_netifs_read(NULL, &f->netifs) < 0) {
		finish(f, NULL, "/sys/class/net cannot be read");
		return;
	}
	f->incomplete = false;
	vec_foreach (&f->netifs.v, netif)
		f->incomplete = f->incomplete || (netif->type == f->net_class && netif->coming_up);
	/* Only the first scan waits: a port may stay in that state for good. */
	if (f->incomplete && f->polls++ < READY_POLLS)
		loop_timer_start(f->poll, READY_POLL_MS, 0);
	else if (str_starts(f->provider, "ucx+"))
		scan_for_ucx(f, &f->netifs);
	else if (hw_probe_start(f->loop, &opts, &f->probe, &fault) < 0)
		finish(f, NULL, fault.description);
}

static bool
is_scanning(const struct agent_fabric *f)
{
	return f->probe != NULL || loop_timer_active(f->poll);
}

void
agent_fabric_get(struct agent_fabric *f, const Mgmt__ClientNetHint *hint, struct agent_waiter *w)
{
	bool same = f->provider != NULL && str_eq(f->provider, hint->provider) &&
		    f->net_class == hint->net_dev_class;
	bool stale =
	    !f->cached || (f->incomplete && loop_now_ms(f->loop) - f->scanned_ms >= RESCAN_MS);

	if (f->cfg->fabric_ifaces.n > 0 || (same && !stale && !is_scanning(f))) {
		w->wake(w, f->status);
		return;
	}
	if (!same) {
		char *provider = strdup(hint->provider);

		if (provider == NULL) {
			w->wake(w, AGENT_FAILURE);
			return;
		}
		free(f->provider);
		f->provider  = provider;
		f->net_class = hint->net_dev_class;
		f->probe     = hw_probe_cancel(f->probe); /* it asks for the previous provider */
	}
	TAILQ_INSERT_TAIL(&f->waiters, w, link);
	agent_fabric_refresh(f);
}

void
agent_fabric_refresh(struct agent_fabric *f)
{
	if (f->provider != NULL && !is_scanning(f))
		loop_timer_start(f->poll, 0, 0);
}

const struct agent_fabric_table *
agent_fabric_table(const struct agent_fabric *f)
{
	return &f->table;
}

const struct agent_iface *
agent_fabric_pick(struct agent_fabric *f, uint32_t node)
{
	const struct agent_iface *iface = agent_fabric_table_pick(&f->table, node, has_address);

	f->incomplete = f->incomplete || iface == NULL;
	return iface;
}

bool
agent_fabric_lacks_provider(const struct agent_fabric *f, const char *name)
{
	const struct hw_netif *netif = hw_netifs_find(&f->netifs, name);

	/* The scan says nothing about an interface that was not usable at its time. */
	if (netif == NULL || !netif->up || netif->n_addrs == 0 || hw_net_is_alias(name) ||
	    str_starts(f->provider, "ucx+"))
		return false;
	return hw_fabric_find(&f->scan, f->provider, name) == NULL;
}

int
agent_fabric_new(struct loop *loop, const struct cfg_agent *cfg, bool cached,
		 struct agent_fabric **ret)
{
	struct agent_fabric *f = calloc(1, sizeof(*f));
	int                  r;

	if (f == NULL)
		return -ENOMEM;
	*f = (struct agent_fabric){.loop = loop, .cfg = cfg, .cached = cached};
	TAILQ_INIT(&f->waiters);
	r = loop_timer_new(loop, scan_when_ready, f, &f->poll);
	if (r == 0)
		r = agent_fabric_table_from_config(&f->table, cfg);
	if (r < 0)
		(void)agent_fabric_free(f);
	else
		*ret = f;
	return r;
}

struct agent_fabric *
agent_fabric_free(struct agent_fabric *f)
{
	if (f == NULL)
		return NULL;
	(void)hw_probe_cancel(f->probe);
	(void)loop_timer_free(f->poll);
	agent_waiters_wake(&f->waiters, AGENT_FAILURE);
	agent_fabric_table_fini(&f->table);
	hw_fabric_fini(&f->scan);
	hw_netifs_fini(&f->netifs);
	free(f->provider);
	free(f);
	return NULL;
}
