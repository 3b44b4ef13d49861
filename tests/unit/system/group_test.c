/* The database as replica 0 of three. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rep_rollback.h"
#include "replica/node_private.h"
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
	struct rep_test_node *x = arg;

	if (err < 0)
		x->fault = *f;
	rep_test_on_answer(err, NULL, x);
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
changes_that_a_rolled_back_leader_lacks_are_named(void **state)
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
	run_until(c->l, x->n->raft.last_stored == before.last_index);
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

static struct raft_io inner;

static int
report_no_space(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
		raft_io_send_cb cb)
{
	struct raft_message copy = *m;

	if (m->type == RAFT_APPEND_ENTRIES_RESULT)
		copy.append_entries_result.capacity = 0;
	if (m->type == RAFT_REQUEST_VOTE_RESULT)
		copy.request_vote_result.capacity = 0;
	return inner.send(io, req, &copy, cb);
}

/* A transfer can time out, so it is repeated. */
static bool
has_handed_over(struct cluster *c, struct sys_db *db)
{
	if (!c->nodes[0].leader)
		return leader_but(c, 0) != NULL;
	(void)sys_db_resign(db, c->nodes[1].address);
	return false;
}

static void
a_former_leader_leads_again_and_names_the_full_replica(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];
	struct sys_db        *db;

	add_others(c);
	close_one(c, 0);
	db = open_db(x);
	lead_with_first(c);
	inner                      = c->nodes[2].n->rio.io;
	c->nodes[2].n->rio.io.send = report_no_space;
	run_until(c->l, has_handed_over(c, db));
	close_one(c, 1);
	lead_with_first(c);

	x->answered = 0;
	assert_int_equal(sys_db_bump_map(db, on_done, x), 0);
	run_until(c->l, x->answered == 1);
	assert_int_equal(x->last_err, -ENOSPC);
	assert_string_equal(x->fault.description,
			    "too few replicas of the system database have space: the file system "
			    "is full on 10.0.0.3:10001");
	close_db(x, db);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(changes_that_a_rolled_back_leader_lacks_are_named,
					    setup, teardown),
	    cmocka_unit_test_setup_teardown(a_former_leader_leads_again_and_names_the_full_replica,
					    setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
