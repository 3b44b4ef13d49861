/* The order is -o, the environment, the default files, and the default settings. */
#include "config_file.h"

#include <string.h>

#include "cli/repeat.h"
#include "config/control_file.h"

#define NO_FILE     "no configuration file was found"
#define HOW_TO_NAME "name the system's daos_control.yml with -o FILE, or in " CFG_CONTROL_VARIABLE

static enum { FROM_FILE, FROM_VARIABLE, FROM_NOWHERE } source;

int
dmg_choose_config(struct cli_call *call)
{
	struct dmg_globals    *g        = call->globals;
	const char            *variable = getenv(CFG_CONTROL_VARIABLE);
	_cleanup_(freep) char *usual    = NULL;
	int                    r        = cfg_control_find(getenv("HOME"), &usual);
	bool                   is_usual;

	if (g->config_path == NULL && !str_empty(variable)) {
		g->config_path = variable;
		source         = FROM_VARIABLE;
	} else if (g->config_path == NULL && r == -ENOENT) {
		source = FROM_NOWHERE;
	}
	/* A command may be pasted into this shell, or into one without the variable. */
	is_usual = cli_is_same_file(g->config_path, usual) &&
		   (str_empty(variable) || cli_is_same_file(variable, usual));
	return cli_repeat_options(call->app, is_usual ? NULL : g->config_path, g->insecure);
}

static void
add_places(struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf places = STRBUF_INIT;

	cfg_control_add_places(&places, getenv("HOME"));
	cli_error_add_reason(e, "looked for %s", strbuf_str(&places));
}

void
dmg_explain_config(struct cli_error *e)
{
	if (source == FROM_VARIABLE)
		cli_error_add_reason(e, CFG_CONTROL_VARIABLE " names the file %s",
				     getenv(CFG_CONTROL_VARIABLE));
	if (source != FROM_NOWHERE)
		return;
	cli_error_reword(e, NO_FILE);
	add_places(e);
	cli_error_add_reason(e, "with the default settings: %s", e->text ?: "");
	free(e->resolution);
	e->resolution  = strdup(HOW_TO_NAME);
	e->is_searched = true;
}

void
dmg_note_missing_config(struct cli_error *e)
{
	if (source != FROM_NOWHERE)
		return;
	cli_error_add_reason(e, NO_FILE "; " HOW_TO_NAME);
	add_places(e);
}
