/*
 * getaddrinfo() on one detached thread per lookup. libuv's pool runs two lookups at a time and
 * cannot abandon one, so two names that hang would delay all others and the end of the program.
 */
#include "lookup_private.h"

#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/util.h"

#define STACK_BYTES (512 * KIB)
#define RETRY_MS    20 /* while the process cannot create more threads */

struct rpc_lookup {
	atomic_uint          refs; /* the two handles and the thread */
	uv_async_t           finished;
	uv_timer_t           retry;
	pthread_mutex_t      lock; /* keeps `finished` open while the thread signals it */
	bool                 cancelled;
	int                  error;
	struct rpc_addresses addresses;
	rpc_lookup_cb        cb;
	void                *arg;
	char                 port[8];
	char                 host[];
};

static void
unref(struct rpc_lookup *l)
{
	if (atomic_fetch_sub(&l->refs, 1) > 1)
		return;
	pthread_mutex_destroy(&l->lock);
	free(l);
}

static void
add_family(struct rpc_addresses *to, const struct addrinfo *list, int family)
{
	for (const struct addrinfo *a = list; a != NULL && to->n < RPC_ADDRESSES_MAX;
	     a                        = a->ai_next) {
		bool wanted = a->ai_family == family;

		for (size_t i = 0; wanted && i < to->n; i++)
			wanted = memcmp(&to->v[i], a->ai_addr, a->ai_addrlen) != 0;
		if (wanted)
			memcpy(&to->v[to->n++], a->ai_addr, a->ai_addrlen);
	}
}

static void *
thread_main(void *arg)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	struct rpc_lookup    *l     = arg;
	struct addrinfo      *list  = NULL;

	l->error = getaddrinfo(l->host, l->port, &hints, &list);
	if (l->error == 0) {
		add_family(&l->addresses, list, AF_INET);
		add_family(&l->addresses, list, AF_INET6);
		freeaddrinfo(list);
		if (l->addresses.n == 0)
			l->error = EAI_NONAME;
	}
	pthread_mutex_lock(&l->lock);
	if (!l->cancelled)
		(void)uv_async_send(&l->finished); /* cannot fail on an open handle */
	pthread_mutex_unlock(&l->lock);
	unref(l);
	return NULL;
}

static void
start_thread(uv_timer_t *retry)
{
	struct rpc_lookup *l = retry->data;
	pthread_attr_t     attr;
	pthread_t          thread;
	sigset_t           all, old;

	pthread_attr_init(&attr);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	atomic_fetch_add(&l->refs, 1);
	if (pthread_create(&thread, &attr, thread_main, l) != 0) {
		atomic_fetch_sub(&l->refs, 1);
		(void)uv_timer_start(retry, start_thread, RETRY_MS, 0); /* it is open */
	}
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
}

static void
on_closed(uv_handle_t *handle)
{
	unref(handle->data);
}

struct rpc_lookup *
rpc_lookup_cancel(struct rpc_lookup *l)
{
	if (l == NULL)
		return NULL;
	pthread_mutex_lock(&l->lock);
	l->cancelled = true;
	pthread_mutex_unlock(&l->lock);
	uv_close((uv_handle_t *)&l->finished, on_closed);
	uv_close((uv_handle_t *)&l->retry, on_closed);
	return NULL;
}

static void
on_finished(uv_async_t *finished)
{
	struct rpc_lookup *l = finished->data;

	rpc_lookup_cancel(l); /* the memory stays until the handles have closed */
	l->cb(l->error, &l->addresses, l->arg);
}

int
rpc_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, rpc_lookup_cb cb, void *arg,
		 struct rpc_lookup **ret)
{
	size_t             size = strlen(host) + 1;
	struct rpc_lookup *l    = calloc(1, sizeof(*l) + size);
	int                r;

	if (l == NULL)
		return -ENOMEM;
	r = uv_async_init(loop, &l->finished, on_finished);
	if (r < 0) {
		free(l);
		return r;
	}
	(void)uv_timer_init(loop, &l->retry); /* cannot fail */
	atomic_init(&l->refs, 2);
	pthread_mutex_init(&l->lock, NULL);
	memcpy(l->host, host, size);
	(void)snprintf(l->port, sizeof(l->port), "%u", port);
	l->finished.data = l;
	l->retry.data    = l;
	l->cb            = cb;
	l->arg           = arg;
	start_thread(&l->retry);
	*ret = l;
	return 0;
}
