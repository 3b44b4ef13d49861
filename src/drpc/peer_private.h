/* What the kernel knows about the other end of a Unix socket. Errors are negative errnos. */
#pragma once

#include <sys/socket.h>

#include "common/util.h"

int drpc_peer_credentials(int fd, struct ucred *ret);
/* Returns the descriptor. `pid` is used where the kernel lacks SO_PEERPIDFD. */
int drpc_peer_open_pidfd(int fd, pid_t pid);
int drpc_peer_security_context(int fd, char *buf, size_t size);
