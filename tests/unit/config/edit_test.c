/* cfg_server_edit() on the ways in which people write a file. */
#include "config/edit.h"

#include <string.h>

#include "config_text.h"

#define ENGINE_TEXT "engines:\n- targets: 1\n  storage:\n  - class: ram\n"
#define EDITED      "engines:\n- targets: 1\n  env_vars:\n  - B=2\n  storage:\n  - class: ram\n"
#define REPLICA     "mgmt_svc_replicas:\n- new\n"

static const char *const always[] = {"mgmt_svc_replicas", NULL};

/* Sets the replicas, and adds a variable to the first engine. expected NULL: printed anew. */
static void
check_edit(const char *text, const char *expected)
{
	_cleanup_(freep) char *edited = NULL, *wanted = NULL, *got = NULL;
	struct cfg_server     *cfg = load_valid(text), *again;

	cfg_list_fini(&cfg->mgmt_svc_replicas);
	assert_int_equal(cfg_list_add(&cfg->mgmt_svc_replicas, "new"), 0);
	assert_int_equal(cfg_list_add(&cfg->engines[0].env_vars, "B=2"), 0);
	assert_int_equal(cfg_server_edit(cfg, always, &edited), 0);
	again = load_valid(edited);
	assert_int_equal(cfg_server_print(cfg, &wanted), 0);
	assert_int_equal(cfg_server_print(again, &got), 0);
	assert_string_equal(got, wanted);
	assert_string_equal(edited, expected != NULL ? expected : wanted);
	(void)cfg_server_free(cfg);
	(void)cfg_server_free(again);
}

static void
comments_and_layout_stay(void **state)
{
	check_edit("# a\n" ENGINE_TEXT "\n# z", "# a\n" EDITED "\n# z\n" REPLICA);
	check_edit("mgmt_svc_replicas:\n- a\n\n- b\n# next\n" ENGINE_TEXT,
		   REPLICA "# next\n" EDITED);
	check_edit("access_points: [a]\n" ENGINE_TEXT, EDITED REPLICA);
	check_edit("engines:\n    - env_vars: [A=1]\n      targets: 1 # one\n",
		   "engines:\n    - env_vars:\n      - A=1\n      - B=2\n      targets: 1 # "
		   "one\n" REPLICA);
	check_edit(
	    "\xef\xbb\xbf# a\r\nengines:\r\n- targets: 1\r\n  storage:\r\n  - class: ram\r\n",
	    "# a\n" EDITED REPLICA);
}

static void
other_texts_are_printed_anew(void **state)
{
	check_edit("{engines: [{targets: 1, storage: [{class: ram}]}]}", NULL);
	check_edit("engines:\n- {targets: 1, storage: [{class: ram}]}\n", NULL);
	check_edit(ENGINE_TEXT "...\n", NULL);
	check_edit("engines:\n- &e\n  targets: 1\n  storage: [{class: ram}]\n- *e\n", NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(comments_and_layout_stay),
	    cmocka_unit_test(other_texts_are_printed_anew),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
