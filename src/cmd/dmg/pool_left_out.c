/*
 * Compares a new pool with the reservations. The queries serve only the notices: if one fails, as
 * on a server without reservations, nothing is said.
 */
#include "pool_left_out.h"

#include <daos_control/maintenance.h>

#include "common/der.h"
#include "common/host_names.h"
#include "common/hostlist.h"
#include "common/pool_prop.h"
#include "common/ranks.h"
#include "common/vec.h"

struct left_out {
	char  *hosts, *ranks;
	size_t n_domains; /* of these ranks and those of the pool */
};

static void
left_out_fini(struct left_out *x)
{
	free(x->hosts);
	free(x->ranks);
}

/* A host that is being removed is not missed. */
static int
read_reserved(struct daosctl *c, struct rank_set *ret)
{
	struct daosctl_reservations list;
	int                         r = daosctl_maintenance_list(c, &list, NULL);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < list.n; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

		if (str_eq(list.v[i].kind, "maintenance") || str_eq(list.v[i].kind, "restart"))
			r = rank_set_parse(&ranks, list.v[i].ranks, NULL)
				?: rank_set_merge(ret, &ranks);
	}
	daosctl_reservations_fini(&list);
	return r;
}

static int
describe(const struct daosctl_system_query_resp *system, const struct rank_set *reserved,
	 const struct rank_set *used, struct left_out *ret)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct hostset                          *hosts = NULL;
	VEC(const char *) domains                      = {0};
	int r                                          = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < system->n_members; i++) {
		const struct daosctl_member *m = &system->members[i];
		bool is_used = rank_set_has(used, m->rank), is_known = false;

		if (!is_used &&
		    (!rank_set_has(reserved, m->rank) || m->state == DAOSCTL_STATE_ADMIN_EXCLUDED))
			continue;
		if (!is_used)
			r = rank_set_add(&ranks, m->rank) ?: hostset_insert(hosts, m->addr, NULL);
		vec_foreach (&domains, domain)
			is_known |= str_eq(*domain, m->fault_domain);
		if (r == 0 && !is_known)
			r = vec_push(&domains, m->fault_domain);
	}
	if (r == 0 && !rank_set_empty(&ranks)) {
		_cleanup_(freep) char *addresses = hostset_text(hosts);

		ret->hosts     = addresses != NULL ? host_names_text(addresses) : NULL;
		ret->ranks     = rank_set_text(&ranks);
		ret->n_domains = domains.n;
	}
	vec_fini(&domains);
	(void)hostset_free(hosts);
	return r;
}

/* Whether ranks in maintenance are not among those given. */
static bool
find_left_out(struct daosctl *c, const uint32_t *ranks, size_t n, struct left_out *ret)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT, used = RANK_SET_INIT;
	struct daosctl_system_query_resp         system;
	int                                      r;

	daosctl_set_timeout(c, DMG_NOTICE_QUERY_MS);
	if (read_reserved(c, &reserved) != 0 || rank_set_empty(&reserved) ||
	    daosctl_system_query(c, &(struct daosctl_system_query_req){0}, &system, NULL) != 0)
		return false;
	r = rank_set_add_array(&used, ranks, n) ?: describe(&system, &reserved, &used, ret);
	daosctl_system_query_resp_fini(&system);
	return r == 0 && ret->hosts != NULL && ret->ranks != NULL;
}

/* False also for the embedded engine, whose default does not depend on the hosts. */
static bool
read_rd_fac(struct daosctl *c, const char *uuid, uint64_t *ret)
{
	const struct daosctl_pool_query_req query = {
	    .pool = uuid, .health_only = true, .no_self_heal = true};
	struct daosctl_pool_props props;
	struct daosctl_pool       pool;
	bool                      is_known;

	if (daosctl_pool_query(c, &query, &pool, NULL) != 0)
		return false;
	is_known = daosctl_pool_get_values(&pool) == NULL;
	daosctl_pool_fini(&pool);
	if (!is_known || daosctl_pool_get_props(c, uuid, "rd_fac", &props, NULL) != 0)
		return false;
	is_known = props.n > 0 && props.v[0].type == DAOSCTL_PROP_NUMBER;
	if (is_known)
		*ret = props.v[0].number;
	daosctl_pool_props_fini(&props);
	return is_known;
}

void
dmg_note_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
		  const struct daosctl_pool_created *pool, bool has_rd_fac)
{
	_cleanup_(left_out_fini) struct left_out x      = {0};
	struct daosctl                          *c      = dmg_control(call);
	uint64_t                                 rd_fac = 0, possible;
	bool                                     is_lower;

	if (!str_empty(req->ranks) || !find_left_out(c, pool->ranks, pool->n_ranks, &x))
		return;
	possible = MIN(x.n_domains, req->n_ranks > 0 ? (size_t)req->n_ranks : SIZE_MAX) - 1;
	possible = MIN(possible, (uint64_t)POOL_RD_FAC_DEFAULT);
	is_lower = !has_rd_fac && read_rd_fac(c, pool->uuid, &rd_fac) && rd_fac < possible;
	/* With --nranks, the pool has as many ranks as were asked for. */
	if (req->n_ranks == 0 || is_lower)
		cli_notice("in maintenance, so left out of the pool: %s (ranks %s); to add them "
			   "afterwards, run: " CMD("dmg pool extend --ranks " OPT_ARG " " ARG),
			   x.hosts, x.ranks, x.ranks, pool->uuid);
	if (is_lower)
		cli_notice(
		    "without them, the pool has rd_fac:%u instead of rd_fac:%u; an extension "
		    "does not raise it, so set it before you create containers",
		    (unsigned)rd_fac, (unsigned)possible);
}

void
dmg_explain_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
		     const struct daosctl_error *error, bool has_rd_fac, struct cli_error *e)
{
	_cleanup_(left_out_fini) struct left_out x = {0};
	bool lacks_ranks = error->fault_code == FAULT_SERVER_POOL_INVALID_NUM_RANKS ||
			   error->fault_code == FAULT_SERVER_POOL_INVALID_SERVICE_REPS ||
			   error->fault_code == FAULT_SERVER_POOL_TOO_FEW_FAULT_DOMAINS ||
			   (error->daos_status == -DER_NOSPACE && req->total_bytes > 0) ||
			   (error->daos_status == -DER_INVAL && has_rd_fac);

	if (lacks_ranks && str_empty(req->ranks) && find_left_out(dmg_control(call), NULL, 0, &x))
		cli_error_add_reason(e,
				     "in maintenance, so not available for the pool: %s (ranks %s)",
				     x.hosts, x.ranks);
}

/* Ranks that a new pool could get. */
struct supply {
	struct rank_set ranks;
	VEC(const char *) domains;
};

static void
supply_fini(struct supply *s)
{
	rank_set_fini(&s->ranks);
	vec_fini(&s->domains);
}

static int
supply_add(struct supply *s, const struct daosctl_member *m)
{
	bool is_known = false;

	vec_foreach (&s->domains, domain)
		is_known |= str_eq(*domain, m->fault_domain);
	return rank_set_add(&s->ranks, m->rank)
		   ?: is_known ? 0
			       : vec_push(&s->domains, m->fault_domain);
}

/* `named` has the ranks of --ranks, and the supply no others then. */
static bool
suffices(const struct supply *s, const struct daosctl_pool_create_req *req,
	 const struct rank_set *named, uint64_t rd_fac)
{
	size_t n = rank_set_count(&s->ranks);

	if (n < rank_set_count(named) || n < req->n_ranks)
		return false;
	n = req->n_ranks > 0 ? req->n_ranks : n;
	return n >= req->n_svc_ranks && MIN(n, s->domains.n) > rd_fac;
}

bool
dmg_creation_awaits_ranks(struct cli_call *call, const struct daosctl_pool_create_req *req,
			  const struct daosctl_error *error, uint64_t rd_fac)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT, named = RANK_SET_INIT;
	_cleanup_(supply_fini) struct supply     now = {0}, later = {0};
	struct daosctl                          *c = dmg_control(call);
	struct daosctl_system_query_resp         system;
	bool                                     awaits;
	int                                      r;

	if (error->fault_code != FAULT_SERVER_POOL_INVALID_RANKS &&
	    error->fault_code != FAULT_SERVER_POOL_INVALID_NUM_RANKS &&
	    error->fault_code != FAULT_SERVER_POOL_INVALID_SERVICE_REPS &&
	    error->fault_code != FAULT_SERVER_POOL_TOO_FEW_FAULT_DOMAINS &&
	    (error->daos_status != -DER_INVAL || rd_fac == 0))
		return false;
	daosctl_set_timeout(c, DMG_NOTICE_QUERY_MS);
	(void)read_reserved(c, &reserved); /* upstream's server has no reservations */
	if (daosctl_system_query(c, &(struct daosctl_system_query_req){0}, &system, NULL) != 0)
		return false;
	r = rank_set_parse(&named, req->ranks ?: "", NULL);
	for (size_t i = 0; r == 0 && i < system.n_members; i++) {
		const struct daosctl_member *m = &system.members[i];

		if (m->state == DAOSCTL_STATE_ADMIN_EXCLUDED ||
		    (!rank_set_empty(&named) && !rank_set_has(&named, m->rank)))
			continue;
		r = supply_add(&later, m);
		if (r == 0 && m->state == DAOSCTL_STATE_JOINED && !rank_set_has(&reserved, m->rank))
			r = supply_add(&now, m);
	}
	awaits =
	    r == 0 && !suffices(&now, req, &named, rd_fac) && suffices(&later, req, &named, rd_fac);
	daosctl_system_query_resp_fini(&system);
	return awaits;
}
