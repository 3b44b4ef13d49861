/* Finds the pages of a program's help, and puts commands in the order of their pages. */
#include "cli/cli_private.h"

static bool
is_end(const struct cli_page *row)
{
	return row->path == NULL && row->heading == NULL;
}

const struct cli_page *
cli_page_find(const struct cli_app *app, const struct cli_command *c)
{
	const char *path = c != NULL ? c->path : "";

	for (size_t t = 0; app->pages != NULL && app->pages[t] != NULL; t++)
		for (const struct cli_page *row = app->pages[t]; !is_end(row); row++)
			if (row->path != NULL && str_eq(row->path, path))
				return row;
	return NULL;
}

/* The command of a row, if that lies directly below `parent`. */
static const struct cli_command *
child_of(const struct cli_app *app, const struct cli_command *parent, const struct cli_page *row)
{
	for (size_t i = 0; row->path != NULL && i < app->n_commands; i++) {
		const struct cli_command *c = &app->commands[i];

		if (str_eq(c->path, row->path))
			return cli_command_is_child(parent, c) ? c : NULL;
	}
	return NULL;
}

static int
add_table(const struct cli_app *app, const struct cli_command *parent, const struct cli_page *table,
	  struct cli_listing *list)
{
	int r = 0;

	for (const struct cli_page *row = table; r == 0 && !is_end(row); row++) {
		struct cli_entry entry = {.command = child_of(app, parent, row),
					  .heading = row > table ? row[-1].heading : NULL};

		if (entry.command != NULL)
			r = vec_push(&list->entries, entry);
	}
	return r;
}

int
cli_listing_init(struct cli_listing *list, const struct cli_app *app,
		 const struct cli_command *parent)
{
	size_t                                      n = 0;
	_cleanup_(freep) const struct cli_command **children =
	    cli_command_children(app, parent, &n);
	int r = 0;

	*list = (struct cli_listing){0};
	for (size_t t = 0; r == 0 && app->pages != NULL && app->pages[t] != NULL; t++)
		r = add_table(app, parent, app->pages[t], list);
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct cli_entry entry = {.command = children[i]};

		if (cli_page_find(app, children[i]) == NULL)
			r = vec_push(&list->entries, entry);
	}
	return r;
}

void
cli_listing_fini(struct cli_listing *list)
{
	vec_fini(&list->entries);
}
