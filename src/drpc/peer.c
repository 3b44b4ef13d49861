/* Socket options that identify a peer. */
#include "drpc/peer_private.h"

#include <sys/syscall.h>

#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD 77 /* Linux 6.5 */
#endif

int
drpc_peer_credentials(int fd, struct ucred *ret)
{
	socklen_t len = sizeof(*ret);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, ret, &len) == 0 ? 0 : -errno;
}

int
drpc_peer_open_pidfd(int fd, pid_t pid)
{
	int       pidfd = -EBADF;
	socklen_t len   = sizeof(pidfd);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &len) == 0)
		return pidfd;
	if (errno != ENOPROTOOPT)
		return errno == EINVAL ? -ESRCH : -errno; /* EINVAL: reaped, up to Linux 6.15 */
	pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	return pidfd < 0 ? -errno : pidfd;
}

int
drpc_peer_security_context(int fd, char *buf, size_t size)
{
	socklen_t len = (socklen_t)size - 1;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERSEC, buf, &len) != 0) {
		if (errno != ENOPROTOOPT)
			return -errno;
		len = 0;
	}
	buf[len] = '\0';
	return 0;
}
