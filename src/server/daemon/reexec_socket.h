/*
 * The socket between `daos_server reexec` and the running server. A server without it is of an
 * older release, and is never sent a signal or a request.
 */
#pragma once

#include "common/fault.h"

#define SRV_REEXEC_TIMEOUT_S     60
#define SRV_REEXEC_MESSAGE_BYTES 8192

/* ---- the server's side; a reply to a command that has gone is dropped ---- */

/* The inherited listener, or a new one. Returns its descriptor or a negative errno. */
int srv_reexec_listen(const char *socket_dir, struct fault *f);
/* Whether the peer is root or the server's own user. */
bool srv_reexec_peer_is_allowed(int fd);
void srv_reexec_reply_progress(int fd, const char *text);
void srv_reexec_reply_done(int fd, const char *text);
void srv_reexec_reply_failure(int fd, const struct fault *f);

/* ---- the command's side ---- */

struct srv_reexec_request {
	const char *socket_dir;
	const char *config_path; /* NULL: whichever the server uses */
	uint32_t    timeout_s;   /* for the server to become idle */
};

/*
 * Asks the server and waits for the outcome, logging its progress. Returns 0 once the new server
 * serves. -ESRCH: no server runs.
 */
int srv_reexec_ask(const struct srv_reexec_request *request, struct fault *f);
