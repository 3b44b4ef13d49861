/*
 * Changes of pool records on a real replica.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "system/db_private.h"
#include "system/state_private.h"
#include "system/system.h"

#define ADDRESS "127.0.0.1:10001"

struct fixture {
	struct loop   *l;
	struct sys_db *db;
	char           tmp[64];
	char           dir[96];
	bool           leader;
	bool           done;
	int            err;
	struct fault   fault;
};

static const struct uuid one = {"11111111-0000-4000-8000-000000000001"};
static const struct uuid two = {"11111111-0000-4000-8000-000000000002"};

static void
on_leadership(bool is_leader, void *arg)
{
	((struct fixture *)arg)->leader = is_leader;
}

static void
on_fatal(const struct fault *f, void *arg)
{
	fail_msg("fatal: %s", f->description);
}

static void
on_closed(void *arg)
{
	((struct fixture *)arg)->done = true;
}

static void
on_done(int err, const struct fault *f, void *arg)
{
	struct fixture *x = arg;

	x->done  = true;
	x->err   = err;
	x->fault = *f;
}

static void
open_db(struct fixture *x)
{
	static const char *const replicas[] = {ADDRESS};
	struct sys_db_opts       o          = {.dir           = x->dir,
					       .address       = ADDRESS,
					       .replicas      = replicas,
					       .n_replicas    = 1,
					       .on_leadership = on_leadership,
					       .on_fatal      = on_fatal,
					       .arg           = x};

	x->leader = false;
	assert_int_equal(sys_db_open(x->l, &o, &x->db, NULL), 0);
	while (!x->leader)
		(void)loop_run_once(x->l, true);
}

static void
close_db(struct fixture *x)
{
	x->done = false;
	sys_db_close(x->db, on_closed, x);
	while (!x->done)
		(void)loop_run_once(x->l, true);
}

static int
setup(void **state)
{
	struct fixture *x = calloc(1, sizeof(*x));

	(void)snprintf(x->tmp, sizeof(x->tmp), "/tmp/pool_changes.XXXXXX");
	assert_non_null(mkdtemp(x->tmp));
	(void)snprintf(x->dir, sizeof(x->dir), "%s/control_raft", x->tmp);
	assert_int_equal(loop_new(&x->l), 0);
	open_db(x);
	*state = x;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *x = *state;
	char            command[128];

	close_db(x);
	(void)loop_free(x->l);
	(void)snprintf(command, sizeof(command), "rm -rf %s", x->tmp);
	assert_int_equal(system(command), 0);
	free(x);
	return 0;
}

/* Waits for the callback of a change; its result. */
#define outcome(x, call)                                                                           \
	({                                                                                         \
		(x)->done = false;                                                                 \
		assert_int_equal((call), 0);                                                       \
		while (!(x)->done)                                                                 \
			(void)loop_run_once((x)->l, true);                                         \
		(x)->err;                                                                          \
	})

static int
add(struct fixture *x, const struct uuid *uuid, const char *label)
{
	struct sys_pool p = {
	    .uuid = *uuid, .label = (char *)(uintptr_t)label, .ranks = (char *)"0-2"};

	return outcome(x, sys_db_pool_add(x->db, &p, on_done, x));
}

static void
uuids_and_labels_are_unique(void **state)
{
	struct fixture        *x     = *state;
	struct sys_pool_change label = {.label = "tank"};

	assert_int_equal(add(x, &one, "tank"), 0);
	assert_int_equal(add(x, &one, "pond"), -EEXIST);
	assert_true(add(x, &two, "tank") < 0);
	assert_int_equal(x->fault.code, FAULT_SERVER_POOL_DUPLICATE_LABEL);
	assert_int_equal(add(x, &two, "pond"), 0);
	assert_true(outcome(x, sys_db_pool_update(x->db, &two, &label, on_done, x)) < 0);
	assert_int_equal(x->fault.code, FAULT_SERVER_POOL_DUPLICATE_LABEL);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &label, on_done, x)), 0);
	label.label = "sea";
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &label, on_done, x)), 0);
	assert_null(sys_db_pool_by_label(x->db, "tank"));
	assert_string_equal(sys_db_pool_by_label(x->db, "sea")->uuid.s, one.s);
	assert_string_equal(sys_db_pool(x->db, &one)->ranks, "0-2");
}

static void
a_service_makes_its_pool_ready_but_not_alive_again(void **state)
{
	struct fixture        *x        = *state;
	const uint32_t         ranks[]  = {1, 2};
	struct sys_pool_change reported = {.by_service = true, .replicas = ranks, .n_replicas = 2};
	struct sys_pool_change dying    = {.set_state = true, .state = SYS_POOL_DESTROYING};
	uint64_t               version;

	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &reported, on_done, x)),
			 -ENOENT);
	assert_int_equal(add(x, &one, "tank"), 0);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &reported, on_done, x)), 0);
	assert_int_equal(sys_db_pool(x->db, &one)->state, SYS_POOL_READY);
	assert_int_equal(sys_db_pool(x->db, &one)->replicas[1], 2);
	version = sys_db_data_version(x->db);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &reported, on_done, x)), 0);
	assert_int_equal(sys_db_data_version(x->db), version); /* nothing new, nothing written */
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &dying, on_done, x)), 0);
	reported.n_replicas = 1;
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &reported, on_done, x)), 0);
	assert_int_equal(sys_db_pool(x->db, &one)->state, SYS_POOL_DESTROYING);
	assert_int_equal(sys_db_pool(x->db, &one)->n_replicas, 2);
}

static void
older_ranks_do_not_replace_reported_ones(void **state)
{
	struct fixture        *x       = *state;
	const uint32_t         ranks[] = {1, 2};
	struct sys_pool_change newer   = {
	      .by_service = true, .service_term = 5, .replicas = ranks, .n_replicas = 2};
	struct sys_pool_change older = {
	    .by_service = true, .service_term = 4, .replicas = ranks, .n_replicas = 1};
	struct sys_pool_change created = {
	    .set_state = true, .state = SYS_POOL_READY, .replicas = ranks, .n_replicas = 1};

	assert_int_equal(add(x, &one, "tank"), 0);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &newer, on_done, x)), 0);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &older, on_done, x)), 0);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &created, on_done, x)), 0);
	assert_int_equal(sys_db_pool(x->db, &one)->n_replicas, 2);
	assert_int_equal(sys_db_pool(x->db, &one)->service_term, 5);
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
	struct fixture        *x       = *state;
	const uint32_t         ranks[] = {1, 2};
	struct sys_pool_change report  = {.by_service = true, .service_term = 5, .replicas = ranks, .n_replicas = 2};
	uint32_t with_term, without_term;

	assert_int_equal(add(x, &one, "tank"), 0);
	assert_int_equal(outcome(x, sys_db_pool_update(x->db, &one, &report, on_done, x)), 0);
	assert_int_equal(sys_db_checksum(x->db, &with_term), 0);
	((struct sys_pool *)(uintptr_t)sys_db_pool(x->db, &one))->service_term = 0;
	x->db->checksum_valid = false;
	assert_int_equal(sys_db_checksum(x->db, &without_term), 0);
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
relabel(struct fixture *x, const char *label, enum sys_label_change how)
{
	struct sys_pool_change c = {.label = label, .label_change = how};

	return outcome(x, sys_db_pool_update(x->db, &one, &c, on_done, x));
}

/* The former leader may lead again when its engine answers. */
static void
an_overtaken_rename_is_not_stored(void **state)
{
	struct fixture *x = *state;

	assert_int_equal(add(x, &one, "tank"), 0);
	assert_int_equal(relabel(x, "kept", SYS_LABEL_RENAMED), 0);
	assert_int_equal(relabel(x, "late", SYS_LABEL_RENAMED), -ESTALE);
	assert_int_equal(relabel(x, "next", SYS_LABEL_PENDING), 0);
	assert_string_equal(sys_db_pool(x->db, &one)->label, "kept");
	assert_int_equal(relabel(x, "late", SYS_LABEL_RENAMED), -ESTALE);
	assert_int_equal(relabel(x, "next", SYS_LABEL_RENAMED), 0);
	assert_int_equal(relabel(x, "kept", SYS_LABEL_RENAMED), -ESTALE);
	assert_string_equal(sys_db_pool(x->db, &one)->label, "next");
}

static void
pools_survive_a_restart(void **state)
{
	struct fixture *x = *state;

	assert_int_equal(add(x, &two, "pond"), 0);
	assert_int_equal(add(x, &one, ""), 0);
	assert_int_equal(outcome(x, sys_db_pool_remove(x->db, &two, on_done, x)), 0);
	assert_int_equal(outcome(x, sys_db_pool_remove(x->db, &two, on_done, x)), 0);
	close_db(x);
	open_db(x);
	assert_int_equal(sys_db_pools(x->db).n, 1);
	assert_string_equal(sys_db_pools(x->db).v[0]->uuid.s, one.s);
}

static void
what_a_record_cannot_hold_is_refused_at_once(void **state)
{
	struct fixture        *x                                = *state;
	char                   label[SYS_POOL_LABEL_MAX + 2]    = "";
	const uint32_t         ranks[SYS_POOL_REPLICAS_MAX + 1] = {0};
	struct sys_pool        p                                = {.uuid = one, .label = label};
	struct sys_pool_change replicas = {.replicas = ranks, .n_replicas = ARRAY_SIZE(ranks)};

	memset(label, 'a', sizeof(label) - 1);
	assert_int_equal(sys_db_pool_add(x->db, &p, on_done, x), -ENAMETOOLONG);
	assert_int_equal(sys_db_pool_update(x->db, &one, &replicas, on_done, x), -E2BIG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(uuids_and_labels_are_unique, setup, teardown),
	    cmocka_unit_test_setup_teardown(a_service_makes_its_pool_ready_but_not_alive_again,
					    setup, teardown),
	    cmocka_unit_test_setup_teardown(older_ranks_do_not_replace_reported_ones, setup,
					    teardown),
	    cmocka_unit_test(a_stored_record_has_the_term_of_its_service),
	    cmocka_unit_test_setup_teardown(the_checksum_leaves_out_the_term_of_a_service, setup, teardown),
	    cmocka_unit_test_setup_teardown(a_stored_record_has_its_renames, setup, teardown),
	    cmocka_unit_test_setup_teardown(an_overtaken_rename_is_not_stored, setup, teardown),
	    cmocka_unit_test_setup_teardown(pools_survive_a_restart, setup, teardown),
	    cmocka_unit_test_setup_teardown(what_a_record_cannot_hold_is_refused_at_once, setup,
					    teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
