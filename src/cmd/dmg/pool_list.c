/*
 * dmg pool list, dmg system list-pools.
 */
#include <stdio.h>
#include <string.h>

#include "cli/table.h"
#include "common/vec.h"
#include "control/health/overview.h"
#include "pool.h"
#include "pool_values.h"

#define NAMES_SHOWN 8 /* of the pools that share an error */
#define ERRORS_SHOWN 4 /* different ones; many name their pool or its ranks */
#define UNKNOWN     "-"

/* The pools that are shown. */
struct shown {
	VEC(const struct daosctl_pool *) list;
	bool any; /* the system has pools, shown or not */
	/* NULL: the pools were not queried, or health knows nothing about them. */
	const struct ctl_overview *overview;
};

static const char *
impairment(const struct shown *s, const struct daosctl_pool *p)
{
	return s->overview != NULL ? ctl_overview_impairment(s->overview, p->uuid) : NULL;
}

static const char *
condition(const struct shown *s, const struct daosctl_pool *p)
{
	return impairment(s, p) ?: ctl_answered_condition(p);
}

static void
write_list(struct cli_json *j, const void *data)
{
	const struct shown *s = data;

	cli_json_object(j);
	cli_json_set_i64(j, "status", 0);
	cli_json_list(j, "pools", s->any);
	for (size_t i = 0; i < s->list.n; i++)
		dmg_json_pool(j, s->list.v[i],
			      s->overview != NULL ? condition(s, s->list.v[i]) : NULL);
	cli_json_list_end(j, s->any);
	cli_json_object_end(j);
}

/* ---- what several columns need ---- */

static bool
has_part(const struct shown *s, enum daosctl_pool_part part)
{
	for (size_t i = 0; i < s->list.n; i++)
		if (s->list.v[i]->query_mask & part)
			return true;
	return false;
}

/* A pool that is shown with an error lacks only its space, and the columns stay in place. */
static bool
has_space_columns(const struct shown *s)
{
	for (size_t i = 0; i < s->list.n; i++)
		if (s->list.v[i]->error != NULL)
			return true;
	return has_part(s, DAOSCTL_POOL_SPACE);
}

static bool
needs_upgrade(const struct daosctl_pool *p)
{
	return p->layout != p->newest_layout;
}

static void
put_upgrade(struct cli_table *t, size_t column, const struct daosctl_pool *p)
{
	if (p->error != NULL && p->query_mask == 0)
		cli_table_cell(t, column, UNKNOWN);
	else if (needs_upgrade(p))
		cli_table_cell(t, column, "%u->%u", p->layout, p->newest_layout);
	else
		cli_table_cell(t, column, "None");
}

static void
put_disabled(struct cli_table *t, size_t column, const struct daosctl_pool *p)
{
	if (p->error != NULL && p->query_mask == 0)
		cli_table_cell(t, column, UNKNOWN);
	else
		cli_table_cell(t, column, "%u/%u", p->disabled_targets, p->total_targets);
}

/* ---- the short table ---- */

/* Figures of the last tier that has any space. */
static void
put_space(struct cli_table *t, const struct daosctl_pool *p)
{
	const struct daosctl_pool_tier none = {0}, *tier = &none;

	put_disabled(t, 5, p);
	if (p->error != NULL) {
		cli_table_cell(t, 1, UNKNOWN);
		cli_table_cell(t, 3, UNKNOWN);
		cli_table_cell(t, 4, UNKNOWN);
		return;
	}
	for (size_t i = 0; i < p->n_tiers; i++)
		if (p->tiers[i].total > 0)
			tier = &p->tiers[i];
	cli_table_cell(t, 1, "%s", dmg_size(tier->total));
	cli_table_cell(t, 3, "%u%%", ctl_used_percent(tier->total, tier->free));
	cli_table_cell(t, 4, "%u%%", tier->imbalance);
}

static int
print_short(struct cli_call *call, const struct shown *s, struct cli_error *e)
{
	static const char *const plain[] = {"Pool", "State", "UpgradeNeeded?"};
	static const char *const full[]  = {"Pool",      "Size",     "State",         "Used",
					    "Imbalance", "Disabled", "UpgradeNeeded?"};
	bool                     space   = has_space_columns(s);
	size_t                   n = space ? ARRAY_SIZE(full) - 1 : ARRAY_SIZE(plain) - 1, last = n;
	_cleanup_(cli_table_freep) struct cli_table *t = NULL;

	for (size_t i = 0; i < s->list.n && n == last; i++)
		n += needs_upgrade(s->list.v[i]);
	t = cli_table_new(space ? full : plain, n);
	for (size_t i = 0; t != NULL && i < s->list.n; i++) {
		const struct daosctl_pool *p = s->list.v[i];

		cli_table_row(t);
		if (str_empty(p->label))
			cli_table_cell(t, 0, "%.8s", p->uuid);
		else
			cli_table_cell(t, 0, "%s", p->label);
		cli_table_cell(t, space ? 2 : 1, "%s", condition(s, p));
		if (space)
			put_space(t, p);
		if (n > last)
			put_upgrade(t, last, p);
	}
	return dmg_print_table(call, t, "\n", e);
}

/* ---- the long table ---- */

#define COLUMNS_MAX 32

struct columns {
	const char *titles[COLUMNS_MAX];
	char        tiers[COLUMNS_MAX][24]; /* titles made of a tier's name */
	size_t      n, n_tiers;
	bool        space, rebuild;
};

/* Three columns for each tier of the first pool without an error. */
static void
add_tier_titles(struct columns *c, const struct shown *s)
{
	static const struct daosctl_pool_tier tiers[] = {{.media = "scm"}, {.media = "nvme"}};
	static const struct daosctl_pool      usual   = {.tiers = tiers, .n_tiers = 2};

	static const char *const   figures[] = {"Size", "Used", "Imbalance"};
	const struct daosctl_pool *first     = s->list.v[0];
	bool                       md        = false;
	char                       name[16];

	for (size_t i = 0; i < s->list.n; i++)
		md = md || s->list.v[i]->md_on_ssd;
	for (size_t i = 1; i < s->list.n && first->error != NULL; i++)
		first = s->list.v[i];
	if (first->error != NULL)
		first = &usual;
	c->n_tiers = MIN(first->n_tiers, (size_t)(COLUMNS_MAX - 8) / 3);
	for (size_t i = 0; i < 3 * c->n_tiers; i++) {
		dmg_tier_name(&first->tiers[i / 3], name);
		if (md)
			strcpy(name, i < 3 ? "Meta" : "Data");
		(void)snprintf(c->tiers[i], sizeof(c->tiers[i]), "%s %s", name, figures[i % 3]);
		c->titles[c->n++] = c->tiers[i];
	}
}

static void
choose_columns(struct columns *c, const struct shown *s)
{
	static const char *const always[] = {"Label", "UUID", "State", "SvcReps"};

	*c = (struct columns){.space   = has_space_columns(s),
			      .rebuild = has_part(s, DAOSCTL_POOL_REBUILD)};
	for (; c->n < ARRAY_SIZE(always); c->n++)
		c->titles[c->n] = always[c->n];
	if (c->space) {
		add_tier_titles(c, s);
		c->titles[c->n++] = "Disabled";
		c->titles[c->n++] = "UpgradeNeeded?";
	}
	if (c->rebuild)
		c->titles[c->n++] = "Rebuild State";
}

static void
add_long_row(struct cli_table *t, const struct columns *c, const struct daosctl_pool *p,
	     const char *state)
{
	_cleanup_(freep) char *ranks = dmg_ranks_text(p->svc_ranks, p->n_svc_ranks);
	size_t                 at    = 4;

	cli_table_row(t);
	cli_table_cell(t, 0, "%s", str_empty(p->label) ? "-" : p->label);
	cli_table_cell(t, 1, "%s", p->uuid);
	cli_table_cell(t, 2, "%s", state);
	cli_table_cell(t, 3, "%s", str_empty(ranks) ? "N/A" : ranks);
	for (size_t i = 0; i < c->n_tiers; i++, at += 3) {
		const struct daosctl_pool_tier *tier = &p->tiers[i];

		for (size_t k = 0; p->error != NULL && k < 3; k++)
			cli_table_cell(t, at + k, UNKNOWN);
		if (i >= p->n_tiers)
			continue;
		cli_table_cell(t, at, "%s", dmg_size(tier->total));
		cli_table_cell(t, at + 1, "%s", dmg_size(tier->total - tier->free));
		cli_table_cell(t, at + 2, "%u%%", tier->imbalance);
	}
	if (c->space) {
		put_disabled(t, at++, p);
		put_upgrade(t, at++, p);
	}
	if (c->rebuild)
		cli_table_cell(t, at, "%s", p->rebuild != NULL ? p->rebuild->state : "Unknown");
}

static int
print_long(struct cli_call *call, const struct shown *s, struct cli_error *e)
{
	struct columns                               c;
	_cleanup_(cli_table_freep) struct cli_table *t = NULL;

	choose_columns(&c, s);
	t = cli_table_new(c.titles, c.n);
	for (size_t i = 0; t != NULL && i < s->list.n; i++)
		add_long_row(t, &c, s->list.v[i], condition(s, s->list.v[i]));
	return dmg_print_table(call, t, "\n", e);
}

/* ---- the command ---- */

static int
by_error(const void *a, const void *b)
{
	const struct daosctl_pool *x = *(const struct daosctl_pool *const *)a;
	const struct daosctl_pool *y = *(const struct daosctl_pool *const *)b;
	int                        d = strcmp(x->error, y->error);

	return d != 0 ? d : (x > y) - (x < y);
}

/* For n pools with the same error. */
static void
add_failure(const struct daosctl_pool *const *pools, size_t n, struct strbuf *out)
{
	strbuf_add(out, n == 1 ? "Query on pool " : "Query on pools ");
	for (size_t i = 0; i < MIN(n, (size_t)NAMES_SHOWN); i++) {
		const struct daosctl_pool *p = pools[i];

		strbuf_addf(out, "%s\"%.*s\"", i > 0 ? ", " : "", str_empty(p->label) ? 8 : LABEL_MAX,
			    str_empty(p->label) ? p->uuid : p->label);
	}
	if (n > NAMES_SHOWN)
		strbuf_addf(out, " and %zu more", n - NAMES_SHOWN);
	strbuf_add(out, " unsuccessful, error: ");
	strbuf_add(out, pools[0]->error);
}

/* Reports each error of pools that gave no answer. Returns 0 when all did. */
static int
report_failures(const struct daosctl_pool_list *list, bool verbose, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf         text   = STRBUF_INIT;
	_cleanup_(freep) const struct daosctl_pool **failed = calloc(list->n + 1, sizeof(*failed));
	size_t                                       n      = 0;

	if (failed == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < list->n; i++)
		if (list->v[i].error != NULL)
			failed[n++] = &list->v[i];
	qsort(failed, n, sizeof(*failed), by_error);
	for (size_t first = 0, shown = 0, i = 1; i <= n; i++) {
		if (i < n && str_eq(failed[i]->error, failed[first]->error))
			continue;
		if (shown++ == ERRORS_SHOWN && i < n && !verbose) {
			cli_error_add_reason(e, "Query on %zu more pools unsuccessful (--verbose lists all)", n - first);
			break;
		}
		strbuf_reset(&text);
		add_failure(&failed[first], i - first, &text);
		if (first == 0)
			(void)cli_error_set(e, -EREMOTEIO, "%s", strbuf_str(&text));
		else
			cli_error_add_reason(e, "%s", strbuf_str(&text));
		first = i;
	}
	return n > 0 ? -EREMOTEIO : 0;
}

/* The exit status is upstream's for a pool without an answer, also if a hold is the reason. */
static void
explain_holds(const struct daosctl_pool_list *list, const struct shown *s, struct cli_error *e)
{
	for (size_t i = 0; i < list->n; i++)
		if (list->v[i].error != NULL && !str_eq(impairment(s, &list->v[i]) ?: "", "Held"))
			return;
	cli_error_add_reason(e, "This is expected while a pool is held, and ends with the hold.");
	free(e->resolution);
	e->resolution = str_format("to list the pools without asking them: " CMD("dmg pool list --no-query"));
}

static int
print_list(struct cli_call *call, const struct daosctl_pool_list *list, const struct shown *s,
	   bool verbose, struct cli_error *e)
{
	int failed = report_failures(list, verbose, e), r = 0;

	if (failed == -EREMOTEIO)
		explain_holds(list, s, e);
	if (!s->any)
		cli_print(call, "No pools in system\n");
	else if (s->list.n > 0)
		r = verbose ? print_long(call, s, e) : print_short(call, s, e);
	else if (failed == 0)
		cli_print(call, "No pools with rebuild activity\n");
	dmg_warn_pool_values(s->list.v, s->list.n);
	return r ?: failed;
}

/*
 * With --no-query the table has the states of the records. Scripts enumerate pools by them, and must
 * not miss one in a hold.
 */
static void
warn_of_impairments(const struct ctl_overview *o, const struct daosctl_pool_list *list)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	size_t                               n    = 0;

	strbuf_add(&text, "new clients may have to wait for ");
	for (size_t i = 0; i < list->n; i++) {
		const struct daosctl_pool *p    = &list->v[i];
		const char                *word = ctl_overview_impairment(o, p->uuid);

		if (word != NULL && n++ < NAMES_SHOWN)
			strbuf_addf(&text, "%s%s (%s)", n > 1 ? ", " : "",
				    str_empty(p->label) ? p->uuid : p->label, word);
	}
	if (n > NAMES_SHOWN)
		strbuf_addf(&text, " and %zu more", n - NAMES_SHOWN);
	strbuf_add(&text, "; see " CMD_NAME("dmg system health"));
	if (n > 0)
		cli_print_notice(strbuf_str(&text));
}

/*
 * With -r, pools whose rebuild does something or has done it; in text, pools that answered, or of
 * which health knows why they did not.
 */
static bool
is_shown(const struct cli_call *call, const struct dmg_pool_list_args *a, const struct shown *s,
	 const struct daosctl_pool *p)
{
	if (a->rebuild_only && (p->rebuild == NULL || str_eq(p->rebuild->state, "idle")))
		return false;
	return call->json || p->error == NULL || p->query_mask != 0 || impairment(s, p) != NULL;
}

int
dmg_pool_list(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_list_args *a     = args;
	struct shown                     shown = {0};
	struct daosctl_pool_list         list;
	struct daosctl_error             error;
	int r = daosctl_pool_list(dmg_control(call), !a->no_query, &list, &error);

	if (r != 0) {
		(void)dmg_error(e, r, &error);
	} else {
		_cleanup_(ctl_overview_fini) struct ctl_overview overview = {0};
		bool is_judged = list.n > 0 && !(a->no_query && call->json) &&
				 ctl_overview_read_brief(dmg_control(call), !a->no_query, &overview);

		if (is_judged && a->no_query)
			warn_of_impairments(&overview, &list);
		else if (is_judged)
			shown.overview = &overview;
		if (a->no_query && a->rebuild_only)
			cli_print_notice("--rebuild-only matches no pool with --no-query, because "
					 "only a query returns the rebuild state; " MARK_FIX
					 "omit --no-query");
		shown.any = list.n > 0;
		for (size_t i = 0; r == 0 && i < list.n; i++)
			if (is_shown(call, a, &shown, &list.v[i]))
				r = vec_push(&shown.list, &list.v[i]);
		if (r != 0)
			(void)cli_error_set(e, r, "out of memory");
		else if (!call->json)
			r = print_list(call, &list, &shown, a->verbose, e);
		if (r == 0)
			cli_print_envelope(call, write_list, &shown, NULL);
		vec_fini(&shown.list);
		daosctl_pool_list_fini(&list);
	}
	cli_error_wrap(e, "list pools failed");
	return r;
}
