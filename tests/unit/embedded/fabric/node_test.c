/* Nodes call each other over loopback. */
#include "fabric/node_private.h"

#include "fabric_fixture.h"

#define OPCODE 0x0123

static int
set_up(void **state)
{
	struct pair *x = calloc(1, sizeof(*x));

	assert_int_equal(loop_new(&x->l), 0);
	x->a   = open_node(x->l, "one", 0);
	x->b   = open_node(x->l, "one", 0);
	*state = x;
	return fab_node_serve(x->b, OPCODE, FAB_SERVE_ANY_VERSION, serve_echo, &x->served);
}

static void
test_call_and_answer(void **state)
{
	struct pair  *x = *state;
	struct answer r = {0};

	assert_int_equal(
	    fab_call(x->a, fab_node_uri(x->b), OPCODE, "hello", 5, GIVE_UP_MS, answered, &r), 0);
	assert_int_equal(r.n, 0);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, 0);
	assert_int_equal(r.status, 7);
	assert_int_equal(r.len, 5);
	assert_memory_equal(r.data, "hello", 5);
	assert_int_equal(x->served, 1);
}

static void
test_call_to_itself(void **state)
{
	struct pair  *x = *state;
	struct answer r = {0};

	assert_int_equal(
	    fab_call(x->b, fab_node_uri(x->b), OPCODE, "self", 4, GIVE_UP_MS, answered, &r), 0);
	assert_int_equal(r.n, 0);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, 0);
	assert_memory_equal(r.data, "self", 4);
}

struct large {
	const char *data;
	size_t      len;
	unsigned    n, equal;
};

static void
large_answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct large *x = arg;

	x->n++;
	x->equal += err == 0 && len == x->len && memcmp(data, x->data, len) == 0;
}

/* Sizes around the limits of protocols inside of the provider. */
static void
test_sizes(void **state)
{
	static const size_t sizes[] = {0,     1,      1900,   2048,    4096,
				       65536, 131072, 200000, 1048576, FAB_MAX_MESSAGE};
	struct pair        *x       = *state;
	char               *data    = malloc(FAB_MAX_MESSAGE);

	for (size_t i = 0; i < FAB_MAX_MESSAGE; i++)
		data[i] = (char)(i * 7 + i / 251);
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct large r = {.data = data, .len = sizes[i]};

		for (unsigned j = 0; j < 3; j++)
			assert_int_equal(fab_call(x->a, fab_node_uri(x->b), OPCODE, data, sizes[i],
						  GIVE_UP_MS, large_answered, &r),
					 0);
		turn_until(x->l, r.n == 3);
		assert_int_equal(r.equal, 3);
	}
	free(data);
}

static void
test_many_at_once(void **state)
{
	struct pair  *x = *state;
	struct answer r = {0}, back = {0};

	assert_int_equal(
	    fab_node_serve(x->a, OPCODE, FAB_SERVE_ANY_VERSION, serve_echo, &x->served), 0);
	for (unsigned i = 0; i < 1000; i++) {
		assert_int_equal(fab_call(x->a, fab_node_uri(x->b), OPCODE, &i, sizeof(i),
					  GIVE_UP_MS, answered, &r),
				 0);
		assert_int_equal(fab_call(x->b, fab_node_uri(x->a), OPCODE, &i, sizeof(i),
					  GIVE_UP_MS, answered, &back),
				 0);
	}
	turn_until(x->l, r.n == 1000 && back.n == 1000);
	assert_int_equal(r.err, 0);
	assert_int_equal(x->served, 2000);
}

static void
test_bad_arguments(void **state)
{
	static const char *const uris[] = {"",
					   "ofi+tcp://",
					   "ofi+tcp://127.0.0.1",
					   "ofi+tcp://127.0.0.1:",
					   "ofi+tcp://127.0.0.1:0",
					   "ofi+tcp://127.0.0.1:65536",
					   "ofi+tcp://127.0.0.1:12x",
					   "ofi+tcp://host:1",
					   "ofi+tcp;ofi_rxm://127.0.0.1:1",
					   "ofi+verbs://127.0.0.1:1",
					   "127.0.0.1:1"};
	struct pair             *x      = *state;

	for (size_t i = 0; i < ARRAY_SIZE(uris); i++)
		assert_int_equal(
		    fab_call(x->a, uris[i], OPCODE, NULL, 0, GIVE_UP_MS, answered, NULL), -EINVAL);
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), OPCODE, "", FAB_MAX_MESSAGE + 1,
				  GIVE_UP_MS, answered, NULL),
			 -EMSGSIZE);
	assert_int_equal(fab_node_serve(x->b, OPCODE, 0, serve_echo, NULL), -EEXIST);
}

/* ---- refusals ---- */

static int
error_of(struct pair *x, struct fab_node *from, uint16_t opcode)
{
	struct answer r = {0};

	assert_int_equal(
	    fab_call(from, fab_node_uri(x->b), opcode, "x", 1, GIVE_UP_MS, answered, &r), 0);
	turn_until(x->l, r.n > 0);
	return r.err;
}

static void
test_refusals(void **state)
{
	struct pair     *x      = *state;
	struct fab_node *others = open_node(x->l, "two", 0);

	assert_int_equal(error_of(x, others, OPCODE), -EXDEV);
	assert_int_equal(error_of(x, x->a, OPCODE + 1), -EOPNOTSUPP);
	assert_int_equal(x->served, 0);
	assert_int_equal(
	    fab_node_serve(x->b, OPCODE + 2, FAB_SERVE_SAME_VERSION, serve_echo, &x->served), 0);
	fab_node_set_group_version(x->b, 5);
	assert_int_equal(error_of(x, x->a, OPCODE + 2), -ESTALE);
	assert_int_equal(x->served, 0);
	fab_node_set_group_version(x->a, 5);
	assert_int_equal(error_of(x, x->a, OPCODE + 2), 0);
	assert_int_equal(x->served, 1);
	fab_node_close(others);
}

/* ---- answering later, or never ---- */

static void
keep(struct fab_request *req, const void *data, size_t len, void *arg)
{
	*(struct fab_request **)arg = req;
}

static void
test_late_answer(void **state)
{
	struct pair        *x   = *state;
	struct fab_request *req = NULL;
	struct answer       r   = {0};

	fab_node_set_group_version(x->a, 3);
	assert_int_equal(fab_node_serve(x->b, 1, FAB_SERVE_ANY_VERSION, keep, &req), 0);
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), 1, "x", 1, GIVE_UP_MS, answered, &r),
			 0);
	turn_until(x->l, req != NULL);
	assert_string_equal(fab_request_from(req), fab_node_uri(x->a));
	assert_int_equal(fab_request_group_version(req), 3);
	assert_int_equal(r.n, 0);
	assert_int_equal(fab_request_reply(req, -5, NULL, 0), 0);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, 0);
	assert_int_equal(r.status, -5);
	assert_int_equal(r.len, 0);
}

static void
test_too_large_answer(void **state)
{
	struct pair        *x   = *state;
	struct fab_request *req = NULL;
	struct answer       r   = {0};

	assert_int_equal(fab_node_serve(x->b, 1, FAB_SERVE_ANY_VERSION, keep, &req), 0);
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), 1, "x", 1, GIVE_UP_MS, answered, &r),
			 0);
	turn_until(x->l, req != NULL);
	assert_int_equal(fab_request_reply(req, 0, "", FAB_MAX_MESSAGE + 1), -EMSGSIZE);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, -EMSGSIZE);
}

static void
test_no_answer(void **state)
{
	struct pair        *x   = *state;
	struct fab_request *req = NULL;
	struct answer       r   = {0};

	assert_int_equal(fab_node_serve(x->b, 1, FAB_SERVE_ANY_VERSION, keep, &req), 0);
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), 1, "x", 1, 500, answered, &r), 0);
	turn_until(x->l, r.n > 0);
	if (req == NULL) /* a machine so busy that 500 ms were not enough to get there */
		turn_until(x->l, req != NULL || r.err == -EHOSTUNREACH);
	else
		assert_int_equal(r.err, -ETIMEDOUT);
	if (req != NULL)
		assert_int_equal(fab_request_reply(req, 0, NULL, 0), 0); /* nobody listens */
}

static void
test_closing(void **state)
{
	struct pair        *x   = *state;
	struct fab_request *req = NULL;
	struct answer       r   = {0};

	assert_int_equal(fab_node_serve(x->b, 1, FAB_SERVE_ANY_VERSION, keep, &req), 0);
	assert_int_equal(fab_call(x->a, fab_node_uri(x->b), 1, "x", 1, GIVE_UP_MS, answered, &r),
			 0);
	turn_until(x->l, req != NULL);
	x->a = fab_node_close(x->a);
	assert_int_equal(r.n, 1);
	assert_int_equal(r.err, -ECANCELED);
	x->b = fab_node_close(x->b);
	assert_int_equal(fab_request_reply(req, 0, NULL, 0), -ECANCELED);
}

/* ---- opening ---- */

static void
test_ports(void **state)
{
	struct pair     *x    = *state;
	struct fab_node *n    = NULL;
	struct fault     f    = FAULT_INIT;
	struct fab_opts  opts = {.provider = "ofi+tcp",
				 .address  = "127.0.0.1",
				 .port     = fab_node_port(x->a),
				 .group    = "one"};

	assert_int_equal(fab_node_open(x->l, &opts, &n, &f), -EADDRINUSE);
	assert_non_null(strstr(f.description, "127.0.0.1"));
	opts.ports = 100;
	assert_int_equal(fab_node_open(x->l, &opts, &n, &f), 0);
	assert_int_not_equal(fab_node_port(n), fab_node_port(x->a));
	fab_node_close(n);
}

static void
test_opening_fails(void **state)
{
	static const struct {
		struct fab_opts opts;
		int             err;
	} cases[] = {
	    {{.provider = "ofi+nothing", .address = "127.0.0.1", .group = "g"}, -ENOTSUP},
	    {{.provider = "ofi+verbs;ofi_rxm", .address = "127.0.0.1", .group = "g"}, -ENODEV},
	    {{.provider = "ofi+tcp", .address = "127.0.0.1", .group = "0123456789abcdef"}, -EINVAL},
	};
	struct pair *x = *state;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct fab_node *n = NULL;
		struct fault     f = FAULT_INIT;

		assert_int_equal(fab_node_open(x->l, &cases[i].opts, &n, &f), cases[i].err);
		assert_true(f.set);
		assert_null(n);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(test_call_and_answer, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_call_to_itself, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_sizes, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_many_at_once, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_bad_arguments, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_refusals, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_late_answer, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_too_large_answer, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_no_answer, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_closing, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_ports, set_up, close_pair),
	    cmocka_unit_test_setup_teardown(test_opening_fails, set_up, close_pair),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
