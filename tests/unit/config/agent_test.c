/* daos_agent.yml: defaults, nested keys, durations and every rule. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/str.h"
#include "config/agent.h"
#include "config/duration.h"

static struct cfg_agent *
load(const char *text)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_agent                                *cfg      = NULL;

	assert_int_equal(cfg_agent_load_text("test", text, strlen(text), &cfg, &problems), 0);
	return cfg;
}

static void
an_empty_file_gives_the_defaults(void **state)
{
	struct cfg_agent *cfg = load("");

	assert_string_equal(cfg->name, "daos_server");
	assert_string_equal(cfg->hosts.v[0], "localhost:10001");
	assert_string_equal(cfg->runtime_dir, "/var/run/daos_agent");
	assert_string_equal(cfg->transport_config.key, "/etc/daos/certs/agent.key");
	assert_int_equal(cfg->credential_lifetime_ms, 0);
	assert_null(cfg_agent_mapped_user(cfg, 5));
	(void)cfg_agent_free(cfg);
}

static void
nested_keys_are_read(void **state)
{
	struct cfg_agent *cfg = load(
	    "access_points: ['n[1-2]', 'o:5']\nport: 7\n"
	    "fabric_ifaces:\n-\n- numa_node: 1\n  devices: [{iface: ib0, domain: mlx5_0}, {iface: "
	    "ib1}]\n"
	    "credential_config:\n  cache_expiration: 1m30s\n  client_user_map:\n"
	    "    default: &a {user: nobody, group: g}\n    '12': {<<: *a, user: u, groups: [x]}\n");

	assert_int_equal(cfg->hosts.n, 3);
	assert_string_equal(cfg->hosts.v[1], "n2:7");
	assert_int_equal(cfg->fabric_ifaces.n, 1);
	assert_string_equal(cfg->fabric_ifaces.v[0].devices.v[1].iface, "ib1");
	assert_int_equal(cfg->credential_lifetime_ms, 90000);
	assert_string_equal(cfg_agent_mapped_user(cfg, 12)->user, "u");
	assert_string_equal(cfg_agent_mapped_user(cfg, 12)->group, "g");
	assert_string_equal(cfg_agent_mapped_user(cfg, 13)->user, "nobody");
	(void)cfg_agent_free(cfg);
}

static void
each_mistake_is_named_with_its_line(void **state)
{
	static const char *const cases[][2] = {
	    {"name: a_name_that_is_too_long", "invalid system name"},
	    {"port: 70000", "between 1 and 65535"},
	    {"access_points: []", "access_points is empty"},
	    {"access_points: ['a:b']", "Failed to parse"},
	    {"hostlist: [a]", "in access_points"},
	    {"runtime_dir:", "runtime_dir is empty"},
	    {"cache_expiration: 5m", "a number"},
	    {"{include_fabric_ifaces: [a], exclude_fabric_ifaces: [b]}", "cannot specify both"},
	    {"fabric_ifaces: [{numa_node: -1}]", "numa_node -1"},
	    {"fabric_ifaces: [{devices: [{domain: d}]}]", "must name a network interface"},
	    {"fabric_ifaces: [{devices: [ib0]}]", "must be a map"},
	    {"fabric_ifaces: {numa_node: 0}", "a list of maps"},
	    {"telemetry_port: -1", "between 0 and 65535"},
	    {"telemetry_enabled: true", "requires telemetry_port"},
	    {"telemetry_retain: 1m", "requires telemetry_enabled"},
	    {"telemetry_disabled_procs: a", "without telemetry_enabled"},
	    {"credential_config: {cache_expiration: 1d}", "not a duration"},
	    {"credential_config: {client_user_map: [1]}", "a map of maps"},
	    {"credential_config: {client_user_map: {ana: {user: a, group: a}}}", "invalid uid ana"},
	    {"credential_config: {client_user_map: {4294967295: {user: a, group: a}}}", "reserved"},
	    {"credential_config: {client_user_map: {1: }}", "needs a user and a group"},
	    {"credential_config: {client_user_map: {1: &a {user: a, group: a}, 01: *a}}", "twice"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
		_cleanup_(freep) char *text    = str_format("# comment\n%s\n", cases[i][0]);
		_cleanup_(freep) char *printed = NULL;
		struct cfg_agent      *cfg     = NULL;

		assert_int_equal(cfg_agent_load_text("test", text, strlen(text), &cfg, &problems),
				 -EINVAL);
		printed = cfg_problems_print(&problems);
		if (!str_starts(printed, "test:2:") || strstr(printed, cases[i][1]) == NULL)
			fail_msg("%s gives %s", cases[i][0], printed);
	}
}

static void
settings_that_cannot_work_get_a_notice(void **state)
{
	static const char *const cases[][2] = {
	    {"{disable_caching: true, cache_expiration: 5}", "cache_expiration has no effect"},
	    {"control_log_mask: DISABLED", "control_log_mask has no effect"},
	    {"provideridx: 3", "every client would fail"},
	    {"{disable_caching: true, cache_expiration: 0, provideridx: 0}", NULL},
	    {"cache_expiration: 5", NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
		const char                                      *text     = cases[i][0];
		struct cfg_agent                                *cfg      = NULL;

		assert_int_equal(cfg_agent_load_text("test", text, strlen(text), &cfg, &problems),
				 0);
		(void)cfg_agent_free(cfg);
		assert_int_equal(problems.n, cases[i][1] != NULL);
		if (cases[i][1] != NULL)
			assert_non_null(strstr(problems.v[0].fault.description, cases[i][1]));
	}
}

static void
durations_are_read_as_go_reads_them(void **state)
{
	static const struct {
		const char *text;
		int64_t     ms; /* or the error */
	} cases[] = {{"0", 0},         {"1h2m3s", 3723000},  {"1.5s", 1500},   {"+.5m", 30000},
		     {"1ns", 1},       {"2000us", 2},        {"7ms", 7},       {"", -EINVAL},
		     {"5", -EINVAL},   {".s", -EINVAL},      {"1 s", -EINVAL}, {"5min", -EINVAL},
		     {"-1s", -ERANGE}, {"9999999h", -ERANGE}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		uint64_t ms = 0;
		int      r  = cfg_duration_parse(cases[i].text, &ms);

		assert_int_equal(r < 0 ? r : (int64_t)ms, cases[i].ms);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_empty_file_gives_the_defaults),
	    cmocka_unit_test(nested_keys_are_read),
	    cmocka_unit_test(each_mistake_is_named_with_its_line),
	    cmocka_unit_test(settings_that_cannot_work_get_a_notice),
	    cmocka_unit_test(durations_are_read_as_go_reads_them),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
