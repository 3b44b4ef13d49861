/*
 * Results by pool and rank: of dmg pool exclude, drain and reintegrate, and of their counterparts for the whole system.
 */
#include <string.h>

#include "causes.h"
#include "cli/table.h"
#include "common/name_list.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "control/pool/pool_redundancy.h"
#include "pool.h"

/* The results of one pool: from index i up to the one returned. */
static size_t
pool_end(const struct daosctl_pool_results *r, size_t i)
{
	size_t end = i;

	while (end < r->n && str_eq(r->v[end].pool, r->v[i].pool))
		end++;
	return end;
}

size_t
dmg_json_pool_ranks(struct cli_json *j, const struct daosctl_pool_results *r, size_t i)
{
	size_t end = pool_end(r, i);

	cli_json_key(j, "results");
	cli_json_array(j);
	for (; i < end; i++) {
		cli_json_object(j);
		cli_json_set_u64(j, "rank", r->v[i].rank);
		cli_json_set_bool(j, "errored", r->v[i].errored);
		cli_json_set_string(j, "msg", r->v[i].msg);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	return end;
}

static const char *
reason_of(const struct daosctl_pool_result *r)
{
	return r->errored ? r->msg : "";
}

static int
by_outcome(const void *a, const void *b)
{
	const struct daosctl_pool_result *const *x = a, *const *y = b;
	int                                      d = strcmp((*x)->pool, (*y)->pool);

	return d != 0 ? d : strcmp(reason_of(*x), reason_of(*y));
}

/* A row for each different outcome in a pool: success first, then by reason. */
static int
add_rows(struct cli_table *t, const struct daosctl_pool_results *r)
{
	_cleanup_(freep) const struct daosctl_pool_result **sorted = calloc(r->n, sizeof(*sorted));

	if (sorted == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < r->n; i++)
		sorted[i] = &r->v[i];
	qsort(sorted, r->n, sizeof(*sorted), by_outcome);
	for (size_t i = 0, next; i < r->n; i = next) {
		_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
		_cleanup_(freep) char                   *text = NULL;
		const char                              *why  = reason_of(sorted[i]);

		for (next = i; next < r->n && by_outcome(&sorted[next], &sorted[i]) == 0; next++)
			if (rank_set_add(&set, sorted[next]->rank) != 0)
				return -ENOMEM;
		text = rank_set_text(&set);
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", sorted[i]->pool);
		cli_table_cell(t, 1, "%s", text == NULL ? "?" : text);
		cli_table_cell(t, 2, "%s", str_empty(why) ? "OK" : "FAIL");
		cli_table_error(t, 3, str_empty(why) ? "-" : why);
	}
	return 0;
}

int
dmg_print_pool_ranks(const struct cli_call *call, const struct daosctl_pool_results *r,
		     struct cli_error *e)
{
	static const char *const titles[]              = {"Pool", "Ranks", "Result", "Reason"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (t != NULL && r->n > 0 && add_rows(t, r) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	return dmg_print_table(call, t, "\n", e);
}

int
dmg_pool_failures_error(struct cli_error *e, const struct name_list *failures,
			const struct daosctl_pool_results *r)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (failures->n == 0)
		return 0;
	name_list_write(failures, DMG_JSON_LISTS_ALL, &text);
	(void)cli_error_set(e, -EREMOTEIO, "%s", strbuf_str(&text));
	e->cause = dmg_cause_of_pools(r);
	return -EREMOTEIO;
}

int
dmg_pool_ranks_error(const struct cli_call *call, struct cli_error *e, const struct daosctl_pool_results *r)
{
	_cleanup_(name_list_fini) struct name_list failures = {.shows_all = call->json};

	for (size_t i = 0, end; i < r->n; i = end) {
		_cleanup_(rank_set_fini) struct rank_set set   = RANK_SET_INIT;
		_cleanup_(freep) char                   *ranks = NULL;

		end = pool_end(r, i);
		for (size_t k = i; k < end; k++)
			if (r->v[k].errored)
				(void)rank_set_add(&set, r->v[k].rank); /* fewer are named */
		if (rank_set_empty(&set))
			continue;
		ranks = rank_set_ranged(&set);
		name_list_addf(&failures, "rank%s %s failed on pool %s",
			    rank_set_count(&set) == 1 ? "" : "s", ranks == NULL ? "?" : ranks,
			    r->v[i].pool);
	}
	return dmg_pool_failures_error(e, &failures, r);
}

int
dmg_conclude_planned_ranks(const struct cli_call *call, const struct daosctl_pool_results *r,
			   const char *verb, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;
	int printed = call->json || r->n == 0 ? 0 : dmg_print_pool_ranks(call, r, e);
	bool any    = false;

	for (size_t i = 0; i < r->n; i++)
		any |= !r->v[i].errored;
	strbuf_addf(&line, "Would %s %s; nothing was changed\n", verb,
		    any ? "the ranks that are marked OK" : "no rank");
	return printed ?: dmg_print_text(call, &line, e) ?: dmg_pool_ranks_error(call, e, r);
}

void
dmg_warn_of_drained_classes(struct cli_call *call, const char *pool,
			    struct daosctl_rank_filter filter)
{
	_cleanup_(strbuf_fini) struct strbuf warning = STRBUF_INIT;

	ctl_warn_of_drained_classes(dmg_control(call), pool, filter, DMG_NOTICE_QUERY_MS, &warning);
	if (warning.len > 0)
		cli_notice("%s", strbuf_str(&warning));
}
