/*
 * The number of the descriptor travels in an environment variable.
 */
#include "rpc/listener.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/str.h"
#include "server_private.h"

#define VARIABLE "DAOS_LISTEN_FD"

static int inherited = -EBADF;

int
rpc_listener_dup(const struct rpc_server *s)
{
	int fd = fcntl(s->listen_fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);

	return fd < 0 ? -errno : fd;
}

void
rpc_listener_pass_take(int fd)
{
	char text[16];

	(void)snprintf(text, sizeof(text), "%d", fd);
	if (fcntl(fd, F_SETFD, 0) != 0 || setenv(VARIABLE, text, 1) != 0)
		closep(&fd); /* the next program binds its own */
}

void
rpc_listener_inherit(void)
{
	const char *text      = getenv(VARIABLE);
	int         listening = 0;
	socklen_t   len       = sizeof(listening);
	uint32_t    fd;

	if (text == NULL)
		return;
	if (str_to_u32(text, 10, &fd) == 0 && fd <= INT_MAX &&
	    getsockopt((int)fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &len) == 0 &&
	    listening != 0 && fcntl((int)fd, F_SETFD, FD_CLOEXEC) == 0)
		inherited = (int)fd;
	(void)unsetenv(VARIABLE); /* the name is valid */
}

void
rpc_listener_adopt_take(int fd)
{
	closep(&inherited);
	inherited = fd;
}

int
rpc_listener_claim(const struct sockaddr_in *address)
{
	_cleanup_(closep) int fd    = TAKE_FD(inherited);
	struct sockaddr_in    bound = {0};
	socklen_t             len   = sizeof(bound);

	if (fd < 0 || getsockname(fd, (struct sockaddr *)&bound, &len) != 0 ||
	    bound.sin_family != AF_INET || bound.sin_port != address->sin_port ||
	    bound.sin_addr.s_addr != address->sin_addr.s_addr)
		return -ENOENT;
	return TAKE_FD(fd);
}
