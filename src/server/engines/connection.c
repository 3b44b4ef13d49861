/* Reads the kernel's state of a TCP connection, and dissolves the connection. */
#include "server/engines/connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* About 3 s of them. The last acknowledgement of a connection that was idle is old in any case. */
#define RETRANSMITS_MIN 4

bool
srv_connection_is_unanswered(int fd, uint32_t limit_ms)
{
	struct tcp_info info = {0};
	socklen_t       len  = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	       info.tcpi_state == TCP_ESTABLISHED && info.tcpi_retransmits >= RETRANSMITS_MIN &&
	       info.tcpi_last_ack_recv >= limit_ms;
}

/* The engine would ignore a shutdown(). This leaves an error, which epoll always reports. */
int
srv_connection_reset(int fd)
{
	static const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	return connect(fd, &nowhere, sizeof(nowhere)) == 0 ? 0 : -errno;
}
