/* Listening sockets. They are opened without the library, so that a program can keep them. */
#include "http/http.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

#define BACKLOG 512

int
http_listen(const char *ip, uint16_t port, int *ret_fd, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	struct sockaddr_in    at = {.sin_family = AF_INET, .sin_port = htons(port)};
	const int             on = 1;

	if (inet_pton(AF_INET, ip, &at.sin_addr) != 1)
		return fault_plain(f, -EINVAL, "cannot listen on %s: not an IPv4 address", ip);
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 || listen(fd, BACKLOG) < 0) {
		int err = errno;

		return fault_plain(f, -err, "cannot listen on %s:%u: %s", ip, port, strerror(err));
	}
	*ret_fd = TAKE_FD(fd);
	return 0;
}

uint16_t
http_socket_port(int fd)
{
	struct sockaddr_in at  = {0};
	socklen_t          len = sizeof(at);

	if (getsockname(fd, (struct sockaddr *)&at, &len) < 0 || at.sin_family != AF_INET)
		return 0;
	return ntohs(at.sin_port);
}
