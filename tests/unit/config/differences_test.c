/* The keys in which two configurations differ: their values, and what applies each. */
#include "config/differences.h"

#include <string.h>

#include "config/agent.h"
#include "config/changed_keys.h"
#include "config_text.h"

#define WITH(keys)  "engines: [{targets: 1, " keys "}]\n"
#define TIERS(list) WITH("storage: [" list "]")
#define RAM(keys)   "{class: ram, " keys "}"
#define SSD(device) ", {class: kdev, bdev_list: [" device "], bdev_roles: [wal, meta, data]}"

static const struct {
	const char *before, *after, *lines;
} server_cases[] = {
    {"name: a\nport: 10001", "# the default port\nname: 'a'", ""},
    {"{}", "{telemetry_port: 9191, ms_backup_dir: /b}",
     "telemetry_port 0 9191 reexec;ms_backup_dir - /b reexec;"},
    {"{}", "transport_config: {allow_insecure: true, cert: /c}",
     "transport_config.allow_insecure false true restart_system;"
     "transport_config.cert /etc/daos/certs/server.crt /c reexec;"},
    {"mgmt_svc_replicas: [a]", "mgmt_svc_replicas: [a, b, c]",
     "mgmt_svc_replicas [a] [a, b, c] reexec;"},
    {"provider: ofi+tcp", "{provider: ofi+verbs, port: 10002}",
     "port 10001 10002 restart_system;provider ofi+tcp ofi+verbs restart_system;"},
    {"name: a", "name: b", "name a b format;"},
    {"{}", "control_metadata: {path: /md}", "control_metadata.path - /md format;"},
    {WITH(""), WITH("log_mask: DEBUG"), "engines[0].log_mask - DEBUG restart_engines;"},
    {WITH(""), "crt_timeout: 5\n" WITH(""),
     "engines[0].crt_timeout 0 5 restart_engines;crt_timeout 0 5 restart_engines;"},
    {WITH("crt_timeout: 9"), "crt_timeout: 5\n" WITH("crt_timeout: 9"), "crt_timeout 0 5 reexec;"},
    {WITH(""), WITH("env_vars: [A=1]"), "engines[0].env_vars - [A=1] restart_engines;"},
    {WITH("env_vars: [A=1, B=2]"), WITH("env_vars: [B=2, A=1]"),
     "engines[0].env_vars [A=1, B=2] [B=2, A=1] reexec;"},
    {WITH(""), WITH("env_vars: [D_PROVIDER_AUTH_KEY=secret, A=1]"),
     "engines[0].env_vars - [D_PROVIDER_AUTH_KEY=(hidden), A=1] restart;"},
    {WITH("fabric_auth_key: old"), WITH("fabric_auth_key: new"),
     "engines[0].fabric_auth_key (hidden) (hidden) restart_system;"},
    {WITH(""), WITH("nr_xs_helpers: 2"), "engines[0].nr_xs_helpers 0 2 restart;"},
    {WITH(""), "engines: [{targets: 2}]", "engines[0].targets 1 2 format;"},
    {TIERS(RAM("scm_size: 4")), TIERS(RAM("scm_size: 8")),
     "engines[0].storage[0].scm_size 4 8 restart;"},
    {TIERS(RAM("scm_mount: /a")), TIERS(RAM("scm_mount: /b")),
     "engines[0].storage[0].scm_mount /a /b format;"},
    {TIERS(RAM("scm_mount: /a") SSD("/dev/x")), TIERS(RAM("scm_mount: /b") SSD("/dev/y")),
     "engines[0].storage[0].scm_mount /a /b restart;"
     "engines[0].storage[1].bdev_list [/dev/x] [/dev/y] format;"},
    {TIERS(""), TIERS(RAM("scm_size: 4")),
     "engines[0].storage [] [{class: ram, scm_size: 4}] format;"},
    {"engines: []", WITH("fabric_auth_key: secret"),
     "engines [] [{targets: 1, storage: [], fabric_auth_key: (hidden)}] format;"},
};

/* Frees d, and returns the most disruptive action. */
static enum cfg_apply
check_lines(struct cfg_differences *d, const char *lines)
{
	struct strbuf  out  = STRBUF_INIT;
	enum cfg_apply most = CFG_APPLY_NONE;

	vec_foreach (&d->list, x) {
		strbuf_addf(&out, "%s %s %s %s;", x->key, x->before ?: "-", x->after ?: "-",
			    cfg_apply_name(x->apply));
		most = MAX(most, x->apply);
	}
	assert_string_equal(strbuf_str(&out), lines);
	strbuf_fini(&out);
	cfg_differences_fini(d);
	return most;
}

static void
a_server_needs_what_its_reexec_and_its_health_say(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(server_cases); i++) {
		struct cfg_server     *a       = load_valid(server_cases[i].before);
		struct cfg_server     *b       = load_valid(server_cases[i].after);
		struct cfg_differences d       = {0};
		struct strbuf          restart = STRBUF_INIT, launch = STRBUF_INIT;
		enum cfg_apply         most;

		assert_int_equal(cfg_server_differences(a, b, &d), 0);
		most = check_lines(&d, server_cases[i].lines);
		assert_int_equal(cfg_server_restart_keys(a, b, 0, &restart), 0);
		assert_int_equal(restart.len > 0, most >= CFG_APPLY_RESTART);
		if (restart.len == 0 && a->n_engines > 0)
			assert_int_equal(cfg_engine_launch_keys(a, b, 0, &launch), 0);
		assert_int_equal(launch.len > 0, most == CFG_APPLY_RESTART_ENGINES);
		strbuf_fini(&restart);
		strbuf_fini(&launch);
		cfg_server_free(a);
		cfg_server_free(b);
	}
}

static void
an_optional_zero_is_a_setting(void **state)
{
	struct cfg_server *a = load_valid(WITH("")), *b = load_valid(WITH("pinned_numa_node: 0"));
	struct cfg_differences d = {0};

	assert_int_equal(cfg_server_differences(a, b, &d), 0);
	(void)check_lines(&d, "engines[0].pinned_numa_node - 0 restart;");
	cfg_server_free(a);
	cfg_server_free(b);
}

static void
an_agent_reloads_only_its_servers(void **state)
{
	static const char *const texts[] = {
	    "access_points: [a]",
	    "access_points: [b]\ntransport_config: {cert: /c}\n"
	    "credential_config: {client_user_map: {default: {user: u, group: g}}}\n"
	    "fabric_ifaces: [{numa_node: 1, devices: [{iface: ib0}]}]"};
	struct cfg_problems    problems = CFG_PROBLEMS_INIT;
	struct cfg_agent      *cfg[2]   = {NULL};
	struct cfg_differences d        = {0};

	for (size_t i = 0; i < ARRAY_SIZE(cfg); i++)
		assert_int_equal(
		    cfg_agent_load_text("test", texts[i], strlen(texts[i]), &cfg[i], &problems), 0);
	assert_int_equal(cfg_agent_differences(cfg[0], cfg[1], &d), 0);
	(void)check_lines(
	    &d, "access_points [a] [b] reload;"
		"credential_config.client_user_map {} {default: {user: u, group: g}} restart;"
		"transport_config.cert /etc/daos/certs/agent.crt /c restart;"
		"fabric_ifaces [] [{numa_node: 1, devices: [{iface: ib0}]}] restart;");
	cfg_problems_fini(&problems);
	cfg_agent_free(cfg[0]);
	cfg_agent_free(cfg[1]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_server_needs_what_its_reexec_and_its_health_say),
	    cmocka_unit_test(an_optional_zero_is_a_setting),
	    cmocka_unit_test(an_agent_reloads_only_its_servers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
