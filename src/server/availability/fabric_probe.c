#include "server/availability/fabric_probe.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/str.h"

/* "ofi+tcp://10.0.0.1:31416" */
static int
parse_uri(const char *uri, struct sockaddr_in *ret)
{
	const char *host = strstr(uri, "://");

	return host != NULL && address_parse_ipv4(host + 3, ret) == 0 ? 0 : -EAFNOSUPPORT;
}

int
srv_fabric_probe_start(const char *uri)
{
	struct sockaddr_in    address = {0};
	_cleanup_(closep) int fd      = -EBADF;
	int                   r       = parse_uri(uri, &address);

	if (r < 0)
		return r;
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || (connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 &&
		       errno != EINPROGRESS))
		return -errno;
	return TAKE_FD(fd);
}

static int
outcome(int fd)
{
	struct pollfd request = {.fd = fd, .events = POLLOUT};
	int           error   = 0;
	socklen_t     len     = sizeof(error);

	if (poll(&request, 1, 0) <= 0)
		return -ETIMEDOUT;
	return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 ? -error : -errno;
}

enum srv_fabric_reach
srv_fabric_probe_finish(int probe)
{
	int r = probe < 0 ? probe : outcome(probe);

	closep(&probe);
	if (r == 0 || r == -ECONNREFUSED || r == -ECONNRESET)
		return SRV_FABRIC_ANSWERS;
	return r == -ETIMEDOUT || r == -EHOSTUNREACH || r == -ENETUNREACH ? SRV_FABRIC_SILENT
									  : SRV_FABRIC_UNKNOWN;
}
