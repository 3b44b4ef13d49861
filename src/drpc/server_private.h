/* The state of a dRPC server, which server.c and public.c share. */
#pragma once

#include <sys/queue.h>

#include "common/vec.h"
#include "drpc/frame_private.h"
#include "drpc/public.h"

enum session_state {
	SESSION_READING,
	SESSION_SERVING,
	SESSION_SENDING,
};

/* The sessions of one uid on a public server, oldest first. */
struct user {
	uid_t  uid;
	size_t n_sessions;
	TAILQ_HEAD(, drpc_session) sessions;
	LIST_ENTRY(user) link;
};

struct drpc_session {
	struct drpc_server   *server;
	int                   fd;
	struct loop_fd       *watch;
	struct loop_timer    *stalled; /* runs while the peer does not read */
	enum session_state    state;
	struct drpc_assembler in;
	struct drpc_output    out;
	bool                  is_bare; /* the last call had no header, so its answer has none */
	struct drpc_call     *call;    /* while serving */
	struct ucred          peer;
	struct user          *user; /* NULL unless the server is public */
	LIST_ENTRY(drpc_session) link;
	TAILQ_ENTRY(drpc_session) user_link;
};

struct drpc_call {
	struct drpc_server  *server;      /* NULL when it is gone */
	struct drpc_session *session;     /* NULL when the peer is gone */
	bool                 dispatching; /* its handler has not returned yet */
	bool                 held;        /* by drpc_call_hold() */
	bool                 is_bare;
	Drpc__Call          *msg;
	struct ucred         peer;
	LIST_ENTRY(drpc_call) link;
};

struct module {
	int32_t                   id;
	const struct drpc_method *methods;
	size_t                    n_methods;
	void                     *arg;
};

struct drpc_server {
	struct loop            *loop;
	char                    path[DRPC_MAX_PATH + 1];
	int                     fd;
	struct loop_fd         *watch;
	struct loop_timer      *accept_pause;
	struct drpc_server_opts opts;
	struct drpc_counters    counters;
	size_t                  n_sessions;
	size_t                  n_held;
	bool                    paused;
	bool                    is_public;
	struct drpc_public_opts public_opts;
	LIST_HEAD(, user) users;
	VEC(struct module) modules;
	LIST_HEAD(, drpc_session) sessions;
	LIST_HEAD(, drpc_call) calls;
};

void drpc_session_free(struct drpc_session *s);

/* Whether the server takes this connection. A public one may end another session for it. */
bool drpc_server_admit(struct drpc_server *server, int fd, struct ucred *ret_peer);
int  drpc_user_add_session(struct drpc_session *s);
void drpc_user_remove_session(struct drpc_session *s);
