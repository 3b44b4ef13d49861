/* Mutes of the public API. The client evaluates the facts, so it mutes exactly what it would show. */
#include <daos_control/mutes.h>

#include "control/health/health_collect.h"
#include "health/mutes.h"
#include "transport/unsupported.h"

/* The facts, and the mutes that a filter selects. Everything lives in the arena. */
struct choice {
	struct ctl_arena                 *memory;
	const struct daosctl_mute_filter *filter;
	Health__SystemFacts              *facts;
	bool                             *hosts; /* like facts->hosts; NULL: all */
	struct rank_set                   ranks;
	VEC(Health__Mute *) mutes;
};

static void
choice_fini(struct choice *x)
{
	rank_set_fini(&x->ranks);
	vec_fini(&x->mutes);
	ctl_arena_free(x->memory);
}

void
daosctl_mutes_fini(struct daosctl_mutes *mutes)
{
	ctl_arena_free(mutes->memory);
	*mutes = (struct daosctl_mutes){0};
}

static int
out_of_memory(struct daosctl_error *e)
{
	return ctl_error_set(e, -ENOMEM, "out of memory");
}

static int
collect(struct daosctl *c, struct choice *x, struct daosctl_error *e)
{
	const struct daosctl_mute_filter *filter = x->filter;
	struct fault                      f      = FAULT_INIT;
	int                               r      = 0;

	if (!str_empty(filter->ranks))
		r = rank_set_parse(&x->ranks, filter->ranks, &f);
	if (r < 0)
		return ctl_error_set(e, r, "invalid ranks: %s", f.description);
	r = daosctl_load_hosts(c, e);
	if (r < 0)
		return r;
	if (ctl_arena_new(&x->memory) < 0 ||
	    ctl_collect_facts(&(struct ctl_collection){.context = c, .memory = x->memory},
			      &x->facts) < 0)
		return out_of_memory(e);
	if (!x->facts->has_database)
		return ctl_error_set(
		    e, -EHOSTUNREACH,
		    "the mutes are in the system database, which could not be read; " MARK_FIX
		    "find the cause: " CMD("dmg system health"));
	if (str_empty(filter->hosts))
		return 0;
	return ctl_select_hosts(c, x->memory, filter->hosts, x->facts, &x->hosts, e);
}

/* ---- the filter ---- */

static bool
selects_host(const struct choice *x, const char *address)
{
	for (size_t i = 0; x->hosts != NULL && i < x->facts->n_hosts; i++)
		if (x->hosts[i] && str_eq(x->facts->hosts[i]->address, address))
			return true;
	return x->hosts == NULL;
}

static bool
selects_ranks(const struct choice *x, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return str_empty(x->filter->ranks) ||
	       (rank_set_parse(&ranks, text, NULL) == 0 && !rank_set_empty(&ranks) &&
		health_ranks_within(&ranks, &x->ranks));
}

/* The pool may have got another label since it was muted. */
static char *
current_pool_name(const struct choice *x, const Health__Mute *mute)
{
	for (size_t i = 0; !str_empty(mute->pool_id) && i < x->facts->n_pools; i++) {
		const Health__Pool *pool = x->facts->pools[i];

		if (str_eq(pool->uuid, mute->pool_id) && !str_empty(pool->label))
			return pool->label;
	}
	return mute->pool;
}

static int
offer(struct choice *x, Health__Mute *mute)
{
	const struct daosctl_mute_filter *filter = x->filter;

	if ((!str_empty(filter->id) && !str_eq(filter->id, mute->check)) ||
	    (!str_empty(filter->pool) && !str_eq(filter->pool, mute->pool) &&
	     !str_eq_nocase(filter->pool, mute->pool_id)) ||
	    !selects_host(x, mute->host) || !selects_ranks(x, mute->ranks))
		return 0;
	return vec_push(&x->mutes, mute);
}

static int
choose_mutes(struct choice *x, struct daosctl_error *e)
{
	for (size_t i = 0; i < x->facts->n_mutes; i++) {
		Health__Mute *mute = x->facts->mutes[i];

		mute->pool = current_pool_name(x, mute);
		if (mute->until_ms > x->facts->time_ms && offer(x, mute) < 0)
			return out_of_memory(e);
	}
	return 0;
}

static int
offer_finding(struct choice *x, const struct health_item *item)
{
	Health__Mute *mute = ctl_arena_alloc(x->memory, 1, sizeof(*mute));

	if (mute == NULL)
		return -ENOMEM;
	health__mute__init(mute);
	mute->check   = ctl_readonly(item->id);
	mute->host    = ctl_readonly(item->host != NULL ? item->host->address : "");
	mute->ranks   = ctl_readonly(ctl_arena_take(x->memory, rank_set_wire_text(&item->ranks)));
	mute->pool_id = ctl_readonly(item->pool_uuid);
	mute->pool    = ctl_readonly(item->pool);
	mute->summary = ctl_readonly(ctl_arena_text(x->memory, item->summary));
	mute->level   = item->level;
	mute->variant = item->variant;
	return ctl_arena_error(x->memory) ?: offer(x, mute);
}

static int
choose_problems(struct choice *x, struct daosctl_error *e)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	int                                                r = health_evaluate(x->facts, &report);

	vec_foreach (&report.items, item)
		if (r == 0 && str_eq(item->id, x->filter->id))
			r = offer_finding(x, item);
	return r < 0 ? ctl_error_set(e, r, "unable to judge the system: %s", strerror(-r)) : 0;
}

static bool
has_subject(const struct daosctl_mute_filter *filter)
{
	return !str_empty(filter->hosts) || !str_empty(filter->ranks) || !str_empty(filter->pool);
}

/* ---- requests ---- */

static int
take_end(const ProtobufCMessage *message, void *arg)
{
	*(uint64_t *)arg = ((const Health__ChangeMutesResp *)message)->until_ms;
	return 0;
}

static int
send_change(struct daosctl *c, struct choice *x, Health__ChangeMutesReq *req,
	    struct daosctl_error *e)
{
	uint64_t             until_ms = 0;
	struct ctl_sync_opts opts     = {.service = &health__mute_svc__descriptor,
					 .method  = "ChangeMutes",
					 .req     = &req->base,
					 .take    = take_end,
					 .arg     = &until_ms};
	int                  r;

	req->mutes   = x->mutes.v;
	req->n_mutes = x->mutes.n;

	r = ctl_ms_sync_added(c, opts,
			      "the server does not support mutes: " CTL_FIX_UNSUPPORTED ". " MARK_OR
			      "Until then, use " CMD_NAME("dmg system health --ignore"),
			      e);
	for (size_t i = 0; !req->lift && i < x->mutes.n; i++) {
		x->mutes.v[i]->until_ms = until_ms;
		x->mutes.v[i]->reason   = ctl_readonly(ctl_arena_text(x->memory, req->reason));
	}
	return r;
}

static int
export_mutes(struct choice *x, struct daosctl_mutes *ret, struct daosctl_error *e)
{
	struct daosctl_mute *rows = ctl_arena_alloc(x->memory, x->mutes.n + 1, sizeof(*rows));

	if (rows == NULL || ctl_arena_error(x->memory) != 0)
		return out_of_memory(e);
	for (size_t i = 0; i < x->mutes.n; i++) {
		const Health__Mute *mute = x->mutes.v[i];

		rows[i] = (struct daosctl_mute){.id       = mute->check,
						.host     = mute->host,
						.ranks    = mute->ranks,
						.pool     = mute->pool,
						.summary  = mute->summary,
						.reason   = mute->reason,
						.until_ms = mute->until_ms};
	}
	*ret = (struct daosctl_mutes){.v = rows, .n = x->mutes.n, .memory = TAKE_PTR(x->memory)};
	return 0;
}

int
daosctl_system_mute(struct daosctl *c, const struct daosctl_mute_filter *filter,
		    uint32_t duration_s, const char *reason, struct daosctl_mutes *ret,
		    struct daosctl_error *e)
{
	_cleanup_(choice_fini) struct choice x   = {.filter = filter};
	Health__ChangeMutesReq               req = HEALTH__CHANGE_MUTES_REQ__INIT;
	struct fault                         f   = FAULT_INIT;
	int                                  r;

	req.duration_s = duration_s;
	req.reason     = ctl_readonly(reason);
	if (health_mutes_check(&req, &f) < 0)
		return ctl_error_set(e, -EINVAL, "%s", f.description);
	if (str_empty(filter->id) || strchr(filter->id, ',') != NULL)
		return ctl_error_set(e, -EINVAL, "a mute needs the id of one health check");
	r = ctl_check_health_ids(filter->id, e);
	if (r == 0)
		r = collect(c, &x, e);
	if (r == 0)
		r = choose_problems(&x, e);
	if (r == 0 && x.mutes.n == 0)
		r = ctl_error_set(e, -ENOENT,
				  "the servers report no problem %s%s; " MARK_FIX
				  "list the problems: " CMD("dmg system health --verbose"),
				  filter->id, has_subject(filter) ? " with this subject" : "");
	if (r == 0)
		r = send_change(c, &x, &req, e);
	return r != 0 ? r : export_mutes(&x, ret, e);
}

int
daosctl_system_unmute(struct daosctl *c, const struct daosctl_mute_filter *filter,
		      struct daosctl_mutes *ret, struct daosctl_error *e)
{
	_cleanup_(choice_fini) struct choice x   = {.filter = filter};
	Health__ChangeMutesReq               req = HEALTH__CHANGE_MUTES_REQ__INIT;
	int                                  r   = collect(c, &x, e);

	req.lift = true;
	if (r == 0)
		r = choose_mutes(&x, e);
	if (r == 0 && x.mutes.n == 0)
		r = ctl_error_set(e, -ENOENT,
				  "there is no such mute; " MARK_FIX
				  "list the mutes: " CMD("dmg system list-mutes"));
	if (r == 0)
		r = send_change(c, &x, &req, e);
	return r != 0 ? r : export_mutes(&x, ret, e);
}

int
daosctl_system_list_mutes(struct daosctl *c, struct daosctl_mutes *ret, struct daosctl_error *e)
{
	static const struct daosctl_mute_filter all;
	_cleanup_(choice_fini) struct choice    x = {.filter = &all};
	int                                     r = collect(c, &x, e);

	if (r == 0)
		r = choose_mutes(&x, e);
	return r != 0 ? r : export_mutes(&x, ret, e);
}
