/*
 * dmg pool: query and query-targets, and a pool as JSON.
 */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "common/escape.h"
#include "common/ranks.h"
#include "common/sysprop.h"
#include "control/pool/pool_answer.h"
#include "control/pool/pool_redundancy.h"
#include "control/server_version.h"
#include "pool.h"
#include "pool_values.h"
#include "show/message_json.h"

#define FIRST_NEW_POOL_FIELD 26 /* the number after the last one of DAOS 2.8 */

/* ---- JSON ---- */

/* Names of the bits of a mask, sorted and joined. */
static void
write_mask(struct cli_json *j, uint64_t mask)
{
	static const struct {
		enum daosctl_pool_part part;
		const char            *name;
	} rows[] = {
	    {DAOSCTL_POOL_DEAD_ENGINES, "dead_engines"},
	    {DAOSCTL_POOL_DISABLED_ENGINES, "disabled_engines"},
	    {DAOSCTL_POOL_ENABLED_ENGINES, "enabled_engines"},
	    {DAOSCTL_POOL_REBUILD, "rebuild"},
	    {DAOSCTL_POOL_SELF_HEAL, "self_heal_policy"},
	    {DAOSCTL_POOL_SPACE, "space"},
	};
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (mask & rows[i].part)
			escape_addf(&text, "%s%s", text.len > 0 ? "," : "", rows[i].name);
	cli_json_set_string(j, "query_mask", strbuf_str(&text));
}

static void
write_rebuild(struct cli_json *j, const struct daosctl_pool_rebuild *r)
{
	cli_json_key(j, "rebuild");
	if (r == NULL) {
		cli_json_null(j);
		return;
	}
	cli_json_object(j);
	cli_json_set_i64(j, "status", r->status);
	cli_json_set_string(j, "state", r->state);
	cli_json_set_string(j, "derived_state", r->derived_state);
	cli_json_set_u64(j, "objects", r->objects);
	cli_json_set_u64(j, "records", r->records);
	cli_json_set_u64(j, "total_objects", 0); /* known to other programs than this one */
	cli_json_set_bool(j, "degraded", r->degraded);
	cli_json_object_end(j);
}

static void
write_tiers(struct cli_json *j, const char *key, const struct daosctl_pool_tier *v, size_t n)
{
	cli_json_list(j, key, n);
	for (size_t i = 0; i < n; i++) {
		cli_json_object(j);
		cli_json_set_u64(j, "total", v[i].total);
		cli_json_set_u64(j, "free", v[i].free);
		cli_json_set_u64(j, "min", v[i].min);
		cli_json_set_u64(j, "max", v[i].max);
		cli_json_set_u64(j, "mean", v[i].mean);
		cli_json_set_string(j, "media_type", v[i].media);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, n);
}

static void
write_set(struct cli_json *j, const char *key, const char *text)
{
	if (text == NULL)
		return;
	cli_json_key(j, key);
	dmg_json_rank_set(j, text);
}

void
dmg_tier_name(const struct daosctl_pool_tier *t, char buf[16])
{
	size_t i = 0;

	for (; t->media[i] != '\0' && i < 15; i++)
		buf[i] = (char)toupper((unsigned char)t->media[i]);
	buf[i] = '\0';
}

static void
write_usage(struct cli_json *j, const struct daosctl_pool *p)
{
	char name[16];

	if (p->n_tiers == 0)
		return;
	cli_json_list(j, "usage", p->n_tiers);
	for (size_t i = 0; i < p->n_tiers; i++) {
		dmg_tier_name(&p->tiers[i], name);
		cli_json_object(j);
		cli_json_set_string(j, "tier_name", name);
		cli_json_set_u64(j, "size", p->tiers[i].total);
		cli_json_set_u64(j, "free", p->tiers[i].free);
		cli_json_set_u64(j, "imbalance", p->tiers[i].imbalance);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, p->n_tiers);
}

void
dmg_json_pool(struct cli_json *j, const struct daosctl_pool *p, const char *condition)
{
	cli_json_object(j);
	write_mask(j, p->query_mask);
	cli_json_set_string(j, "state", p->state);
	cli_json_set_string(j, "uuid", p->uuid);
	if (!str_empty(p->label))
		cli_json_set_string(j, "label", p->label);
	cli_json_set_u64(j, "total_targets", p->total_targets);
	cli_json_set_u64(j, "active_targets", p->active_targets);
	cli_json_set_u64(j, "total_engines", p->total_engines);
	cli_json_set_u64(j, "disabled_targets", p->disabled_targets);
	cli_json_set_u64(j, "version", p->version);
	cli_json_set_u64(j, "svc_ldr", p->svc_leader);
	if (p->n_svc_ranks > 0)
		dmg_json_ranks(j, "svc_reps", p->svc_ranks, p->n_svc_ranks);
	write_rebuild(j, p->rebuild);
	write_tiers(j, "tier_stats", p->tiers, p->n_tiers);
	write_set(j, "enabled_ranks", p->enabled_ranks);
	write_set(j, "disabled_ranks", p->disabled_ranks);
	write_set(j, "dead_ranks", p->dead_ranks);
	cli_json_set_u64(j, "pool_layout_ver", p->layout);
	cli_json_set_u64(j, "upgrade_layout_ver", p->newest_layout);
	cli_json_set_u64(j, "mem_file_bytes", p->mem_file_bytes);
	cli_json_set_bool(j, "md_on_ssd_active", p->md_on_ssd);
	cli_json_set_string(j, "self_heal_policy", p->self_heal);
	show_message_new_fields(j, &ctl_pool_answer(p)->base, FIRST_NEW_POOL_FIELD);
	write_usage(j, p);
	dmg_json_pool_values(j, p);
	if (condition != NULL)
		cli_json_set_string(j, "condition", condition);
	cli_json_object_end(j);
}

static void
write_query(struct cli_json *j, const void *data)
{
	dmg_json_pool(j, data, NULL);
}

/* ---- text ---- */

static void
add_ranks(struct strbuf *out, const char *what, const char *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(freep) char                   *text = NULL;

	if (ranks == NULL || rank_set_parse(&set, ranks, NULL) != 0 || rank_set_empty(&set))
		return;
	text = rank_set_text(&set);
	escape_addf(out, "- %s ranks: %s\n", what, text != NULL ? text : ranks);
}

/* Scripts match the words around a state too, as in "Rebuild done,". */
static void
paint_line(struct strbuf *out, size_t from, const char *state)
{
	if (out->len > from)
		terminal_paint(out, from, out->len - from - 1, terminal_tone(state));
}

static void
paint_state(struct strbuf *out, const char *state)
{
	_cleanup_(freep) char *phrase = str_format("state=%s", state);

	terminal_paint_phrase(out, 0, phrase ?: state, terminal_tone(state));
}

/* The engine's word "normal", for which scripts wait, only means that no rebuild is due. */
static void
warn_of_reduced_redundancy(struct daosctl *c, const struct daosctl_pool *p)
{
	_cleanup_(strbuf_fini) struct strbuf lack = STRBUF_INIT;

	if (p->rebuild != NULL && !p->rebuild->degraded && p->disabled_targets > 0 &&
	    daosctl_pool_get_values(p) == NULL)
		ctl_warn_of_reduced_redundancy(c, p, DMG_NOTICE_QUERY_MS, &lack);
	if (lack.len > 0)
		cli_notice("%s", strbuf_str(&lack));
}

static void
add_redundancy(struct strbuf *out, const struct daosctl_pool *p)
{
	const char *state = p->rebuild->degraded ? "degraded" : "normal";
	size_t      from  = out->len;

	escape_addf(out, "- Data redundancy: %s\n", state);
	paint_line(out, from, state);
}

static void
add_health(struct strbuf *out, const struct daosctl_pool *p)
{
	const struct daosctl_pool_rebuild *r = p->rebuild;
	size_t                             from;

	strbuf_add(out, "Pool health info:\n");
	add_ranks(out, "Enabled", p->enabled_ranks);
	add_ranks(out, "Disabled", p->disabled_ranks);
	if (p->query_mask & DAOSCTL_POOL_DEAD_ENGINES)
		add_ranks(out, "Dead", p->dead_ranks);
	if (r == NULL) {
		strbuf_add(out, "- No rebuild status available.\n");
		return;
	}
	from = out->len;
	if (r->status == 0)
		escape_addf(out, "- Rebuild %s, %" PRIu64 " objs, %" PRIu64 " recs\n", r->state,
			    r->objects, r->records);
	else
		escape_addf(out, "- Rebuild %s (state=%s, status=%d)\n", r->derived_state, r->state,
			    r->status);
	paint_line(out, from, r->status == 0 ? r->state : r->derived_state);
	if (!dmg_add_pool_values(out, p))
		add_redundancy(out, p);
}

static void
add_space(struct strbuf *out, const struct daosctl_pool *p)
{
	char name[16];

	if (!(p->query_mask & DAOSCTL_POOL_SPACE) || p->n_tiers == 0)
		return;
	strbuf_addf(out, "Pool space info:\n- Target count:%u\n", p->active_targets);
	for (size_t i = 0; i < p->n_tiers; i++) {
		const struct daosctl_pool_tier *t = &p->tiers[i];

		dmg_tier_name(t, name);
		if (p->md_on_ssd && i == 0)
			escape_addf(out, "- Total memory-file size: %s\n- Metadata storage:\n",
				    dmg_size(p->mem_file_bytes));
		else if (p->md_on_ssd)
			strbuf_add(out, "- Data storage:\n");
		else
			escape_addf(out, "- Storage tier %zu (%s):\n", i, name);
		escape_addf(out, "  Total size: %s\n  Free: %s, min:%s, max:%s, mean:%s\n",
			    dmg_size(t->total), dmg_size(t->free), dmg_size(t->min),
			    dmg_size(t->max), dmg_size(t->mean));
	}
}

/*
 * A line for what neither the pool nor the system does by itself, with whose policy says so. A
 * policy that is not reported is NULL.
 */
static void
add_self_heal(struct strbuf *out, const char *pool, const char *system)
{
	static const char *const flags[][2] = {{"exclude", "pool_exclude"},
					       {"rebuild", "pool_rebuild"}};

	for (size_t i = 0; i < ARRAY_SIZE(flags); i++) {
		bool by_pool   = pool != NULL && !sysprop_policy_has(pool, flags[i][0]);
		bool by_system = system != NULL && !sysprop_policy_has(system, flags[i][1]);

		if (by_pool || by_system)
			escape_addf(out, "%s disabled on pool due to [%s%s%s] polic%s\n",
				    flags[i][0], by_pool ? "pool" : "",
				    by_pool && by_system ? " " : "", by_system ? "system" : "",
				    by_pool && by_system ? "ies" : "y");
	}
}

static int
print_query(struct cli_call *call, const struct daosctl_pool *p, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct daosctl                *c   = dmg_control(call);

	escape_addf(&out, "Pool %s, ntarget=%u, disabled=%u, leader=%u, version=%u, state=%s\n",
		    p->uuid, p->total_targets, p->disabled_targets, p->svc_leader, p->version,
		    p->state);
	paint_state(&out, p->state);
	if (p->layout != p->newest_layout)
		strbuf_addf(&out,
			    "Pool layout out of date (%u < %u) -- see `" CMD_NAME(
				"dmg pool upgrade") "` for "
						    "details.\n",
			    p->layout, p->newest_layout);
	add_health(&out, p);
	add_space(&out, p);
	add_self_heal(&out, ctl_daos26_reported(c, p->self_heal),
		      ctl_daos26_reported(c, p->system_self_heal));
	return dmg_print_text(call, &out, e);
}

/* Prints what the pool can tell while a rank is down. The command still fails with e. */
static void
print_without_space(struct cli_call *call, const struct dmg_pool_query_args *a, struct cli_error *e)
{
	struct daosctl_pool_query_req req = {.pool          = a->pool.s,
					     .health_only   = true,
					     .enabled_ranks = a->enabled_ranks,
					     .no_self_heal  = a->no_self_heal};
	struct daosctl_pool           pool;

	daosctl_set_timeout(dmg_control(call), DMG_NOTICE_QUERY_MS);
	if (daosctl_pool_query(dmg_control(call), &req, &pool, NULL) != 0)
		return;
	/* Upstream's engine sends zeros for what was not asked. */
	pool.n_tiers        = 0;
	pool.active_targets = pool.total_targets - pool.disabled_targets;
	if (!call->json)
		(void)print_query(call, &pool, e); /* a failure replaces e */
	cli_print_envelope(call, write_query, &pool, e);
	daosctl_pool_fini(&pool);
}

int
dmg_pool_query(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_query_args *a = args;
	struct daosctl_pool               pool;
	struct daosctl_error              error;
	int                               r;

	r = daosctl_pool_query(dmg_control(call),
			       &(struct daosctl_pool_query_req){.pool          = a->pool.s,
								.health_only   = a->health_only,
								.enabled_ranks = a->enabled_ranks,
								.no_self_heal  = a->no_self_heal},
			       &pool, &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (!call->json)
			cli_error_wrap(e, "pool query failed");
		if (error.fault_code == FAULT_SERVER_POOL_INVALID_RANKS)
			print_without_space(call, a, e);
		return r;
	}
	warn_of_reduced_redundancy(dmg_control(call), &pool);
	r = call->json ? 0 : print_query(call, &pool, e);
	if (a->health_only && !(pool.query_mask & DAOSCTL_POOL_DEAD_ENGINES) &&
	    ctl_daos26_version(dmg_control(call), NULL) != NULL)
		cli_print_notice("before DAOS 2.6.3, a pool does not report its dead ranks");
	cli_print_envelope(call, write_query, &pool, NULL);
	daosctl_pool_fini(&pool);
	return r;
}

/* ---- targets ---- */

static void
write_targets(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_targets *t = data;

	cli_json_object(j);
	cli_json_set_i64(j, "status", 0);
	cli_json_list(j, "Infos", t->n);
	for (size_t i = 0; i < t->n; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "target_state", t->v[i].state);
		write_tiers(j, "space", t->v[i].tiers, t->v[i].n_tiers);
		cli_json_set_u64(j, "mem_file_bytes", 0); /* not known of single targets */
		cli_json_set_bool(j, "md_on_ssd_active", false);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, t->n);
	cli_json_object_end(j);
}

static int
print_targets(struct cli_call *call, const struct daosctl_pool_targets *t, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	char                                 name[16];

	for (size_t i = 0; i < t->n; i++) {
		size_t from = out.len;

		escape_addf(&out, "Target: state %s\n", t->v[i].state);
		paint_line(&out, from, t->v[i].state);
		for (size_t k = 0; k < t->v[i].n_tiers; k++) {
			dmg_tier_name(&t->v[i].tiers[k], name);
			escape_addf(&out,
				    "- Storage tier %zu (%s):\n  Total size: %s\n  Free: %s\n", k,
				    name, dmg_size(t->v[i].tiers[k].total),
				    dmg_size(t->v[i].tiers[k].free));
		}
	}
	return dmg_print_text(call, &out, e);
}

/* All targets of a rank, when none are named: the pool knows how many there are. */
static int
all_targets(struct cli_call *call, const char *pool, struct rank_set *ret, struct cli_error *e)
{
	struct daosctl_pool  p;
	struct daosctl_error error;
	uint32_t             n;
	int                  r;

	r = daosctl_pool_query(dmg_control(call),
			       &(struct daosctl_pool_query_req){.pool = pool, .no_self_heal = true},
			       &p, &error);
	if (r != 0 && error.fault_code == FAULT_SERVER_POOL_INVALID_RANKS)
		r = daosctl_pool_query(dmg_control(call),
				       &(struct daosctl_pool_query_req){
					   .pool = pool, .health_only = true, .no_self_heal = true},
				       &p, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "pool query");
	n = p.total_engines > 0 ? p.total_targets / p.total_engines : 0;
	daosctl_pool_fini(&p);
	if (n == 0)
		return cli_error_set(e, -EBADMSG, "failed to derive target count from pool query");
	r = rank_set_add_range(ret, 0, n - 1);
	return r == 0 ? 0 : cli_error_set(e, r, "out of memory");
}

int
dmg_pool_query_targets(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_targets_args      *a    = args;
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(freep) uint32_t               *list = NULL;
	struct daosctl_pool_targets              targets;
	struct daosctl_error                     error;
	size_t                                   n = 0;
	int                                      r;

	if (a->targets != NULL)
		(void)rank_set_parse(&set, a->targets, NULL); /* it was checked before */
	r = rank_set_empty(&set) ? all_targets(call, a->pool.s, &set, e) : 0;
	if (r != 0)
		return r;
	r = rank_set_array(&set, &list, &n);
	if (r != 0)
		return cli_error_set(e, r, "out of memory");
	r = daosctl_pool_query_targets(dmg_control(call), a->pool.s, a->rank, list, n, &targets,
				       &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (!call->json)
			cli_error_wrap(e, "pool query targets failed");
		return r;
	}
	r = call->json ? 0 : print_targets(call, &targets, e);
	cli_print_envelope(call, write_targets, &targets, NULL);
	daosctl_pool_targets_fini(&targets);
	return r;
}
