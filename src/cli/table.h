/*
 * Text tables as dmg prints them (cli-dmg.md §1.2): cells padded to the widest of their column and
 * followed by a blank, titles underlined, missing cells `None`.
 */
#pragma once

#include "common/str.h"

struct cli_table;

/* Columns are fixed by their titles. NULL on no memory. */
struct cli_table *cli_table_new(const char *const *titles, size_t n);
struct cli_table *cli_table_free(struct cli_table *t);
/* A new row with empty cells; the following cells go to it. */
void cli_table_row(struct cli_table *t);
/* Sets a cell of the last row; an unset one prints `None`. */
void cli_table_cell(struct cli_table *t, size_t column, const char *fmt, ...) _printf_(3, 4);
/* A cell that may hold the text of an error: it is shown as common/diagnostic.h shows one. */
void cli_table_error(struct cli_table *t, size_t column, const char *text);
/*
 * Appends the table, each line behind `indent` blanks. -ENOMEM when a cell was lost.
 * If standard output is a terminal, the table fits it, and a column gets colours if its title ends in
 * State, Status, Result, Health or Severity.
 */
int cli_table_print(const struct cli_table *t, unsigned indent, struct strbuf *out);
/* The same for a terminal of this width; 0: for none. */
int    cli_table_print_within(const struct cli_table *t, unsigned indent, unsigned width,
			      struct strbuf *out);
/* The width to fit into on standard output or standard error, or 0. */
unsigned cli_output_width(int fd);
size_t cli_table_rows(const struct cli_table *t);

static inline void
cli_table_freep(struct cli_table **t)
{
	*t = cli_table_free(*t);
}

/* What belongs to one thing: a title, dashes, and a line `  key : value` for each of n rows. */
struct cli_fact {
	const char *key;
	char       *value;
};
void cli_facts(const char *title, const struct cli_fact *v, size_t n, struct strbuf *out);

/* Dashes, text, dashes. */
void cli_banner(const char *text, struct strbuf *out);
/* Appends text with each line behind `indent` blanks. */
void cli_indent(const char *text, unsigned indent, struct strbuf *out);
