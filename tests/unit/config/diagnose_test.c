/* YAML as editors, Python and Ansible write it: the same result, or the cause and its line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "config_text.h"

static void
test_same_result(void **state)
{
	static const struct {
		const char *text;
		size_t      notices;
	} cases[] = {
	    {"---\nname: a\nport: 5\n---\n", 0},
	    {"name: a\nport: 5\n...\n---\n# end\n", 0},
	    {"name: a\nport: 5\n---\nport: 6\n", 1},
	    {"name: a\nport: 5\n...\nnotes: [\n", 1},
	    {"\"name\": \"a\"\n\"port\": !!int \"5\"\n\"allow_thp\": !!bool \"true\"\n", 0},
	    {"name: a\nport: !!float '5.0'\ndisable_vmd: !!null 'null'\n", 0},
	    {"!!python/unicode 'name': !!python/unicode 'a'\nport: !!python/long '5'\n", 0},
	    {"--- !ruby/hash\nname: a\nport: 5\nbdev_exclude: !!python/tuple []\n", 0},
	    {"name: a\nport: 5\nsocket_dir: /run/a\u2013b\n", 1},
	    {"name: !unsafe a\nport: 5\nfabric_auth_key: !unsafe '{{x}}'\n", 0},
	    {"name: !!binary |\n  YQ==\nport: 5\n", 0},
	    {"name: !ENV a\nport: 5\n", 1},
	    {"provider: &x b\nfault_cb: &x a\nname: *x\nport: 5\n", 0},
	    {"!!merge '<<': {name: a}\nport: 5\n", 0},
	    {"\ufeff# {{ ansible_managed }} \u201c\r\nname: >-\r\n  a\r\nport:\t5\r\n", 0},
	    {"name: a\nport: 5\nsocket_dir: '/a\u00a0b'\nfault_cb: /\u00e4\n", 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_problems problems = CFG_PROBLEMS_INIT;
		struct cfg_server  *cfg      = NULL;
		char               *printed  = NULL;

		if (load(cases[i].text, &cfg, &problems) < 0 || problems.n != cases[i].notices)
			fail_msg("%s: %s", cases[i].text, cfg_problems_print(&problems));
		assert_string_equal(cfg->name, "a");
		assert_int_equal(cfg->port, 5);
		assert_int_equal(cfg_server_print(cfg, &printed), 0);
		assert_int_equal(load(printed, NULL, &problems), 0);
		free(printed);
		(void)cfg_server_free(cfg);
		cfg_problems_fini(&problems);
	}
}

static void
expect_error(const char *text, size_t len, unsigned line, const char *says)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int                 r        = cfg_server_load_text("test.yml", text, len, NULL, &problems);
	char               *printed  = cfg_problems_print(&problems);

	if (r != -EINVAL || problems.v[0].line != line || strstr(printed, says) == NULL)
		fail_msg("%s: expected line %u, %s; got %s", text, line, says, printed);
	free(printed);
	cfg_problems_fini(&problems);
}

static void
test_cause_and_line(void **state)
{
	static const struct {
		const char *text;
		unsigned    line;
		const char *says;
	} cases[] = {
	    {"name: a\r\nport: 5\r\n# ge\xe4ndert\r\n", 3, "UTF-8"},
	    {"name: a\n# caf\xe9\nport: 5\n", 2, "UTF-8"},
	    {"name: a\n\x1a", 2, "U+001A"},
	    {"bdev_exclude: ['a]\nport: 5\nname: a\n", 1, "quote"},
	    {"name: 'a\nport: 5\nprovider: 'b'\n", 1, "quote"},
	    {"bdev_exclude: [\"a]\nport: 5\nprovider: \"b\"\n", 1, "quote"},
	    {"name: 'a\nport: 5\n# don't\nprovider: b\n", 1, "quote"},
	    {"bdev_exclude: ['a'\n\nport: 5\n", 1, "bracket"},
	    {"port: 5\nbdev_exclude: [node[1-4]]\n", 2, "needs quotes"},
	    {"transport_config:\n\tkey: a\n", 2, "a tab"},
	    {"transport_config:\n  cert: a\n\tkey: a\n", 3, "a tab"},
	    {"name: a\nprovider:\u00a0b\nport: 5\n", 2, "no-break space"},
	    {"provider:\u00a0b\nport: 5\n", 1, "no-break space"},
	    {"transport_config:\n\u00a0\u00a0key: a\n", 2, "no-break space"},
	    {"port: 5\nname: a\u200b\n", 2, "zero-width"},
	    {"port: 5\nname: \u201ca\u201d\n", 2, "typographic quote"},
	    {"engines:\n\u2013 targets: 1\n  log_file: a\n", 2, "typographic dash"},
	    {"port: 5\n\ufeffname: a\n", 2, "byte order mark"},
	    {"name: a\nport:5\n\nprovider: b\n", 2, "colon and a space"},
	    {"engines:\n- targets:4\n  log_file: a\n", 2, "colon and a space"},
	    {"```yaml\nport: 5\n```\n", 1, "code fence"},
	    {" name: a\nport: 5\n", 2, "indentation"},
	    {"name: a\n<<<<<<< HEAD\nport: 5\n", 2, "conflict"},
	    {"name: a\nport: {{ port }}\n", 2, "template"},
	    {"name: a\nsocket_dir: \"{{ dir }}\"\n", 2, "template"},
	    {"name: a\nsocket_dir: {{ dir }}/run\n", 2, "template"},
	    {"name: a\n{% if x %}\nport: 5\n", 2, "template"},
	    {"{{ ansible_managed }}\nport: 5\n", 1, "template"},
	    {"port: 5\nname: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  3031\n", 2, "encrypted"},
	    {"$ANSIBLE_VAULT;1.1;AES256\n3031\n", 1, "ansible-vault"},
	    {"mgmt_svc_replicas: [u'a']\n", 1, "Python"},
	    {"name: >\n  daos\n", 1, "line break"},
	    {"name: !!binary '*'\n", 1, "base64"},
	    {"port: '5'\n", 1, "remove the quotes"},
	    {"allow_thp: \"True\"\n", 1, "remove the quotes"},
	    {"mgmt_svc_replicas: a,b\n", 1, "brackets"},
	    {"transport_config:\nallow_insecure: yes\n", 2, "belongs in transport_config"},
	    {"bdev_include: []\n", 1, "was removed"},
	    {"crt_ctx_share_addr: 0\n", 1, "was removed"},
	    {"engines:\n- rank: 0\n", 2, "was removed"},
	    {"enable_hugepages: true\n", 1, "opposite value"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		expect_error(cases[i].text, strlen(cases[i].text), cases[i].line, cases[i].says);
}

static void
test_utf16(void **state)
{
	static const uint16_t valid[]  = u"\ufeffname: a\r\n";
	static const uint32_t wide[]   = U"\ufeffname: a\r\n";
	static const uint16_t text[]   = u"\ufeffname: a\r\nport:\u00a05\r\nprovider: b\r\n";
	struct cfg_problems   problems = CFG_PROBLEMS_INIT;
	struct cfg_server    *cfg      = NULL;

	assert_int_equal(
	    cfg_server_load_text("", (const char *)valid, sizeof(valid) - 2, &cfg, &problems), 0);
	assert_string_equal(cfg->name, "a");
	(void)cfg_server_free(cfg);
	cfg_problems_fini(&problems);
	expect_error((const char *)wide, sizeof(wide) - 4, 1, "the text is UTF-32");
	expect_error((const char *)text, sizeof(text) - 2, 3, "the text is UTF-16");
	expect_error((const char *)(text + 1), sizeof(text) - 4, 1, "UTF-16");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_same_result),
	    cmocka_unit_test(test_cause_and_line),
	    cmocka_unit_test(test_utf16),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
