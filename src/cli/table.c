/*
 * Text tables: cells are kept as text and measured when the table is printed.
 */
#include "cli/table.h"

#include <stdarg.h>
#include <string.h>

#include "cli/table_private.h"
#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "common/log.h"
#include "common/terminal.h"

#define MISSING_CELL "None"

static void
free_texts(char **v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		free(v[i]);
}

struct cli_table *
cli_table_free(struct cli_table *t)
{
	if (t == NULL)
		return NULL;
	if (t->titles != NULL)
		free_texts(t->titles, t->n_columns);
	free(t->titles);
	vec_foreach (&t->cells, cell) {
		free(cell->text);
		free(cell->marked);
	}
	vec_fini(&t->cells);
	free(t);
	return NULL;
}

struct cli_table *
cli_table_new(const char *const *titles, size_t n)
{
	struct cli_table *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return NULL;
	t->titles    = calloc(n, sizeof(*t->titles));
	t->n_columns = n;
	if (t->titles == NULL)
		return cli_table_free(t);
	for (size_t i = 0; i < n; i++) {
		t->titles[i] = strdup(titles[i]);
		if (t->titles[i] == NULL)
			return cli_table_free(t);
	}
	return t;
}

void
cli_table_row(struct cli_table *t)
{
	if (vec_reserve(&t->cells, t->cells.n + t->n_columns) != 0) {
		t->error = -ENOMEM;
		return;
	}
	for (size_t i = 0; i < t->n_columns; i++)
		t->cells.v[t->cells.n++] = (struct cli_cell){0};
}

void
cli_table_cell(struct cli_table *t, size_t column, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf given = STRBUF_INIT;
	struct strbuf                        text  = STRBUF_INIT;
	va_list                              ap;
	struct cli_cell                     *cell;

	if (t->error != 0 || t->cells.n < t->n_columns || column >= t->n_columns)
		return;
	va_start(ap, fmt);
	strbuf_vaddf(&given, fmt, ap);
	va_end(ap);
	escape_add(&text, strbuf_str(&given));
	strbuf_add(&text, ""); /* an empty format still gives a text */
	cell = &t->cells.v[t->cells.n - t->n_columns + column];
	free(cell->text);
	free(cell->marked);
	cell->text = strbuf_take(&text);
	if (cell->text == NULL || strbuf_error(&given) != 0)
		t->error = -ENOMEM;
	cell->marked = marks_find(strbuf_str(&given)) != NULL ? strbuf_take(&given) : NULL;
}

void
cli_table_error(struct cli_table *t, size_t column, const char *text)
{
	_cleanup_(freep) char *named = host_names_text(text);

	if (named == NULL)
		t->error = -ENOMEM;
	else
		cli_table_cell(t, column, "%s", diag_make_plain(named));
}

size_t
cli_table_rows(const struct cli_table *t)
{
	return t->cells.n / t->n_columns;
}

/* Columns a text takes: its code points. */
static size_t
text_width(const char *s)
{
	return terminal_columns(s, strlen(s));
}

static void
add_cell(struct strbuf *out, const char *text, size_t width, bool has_states)
{
	size_t from = out->len;

	strbuf_add(out, text);
	if (has_states)
		terminal_paint_states(out, from);
	strbuf_pad(out, ' ', width - text_width(text) + 1);
}

const char *
cli_table_text(const struct cli_table *t, size_t row, size_t column)
{
	return t->cells.v[row * t->n_columns + column].text ?: MISSING_CELL;
}

bool
cli_table_has_states(const struct cli_table *t, size_t column)
{
	static const char *const ends[] = {"State", "Status", "Result", "Health", "Severity"};

	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (str_ends(t->titles[column], ends[i]))
			return true;
	return false;
}

unsigned
cli_output_width(int fd)
{
	return log_is_json() ? 0 : diag_width(fd);
}

int
cli_table_print(const struct cli_table *t, unsigned indent, struct strbuf *out)
{
	return cli_table_print_within(t, indent, cli_output_width(STDOUT_FILENO), out);
}

int
cli_table_print_within(const struct cli_table *t, unsigned indent, unsigned width,
		       struct strbuf *out)
{
	_cleanup_(freep) size_t *widths = calloc(t->n_columns, sizeof(*widths));
	size_t                   rows   = cli_table_rows(t);
	size_t                   total  = indent;

	if (widths == NULL || t->error != 0)
		return -ENOMEM;
	for (size_t c = 0; c < t->n_columns; c++) {
		widths[c] = text_width(t->titles[c]);
		for (size_t r = 0; r < rows; r++)
			widths[c] = MAX(widths[c], text_width(cli_table_text(t, r, c)));
		total += widths[c] + 1;
	}
	if (width > 0 && total > width)
		return cli_table_fit(t, indent, width, out);
	strbuf_pad(out, ' ', indent);
	for (size_t c = 0; c < t->n_columns; c++)
		add_cell(out, t->titles[c], widths[c], false);
	strbuf_add_char(out, '\n');
	strbuf_pad(out, ' ', indent);
	for (size_t c = 0; c < t->n_columns; c++) {
		size_t dashes = text_width(t->titles[c]);

		strbuf_pad(out, '-', dashes);
		strbuf_pad(out, ' ', widths[c] - dashes + 1);
	}
	strbuf_add_char(out, '\n');
	for (size_t r = 0; r < rows; r++) {
		strbuf_pad(out, ' ', indent);
		for (size_t c = 0; c < t->n_columns; c++)
			add_cell(out, cli_table_text(t, r, c), widths[c],
				 cli_table_has_states(t, c));
		strbuf_add_char(out, '\n');
	}
	return strbuf_error(out);
}

/*
 * How wide both columns are at least. The rule is that of the tables people know: a key makes room for itself and a
 * blank unless it only just fits.
 */
static size_t
facts_width(const struct cli_fact *v, size_t n)
{
	size_t width = 0;

	for (size_t i = 0; i < n; i++)
		if (text_width(v[i].key) > width)
			width = text_width(v[i].key) + 1;
	return width;
}

void
cli_facts(const char *title, const struct cli_fact *v, size_t n, struct strbuf *out)
{
	size_t keys   = facts_width(v, n);
	size_t values = keys; /* indentation there, the colon here */

	for (size_t i = 0; i < n; i++)
		values = MAX(values, text_width(v[i].value));
	escape_addf(out, "%s\n", title);
	strbuf_pad(out, '-', text_width(title));
	strbuf_add_char(out, '\n');
	for (size_t i = 0; i < n; i++) {
		escape_addf(out, "  %s", v[i].key);
		strbuf_pad(out, ' ', keys - text_width(v[i].key));
		escape_addf(out, ": %s", v[i].value);
		strbuf_pad(out, ' ', values - text_width(v[i].value));
		strbuf_add_char(out, '\n');
	}
}

void
cli_banner(const char *text, struct strbuf *out)
{
	size_t dashes = MIN(strlen(text), (size_t)cli_output_width(STDOUT_FILENO) ?: SIZE_MAX);

	strbuf_pad(out, '-', dashes);
	escape_addf(out, "\n%s\n", text);
	strbuf_pad(out, '-', dashes);
	strbuf_add_char(out, '\n');
}

void
cli_indent(const char *text, unsigned indent, struct strbuf *out)
{
	while (*text != '\0') {
		const char *end = strchr(text, '\n');
		size_t      len = end ? (size_t)(end - text) + 1 : strlen(text);

		strbuf_pad(out, ' ', indent);
		strbuf_add_len(out, text, len);
		text += len;
	}
}
