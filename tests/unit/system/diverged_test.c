/* The database is replica 0. The others are rolled back and elect a leader without its changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rep_rollback.h"
#include "system/db_private.h"

static struct sys_lost_entry lost[4];
static size_t                n_lost;

static void
on_diverged(const struct sys_lost_entry *entries, size_t n, void *arg)
{
	assert_in_range(n, 1, ARRAY_SIZE(lost));
	memcpy(lost, entries, n * sizeof(*entries));
	n_lost = n;
}

static void
on_done(int err, const struct fault *f, void *arg)
{
	rep_test_on_answer(err, NULL, arg);
}

static struct sys_db *
open_db(struct rep_test_node *x)
{
	const struct sys_db_opts opts = {.dir           = x->dir,
					 .address       = x->address,
					 .as_it_is      = true,
					 .transport     = &x->transport,
					 .on_leadership = rep_test_on_leadership,
					 .on_fatal      = rep_test_on_fatal,
					 .on_diverged   = on_diverged,
					 .arg           = x};
	struct sys_db           *db;

	x->leader = x->closed = false;
	assert_int_equal(sys_db_open(x->l, &opts, &db, NULL), 0);
	x->n = db->node;
	return db;
}

static void
close_db(struct rep_test_node *x, struct sys_db *db)
{
	x->n = NULL;
	sys_db_close(db, rep_test_on_closed, x);
	run_until(x->l, x->closed);
}

static void
the_lost_changes_are_named(void **state)
{
	struct cluster       *c    = *state;
	struct rep_test_node *x    = &c->nodes[0];
	const struct sys_attr attr = {"prop.a", "1"};
	struct rep_info       before;
	struct sys_db        *db;

	(void)back_up_followers(c);
	close_one(c, 0);
	db = open_db(x);
	lead_with_first(c);
	x->ok = 0;
	assert_int_equal(sys_db_set_attrs(db, &attr, 1, on_done, x), 0);
	assert_int_equal(sys_db_bump_map(db, on_done, x), 0);
	run_until(c->l, x->ok == 2);
	before = info_of(x);
	close_db(x, db);

	(void)pass_term(c, roll_back_followers(c), before.term);
	db = open_db(x);
	run_until(c->l, n_lost > 0);
	assert_false(x->fatal);
	assert_int_equal(n_lost, 2);
	assert_int_equal(lost[0].index, before.last_index - 1);
	assert_string_equal(lost[0].action, "set attributes");
	assert_int_equal(lost[1].index, before.last_index);
	assert_string_equal(lost[1].action, "raise map version");
	assert_int_equal(sys_db_bump_map(db, on_done, x), -ESHUTDOWN);
	close_db(x, db);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(the_lost_changes_are_named, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
