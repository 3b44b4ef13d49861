/*
 * getaddrinfo() on one detached thread per lookup. libuv's pool runs two lookups at a time and
 * cannot abandon one, so two names that hang would delay all others and the end of the program.
 */
#include "loop/lookup.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "common/host_names.h"
#include "common/thread_guard.h"
#include "common/util.h"

#define STACK_BYTES (512 * KIB)
#define RETRY_MS    20 /* while the process cannot create more threads */

struct loop_lookup {
	atomic_uint      refs; /* the two handles and the thread */
	uv_async_t       finished;
	uv_timer_t       retry;
	pthread_mutex_t  lock; /* keeps `finished` open while the thread signals it */
	bool             cancelled;
	int              error;
	struct addrinfo *list;
	int              family;
	loop_lookup_cb   cb;
	void            *arg;
	loop_lookup_fn   work, release; /* of a batch; else NULL */
	char             port[8];
	char             host[];
};

static void
unref(struct loop_lookup *l)
{
	if (atomic_fetch_sub(&l->refs, 1) > 1)
		return;
	if (l->release != NULL)
		l->release(l->arg);
	if (l->list != NULL)
		freeaddrinfo(l->list);
	pthread_mutex_destroy(&l->lock);
	free(l);
}

static void *
thread_main(void *arg)
{
	struct loop_lookup   *l     = arg;
	const struct addrinfo hints = {
	    .ai_family = l->family, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	struct addrinfo *list = NULL;

	thread_guard();
	if (l->work != NULL)
		l->work(l->arg);
	else
		l->error = getaddrinfo(l->host, l->port, &hints, &list);
	if (l->error == 0)
		l->list = list;
	if (l->list != NULL)
		host_names_resolved(l->host, l->list);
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
	struct loop_lookup *l = retry->data;
	pthread_attr_t      attr;
	pthread_t           thread;
	sigset_t            all, old;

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

struct loop_lookup *
loop_lookup_cancel(struct loop_lookup *l)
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
	struct loop_lookup *l = finished->data;

	loop_lookup_cancel(l); /* the memory stays until the handles have closed */
	l->cb(l->error, l->list, l->arg);
}

static int
lookup_new(uv_loop_t *loop, const char *host, loop_lookup_cb cb, void *arg,
	   struct loop_lookup **ret)
{
	size_t              size = strlen(host) + 1;
	struct loop_lookup *l    = calloc(1, sizeof(*l) + size);
	int                 r;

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
	l->finished.data = l;
	l->retry.data    = l;
	l->cb            = cb;
	l->arg           = arg;
	*ret             = l;
	return 0;
}

int
loop_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, int family, loop_lookup_cb cb,
		  void *arg, struct loop_lookup **ret)
{
	int r = lookup_new(loop, host, cb, arg, ret);

	if (r < 0)
		return r;
	(void)snprintf((*ret)->port, sizeof((*ret)->port), "%u", port);
	(*ret)->family = family;
	start_thread(&(*ret)->retry);
	return 0;
}

int
loop_lookup_start_batch(uv_loop_t *loop, loop_lookup_fn work, loop_lookup_cb cb,
			loop_lookup_fn release, void *arg, struct loop_lookup **ret)
{
	int r = lookup_new(loop, "", cb, arg, ret);

	if (r < 0)
		return r;
	(*ret)->work    = work;
	(*ret)->release = release;
	start_thread(&(*ret)->retry);
	return 0;
}
