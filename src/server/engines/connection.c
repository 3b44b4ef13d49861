/* Reads the kernel's state of a TCP connection, and dissolves the connection. */
#include "server/engines/connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* About 3 s of them. The last acknowledgement of a connection that was idle is old in any case. */
#define RETRANSMITS_MIN 4

static bool
is_established(int fd, struct tcp_info *info)
{
	socklen_t len = sizeof(*info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &len) == 0 &&
	       info->tcpi_state == TCP_ESTABLISHED;
}

bool
srv_connection_silence(int fd, uint32_t *ret_ms)
{
	struct tcp_info info = {0};

	if (!is_established(fd, &info))
		return false;
	*ret_ms = info.tcpi_last_ack_recv;
	return true;
}

bool
srv_connection_is_unanswered(int fd, uint32_t limit_ms)
{
	struct tcp_info info = {0};

	return is_established(fd, &info) && info.tcpi_retransmits >= RETRANSMITS_MIN &&
	       info.tcpi_last_ack_recv >= limit_ms;
}

/*
 * Leaves the socket as a peer's reset would. connect() sets an error, which epoll reports even for a
 * paused connection. But the next send consumes it, and a libfabric without MSG_ZEROCOPY ignores it.
 * shutdown() adds an end of file, which lasts.
 */
int
srv_connection_reset(int fd)
{
	static const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	if (connect(fd, &nowhere, sizeof(nowhere)) != 0)
		return -errno;
	(void)shutdown(fd, SHUT_RDWR); /* takes effect although it fails with ENOTCONN */
	return 0;
}
