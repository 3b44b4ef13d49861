/*
 * Finds the pools that the leader would not extend because the new ranks have another number of
 * targets. So a dry run shows them, and they count for no space. The same answers tell the
 * release of the engines.
 */
#include "control/extend/extend_private.h"

#define ANSWER_MS 3000 /* a silent host fails the scan of the space anyway */

static int
add_releases(struct ctl_extension *x, const Health__HostStatusResp *status)
{
	int r = status == NULL ? vec_push(&x->releases, "") : 0;

	for (size_t i = 0; r == 0 && status != NULL && i < status->n_engines; i++) {
		const Health__EngineVersion *v = status->engines[i]->version;

		r = vec_push(&x->releases, v != NULL ? ctl_arena_text(x->arena, v->text) : "");
	}
	return r;
}

struct reading {
	struct ctl_extension *x;
	int                   r;
};

static void
take_status(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	    void *arg)
{
	struct reading *reading = arg;

	vec_foreach (&reading->x->targets.list, c)
		if (str_eq(c->host, host))
			c->targets = health_targets_of_host((const Health__HostStatusResp *)resp);
	reading->r = reading->r ?: add_releases(reading->x, (const Health__HostStatusResp *)resp);
}

int
ctl_extend_read_targets(struct ctl_extension *x, struct daosctl_error *e)
{
	Health__HostStatusReq req     = HEALTH__HOST_STATUS_REQ__INIT;
	struct reading        reading = {.x = x};
	int                   r;

	if (x->hosts.n == 0)
		return 0;
	r = ctl_hosts_sync_within(x->c, ANSWER_MS, "HostStatus", &health__health_svc__descriptor,
				  &req.base, x->hosts.v, x->hosts.n, take_status, &reading, e);
	return r == 0 && reading.r != 0 ? ctl_error_set(e, reading.r, "out of memory") : r;
}

bool
ctl_extend_engines_have(const struct ctl_extension *x, enum engine_defect defect)
{
	vec_foreach (&x->releases, release)
		if (engine_release_has(*release ?: "", defect))
			return true;
	return x->releases.n == 0;
}

int
ctl_extend_check_targets(const struct ctl_extension *x, const struct ctl_extend_pool *p,
			 const struct daosctl_pool *pool, struct daosctl_error *e)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts added = {0};
	struct fault                                                     f     = FAULT_INIT;
	int                                                              r     = 0;

	vec_foreach (&x->targets.list, c)
		if (r == 0 && rank_set_has(&p->added, c->rank))
			r = vec_push(&added.list, *c);
	r = r
		?: health_targets_check_extension(&added, pool->total_targets / pool->total_engines,
						  &f);
	if (r == 0)
		return 0;
	return ctl_error_set(e, r, "%s", f.set ? f.description : "out of memory");
}
