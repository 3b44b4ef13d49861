/* A replica whose files fail stops by itself; the process and the other replicas go on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rep_cluster.h"
#include "replica/node_private.h"

static void
add_second(struct cluster *c)
{
	const char *address = c->nodes[1].address;

	assert_int_equal(rep_node_add_voter(c->nodes[0].n, rep_id(address), address,
					    rep_test_on_answer, &c->nodes[0]),
			 0);
}

static void
the_first_term_cannot_be_stored(void **state)
{
	struct cluster *c = *state;
	char            away[128];

	(void)snprintf(away, sizeof(away), "%s/away", c->tmp);
	assert_int_equal(rename(c->nodes[1].dir, away), 0);
	add_second(c);
	run_until(c->l, c->nodes[1].fatal);
	assert_true(c->nodes[0].leader);
}

static void
a_write_to_removed_files_is_not_acknowledged(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];
	char                  kept[128];

	assert_int_equal(rep_dir_set_aside(x->dir, kept, sizeof(kept), NULL), -EBUSY);
	(void)fs_remove_tree(x->dir); /* libraft may be creating a segment in it */
	assert_int_equal(rep_node_apply(x->n, "x", 1, rep_test_on_answer, x), 0);
	run_until(c->l, x->answered == 1);
	assert_int_equal(x->last_err, -ECANCELED);
	assert_true(x->fatal);
}

static int
fail_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
	 const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	cb(req, RAFT_IOERR);
	return 0;
}

static int
fail_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	cb(req, NULL, RAFT_IOERR);
	return 0;
}

static void
a_snapshot_cannot_be_stored(void **state)
{
	struct cluster *c = *state;

	apply_n(c, &c->nodes[0], 300);
	c->nodes[1].n->rio.files.snapshot_put = fail_put;
	add_second(c);
	run_until(c->l, c->nodes[1].fatal);
	assert_int_equal(c->nodes[1].c.n, 0);
}

static void
a_snapshot_cannot_be_read(void **state)
{
	struct cluster *c = *state;

	apply_n(c, &c->nodes[0], 300);
	c->nodes[0].n->rio.files.snapshot_get = fail_get;
	add_second(c);
	run_until(c->l, c->nodes[0].fatal);
	assert_false(c->nodes[1].fatal);
}

static int
refuse_snapshot(void *arg, const void *buf, size_t len, struct fault *f)
{
	return fault_plain(f, -ENOMEM, "no room for the state");
}

static void
a_start_that_cannot_load_its_snapshot_keeps_the_files(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];
	struct rep_opts       o = rep_test_options(x);
	struct fault          f = FAULT_INIT;
	struct counter        before;

	apply_n(c, x, 300);
	before = x->c;
	close_one(c, 0);
	o.fsm.restore = refuse_snapshot;
	assert_int_equal(rep_node_open(c->l, &o, &x->n, &f), -EPROTO);
	assert_null(x->n);
	assert_non_null(strstr(f.description, "snapshot cannot be loaded: no room for the state"));

	run_until(c->l, rep_test_open(x, &f) != -EBUSY); /* the failed node closes on the loop */
	assert_non_null(x->n);
	run_until(c->l, x->leader);
	assert_int_equal(x->c.n, before.n);
	assert_int_equal(x->c.hash, before.hash);
}

/* Puts libraft into the state that it is in when it has missed the commit of a change. */
static void
a_missed_commit_does_not_block_the_next_change(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];
	struct rep_info       stored;

	add_others(c);
	apply_n(c, x, 1);
	x->n->raft.configuration_uncommitted_index = x->n->raft.configuration_committed_index;
	take_out(c, x, 2);
	close_one(c, 0);
	assert_int_equal(rep_dir_info(x->dir, &stored, NULL), 0);
	assert_int_equal(stored.n_servers, 2);
	for (size_t i = 0; i < stored.n_servers; i++)
		assert_string_equal(stored.servers[i].address, c->nodes[i].address);
}

int
main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
	const struct CMUnitTest tests[] = {
	    CASE(the_first_term_cannot_be_stored),
	    CASE(a_write_to_removed_files_is_not_acknowledged),
	    CASE(a_snapshot_cannot_be_stored),
	    CASE(a_snapshot_cannot_be_read),
	    CASE(a_start_that_cannot_load_its_snapshot_keeps_the_files),
	    CASE(a_missed_commit_does_not_block_the_next_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
