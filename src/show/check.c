/*
 * Findings and policies of the checker.
 */
#include <inttypes.h>
#include <string.h>

#include "common/escape.h"
#include "show/show_private.h"

/* ---- parts ---- */

/* The label, with the UUID behind it in the long form; the UUID when there is no label. */
static char *
name_of(const char *label, const char *uuid, bool verbose)
{
	if (str_empty(label))
		return strdup(uuid);
	return verbose ? str_format("%s (%s)", label, uuid) : strdup(label);
}

/* What a choice is called: its detail when that is more than one word. */
static const char *
choice_text(const struct daosctl_check_choice *c)
{
	return strpbrk(c->detail, " \t") != NULL ? c->detail : c->msg;
}

char *
show_resolution(const struct daosctl_check_report *r)
{
	return r->n_choices == 1 ? str_format("%s: %s", r->action_name, r->choices[0].msg)
				 : strdup(r->action_name);
}

/* ---- pools ---- */

/* Pools that were checked: those of the list, and those that a repair removed. */
static size_t
count_checked(const struct daosctl_check_state *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n_pools; i++)
		n += !s->pools[i].unchecked;
	for (size_t i = 0; i < s->n_reports; i++) {
		const char *uuid = s->reports[i].pool_uuid;
		bool        seen = !s->reports[i].removed_pool || str_empty(uuid);

		for (size_t k = 0; k < s->n_pools && !seen; k++)
			seen = !s->pools[k].unchecked && str_eq(s->pools[k].uuid, uuid);
		for (size_t k = 0; k < i && !seen; k++)
			seen = s->reports[k].removed_pool && str_eq(s->reports[k].pool_uuid, uuid);
		n += !seen;
	}
	return n;
}

static void
add_pool(struct strbuf *out, const struct daosctl_check_pool *p)
{
	escape_addf(out, "  Pool %s: %u ranks, status: %s, phase: %s, started: ", p->uuid,
		    p->n_ranks, p->status, p->phase);
	show_time(out, p->start_time);
	if (p->elapsed_s > 0) {
		strbuf_add(out, " elapsed: ");
		show_duration(out, p->elapsed_s);
	} else if (p->remaining_s > 0) {
		strbuf_add(out, " remaining: ");
		show_duration(out, p->remaining_s);
	}
	strbuf_add_char(out, '\n');
}

static void
add_pools(struct strbuf *out, const struct daosctl_check_state *s, bool verbose)
{
	bool any = verbose && s->n_pools > 0;

	for (size_t i = 0; i < s->n_pools; i++)
		any = any || s->pools[i].unchecked;
	if (!any)
		return;
	strbuf_add(out, verbose ? "\nPer-Pool Checker Info:\n" : "\nUnchecked Pools:\n");
	for (size_t i = 0; i < s->n_pools; i++)
		if (verbose || s->pools[i].unchecked)
			add_pool(out, &s->pools[i]);
}

/* ---- findings, short ---- */

enum { COLUMN_ID, COLUMN_KIND, COLUMN_POOL, COLUMN_CONT };

/* One line for each choice; the later ones have nothing else in them. */
static void
add_choices(struct cli_table *t, size_t column, const struct daosctl_check_report *r)
{
	for (size_t i = 0; i < r->n_choices; i++) {
		if (i > 0) {
			cli_table_row(t);
			for (size_t c = 0; c < column; c++)
				cli_table_cell(t, c, "%s", "");
		}
		cli_table_cell(t, column, "%zu: %s", i, choice_text(&r->choices[i]));
	}
}

static void
add_row(struct cli_table *t, size_t column, const struct daosctl_check_report *r)
{
	_cleanup_(freep) char *pool = name_of(r->pool_label, r->pool_uuid, false);
	_cleanup_(freep) char *cont = name_of(r->cont_label, r->cont_uuid, false);
	_cleanup_(freep) char *how  = show_resolution(r);

	cli_table_row(t);
	cli_table_cell(t, COLUMN_ID, "0x%" PRIx64, r->seq);
	cli_table_cell(t, COLUMN_KIND, "%s", r->kind_name);
	cli_table_cell(t, COLUMN_POOL, "%s", pool != NULL ? pool : "?");
	if (column > COLUMN_CONT && !str_empty(r->cont_uuid))
		cli_table_cell(t, COLUMN_CONT, "%s", cont != NULL ? cont : "?");
	if (r->interactive)
		add_choices(t, column, r);
	else
		cli_table_cell(t, column, "%s%s", how != NULL ? how : "?",
			       r->dry_run ? " (dry run)" : "");
}

/* Those that wait for somebody to choose, or those that do not. */
static void
add_table(struct strbuf *out, const struct daosctl_check_state *s, bool interactive)
{
	const char *titles[] = {"ID", "Class", "Pool", "Cont", NULL};
	size_t      last = COLUMN_CONT, n = 0;
	_cleanup_(cli_table_freep) struct cli_table *t = NULL;

	for (size_t i = 0; i < s->n_reports; i++) {
		const struct daosctl_check_report *r = &s->reports[i];

		n += r->interactive == interactive;
		if (r->interactive == interactive && !str_empty(r->cont_uuid))
			last = COLUMN_CONT + 1;
	}
	if (n == 0)
		return;
	titles[last] = interactive ? "Repair Options" : "Resolution";
	t            = cli_table_new(titles, last + 1);
	for (size_t i = 0; t != NULL && i < s->n_reports; i++)
		if (s->reports[i].interactive == interactive)
			add_row(t, last, &s->reports[i]);
	escape_addf(out, "- %s:\n", interactive ? "Action Required" : "Resolved");
	show_table(t, 0, out);
	strbuf_add_char(out, '\n');
}

/* ---- findings, long ---- */

static void
add_report(struct strbuf *out, const struct daosctl_check_report *r)
{
	_cleanup_(freep) char *pool = name_of(r->pool_label, r->pool_uuid, true);
	_cleanup_(freep) char *cont = name_of(r->cont_label, r->cont_uuid, true);
	_cleanup_(freep) char *how  = show_resolution(r);

	escape_addf(out, "  ID:         0x%" PRIx64 "\n  Class:      %s\n  Message:    %s\n",
		    r->seq, r->kind_name, r->msg);
	escape_addf(out, "  Pool:       %s\n", pool != NULL ? pool : "?");
	if (!str_empty(r->cont_uuid))
		escape_addf(out, "  Container:  %s\n", cont != NULL ? cont : "?");
	if (r->interactive) {
		strbuf_add(out, "  Potential resolution actions:\n");
		for (size_t i = 0; i < r->n_choices; i++)
			escape_addf(out, "    %zu: %s\n", i, choice_text(&r->choices[i]));
	} else {
		escape_addf(out, "  Resolution: %s%s\n", how != NULL ? how : "?",
			    r->dry_run ? " (dry run - not applied)" : "");
	}
	strbuf_add_char(out, '\n');
}

/* ---- the whole ---- */

void
show_check(const struct daosctl_check_state *s, bool verbose, struct strbuf *out)
{
	size_t n = count_checked(s);

	escape_addf(out, "DAOS System Checker Info\n  Current status: %s", s->status);
	if (s->running) {
		strbuf_add(out, " (started at: ");
		show_time(out, s->start_time);
		strbuf_add_char(out, ')');
	}
	escape_addf(out, "\n  Current phase: %s (%s)\n", s->phase, s->phase_text);
	if (n > 0) {
		strbuf_add(out, s->completed ? "  Checked " : "  Checking ");
		show_count(out, n, "pool");
		strbuf_add_char(out, '\n');
	}
	add_pools(out, s, verbose);
	strbuf_add_char(out, '\n');
	if (s->n_reports == 0) {
		strbuf_add(out, "No reports to display.\n");
		return;
	}
	strbuf_add(out, "Inconsistency Reports:\n");
	for (size_t i = 0; verbose && i < s->n_reports; i++)
		add_report(out, &s->reports[i]);
	if (!verbose) {
		add_table(out, s, false);
		add_table(out, s, true);
	}
}

/* ---- JSON ---- */

static void
set_time(struct cli_json *j, uint64_t seconds)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	show_time(&text, seconds);
	cli_json_set_string(j, "start_time", strbuf_str(&text));
}

static void
set_filled(struct cli_json *j, const char *key, const char *text)
{
	if (!str_empty(text))
		cli_json_set_string(j, key, text);
}

static void
set_nonzero(struct cli_json *j, const char *key, int64_t v)
{
	if (v != 0)
		cli_json_set_i64(j, key, v);
}

static void
write_pools(struct cli_json *j, const struct daosctl_check_state *s)
{
	cli_json_key(j, "pools");
	cli_json_object(j);
	for (size_t i = 0; i < s->n_pools; i++) {
		const struct daosctl_check_pool *p = &s->pools[i];

		cli_json_key(j, p->uuid);
		cli_json_object(j);
		cli_json_set_string(j, "uuid", p->uuid);
		cli_json_set_string(j, "label", ""); /* not in the service's answer */
		cli_json_set_string(j, "status", p->status);
		cli_json_set_string(j, "phase", p->phase);
		cli_json_set_u64(j, "rank_count", p->n_ranks);
		set_time(j, p->start_time);
		cli_json_set_u64(j, "remaining", p->remaining_s);
		cli_json_set_u64(j, "elapsed", p->elapsed_s);
		cli_json_object_end(j);
	}
	cli_json_object_end(j);
}

static void
write_choices(struct cli_json *j, const struct daosctl_check_report *r)
{
	if (r->n_choices == 0)
		return;
	cli_json_key(j, "act_choices");
	cli_json_array(j);
	for (size_t i = 0; i < r->n_choices; i++)
		cli_json_u64(j, r->choices[i].action);
	cli_json_array_end(j);
	cli_json_key(j, "act_details");
	cli_json_array(j);
	for (size_t i = 0; i < r->n_choices; i++)
		cli_json_string(j, r->choices[i].detail);
	cli_json_array_end(j);
	cli_json_key(j, "act_msgs");
	cli_json_array(j);
	for (size_t i = 0; i < r->n_choices; i++)
		cli_json_string(j, r->choices[i].msg);
	cli_json_array_end(j);
}

static void
write_report(struct cli_json *j, const struct daosctl_check_report *r)
{
	cli_json_object(j);
	cli_json_set_u64(j, "rank", r->rank);
	if (r->seq != 0)
		cli_json_set_u64(j, "seq", r->seq);
	set_nonzero(j, "class", r->kind);
	set_nonzero(j, "action", r->action);
	set_nonzero(j, "result", r->result);
	set_nonzero(j, "target", r->target);
	set_filled(j, "pool_uuid", r->pool_uuid);
	set_filled(j, "pool_label", r->pool_label);
	set_filled(j, "cont_uuid", r->cont_uuid);
	set_filled(j, "cont_label", r->cont_label);
	set_filled(j, "objid", r->object);
	set_filled(j, "dkey", r->dkey);
	set_filled(j, "akey", r->akey);
	set_filled(j, "timestamp", r->timestamp);
	set_filled(j, "msg", r->msg);
	write_choices(j, r);
	cli_json_object_end(j);
}

void
show_check_json(struct cli_json *j, const void *data)
{
	const struct daosctl_check_state *s = data;

	cli_json_object(j);
	set_time(j, s->start_time);
	cli_json_set_string(j, "status", s->status);
	cli_json_set_string(j, "scan_phase", s->phase);
	cli_json_set_u64(j, "leader", s->leader);
	write_pools(j, s);
	cli_json_list(j, "reports", s->n_reports);
	for (size_t i = 0; i < s->n_reports; i++)
		write_report(j, &s->reports[i]);
	cli_json_list_end(j, s->n_reports);
	cli_json_object_end(j);
}

/* ---- policies ---- */

/* `dry-run,reset`, or `none`. */
static void
add_flags(struct strbuf *out, uint32_t flags)
{
	static const struct {
		enum daosctl_check_flag flag;
		const char             *name;
	} rows[] = {
	    {DAOSCTL_CHECK_DRY_RUN, "dry-run"},
	    {DAOSCTL_CHECK_RESET, "reset"},
	    {DAOSCTL_CHECK_FAILOUT, "failout"},
	    {DAOSCTL_CHECK_AUTO, "auto"},
	    {DAOSCTL_CHECK_FIND_ORPHANS, "find-pool-orphans"},
	    {DAOSCTL_CHECK_NO_FAILOUT, "reset-failout"},
	    {DAOSCTL_CHECK_NO_AUTO, "reset-auto"},
	};
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (flags & rows[i].flag)
			escape_addf(out, "%s%s", n++ > 0 ? "," : "", rows[i].name);
	if (n == 0)
		strbuf_add(out, "none");
}

void
show_check_policies(const struct daosctl_check_policies *p, struct strbuf *out)
{
	static const char *const titles[]              = {"Inconsistency Class", "Repair Action"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < p->n; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", p->v[i].kind);
		cli_table_cell(t, 1, "%s", p->v[i].action);
	}
	strbuf_add(out, "Checker flags: ");
	add_flags(out, p->flags);
	strbuf_add(out, "\n\n");
	show_table(t, 0, out);
}

void
show_check_policies_json(struct cli_json *j, const void *data)
{
	const struct daosctl_check_policies *p     = data;
	_cleanup_(strbuf_fini) struct strbuf flags = STRBUF_INIT;

	add_flags(&flags, p->flags);
	cli_json_object(j);
	cli_json_set_string(j, "checker_flags", strbuf_str(&flags));
	cli_json_list(j, "policies", p->n);
	for (size_t i = 0; i < p->n; i++) {
		_cleanup_(freep) char *text = str_format("%s:%s", p->v[i].kind, p->v[i].action);

		cli_json_string(j, text != NULL ? text : "");
	}
	cli_json_list_end(j, p->n);
	cli_json_object_end(j);
}
