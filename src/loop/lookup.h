/*
 * Asynchronous lookup of one host name, for modules that use libuv. Others use
 * loop_resolve_start(). All functions and the callback run on the thread of the libuv loop.
 */
#pragma once

#include <netdb.h>
#include <stdint.h>

struct loop_lookup;
struct uv_loop_s;

/* error is 0, or an EAI_ code with a NULL list. The list and the lookup are freed afterwards. */
typedef void (*loop_lookup_cb)(int error, const struct addrinfo *list, void *arg);

/* Finds the TCP addresses of a family, which may be AF_UNSPEC. 0 or a negative errno. */
int loop_lookup_start(struct uv_loop_s *loop, const char *host, uint16_t port, int family,
		      loop_lookup_cb cb, void *arg, struct loop_lookup **ret);
/*
 * Runs work(arg), which makes lookups of its own, on the thread; cb then gets no list. release(arg)
 * comes last, also after a cancellation, and on any thread.
 */
typedef void (*loop_lookup_fn)(void *arg);
int loop_lookup_start_batch(struct uv_loop_s *loop, loop_lookup_fn work, loop_lookup_cb cb,
			    loop_lookup_fn release, void *arg, struct loop_lookup **ret);
/* Does not wait for the resolver, and the callback does not run. Accepts and returns NULL. */
struct loop_lookup *loop_lookup_cancel(struct loop_lookup *l);
