/* The listening socket of a dRPC server: opening it, pausing it and keeping it across exec(). */
#pragma once

#include "drpc/drpc.h"

/* A non-blocking SOCK_SEQPACKET listener, with the checks of drpc_server_new(). */
int drpc_listen(const char *path, int *ret_fd, struct fault *f);
/* A non-blocking connection to such a listener. */
int drpc_connect(const char *path, int *ret_fd);

/* Like drpc_server_new(), on a socket that listens on opts->path. Takes fd, also on failure. */
int drpc_server_new_take(struct loop *l, const struct drpc_server_opts *opts, int fd,
			 struct drpc_server **ret, struct fault *f);
/* Borrowed. */
int drpc_server_listen_fd(const struct drpc_server *s);
/* While it is paused, new connections wait in the backlog. Open sessions continue. */
void drpc_server_pause(struct drpc_server *s, bool paused);
/* Whether no session is open and no call is unanswered. */
bool drpc_server_is_idle(const struct drpc_server *s);
