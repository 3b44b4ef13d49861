/*
 * dmg pool: destroy, evict, extend, rebuild, and what is done to single ranks; dmg container set-owner.
 */
#include <string.h>

#include "common/acl.h"
#include "common/der.h"
#include "common/escape.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "control/pool/keep_data.h"
#include "control/pool/ranks_plan.h"
#include "dry_runs.h"
#include "harms.h"
#include "interrupt.h"
#include "pool.h"
#include "pool_wait.h"
#include "wait.h"

/*
 * The end of a command that says on standard output, too, how it went: `WHAT command succeeded`, or `failed`.
 * Scripts find the reason there.
 */
static int
report(struct cli_call *call, const char *what, const char *good, const char *bad, int r,
       const struct daosctl_error *error, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;

	if (r != 0)
		escape_addf(&line, "%s command %s: %s\n", what, bad, error->text);
	else
		escape_addf(&line, "%s command %s\n", what, good);
	cli_print(call, strbuf_str(&line));
	return r == 0 ? 0 : dmg_error(e, r, error);
}

int
dmg_pool_destroy(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args           *a   = args;
	const struct daosctl_pool_destroy_req req = {
	    .pool = a->pool.s, .recursive = a->recursive, .force = a->force};
	struct daosctl_error error;
	int                  r;

	if (a->dry_run)
		return dmg_preview_destruction(call, &req, e);
	r = daosctl_pool_destroy(dmg_control(call), &req, &error);
	return report(call, "Pool-destroy", "succeeded", "failed", r, &error, e);
}

int
dmg_pool_evict(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;
	struct daosctl_error        error;
	int                         r = daosctl_pool_evict(dmg_control(call), a->pool.s, &error);

	return report(call, "Pool-evict", "succeeded", "failed", r, &error, e);
}

static char *
common_ranks(const char *asked, const char *of_pool)
{
	_cleanup_(rank_set_fini) struct rank_set a    = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set b    = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set both = RANK_SET_INIT;

	if (of_pool == NULL || rank_set_parse(&a, asked, NULL) < 0 || rank_set_parse(&b, of_pool, NULL) < 0 ||
	    rank_set_intersect(&a, &b, &both) < 0 || rank_set_empty(&both))
		return NULL;
	return rank_set_text(&both);
}

/* The disabled ranks among those asked, without those whose extension the pool has taken back. */
static char *
excluded_ranks(struct daosctl *c, const struct dmg_pool_args *a, const struct daosctl_pool *pool)
{
	_cleanup_(freep) char                   *text  = common_ranks(a->ranks, pool->disabled_ranks);
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct daosctl_pool_targets              first;

	if (text == NULL || rank_set_parse(&ranks, text, NULL) < 0)
		return NULL;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++) {
		if (daosctl_pool_query_targets(c, a->pool.s, (uint32_t)rank, &(uint32_t){0}, 1, &first,
					       NULL) != 0)
			break;
		if (first.n > 0 && str_eq(first.v[0].state, "new"))
			(void)rank_set_del(&ranks, (uint32_t)rank); /* it is only for a notice */
		daosctl_pool_targets_fini(&first);
	}
	return rank_set_empty(&ranks) ? NULL : rank_set_text(&ranks);
}

static int
await_extension(struct cli_call *call, const struct dmg_pool_args *a, uint32_t version_before,
		struct cli_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	VEC(struct daosctl_pool_result) added          = {0};
	int r                                          = rank_set_parse(&ranks, a->ranks, NULL);

	for (uint64_t rank = 0; r == 0 && rank_set_next(&ranks, &rank); rank++) {
		struct daosctl_pool_result row = {.pool = a->pool.s, .rank = (uint32_t)rank};

		r = vec_push(&added, row);
	}
	if (r == 0) {
		const struct daosctl_pool_results changed = {.v = added.v, .n = added.n};

		r = dmg_await_rebuild(call, &a->rebuild,
				      (struct ctl_rebuild_wait){.changed        = &changed,
								.version_before = version_before},
				      e);
	}
	vec_fini(&added);
	return r;
}

/* No engine names the ranks that a pool has already. For an excluded one, upstream's says DER_BUSY. */
int
dmg_pool_extend(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args   *a        = args;
	struct daosctl               *c        = dmg_control(call);
	_cleanup_(freep) char        *enabled  = NULL;
	_cleanup_(freep) char        *disabled = NULL;
	struct daosctl_pool_query_req query    = {
	       .pool = a->pool.s, .health_only = true, .enabled_ranks = true, .no_self_heal = true};
	struct daosctl_pool  before;
	struct daosctl_error error;
	uint32_t             version = 0;
	int                  r;

	daosctl_set_timeout(c, DMG_NOTICE_QUERY_MS);
	if (daosctl_pool_query(c, &query, &before, &error) == 0) {
		enabled  = common_ranks(a->ranks, before.enabled_ranks);
		disabled = excluded_ranks(c, a, &before);
		version  = before.version;
		daosctl_pool_fini(&before);
	}
	daosctl_set_timeout(c, 0);
	r = daosctl_pool_extend(c, a->pool.s, a->ranks, &error);
	if (r != 0 && a->rebuild.is_wanted && error.daos_status == -DER_ALREADY)
		r = 0; /* an earlier command has added the ranks, and their data may still move */
	if (enabled != NULL)
		cli_notice("in the pool already, so not added: ranks %s", enabled);
	if (disabled != NULL)
		cli_notice("still excluded from the pool: ranks %s; to bring them back, begin with: " CMD(
			       "dmg pool reintegrate --ranks " OPT_ARG " " ARG " --dry-run"),
			   disabled, disabled, a->pool.s);
	if (r == 0 && a->rebuild.is_wanted) {
		int waited = await_extension(call, a, version, e);

		if (waited != 0)
			return waited;
	}
	return report(call, "Extend", "succeeded", "failed", r, &error, e);
}

int
dmg_pool_rebuild_start(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;
	struct daosctl_error        error;
	int r = daosctl_pool_rebuild(dmg_control(call), a->pool.s, DAOSCTL_REBUILD_START, false,
				     &error);

	return dmg_report_success(call, "Pool-rebuild start request succeeded\n", r, &error, e);
}

int
dmg_pool_rebuild_stop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;
	struct daosctl_error        error;
	int r = daosctl_pool_rebuild(dmg_control(call), a->pool.s, DAOSCTL_REBUILD_STOP, a->force,
				     &error);

	return dmg_report_success(call, "Pool-rebuild stop request succeeded\n", r, &error, e);
}

/* ---- ranks ---- */

struct targets {
	VEC(uint32_t) list;
};

/* `0,3`: no ranges. */
static int
read_targets(const char *text, struct targets *ret, struct cli_error *e)
{
	_cleanup_(freep) char *copy = strdup(text != NULL ? text : "");
	int                    r    = copy == NULL ? -ENOMEM : 0;

	for (char *save = copy, *word;
	     r == 0 && !str_empty(text) && (word = strsep(&save, ",")) != NULL;) {
		uint32_t target = 0;

		r = str_to_u32(str_trim(word), 10, &target);
		if (r == 0)
			r = vec_push(&ret->list, target);
	}
	if (r == -ENOMEM)
		return cli_error_set(e, r, "out of memory");
	return r == 0 ? 0
		      : cli_error_set(e, r,
				      "parsing target list: unable to parse \"%s\": must be a "
				      "comma-separated list of numbers",
				      text);
}

struct ranks_outcome {
	const struct dmg_pool_args *args;
	struct daosctl_pool_results results;
};

static void
ranks_outcome_fini(struct ranks_outcome *o)
{
	daosctl_pool_results_fini(&o->results);
}

static void
write_ranks(struct cli_json *j, const void *data)
{
	const struct ranks_outcome *o = data;

	cli_json_object(j);
	if (o->args->dry_run)
		cli_json_set_bool(j, "dry_run", true);
	cli_json_set_string(j, "id", o->args->pool.s);
	(void)dmg_json_pool_ranks(j, &o->results, 0); /* there is one pool */
	cli_json_object_end(j);
}

static int
plan_ranks(struct cli_call *call, const struct dmg_pool_args *a, enum daosctl_pool_ranks_op op,
	   const struct daosctl_pool_ranks_req *req, struct cli_error *e)
{
	_cleanup_(ranks_outcome_fini) struct ranks_outcome o = {.args = a};
	struct daosctl_error                               error;
	int r = ctl_pool_ranks_plan(dmg_control(call), op, req, &o.results, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	r = dmg_conclude_planned_ranks(call, &o.results,
				       op == DAOSCTL_POOL_EXCLUDE ? "exclude" : "reintegrate", e);
	cli_print_envelope(call, write_ranks, &o, e);
	return r;
}

static int
send_ranks(struct cli_call *call, const struct dmg_pool_args *a, enum daosctl_pool_ranks_op op,
	   const struct daosctl_pool_ranks_req *req, struct cli_error *e)
{
	_cleanup_(ranks_outcome_fini) struct ranks_outcome o = {.args = a};
	struct daosctl_error                               error;
	struct ctl_rebuild_wait                            wait = {
				       .changed        = &o.results,
				       .targets        = req->targets,
				       .n_targets      = req->n_targets,
				       .are_leaving    = op != DAOSCTL_POOL_REINTEGRATE,
				       .version_before = dmg_version_before(call, &a->rebuild, a->pool.s)};
	int r = daosctl_pool_ranks(dmg_control(call), op, req, &o.results, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	r = dmg_await_rebuild(call, &a->rebuild, wait, e);
	r = dmg_conclude_pool_ranks(call, &o.results, r, e);
	cli_print_envelope(call, write_ranks, &o, e);
	return r;
}

static int
change_ranks(struct cli_call *call, const struct dmg_pool_args *a, enum daosctl_pool_ranks_op op,
	     struct cli_error *e)
{
	const struct daosctl_rank_filter filter  = {.ranks = a->ranks};
	struct targets                   targets = {0};
	int                              r       = read_targets(a->targets, &targets, e);

	if (r == 0 && op == DAOSCTL_POOL_EXCLUDE)
		dmg_warn_of_pool_exclusion(call, a->pool.s, a->ranks);
	if (r == 0 && op == DAOSCTL_POOL_REINTEGRATE)
		r = dmg_warn_of_reintegration(call, a->pool.s, filter, a->dry_run, e);
	if (r == 0) {
		const struct daosctl_pool_ranks_req req = {.pool      = a->pool.s,
							   .ranks     = a->ranks,
							   .targets   = targets.list.v,
							   .n_targets = targets.list.n,
							   .force     = a->force};

		r = a->dry_run ? plan_ranks(call, a, op, &req, e) : send_ranks(call, a, op, &req, e);
	}
	vec_fini(&targets.list);
	return r;
}

int
dmg_pool_exclude(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_ranks(call, args, DAOSCTL_POOL_EXCLUDE, e);
}

int
dmg_pool_drain(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;

	if (str_empty(a->targets))
		dmg_warn_of_drained_classes(call, a->pool.s,
					    (struct daosctl_rank_filter){.ranks = a->ranks});
	return change_ranks(call, a, DAOSCTL_POOL_DRAIN, e);
}

static void
print_warning(const char *text)
{
	cli_notice("%s", text);
}

static int
reintegrate_with_data(struct cli_call *call, const struct dmg_pool_args *a, struct cli_error *e)
{
	_cleanup_(ranks_outcome_fini) struct ranks_outcome o = {.args = a};
	struct daosctl_error                               error;
	const struct ctl_keep_data req = {.pool        = a->pool.s,
					  .ranks       = a->ranks,
					  .is_dry_run  = a->dry_run,
					  .timeout_ms  = a->rebuild.timeout_ms,
					  .on_progress = dmg_show_activity,
					  .on_warning  = print_warning};
	int                        r;

	if (a->targets != NULL || a->force)
		return dmg_incompatible(e, "keep-data", a->force ? "force" : "target-idx");
	if (!a->dry_run)
		dmg_say_at_interrupt("no data was erased, but the pool may stay read-only or without "
				     "its rebuild; " MARK_FIX "repeat the command to finish");
	r = ctl_pool_keep_data(dmg_control(call), &req, &o.results, &error);
	dmg_show_activity("");
	if (r != 0)
		return dmg_error(e, r, &error);
	if (a->dry_run)
		r = dmg_conclude_planned_ranks(call, &o.results, "reintegrate", e);
	else if (o.results.n > 0)
		r = dmg_conclude_pool_ranks(call, &o.results, 0, e);
	else
		cli_print(call, "No pool ranks processed\n");
	cli_print_envelope(call, write_ranks, &o, e);
	return r;
}

int
dmg_pool_reintegrate(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;

	return a->keep_data ? reintegrate_with_data(call, a, e)
			    : change_ranks(call, a, DAOSCTL_POOL_REINTEGRATE, e);
}

/* ---- containers ---- */

int
dmg_cont_set_owner(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_owner_args *a     = args;
	_cleanup_(freep) char       *user  = NULL;
	_cleanup_(freep) char       *group = NULL;
	struct daosctl_error         error;
	int                          r = 0;

	if (a->user == NULL && a->group == NULL)
		return cli_error_set(e, -EINVAL,
				     "at least one of `--user' or `--group' must be supplied");
	if (a->user != NULL)
		r = acl_principal_parse(a->user, &user, NULL);
	if (r == 0 && a->group != NULL)
		r = acl_principal_parse(a->group, &group, NULL);
	if (r != 0)
		return cli_error_set(e, r, "%s", strerror(-r)); /* they were checked before */
	r = daosctl_cont_set_owner(dmg_control(call), a->pool.s, a->cont.s, user, group, &error);
	return report(call, "Container-set-owner", "SUCCEEDED", "FAILED", r, &error, e);
}
