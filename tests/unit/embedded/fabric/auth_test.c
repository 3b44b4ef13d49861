/* Authentication between nodes on a fabric in memory, where messages can be copied and altered. */
#include "fabric_fixture.h"

#include "fab_fake_endpoint.h"
#include "fabric/message.h"

#define MEMBERS_OP 1
#define PUBLIC_OP  2
#define URI_B      "ofi+tcp://127.0.0.1:2"

static struct loop     *loop;
static struct fab_node *a, *b; /* on ports 1 and 2; a calls b */
static unsigned         served, rejected[FAB_REJECTIONS];
static struct answer    reply;
static char             copy[512]; /* of the last message that call() saw on its way to b */
static size_t           copy_len;

static void
count_rejection(enum fab_rejection why, const char *from, void *arg)
{
	rejected[why]++;
}

/* key NULL: the node waits for one. */
static void
restart(struct fab_node **n, const char *key)
{
	fab_node_close(*n);
	*n = open_node(loop, "one", n == &a ? 1 : 2);
	fab_node_await_key(*n);
	fab_node_on_rejection(*n, count_rejection, NULL);
	assert_int_equal(fab_node_serve(*n, MEMBERS_OP, FAB_SERVE_MEMBERS, serve_echo, &served), 0);
	assert_int_equal(fab_node_serve(*n, PUBLIC_OP, FAB_SERVE_ANY_VERSION, serve_echo, &served),
			 0);
	if (key != NULL)
		fab_node_set_key(*n, key, strlen(key));
}

static void
settle(void)
{
	turn_until(loop,
		   STAILQ_EMPTY(&fake_find(1)->letters) && STAILQ_EMPTY(&fake_find(2)->letters));
}

static void
call(uint16_t opcode)
{
	struct fake_letter *letter;

	reply = (struct answer){0};
	assert_int_equal(fab_call(a, URI_B, opcode, "x", 1, GIVE_UP_MS, answered, &reply), 0);
	letter   = STAILQ_FIRST(&fake_find(2)->letters);
	copy_len = letter->len;
	memcpy(copy, letter->bytes, copy_len);
	settle();
}

static void
deliver(uint16_t port, const void *bytes, size_t len)
{
	assert_int_equal(fake_put(fake_find(port), NULL, 0, bytes, len), 0);
	settle();
}

static int
set_up(void **state)
{
	served = 0;
	memset(rejected, 0, sizeof(rejected));
	assert_int_equal(loop_new(&loop), 0);
	restart(&a, "key");
	restart(&b, "key");
	return 0;
}

static int
tear_down(void **state)
{
	a = fab_node_close(a);
	b = fab_node_close(b);
	loop_free(loop);
	return 0;
}

static void
members_talk_across_restarts(void **state)
{
	for (unsigned i = 1; i <= 6; i++) {
		call(MEMBERS_OP);
		assert_int_equal(reply.status, 7);
		assert_int_equal(served, i);
		restart(i % 3 == 0 ? &b : &a, "key");
	}
}

static void
others_reach_only_public_services(void **state)
{
	restart(&a, "");
	call(MEMBERS_OP);
	assert_int_equal(reply.err, -EACCES);
	assert_int_equal(rejected[FAB_REJECT_UNSIGNED], 1);
	call(PUBLIC_OP);
	assert_int_equal(reply.status, 7);
	restart(&a, "another key");
	call(MEMBERS_OP);
	assert_int_equal(rejected[FAB_REJECT_WRONG_KEY], 1);
	assert_int_equal(served, 1);
}

static void
requests_wait_for_the_key(void **state)
{
	static const struct {
		const char *caller, *callee;
		int         err;
	} cases[] = {{"key", "key", 0}, {"", "", 0}, {"", "key", -EACCES}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		restart(&a, cases[i].caller);
		restart(&b, NULL);
		call(MEMBERS_OP);
		assert_int_equal(reply.n, 0);
		fab_node_set_key(b, cases[i].callee, strlen(cases[i].callee));
		settle();
		assert_int_equal(reply.n, 1);
		assert_int_equal(reply.err, cases[i].err);
	}
}

static void
replayed_and_altered_requests_are_not_served(void **state)
{
	char old[sizeof(copy)];

	call(MEMBERS_OP); /* learns the nonce */
	call(MEMBERS_OP);
	memcpy(old, copy, sizeof(old));
	for (unsigned i = 0; i < 300; i++) /* until its answer is forgotten */
		call(MEMBERS_OP);
	served = 0;
	deliver(2, old, copy_len);
	deliver(1, old, copy_len);
	for (size_t i = 0; i < copy_len; i++) {
		copy[i] ^= 0x10;
		deliver(2, copy, copy_len);
		copy[i] ^= 0x10;
	}
	restart(&b, "key");
	deliver(2, copy, copy_len);
	deliver(2, copy, copy_len);
	assert_int_equal(served, 0);
}

static void
forged_replies_are_ignored(void **state)
{
	struct fab_message m;
	char               forged[sizeof(copy)];

	restart(&b, NULL);
	call(PUBLIC_OP);
	assert_int_equal(fab_message_unpack(copy, copy_len, &m), 0);
	m.kind = FAB_KIND_REPLY;
	m.from = URI_B;
	for (int i = 0; i < 2; i++) { /* with a wrong MAC, then without one */
		fab_message_pack(&m, forged);
		deliver(1, forged, fab_message_size(&m));
		m.is_signed = false;
		m.mac       = NULL;
	}
	assert_int_equal(reply.n, 0);
}

#define T(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(members_talk_across_restarts), T(others_reach_only_public_services),
	    T(requests_wait_for_the_key),    T(replayed_and_altered_requests_are_not_served),
	    T(forged_replies_are_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
