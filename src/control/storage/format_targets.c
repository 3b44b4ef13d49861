/* Warns of formatted hosts that can share no pool with each other, or with the replicas' hosts. */
#include "control/control_private.h"
#include "control/storage/format.h"
#include "health/target_counts.h"

#define ANSWER_MS 2000

struct comparison {
	struct ctl_arena           *arena;
	struct health_target_counts counts;
	VEC(const char *) replicas; /* those that were not among the hosts */
	bool knows_replicas;
};

static void
comparison_fini(struct comparison *x)
{
	health_target_counts_fini(&x->counts);
	vec_fini(&x->replicas);
	(void)ctl_arena_free(x->arena);
}

static void
take_number(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	    void *arg)
{
	struct comparison         *x     = arg;
	struct health_target_count count = {
	    .rank    = DAOSCTL_RANK_NIL,
	    .host    = ctl_arena_text(x->arena, host),
	    .targets = health_targets_of_host((const Health__HostStatusResp *)resp)};

	(void)vec_push(&x->counts.list, count); /* only a warning is lost */
}

static void
take_formatted_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
		    void *arg)
{
	const Health__HostStatusResp *m = (const Health__HostStatusResp *)resp;
	struct comparison            *x = arg;

	if (health_targets_of_host(m) == 0)
		return;
	take_number(host, status, resp, x);
	for (size_t i = 0; !x->knows_replicas && i < m->n_replicas; i++)
		(void)vec_push(&x->replicas,
			       ctl_arena_text(x->arena, m->replicas[i])); /* as above */
	x->knows_replicas = true;
	for (size_t i = x->replicas.n; i > 0; i--)
		if (str_eq(x->replicas.v[i - 1], m->address))
			vec_remove(&x->replicas, i - 1);
}

/* A failure leaves the numbers unknown. */
static void
ask(struct daosctl *c, const char *const *hosts, size_t n, ctl_take_host_fn take,
    struct comparison *x)
{
	Health__HostStatusReq req = HEALTH__HOST_STATUS_REQ__INIT;

	(void)ctl_hosts_sync_within(c, ANSWER_MS, "HostStatus", &health__health_svc__descriptor,
				    &req.base, hosts, n, take, x, NULL);
}

void
ctl_format_warn_of_targets(struct daosctl *c, const char *const *hosts, size_t n)
{
	_cleanup_(comparison_fini) struct comparison x    = {0};
	_cleanup_(freep) char                       *text = NULL;

	if (c->pool_warning == NULL || ctl_arena_new(&x.arena) < 0)
		return;
	ask(c, hosts, n, take_formatted_host, &x);
	if (x.replicas.n > 0)
		ask(c, x.replicas.v, x.replicas.n, take_number, &x);
	if (ctl_arena_error(x.arena) == 0 && health_targets_are_mixed(&x.counts))
		text = health_targets_format_warning(&x.counts);
	if (text != NULL)
		c->pool_warning(text, c->pool_warning_arg);
}
