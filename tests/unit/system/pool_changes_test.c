/*
 * Changes of pool records on a real replica.
 */

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "sys_db_fixture.h"
#include "system/db_private.h"
#include "system/state_private.h"
#include "system/system.h"

static const struct uuid one = {"11111111-0000-4000-8000-000000000001"};
static const struct uuid two = {"11111111-0000-4000-8000-000000000002"};

static int
add(const struct uuid *uuid, const char *label)
{
	struct sys_pool p = {
	    .uuid = *uuid, .label = (char *)(uintptr_t)label, .ranks = (char *)"0-2"};

	return await(sys_db_pool_add(x.db, &p, on_done, NULL));
}

static void
uuids_and_labels_are_unique(void **state)
{
	struct sys_pool_change label = {.label = "tank"};

	assert_int_equal(add(&one, "tank"), 0);
	assert_int_equal(add(&one, "pond"), -EEXIST);
	assert_true(add(&two, "tank") < 0);
	assert_int_equal(x.fault.code, FAULT_SERVER_POOL_DUPLICATE_LABEL);
	assert_int_equal(add(&two, "pond"), 0);
	assert_true(await(sys_db_pool_update(x.db, &two, &label, on_done, NULL)) < 0);
	assert_int_equal(x.fault.code, FAULT_SERVER_POOL_DUPLICATE_LABEL);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &label, on_done, NULL)), 0);
	label.label = "sea";
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &label, on_done, NULL)), 0);
	assert_null(sys_db_pool_by_label(x.db, "tank"));
	assert_string_equal(sys_db_pool_by_label(x.db, "sea")->uuid.s, one.s);
	assert_string_equal(sys_db_pool(x.db, &one)->ranks, "0-2");
}

static void
a_service_makes_its_pool_ready_but_not_alive_again(void **state)
{
	const uint32_t         ranks[]  = {1, 2};
	struct sys_pool_change reported = {.by_service = true, .replicas = ranks, .n_replicas = 2};
	struct sys_pool_change dying    = {.set_state = true, .state = SYS_POOL_DESTROYING};
	uint64_t               version;

	assert_int_equal(await(sys_db_pool_update(x.db, &one, &reported, on_done, NULL)), -ENOENT);
	assert_int_equal(add(&one, "tank"), 0);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &reported, on_done, NULL)), 0);
	assert_int_equal(sys_db_pool(x.db, &one)->state, SYS_POOL_READY);
	assert_int_equal(sys_db_pool(x.db, &one)->replicas[1], 2);
	version = sys_db_data_version(x.db);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &reported, on_done, NULL)), 0);
	assert_int_equal(sys_db_data_version(x.db), version); /* nothing new, nothing written */
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &dying, on_done, NULL)), 0);
	reported.n_replicas = 1;
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &reported, on_done, NULL)), 0);
	assert_int_equal(sys_db_pool(x.db, &one)->state, SYS_POOL_DESTROYING);
	assert_int_equal(sys_db_pool(x.db, &one)->n_replicas, 2);
}

static void
older_ranks_do_not_replace_reported_ones(void **state)
{
	const uint32_t         ranks[] = {1, 2};
	struct sys_pool_change newer   = {
	      .by_service = true, .service_term = 5, .replicas = ranks, .n_replicas = 2};
	struct sys_pool_change older = {
	    .by_service = true, .service_term = 4, .replicas = ranks, .n_replicas = 1};
	struct sys_pool_change created = {
	    .set_state = true, .state = SYS_POOL_READY, .replicas = ranks, .n_replicas = 1};

	assert_int_equal(add(&one, "tank"), 0);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &newer, on_done, NULL)), 0);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &older, on_done, NULL)), 0);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &created, on_done, NULL)), 0);
	assert_int_equal(sys_db_pool(x.db, &one)->n_replicas, 2);
	assert_int_equal(sys_db_pool(x.db, &one)->service_term, 5);
}

/* The bytes are stored data: a Ready pool with the service ranks 1 and 2 of term 5. */
static void
a_stored_record_has_the_term_of_its_service(void **state)
{
	static const uint8_t stored[] = "\x0a\x24"
					"11111111-1111-4111-8111-111111111111"
					"\x18\x01\x22\x02\x01\x02\x58\x05";
	Sysdb__Pool         *pb       = sysdb__pool__unpack(NULL, sizeof(stored) - 1, stored);
	struct sys_pool      p;

	assert_non_null(pb);
	assert_int_equal(sys_pool_from_pb(pb, &p, NULL), 0);
	assert_int_equal(p.n_replicas, 2);
	assert_int_equal(p.service_term, 5);
	sys_pool_fini(&p);
	sysdb__pool__free_unpacked(pb, NULL);
}

/* A replica that has run an earlier release has lost the terms, and still has the same database. */
static void
the_checksum_leaves_out_the_term_of_a_service(void **state)
{
	const uint32_t         ranks[] = {1, 2};
	struct sys_pool_change report  = {.by_service = true, .service_term = 5, .replicas = ranks, .n_replicas = 2};
	uint32_t with_term, without_term;

	assert_int_equal(add(&one, "tank"), 0);
	assert_int_equal(await(sys_db_pool_update(x.db, &one, &report, on_done, NULL)), 0);
	assert_int_equal(sys_db_checksum(x.db, &with_term), 0);
	((struct sys_pool *)(uintptr_t)sys_db_pool(x.db, &one))->service_term = 0;
	x.db->checksum_valid                                                  = false;
	assert_int_equal(sys_db_checksum(x.db, &without_term), 0);
	assert_int_equal(with_term, without_term);
}

static void
a_stored_record_has_its_renames(void **state)
{
	static const uint8_t stored[] = "\x0a\x24"
					"11111111-1111-4111-8111-111111111111"
					"\x12\x04tank\x90\x08\x01\x9a\x08\x04lake";
	Sysdb__Pool         *pb       = sysdb__pool__unpack(NULL, sizeof(stored) - 1, stored);
	struct sys_pool      p;

	assert_non_null(pb);
	assert_int_equal(sys_pool_from_pb(pb, &p, NULL), 0);
	assert_true(sys_pool_may_get_label(&p, "lake"));
	assert_false(sys_pool_may_get_label(&p, "pond"));
	sys_pool_fini(&p);
	sysdb__pool__free_unpacked(pb, NULL);
}

static int
relabel(const char *label, enum sys_label_change how)
{
	struct sys_pool_change c = {.label = label, .label_change = how};

	return await(sys_db_pool_update(x.db, &one, &c, on_done, NULL));
}

/* The former leader may lead again when its engine answers. */
static void
an_overtaken_rename_is_not_stored(void **state)
{
	assert_int_equal(add(&one, "tank"), 0);
	assert_int_equal(relabel("kept", SYS_LABEL_RENAMED), 0);
	assert_int_equal(relabel("late", SYS_LABEL_RENAMED), -ESTALE);
	assert_int_equal(relabel("next", SYS_LABEL_PENDING), 0);
	assert_string_equal(sys_db_pool(x.db, &one)->label, "kept");
	assert_int_equal(relabel("late", SYS_LABEL_RENAMED), -ESTALE);
	assert_int_equal(relabel("next", SYS_LABEL_RENAMED), 0);
	assert_int_equal(relabel("kept", SYS_LABEL_RENAMED), -ESTALE);
	assert_string_equal(sys_db_pool(x.db, &one)->label, "next");
}

static void
pools_survive_a_restart(void **state)
{
	assert_int_equal(add(&two, "pond"), 0);
	assert_int_equal(add(&one, ""), 0);
	assert_int_equal(await(sys_db_pool_remove(x.db, &two, on_done, NULL)), 0);
	assert_int_equal(await(sys_db_pool_remove(x.db, &two, on_done, NULL)), 0);
	close_db();
	open_db();
	assert_int_equal(sys_db_pools(x.db).n, 1);
	assert_string_equal(sys_db_pools(x.db).v[0]->uuid.s, one.s);
}

static void
what_a_record_cannot_hold_is_refused_at_once(void **state)
{
	char                   label[SYS_POOL_LABEL_MAX + 2]    = "";
	const uint32_t         ranks[SYS_POOL_REPLICAS_MAX + 1] = {0};
	struct sys_pool        p                                = {.uuid = one, .label = label};
	struct sys_pool_change replicas = {.replicas = ranks, .n_replicas = ARRAY_SIZE(ranks)};

	memset(label, 'a', sizeof(label) - 1);
	assert_int_equal(sys_db_pool_add(x.db, &p, on_done, NULL), -ENAMETOOLONG);
	assert_int_equal(sys_db_pool_update(x.db, &one, &replicas, on_done, NULL), -E2BIG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(uuids_and_labels_are_unique, set_up_db, tear_down_db),
	    cmocka_unit_test_setup_teardown(a_service_makes_its_pool_ready_but_not_alive_again,
					    set_up_db, tear_down_db),
	    cmocka_unit_test_setup_teardown(older_ranks_do_not_replace_reported_ones, set_up_db,
					    tear_down_db),
	    cmocka_unit_test(a_stored_record_has_the_term_of_its_service),
	    cmocka_unit_test_setup_teardown(the_checksum_leaves_out_the_term_of_a_service,
					    set_up_db, tear_down_db),
	    cmocka_unit_test_setup_teardown(a_stored_record_has_its_renames, set_up_db,
					    tear_down_db),
	    cmocka_unit_test_setup_teardown(an_overtaken_rename_is_not_stored, set_up_db,
					    tear_down_db),
	    cmocka_unit_test_setup_teardown(pools_survive_a_restart, set_up_db, tear_down_db),
	    cmocka_unit_test_setup_teardown(what_a_record_cannot_hold_is_refused_at_once, set_up_db,
					    tear_down_db),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
