/*
 * A table that is wider than the terminal loses nothing. The last column is wrapped, and what
 * still does not fit moves below its row as "Title: value": first the long cells, then whole
 * columns from the right. The first column, the states and the hosts stay.
 */
#include <string.h>

#include "cli/table_private.h"
#include "common/diagnostic.h"
#include "common/terminal.h"

#define WRAPPED_MIN 28 /* a narrower column is hard to read when it is wrapped */
#define LONG_CELL   20 /* a column of shorter cells moves only as a whole */
#define KEPT_MIN    12 /* cells up to this width stay as long as their column does */
#define REST_MIN    16 /* what the first column leaves to the others */
#define BELOW       2  /* the indentation of what has moved */
#define MOVED       "..."

struct column {
	size_t limit; /* wider cells are not in the column */
	size_t width;
	size_t least; /* the width when it is wrapped */
	bool   is_shown;
	bool   has_cells; /* that are in it, and not empty */
};

struct fit {
	const struct cli_table *table;
	struct column          *columns;
	unsigned                indent, width;
	struct strbuf          *out;
};

static size_t
width_of(const char *text)
{
	return terminal_columns(text, strlen(text));
}

static bool
is_blank(const char *text)
{
	return *text == '\0' || str_eq(text, "-");
}

/* For wrapping: with its marks. */
static const char *
source_of(const struct fit *f, size_t row, size_t c)
{
	return f->table->cells.v[row * f->table->n_columns + c].marked
		   ?: cli_table_text(f->table, row, c);
}

/* ---- the plan ---- */

static void
measure(const struct fit *f, size_t c, size_t limit)
{
	struct column *column = &f->columns[c];
	size_t         title = width_of(f->table->titles[c]), longest_word = WRAPPED_MIN;

	*column = (struct column){.limit = limit, .width = title, .is_shown = true};
	for (size_t row = 0; row < cli_table_rows(f->table); row++) {
		const char *text  = cli_table_text(f->table, row, c);
		size_t      width = width_of(text);

		column->width = MAX(column->width, width <= limit ? width : strlen(MOVED));
		column->has_cells |= !is_blank(text) && width <= limit;
		if (width > WRAPPED_MIN && width <= limit)
			longest_word = MAX(longest_word, diag_longest_word(source_of(f, row, c)));
	}
	column->least = MAX(title, MIN(column->width, longest_word));
}

static size_t
last_shown(const struct fit *f)
{
	size_t c = f->table->n_columns - 1;

	while (!f->columns[c].is_shown)
		c--;
	return c;
}

static size_t
needed_by(const struct fit *f, size_t c)
{
	return c == last_shown(f) ? f->columns[c].least : f->columns[c].width;
}

static size_t
excess(const struct fit *f)
{
	size_t need = f->indent + needed_by(f, 0);

	for (size_t c = 1; c < f->table->n_columns; c++)
		need += f->columns[c].is_shown ? 1 + needed_by(f, c) : 0;
	return need > f->width ? need - f->width : 0;
}

static bool
move_long_cells(const struct fit *f)
{
	size_t widest = 0, need = LONG_CELL, over = excess(f);

	for (size_t c = 1; c < f->table->n_columns; c++)
		if (f->columns[c].is_shown && f->columns[c].limit == SIZE_MAX &&
		    needed_by(f, c) > need) {
			widest = c;
			need   = needed_by(f, c);
		}
	if (widest == 0)
		return false;
	measure(f, widest, need > over + KEPT_MIN ? need - over : KEPT_MIN);
	f->columns[widest].is_shown = f->columns[widest].has_cells;
	return true;
}

static bool
is_essential(const struct fit *f, size_t c)
{
	return cli_table_has_states(f->table, c) || str_starts(f->table->titles[c], "Host");
}

static bool
move_column(const struct fit *f, bool also_essential)
{
	for (size_t c = f->table->n_columns - 1; c > 0; c--)
		if (f->columns[c].is_shown && (also_essential || !is_essential(f, c))) {
			f->columns[c].is_shown = false;
			return true;
		}
	return false;
}

static void
plan(const struct fit *f)
{
	for (size_t c = 0; c < f->table->n_columns; c++)
		measure(f, c, SIZE_MAX);
	if (excess(f) > 0 && f->width > f->indent + REST_MIN)
		measure(f, 0, f->width - f->indent - REST_MIN);
	while (excess(f) > 0 &&
	       (move_long_cells(f) || move_column(f, false) || move_column(f, true)))
		continue;
}

/* ---- the lines ---- */

/* Appends a text at the column `at`, and returns the column after it. */
static size_t
add_wrapped(const struct fit *f, const char *text, size_t at, size_t hanging, bool has_states)
{
	const struct diag_layout l    = {.out = f->out, .width = f->width};
	size_t                   from = f->out->len;

	at = diag_cell(&l, text, at, hanging);
	if (has_states)
		terminal_paint_states(f->out, from);
	return at;
}

/* Goes to the column `start`, on the next line if this one has come too far. */
static void
advance(const struct fit *f, size_t at, size_t start)
{
	if (at >= start && at > 0) {
		strbuf_add_char(f->out, '\n');
		at = 0;
	}
	strbuf_pad(f->out, ' ', start - at);
}

static void
add_titles(const struct fit *f, bool as_dashes)
{
	size_t at = 0, start = f->indent;

	for (size_t c = 0; c < f->table->n_columns; c++) {
		const char *title = f->table->titles[c];

		if (!f->columns[c].is_shown)
			continue;
		advance(f, at, start);
		if (as_dashes)
			strbuf_pad(f->out, '-', width_of(title));
		else
			strbuf_add(f->out, title);
		at = start + width_of(title);
		start += f->columns[c].width + 1;
	}
	strbuf_add_char(f->out, '\n');
}

static bool
has_moved(const struct fit *f, size_t row, size_t c)
{
	const char *text = cli_table_text(f->table, row, c);

	return c > 0 && !is_blank(text) &&
	       (!f->columns[c].is_shown || width_of(text) > f->columns[c].limit);
}

static void
add_row(const struct fit *f, size_t row)
{
	size_t at = 0, start = f->indent;

	for (size_t c = 0; c < f->table->n_columns; c++) {
		const char *text = has_moved(f, row, c) ? MOVED : source_of(f, row, c);

		if (!f->columns[c].is_shown)
			continue;
		if (*text != '\0') {
			advance(f, at, start);
			at = add_wrapped(f, text, start, start, cli_table_has_states(f->table, c));
		}
		start += f->columns[c].width + 1;
	}
	strbuf_add_char(f->out, '\n');
}

static void
add_moved(const struct fit *f, size_t row)
{
	size_t at = 0, start = f->indent + BELOW;

	for (size_t c = 1; c < f->table->n_columns; c++) {
		size_t label = width_of(f->table->titles[c]) + strlen(": ");

		if (!has_moved(f, row, c))
			continue;
		if (at > 0 &&
		    at + BELOW + label + width_of(cli_table_text(f->table, row, c)) <= f->width) {
			strbuf_pad(f->out, ' ', BELOW);
			at += BELOW;
		} else {
			advance(f, at, start);
			at = start;
		}
		strbuf_addf(f->out, "%s: ", f->table->titles[c]);
		at = add_wrapped(f, source_of(f, row, c), at + label, start + BELOW,
				 cli_table_has_states(f->table, c));
	}
	if (at > 0)
		strbuf_add_char(f->out, '\n');
}

int
cli_table_fit(const struct cli_table *t, unsigned indent, unsigned width, struct strbuf *out)
{
	_cleanup_(freep) struct column *columns = calloc(t->n_columns, sizeof(*columns));
	const struct fit                f       = {t, columns, indent, width, out};

	if (columns == NULL)
		return -ENOMEM;
	plan(&f);
	add_titles(&f, false);
	add_titles(&f, true);
	for (size_t row = 0; row < cli_table_rows(t); row++) {
		add_row(&f, row);
		add_moved(&f, row);
	}
	return strbuf_error(out);
}
