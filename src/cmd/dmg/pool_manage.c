/*
 * dmg pool: destroy, evict, extend, rebuild, and what is done to single ranks; dmg container set-owner.
 */
#include <string.h>

#include "common/acl.h"
#include "common/der.h"
#include "common/escape.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "dry_runs.h"
#include "pool.h"
#include "pool_wait.h"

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

/* The end of one that speaks of success alone. */
static int
report_success(struct cli_call *call, const char *line, int r, const struct daosctl_error *error,
	       struct cli_error *e)
{
	if (r != 0)
		return dmg_error(e, r, error);
	cli_print(call, line);
	return 0;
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
		cli_notice("still excluded from the pool: ranks %s; to bring them back, run: " CMD(
			       "dmg pool reintegrate --ranks " OPT_ARG " " ARG),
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

	return report_success(call, "Pool-rebuild start request succeeded\n", r, &error, e);
}

int
dmg_pool_rebuild_stop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;
	struct daosctl_error        error;
	int r = daosctl_pool_rebuild(dmg_control(call), a->pool.s, DAOSCTL_REBUILD_STOP, a->force,
				     &error);

	return report_success(call, "Pool-rebuild stop request succeeded\n", r, &error, e);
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

static void
write_ranks(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_results *r = data;

	cli_json_object(j);
	cli_json_set_string(j, "id", r->v[0].pool);
	(void)dmg_json_pool_ranks(j, r, 0); /* there is one pool */
	cli_json_object_end(j);
}

static int
change_ranks(struct cli_call *call, const struct dmg_pool_args *a, enum daosctl_pool_ranks_op op,
	     struct cli_error *e)
{
	struct targets              targets = {0};
	struct daosctl_pool_results resp;
	struct daosctl_error        error;
	struct ctl_rebuild_wait     wait = {.changed     = &resp,
					    .are_leaving = op != DAOSCTL_POOL_REINTEGRATE};
	int                         r    = read_targets(a->targets, &targets, e);

	if (r == 0) {
		wait.version_before = dmg_version_before(call, &a->rebuild, a->pool.s);
		r = daosctl_pool_ranks(dmg_control(call), op,
				       &(struct daosctl_pool_ranks_req){.pool      = a->pool.s,
									.ranks     = a->ranks,
									.targets   = targets.list.v,
									.n_targets = targets.list.n,
									.force     = a->force},
				       &resp, &error);
		if (r != 0)
			(void)dmg_error(e, r, &error);
	}
	if (r != 0) {
		vec_fini(&targets.list);
		return r;
	}
	wait.targets   = targets.list.v;
	wait.n_targets = targets.list.n;
	r = dmg_conclude_pool_ranks(call, &resp, dmg_await_rebuild(call, &a->rebuild, wait, e), e);
	vec_fini(&targets.list);
	cli_print_envelope(call, write_ranks, &resp, e);
	daosctl_pool_results_fini(&resp);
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
	return change_ranks(call, args, DAOSCTL_POOL_DRAIN, e);
}

int
dmg_pool_reintegrate(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args *a = args;

	return dmg_confirm_reintegration(call, a->pool.s, (struct daosctl_rank_filter){.ranks = a->ranks}, e)
		   ?: change_ranks(call, a, DAOSCTL_POOL_REINTEGRATE, e);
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
