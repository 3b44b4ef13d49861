/* Host names to IPv4 addresses: a sliding window of lookups over a list of names. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "loop/lookup.h"
#include "loop/loop.h"
#include "loop/loop_private.h"

#define WINDOW 8 /* names asked for at the same time */

struct slot {
	struct loop_resolve *job;
	struct loop_lookup  *lookup; /* NULL when idle */
	size_t		     index;
};

struct loop_resolve {
	struct loop    *loop;
	struct slot	slots[WINDOW];
	char	      **names;
	struct loop_ip *ips;
	size_t		n, next, running;
	loop_resolve_cb cb;
	void	       *arg;
};

struct loop_resolve *
loop_resolve_free(struct loop_resolve *r)
{
	if (r == NULL)
		return NULL;
	for (size_t i = 0; i < WINDOW; i++)
		(void)loop_lookup_cancel(r->slots[i].lookup); /* always NULL */
	for (size_t i = 0; i < r->n; i++)
		free(r->names[i]);
	free(r->names);
	free(r->ips);
	free(r);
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

static void found(int error, const struct addrinfo *list, void *arg);

static int
start_next(struct loop_resolve *r, struct slot *s)
{
	int err;

	*s  = (struct slot){.job = r, .index = r->next++};
	err = loop_lookup_start(&r->loop->uv, r->names[s->index], 0, AF_INET, found, s, &s->lookup);
	if (err == 0)
		r->running++;
	return err;
}

static void
found(int error, const struct addrinfo *list, void *arg)
{
	struct slot	    *s = arg;
	struct loop_resolve *r = s->job;

	s->lookup = NULL;
	r->running--;
	if (error == 0)
		keep_addresses(list, &r->ips[s->index]);
	/* Without memory a name gets no address, as when the resolver itself has none. */
	while (r->next < r->n && start_next(r, s) < 0)
		continue;
	if (r->running > 0)
		return;
	r->cb(r->ips, r->n, r->arg);
	(void)loop_resolve_free(r); /* always NULL */
}

int
loop_resolve_start(struct loop *l, const char *const *names, size_t n, loop_resolve_cb cb, void *arg,
		   struct loop_resolve **ret)
{
	struct loop_resolve *r = calloc(1, sizeof(*r));
	int		     err;

	if (r == NULL)
		return -ENOMEM;
	*r	 = (struct loop_resolve){.loop = l, .cb = cb, .arg = arg};
	r->names = calloc(n + 1, sizeof(*r->names));
	r->ips	 = calloc(n + 1, sizeof(*r->ips));
	err	 = n == 0 ? -EINVAL : r->names == NULL || r->ips == NULL ? -ENOMEM : 0;
	for (; err == 0 && r->n < n; r->n++) {
		r->names[r->n] = strdup(names[r->n]);
		if (r->names[r->n] == NULL)
			err = -ENOMEM;
	}
	for (size_t i = 0; err == 0 && i < MIN(n, (size_t)WINDOW); i++)
		err = start_next(r, &r->slots[i]);
	if (err < 0)
		return loop_resolve_free(r), err;
	*ret = r;
	return 0;
}
