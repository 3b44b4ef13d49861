/*
 * A scan waits for interfaces that are coming up and then runs daos_hwprobe. The interfaces of UCX
 * come from sysfs alone, so they need no such run.
 * The table follows the state of the links without a scan. Only a link that it lacks causes one,
 * and clients do not wait for that while the table has an interface that is up.
 * The routes are read for the first client after a change of links, routes or the ranks' addresses.
 */
#include "agent/fabric_scan_private.h"

#include <string.h>

#include "agent/client_log_private.h"
#include "common/str.h"
#include "hw/net_device.h"

#define READY_POLL_MS 1000
#define READY_POLLS   10
#define RESCAN_MS     5000 /* the least time before an incomplete scan is repeated */
#define SETTLE_MS     250  /* links that come up together share a scan */

struct agent_fabric {
	struct loop              *loop;
	const struct cfg_agent   *cfg;
	bool                      cached;
	struct agent_fabric_table table;

	struct agent_link_watch *watch; /* if NULL, each client causes a reading of the links */
	struct agent_links       links;
	bool                     links_current;

	struct hw_ips          ranks;
	struct hw_link_indexes routed; /* the links that lead to them; empty if that is unknown */
	bool                   routed_current;

	char            *provider; /* that the table is for; NULL before the first scan */
	uint32_t         net_class;
	struct hw_fabric scan;
	struct hw_netifs netifs; /* when that scan began */
	int32_t          status; /* 0 once a scan for the provider has succeeded */
	uint64_t         scanned_ms;
	bool             incomplete; /* another scan may find more */

	struct loop_timer   *poll;
	unsigned             polls;
	struct hw_probe     *probe;
	struct hw_netifs     probe_netifs;   /* when the running scan began */
	bool                 probe_outdated; /* a link has come up since */
	bool                 awaited;        /* all clients wait for the running scan */
	struct agent_waiters waiters;
};

static void
forget_scan(struct agent_fabric *f)
{
	agent_fabric_table_fini(&f->table);
	hw_fabric_fini(&f->scan);
	hw_netifs_fini(&f->netifs);
	f->status = AGENT_FAILURE;
}

/* ---- routes ---- */

static void
set_ranks(struct agent_fabric *f, const struct hw_ips *ranks)
{
	size_t size = ranks->v.n * sizeof(ranks->v.v[0]);

	if (ranks->v.n == f->ranks.v.n &&
	    (size == 0 || memcmp(ranks->v.v, f->ranks.v.v, size) == 0))
		return;
	f->routed_current = false;
	f->ranks.v.n      = 0;
	vec_foreach (&ranks->v, ip)
		(void)vec_push(&f->ranks.v, *ip); /* the next client completes the list */
}

static void
read_routes(struct agent_fabric *f)
{
	int r;

	f->routed.v.n     = 0;
	f->routed_current = true;
	r                 = hw_routes_find_links(&f->ranks, &f->routed);
	if (r == 0)
		return;
	f->routed.v.n = 0;
	agent_client_log(AGENT_NO_USER, LOG_LEVEL_NOTICE,
			 "cannot read the routes (%s), so clients get all fabric interfaces",
			 strerror(-r));
}

static void
log_route(const struct agent_iface *iface)
{
	agent_client_log(
	    AGENT_NO_USER, LOG_LEVEL_NOTICE,
	    iface->lacks_route
		? "fabric interface %s gets no clients, because the routes to the ranks "
		  "use others; to use it anyway, list all in include_fabric_ifaces"
		: "fabric interface %s gets clients again",
	    iface->name);
}

/* Returns false if the routes lead to the ranks only through links that clients cannot get. */
static bool
apply_routes(struct agent_fabric *f)
{
	if (f->cfg->include_fabric_ifaces.n > 0)
		return true;
	if (!f->routed_current)
		read_routes(f);
	return agent_fabric_table_prefer(&f->table, &f->routed, log_route) || f->routed.v.n == 0;
}

/* ---- scans ---- */

/* So that a scan does not repeat the log's notices. */
static void
keep_route_verdicts(struct agent_fabric_table *table, const struct agent_fabric_table *previous)
{
	vec_foreach (&table->nodes, node) {
		vec_foreach (&node->ifaces, iface) {
			const struct agent_iface *old =
			    agent_fabric_table_find(previous, iface->name);

			iface->lacks_route = old != NULL && old->lacks_route;
		}
	}
}

/* Replaces the table. On failure (-ENOMEM) the previous one stays. */
static int
adopt(struct agent_fabric *f, const struct hw_fabric *found)
{
	struct agent_fabric_table table = {0};
	struct hw_fabric          scan  = {0};

	if (agent_fabric_table_from_scan(&table, f->cfg, found, f->provider, f->net_class) < 0 ||
	    agent_fabric_table_keep_down(&table, &f->table) < 0 ||
	    hw_fabric_copy(found, &scan) < 0) {
		agent_fabric_table_fini(&table);
		return -ENOMEM;
	}
	if (f->links.v.n > 0)
		agent_fabric_table_update(&table, &f->links, NULL);
	/* The round robin continues across scans. */
	for (size_t i = 0; i < MIN(table.nodes.n, f->table.nodes.n); i++)
		if (f->table.nodes.v[i].next < table.nodes.v[i].ifaces.n)
			table.nodes.v[i].next = f->table.nodes.v[i].next;
	table.last_fallback = f->table.last_fallback;
	keep_route_verdicts(&table, &f->table);
	forget_scan(f);
	f->table        = table;
	f->scan         = scan;
	f->netifs       = f->probe_netifs;
	f->probe_netifs = (struct hw_netifs){0};
	f->status       = 0;
	return 0;
}

static void
finish(struct agent_fabric *f, const struct hw_fabric *found, const char *failure)
{
	if (failure == NULL && adopt(f, found) < 0)
		failure = "out of memory";
	if (failure != NULL)
		agent_client_log(AGENT_NO_USER, LOG_LEVEL_ERROR,
				 "cannot scan the fabric: %s; repair that, or list the interfaces "
				 "in fabric_ifaces",
				 failure);
	f->incomplete = f->incomplete || failure != NULL;
	f->scanned_ms = loop_now_ms(f->loop);
	f->awaited    = false;
	if (f->probe_outdated)
		loop_timer_start(f->poll, SETTLE_MS, 0);
	(void)apply_routes(f); /* the waiters get the best that there is */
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

	f->probe_outdated = false;
	hw_netifs_fini(&f->probe_netifs);
	if (hw_netifs_read(NULL, &f->probe_netifs) < 0) {
		finish(f, NULL, "/sys/class/net cannot be read");
		return;
	}
	f->incomplete = false;
	vec_foreach (&f->probe_netifs.v, netif)
		f->incomplete = f->incomplete || (netif->type == f->net_class && netif->coming_up);
	/* Only the first scan waits: a port may stay in that state for good. */
	if (f->incomplete && f->polls++ < READY_POLLS)
		loop_timer_start(f->poll, READY_POLL_MS, 0);
	else if (str_starts(f->provider, "ucx+"))
		scan_for_ucx(f, &f->probe_netifs);
	else if (hw_probe_start(f->loop, &opts, &f->probe, &fault) < 0)
		finish(f, NULL, fault.description);
}

static bool
is_scanning(const struct agent_fabric *f)
{
	return f->probe != NULL || loop_timer_active(f->poll);
}

static void
log_change(const struct agent_iface *iface)
{
	static const char *const words[] = {[AGENT_LINK_ABSENT]     = "does not exist",
					    [AGENT_LINK_NO_ADDRESS] = "has no IP address",
					    [AGENT_LINK_DOWN]       = "is down",
					    [AGENT_LINK_UP]         = "is up"};

	agent_client_log(AGENT_NO_USER, LOG_LEVEL_NOTICE, "fabric interface %s %s", iface->name,
			 words[iface->state]);
}

static bool
needs_scan(const struct agent_fabric *f, const struct agent_link *link)
{
	const struct agent_link *before;

	if (f->provider == NULL || link->state != AGENT_LINK_UP || link->type != f->net_class)
		return false;
	before = agent_links_find(&f->links, link->name);
	if (before != NULL && before->state == AGENT_LINK_UP && before->index == link->index)
		return false;
	return agent_fabric_table_lacks(&f->table, f->cfg, link);
}

/* After a failure the previous states stay, and the next client tries again. */
static void
read_links(void *arg)
{
	struct agent_fabric *f    = arg;
	struct agent_links   now  = {0};
	bool                 scan = false;

	f->links_current = f->routed_current = false;
	if (agent_links_read(&now) < 0)
		return;
	vec_foreach (&now.v, link)
		scan = scan || needs_scan(f, link);
	agent_fabric_table_update(&f->table, &now, f->links.v.n > 0 ? log_change : NULL);
	agent_links_fini(&f->links);
	f->links         = now;
	f->links_current = f->watch != NULL;
	if (scan && f->probe != NULL)
		f->probe_outdated = true;
	else if (scan && !is_scanning(f))
		loop_timer_start(f->poll, SETTLE_MS, 0);
}

static void
start_scan(struct agent_fabric *f, bool awaited)
{
	f->awaited = f->awaited || awaited;
	if (!is_scanning(f))
		loop_timer_start(f->poll, 0, 0);
}

static int
set_network(struct agent_fabric *f, const Mgmt__ClientNetHint *hint)
{
	char *provider;

	if (f->provider != NULL && str_eq(f->provider, hint->provider) &&
	    f->net_class == hint->net_dev_class)
		return 0;
	provider = strdup(hint->provider);
	if (provider == NULL)
		return -ENOMEM;
	free(f->provider);
	f->provider  = provider;
	f->net_class = hint->net_dev_class;
	f->probe     = hw_probe_cancel(f->probe); /* it asks for the previous provider */
	forget_scan(f);
	start_scan(f, true);
	return 0;
}

void
agent_fabric_get(struct agent_fabric *f, const Mgmt__ClientNetHint *hint,
		 const struct hw_ips *ranks, struct agent_waiter *w)
{
	bool has_good;

	if (!f->links_current)
		read_links(f);
	if (f->cfg->fabric_ifaces.n > 0) {
		w->wake(w, 0);
		return;
	}
	if (set_network(f, hint) < 0) {
		w->wake(w, AGENT_FAILURE);
		return;
	}
	if (!f->cached || (f->incomplete && loop_now_ms(f->loop) - f->scanned_ms >= RESCAN_MS))
		start_scan(f, !f->cached);
	set_ranks(f, ranks);
	has_good = apply_routes(f) && agent_fabric_table_best(&f->table) == AGENT_LINK_UP;
	if (is_scanning(f) && (f->awaited || !has_good))
		TAILQ_INSERT_TAIL(&f->waiters, w, link);
	else
		w->wake(w, f->status);
}

void
agent_fabric_refresh(struct agent_fabric *f)
{
	if (f->provider != NULL)
		start_scan(f, true);
}

const struct agent_fabric_table *
agent_fabric_table(const struct agent_fabric *f)
{
	return &f->table;
}

const struct agent_iface *
agent_fabric_pick(struct agent_fabric *f, uint32_t node)
{
	const struct agent_iface *iface = agent_fabric_table_pick(&f->table, node);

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

static void
watch_links(struct agent_fabric *f)
{
	int r = agent_link_watch_new(f->loop, read_links, f, &f->watch);

	if (r < 0) /* a sandbox may forbid it */
		log_notice(
		    "cannot watch the network interfaces (%s); they are read for each client",
		    strerror(-r));
	read_links(f);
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
	if (r < 0) {
		(void)agent_fabric_free(f);
		return r;
	}
	watch_links(f);
	*ret = f;
	return 0;
}

struct agent_fabric *
agent_fabric_free(struct agent_fabric *f)
{
	if (f == NULL)
		return NULL;
	(void)hw_probe_cancel(f->probe);
	(void)loop_timer_free(f->poll);
	agent_waiters_wake(&f->waiters, AGENT_FAILURE);
	(void)agent_link_watch_free(f->watch);
	agent_links_fini(&f->links);
	vec_fini(&f->ranks.v);
	vec_fini(&f->routed.v);
	forget_scan(f);
	hw_netifs_fini(&f->probe_netifs);
	free(f->provider);
	free(f);
	return NULL;
}
