/* Finds a process's sockets in /proc, and works on copies of their descriptors. */
#include "server/engines/sockets.h"

#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>

#include "common/str.h"
#include "server/engines/connection.h"
#include "server/engines/pidfd.h"

#define SOCKET_LINK "socket:"
#define EPOLL_LINK  "anon_inode:[eventpoll]"

struct visit {
	struct srv_sockets *sockets;
	int                 pidfd;
	uint32_t            limit_ms;
	uint64_t            now_ms;
	int                 n_reset;
};

static int
get_option(int fd, int name)
{
	int       value = 0;
	socklen_t len   = sizeof(value);

	return getsockopt(fd, SOL_SOCKET, name, &value, &len) == 0 ? value : 0;
}

static int
set_option(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof(value)) == 0 ? 0 : -errno;
}

/* The idle time comes last: only then does the past silence count. */
static int
enable_keepalive(int fd)
{
	if (get_option(fd, SO_KEEPALIVE) != 0)
		return 0;
	return set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, SRV_KEEPALIVE_INTERVAL_S)
		?: set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, SRV_KEEPALIVE_PROBES)
		?: set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1)
		?: set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, SRV_KEEPALIVE_IDLE_S);
}

static int
reset_or_follow(struct visit *v, int fd, int number, uint32_t silence_ms)
{
	struct srv_followed c = {number, v->now_ms};

	if (v->limit_ms == 0)
		return 0;
	if (silence_ms < v->limit_ms) {
		c.due_ms += v->limit_ms - silence_ms;
	} else if (srv_connection_is_unanswered(fd, v->limit_ms)) {
		v->n_reset++;
		return srv_connection_reset(fd);
	}
	return vec_push(&v->sockets->followed, c);
}

static int
survey_socket(struct visit *v, int number)
{
	_cleanup_(closep) int fd = srv_pidfd_getfd(v->pidfd, number);
	uint32_t              silence_ms;

	if (fd < 0)
		return errno == EBADF ? 0 : -errno; /* the process has closed it meanwhile */
	if (srv_connection_silence(fd, &silence_ms))
		return enable_keepalive(fd) ?: reset_or_follow(v, fd, number, silence_ms);
	if (get_option(fd, SO_PROTOCOL) != IPPROTO_TCP)
		return 0;
	v->sockets->has_listener |= get_option(fd, SO_ACCEPTCONN) != 0;
	return enable_keepalive(fd);
}

static int
survey_descriptor(struct visit *v, DIR *dir, const char *name)
{
	char     target[sizeof(EPOLL_LINK)] = "";
	int      fd                         = dirfd(dir);
	uint32_t number;

	if (str_to_u32(name, 10, &number) < 0)
		return 0;
	if (fd < 0 || readlinkat(fd, name, target, sizeof(target) - 1) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (strncmp(target, SOCKET_LINK, strlen(SOCKET_LINK)) == 0)
		return survey_socket(v, (int)number);
	return str_eq(target, EPOLL_LINK) ? vec_push(&v->sockets->epolls, (int)number) : 0;
}

int
srv_sockets_survey(struct srv_sockets *s, pid_t pid, uint32_t limit_ms, uint64_t now_ms)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(pid);
	struct visit          v     = {s, pidfd, limit_ms, now_ms, 0};
	char                  path[32];
	DIR                  *dir;
	int                   r = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	dir = pidfd >= 0 ? opendir(path) : NULL;
	if (dir == NULL)
		return -errno;
	srv_sockets_fini(s);
	s->pid = pid;
	for (const struct dirent *e; r == 0 && (e = readdir(dir)) != NULL;)
		r = survey_descriptor(&v, dir, e->d_name);
	(void)closedir(dir);
	return r ?: v.n_reset;
}

/* Probes keep the silence of a live peer within half of the limit. */
static int
revisit(struct visit *v, int number)
{
	_cleanup_(closep) int fd = srv_pidfd_getfd(v->pidfd, number);
	uint32_t              silence_ms;

	if (fd < 0 || !srv_connection_silence(fd, &silence_ms) || silence_ms < v->limit_ms / 4 * 3)
		return 0;
	return reset_or_follow(v, fd, number, silence_ms);
}

int
srv_sockets_follow_up(struct srv_sockets *s, uint32_t limit_ms, uint64_t now_ms)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(s->pid);
	struct visit          v     = {s, pidfd, limit_ms, now_ms, 0};
	size_t                n     = s->followed.n;
	int                   r     = pidfd < 0 ? -errno : 0;

	s->followed.n = 0; /* those that stay move up */
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct srv_followed c = s->followed.v[i];

		r = c.due_ms <= now_ms ? revisit(&v, c.number) : vec_push(&s->followed, c);
	}
	return r ?: v.n_reset;
}

void
srv_sockets_fini(struct srv_sockets *s)
{
	vec_fini(&s->epolls);
	vec_fini(&s->followed);
	*s = (struct srv_sockets){0};
}
