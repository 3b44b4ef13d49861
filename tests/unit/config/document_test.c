/* What is refused before decoding: not YAML, and YAML that no configuration needs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "config_text.h"

static void
test_refused(void **state)
{
	static const struct {
		const char *text;
		unsigned    line;
		const char *says;
	} cases[] = {
	    {"name: a\nprovider: *x\n", 2, "no anchor"},
	    {"engines: &x [*x]\n", 1, "no anchor"},
	    {"<<: [{port: 1}, 2]\n", 1, "<< merges"},
	    {"name: [a\nport: 1\n", 1, "not YAML"},
	    {"\tname: a\n", 1, "not YAML"},
	    {"name: a\n  port: 1\n", 2, "not YAML"},
	    {"name: \"a\n", 1, "not YAML"},
	    {"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[", 1, "nested too deeply"},
	    {"name: \xff\xfe\n", 1, "not YAML"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_problems problems = CFG_PROBLEMS_INIT;
		struct cfg_server  *cfg      = NULL;

		assert_int_equal(load(cases[i].text, &cfg, &problems), -EINVAL);
		assert_non_null(problems.v);
		if (strstr(problems.v[0].fault.description, cases[i].says) == NULL ||
		    problems.v[0].line != cases[i].line)
			fail_msg("%s: line %u: %s", cases[i].text, problems.v[0].line,
				 problems.v[0].fault.description);
		cfg_problems_fini(&problems);
	}
}

/* What stands for more than a configuration holds is refused before anything is made of it. */
static void
test_aliases_have_a_limit(void **state)
{
	struct strbuf       text     = STRBUF_INIT;
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *cfg      = NULL;

	strbuf_add(&text, "bdev_exclude: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
	for (int i = 1; i < 10; i++) {
		strbuf_addf(&text, "k%d: &a%d [", i, i);
		for (int k = 0; k < 10; k++)
			strbuf_addf(&text, "*a%d%s", i - 1, k < 9 ? ", " : "]\n");
	}
	assert_int_equal(load(strbuf_str(&text), &cfg, &problems), -EINVAL);
	assert_non_null(strstr(problems.v[0].fault.description, "aliases written out"));
	strbuf_fini(&text);
	cfg_problems_fini(&problems);
}

static void
test_aliases_and_merged_maps(void **state)
{
	static const char   text[]   = "provider: &p ofi+tcp\n"
				       "fabric_auth_key: *p\n"
				       "engines:\n"
				       "- &e0 {targets: 4, fabric_iface: ib0, env_vars: [A=1]}\n"
				       "- {fabric_iface: ib1, <<: *e0}\n"
				       "- {<<: [{targets: 2}, *e0], nr_xs_helpers: 1}\n";
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *cfg      = NULL;

	assert_int_equal(load(text, &cfg, &problems), 0);
	assert_int_equal(cfg->n_engines, 3);
	assert_int_equal(cfg->engines[1].targets, 4);
	assert_string_equal(cfg->engines[1].fabric.fabric_iface, "ib1");
	assert_string_equal(cfg->engines[1].env_vars.v[0], "A=1");
	assert_int_equal(cfg->engines[2].targets, 2);
	assert_string_equal(cfg->engines[2].fabric.fabric_iface, "ib0");
	cfg = cfg_server_free(cfg);
	cfg_problems_fini(&problems);
}

static void
test_empty_and_json(void **state)
{
	static const char *const good[] = {"",
					   "\n",
					   "# nothing\n",
					   "{}",
					   "{\"port\": 5, \"name\": \"x\"}",
					   "!!map {port: !!int 5}\n",
					   "%YAML 1.1\n---\nport: 5\n"};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		struct cfg_problems problems = CFG_PROBLEMS_INIT;
		struct cfg_server  *cfg      = NULL;

		assert_int_equal(load(good[i], &cfg, &problems), 0);
		cfg = cfg_server_free(cfg);
		cfg_problems_fini(&problems);
	}
}

/* Unlike one without any document, it takes the defaults away, the system's name with them. */
static void
test_null_document(void **state)
{
	static const char *const texts[] = {"---\n", "~\n", "null", "--- null\n"};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		struct cfg_problems problems = CFG_PROBLEMS_INIT;
		struct cfg_server  *cfg      = NULL;

		assert_int_equal(load(texts[i], &cfg, &problems), -EINVAL);
		assert_string_equal(problems.v[0].key, "name");
		cfg_problems_fini(&problems);
	}
}

static void
test_too_large(void **state)
{
	struct strbuf       text     = STRBUF_INIT;
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *cfg      = NULL;

	strbuf_add_char(&text, '#');
	strbuf_pad(&text, 'x', 1024U * 1024U);
	assert_int_equal(load(strbuf_str(&text), &cfg, &problems), -EINVAL);
	assert_non_null(strstr(problems.v[0].fault.description, "1 MiB"));
	strbuf_fini(&text);
	cfg_problems_fini(&problems);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_refused),
	    cmocka_unit_test(test_aliases_have_a_limit),
	    cmocka_unit_test(test_aliases_and_merged_maps),
	    cmocka_unit_test(test_empty_and_json),
	    cmocka_unit_test(test_null_document),
	    cmocka_unit_test(test_too_large),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
