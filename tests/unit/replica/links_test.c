#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "copy_dir.h"
#include "rep_cluster.h"
#include "replica/node_private.h"

static void
three_replicas_agree(void **state)
{
	struct cluster *c = *state;
	struct rep_info info;

	add_others(c);
	apply_n(c, &c->nodes[0], 20);
	run_until(c->l, c->nodes[1].c.n == 20 && c->nodes[2].c.n == 20);
	assert_int_equal(c->nodes[1].c.hash, c->nodes[0].c.hash);
	assert_int_equal(c->nodes[2].c.hash, c->nodes[0].c.hash);
	assert_string_equal(rep_node_leader(c->nodes[2].n), c->nodes[0].address);
	rep_node_info(c->nodes[1].n, &info);
	assert_int_equal(info.n_servers, 3);
	assert_int_equal(rep_node_apply(c->nodes[1].n, "x", 1, rep_test_on_answer, &c->nodes[1]),
			 -EAGAIN);
}

/* In the place of the C library's. */
static unsigned drawn;

ssize_t
getrandom(void *buf, size_t len, unsigned flags)
{
	drawn++;
	return syscall(SYS_getrandom, buf, len, flags);
}

/* Two that draw the same election timeouts take each other's votes for ever; clocks are no seed. */
static void
replicas_draw_their_own_election_timeouts(void **state)
{
	struct cluster *c = *state;
	unsigned        random[N_NODES];

	for (size_t i = 1; i < N_NODES; i++) {
		unsigned before = drawn;

		close_one(c, i);
		assert_int_equal(rep_test_open(&c->nodes[i], NULL), 0);
		assert_true(drawn > before);
		random[i] = c->nodes[i].n->raft.random;
	}
	assert_int_not_equal(random[1], random[2]);
}

static void
late_replica_gets_a_snapshot(void **state)
{
	struct cluster *c = *state;

	apply_n(c, &c->nodes[0], 300);
	add_others(c);
	run_until(c->l, c->nodes[1].c.n == 300 && c->nodes[2].c.n == 300);
	assert_int_equal(c->nodes[2].c.hash, c->nodes[0].c.hash);
}

/* What stands for the disk and the network: the newest snapshot is of entry 9 and term 4. */
static struct raft_install_snapshot sent;

static int
get_newest(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct raft_snapshot newest = {.index = 9, .term = 4};

	cb(req, &newest, 0);
	return 0;
}

static int
note_sent(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
	  raft_io_send_cb cb)
{
	sent = m->install_snapshot;
	return 0;
}

/* As libraft does, which had asked for the snapshot of entry 7 and term 2. */
static void
send_loaded(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot, int status)
{
	struct raft_io     *io = req->data;
	struct raft_message m  = {.type = RAFT_INSTALL_SNAPSHOT, .server_id = 2};

	m.install_snapshot =
	    (struct raft_install_snapshot){.last_index = snapshot->index, .last_term = 2};
	assert_int_equal(io->send(io, NULL, &m, NULL), 0);
}

static void
a_snapshot_is_sent_with_its_own_term(void **state)
{
	struct rep_node n = {.rio.io = {.snapshot_get = get_newest, .send = note_sent}};
	struct raft_io_snapshot_get req = {.data = &n.rio.io};

	rep_snapshots_attach(&n.rio);
	assert_int_equal(raft_configuration_add(&n.raft.configuration, 2, "b", RAFT_VOTER), 0);
	assert_int_equal(n.rio.io.snapshot_get(&n.rio.io, &req, send_loaded), 0);
	raft_configuration_close(&n.raft.configuration);
	assert_int_equal(sent.last_index, 9);
	assert_int_equal(sent.last_term, 4);
}

static void
leader_closes_and_another_takes_over(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *leader;
	struct fault          f = FAULT_INIT;

	add_others(c);
	apply_n(c, &c->nodes[0], 10);
	close_one(c, 0);
	run_until(c->l, (leader = leader_but(c, 0)) != NULL);
	assert_int_equal(leader->c.n, 10); /* it has applied everything when it says it leads */
	apply_n(c, leader, 10);
	assert_int_equal(rep_test_open(&c->nodes[0], &f), 0);
	run_until(c->l, c->nodes[0].c.n == 20);
	assert_int_equal(c->nodes[0].c.hash, leader->c.hash);
}

static void
a_leader_that_failed_leaves_the_group(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0], *leader;
	struct rep_info       info;
	struct fault          f = FAULT_INIT;

	add_others(c);
	x->c.refuses = true;
	assert_int_equal(rep_node_apply(x->n, "command", 7, rep_test_on_answer, x), 0);
	run_until(c->l, x->fatal && (leader = leader_but(c, 0)) != NULL);
	assert_false(x->leader);
	apply_n(c, leader, 1);
	rep_node_info(x->n, &info);
	assert_int_equal(info.n_servers, 3);
	assert_int_equal(rep_node_remove(x->n, rep_id("x"), NULL, NULL), -ESHUTDOWN);
	close_one(c, 0);
	assert_int_equal(rep_test_open(x, &f), 0);
	run_until(c->l, x->c.n == 2);
	assert_int_equal(x->c.hash, leader->c.hash);
}

static void
without_quorum_the_leader_steps_down(void **state)
{
	struct cluster *c = *state;

	add_others(c);
	close_one(c, 1);
	close_one(c, 2);
	/* It may notice before or after it took the command: never is it acknowledged. */
	if (rep_node_apply(c->nodes[0].n, "lost", 4, rep_test_on_answer, &c->nodes[0]) == 0) {
		unsigned before = c->nodes[0].ok;

		run_until(c->l, !c->nodes[0].leader);
		assert_int_equal(c->nodes[0].ok, before);
	}
	run_until(c->l, !c->nodes[0].leader);
	assert_false(rep_node_is_leader(c->nodes[0].n));
}

/* As when certificates are reloaded: links close, and so do the handshakes that have begun. */
static void
a_failed_dial_causes_no_election(void **state)
{
	struct cluster *c = *state;
	raft_term       term;

	add_others(c);
	apply_n(c, &c->nodes[0], 1);
	term = c->nodes[0].n->raft.current_term;
	cut_off(c, 0);
	c->cut[0]   = false;
	c->refusals = 4;
	apply_n(c, &c->nodes[0], 3);
	run_until(c->l, c->refusals == 0 && c->nodes[1].c.n == 4 && c->nodes[2].c.n == 4);
	assert_int_equal(c->nodes[0].n->raft.current_term, term);
}

static void
strangers_are_not_let_in(void **state)
{
	struct cluster *c = *state;
	int             fds[2];

	add_others(c);
	if (c->nodes[0].host != NULL) {
		assert_int_equal(
		    rep_node_receive(c->nodes[0].n, rep_id("stranger"), "stranger", "", 0),
		    -EACCES);
		return;
	}
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
	assert_int_equal(
	    rep_node_accept_take(c->nodes[0].n, rep_id("stranger"), "stranger", fds[1]), -EACCES);
	assert_int_equal(fcntl(fds[1], F_GETFD), -1); /* taken, so closed */
	(void)close(fds[0]);
}

static void
removed_replica_is_out(void **state)
{
	struct cluster *c = *state;
	struct rep_info info;

	add_others(c);
	assert_int_equal(
	    rep_node_remove(c->nodes[0].n, rep_id("stranger"), rep_test_on_answer, &c->nodes[0]),
	    -ENOENT);
	take_out(c, &c->nodes[0], 2);
	rep_node_info(c->nodes[0].n, &info);
	assert_int_equal(info.n_servers, 2);
}

/* It would need the vote of a replica that is not there, and could not be replaced either. */
static void
a_group_is_not_made_too_small(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];

	add_others(c);
	close_one(c, 2);
	run_until(c->l, !rep_answers(x->n, rep_id(c->nodes[2].address)));
	assert_int_equal(rep_node_remove(x->n, rep_id(c->nodes[1].address), NULL, NULL),
			 -EHOSTUNREACH);
	take_out(c, x, 2);
}

/* A leader that has just taken out its successor, and nobody heard of it. */
static void
a_replica_with_an_older_group_lets_the_leader_in(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0], *leader = &c->nodes[1];

	add_others(c);
	run_until(c->l, rep_answers(x->n, rep_id(c->nodes[2].address)));
	cut_off(c, 0);
	assert_int_equal(rep_node_remove(x->n, rep_id(c->nodes[1].address), rep_test_on_answer, x),
			 0);
	/* the other one is made to give way when it was elected */
	run_until(c->l,
		  leader->leader || (c->nodes[2].leader && rep_node_resign(c->nodes[2].n, 0) > 0));
	c->cut[0] = false;
	apply_n(c, leader, 3);
	run_until(c->l, x->c.n == leader->c.n);
	assert_int_equal(x->c.hash, leader->c.hash);
}

static void
a_leader_gives_leadership_away(void **state)
{
	struct cluster *c = *state;

	assert_int_equal(rep_node_resign(c->nodes[0].n, 0), -ENOENT);
	add_others(c);
	assert_int_equal(rep_node_resign(c->nodes[1].n, 0), -EAGAIN);
	assert_int_equal(rep_node_resign(c->nodes[0].n, rep_id("stranger")), -ENOENT);
	assert_int_equal(rep_node_resign(c->nodes[0].n, rep_id(c->nodes[2].address)), 0);
	assert_int_equal(c->nodes[0].n->raft.leader_state.transferee, rep_id(c->nodes[2].address));
	assert_int_equal(rep_node_resign(c->nodes[0].n, 0), -EBUSY);
	run_until(c->l, leader_but(c, 0) != NULL && !c->nodes[0].leader);
	apply_n(c, leader_but(c, 0), 1);
}

/* Also one that gets changes of the group together with other entries: its leader has never heard of the log it lost. */
static void
all_know_which_group_is_committed(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[2];
	struct fault          f = FAULT_INIT;

	add_others(c);
	close_one(c, 2);
	assert_int_equal(fs_remove_tree(x->dir), 0);
	/* it may want to give leadership to the one that is closed */
	run_until(c->l, c->nodes[1].leader || rep_node_resign(c->nodes[0].n, 0) > 0);
	apply_n(c, &c->nodes[1], 3);
	assert_int_equal(rep_test_open(x, &f), 0);
	run_until(c->l, x->c.n == 3);
	assert_int_equal(x->n->raft.configuration_uncommitted_index, 0);
	assert_int_equal(x->n->raft.configuration_committed_index,
			 c->nodes[1].n->raft.configuration_committed_index);
}

/* As it is while libraft goes through several changes that were committed at once. */
static void
no_snapshot_with_an_older_group(void **state)
{
	struct cluster     *c = *state;
	struct rep_node    *n = c->nodes[0].n;
	struct raft_buffer *bufs;
	unsigned            n_bufs;

	apply_n(c, &c->nodes[0], 1);
	n->raft.configuration_uncommitted_index = raft_last_applied(&n->raft);
	assert_int_equal(n->fsm.snapshot(&n->fsm, &bufs, &n_bufs), RAFT_BUSY);
	n->raft.configuration_uncommitted_index = 0;
}

/* It may have voted in this term before it lost all it had. */
static void
a_replica_without_log_votes_from_the_next_term_on(void **state)
{
	struct cluster *c = *state;
	struct fault    f = FAULT_INIT;

	add_others(c);
	assert_int_equal(c->nodes[2].n->raft.voted_for, rep_id(c->nodes[2].address));
	close_one(c, 2);
	assert_int_equal(rep_test_open(&c->nodes[2], &f), 0);
	assert_int_equal(c->nodes[2].n->raft.voted_for, rep_id(c->nodes[2].address));
	assert_true(c->nodes[2].n->raft.pre_vote); /* who comes back takes the lead from nobody */
}

/* As a leader leaves things that ends while it makes a replica a voter. */
static void
a_replica_votes_that_has_not_heard_it_may(void **state)
{
	struct cluster *c = *state;
	struct raft    *r;

	add_others(c);
	apply_n(c, &c->nodes[0], 3);
	run_until(c->l, c->nodes[1].c.n == 3 && c->nodes[2].c.n == 3);
	r = &c->nodes[1].n->raft;
	for (unsigned i = 0; i < r->configuration.n; i++) {
		if (r->configuration.servers[i].id == r->id)
			r->configuration.servers[i].role = RAFT_SPARE;
	}
	close_one(c, 0);
	run_until(c->l, c->nodes[2].leader);
	apply_n(c, &c->nodes[2], 1);
}

/* Replica 2 comes back without what it had acknowledged: taken out and added again, it gets all. */
static void
let_it_catch_up(struct cluster *c)
{
	struct rep_test_node *x  = &c->nodes[0];
	uint64_t              id = rep_id(c->nodes[2].address);
	struct fault          f  = FAULT_INIT;
	unsigned              before;

	x->lost = 0;
	assert_int_equal(rep_test_open(&c->nodes[2], &f), 0);
	run_until(c->l, x->lost != 0);
	assert_int_equal(x->lost, id);
	take_out(c, x, 2);
	before = x->answered;
	assert_int_equal(rep_node_add_voter(x->n, id, c->nodes[2].address, rep_test_on_answer, x),
			 0);
	run_until(c->l, x->answered == before + 1);
	assert_int_equal(x->last_err, 0);
	run_until(c->l, c->nodes[2].c.n == x->c.n);
	assert_int_equal(c->nodes[2].c.hash, x->c.hash);
	assert_true(x->leader);
}

static void
a_replica_comes_back_with_an_empty_directory(void **state)
{
	struct cluster *c = *state;

	add_others(c);
	apply_n(c, &c->nodes[0], 20);
	run_until(c->l, c->nodes[2].c.n == 20);
	close_one(c, 2);
	assert_int_equal(fs_remove_tree(c->nodes[2].dir), 0);
	let_it_catch_up(c);
}

/* All it knows is the term of a leader that could not add it yet. */
static void
a_replica_that_got_nothing_yet_starts_again(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[2];
	struct fault          f = FAULT_INIT;

	add_others(c);
	close_one(c, 2);
	assert_int_equal(fs_remove_tree(x->dir), 0);
	assert_int_equal(rep_test_open(x, &f), 0);
	run_until(c->l, c->nodes[0].lost != 0);
	assert_true(x->n->raft.current_term > 0);
	close_one(c, 2);
	if (rep_test_open(x, &f) < 0)
		fail_msg("%s", f.description);
}

/* Whether the leader x has heard that replica i stored all there is. */
static bool
has_heard(const struct cluster *c, const struct rep_test_node *x, size_t i)
{
	for (size_t k = 0; k < ARRAY_SIZE(x->n->acked); k++)
		if (x->n->acked[k].id == rep_id(c->nodes[i].address))
			return x->n->acked[k].index == raft_last_index(&x->n->raft);
	return false;
}

static void
a_replica_comes_back_with_an_older_directory(void **state)
{
	struct cluster *c = *state;
	char            copy[128];

	(void)snprintf(copy, sizeof(copy), "%s/copy", c->tmp);
	add_others(c);
	apply_n(c, &c->nodes[0], 5);
	run_until(c->l, c->nodes[2].c.n == 5);
	close_one(c, 2);
	copy_dir(c->nodes[2].dir, copy);
	assert_int_equal(rep_test_open(&c->nodes[2], NULL), 0);
	apply_n(c, &c->nodes[0], 20);
	run_until(c->l, c->nodes[2].c.n == 25 && has_heard(c, &c->nodes[0], 2));
	close_one(c, 2);
	assert_int_equal(fs_remove_tree(c->nodes[2].dir), 0);
	assert_int_equal(rename(copy, c->nodes[2].dir), 0);
	let_it_catch_up(c);
}

static void
leadership_is_confirmed_by_a_majority(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0];

	assert_true(rep_node_is_confirmed(x->n)); /* alone */
	add_others(c);
	assert_false(rep_node_is_confirmed(c->nodes[1].n));
	do { /* it holds for half a second, which may be over before this process runs again */
		unsigned before = x->answered;

		assert_int_equal(rep_node_barrier(x->n, rep_test_on_answer, x), 0);
		run_until(c->l, x->answered == before + 1);
		assert_int_equal(x->last_err, 0);
	} while (!rep_node_is_confirmed(x->n));
	close_one(c, 1);
	close_one(c, 2);
	run_until(c->l, !rep_node_is_confirmed(x->n));
}

int
main(void)
{
#define CASE(fn)                                                                                   \
	cmocka_unit_test_setup_teardown(fn, setup, teardown),                                      \
	{                                                                                          \
#fn " (on a host)", fn, setup_on_host, teardown, NULL                              \
	}
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_snapshot_is_sent_with_its_own_term),
	    CASE(three_replicas_agree),
	    CASE(replicas_draw_their_own_election_timeouts),
	    CASE(late_replica_gets_a_snapshot),
	    CASE(leader_closes_and_another_takes_over),
	    CASE(a_leader_that_failed_leaves_the_group),
	    CASE(without_quorum_the_leader_steps_down),
	    cmocka_unit_test_setup_teardown(a_failed_dial_causes_no_election, setup, teardown),
	    CASE(strangers_are_not_let_in),
	    CASE(removed_replica_is_out),
	    CASE(a_group_is_not_made_too_small),
	    CASE(a_replica_with_an_older_group_lets_the_leader_in),
	    CASE(a_leader_gives_leadership_away),
	    CASE(all_know_which_group_is_committed),
	    CASE(no_snapshot_with_an_older_group),
	    CASE(a_replica_without_log_votes_from_the_next_term_on),
	    CASE(a_replica_votes_that_has_not_heard_it_may),
	    CASE(leadership_is_confirmed_by_a_majority),
	    CASE(a_replica_comes_back_with_an_empty_directory),
	    CASE(a_replica_that_got_nothing_yet_starts_again),
	    CASE(a_replica_comes_back_with_an_older_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
