/* Lists the TCP listeners of a configuration, and compares them with each other and with this host. */
#include "server/host/ports.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "server/host/preflight.h"

#define SYSTEM_CONTEXTS 2 /* network contexts of upstream's engine that belong to no target */

struct listener {
	char           key[48];
	struct in_addr ip;
	int64_t        first, last; /* ports */
	bool           moves_on;    /* it takes the next port if its own is in use */
};

struct listeners {
	struct listener v[2 + CFG_MAX_ENGINES];
	size_t          n;
};

static struct listener *
add(struct listeners *all, const char *key, struct in_addr ip, int64_t port)
{
	struct listener *l = &all->v[all->n++];

	*l = (struct listener){.ip = ip, .first = port, .last = port};
	(void)snprintf(l->key, sizeof(l->key), "%s", key);
	return l;
}

/* False if control_iface cannot be used, which srv_check_hardware() reports. */
static bool
find_control_ip(const struct cfg_server *cfg, struct in_addr *ret)
{
	struct hw_netifs       ifs = {0};
	const struct hw_netif *nif;
	bool                   found;

	if (!str_empty(cfg->control_addr) || str_empty(cfg->control_iface)) {
		ret->s_addr =
		    str_empty(cfg->control_addr) ? INADDR_ANY : inet_addr(cfg->control_addr);
		return true;
	}
	if (hw_netifs_read(NULL, &ifs) < 0)
		return false;
	nif   = hw_netifs_find(&ifs, cfg->control_iface);
	found = nif != NULL && nif->n_addrs > 0;
	if (found)
		*ret = nif->addrs[0];
	hw_netifs_fini(&ifs);
	return found;
}

/* An engine listens on the first address of its interface, which need not be the lowest. */
static bool
find_fabric_ip(const char *name, struct in_addr *ret)
{
	_cleanup_(closep) int fd      = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq          request = {0};
	struct sockaddr_in    address;

	if (fd < 0 || str_empty(name) || strlen(name) >= sizeof(request.ifr_name))
		return false;
	memcpy(request.ifr_name, name, strlen(name));
	if (ioctl(fd, SIOCGIFADDR, &request) != 0)
		return false;
	memcpy(&address, &request.ifr_addr, sizeof(address));
	*ret = address.sin_addr;
	return true;
}

static void
add_engine(struct listeners *all, const struct cfg_server *cfg, size_t index, bool is_upstream)
{
	static const char        adjust[] = "D_PORT_AUTO_ADJUST";
	const struct cfg_engine *e        = &cfg->engines[index];
	const char              *provider =
            str_empty(cfg->fabric.provider) ? e->fabric.provider : cfg->fabric.provider;
	struct listener *l;
	struct in_addr   ip;
	char             key[48];

	if (str_empty(provider) ||
	    !(str_starts(provider, "ofi+tcp") || str_eq(provider, "ofi+sockets")) ||
	    !find_fabric_ip(e->fabric.fabric_iface, &ip))
		return;
	(void)snprintf(key, sizeof(key), "engines[%zu].fabric_iface_port", index);
	l = add(all, key, ip, e->fabric.fabric_iface_port);
	l->moves_on =
	    cfg_env_get(&e->env_vars, adjust) != NULL || cfg_list_has(&e->env_pass_through, adjust);
	if (is_upstream)
		l->last += SYSTEM_CONTEXTS + e->targets + MIN(e->nr_xs_helpers, e->targets) - 1;
}

static bool
clash(const struct listener *a, const struct listener *b)
{
	return !a->moves_on && !b->moves_on && a->first <= b->last && b->first <= a->last &&
	       (a->ip.s_addr == b->ip.s_addr || a->ip.s_addr == INADDR_ANY ||
		b->ip.s_addr == INADDR_ANY);
}

/* The length of a range is upstream's choice and may change, so an overlap is only a notice. */
static enum cfg_severity
describe_clash(const struct listener *l, const struct listener *earlier, struct fault *f)
{
	const struct listener *low = l->first < earlier->first ? l : earlier;

	if (l->first == earlier->first) {
		(void)fault_plain(f, -EADDRINUSE,
				  "%s is %" PRId64 " too, and uses the same address on this host",
				  earlier->key, l->first);
		return CFG_ERROR;
	}
	(void)fault_plain(f, -EADDRINUSE,
			  "upstream's engine takes the ports %" PRId64 " to %" PRId64
			  " for %s, and %s is among them",
			  low->first, low->last, low->key, low == l ? earlier->key : l->key);
	return CFG_NOTICE;
}

/* Upstream's server takes no lock, but it has the same socket for its engines. */
static bool
server_runs(const char *socket_dir)
{
	_cleanup_(closep) int fd =
	    socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct fault       running = FAULT_INIT;
	int                len =
	    snprintf(address.sun_path, sizeof(address.sun_path), "%s/" SRV_SOCKET_NAME, socket_dir);

	if (srv_check_idle(socket_dir, &running) == -EADDRINUSE)
		return true;
	return fd >= 0 && (size_t)len < sizeof(address.sun_path) &&
	       connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0;
}

/* A socket with SO_REUSEADDR that does not listen is in no server's way. */
static int
try_port(const struct cfg_server *cfg, const struct listener *l, struct fault *f)
{
	_cleanup_(closep) int fd      = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in    address = {
	       .sin_family = AF_INET, .sin_port = htons((uint16_t)l->first), .sin_addr = l->ip};
	char text[INET_ADDRSTRLEN];
	int  r;

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
	    bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return 0;
	r = -errno;
	if (r == -EADDRINUSE && server_runs(cfg->socket_dir))
		return 0; /* by this server, or by the one that it is to take over from */
	return fault_plain(f, r, "unable to listen on %s:%" PRId64 ": %s",
			   inet_ntop(AF_INET, &l->ip, text, sizeof(text)), l->first, strerror(-r));
}

static int
check_listener(const struct cfg_server *cfg, const struct listeners *all, const struct listener *l,
	       struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;
	int          r;

	for (const struct listener *earlier = all->v; earlier < l; earlier++)
		if (clash(l, earlier))
			return cfg_problems_add_at(problems, cfg->source, l->key,
						   describe_clash(l, earlier, &f), &f);
	r = try_port(cfg, l, &f);
	if (r == -EADDRNOTAVAIL && str_eq(l->key, "port"))
		return cfg_problems_add_at(problems, cfg->source, "control_addr", CFG_ERROR, &f);
	if (r == 0 || r == -EADDRNOTAVAIL)
		return 0;
	/* Another program may give the port up in time, and systemd may grant a low one. */
	return cfg_problems_add_at(problems, cfg->source, l->key, CFG_NOTICE, &f);
}

int
srv_check_ports(const struct cfg_server *cfg, const bool *is_upstream,
		struct cfg_problems *problems)
{
	struct listeners all = {0};
	struct in_addr   ip;
	int              r = 0;

	if (find_control_ip(cfg, &ip)) {
		(void)add(&all, "port", ip, cfg->port);
		if (cfg->telemetry_port > 0)
			(void)add(&all, "telemetry_port", ip, cfg->telemetry_port);
	}
	for (size_t i = 0; i < MIN(cfg->n_engines, (size_t)CFG_MAX_ENGINES); i++)
		add_engine(&all, cfg, i, is_upstream[i]);
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = check_listener(cfg, &all, &all.v[i], problems);
	return r;
}
