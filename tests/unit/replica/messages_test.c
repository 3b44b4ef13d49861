/* Messages that libraft would mishandle, on replicas with its own files and on a host. */
#include "rep_rollback.h"

#include "replica/node_private.h"

static struct raft_io inner;
static unsigned       snapshots_read, vote_requests, vote_results;

static struct {
	struct raft_io_snapshot_put *req;
	const struct raft_snapshot  *snapshot;
	raft_io_snapshot_put_cb      cb;
	unsigned                     trailing;
} held;

static int
hold_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
	 const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	held.req      = req;
	held.snapshot = snapshot;
	held.cb       = cb;
	held.trailing = trailing;
	return 0;
}

static int
count_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	snapshots_read++;
	return inner.snapshot_get(io, req, cb);
}

static void
a_snapshot_arrives_while_the_own_one_is_stored(void **state)
{
	struct cluster       *c = *state;
	struct rep_test_node *x = &c->nodes[0], *slow = &c->nodes[1];
	struct raft_io       *io = &slow->n->rio.io;

	add_others(c);
	inner                     = *io;
	held.req                  = NULL;
	snapshots_read            = 0;
	io->snapshot_put          = hold_put;
	x->n->rio.io.snapshot_get = count_get;
	apply_n(c, x, 70);
	run_until(c->l, held.req != NULL);
	cut_off(c, 1);
	run_until(c->l, !rep_answers(x->n, rep_id(slow->address)));
	apply_n(c, x, 150);
	c->cut[1] = false;
	/* The leader reads it again only after the first has arrived. */
	run_until(c->l, snapshots_read >= 3 || slow->n->raft.snapshot.installing);
	io->snapshot_put = inner.snapshot_put;
	assert_int_equal(io->snapshot_put(io, held.trailing, held.req, held.snapshot, held.cb), 0);
	run_until(c->l, slow->c.n == 220);
	assert_int_equal(slow->c.hash, x->c.hash);
}

static int
count_votes(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
	    raft_io_send_cb cb)
{
	vote_requests += m->type == RAFT_REQUEST_VOTE;
	vote_results += m->type == RAFT_REQUEST_VOTE_RESULT;
	return inner.send(io, req, m, cb);
}

/* Replica 1 restarts with an election timeout that outlasts the test. */
static void
restart_follower(struct cluster *c)
{
	struct rep_test_node *x = &c->nodes[1];
	struct rep_opts       o = rep_test_options(x);

	close_one(c, 1);
	o.election_ms = 3600 * 1000;
	x->closed     = false;
	assert_int_equal(rep_node_open(c->l, &o, &x->n, NULL), 0);
	inner                      = x->n->rio.io;
	x->n->rio.io.send          = count_votes;
	c->nodes[2].n->rio.io.send = count_votes;
	vote_requests = vote_results = 0;
}

static void
a_restarted_follower_honours_the_lease(void **state)
{
	struct cluster *c = *state;

	(void)back_up_followers(c);
	lead_with_first(c);
	cut_off(c, 0);
	restart_follower(c);
	run_until(c->l, vote_requests >= 8 || c->nodes[2].leader);
	assert_int_equal(vote_results, 0);
}

static void
a_restarted_follower_votes_in_a_transfer(void **state)
{
	struct cluster *c = *state;

	add_others(c);
	restart_follower(c);
	run_until(c->l, rep_node_age_ms(c->nodes[1].n) != UINT64_MAX);
	assert_int_equal(rep_node_resign(c->nodes[0].n, rep_id(c->nodes[2].address)), 0);
	run_until(c->l, vote_results > 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(a_snapshot_arrives_while_the_own_one_is_stored, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_snapshot_arrives_while_the_own_one_is_stored,
					    setup_on_host, teardown),
	    cmocka_unit_test_setup_teardown(a_restarted_follower_honours_the_lease, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_restarted_follower_votes_in_a_transfer, setup,
					    teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
