/* Two replicas are put back from old copies and elect a leader that lacks committed entries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rep_rollback.h"
#include "replica/node_private.h"

/* Commits n commands on replica 0 and closes it. */
static struct rep_info
commit_and_close(struct cluster *c, unsigned n)
{
	struct rep_info info;

	lead_with_first(c);
	apply_n(c, &c->nodes[0], n);
	run_until(c->l, c->nodes[0].n->raft.last_stored == info_of(&c->nodes[0]).last_index);
	close_one(c, 0);
	assert_int_equal(rep_dir_info(c->nodes[0].dir, &info, NULL), 0);
	return info;
}

static int
count_command(void *arg, uint64_t index, const void *cmd, size_t len)
{
	struct rep_test_node *x = arg;

	x->ok += index >= x->lost_first && index <= x->lost_last;
	return 0;
}

/* Replica 0 stops with its log intact. Returns how many commands it reports as lost. */
static unsigned
expect_divergence(struct cluster *c, const struct rep_info *before)
{
	struct rep_test_node *x = &c->nodes[0];
	struct rep_info       after;

	run_until(c->l, x->diverged);
	assert_false(x->fatal);
	assert_int_equal(x->lost_last, before->last_index);
	x->ok = 0;
	assert_int_equal(rep_dir_commands(x->dir, count_command, x), 0);
	close_one(c, 0);
	x->diverged = false;
	assert_int_equal(rep_dir_info(x->dir, &after, NULL), 0);
	assert_int_equal(after.last_index, before->last_index);
	return x->ok;
}

static void
a_killed_replica_keeps_what_it_acknowledged(void **state)
{
	struct cluster       *c      = *state;
	struct rep_test_node *x      = &c->nodes[0];
	uint64_t              common = back_up_followers(c);
	struct rep_info       before;

	lead_with_first(c);
	apply_n(c, x, 3);
	before = info_of(x);
	run_until(c->l, x->n->raft.last_stored == before.last_index);
	copy_dir(x->dir, copy_of(c, 0)); /* what kill -9 leaves */
	close_one(c, 0);
	copy_dir(copy_of(c, 0), x->dir);
	(void)pass_term(c, roll_back_followers(c), before.term);
	open_one(c, 0);
	assert_int_equal(expect_divergence(c, &before), 3);
	assert_in_range(x->lost_first, common + 1, before.last_index - 2);
}

static void
a_running_replica_stops_instead_of_aborting(void **state)
{
	struct cluster *c = *state;
	struct rep_info before;

	(void)back_up_followers(c);
	lead_with_first(c);
	apply_n(c, &c->nodes[0], 3);
	before = info_of(&c->nodes[0]);
	run_until(c->l, c->nodes[0].n->raft.last_stored == before.last_index);
	cut_off(c, 0);
	(void)pass_term(c, roll_back_followers(c), before.term);
	c->cut[0] = false;
	assert_int_equal(expect_divergence(c, &before), 3);
}

static void
the_first_lost_entry_is_found_behind_later_terms(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x;
	struct rep_info       before;

	(void)back_up_followers(c);
	before = commit_and_close(c, 10);
	x      = pass_term(c, roll_back_followers(c), before.term);
	apply_n(c, x, 5);
	(void)pass_term(c, x, info_of(x).term);
	open_one(c, 0);
	assert_int_equal(expect_divergence(c, &before), 10);
}

static void
entries_in_the_own_snapshot_are_kept(void **state)
{
	struct cluster *c = *state;
	struct rep_info before;

	(void)back_up_followers(c);
	before = commit_and_close(c, 100);
	assert_true(before.snapshot_index > 0);
	(void)pass_term(c, roll_back_followers(c), before.term);
	open_one(c, 0);
	assert_int_equal(expect_divergence(c, &before), 100);
}

static void
a_snapshot_does_not_replace_committed_entries(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x;
	struct rep_info       before;

	(void)back_up_followers(c);
	before = commit_and_close(c, 48);
	x      = pass_term(c, roll_back_followers(c), before.term);
	apply_n(c, x, 70);
	run_until(c->l, info_of(x).snapshot_index > 0);
	open_one(c, 0);
	assert_in_range(expect_divergence(c, &before), 1, 48);
}

static void
two_leaders_of_one_term_are_told_apart_by_content(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x;
	struct rep_info       before;

	(void)back_up_followers(c);
	for (size_t i = 0; i < N_NODES; i++)
		close_one(c, i);
	for (size_t i = 0; i < N_NODES; i++)
		open_one(c, i);
	cut_off(c, 2);
	run_until(c->l, (x = leader_but(c, 2)) != NULL);
	apply_n(c, x, 1);
	before = info_of(x);
	run_until(c->l, info_of(&c->nodes[0]).last_applied == before.last_index);
	close_one(c, 0);
	c->cut[2] = false;
	x         = roll_back_followers(c); /* in the same term, unless a vote was split */
	x         = pass_term(c, x, before.term - 1);
	assert_int_equal(rep_node_apply(x->n, "another", 7, NULL, NULL), 0);
	open_one(c, 0);
	assert_int_equal(expect_divergence(c, &before), 1);
}

/* The leader's last entry of that term has the index of replica 0's last. */
static void
a_later_leader_hides_a_term_that_was_used_twice(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x;
	struct rep_info       before;

	(void)back_up_followers(c);
	for (size_t i = 0; i < N_NODES; i++)
		close_one(c, i);
	for (size_t i = 0; i < N_NODES; i++)
		open_one(c, i);
	run_until(c->l, leader_but(c, N_NODES) != NULL);
	before = commit_and_close(c, 3);
	x      = pass_term(c, roll_back_followers(c), before.term - 1);
	while (info_of(x).last_index < before.last_index)
		assert_int_equal(rep_node_apply(x->n, "another", 7, NULL, NULL), 0);
	run_until(c->l, info_of(x).last_applied >= before.last_index);
	(void)pass_term(c, x, info_of(x).term);
	open_one(c, 0);
	assert_int_equal(expect_divergence(c, &before), 3);
}

static void
a_running_replica_gets_committed_entries_again(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0], *next;

	add_others(c);
	apply_n(c, x, 50);
	cut_off(c, 0);
	run_until(c->l, (next = leader_but(c, 0)) != NULL);
	apply_n(c, next, 2);
	c->cut[0] = false;
	run_until(c->l, x->c.n == 52 || x->n->raft.commit_index < x->n->raft.last_applied);
	assert_int_equal(x->c.hash, next->c.hash);
}

static void
uncommitted_entries_are_replaced(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0], *next;

	add_others(c);
	apply_n(c, x, 2);
	cut_off(c, 0);
	assert_int_equal(rep_node_apply(x->n, "lost", 4, NULL, NULL), 0);
	run_until(c->l, (next = leader_but(c, 0)) != NULL);
	apply_n(c, next, 2);
	close_one(c, 0);
	open_one(c, 0);
	c->cut[0] = false;
	run_until(c->l, x->c.n == 4);
	assert_int_equal(x->c.hash, next->c.hash);
}

static void
a_damaged_or_foreign_hint_is_ignored(void **state)
{
	struct cluster        *c    = *state;
	struct rep_test_node  *x    = &c->nodes[1];
	_cleanup_(freep) char *hint = NULL;
	char                   path[128];
	size_t                 len;

	(void)back_up_followers(c);
	(void)commit_and_close(c, 5);
	(void)snprintf(path, sizeof(path), "%s/metadata.commit", c->nodes[0].dir);
	assert_int_equal(fs_read_file(path, KIB, &hint, &len), 0);
	for (size_t i = 1; i < N_NODES; i++) {
		(void)snprintf(path, sizeof(path), "%s/metadata.commit", copy_of(c, i));
		assert_int_equal(fs_write_atomic(path, hint, len, REP_FILE_MODE), 0);
		hint[9] ^= 1;
	}
	apply_n(c, roll_back_followers(c), 10);
	run_until(c->l, x->c.n == 10 && c->nodes[2].c.n == 10);
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
	    TEST(a_killed_replica_keeps_what_it_acknowledged),
	    TEST(a_running_replica_stops_instead_of_aborting),
	    TEST(the_first_lost_entry_is_found_behind_later_terms),
	    TEST(entries_in_the_own_snapshot_are_kept),
	    TEST(a_snapshot_does_not_replace_committed_entries),
	    TEST(two_leaders_of_one_term_are_told_apart_by_content),
	    TEST(a_later_leader_hides_a_term_that_was_used_twice),
	    TEST(a_running_replica_gets_committed_entries_again),
	    TEST(uncommitted_entries_are_replaced),
	    TEST(a_damaged_or_foreign_hint_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
