/* Which changes of a configuration need a restart of the server, and which reach an engine at its launch. */
#include "config/changed_keys.h"

#include <string.h>

#include "config_text.h"

#define ENGINE_TEXT(mount) "{targets: 1, storage: [{class: dir, scm_mount: " mount "}]}"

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
	    {"engines: [" ENGINE_TEXT("/a") "]", "engines: []", "engines"},
	    {"engines: [" ENGINE_TEXT("/a") "," ENGINE_TEXT("/b") "]",
	     "engines: [" ENGINE_TEXT("/a") "," ENGINE_TEXT("/c") "]", "engines[1].storage"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_server *before = load_valid(cases[i].before);
		struct cfg_server *after  = load_valid(cases[i].after);
		struct strbuf      keys   = STRBUF_INIT;

		assert_int_equal(cfg_server_restart_keys(before, after, 0, &keys), 0);
		assert_string_equal(strbuf_str(&keys), cases[i].keys);
		strbuf_fini(&keys);
		cfg_server_free(before);
		cfg_server_free(after);
	}
}

#define WITH(keys) "engines: [{targets: 1, " keys "}]\n"

static void
keys_of_a_launch_are_accepted_and_named_for_each_engine(void **state)
{
	static const struct {
		const char *before, *after, *restart, *reexec, *launch;
	} cases[] = {
	    {WITH(""), WITH("log_mask: ERR, log_file: /l"), "",
	     "engines[0].log_mask, engines[0].log_file", "log_mask, log_file"},
	    {WITH("env_vars: [A=1, B=1, C=1]"), WITH("env_vars: [C=1, A=2, D=1, D=2]"), "",
	     "engines[0].env_vars (A, B, D)", "env_vars (A, B, D)"},
	    {WITH("env_vars: [A=1, B=1]"), WITH("env_vars: [B=1, A=1, A=2, C=]"), "", "", ""},
	    {WITH(""), WITH("env_vars: [A=1, D_DOMAIN=x, DAOS_MD_ON_SSD_MODE=1]"),
	     "engines[0].env_vars (D_DOMAIN, DAOS_MD_ON_SSD_MODE)", "engines[0].env_vars (A)",
	     "env_vars (A)"},
	    {WITH("env_vars: [DAOS_MD_CAP=128]"), WITH(""), "engines[0].env_vars (DAOS_MD_CAP)", "",
	     ""},
	    {WITH("env_vars: [D_DOMAIN=x]"), WITH("env_vars: [D_DOMAIN=y, D_DOMAIN=x]"),
	     "engines[0].env_vars (D_DOMAIN)", "", ""},
	    {WITH(""), WITH("env_pass_through: [A, D_PORT_AUTO_ADJUST]"),
	     "engines[0].env_pass_through (D_PORT_AUTO_ADJUST)", "engines[0].env_pass_through (A)",
	     "env_pass_through (A)"},
	    {WITH(""), WITH("") "crt_timeout: 5", "", "engines[0].crt_timeout, crt_timeout",
	     "crt_timeout"},
	    {WITH("crt_timeout: 9"), WITH("crt_timeout: 9") "crt_timeout: 5", "", "crt_timeout",
	     ""},
	    {WITH(""), WITH("") "engine_path: /e\ncore_dump_filter: 3", "",
	     "core_dump_filter, engine_path", "engine_path, core_dump_filter"},
	    {WITH("engine_path: /a"), WITH("engine_path: /a") "engine_path: /e", "", "engine_path",
	     ""},
	    {WITH(""), WITH("") "disable_engine_corrections: true", "",
	     "disable_engine_corrections", ""},
	    {WITH(""), WITH("nr_xs_helpers: 1, fabric_auth_key: k"),
	     "engines[0].nr_xs_helpers, engines[0].fabric_auth_key", "", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_server                   *before  = load_valid(cases[i].before);
		struct cfg_server                   *after   = load_valid(cases[i].after);
		_cleanup_(strbuf_fini) struct strbuf restart = STRBUF_INIT, reexec = STRBUF_INIT,
						     launch = STRBUF_INIT;

		assert_int_equal(cfg_server_restart_keys(before, after, 0, &restart), 0);
		assert_int_equal(cfg_server_reexec_keys(before, after, 0, &reexec), 0);
		assert_int_equal(cfg_engine_launch_keys(before, after, 0, &launch), 0);
		assert_string_equal(strbuf_str(&restart), cases[i].restart);
		assert_string_equal(strbuf_str(&reexec), cases[i].reexec);
		assert_string_equal(strbuf_str(&launch), cases[i].launch);
		cfg_server_free(before);
		cfg_server_free(after);
	}
}

#define DRIVES(tier)                                                                               \
	"engines: [" ENGINE_TEXT("/a") ", {storage: [{class: dir, scm_mount: /b}, {" tier "}]}]"

static void
only_the_devices_of_a_stopped_engine_change_without_a_restart(void **state)
{
	static const struct {
		const char *after;
		unsigned    stopped;
		bool        is_accepted;
	} cases[] = {
	    {DRIVES("class: kdev, bdev_list: [/x, /z]"), 2, true},
	    {DRIVES("class: kdev, bdev_list: [/x]"), 3, true},
	    {DRIVES("class: kdev, bdev_list: [/x, /z]"), 1, false},
	    {DRIVES("class: kdev, bdev_list: []"), 2, false},
	    {DRIVES("class: file, bdev_list: [/x, /z]"), 2, false},
	    {DRIVES("class: kdev, bdev_list: [/x]}, {class: kdev, bdev_list: [/y]"), 2, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_server *before = load_valid(DRIVES("class: kdev, bdev_list: [/x, /y]"));
		struct cfg_server *after  = load_valid(cases[i].after);
		bool               is_accepted               = cases[i].is_accepted;
		_cleanup_(strbuf_fini) struct strbuf restart = STRBUF_INIT, reexec = STRBUF_INIT;

		assert_int_equal(cfg_server_restart_keys(before, after, cases[i].stopped, &restart),
				 0);
		assert_int_equal(cfg_server_reexec_keys(before, after, cases[i].stopped, &reexec),
				 0);
		assert_string_equal(strbuf_str(&restart), is_accepted ? "" : "engines[1].storage");
		assert_string_equal(strbuf_str(&reexec),
				    is_accepted ? "engines[1].storage (bdev_list)" : "");
		cfg_server_free(before);
		cfg_server_free(after);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_keys_of_engines_and_identity_need_a_restart),
	    cmocka_unit_test(keys_of_a_launch_are_accepted_and_named_for_each_engine),
	    cmocka_unit_test(only_the_devices_of_a_stopped_engine_change_without_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
