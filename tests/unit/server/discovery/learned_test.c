/* The learned replicas: the stored file, what makes it void, and the field of a join's answer. */
#include "server/discovery/learned.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "admin/system_info.h"
#include "common/fs.h"
#include "drpc/rank_key.h"
#include "mgmt/svc.pb-c.h"

static char  first[] = "10.0.0.1:10001", second[] = "10.0.0.2:10001";
static char *configured[] = {first, second};

static int
read_fixture(void **state)
{
	_cleanup_(freep) char *path = fs_join(getenv("TEST_DATA_DIR"), "../stored/replicas-1");

	return fs_read_file(path, SRV_LEARNED_MAX_BYTES, (char **)state, NULL);
}

static int
free_fixture(void **state)
{
	free(*state);
	return 0;
}

static void
version_1_is_read_and_written(void **state)
{
	struct srv_learned learned;
	struct strbuf      text = STRBUF_INIT;

	assert_int_equal(srv_learned_parse(*state, configured, 1, &learned), 0);
	assert_true(learned.system_id == 0x0f3a5c7e9b1d2468ULL && learned.generation == 0xa7);
	assert_int_equal(learned.n_replicas, 3);
	assert_string_equal(learned.replicas[2], "10.0.0.4:10001");
	srv_learned_format(&learned, configured, 1, &text);
	assert_string_equal(strbuf_str(&text), *state);
	strbuf_fini(&text);
}

static void
another_configured_list_makes_it_void(void **state)
{
	struct srv_learned learned;

	assert_int_equal(srv_learned_parse(*state, configured, 2, &learned), -ESTALE);
	assert_int_equal(srv_learned_parse(*state, configured + 1, 1, &learned), -ESTALE);
}

static void
a_truncated_or_newer_file_is_refused(void **state)
{
	_cleanup_(freep) char *text = strdup(*state);
	struct srv_learned     learned;

	text[strlen("version: ")] = '2';
	assert_int_equal(srv_learned_parse(text, configured, 1, &learned), -EINVAL);
	text[strlen("version: ")] = '1';
	for (size_t len = strlen(text); len-- > 0;) {
		text[len] = '\0';
		assert_int_equal(srv_learned_parse(text, configured, 1, &learned), -EINVAL);
	}
}

static void
only_numeric_addresses_of_a_system_are_taken(void **state)
{
	char               bad[]  = "10.0.0.1:1\nversion: 2";
	char              *list[] = {first, second, first, bad};
	Admin__SystemInfo  info   = ADMIN__SYSTEM_INFO__INIT;
	struct srv_learned a, b;

	info.replicas   = list;
	info.n_replicas = 2;
	assert_int_equal(srv_learned_from_info(&info, &a), -EINVAL);
	info.system_id = 1;
	assert_int_equal(srv_learned_from_info(&info, &a), 0);
	info.replicas = list + 1;
	assert_int_equal(srv_learned_from_info(&info, &b), 0);
	assert_true(srv_learned_equal(&a, &b));
	info.replicas = list + 2;
	assert_int_equal(srv_learned_from_info(&info, &b), -EINVAL);
}

static void
the_answer_to_a_join_has_room_for_key_and_system(void **state)
{
	char                  *list[SRV_LEARNED_REPLICAS_MAX];
	Admin__SystemInfo      info = ADMIN__SYSTEM_INFO__INIT, *got;
	Mgmt__JoinResp         resp = MGMT__JOIN_RESP__INIT, *back;
	struct rank_key        key, key_back;
	struct rank_key_field  key_field;
	struct extension_field field;
	uint8_t                wire[4096];

	for (size_t i = 0; i < ARRAY_SIZE(list); i++)
		list[i] = first;
	info.system_id  = 7;
	info.replicas   = list;
	info.n_replicas = ARRAY_SIZE(list);
	assert_null(system_info_extract(&resp.base));
	assert_int_equal(rank_key_generate(&key), 0);
	rank_key_attach(&resp.base, &key, &key_field);
	assert_int_equal(system_info_attach(&resp.base, &info, &field), 0);

	back = mgmt__join_resp__unpack(NULL, mgmt__join_resp__pack(&resp, wire), wire);
	got  = system_info_extract(&back->base);
	assert_non_null(got);
	assert_true(got->system_id == 7 && got->n_replicas == ARRAY_SIZE(list));
	assert_int_equal(rank_key_extract(&back->base, &key_back), 0);
	assert_string_equal(key_back.s, key.s);
	admin__system_info__free_unpacked(got, NULL);
	mgmt__join_resp__free_unpacked(back, NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(version_1_is_read_and_written),
	    cmocka_unit_test(another_configured_list_makes_it_void),
	    cmocka_unit_test(a_truncated_or_newer_file_is_refused),
	    cmocka_unit_test(only_numeric_addresses_of_a_system_are_taken),
	    cmocka_unit_test(the_answer_to_a_join_has_room_for_key_and_system),
	};

	return cmocka_run_group_tests(tests, read_fixture, free_fixture);
}
