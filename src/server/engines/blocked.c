/* Reads a process's epoll sets in /proc, and examines the connections that they do not poll for input. */
#include "server/engines/blocked.h"

#include <dirent.h>
#include <limits.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/str.h"
#include "server/engines/connection.h"
#include "server/engines/pidfd.h"

#define STATE_ESTABLISHED 1 /* netinet/tcp.h has it, but lacks the counters of tcp_info */
#define EPOLL_LINK        "anon_inode:[eventpoll]"

struct check {
	const struct srv_blocked *before;
	struct srv_blocked        after;
	pid_t                     pid;
	int                       pidfd;
	uint64_t                  now_ms;
	int                       n_reset;
};

/* Returns false unless fd is an established TCP connection. */
static bool
describe(int fd, struct srv_paused_connection *c)
{
	struct tcp_info info = {0};
	socklen_t       len  = sizeof(info);
	struct stat     st;
	int             unread;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
	    info.tcpi_state != STATE_ESTABLISHED || ioctl(fd, FIONREAD, &unread) != 0 ||
	    fstat(fd, &st) != 0)
		return false;
	c->inode      = st.st_ino;
	c->read_bytes = info.tcpi_bytes_received - (uint64_t)unread;
	return true;
}

static int
check_connection(struct check *x, int number)
{
	_cleanup_(closep) int        fd = srv_pidfd_getfd(x->pidfd, number);
	struct srv_paused_connection c  = {.since_ms = x->now_ms};
	int                          r;

	if (fd < 0 || !describe(fd, &c))
		return 0;
	vec_foreach (&x->before->paused, known)
		if (known->inode == c.inode && known->read_bytes == c.read_bytes)
			c.since_ms = known->since_ms;
	if (x->now_ms - c.since_ms < SRV_BLOCKED_LIMIT_MS)
		return vec_push(&x->after.paused, c);
	r = srv_connection_reset(fd);
	x->n_reset += r == 0;
	return r;
}

/* A line of an epoll set is "tfd: NUMBER events: MASK ...". Returns the number if the mask lacks input. */
static int
parse_paused(char *line)
{
	char    *words[4], *rest = NULL;
	uint32_t number, events;

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		words[i] = strtok_r(i == 0 ? line : NULL, " \t\n", &rest);
	if (words[3] == NULL || !str_eq(words[0], "tfd:") ||
	    str_to_u32(words[1], 10, &number) < 0 || str_to_u32(words[3], 16, &events) < 0)
		return -1;
	return (events & EPOLLIN) == 0 ? (int)number : -1;
}

static bool
is_epoll(const char *dir, const char *name)
{
	char link[PATH_MAX], target[sizeof(EPOLL_LINK)] = "";

	(void)snprintf(link, sizeof(link), "%s/%s", dir, name);
	return readlink(link, target, sizeof(target) - 1) > 0 && str_eq(target, EPOLL_LINK);
}

static int
check_epoll(struct check *x, const char *name)
{
	_cleanup_(freep) char *path = str_format("/proc/%d/fdinfo/%s", (int)x->pid, name);
	FILE                  *file = path != NULL ? fopen(path, "re") : NULL;
	char                   line[256];
	int                    r = 0;

	if (file == NULL)
		return path == NULL ? -ENOMEM : 0; /* the process has closed it meanwhile */
	while (r == 0 && fgets(line, sizeof(line), file) != NULL) {
		int number = parse_paused(line);

		r = number >= 0 ? check_connection(x, number) : 0;
	}
	(void)fclose(file);
	return r;
}

int
srv_blocked_reset(struct srv_blocked *b, pid_t pid, uint64_t now_ms)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(pid);
	struct check          x     = {.before = b, .pid = pid, .pidfd = pidfd, .now_ms = now_ms};
	char                  path[32];
	DIR                  *dir;
	int                   r = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	dir = pidfd >= 0 ? opendir(path) : NULL;
	if (dir == NULL)
		return -errno;
	for (const struct dirent *e; r == 0 && (e = readdir(dir)) != NULL;)
		if (is_epoll(path, e->d_name))
			r = check_epoll(&x, e->d_name);
	(void)closedir(dir);
	srv_blocked_fini(b);
	*b = x.after;
	return r ?: x.n_reset;
}

void
srv_blocked_fini(struct srv_blocked *b)
{
	vec_fini(&b->paused);
}
