/*
 * Nodes on a network in memory: what the real one does rarely. Every allocation fails once; sends are put off and
 * break; peers come and go by the thousand.
 */
#include "fabric_fixture.h"

#include "alloc_fault.h"
#include "fab_fake_endpoint.h"
#include "fabric/node_private.h"

#define OPCODE 1

static void
serve(struct fab_request *req, const void *data, size_t len, void *arg)
{
	(void)fab_request_reply(req, 7, data, len); /* without memory: see test_allocations() */
}

static int
open_fake(struct loop *l, struct fab_node **ret)
{
	const struct fab_opts opts = {
	    .provider = "ofi+tcp", .address = "127.0.0.1", .group = "one"};

	return fab_node_open(l, &opts, ret, NULL);
}

/* From nothing to an answer and back. Returns 0, or what went wrong. */
static int
whole_life(struct loop *l)
{
	struct fab_node *a = NULL, *b = NULL;
	struct answer    r   = {0};
	int              err = open_fake(l, &a);

	if (err == 0)
		err = open_fake(l, &b);
	if (err == 0)
		err = fab_node_serve(b, OPCODE, FAB_SERVE_ANY_VERSION, serve, NULL);
	if (err == 0)
		err = fab_call(a, fab_node_uri(b), OPCODE, "abc", 3, 50, answered, &r);
	while (err == 0 && r.n == 0)
		loop_run_once(l, true);
	if (err == 0)
		err = r.err;
	if (r.n > 1)
		err = -EALREADY;
	fab_node_close(a);
	fab_node_close(b);
	for (unsigned i = 0; i < 4; i++) /* closing handles give their memory back */
		loop_run_once(l, false);
	return err;
}

/* Whatever fails, the call ends once or never begins, and nothing stays behind. */
static void
test_allocations(void **state)
{
	struct loop *l;
	long         n = 0;
	int          r;

	if (!alloc_fault_works())
		skip();
	assert_int_equal(loop_new(&l), 0);
	assert_int_equal(whole_life(l),
			 0); /* libuv has its tables now, and ends the process without them */
	do {
		alloc_fault_begin(++n);
		r = whole_life(l);
		if (alloc_fault_end() != 0)
			fail_msg("allocation %ld: %ld not given back", n, alloc_fault_live);
		assert_int_not_equal(r, -EALREADY);
	} while (alloc_fault_happened());
	assert_int_equal(r, 0);
	loop_free(l);
	print_message("# %ld allocations\n", n - 1);
}

static int
set_up(void **state)
{
	struct pair *x = calloc(1, sizeof(*x));

	assert_int_equal(loop_new(&x->l), 0);
	assert_int_equal(open_fake(x->l, &x->a), 0);
	assert_int_equal(open_fake(x->l, &x->b), 0);
	assert_int_equal(fab_node_serve(x->b, OPCODE, FAB_SERVE_ANY_VERSION, serve, NULL), 0);
	*state = x;
	return 0;
}

static void
test_sends_put_off_and_broken(void **state)
{
	struct pair *x = *state;

	for (unsigned i = 0; i < 12; i++) {
		struct answer r = {0};

		fab_fake_refuse = i % 4 * 2;
		fab_fake_fail   = i / 4;
		assert_int_equal(
		    fab_call(x->a, fab_node_uri(x->b), OPCODE, "x", 1, GIVE_UP_MS, answered, &r),
		    0);
		turn_until(x->l, r.n > 0);
		assert_int_equal(r.err, 0);
	}
}

/* A call that is over leaves nothing that is still sent. */
static void
test_unreachable(void **state)
{
	struct pair  *x = *state;
	struct answer r = {0};

	fab_fake_refuse = UINT32_MAX;
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), OPCODE, "x", 1, 20, answered, &r), 0);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, -EHOSTUNREACH);
	turn_until(x->l, TAILQ_EMPTY(&x->a->waiting));
	fab_fake_refuse = 0;
}

static void
test_limit_of_calls(void **state)
{
	struct pair  *x = *state;
	struct answer r = {0};

	for (unsigned i = 0; i < FAB_CALLS_MAX; i++)
		assert_int_equal(
		    fab_call(x->a, fab_node_uri(x->b), OPCODE, "x", 1, GIVE_UP_MS, answered, &r),
		    0);
	assert_int_equal(
	    fab_call(x->a, fab_node_uri(x->b), OPCODE, "x", 1, GIVE_UP_MS, answered, &r), -EBUSY);
	turn_until(x->l, r.n == FAB_CALLS_MAX);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_allocations),
	    cmocka_unit_test_setup_teardown(test_sends_put_off_and_broken, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_unreachable, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_limit_of_calls, set_up, close_pair),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
