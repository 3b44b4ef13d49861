/* Reads the free space of the new ranks from their hosts, and compares the planned pools with it. */
#include "control/extend/extend_private.h"
#include "ctl/ctl.pb-c.h"

/* ---- the ranks ---- */

static struct ctl_rank_space *
find_rank(const struct ctl_extension *x, uint32_t rank)
{
	vec_foreach (&x->space, s)
		if (s->rank == rank)
			return s;
	return NULL;
}

static int
take_drives(struct ctl_extension *x, const struct daosctl_nvme_device *ctrlr)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ctrlr->n_smd_devices; i++) {
		const struct daosctl_smd_device *d     = &ctrlr->smd_devices[i];
		struct ctl_rank_space           *s     = find_rank(x, d->rank);
		struct ctl_drive_space           drive = {
			      .roles         = d->roles,
			      .n_targets     = d->n_targets,
			      .has_services  = d->has_sys_xs,
			      .cluster_bytes = d->cluster_size,
			      .free_bytes = str_eq(ctrlr->dev_state, "NORMAL") ? d->avail_bytes : 0};

		if (s == NULL)
			continue;
		s->service_bytes = d->rdb_size ?: s->service_bytes;
		r                = vec_push(&s->drives, drive);
	}
	return r;
}

static int
take_host(struct ctl_extension *x, const struct daosctl_storage *host)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < host->n_scm_namespaces; i++) {
		const struct daosctl_scm_mount *m = host->scm_namespaces[i].mount;

		if (m == NULL || !rank_set_has(&x->ranks, m->rank) || find_rank(x, m->rank) != NULL)
			continue;
		/* The usable bytes leave out one replica of a service, and little else. */
		r = vec_push(&x->space, (struct ctl_rank_space){
					    .rank           = m->rank,
					    .scm_free_bytes = m->avail_bytes,
					    .service_bytes  = m->avail_bytes -
							     MIN(m->usable_bytes, m->avail_bytes)});
	}
	for (size_t i = 0; r == 0 && i < host->n_nvme_devices; i++)
		r = take_drives(x, &host->nvme_devices[i]);
	return r;
}

static int
by_rank(const void *a, const void *b)
{
	const struct ctl_rank_space *x = a, *y = b;

	return (x->rank > y->rank) - (x->rank < y->rank);
}

static int
take_scan(struct ctl_extension *x, const struct daosctl_storage_resp *scan, struct daosctl_error *e)
{
	if (scan->errors.n > 0)
		return ctl_error_set(e, -EREMOTEIO, "cannot read the free space of %s: %s",
				     scan->errors.v[0].hosts, scan->errors.v[0].text);
	for (size_t i = 0; i < scan->n_hosts; i++)
		if (take_host(x, &scan->hosts[i].storage) != 0)
			return ctl_error_set(e, -ENOMEM, "out of memory");
	rank_set_foreach(&x->ranks, rank)
	{
		if (find_rank(x, (uint32_t)rank) == NULL)
			return ctl_error_set(e, -EREMOTEIO,
					     "rank %u reports no free space; " MARK_FIX
					     "find the cause: " CMD("dmg system health"),
					     (uint32_t)rank);
	}
	qsort(x->space.v, x->space.n, sizeof(*x->space.v), by_rank);
	return 0;
}

static int
scan_hosts(struct ctl_extension *x, struct daosctl_error *e)
{
	struct daosctl_storage_resp scan;
	int r = ctl_storage_scan(x->c, &(struct daosctl_storage_scan_req){.usage = true},
				 x->hosts.v, x->hosts.n, &scan, e);

	if (r != 0)
		return r;
	r = take_scan(x, &scan, e);
	daosctl_storage_resp_fini(&scan);
	return r;
}

/* ---- space that an interrupted extension has taken ---- */

static void
take_shards(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	    void *arg)
{
	const Ctl__SmdQueryResp *m = (const Ctl__SmdQueryResp *)message;
	struct ctl_extension    *x = arg;

	for (size_t i = 0; status->code == RPC_OK && i < m->n_ranks; i++) {
		const Ctl__SmdQueryResp__RankResp *rank = m->ranks[i];

		for (size_t k = 0; k < rank->n_pools; k++)
			vec_foreach (&x->pools, p)
				if (str_eq_nocase(p->result->uuid, rank->pools[k]->uuid))
					(void)rank_set_add(&p->allocated,
							   rank->rank); /* or it counts twice */
	}
}

/* An engine creates the shards before it changes the map, and uses them again at the next attempt. */
static int
find_shards(struct ctl_extension *x, struct daosctl_error *e)
{
	Ctl__SmdQueryReq m = CTL__SMD_QUERY_REQ__INIT;

	m.omit_devices = true;
	m.rank         = DAOSCTL_ANY_RANK;
	return ctl_hosts_sync(x->c, "SmdQuery", &ctl__ctl_svc__descriptor, &m.base, x->hosts.v,
			      x->hosts.n, take_shards, x, e);
}

/* ---- the comparison ---- */

static bool
needs_space(const struct ctl_extend_pool *p, const struct ctl_rank_space *s)
{
	return p->result->status == DAOSCTL_EXTEND_PLANNED && rank_set_has(&p->added, s->rank) &&
	       !rank_set_has(&p->allocated, s->rank);
}

static void
add_pool(struct ctl_extension *x, const struct ctl_extend_pool *p)
{
	vec_foreach (&x->space, s)
		if (needs_space(p, s))
			ctl_rank_space_add(s, &p->demand);
}

static void
clear(struct ctl_extension *x)
{
	vec_foreach (&x->space, s)
		ctl_rank_space_clear(s);
}

static bool
add_all_pools(struct ctl_extension *x)
{
	clear(x);
	vec_foreach (&x->pools, p)
		add_pool(x, p);
	vec_foreach (&x->space, s)
		if (!ctl_rank_space_fits(s, NULL))
			return false;
	return true;
}

static int
describe_space(struct ctl_extension *x)
{
	_cleanup_(rank_set_fini) struct rank_set fitting = RANK_SET_INIT;
	struct daosctl_extend_space             *v =
	    ctl_arena_alloc(x->arena, x->space.n * CTL_TIERS_MAX, sizeof(*v));
	size_t n = 0;

	if (v == NULL)
		return -ENOMEM;
	vec_foreach (&x->space, s) {
		struct ctl_tier_space tiers[CTL_TIERS_MAX];
		size_t n_tiers = s->scm_needed_bytes > 0 ? ctl_rank_space_tiers(s, tiers) : 0;

		for (size_t i = 0; i < n_tiers; i++)
			v[n++] = (struct daosctl_extend_space){
			    s->rank, tiers[i].name, tiers[i].needed_bytes, tiers[i].free_bytes};
		if (ctl_rank_space_fits(s, NULL) && rank_set_add(&fitting, s->rank) < 0)
			return -ENOMEM;
	}
	x->result.space         = v;
	x->result.n_space       = n;
	x->result.fitting_ranks = ctl_arena_take(x->arena, rank_set_text(&fitting));
	return ctl_arena_error(x->arena);
}

/* A pool stays planned if it fits beside the earlier ones that did. */
static void
choose_what_fits(struct ctl_extension *x)
{
	clear(x);
	vec_foreach (&x->pools, p) {
		bool fits = true;

		vec_foreach (&x->space, s)
			fits = fits && (!needs_space(p, s) || ctl_rank_space_fits(s, &p->demand));
		if (fits) {
			add_pool(x, p);
			continue;
		}
		p->result->status  = DAOSCTL_EXTEND_NO_SPACE;
		p->result->errored = true;
		p->result->msg     = "the pool does not fit";
	}
}

int
ctl_extend_check_space(struct ctl_extension *x, struct daosctl_error *e)
{
	int r = scan_hosts(x, e);

	if (r == 0 && !add_all_pools(x))
		r = find_shards(x, e);
	if (r != 0)
		return r;
	x->result.fits = add_all_pools(x);
	if (describe_space(x) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	if (!x->result.fits)
		choose_what_fits(x);
	return 0;
}
