/* Reads a process's epoll sets in /proc, and examines the connections that they do not poll for input. */
#include "server/engines/blocked.h"

#include <linux/tcp.h>
#include <netdb.h>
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

struct check {
	const struct srv_blocked_opts *opts;
	const struct srv_blocked      *before;
	struct srv_blocked             after;
	int                            pidfd;
};

/*
 * Returns false unless fd is an established TCP connection that has received data. No reply can have
 * paused any other, and libfabric polls one that it is still opening only for output.
 */
static bool
describe(int fd, struct srv_suspect *c)
{
	struct tcp_info info = {0};
	socklen_t       len  = sizeof(info);
	struct stat     st;
	int             unread;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
	    info.tcpi_state != STATE_ESTABLISHED || info.tcpi_bytes_received == 0 ||
	    ioctl(fd, FIONREAD, &unread) != 0 || fstat(fd, &st) != 0)
		return false;
	c->inode      = st.st_ino;
	c->read_bytes = info.tcpi_bytes_received - (uint64_t)unread;
	return true;
}

static bool
may_be_engine(int fd, const char *uris)
{
	struct sockaddr_storage peer = {0};
	socklen_t               len  = sizeof(peer);
	char                    host[NI_MAXHOST], part[sizeof(host) + sizeof("/[]:")];

	if (str_empty(uris))
		return true;
	if (getpeername(fd, (struct sockaddr *)&peer, &len) != 0 ||
	    getnameinfo((struct sockaddr *)&peer, len, host, sizeof(host), NULL, 0,
			NI_NUMERICHOST) != 0)
		return false;
	(void)snprintf(part, sizeof(part), peer.ss_family == AF_INET6 ? "/[%s]:" : "/%s:", host);
	return strstr(uris, part) != NULL;
}

static int
compare_inodes(const void *a, const void *b)
{
	const struct srv_suspect *x = a, *y = b;

	return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Returns -EBUSY for a connection that no late reply can have paused. */
static int
note_paused(struct check *x, int number)
{
	_cleanup_(closep) int     fd    = srv_pidfd_getfd(x->pidfd, number);
	struct srv_suspect        c     = {.number = number, .since_ms = x->opts->now_ms};
	const struct srv_suspect *known = NULL;

	if (fd < 0 || !describe(fd, &c))
		return 0;
	if (c.read_bytes > SRV_BLOCKED_READ_MAX || !may_be_engine(fd, x->opts->uris))
		return -EBUSY;
	if (x->before->suspects.n > 0)
		known = bsearch(&c, x->before->suspects.v, x->before->suspects.n, sizeof(c),
				compare_inodes);
	if (known != NULL && known->read_bytes == c.read_bytes)
		c.since_ms = known->since_ms;
	return vec_push(&x->after.suspects, c);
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

static int
check_epoll(struct check *x, int epoll)
{
	_cleanup_(freep) char *path = str_format("/proc/%d/fdinfo/%d", (int)x->opts->pid, epoll);
	FILE                  *file = path != NULL ? fopen(path, "re") : NULL;
	size_t                 n_before = x->after.suspects.n;
	char                   line[256];
	int                    r = 0;

	if (file == NULL)
		return path == NULL ? -ENOMEM : 0; /* the process has closed it meanwhile */
	while (r == 0 && fgets(line, sizeof(line), file) != NULL) {
		int number = parse_paused(line);

		r = number >= 0 ? note_paused(x, number) : 0;
	}
	(void)fclose(file);
	if (r < 0)
		x->after.suspects.n = n_before;
	return r == -EBUSY ? 0 : r;
}

/* Returns 1 after a reset. The engine may have read from the descriptor meanwhile, or reused it. */
static int
reset_if_unchanged(const struct check *x, const struct srv_suspect *c)
{
	_cleanup_(closep) int fd = srv_pidfd_getfd(x->pidfd, c->number);
	struct srv_suspect    now;

	if (fd < 0 || !describe(fd, &now) || now.inode != c->inode ||
	    now.read_bytes != c->read_bytes)
		return 0;
	return srv_connection_reset(fd) ?: 1;
}

static int
reset_overdue(const struct check *x)
{
	int n = 0;

	vec_foreach (&x->after.suspects, c) {
		int r = x->opts->now_ms - c->since_ms >= SRV_BLOCKED_LIMIT_MS
			    ? reset_if_unchanged(x, c)
			    : 0;

		if (r < 0)
			return r;
		n += r;
	}
	return n;
}

int
srv_blocked_reset(struct srv_blocked *b, const struct srv_blocked_opts *opts)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(opts->pid);
	struct check          x     = {.opts = opts, .before = b, .pidfd = pidfd};
	int                   r     = pidfd < 0 ? -errno : 0;

	for (size_t i = 0; r == 0 && i < opts->n_epolls; i++)
		r = check_epoll(&x, opts->epolls[i]);
	if (r == 0 && opts->uris != NULL)
		r = reset_overdue(&x);
	srv_blocked_fini(b);
	*b = x.after;
	if (b->suspects.n > 0)
		qsort(b->suspects.v, b->suspects.n, sizeof(*b->suspects.v), compare_inodes);
	return r;
}

void
srv_blocked_fini(struct srv_blocked *b)
{
	vec_fini(&b->suspects);
}
