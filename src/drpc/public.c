/* What a public server adds: the sessions of each user, their limits, and the caller's identity. */
#include "drpc/public.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "drpc/peer_private.h"
#include "drpc/server_private.h"

/* Sessions that wait for an answer cannot be displaced, so an eighth is kept for users with few. */
#define FEW_SESSIONS 4

static struct user *
find_user(struct drpc_server *server, uid_t uid)
{
	struct user *u;

	LIST_FOREACH(u, &server->users, link)
	{
		if (u->uid == uid)
			return u;
	}
	return NULL;
}

int
drpc_user_add_session(struct drpc_session *s)
{
	struct user *u = find_user(s->server, s->peer.uid);

	if (u == NULL) {
		u = calloc(1, sizeof(*u));
		if (u == NULL)
			return -ENOMEM;
		u->uid = s->peer.uid;
		TAILQ_INIT(&u->sessions);
		LIST_INSERT_HEAD(&s->server->users, u, link);
	}
	TAILQ_INSERT_TAIL(&u->sessions, s, user_link);
	u->n_sessions++;
	s->user = u;
	return 0;
}

void
drpc_user_remove_session(struct drpc_session *s)
{
	TAILQ_REMOVE(&s->user->sessions, s, user_link);
	if (--s->user->n_sessions == 0) {
		LIST_REMOVE(s->user, link);
		free(s->user);
	}
}

/* Whether a public server can take a session of this user, if need be in place of another. */
static bool
make_room(struct drpc_server *server, uid_t uid)
{
	struct user         *loser = find_user(server, uid), *u;
	size_t               limit = server->opts.max_sessions;
	struct drpc_session *s;

	if (loser != NULL && loser->n_sessions >= FEW_SESSIONS)
		limit -= limit / 8;
	if (loser == NULL || loser->n_sessions < server->public_opts.max_user_sessions) {
		if (server->n_sessions < limit)
			return true;
		LIST_FOREACH(u, &server->users, link)
		{
			if (loser == NULL || u->n_sessions > loser->n_sessions)
				loser = u;
		}
	}
	TAILQ_FOREACH(s, &loser->sessions, user_link)
	{
		if (s->state != SESSION_SERVING) {
			server->counters.broken++;
			drpc_session_free(s);
			return true;
		}
	}
	return false;
}

bool
drpc_server_admit(struct drpc_server *server, int fd, struct ucred *ret_peer)
{
	if (!server->is_public)
		return true;
	return drpc_peer_credentials(fd, ret_peer) == 0 && make_room(server, ret_peer->uid);
}

int
drpc_server_make_public(struct drpc_server *s, const struct drpc_public_opts *opts, struct fault *f)
{
	assert(s->n_sessions == 0 && opts->max_user_sessions > 0);
	if (fchmodat(AT_FDCWD, s->path, 0666, AT_SYMLINK_NOFOLLOW) != 0)
		return fault_plain(f, -errno, "socket %s: %s", s->path, strerror(errno));
	s->is_public   = true;
	s->public_opts = *opts;
	return 0;
}

const struct ucred *
drpc_call_peer(const struct drpc_call *c)
{
	return &c->peer;
}

pid_t
drpc_call_peer_pid(const struct drpc_call *c)
{
	struct ucred peer;
	socklen_t    len = sizeof(peer);

	assert(c->dispatching && c->session != NULL);
	return getsockopt(c->session->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 ? peer.pid : 0;
}

int
drpc_call_open_pidfd(const struct drpc_call *c)
{
	assert(c->dispatching && c->session != NULL);
	return drpc_peer_open_pidfd(c->session->fd, c->peer.pid);
}

int
drpc_call_security_context(const struct drpc_call *c, char *buf, size_t size)
{
	assert(c->dispatching && c->session != NULL);
	return drpc_peer_security_context(c->session->fd, buf, size);
}

bool
drpc_call_is_bare(const struct drpc_call *c)
{
	return c->is_bare;
}
