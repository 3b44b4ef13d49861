/*
 * Errors by host, as text and as the end of a command.
 */
#include <daos_control/advice.h>
#include <string.h>

#include "causes.h"
#include "cli/table.h"
#include "common/advice.h"
#include "common/hostlist.h"
#include "common/vec.h"
#include "dmg.h"
#include "format_plan.h"

/* Errors that differ only in the address of the host they are about. */
struct row {
	const struct daosctl_host_error *first;
	const char                      *address; /* where first->brief names its host, or NULL */
	struct hostset                  *hosts;
	char                            *hosts_text;
};

struct rows {
	VEC(struct row) list;
};

static void
rows_fini(struct rows *rows)
{
	vec_foreach (&rows->list, row) {
		(void)hostset_free(row->hosts);
		free(row->hosts_text);
	}
	vec_fini(&rows->list);
}

static int
address_offset(const struct row *row)
{
	return (int)(row->address - row->first->brief);
}

static const char *
after_address(const struct row *row)
{
	return row->address + strlen(row->first->hosts);
}

static bool
is_same_error(const struct row *a, const struct row *b)
{
	return a->address != NULL && b->address != NULL && address_offset(a) == address_offset(b) &&
	       strncmp(a->first->brief, b->first->brief, (size_t)address_offset(a)) == 0 &&
	       str_eq(after_address(a), after_address(b));
}

static int
rows_add(struct rows *rows, const struct daosctl_host_error *error)
{
	struct row fresh = {.first = error, .address = strstr(error->brief, error->hosts)};
	int        r;

	vec_foreach (&rows->list, row)
		if (is_same_error(row, &fresh))
			return hostset_insert(row->hosts, error->hosts, NULL);
	r = hostset_parse(error->hosts, &fresh.hosts, NULL);
	if (r == 0)
		r = vec_push(&rows->list, fresh);
	if (r != 0)
		(void)hostset_free(fresh.hosts);
	return r;
}

static int
by_hosts(const void *a, const void *b)
{
	const struct row *x = a, *y = b;
	int               d = strcmp(x->hosts_text, y->hosts_text);

	return d != 0 ? d : strcmp(x->first->text, y->first->text);
}

/* Advice leaves the cell, for a fix below the table. It names `hosts` unless that is NULL. */
static void
add_error(struct cli_table *table, const struct row *row, const char *hosts, unsigned width,
	  struct strbuf *fixes)
{
	_cleanup_(strbuf_fini) struct strbuf fix   = STRBUF_INIT;
	const char                          *brief = row->first->brief;
	_cleanup_(freep) char               *text  = NULL, *folded = NULL;
	size_t                               len;

	folded = row->address == NULL ? strdup(brief)
				      : str_format("%.*s%s%s", address_offset(row), brief,
						   row->hosts_text, after_address(row));
	text   = folded != NULL ? dmg_with_own_host(folded, row->hosts_text) : NULL;
	if (text == NULL) {
		fixes->error = -ENOMEM;
		return;
	}
	len = diag_verdict_length(diag_make_plain(text));
	if (text[len] != '\0') {
		if (hosts != NULL)
			strbuf_addf(&fix, "for %s: ", hosts);
		strbuf_add(&fix, diag_advice_of(text));
		diag_fix(&(struct diag_layout){.out = fixes, .width = width}, strbuf_str(&fix));
		text[len] = '\0';
	}
	cli_table_error(table, 1, text);
}

static int
add_table(const struct daosctl_host_errors *errors, unsigned width, struct strbuf *out)
{
	_cleanup_(cli_table_freep) struct cli_table *table = NULL;
	_cleanup_(rows_fini) struct rows             rows  = {0};
	_cleanup_(strbuf_fini) struct strbuf         fixes = STRBUF_INIT;

	table = cli_table_new((const char *const[]){"Hosts", "Error"}, 2);
	if (table == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < errors->n; i++)
		if (rows_add(&rows, &errors->v[i]) != 0)
			return -ENOMEM;
	vec_foreach (&rows.list, row) {
		row->hosts_text = hostset_text(row->hosts);
		if (row->hosts_text == NULL)
			return -ENOMEM;
	}
	qsort(rows.list.v, rows.list.n, sizeof(*rows.list.v), by_hosts);
	vec_foreach (&rows.list, row) {
		_cleanup_(freep) char *hosts = show_without_ports(row->hosts_text);

		cli_table_row(table);
		cli_table_cell(table, 0, "%s", hosts ? hosts : row->hosts_text);
		add_error(table, row, rows.list.n > 1 ? hosts : NULL, width, &fixes);
	}
	(void)cli_table_print_within(table, 2, width, out); /* the buffer remembers */
	strbuf_add(out, strbuf_str(&fixes));
	out->error = out->error ?: strbuf_error(&fixes);
	return strbuf_error(out);
}

static int
add_block(const struct daosctl_host_errors *errors, unsigned width, struct strbuf *out)
{
	if (errors->n == 0)
		return 0;
	strbuf_add(out, "Errors:\n");
	if (add_table(errors, width, out) != 0)
		return -ENOMEM;
	strbuf_add_char(out, '\n');
	return strbuf_error(out);
}

int
dmg_host_errors_text(const struct daosctl_host_errors *errors, struct strbuf *out)
{
	return add_block(errors, cli_output_width(STDOUT_FILENO), out);
}

void
dmg_print_host_errors(const struct daosctl_host_errors *errors)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (errors->n == 0)
		return;
	if (add_block(errors, cli_output_width(STDERR_FILENO), &out) != 0)
		cli_print_error("out of memory: the errors of hosts are not shown");
	else
		cli_print_error(strbuf_str(&out));
}

/* NULL without memory. */
static char *
advice_of_hosts(const struct daosctl_host_errors *errors)
{
	_cleanup_(strbuf_fini) struct strbuf all = STRBUF_INIT;

	for (size_t i = 0; i < errors->n; i++) {
		_cleanup_(freep) char *list   = strdup(daosctl_host_error_advice(&errors->v[i]));
		char                  *cursor = list;
		struct advice_step     step;

		while (advice_list_next(&cursor, &step)) {
			if (str_eq(step.hosts, ADVICE_THIS_HOST))
				step.hosts = errors->v[i].hosts;
			advice_list_add(&all, step);
		}
	}
	return strbuf_take(&all);
}

int
dmg_host_errors(struct cli_error *e, const struct daosctl_host_errors *errors)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (errors->n == 0)
		return 0;
	dmg_add_count(&text, errors->n_hosts, "host");
	(void)cli_error_set(e, -EREMOTEIO, "%s had errors", strbuf_str(&text));
	e->advice = advice_of_hosts(errors);
	e->cause  = dmg_cause_of_hosts(errors);
	return -EREMOTEIO;
}
