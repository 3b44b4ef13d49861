/*
 * Host names to IPv4 addresses. A few threads take the names of a list in turn, so the loop has no
 * work for each name, and a name that hangs delays one thread only.
 */
#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/host_names.h"
#include "loop/lookup.h"
#include "loop/loop.h"
#include "loop/loop_private.h"

#define WINDOW 8 /* names asked for at the same time */

struct slot {
	struct loop_resolve *job;
	struct loop_lookup  *lookup; /* NULL when it has ended */
};

struct loop_resolve {
	atomic_uint     refs; /* the owner and each slot that was started */
	atomic_size_t   next;
	struct slot     slots[WINDOW];
	char          **names; /* their texts follow, in the same allocation */
	struct loop_ip *ips;
	size_t          n, running;
	loop_resolve_cb cb;
	void           *arg;
};

static void
unref(struct loop_resolve *r)
{
	if (atomic_fetch_sub(&r->refs, 1) > 1)
		return;
	free((void *)r->names);
	free(r->ips);
	free(r);
}

struct loop_resolve *
loop_resolve_free(struct loop_resolve *r)
{
	if (r == NULL)
		return NULL;
	atomic_store(&r->next, r->n);
	for (size_t i = 0; i < WINDOW; i++)
		(void)loop_lookup_cancel(r->slots[i].lookup); /* always NULL */
	unref(r);
	return NULL;
}

static void
keep_addresses(const struct addrinfo *list, struct loop_ip *ret)
{
	struct in_addr least = {.s_addr = INADDR_NONE};

	for (const struct addrinfo *a = list; a != NULL; a = a->ai_next) {
		struct in_addr ip = ((struct sockaddr_in *)a->ai_addr)->sin_addr;

		if (ntohl(ip.s_addr) < ntohl(least.s_addr))
			least = ip;
		if (ret->n_all < ARRAY_SIZE(ret->all))
			ret->all[ret->n_all++] = ip.s_addr;
	}
	(void)inet_ntop(AF_INET, &least, ret->s, sizeof(ret->s)); /* there is room */
}

/* On the slot's thread. */
static void
look_up(void *arg)
{
	const struct addrinfo hints = {
	    .ai_family = AF_INET, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	struct loop_resolve *r = ((struct slot *)arg)->job;

	for (size_t i; (i = atomic_fetch_add(&r->next, 1)) < r->n;) {
		struct addrinfo *list;

		if (getaddrinfo(r->names[i], "0", &hints, &list) != 0)
			continue;
		keep_addresses(list, &r->ips[i]);
		host_names_resolved(r->names[i], list);
		freeaddrinfo(list);
	}
}

static void
slot_ended(int error, const struct addrinfo *list, void *arg)
{
	struct slot         *s = arg;
	struct loop_resolve *r = s->job;

	s->lookup = NULL;
	if (--r->running > 0)
		return;
	r->cb(r->ips, r->n, r->arg);
	(void)loop_resolve_free(r); /* always NULL */
}

static void
slot_release(void *arg)
{
	unref(((struct slot *)arg)->job);
}

static char **
copy_names(const char *const *names, size_t n)
{
	size_t bytes = n * sizeof(char *);
	char **copy, *text;

	for (size_t i = 0; i < n; i++)
		bytes += strlen(names[i]) + 1;
	copy = malloc(bytes);
	if (copy == NULL)
		return NULL;
	text = (char *)(copy + n);
	for (size_t i = 0; i < n; i++) {
		copy[i] = text;
		text    = stpcpy(text, names[i]) + 1;
	}
	return copy;
}

int
loop_resolve_start(struct loop *l, const char *const *names, size_t n, loop_resolve_cb cb, void *arg,
		   struct loop_resolve **ret)
{
	struct loop_resolve *r = n > 0 ? calloc(1, sizeof(*r)) : NULL;
	int                  err;

	if (r == NULL)
		return n > 0 ? -ENOMEM : -EINVAL;
	*r       = (struct loop_resolve){.refs = 1, .n = n, .cb = cb, .arg = arg};
	r->names = copy_names(names, n);
	r->ips   = calloc(n, sizeof(*r->ips));
	err      = r->names == NULL || r->ips == NULL ? -ENOMEM : 0;
	while (err == 0 && r->running < MIN(n, (size_t)WINDOW)) {
		struct slot *s = &r->slots[r->running];

		s->job = r;
		err = loop_lookup_start_batch(&l->uv, look_up, slot_ended, slot_release, s, &s->lookup);
		if (err == 0) {
			atomic_fetch_add(&r->refs, 1); /* its handles are open, so it cannot end first */
			r->running++;
		}
	}
	if (err < 0) {
		(void)loop_resolve_free(r); /* always NULL */
		return err;
	}
	*ret = r;
	return 0;
}
