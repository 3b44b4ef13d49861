/*
 * Creation of a pool. A share of what is free is turned into bytes here: the members and the storage of all hosts are
 * asked for first.
 */
#include <daos_control/pool.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/pool_prop.h"
#include "common/principal.h"
#include "common/uuid.h"
#include "common/vec.h"
#include "control/control_private.h"
#include "control/pool/pool_plan.h"
#include "control/pool/pool_size.h"
#include "control/pool/pool_wire.h"
#include "control/request.h"
#include "plan/plan.pb-c.h"
#include "transport/unsupported.h"

#define CREATE_MS (10 * 60 * 1000ULL)
#define PREFIX    "failed to generate PoolCreate request"

/* The request while it is put together. */
struct draft {
	struct ctl_arena        *arena;
	struct pool_size_request size;
	struct rank_set          ranks;
	struct pool_settings     settings;
	Mgmt__PoolCreateReq      m;
};

static void
draft_fini(struct draft *d)
{
	pool_settings_fini(&d->settings);
	rank_set_fini(&d->ranks);
	(void)ctl_arena_free(d->arena);
}

static int
refuse(struct daosctl_error *e, int r, const char *what, const char *text)
{
	return ctl_error_set(e, r, PREFIX ": %s%s", what, text);
}

/* The same for a request that failed on the way: its status and its resolution stay. */
static int
refuse_for(struct daosctl_error *e, int r, const char *what, const struct daosctl_error *inner)
{
	(void)refuse(e, r, what, inner->text);
	if (e == NULL)
		return r;
	e->fault_code  = inner->fault_code;
	e->daos_status = inner->daos_status;
	memcpy(e->resolution, inner->resolution, sizeof(e->resolution));
	return r;
}

/* ---- what is free ---- */

static enum pool_size_device_state
device_state(const char *name)
{
	if (str_eq(name, "NORMAL"))
		return POOL_SIZE_DEVICE_NORMAL;
	return str_eq(name, "NEW") ? POOL_SIZE_DEVICE_NEW : POOL_SIZE_DEVICE_OTHER;
}

static size_t
count_devices(const struct daosctl_storage *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n_nvme_devices; i++)
		n += s->nvme_devices[i].n_smd_devices;
	return n;
}

static void
describe_host(struct ctl_arena *a, const struct daosctl_host_storage *from,
	      struct pool_size_host *ret)
{
	const struct daosctl_storage *s     = &from->storage;
	size_t                        total = count_devices(s), n = 0;
	struct pool_size_scm         *scm = ctl_arena_alloc(a, s->n_scm_namespaces, sizeof(*scm));
	struct pool_size_device      *devices = ctl_arena_alloc(a, total, sizeof(*devices));

	for (size_t i = 0; scm != NULL && i < s->n_scm_namespaces; i++) {
		const struct daosctl_scm_mount *mount = s->scm_namespaces[i].mount;

		scm[i].mounted = mount != NULL;
		if (mount != NULL) {
			scm[i].rank         = mount->rank;
			scm[i].usable_bytes = mount->usable_bytes;
		}
	}
	for (size_t i = 0; devices != NULL && i < s->n_nvme_devices; i++) {
		const struct daosctl_nvme_device *ctrlr = &s->nvme_devices[i];

		for (size_t k = 0; k < ctrlr->n_smd_devices; k++) {
			const struct daosctl_smd_device *d = &ctrlr->smd_devices[k];

			devices[n++] =
			    (struct pool_size_device){.rank       = d->rank,
						      .state      = device_state(ctrlr->dev_state),
						      .state_name = ctrlr->dev_state,
						      .has_roles  = d->roles != 0,
						      .has_data   = d->roles & DAOSCTL_ROLE_DATA,
						      .usable_bytes = d->usable_bytes};
		}
	}
	*ret = (struct pool_size_host){.name      = from->hosts,
				       .scm       = scm,
				       .n_scm     = scm != NULL ? s->n_scm_namespaces : 0,
				       .devices   = devices,
				       .n_devices = n};
}

static int
find_joined(struct daosctl *c, struct rank_set *ret, struct daosctl_error *e)
{
	struct daosctl_system_query_resp resp;
	struct daosctl_error             inner;
	int r = daosctl_system_query(c, &(struct daosctl_system_query_req){0}, &resp, &inner);

	if (r != 0)
		return refuse_for(e, r, "getMaxPoolSize: SystemQuery: ", &inner);
	for (size_t i = 0; r == 0 && i < resp.n_members; i++)
		if (resp.members[i].state == DAOSCTL_STATE_JOINED)
			r = rank_set_add(ret, resp.members[i].rank);
	daosctl_system_query_resp_fini(&resp);
	return r == 0 ? 0 : ctl_error_set(e, r, "out of memory");
}

/* Bytes for a share: of the least that any rank of the pool can give. */
static int
measure(struct draft *d, const struct rank_set *joined, const struct daosctl_storage_resp *scan,
	struct fault *f)
{
	struct pool_size_host *hosts = ctl_arena_alloc(d->arena, scan->n_hosts, sizeof(*hosts));
	struct pool_size_max   max;
	int                    r;

	for (size_t i = 0; hosts != NULL && i < scan->n_hosts; i++)
		describe_host(d->arena, &scan->hosts[i], &hosts[i]);
	if (ctl_arena_error(d->arena) != 0)
		return -ENOMEM;
	r = pool_size_max(&(struct pool_size_storage){.hosts     = hosts,
						      .n_hosts   = scan->n_hosts,
						      .joined    = joined,
						      .requested = &d->ranks,
						      .mem_ratio = d->size.mem_ratio},
			  &max, f);
	if (r != 0)
		return r;
	r = pool_size_request_resolve(&d->size, max.scm_bytes, max.nvme_bytes, f);
	if (r == 0)
		r = rank_set_copy(&d->ranks, &max.ranks);
	if (max.md_on_ssd && d->size.mem_ratio <= 0)
		d->size.mem_ratio = 1;
	pool_size_max_fini(&max);
	return r;
}

static int
resolve_share(struct daosctl *c, struct draft *d, struct daosctl_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set joined = RANK_SET_INIT;
	struct daosctl_storage_resp              scan;
	struct daosctl_error                     inner;
	struct fault                             f = FAULT_INIT;
	int                                      r = find_joined(c, &joined, e);

	if (r != 0)
		return r;
	r = daosctl_storage_scan(
	    c, &(struct daosctl_storage_scan_req){.usage = true, .mem_ratio = d->size.mem_ratio},
	    &scan, &inner);
	if (r != 0)
		return refuse_for(e, r, "", &inner);
	r = measure(d, &joined, &scan, &f);
	daosctl_storage_resp_fini(&scan);
	return r == 0 ? 0 : refuse(e, r, "", f.set ? f.description : strerror(-r));
}

/* ---- the request ---- */

/* Names of whoever runs this, for owners that were not given. */
static int
fill_owner(struct draft *d, const struct daosctl_pool_create_req *req, struct daosctl_error *e)
{
	const struct passwd *user  = NULL;
	const struct group  *group = NULL;

	if (str_empty(req->user) || str_empty(req->group)) {
		user = getpwuid(getuid());
		if (user == NULL)
			return refuse(e, -ENOENT, "your user id has no name: ",
				      "give the owner with --user and --group");
	}
	d->m.user = ctl_readonly(str_empty(req->user)
				     ? ctl_arena_take(d->arena, principal_from_name(user->pw_name))
				     : req->user);
	if (!str_empty(req->group)) {
		d->m.user_group = ctl_readonly(req->group);
		return 0;
	}
	group = getgrgid(user->pw_gid);
	if (group == NULL)
		return refuse(e, -ENOENT, "your group id has no name: ", "give it with --group");
	d->m.user_group =
	    ctl_readonly(ctl_arena_take(d->arena, principal_from_name(group->gr_name)));
	return 0;
}

static int
fill_properties(struct draft *d, const struct daosctl_pool_create_req *req, struct daosctl_error *e)
{
	struct fault         f = FAULT_INIT;
	Mgmt__PoolProperty  *rows;
	Mgmt__PoolProperty **list;
	int                  r = 0;

	for (size_t i = 0; r == 0 && i < req->n_properties; i++)
		r = pool_settings_add(&d->settings, req->properties[i], &f);
	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	rows = ctl_arena_alloc(d->arena, d->settings.list.n, sizeof(*rows));
	list = ctl_arena_alloc(d->arena, d->settings.list.n, sizeof(*list));
	for (size_t i = 0; rows != NULL && list != NULL && i < d->settings.list.n; i++) {
		ctl_pool_setting_fill(&d->settings.list.v[i], &rows[i]);
		list[i] = &rows[i];
	}
	d->m.n_properties = list != NULL ? d->settings.list.n : 0;
	d->m.properties   = list;
	return 0;
}

static int
fill_sizes(struct daosctl *c, struct draft *d, const struct daosctl_pool_create_req *req,
	   struct daosctl_error *e)
{
	struct pool_size_request *s = &d->size;
	enum pool_size_style      style;
	struct fault              f = FAULT_INIT;
	int                       r;

	*s = (struct pool_size_request){
	    .total_bytes = req->total_bytes, .n_ranks = req->n_ranks, .mem_ratio = req->mem_ratio};
	if (req->share > 0 || req->total_bytes > 0) {
		s->tier_ratio.n = POOL_SIZE_TIERS;
		for (size_t i = 0; i < POOL_SIZE_TIERS; i++)
			s->tier_ratio.v[i] = req->share > 0 ? req->share : req->tier_ratio[i];
	} else {
		s->n_tier_bytes = POOL_SIZE_TIERS;
		memcpy(s->tier_bytes, req->tier_bytes, sizeof(req->tier_bytes));
	}
	r = pool_size_request_check(s, &style, &f);
	if (r != 0)
		return refuse(e, r, "", f.description);
	return style == POOL_SIZE_SHARE ? resolve_share(c, d, e) : 0;
}

static int
fill_request(struct daosctl *c, struct draft *d, const struct daosctl_pool_create_req *req,
	     struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;
	uint32_t    *ranks;
	int          r = rank_set_parse(&d->ranks, req->ranks != NULL ? req->ranks : "", &f);

	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	r = ctl_pool_check_acl(req->acl, req->n_acl, e);
	if (r == 0)
		r = fill_owner(d, req, e);
	if (r == 0)
		r = fill_properties(d, req, e);
	if (r == 0)
		r = fill_sizes(c, d, req, e);
	if (r != 0)
		return r;
	ranks = ctl_arena_alloc(d->arena, rank_set_count(&d->ranks), sizeof(*ranks));
	if (ranks != NULL)
		rank_set_foreach(&d->ranks, rank) ranks[d->m.n_ranks++] = (uint32_t)rank;
	d->m.ranks        = ranks;
	d->m.n_acl        = req->n_acl;
	d->m.acl          = (char **)(uintptr_t)req->acl; /* only read */
	d->m.num_svc_reps = req->n_svc_ranks;
	d->m.total_bytes  = d->size.total_bytes;
	d->m.n_tier_ratio = d->size.tier_ratio.n;
	d->m.tier_ratio   = d->size.tier_ratio.v;
	d->m.num_ranks    = d->size.n_ranks;
	d->m.n_tier_bytes = d->size.n_tier_bytes;
	d->m.tier_bytes   = d->size.tier_bytes;
	d->m.mem_ratio    = d->size.mem_ratio;
	return ctl_arena_error(d->arena) == 0 ? 0 : ctl_error_set(e, -ENOMEM, "out of memory");
}

/* ---- the answer ---- */

static int
take_created(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolCreateResp                  *m     = (const Mgmt__PoolCreateResp *)message;
	struct daosctl_pool_created                 *ret   = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a     = NULL;
	uint64_t                                    *tiers = NULL;
	int                                          r     = ctl_arena_new(&a);

	if (r != 0)
		return r;
	tiers = ctl_arena_alloc(a, m->n_tier_bytes, sizeof(*tiers));
	if (tiers != NULL)
		memcpy(tiers, m->tier_bytes, m->n_tier_bytes * sizeof(*tiers));
	*ret = (struct daosctl_pool_created){
	    .uuid           = ctl_arena_text(a, ret->uuid), /* what was asked for */
	    .svc_leader     = m->svc_ldr,
	    .svc_ranks      = ctl_arena_ranks(a, m->svc_reps, m->n_svc_reps),
	    .n_svc_ranks    = m->n_svc_reps,
	    .ranks          = ctl_arena_ranks(a, m->tgt_ranks, m->n_tgt_ranks),
	    .n_ranks        = m->n_tgt_ranks,
	    .tier_bytes     = tiers,
	    .n_tiers        = m->n_tier_bytes,
	    .mem_file_bytes = m->mem_file_bytes,
	    .md_on_ssd      = m->md_on_ssd_active,
	};
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_pool_created_fini(struct daosctl_pool_created *p)
{
	(void)ctl_arena_free(p->memory);
	*p = (struct daosctl_pool_created){0};
}

/* The ranks were chosen here, so the server's advice about --ranks does not apply. */
static void
explain_lost_rank(struct daosctl_error *e)
{
	if (e != NULL && e->fault_code == FAULT_SERVER_POOL_INVALID_RANKS)
		(void)marks_snprintf(e->resolution, sizeof(e->resolution),
				     "server: code = %d resolution = \"a rank went down after its "
				     "free space was measured; " MARK_FIX "find that rank: " CMD(
					 "dmg system query") "; then repeat the command\"",
				     FAULT_SERVER_POOL_INVALID_RANKS);
}

int
daosctl_pool_create(struct daosctl *c, const struct daosctl_pool_create_req *req,
		    struct daosctl_pool_created *ret, struct daosctl_error *e)
{
	struct draft                d = {.m = MGMT__POOL_CREATE_REQ__INIT};
	struct daosctl_pool_created resp;
	struct uuid                 uuid;
	int                         r = ctl_arena_new(&d.arena);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	r = fill_request(c, &d, req, e);
	if (r == 0) {
		uuid_new(&uuid);
		d.m.uuid = uuid.s;
		resp     = (struct daosctl_pool_created){.uuid = uuid.s};
		r        = ctl_ms_sync(c,
				       &(struct ctl_sync_opts){.method   = "PoolCreate",
							       .req      = &d.m.base,
							       .retry    = CTL_RETRY_POOL,
							       .total_ms = CREATE_MS,
							       .what     = "pool create",
							       .take     = take_created,
							       .arg      = &resp},
				       e);
		if (r != 0 && str_empty(req->ranks))
			explain_lost_rank(e);
	}
	draft_fini(&d);
	if (r == 0)
		*ret = resp;
	return r;
}

int
ctl_pool_create_plan(struct daosctl *c, const struct daosctl_pool_create_req *req,
		     ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(draft_fini) struct draft           d      = {.m = MGMT__POOL_CREATE_REQ__INIT};
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	struct ctl_sync_opts                         opts = {.service = &plan__plan_svc__descriptor,
							     .method  = "PoolCreatePlan",
							     .req     = &d.m.base,
							     .what    = "pool create",
							     .take    = ctl_take_reply,
							     .arg     = ret,
							     .ret_status = &status};
	int                                          r    = ctl_arena_new(&d.arena);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	r = fill_request(c, &d, req, e) ?: ctl_ms_sync(c, &opts, e);
	if (status.code == RPC_UNIMPLEMENTED)
		return ctl_error_set(e, -EOPNOTSUPP,
				     "no pool was created: the server does not support a dry "
				     "run: " CTL_FIX_UNSUPPORTED);
	if (r != 0 && str_empty(req->ranks))
		explain_lost_rank(e);
	return r;
}
