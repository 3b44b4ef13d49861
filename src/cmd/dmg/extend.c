/* dmg system extend: the options, and the result as text and JSON. */
#include "extend.h"

#include "causes.h"
#include "common/error_cause.h"
#include "common/marks.h"
#include "common/ranks.h"
#include "control/extend/extend.h"
#include "interrupt.h"
#include "pool_wait.h"
#include "wait.h"

#define AT(member) offsetof(struct dmg_extend_args, member)

const struct cli_option dmg_extend_options[] = {
    {'r', "ranks", CLI_CUSTOM, AT(selection.ranks), .kind = "rank set",
     .parse = dmg_parse_nonempty_ranks, .help = "Ranks to work on, as in 0-3,7"},
    {0, "rank-hosts", CLI_CUSTOM, AT(selection.rank_hosts), .kind = "host set",
     .parse = dmg_parse_nonempty_hosts, .help = "Hosts whose ranks to work on"},
    {'p', "pools", CLI_CUSTOM, AT(pools), .kind = "list", .parse = dmg_parse_nonempty,
     .help     = "Labels or UUIDs of the pools, as in tank,scratch (default: all)",
     .complete = dmg_complete_pool},
    {0, "dry-run", CLI_BOOL, AT(dry_run),
     .help = "Check the space and list the pools; nothing is changed"},
    REBUILD_WAIT_OPTION(struct dmg_extend_args),
    CLI_OPTIONS_END,
};

static const char *const status_names[] = {
    [DAOSCTL_EXTEND_PLANNED] = "planned",   [DAOSCTL_EXTEND_NO_SPACE] = "no_space",
    [DAOSCTL_EXTEND_ACCEPTED] = "extended", [DAOSCTL_EXTEND_UNCHANGED] = "unchanged",
    [DAOSCTL_EXTEND_SKIPPED] = "skipped",   [DAOSCTL_EXTEND_FAILED] = "failed",
};

struct outcome {
	const struct dmg_extend_args *args;
	struct daosctl_extension      x;
};

static const char *
name_of(const struct daosctl_pool_extension *p)
{
	return str_empty(p->label) ? p->uuid : p->label;
}

static size_t
count_status(const struct daosctl_extension *x, enum daosctl_extend_status status)
{
	size_t n = 0;

	for (size_t i = 0; i < x->n_pools; i++)
		n += x->pools[i].status == status;
	return n;
}

/* ---- JSON ---- */

static void
write_ranks(struct cli_json *j, const char *key, const char *ranks)
{
	cli_json_key(j, key);
	dmg_json_rank_set(j, ranks);
}

static void
write_pool(struct cli_json *j, const struct daosctl_pool_extension *p)
{
	cli_json_object(j);
	cli_json_set_string(j, "id", name_of(p));
	cli_json_set_string(j, "uuid", p->uuid);
	cli_json_set_string(j, "status", status_names[p->status]);
	write_ranks(j, "new_ranks", p->new_ranks);
	write_ranks(j, "present_ranks", p->present_ranks);
	write_ranks(j, "excluded_ranks", p->excluded_ranks);
	cli_json_set_bool(j, "errored", p->errored);
	cli_json_set_string(j, "msg", p->msg);
	cli_json_object_end(j);
}

static void
write_space(struct cli_json *j, const struct daosctl_extend_space *s)
{
	cli_json_object(j);
	cli_json_set_u64(j, "rank", s->rank);
	cli_json_set_string(j, "tier", s->tier);
	cli_json_set_u64(j, "needed_bytes", s->needed_bytes);
	cli_json_set_u64(j, "free_bytes", s->free_bytes);
	cli_json_object_end(j);
}

static void
write_outcome(struct cli_json *j, const void *data)
{
	const struct outcome           *o = data;
	const struct daosctl_extension *x = &o->x;

	cli_json_object(j);
	cli_json_set_bool(j, "dry_run", o->args->dry_run);
	write_ranks(j, "ranks", x->ranks);
	cli_json_set_bool(j, "fits", x->fits);
	write_ranks(j, "fitting_ranks", x->fitting_ranks);
	cli_json_key(j, "space");
	cli_json_array(j);
	for (size_t i = 0; i < x->n_space; i++)
		write_space(j, &x->space[i]);
	cli_json_array_end(j);
	cli_json_key(j, "pools");
	cli_json_array(j);
	for (size_t i = 0; i < x->n_pools; i++)
		write_pool(j, &x->pools[i]);
	cli_json_array_end(j);
	cli_json_set_warnings(j);
	cli_json_object_end(j);
}

/* ---- text ---- */

static bool
is_short(const struct daosctl_extend_space *s)
{
	return s->needed_bytes > s->free_bytes;
}

static bool
looks_alike(const struct daosctl_extend_space *a, const struct daosctl_extend_space *b)
{
	return str_eq(a->tier, b->tier) && is_short(a) == is_short(b) &&
	       str_eq(dmg_size(a->needed_bytes), dmg_size(b->needed_bytes)) &&
	       str_eq(dmg_size(a->free_bytes), dmg_size(b->free_bytes));
}

/* Ranks with the same figures share a row. */
static int
print_space(struct cli_call *call, const struct daosctl_extension *x, struct cli_error *e)
{
	static const char *const titles[] = {"Ranks", "Tier", "Needed Each", "Free Each", "Fits"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	_cleanup_(freep) bool *is_shown                = calloc(x->n_space, sizeof(*is_shown));

	if (t == NULL || is_shown == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < x->n_space; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		_cleanup_(freep) char                   *text  = NULL;
		const struct daosctl_extend_space       *s     = &x->space[i];

		if (is_shown[i])
			continue;
		for (size_t k = i; k < x->n_space; k++) {
			if (is_shown[k] || !looks_alike(s, &x->space[k]))
				continue;
			is_shown[k] = true;
			if (rank_set_add(&ranks, x->space[k].rank) < 0)
				return cli_error_set(e, -ENOMEM, "out of memory");
		}
		text = rank_set_text(&ranks);
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", text ?: "?");
		cli_table_cell(t, 1, "%s", s->tier);
		cli_table_cell(t, 2, "%s", dmg_size(s->needed_bytes));
		cli_table_cell(t, 3, "%s", dmg_size(s->free_bytes));
		cli_table_cell(t, 4, "%s", is_short(s) ? "no" : "yes");
	}
	return dmg_print_table(call, t, "\n", e);
}

static const char *
result_of(const struct daosctl_pool_extension *p)
{
	if (p->errored)
		return "FAIL";
	return p->status == DAOSCTL_EXTEND_ACCEPTED ? "OK" : status_names[p->status];
}

static int
print_pools(struct cli_call *call, const struct daosctl_extension *x, struct cli_error *e)
{
	static const char *const titles[]              = {"Pool", "New Ranks", "Result", "Reason"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < x->n_pools; i++) {
		const struct daosctl_pool_extension *p = &x->pools[i];

		cli_table_row(t);
		cli_table_cell(t, 0, "%s", name_of(p));
		cli_table_cell(t, 1, "%s", str_empty(p->new_ranks) ? "-" : p->new_ranks);
		cli_table_cell(t, 2, "%s", result_of(p));
		cli_table_error(t, 3, str_empty(p->msg) ? "-" : p->msg);
	}
	return dmg_print_table(call, t, "\n", e);
}

static void
add_what_would_fit(const struct daosctl_extension *x, struct strbuf *out)
{
	size_t n = 0;

	for (size_t i = 0; i < x->n_pools; i++)
		if (x->pools[i].status == DAOSCTL_EXTEND_PLANNED)
			strbuf_addf(out, "%s%s",
				    n++ == 0 ? "These pools would fit together: --pools=" : ",",
				    name_of(&x->pools[i]));
	strbuf_add(out, n > 0 ? "\n" : "No pool would fit on all of these ranks, even alone.\n");
	if (!str_empty(x->fitting_ranks))
		strbuf_addf(out, "These ranks have space for all the pools: --ranks=%s\n",
			    x->fitting_ranks);
}

static void
add_summary(const struct outcome *o, bool has_failures, struct strbuf *out)
{
	const struct daosctl_extension *x = &o->x;
	size_t                          n =
	    count_status(x, o->args->dry_run ? DAOSCTL_EXTEND_PLANNED : DAOSCTL_EXTEND_ACCEPTED);
	size_t n_unchanged = 0;

	for (size_t i = 0; i < x->n_pools; i++)
		n_unchanged +=
		    x->pools[i].status == DAOSCTL_EXTEND_UNCHANGED && !x->pools[i].errored;
	strbuf_addf(out, "%s %zu of ", o->args->dry_run ? "Would extend" : "Extended", n);
	dmg_add_count(out, x->n_pools, "pool");
	if (n_unchanged > 0)
		strbuf_addf(out, " (%zu had the ranks already)", n_unchanged);
	if (o->args->dry_run)
		strbuf_add(out, "; nothing was changed");
	else if (o->args->rebuild.is_wanted && !has_failures)
		strbuf_add(out, "; the rebuilds have ended");
	else if (!o->args->rebuild.is_wanted && n > 0)
		strbuf_add(out, "; to wait for the rebuilds, repeat the command with --wait");
	strbuf_add(out, ".\n");
}

static int
print_outcome(struct cli_call *call, const struct outcome *o, bool has_failures,
	      struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r;

	if (o->x.n_pools == 0) {
		cli_print(call, "No pools in system\n");
		return 0;
	}
	r = print_pools(call, &o->x, e);
	if (r == 0 && o->x.n_space > 0)
		r = print_space(call, &o->x, e);
	if (o->x.fits)
		add_summary(o, has_failures, &out);
	else
		add_what_would_fit(&o->x, &out);
	return r ?: dmg_print_text(call, &out, e);
}

/* ---- the command ---- */

static int
space_error(const struct daosctl_extension *x, struct cli_error *e)
{
	const struct daosctl_extend_space *s = x->space;

	while (s + 1 < x->space + x->n_space && !is_short(s))
		s++;
	(void)cli_error_set(e, -ENOSPC,
			    "the pools do not fit, so nothing was changed: they need %s on tier %s "
			    "of rank %u, which has %s free",
			    dmg_size(s->needed_bytes), s->tier, s->rank, dmg_size(s->free_bytes));
	e->cause = CAUSE_NO_SPACE;
	return -ENOSPC;
}

/* The table and the JSON have every pool, so the error names only the first. */
static int
pools_error(const struct daosctl_extension *x, struct cli_error *e)
{
	const struct daosctl_pool_extension *first  = NULL;
	size_t                               n      = 0;
	struct error_causes                  causes = {0};

	for (size_t i = 0; i < x->n_pools; i++) {
		if (!x->pools[i].errored)
			continue;
		error_causes_add(&causes, dmg_cause(x->pools[i].msg));
		if (n++ == 0)
			first = &x->pools[i];
	}
	if (first == NULL)
		return 0;
	(void)cli_error_set(
	    e, -EREMOTEIO,
	    "%zu of %zu pools failed (%s%s): %s; " MARK_FIX
	    "once the cause is fixed, repeat the command, which skips the finished pools",
	    n, x->n_pools, n > 1 ? "first " : "", name_of(first), first->msg);
	e->cause = causes.common;
	return -EREMOTEIO;
}

static int
extend(struct cli_call *call, const struct dmg_extend_args *a, struct cli_error *e)
{
	const struct daosctl_system_extend_req req = {
	    .filter = dmg_filter(&a->selection), .pools = a->pools, .dry_run = a->dry_run};
	const struct ctl_extend_opts opts = {.wait        = a->rebuild.is_wanted && !a->dry_run,
					     .timeout_ms  = a->rebuild.timeout_ms,
					     .on_progress = dmg_show_activity};
	struct outcome               o    = {.args = a};
	struct daosctl_error         error;
	int                          r = dmg_check_filter(&a->selection, e);

	r = r ?: dmg_check_host_names(call, req.filter.hosts, e);
	if (r != 0)
		return r;
	if (!a->dry_run)
		dmg_say_at_interrupt(
		    "pools that have been extended go on moving their data, and the others stay "
		    "as they are; " MARK_FIX "to extend those too, repeat the command. " MARK_FIX
		    "To stop the movement for a pool, see " CMD_NAME("dmg pool rebuild stop"));
	r = ctl_system_extend(dmg_control(call), &req, &opts, &o.x, &error);
	dmg_show_activity("");
	if (r != 0)
		return dmg_error(e, r, &error);
	r = o.x.fits ? pools_error(&o.x, e) : space_error(&o.x, e);
	cli_print_envelope(call, write_outcome, &o, e);
	if (!call->json)
		r = print_outcome(call, &o, r != 0, e) ?: r;
	daosctl_extension_fini(&o.x);
	return r;
}

int
dmg_system_extend(struct cli_call *call, void *args, struct cli_error *e)
{
	int r = extend(call, args, e);

	if (r != 0)
		cli_error_wrap(e, "system extend failed");
	return r;
}
