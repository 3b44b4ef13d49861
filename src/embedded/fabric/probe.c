/* A TCP connection that is closed as soon as it stands. */
#include "fabric/probe.h"

#include <arpa/inet.h>
#include <sys/socket.h>

struct fab_probe {
	int             fd;
	struct loop_fd *watch;
	fab_probe_cb    cb;
	void           *arg;
};

static void
decided(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	struct fab_probe *p   = arg;
	int               err = 0;
	socklen_t         len = sizeof(err);

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len) != 0)
		err = errno;
	(void)loop_fd_want(w, 0); /* stopping cannot fail */
	p->cb(-err, p->arg);
}

static int
connect_to(int fd, const char *address, uint16_t port)
{
	struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port)};

	if (inet_pton(AF_INET, address, &addr.sin_addr) != 1)
		return -EINVAL;
	return connect(fd, (struct sockaddr *)&addr, sizeof(addr)) == 0 || errno == EINPROGRESS
		   ? 0
		   : -errno;
}

int
fab_probe_start(struct loop *l, const char *address, uint16_t port, fab_probe_cb cb, void *arg,
		struct fab_probe **ret)
{
	struct fab_probe *p = calloc(1, sizeof(*p));
	int               r;

	if (p == NULL)
		return -ENOMEM;
	p->cb  = cb;
	p->arg = arg;
	p->fd  = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	r      = p->fd < 0 ? -errno : connect_to(p->fd, address, port);
	if (r == 0)
		r = loop_fd_new(l, p->fd, decided, p, &p->watch);
	if (r == 0)
		r = loop_fd_want(p->watch, LOOP_WRITABLE);
	if (r < 0) {
		fab_probe_free(p);
		return r;
	}
	*ret = p;
	return 0;
}

struct fab_probe *
fab_probe_free(struct fab_probe *p)
{
	if (p != NULL) {
		loop_fd_free(p->watch);
		closep(&p->fd);
		free(p);
	}
	return NULL;
}
