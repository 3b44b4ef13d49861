/* What table.c shares with the layout for terminals. */
#pragma once

#include "cli/table.h"
#include "common/vec.h"

struct cli_cell {
	char *text;   /* escaped; NULL: not set */
	char *marked; /* as it was given, if it has marks: a command in it must stay whole */
};

struct cli_table {
	char **titles;
	size_t n_columns;
	VEC(struct cli_cell) cells; /* row by row */
	int error;
};

const char *cli_table_text(const struct cli_table *t, size_t row, size_t column);
/* Whether the cells of a column get the colours of their states. */
bool cli_table_has_states(const struct cli_table *t, size_t column);
/* Appends the table in lines of at most `width` columns, as far as its words allow. */
int cli_table_fit(const struct cli_table *t, unsigned indent, unsigned width, struct strbuf *out);
