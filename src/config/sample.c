/*
 * Commented samples of the configuration files, made from the field table. An explanation starts
 * with "##" and a key with "#", so removing one "#" from every line leaves YAML.
 */
#include "config/agent.h"
#include "config/config_private.h"

#define INDENT 2

/* The default as it would be written, or NULL if only words can describe it. */
static const char *
default_value(const struct cfg_field *f)
{
	if (f->implied != NULL)
		return f->implied;
	if (f->def != NULL || f->unset != NULL)
		return f->def;
	switch (f->type) {
	case CFG_TYPE_BOOL:
	case CFG_TYPE_OPT_BOOL:
		return "false";
	case CFG_TYPE_INT:
	case CFG_TYPE_U64:
	case CFG_TYPE_U32:
	case CFG_TYPE_U8:
		return "0";
	default:
		return NULL;
	}
}

const char *
cfg_field_default(const struct cfg_field *f)
{
	const char *value = default_value(f);

	if (value != NULL || f->type == CFG_TYPE_MAP)
		return value;
	return f->unset != NULL ? f->unset : "none";
}

static bool
is_list_of_values(const struct cfg_field *f)
{
	return f->type == CFG_TYPE_LIST || f->type == CFG_TYPE_INT_LIST ||
	       f->type == CFG_TYPE_ROLES || f->type == CFG_TYPE_ACCEL_OPTIONS;
}

void
cfg_field_add_values(const struct cfg_field *f, struct strbuf *out)
{
	if (f->range != NULL && is_list_of_values(f))
		strbuf_add(out, "a list: ");
	strbuf_add(out, f->range != NULL ? f->range : cfg_type_name(f->type));
}

static void
add_explanation(struct strbuf *out, const struct cfg_field *f, int depth)
{
	strbuf_addf(out, "%s##%*s %s: %s\n", depth == 0 ? "\n" : "", depth, "", f->name, f->help);
	if (f->type == CFG_TYPE_MAP)
		return;
	strbuf_addf(out, "##%*s   Takes ", depth, "");
	cfg_field_add_values(f, out);
	strbuf_addf(out, ". Default: %s.%s\n", cfg_field_default(f),
		    (f->flags & CFG_FIELD_OURS) != 0 ? " Not in DAOS 2.8." : "");
}

/* The table is static and a few maps deep, which bounds the recursion. */
static void
add_map(struct strbuf *out, const struct cfg_schema *schema, int depth)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *f     = &schema->fields[i];
		const char             *value = default_value(f);
		int                     inner = depth + INDENT;

		if ((f->flags & CFG_FIELD_DEPRECATED) != 0)
			continue;
		add_explanation(out, f, depth);
		strbuf_addf(out, "#%*s%s:%s%s\n", depth, "", f->name, value != NULL ? " " : "",
			    value != NULL ? value : "");
		if (f->schema == NULL)
			continue;
		if (f->type == CFG_TYPE_KEYED_RECORDS) {
			strbuf_addf(out, "#%*sdefault:\n", inner, "");
			inner += INDENT;
		} else if (f->type != CFG_TYPE_MAP) {
			strbuf_addf(out, "#%*s-\n", depth, "");
		}
		add_map(out, f->schema, inner);
	}
}

static int
print_sample(const struct cfg_schema *schema, char **ret)
{
	struct strbuf out = STRBUF_INIT;
	char         *text;

	strbuf_addf(
	    &out,
	    "## %s: every key with its meaning and default.\n"
	    "## To set a key, remove the # before it and before the lines that enclose it,\n"
	    "## and give it a value. Leave the other keys commented out.\n",
	    schema->what);
	add_map(&out, schema, 0);
	text = strbuf_take(&out);
	if (text == NULL)
		return -ENOMEM;
	*ret = text;
	return 0;
}

int
cfg_server_sample(char **ret)
{
	return print_sample(&cfg_server_schema, ret);
}

int
cfg_agent_sample(char **ret)
{
	return print_sample(&cfg_agent_schema, ret);
}
