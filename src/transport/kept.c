/*
 * Connections that stay open for the next request to the same host: a system command asks each host several times, and over TLS a
 * new connection costs far more than a request.
 */
#include <stdlib.h>
#include <string.h>

#include "common/deadline.h"
#include "common/vec.h"
#include "transport/internal.h"

#define KEPT_MAX 1024 /* one with TLS takes 50 KB */

struct ctl_kept {
	char               *host;
	uint16_t            port;
	struct rpc_channel *channel;
	unsigned            users;
	uint64_t            until_ms; /* closed then, unless it is in use */
};

struct ctl_kept_list {
	VEC(struct ctl_kept *) all; /* by host and port */
	struct loop_timer *timer;   /* for the one that is due first, or none */
	uint64_t           due_ms;
};

static int
compare(const struct ctl_kept *k, const char *host, uint16_t port)
{
	int d = strcmp(k->host, host);

	return d != 0 ? d : k->port - port;
}

/* Where it is, or belongs. */
static size_t
position(const struct ctl_kept_list *l, const char *host, uint16_t port)
{
	size_t from = 0, to = l->all.n;

	while (from < to) {
		size_t middle = (from + to) / 2;

		if (compare(l->all.v[middle], host, port) < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

static void
kept_free(struct ctl_kept *k)
{
	(void)rpc_channel_free(k->channel); /* always NULL */
	free(k->host);
	free(k);
}

static struct ctl_kept *
add(struct ctl_client *c, struct ctl_kept_list *l, size_t at, const char *host, uint16_t port)
{
	struct rpc_channel_opts opts = ctl_client_channel(c);
	struct ctl_kept        *k    = calloc(1, sizeof(*k));

	if (k == NULL)
		return NULL;
	k->port   = port;
	k->host   = strdup(host);
	opts.host = host;
	opts.port = port;
	if (k->host == NULL || rpc_channel_new(ctl_client_io(c), &opts, &k->channel) != 0 ||
	    vec_push(&l->all, k) != 0) {
		kept_free(k);
		return NULL;
	}
	memmove(&l->all.v[at + 1], &l->all.v[at], (l->all.n - 1 - at) * sizeof(k));
	l->all.v[at] = k;
	return k;
}

struct ctl_kept *
ctl_kept_take(struct ctl_client *c, const char *host, uint16_t port)
{
	struct ctl_kept_list *l  = ctl_client_kept(c);
	size_t                at = position(l, host, port);
	struct ctl_kept      *k  = NULL;

	if (at < l->all.n && compare(l->all.v[at], host, port) == 0)
		k = l->all.v[at];
	else if (l->all.n < KEPT_MAX)
		k = add(c, l, at, host, port);
	if (k != NULL)
		k->users++;
	return k;
}

struct rpc_channel *
ctl_kept_channel(const struct ctl_kept *k)
{
	return k == NULL ? NULL : k->channel;
}

static void
arm(struct ctl_client *c, struct ctl_kept_list *l, uint64_t due_ms)
{
	uint64_t now = loop_now_ms(ctl_client_loop(c));

	l->due_ms = due_ms;
	loop_timer_start(l->timer, deadline_left_ms(due_ms, now), 0);
}

/* Closes those that are due, and comes back for the next. */
static void
close_due(struct loop_timer *t, void *arg)
{
	struct ctl_client    *c    = arg;
	struct ctl_kept_list *l    = ctl_client_kept(c);
	uint64_t              now  = loop_now_ms(ctl_client_loop(c));
	uint64_t              next = UINT64_MAX;
	size_t                n    = 0;

	vec_foreach (&l->all, p) {
		struct ctl_kept *k = *p;

		if (k->users == 0 && k->until_ms <= now) {
			kept_free(k);
			continue;
		}
		if (k->users == 0)
			next = MIN(next, k->until_ms);
		l->all.v[n++] = k;
	}
	l->all.n = n;
	if (next != UINT64_MAX)
		arm(c, l, next);
}

void
ctl_kept_return(struct ctl_client *c, struct ctl_kept *k, uint64_t keep_ms)
{
	struct ctl_kept_list *l = ctl_client_kept(c);

	if (k == NULL)
		return;
	if (keep_ms == CTL_KEEP_ALWAYS)
		k->until_ms = UINT64_MAX;
	if (--k->users > 0 || k->until_ms == UINT64_MAX)
		return;
	k->until_ms = loop_now_ms(ctl_client_loop(c)) + keep_ms;
	if (l->timer == NULL && loop_timer_new(ctl_client_loop(c), close_due, c, &l->timer) < 0)
		return; /* it stays until the client goes */
	if (!loop_timer_active(l->timer) || k->until_ms < l->due_ms)
		arm(c, l, k->until_ms);
}

struct ctl_kept_list *
ctl_kept_list_new(void)
{
	return calloc(1, sizeof(struct ctl_kept_list));
}

struct ctl_kept_list *
ctl_kept_list_free(struct ctl_kept_list *l)
{
	if (l == NULL)
		return NULL;
	vec_foreach (&l->all, k)
		kept_free(*k);
	vec_fini(&l->all);
	(void)loop_timer_free(l->timer); /* always NULL */
	free(l);
	return NULL;
}
