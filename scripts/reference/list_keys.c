/*
 * Prints the field table for the reference page and the manual pages of the configuration files.
 * Each line has a table, a key, its values, its default, its meaning, when a change applies, and
 * "ours" if DAOS 2.8 lacks the key. Tabs separate them. The program is not installed.
 */
#include <stdio.h>
#include <stdlib.h>

#include "config/config_private.h"

static const char *const applies_names[] = {
    [CFG_AT_RESTART] = "restart", [CFG_AT_LAUNCH] = "at launch", [CFG_LIVE] = "live"};

/* What stands between the name of a map and the names of its keys. */
static const char *
separator(const struct cfg_field *f)
{
	if (f->type == CFG_TYPE_KEYED_RECORDS)
		return ".UID.";
	return f->type == CFG_TYPE_MAP ? "." : "[].";
}

static void
add_rows(struct strbuf *out, const char *table, const struct cfg_schema *schema, const char *prefix)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field              *f     = &schema->fields[i];
		_cleanup_(strbuf_fini) struct strbuf inner = STRBUF_INIT;

		if ((f->flags & CFG_FIELD_DEPRECATED) != 0)
			continue;
		if (f->type != CFG_TYPE_MAP) {
			strbuf_addf(out, "%s\t%s%s\t", table, prefix, f->name);
			cfg_field_add_values(f, out);
			strbuf_addf(out, "\t%s\t%s\t%s\t%s\n", cfg_field_default(f), f->help,
				    applies_names[f->applies],
				    (f->flags & CFG_FIELD_OURS) != 0 ? "ours" : "");
		}
		if (f->schema == NULL || f->type == CFG_TYPE_ENGINES || f->type == CFG_TYPE_TIERS)
			continue; /* engines and tiers have their own tables */
		strbuf_addf(&inner, "%s%s%s", prefix, f->name, separator(f));
		add_rows(out, table, f->schema, strbuf_str(&inner));
	}
}

int
main(void)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	add_rows(&out, "server", &cfg_server_schema, "");
	add_rows(&out, "engine", &cfg_engine_schema, "");
	add_rows(&out, "tier", &cfg_tier_schema, "");
	add_rows(&out, "control", &cfg_control_schema, "");
	add_rows(&out, "agent", &cfg_agent_schema, "");
	if (strbuf_error(&out) != 0 || fputs(strbuf_str(&out), stdout) == EOF ||
	    fflush(stdout) != 0)
		return EXIT_FAILURE;
	return EXIT_SUCCESS;
}
