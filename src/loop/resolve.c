/*
 * Host names to addresses on threads of their own: a resolver that does not answer holds up neither the
 * loop nor its workers nor the end of the program. A job is freed by whoever lets go of it last.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "loop/loop.h"
#include "loop/loop_private.h"

#define THREADS_MAX 8 /* names asked for at the same time */

struct loop_resolve {
	uv_async_t	async; /* first: wakes the loop when all is known */
	pthread_mutex_t lock;
	unsigned	refs; /* the loop's side and each thread */
	bool		wanted;
	char	      **names;
	struct loop_ip *ips;
	size_t		n, next, left;
	loop_resolve_cb cb;
	void	       *arg;
};

static void
unref(struct loop_resolve *r)
{
	bool last;

	pthread_mutex_lock(&r->lock);
	last = --r->refs == 0;
	pthread_mutex_unlock(&r->lock);
	if (!last)
		return;
	pthread_mutex_destroy(&r->lock);
	for (size_t i = 0; r->names != NULL && i < r->n; i++)
		free(r->names[i]);
	free(r->names);
	free(r->ips);
	free(r);
}

/* An address comes back as it is. */
static void
look_up(const char *name, struct loop_ip *ret)
{
	struct addrinfo	 hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	struct addrinfo *list  = NULL;
	struct in_addr	 least = {.s_addr = INADDR_NONE};

	ret->s[0] = '\0';
	if (getaddrinfo(name, NULL, &hints, &list) != 0)
		return;
	for (const struct addrinfo *a = list; a != NULL; a = a->ai_next) {
		struct in_addr ip = ((struct sockaddr_in *)a->ai_addr)->sin_addr;

		if (ntohl(ip.s_addr) < ntohl(least.s_addr))
			least = ip;
		if (ret->n_all < ARRAY_SIZE(ret->all))
			ret->all[ret->n_all++] = ip.s_addr;
	}
	freeaddrinfo(list);
	(void)inet_ntop(AF_INET, &least, ret->s, sizeof(ret->s)); /* there is room */
}

static void *
run(void *arg)
{
	struct loop_resolve *r = arg;
	size_t		     i;

	pthread_mutex_lock(&r->lock);
	while (r->wanted && r->next < r->n) {
		i = r->next++;
		pthread_mutex_unlock(&r->lock);
		look_up(r->names[i], &r->ips[i]);
		pthread_mutex_lock(&r->lock);
		if (--r->left == 0 && r->wanted)
			(void)uv_async_send(&r->async); /* it is open as long as the job is wanted */
	}
	pthread_mutex_unlock(&r->lock);
	unref(r);
	return NULL;
}

static void
closed(uv_handle_t *h)
{
	unref((struct loop_resolve *)h);
}

struct loop_resolve *
loop_resolve_free(struct loop_resolve *r)
{
	if (r == NULL)
		return NULL;
	pthread_mutex_lock(&r->lock);
	r->wanted = false;
	pthread_mutex_unlock(&r->lock);
	uv_close((uv_handle_t *)&r->async, closed);
	return NULL;
}

static void
known(uv_async_t *async)
{
	struct loop_resolve *r = (struct loop_resolve *)async;

	r->cb(r->ips, r->n, r->arg);
	(void)loop_resolve_free(r); /* always NULL */
}

static int
start_threads(struct loop_resolve *r)
{
	pthread_attr_t attr;
	pthread_t      thread;
	sigset_t       all, old;
	int	       err = 0;
	size_t	       want = MIN(r->n, (size_t)THREADS_MAX), started = 0;

	(void)pthread_attr_init(&attr); /* neither can fail */
	(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old); /* signals are the loop's */
	while (err == 0 && started < want) {
		pthread_mutex_lock(&r->lock);
		r->refs++;
		pthread_mutex_unlock(&r->lock);
		err = pthread_create(&thread, &attr, run, r);
		if (err != 0)
			unref(r);
		else
			started++;
	}
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return started > 0 ? 0 : -err;
}

int
loop_resolve_start(struct loop *l, const char *const *names, size_t n, loop_resolve_cb cb, void *arg,
		   struct loop_resolve **ret)
{
	struct loop_resolve *r = calloc(1, sizeof(*r));
	int		     err;

	if (r == NULL)
		return -ENOMEM;
	*r	 = (struct loop_resolve){.refs = 1, .wanted = true, .left = n, .cb = cb, .arg = arg};
	r->names = calloc(n + 1, sizeof(*r->names));
	r->ips	 = calloc(n + 1, sizeof(*r->ips));
	pthread_mutex_init(&r->lock, NULL);
	err = n == 0 ? -EINVAL : r->names == NULL || r->ips == NULL ? -ENOMEM : 0;
	for (; err == 0 && r->n < n; r->n++) {
		r->names[r->n] = strdup(names[r->n]);
		if (r->names[r->n] == NULL)
			err = -ENOMEM;
	}
	if (err == 0)
		err = uv_async_init(&l->uv, &r->async, known);
	if (err < 0) {
		unref(r);
		return err;
	}
	err = start_threads(r);
	if (err < 0)
		return loop_resolve_free(r), err;
	*ret = r;
	return 0;
}
