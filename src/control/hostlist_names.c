/* Looks the host list up on a loop of its own, since any thread may need the names first. */
#include "control/hostlist_names.h"

#include <arpa/inet.h>
#include <string.h>

#include "common/address.h"
#include "common/host_names.h"
#include "common/vec.h"
#include "config/config.h"
#include "control/control_private.h"

#define LOOKUP_MS  200
#define ADDRESS_MS 2000

struct lookups {
	struct loop         *loop;
	struct loop_resolve *job; /* NULL when it has ended */
	struct loop_ip      *ips; /* gets the results; may be NULL */
};

static void
on_resolved(const struct loop_ip *ips, size_t n, void *arg)
{
	struct lookups *x = arg;

	if (x->ips != NULL)
		memcpy(x->ips, ips, n * sizeof(*ips));
	x->job = NULL;
	loop_stop(x->loop);
}

static void
on_late(struct loop_timer *t, void *arg)
{
	loop_stop(arg);
}

/* The loop module records each name as soon as it is resolved. */
static void
look_up(const char *const *names, size_t n, uint64_t limit_ms, struct loop_ip *ret)
{
	struct lookups     x     = {.ips = ret};
	struct loop_timer *timer = NULL;

	if (loop_new(&x.loop) == 0 && loop_timer_new(x.loop, on_late, x.loop, &timer) == 0 &&
	    loop_resolve_start(x.loop, names, n, on_resolved, &x, &x.job) == 0) {
		loop_timer_start(timer, limit_ms, 0);
		loop_run(x.loop);
	}
	(void)loop_resolve_free(x.job);
	(void)loop_timer_free(timer);
	(void)loop_free(x.loop);
}

static void
learn_hostlist(void *arg)
{
	const struct cfg_control *cfg = arg;
	VEC(const char *) names       = {0};
	char **hosts                  = NULL;
	size_t n                      = 0;

	if (hostlist_with_port((const char *const *)cfg->hostlist.v, cfg->hostlist.n,
			       (unsigned)cfg->port, &hosts, &n, NULL) != 0)
		return;
	for (size_t i = 0; i < n; i++) {
		host_names_listed(hosts[i]);
		hosts[i][address_host_len(hosts[i])] = '\0';
		if (hosts[i][strspn(hosts[i], "0123456789.")] != '\0' &&
		    !str_eq(hosts[i], "localhost"))
			(void)vec_push(&names, hosts[i]); /* else the host keeps its address */
	}
	if (names.n > 0)
		look_up(names.v, names.n, LOOKUP_MS, NULL);
	vec_fini(&names);
	hostlist_free_hosts(hosts, n);
}

static int
add_addresses(const struct loop_ip *ip, const char *port, struct hostset *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ip->n_all; i++) {
		char                   text[INET_ADDRSTRLEN];
		_cleanup_(freep) char *address =
		    str_format("%s%s", inet_ntop(AF_INET, &ip->all[i], text, sizeof(text)), port);

		r = address != NULL ? hostset_insert(out, address, NULL) : -ENOMEM;
	}
	return r;
}

int
ctl_add_host_addresses(const char *const *hosts, size_t n, struct hostset *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	const char                                 **names;
	struct loop_ip                              *ips;
	int                                          r = n > 0 ? ctl_arena_new(&a) : 0;

	if (n == 0 || r < 0)
		return r;
	names = ctl_arena_alloc(a, n, sizeof(*names));
	ips   = ctl_arena_alloc(a, n, sizeof(*ips));
	for (size_t i = 0; names != NULL && i < n; i++)
		names[i] = ctl_arena_take(a, address_host_dup(hosts[i]));
	r = ctl_arena_error(a);
	if (r == 0)
		look_up(names, n, ADDRESS_MS, ips);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_addresses(&ips[i], address_port_suffix(hosts[i]), out);
	return r;
}

void
ctl_use_host_names(struct daosctl *c)
{
	if (c->cfg->port > 0 && c->cfg->port <= UINT16_MAX)
		host_names_enable((uint16_t)c->cfg->port, learn_hostlist, c->cfg);
}
