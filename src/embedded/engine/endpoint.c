/* Interface → address → node. */
#include "engine/endpoint.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <string.h>

#include "common/str.h"

#define PORTS_TRIED 128 /* with D_PORT_AUTO_ADJUST */

/* The first IPv4 address of an interface. */
static int
interface_address(const char *name, char *ret, size_t size, struct fault *f)
{
	struct ifaddrs *list;
	int             r = -ENODEV;

	if (getifaddrs(&list) != 0)
		return fault_plain(f, -errno, "list of network interfaces: %s", strerror(errno));
	for (struct ifaddrs *i = list; i != NULL && r != 0; i = i->ifa_next) {
		bool ipv4 = i->ifa_addr != NULL && i->ifa_addr->sa_family == AF_INET &&
			    inet_ntop(AF_INET, &((struct sockaddr_in *)i->ifa_addr)->sin_addr, ret,
				      (socklen_t)size) != NULL;

		/* The server passes an alias by its address. */
		if (str_eq(i->ifa_name, name) || (ipv4 && str_eq(ret, name)))
			r = ipv4 ? 0 : -EADDRNOTAVAIL;
	}
	freeifaddrs(list);
	if (r == -ENODEV)
		return fault_plain(f, r, "network interface %s (D_INTERFACE) does not exist", name);
	if (r == -EADDRNOTAVAIL)
		return fault_plain(f, r, "network interface %s (D_INTERFACE) has no IPv4 address",
				   name);
	return r;
}

int
eng_endpoint_open(struct loop *l, const struct eng_environment *env, const char *group,
		  struct fab_node **ret, struct fault *f)
{
	char            address[INET_ADDRSTRLEN];
	struct fab_opts opts = {.provider = env->provider,
				.address  = address,
				.port     = env->port,
				.ports    = env->port_auto && env->port != 0 ? PORTS_TRIED : 1,
				.group    = group};
	int             r;

	if (env->provider == NULL)
		return fault_plain(f, -EINVAL, "environment variable D_PROVIDER is not set");
	if (env->interface == NULL)
		return fault_plain(f, -EINVAL, "environment variable D_INTERFACE is not set");
	r = interface_address(env->interface, address, sizeof(address), f);
	if (r < 0)
		return r;
	r = fab_node_open(l, &opts, ret, f);
	if (r == -ENOTSUP || r == -ENODEV)
		return fault_plain(f, r,
				   "provider %s (D_PROVIDER) is not available on interface %s; set "
				   "`provider: ofi+tcp`, or name another engine in `engine_path`",
				   env->provider, env->interface);
	if (r == -EADDRINUSE || r == -EACCES)
		return fault_plain(f, r, "port %u (D_PORT) on interface %s: %s", env->port,
				   env->interface, strerror(-r));
	return r;
}
