/*
 * docs/config-reference.md is generated from the field table, and this test fails while it differs.
 * To write the page: UPDATE_DOCS=1 meson test -C build config/reference
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "config/config_private.h"

#define UPDATE   "UPDATE_DOCS=1 meson test -C build config/reference"
#define PAGE_MAX (1U << 20)

static const char introduction[] =
    "# Configuration reference\n\n"
    "<!-- Generated from src/config/fields.c by: " UPDATE " -->\n\n"
    "This page lists every key of the three configuration files. `daos_server config sample` and "
    "`daos_agent config sample`\nprint the same as a commented file. [Configure](configure.md) "
    "has examples, the YAML rules and the keys of older releases.\n\n"
    "`a.b` is the key `b` in the map `a`, and `a[].b` is that key in each entry of the list `a`.\n"
    "DAOS 2.8 does not have the keys marked †, and its programs refuse a file with one of them.\n\n"
    "The column Applies says when a [change](configure.md#change-a-running-system) of a server's "
    "key "
    "takes effect:\n\n"
    "- **live**: with `daos_server reexec`.\n"
    "- **at launch**: a reexec loads it, and each engine gets it at its next start.\n"
    "- **restart**: with a restart of the server. A reexec refuses the change.\n";

static const char *const applies_names[] = {
    [CFG_AT_RESTART] = "restart", [CFG_AT_LAUNCH] = "at launch", [CFG_LIVE] = "live"};

static bool
is_list_of_maps(const struct cfg_field *f)
{
	return f->schema != NULL && f->type != CFG_TYPE_MAP && f->type != CFG_TYPE_KEYED_RECORDS;
}

/* A row that the server's table already has is only named, in `shared`. */
static void
add_row(struct strbuf *out, struct strbuf *shared, const struct cfg_field *f, const char *prefix,
	bool of_server)
{
	_cleanup_(strbuf_fini) struct strbuf row  = STRBUF_INIT;
	const char                          *mark = (f->flags & CFG_FIELD_OURS) != 0 ? " †" : "";
	const char                          *end  = strstr(strbuf_str(out), "\n### "), *found;

	strbuf_addf(&row, "| `%s%s`%s | ", prefix, f->name, mark);
	cfg_field_add_values(f, &row);
	strbuf_addf(&row, " | %s | %s |", cfg_field_default(f), f->help);
	found = strstr(strbuf_str(out), strbuf_str(&row));
	if (found != NULL && end != NULL && found < end)
		strbuf_addf(shared, "%s`%s%s`%s", shared->len > 0 ? ", " : "", prefix, f->name,
			    mark);
	else
		strbuf_addf(out, "%s%s%s%s\n", strbuf_str(&row), of_server ? " " : "",
			    of_server ? applies_names[f->applies] : "", of_server ? " |" : "");
}

static void
add_rows(struct strbuf *out, struct strbuf *shared, const struct cfg_schema *schema,
	 const char *prefix, bool of_server)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *f     = &schema->fields[i];
		_cleanup_(freep) char  *inner = NULL;

		if ((f->flags & CFG_FIELD_DEPRECATED) != 0)
			continue;
		if (f->type != CFG_TYPE_MAP)
			add_row(out, shared, f, prefix, of_server);
		if (f->schema == NULL || f->type == CFG_TYPE_ENGINES || f->type == CFG_TYPE_TIERS)
			continue; /* engines and tiers have their own tables */
		inner = str_format("%s%s%s%s.", prefix, f->name, is_list_of_maps(f) ? "[]" : "",
				   f->type == CFG_TYPE_KEYED_RECORDS ? ".UID" : "");
		add_rows(out, shared, f->schema, inner, of_server);
	}
}

static void
add_table(struct strbuf *out, const char *heading, const struct cfg_schema *schema)
{
	_cleanup_(strbuf_fini) struct strbuf shared = STRBUF_INIT;
	bool of_server = schema != &cfg_control_schema && schema != &cfg_agent_schema;

	strbuf_addf(out, "\n%s\n\n| Key | Values | Default | Meaning |%s\n|---|---|---|---|%s\n",
		    heading, of_server ? " Applies |" : "", of_server ? "---|" : "");
	add_rows(out, &shared, schema, "", of_server);
	if (shared.len > 0)
		strbuf_addf(
		    out, "\nIt also takes these keys of the [first table](#daos_serveryml): %s.\n",
		    strbuf_str(&shared));
}

static void
test_page_is_current(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf page = STRBUF_INIT;
	_cleanup_(freep) char               *path = NULL;
	_cleanup_(freep) char               *text = NULL;
	size_t                               len  = 0;

	assert_non_null(getenv("TEST_DATA_DIR"));
	path = str_format("%s/../../docs/config-reference.md", getenv("TEST_DATA_DIR"));
	strbuf_add(&page, introduction);
	add_table(&page, "## daos_server.yml", &cfg_server_schema);
	add_table(&page, "### An entry of engines", &cfg_engine_schema);
	add_table(&page, "### An entry of an engine's storage", &cfg_tier_schema);
	add_table(&page, "## daos_control.yml", &cfg_control_schema);
	add_table(&page, "## daos_agent.yml", &cfg_agent_schema);
	assert_int_equal(strbuf_error(&page), 0);
	if (getenv("UPDATE_DOCS") != NULL)
		assert_int_equal(
		    fs_write_atomic(path, strbuf_str(&page), strlen(strbuf_str(&page)), 0644), 0);
	assert_int_equal(fs_read_file(path, PAGE_MAX, &text, &len), 0);
	if (!str_eq(text, strbuf_str(&page)))
		fail_msg("docs/config-reference.md differs from the field table; run: " UPDATE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_page_is_current)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
