/* A dRPC server that every local user may connect to, and the identity of its callers. */
#pragma once

#include <sys/socket.h>

#include "drpc/blob.h"
#include "drpc/drpc.h"

struct drpc_public_opts {
	unsigned max_user_sessions;
	uint64_t idle_timeout_ms; /* for a complete call, after the connect or the last response */
};

/*
 * Gives the socket mode 0666. From now on a connection that exceeds its user's limit replaces that
 * user's oldest session. One that exceeds the server's limit replaces the oldest session of the
 * user who has the most. A session whose call is being served is never replaced, so the last eighth
 * of the server's limit is kept for users with few sessions.
 */
int drpc_server_make_public(struct drpc_server *s, const struct drpc_public_opts *opts,
			    struct fault *f);

/*
 * Who connected, as the kernel recorded it then. The pid is 0 for a process outside our PID
 * namespace. Only for calls of a public server.
 */
const struct ucred *drpc_call_peer(const struct drpc_call *c);
/* The pid alone, for any server, while the handler runs. 0 when it is not known. */
pid_t drpc_call_peer_pid(const struct drpc_call *c);
/*
 * A pidfd of the process that connected, or a negative errno: -ESRCH if it has ended. Before Linux
 * 6.5 the process is found by its pid, which may have been reused. Call it from the handler.
 */
int drpc_call_open_pidfd(const struct drpc_call *c);
/* The caller's security context, or "" if it has none. Call it from the handler. */
int drpc_call_security_context(const struct drpc_call *c, char *buf, size_t size);

/*
 * A public server also accepts the framing of libdaos 2.6, one datagram without a header, and
 * answers such a call alike. A reply with a larger body than this may end the session instead.
 */
#define DRPC_MAX_BARE_BODY (DRPC_MAX_CHUNK_DATA - 16)
bool drpc_call_is_bare(const struct drpc_call *c);

/*
 * Replies with `resp` followed by the packed fields in `tail`, which together are one message. The
 * tail is not copied, so many slow readers of a large response cost its memory once.
 */
void drpc_call_reply_with_tail(struct drpc_call *c, const ProtobufCMessage *resp,
			       struct drpc_blob *tail);
