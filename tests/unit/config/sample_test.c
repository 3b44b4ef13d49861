/* Samples: they name every key, and a key that is uncommented keeps its default. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "config/agent.h"
#include "config/config_private.h"

/* Removes one # from the start of each line. */
static char *
uncomment(const char *sample)
{
	struct strbuf out = STRBUF_INIT;

	for (const char *c = sample; *c != '\0'; c++)
		if (*c != '#' || (c != sample && c[-1] != '\n'))
			strbuf_add_char(&out, *c);
	return strbuf_take(&out);
}

/* Each key is explained once for each map that has it, in the order of the table. */
static const char *
find_keys(const char *text, const struct cfg_schema *schema)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *f    = &schema->fields[i];
		_cleanup_(freep) char  *line = NULL;

		if ((f->flags & CFG_FIELD_DEPRECATED) != 0)
			continue;
		assert_non_null(f->help);
		assert_true((f->def != NULL) + (f->implied != NULL) + (f->unset != NULL) <= 1);
		line = str_format(" %s: %s\n", f->name, f->help);
		text = strstr(text, line);
		assert_non_null(text);
		if (f->schema != NULL)
			text = find_keys(text, f->schema);
	}
	return text;
}

static void
test_every_key_is_explained(void **state)
{
	_cleanup_(freep) char *server = NULL;
	_cleanup_(freep) char *agent  = NULL;

	assert_int_equal(cfg_server_sample(&server), 0);
	assert_int_equal(cfg_agent_sample(&agent), 0);
	assert_non_null(find_keys(server, &cfg_server_schema));
	assert_non_null(find_keys(agent, &cfg_agent_schema));
	assert_non_null(strstr(server, "Default: 64.\n#system_ram_reserved: 64\n"));
	assert_non_null(strstr(server, "Default: 24. Not in DAOS 2.8.\n#ms_backup_keep: 24\n"));
	assert_null(strstr(server, "enable_hotplug"));
}

/* Decodes without the rules, which the empty required keys would break. */
static void
decode_uncommented(int (*sample_fn)(char **), const struct cfg_schema *schema, void *obj)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	_cleanup_(freep) char                           *sample   = NULL;
	_cleanup_(freep) char                           *yaml     = NULL;
	struct cfg_source                               *source   = NULL;

	assert_int_equal(sample_fn(&sample), 0);
	yaml = uncomment(sample);
	assert_int_equal(cfg_source_new(&source), 0);
	assert_int_equal(cfg_decode(yaml, strlen(yaml), schema, obj, source, &problems), 0);
	(void)cfg_source_free(source); /* always NULL */
	if (problems.n > 0)
		fail_msg("line %u: %s", problems.v[0].line, problems.v[0].fault.description);
}

static void
test_uncommented_server_sample_decodes(void **state)
{
	struct cfg_server cfg = {0};

	decode_uncommented(cfg_server_sample, &cfg_server_schema, &cfg);
	assert_int_equal(cfg.port, 10001);
	assert_string_equal(cfg.transport_config.cert, "/etc/daos/certs/server.crt");
	assert_int_equal(cfg.n_engines, 1);
	assert_int_equal(cfg.engines[0].n_storage, 1);
	cfg_schema_fini(&cfg_server_schema, &cfg);
}

static void
test_uncommented_agent_sample_decodes(void **state)
{
	struct cfg_agent cfg = {0};

	decode_uncommented(cfg_agent_sample, &cfg_agent_schema, &cfg);
	assert_string_equal(cfg.runtime_dir, "/var/run/daos_agent");
	assert_int_equal(cfg.credential_config.client_user_map.n, 1);
	assert_string_equal(cfg.credential_config.client_user_map.v[0].key, "default");
	assert_int_equal(cfg.fabric_ifaces.n, 1);
	assert_int_equal(cfg.fabric_ifaces.v[0].devices.n, 1);
	cfg_schema_fini(&cfg_agent_schema, &cfg);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_every_key_is_explained),
	    cmocka_unit_test(test_uncommented_server_sample_decodes),
	    cmocka_unit_test(test_uncommented_agent_sample_decodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
