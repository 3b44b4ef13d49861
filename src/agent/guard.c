/*
 * The hosts of each new answer of the management service are added once. A running client learns of
 * added hosts from the engines, so a timer asks the service again while pool handles are open.
 */
#include "agent/guard_private.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "common/client_env.h"
#include "common/log.h"
#include "guard/guard.h"

#define REFRESH_MIN_MS    30000
#define REFRESH_PER_TRUST 10 /* a large system is asked less often */

struct agent_guard {
	struct loop                *loop;
	struct agent_attach_cache  *cache;
	const struct agent_handles *handles;
	struct agent_attach_info   *covered;    /* needs no further work; may be NULL */
	uint64_t                    refresh_ms; /* 0: this system needs no guard */
	struct loop_timer          *timer;
	struct agent_waiter         waiter;
	bool                        is_waiting;
	char                       *problem; /* what the log says; NULL: none */
};

/* A client cannot outlive its own host. */
static bool
is_loopback(const struct hw_ip *ip)
{
	return ip->family == AF_INET ? ip->bytes[0] == IN_LOOPBACKNET
				     : memcmp(ip->bytes, &in6addr_loopback, sizeof(ip->bytes)) == 0;
}

static bool
has_tcp_peers(const struct agent_attach_info *info)
{
	vec_foreach (&info->addresses.v, ip)
		if (!is_loopback(ip))
			return client_env_applies(info->hint->provider);
	return false;
}

static int
add_hosts(const struct hw_ips *addresses, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	int                   r  = guard_open(&fd, f);

	vec_foreach (&addresses->v, ip)
		if (r == 0 && !is_loopback(ip))
			r = guard_add_host(fd, ip->family, ip->bytes, f);
	return r;
}

static void
report(struct agent_guard *g, enum log_level level, const struct fault *f)
{
	if (g->problem != NULL && str_eq(g->problem, f->description))
		return;
	free(g->problem);
	g->problem = strdup(f->description);
	log_at(level, "clients can hang when a storage host dies, because %s; %s", f->description,
	       f->resolution);
}

/* Whether the servers allow it. A site that has turned the guard off needs no message. */
static bool
is_allowed(struct agent_guard *g, const Mgmt__ClientNetHint *hint)
{
	const struct cfg_list variables = {.v = hint->env_vars, .n = hint->n_env_vars};
	const char           *value     = cfg_env_get(&variables, CLIENT_ENV_GUARD);
	struct fault          f         = FAULT_INIT;

	if (value != NULL)
		return str_eq(value, "1");
	(void)fault_plain(&f, -ENOTSUP,
			  "the guard needs servers that give keep-alive to all of their engines' "
			  "connections");
	fault_resolve(&f, "run the daos_server of this agent's release");
	report(g, LOG_LEVEL_NOTICE, &f);
	return false;
}

void
agent_guard_cover(struct agent_guard *g, struct agent_attach_info *info)
{
	struct fault f = FAULT_INIT;

	if (info == g->covered)
		return;
	g->covered    = agent_attach_info_unref(g->covered);
	g->refresh_ms = 0;
	if (has_tcp_peers(info) && is_allowed(g, info->hint)) {
		g->refresh_ms = MAX(agent_attach_trust_ms(info->n_ranks, 0) * REFRESH_PER_TRUST,
				    REFRESH_MIN_MS);
		agent_guard_follow(g);
		if (add_hosts(&info->addresses, &f) < 0) {
			report(g, LOG_LEVEL_ERROR, &f);
			return; /* the next client tries again */
		}
		if (g->problem != NULL)
			log_notice("the guard now ends connections to dead storage hosts");
		free(TAKE_PTR(g->problem));
	}
	info->refs++;
	g->covered = info;
}

/* The times follow this host's uptime, so that the agents of one job do not ask at once. */
void
agent_guard_follow(struct agent_guard *g)
{
	if (g->refresh_ms > 0 && !g->is_waiting && !loop_timer_active(g->timer))
		loop_timer_start(g->timer, g->refresh_ms - loop_now_ms(g->loop) % g->refresh_ms, 0);
}

void
agent_guard_resume(struct agent_guard *g)
{
	g->refresh_ms = REFRESH_MIN_MS; /* until the first answer */
	agent_guard_follow(g);
}

static void
on_info(struct agent_waiter *w, int32_t status)
{
	struct agent_guard *g = container_of(w, struct agent_guard, waiter);

	g->is_waiting = false;
	if (status == 0) {
		struct agent_attach_info *info = agent_attach_cache_ref(g->cache);

		/* A restart of the guard may have emptied its map. */
		g->covered = agent_attach_info_unref(g->covered);
		agent_guard_cover(g, info);
		(void)agent_attach_info_unref(info);
	}
	agent_guard_follow(g);
}

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct agent_guard *g = arg;

	if (agent_handles_is_empty(g->handles))
		return;
	g->is_waiting = true;
	agent_attach_cache_get(g->cache, &g->waiter);
}

int
agent_guard_new(struct loop *loop, struct agent_attach_cache *cache,
		const struct agent_handles *handles, struct agent_guard **ret)
{
	struct agent_guard *g = malloc(sizeof(*g));
	int                 r;

	if (g == NULL)
		return -ENOMEM;
	*g = (struct agent_guard){
	    .loop = loop, .cache = cache, .handles = handles, .waiter.wake = on_info};
	r = loop_timer_new(loop, on_timer, g, &g->timer);
	if (r < 0)
		free(g);
	else
		*ret = g;
	return r;
}

struct agent_guard *
agent_guard_free(struct agent_guard *g)
{
	if (g == NULL)
		return NULL;
	(void)loop_timer_free(g->timer);
	(void)agent_attach_info_unref(g->covered);
	free(g->problem);
	free(g);
	return NULL;
}
