/* Which changes of a configuration need a restart of the engines. */
#include "config/compare.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define ENGINE(mount) "{targets: 1, storage: [{class: dir, scm_mount: " mount "}]}"

static struct cfg_server *
load(const char *text)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *cfg      = NULL;

	assert_int_equal(cfg_server_load_text("test", text, strlen(text), &cfg, &problems), 0);
	cfg_problems_fini(&problems);
	return cfg;
}

static void
only_keys_of_engines_and_identity_need_a_restart(void **state)
{
	static const struct {
		const char *before, *after, *keys;
	} cases[] = {
	    {"name: a\nport: 10001", "# the default port\nname: 'a'", ""},
	    {"{}", "{control_log_mask: DEBUG, telemetry_port: 9191, ms_backup_keep: 3}", ""},
	    {"{}", "transport_config: {cert: /new.crt}", ""},
	    {"{}", "transport_config: {allow_insecure: true}", "transport_config.allow_insecure"},
	    {"{}", "{name: b, socket_dir: /run/b}", "name, socket_dir"},
	    {"{}", "control_metadata: {path: /md}", "control_metadata"},
	    {"engines: [" ENGINE("/a") "]", "engines: []", "engines"},
	    {"engines: [" ENGINE("/a") "," ENGINE("/b") "]",
	     "engines: [" ENGINE("/a") "," ENGINE("/c") "]", "engines[1].storage"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_server *before = load(cases[i].before);
		struct cfg_server *after  = load(cases[i].after);
		struct strbuf      keys   = STRBUF_INIT;

		assert_int_equal(cfg_server_restart_keys(before, after, &keys), 0);
		assert_string_equal(strbuf_str(&keys), cases[i].keys);
		strbuf_fini(&keys);
		cfg_server_free(before);
		cfg_server_free(after);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_keys_of_engines_and_identity_need_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
