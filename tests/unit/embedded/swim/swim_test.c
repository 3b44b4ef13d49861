/*
 * Many ranks in one process on virtual time. Messages take 1 to 5 ms, may be lost, and wait at ranks that are
 * stopped. A seed repeats a run.
 */
#include "swim/swim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "alloc_fault.h"

#define RANKS_MAX 256

static const struct swim_params defaults = {
    .period_ms = 1000, .ping_timeout_ms = 900, .suspect_timeout_ms = 20000, .subgroup_size = 2};

struct letter {
	uint64_t            at;
	struct swim_message m;
};

struct node {
	struct swim *swim;
	uint64_t     step_at;
	uint64_t     stopped_until; /* UINT64_MAX: killed */
	unsigned     side;          /* of a partition */
	bool         deaf;
	unsigned     deaths, returns;
	uint64_t     last_death_ms;
	uint32_t     last_dead;
	VEC(struct letter) post;
};

struct world {
	unsigned    n;
	uint64_t    now, random;
	unsigned    loss; /* per mille */
	struct node nodes[RANKS_MAX];
	size_t      sent;
};

static uint64_t
draw(struct world *w, uint64_t below)
{
	w->random = w->random * 6364136223846793005ULL + 1442695040888963407ULL;
	return (w->random >> 33) % below;
}

static void
world_init(struct world *w, unsigned n, const struct swim_params *p, uint64_t seed)
{
	struct swim_update members[RANKS_MAX];

	memset(w, 0, sizeof(*w));
	w->n      = n;
	w->now    = 5000;
	w->random = seed;
	for (unsigned i = 0; i < n; i++)
		members[i] = (struct swim_update){.rank = i, .incarnation = 100 + i};
	for (unsigned i = 0; i < n; i++) {
		assert_int_equal(swim_new(p, seed + i * 77, &w->nodes[i].swim), 0);
		swim_set_self(w->nodes[i].swim, i, 100 + i);
		assert_int_equal(swim_set_members(w->nodes[i].swim, members, n), 0);
		w->nodes[i].step_at = w->now + draw(w, p->period_ms);
	}
}

static void
world_fini(struct world *w)
{
	for (unsigned i = 0; i < w->n; i++) {
		swim_free(w->nodes[i].swim);
		vec_fini(&w->nodes[i].post);
	}
}

static void
take_output(struct world *w, struct node *x, struct swim_output *out)
{
	vec_foreach (&out->messages, m) {
		char          bytes[SWIM_MESSAGE_BYTES];
		struct letter l   = {.at = w->now + 1 + draw(w, 5)};
		struct node  *to  = &w->nodes[m->to];
		size_t        len = swim_message_pack(m, bytes);

		assert_int_equal(swim_message_unpack(bytes, len, &l.m), 0);
		w->sent++;
		if (to->side == x->side && !to->deaf && draw(w, 1000) >= w->loss)
			assert_int_equal(vec_push(&to->post, l), 0);
	}
	vec_foreach (&out->changes, c) {
		assert_int_not_equal(c->before, c->now.state);
		if (c->now.state == SWIM_DEAD) {
			x->deaths++;
			x->last_death_ms = w->now;
			x->last_dead     = c->now.rank;
		} else if (c->before == SWIM_DEAD) {
			x->returns++;
		}
	}
	swim_output_fini(out);
}

static void
deliver(struct world *w, struct node *x)
{
	for (size_t i = 0; i < x->post.n && x->stopped_until <= w->now;) {
		struct swim_output out;
		struct letter      l;

		if (x->post.v[i].at > w->now) {
			i++;
			continue;
		}
		out = (struct swim_output){0};
		l   = x->post.v[i];
		vec_remove(&x->post, i);
		swim_receive(x->swim, w->now, &l.m, &out);
		take_output(w, x, &out);
	}
}

/* Steps come before messages, as on a loop that looks at its timers first. */
static void
run(struct world *w, uint64_t ms)
{
	for (uint64_t end = w->now + ms; w->now < end; w->now++) {
		for (unsigned i = 0; i < w->n; i++) {
			struct node       *x   = &w->nodes[i];
			struct swim_output out = {0};

			if (w->now < x->step_at || x->stopped_until > w->now)
				continue;
			x->step_at = swim_step(x->swim, w->now, &out);
			assert_true(x->step_at > w->now);
			take_output(w, x, &out);
		}
		for (unsigned i = 0; i < w->n; i++)
			deliver(w, &w->nodes[i]);
	}
}

static void
stop(struct world *w, unsigned rank, uint64_t ms)
{
	w->nodes[rank].stopped_until = ms == UINT64_MAX ? ms : w->now + ms;
}

static unsigned
deaths(const struct world *w)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->n; i++)
		n += w->nodes[i].deaths;
	return n;
}

/* ---- tests ---- */

static void
test_quiet(void **state)
{
	static const unsigned sizes[] = {1, 2, 3, 16, 200};

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct world w;

		world_init(&w, sizes[i], &defaults, i);
		run(&w, 60000);
		assert_int_equal(deaths(&w), 0);
		assert_true(w.sent <= 2 * 61 * sizes[i]); /* a ping and an answer a second */
		world_fini(&w);
	}
}

/* Everybody learns of a death, once, with its incarnation, within 1.5 times the suspicion time. */
static void
test_death(void **state)
{
	static const unsigned sizes[] = {2, 3, 5, 16, 64, 200};

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct world       w;
		struct swim_update u;
		uint32_t           dead[4];
		uint64_t           begin;

		world_init(&w, sizes[i], &defaults, i);
		run(&w, 7300);
		begin = w.now;
		stop(&w, 1, UINT64_MAX);
		run(&w, 45000);
		for (unsigned j = 0; j < w.n; j++) {
			if (j == 1)
				continue;
			assert_int_equal(w.nodes[j].deaths, 1);
			assert_int_equal(w.nodes[j].last_dead, 1);
			assert_in_range(w.nodes[j].last_death_ms - begin, 20000, 30000);
			assert_int_equal(swim_dead(w.nodes[j].swim, dead, ARRAY_SIZE(dead)), 1);
			assert_int_equal(dead[0], 1);
			assert_int_equal(swim_lookup(w.nodes[j].swim, 1, &u), 0);
			assert_int_equal(u.incarnation, 101);
		}
		world_fini(&w);
	}
}

/* Who is stopped for less than the suspicion time is not declared dead, and declares nobody dead. */
static void
test_pause(void **state)
{
	static const unsigned sizes[]  = {2, 3, 7, 40};
	static const uint64_t pauses[] = {500, 1500, 5000, 15000, 19900};

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
		for (size_t j = 0; j < ARRAY_SIZE(pauses); j++) {
			struct world w;

			world_init(&w, sizes[i], &defaults, i * 10 + j);
			run(&w, 5000 + j * 130);
			for (unsigned k = 0; k < 4; k++) {
				stop(&w, k % w.n, pauses[j]);
				run(&w, pauses[j] + 7000);
			}
			assert_int_equal(deaths(&w), 0);
			world_fini(&w);
		}
}

/* All are stopped at once, as with a suspended machine. */
static void
test_pause_of_all(void **state)
{
	struct world w;

	world_init(&w, 12, &defaults, 3);
	run(&w, 5000);
	for (unsigned i = 0; i < w.n; i++)
		stop(&w, i, 100000);
	run(&w, 160000);
	assert_int_equal(deaths(&w), 0);
	world_fini(&w);
}

static void
test_loss(void **state)
{
	struct world w;

	world_init(&w, 32, &defaults, 11);
	w.loss = 100;
	run(&w, 300000);
	assert_int_equal(deaths(&w), 0);
	stop(&w, 9, UINT64_MAX);
	run(&w, 40000);
	assert_int_equal(deaths(&w), 31);
	world_fini(&w);
}

/* Both sides declare each other dead, and take it back when they meet again. */
static void
test_partition(void **state)
{
	struct world w;
	uint32_t     dead[16];

	world_init(&w, 10, &defaults, 5);
	run(&w, 5000);
	for (unsigned i = 0; i < 3; i++)
		w.nodes[i].side = 1;
	run(&w, 50000);
	for (unsigned i = 0; i < w.n; i++)
		assert_int_equal(swim_dead(w.nodes[i].swim, dead, ARRAY_SIZE(dead)), i < 3 ? 7 : 3);
	for (unsigned i = 0; i < 3; i++)
		w.nodes[i].side = 0;
	run(&w, 60000);
	for (unsigned i = 0; i < w.n; i++) {
		assert_int_equal(swim_dead(w.nodes[i].swim, dead, ARRAY_SIZE(dead)), 0);
		assert_int_equal(w.nodes[i].returns, w.nodes[i].deaths);
	}
	world_fini(&w);
}

/* Whether it hears nothing or is cut off both ways, it convinces no other rank of its deaths. */
static void
test_outage_of_one_rank(void **state)
{
	static const unsigned sizes[] = {3, 4, 16};

	for (unsigned seed = 0; seed < 12; seed++) {
		struct world w;

		world_init(&w, sizes[seed % ARRAY_SIZE(sizes)], &defaults, seed);
		run(&w, 5000);
		w.nodes[0].deaf = seed % 2 == 0;
		w.nodes[0].side = seed % 2;
		run(&w, 45000);
		assert_false(swim_has_majority(w.nodes[0].swim));
		assert_true(swim_has_majority(w.nodes[1].swim));
		w.nodes[0].deaf = false;
		w.nodes[0].side = 0;
		run(&w, 40000);
		for (unsigned i = 1; i < w.n; i++)
			assert_true(w.nodes[i].deaths == 0 ||
				    (w.nodes[i].deaths == 1 && w.nodes[i].last_dead == 0));
		world_fini(&w);
	}
}

/* The first rank that it meets again makes it doubt the deaths of those that it has not met yet. */
static void
test_partial_return(void **state)
{
	struct world w;

	world_init(&w, 3, &defaults, 4);
	for (unsigned i = 0; i < w.n; i++)
		w.nodes[i].side = i;
	run(&w, 30000);
	assert_int_equal(swim_dead(w.nodes[0].swim, NULL, 0), 2);
	w.nodes[1].side = 0;
	run(&w, 5000);
	assert_int_equal(swim_dead(w.nodes[0].swim, NULL, 0), 0);
	run(&w, 25000);
	assert_int_equal(swim_dead(w.nodes[0].swim, NULL, 0), 1);
	world_fini(&w);
}

/* A short partition, shorter than the suspicion time, has no consequences. */
static void
test_short_partition(void **state)
{
	struct world w;

	world_init(&w, 10, &defaults, 6);
	run(&w, 5000);
	for (unsigned i = 0; i < 5; i++)
		w.nodes[i].side = 1;
	run(&w, 15000);
	for (unsigned i = 0; i < 5; i++)
		w.nodes[i].side = 0;
	run(&w, 40000);
	assert_int_equal(deaths(&w), 0);
	world_fini(&w);
}

/* A dead rank comes back as a new process: by its own messages, or by the map. */
static void
test_restart(void **state)
{
	for (unsigned by_map = 0; by_map < 2; by_map++) {
		struct world       w;
		struct swim_update members[6], u;

		world_init(&w, 6, &defaults, 8);
		for (unsigned i = 0; i < 6; i++)
			members[i] = (struct swim_update){.rank = i, .incarnation = 100 + i};
		members[2].incarnation = 900;
		stop(&w, 2, UINT64_MAX);
		run(&w, 40000);
		assert_int_equal(deaths(&w), 5);
		swim_free(w.nodes[2].swim);
		assert_int_equal(swim_new(&defaults, 99, &w.nodes[2].swim), 0);
		swim_set_self(w.nodes[2].swim, 2, 900);
		w.nodes[2].stopped_until = 0;
		for (unsigned i = 0; i < (by_map ? 6 : 3); i++)
			assert_int_equal(swim_set_members(w.nodes[i].swim, members, 6), 0);
		run(&w, 20000);
		for (unsigned i = 0; i < 6; i++) {
			if (i == 2)
				continue;
			assert_int_equal(swim_lookup(w.nodes[i].swim, 2, &u), 0);
			assert_int_equal(u.state, SWIM_ALIVE);
			assert_int_equal(u.incarnation, 900);
		}
		assert_int_equal(deaths(&w), 5);
		world_fini(&w);
	}
}

/* Removed ranks are forgotten; who is not in the group changes nobody's mind. */
static void
test_members(void **state)
{
	struct swim             *s;
	struct swim_output       out       = {0};
	const struct swim_update members[] = {{.rank = 3, .incarnation = 1},
					      {.rank = 1, .incarnation = 1},
					      {.rank = 2, .incarnation = 1}};
	struct swim_update       u;
	struct swim_message      m = {.kind      = SWIM_PING,
				      .from      = 3,
				      .to        = 1,
				      .subject   = 1,
				      .n_updates = 1,
				      .updates = {{.rank = 2, .incarnation = 5, .state = SWIM_DEAD}}};

	assert_int_equal(swim_new(&defaults, 1, &s), 0);
	swim_receive(s, 10, &m, &out); /* before its rank is known: an answer, nothing else */
	assert_int_equal(out.messages.n, 1);
	assert_int_equal(out.messages.v[0].kind, SWIM_ACK);
	assert_int_equal(swim_set_members(s, members, 3), 0);
	swim_set_self(s, 1, 1);
	assert_int_equal(swim_lookup(s, 1, &u), -ENOENT);
	assert_int_equal(swim_set_members(s, members, 3), 0);
	assert_int_equal(swim_lookup(s, 1, &u), -ENOENT);
	m.from = 9;
	swim_receive(s, 10, &m, &out);
	assert_int_equal(out.changes.n, 0);
	m.from = 3;
	swim_receive(s, 10, &m, &out);
	assert_int_equal(out.changes.n, 1);
	assert_int_equal(out.changes.v[0].now.rank, 2);
	assert_int_equal(out.changes.v[0].now.incarnation, 5);
	assert_int_equal(swim_set_members(s, members, 2), 0);
	assert_int_equal(swim_lookup(s, 2, &u), -ENOENT);
	assert_int_equal(swim_dead(s, NULL, 0), 0);
	swim_output_fini(&out);
	swim_free(s);
}

static int
start_and_suspect(void)
{
	const struct swim_update members[] = {{.rank = 1}, {.rank = 2}, {.rank = 3}};
	struct swim_output       out       = {0};
	struct swim_message      m         = {
			 .kind = SWIM_PING, .from = 1, .to = 0, .n_updates = 1, .updates = {{2, 3, SWIM_DEAD}}};
	struct swim *s;
	uint64_t     now = 1;
	int          r   = swim_new(&defaults, 1, &s);

	if (r < 0)
		return r;
	swim_set_self(s, 0, 1);
	r = swim_set_members(s, members, 3);
	swim_receive(s, now, &m, &out);
	for (unsigned i = 0; i < 8; i++)
		now = swim_step(s, now, &out);
	swim_output_fini(&out);
	swim_free(s);
	return r;
}

/* Without memory a message or a report is lost, never the machine. */
static void
test_allocations(void **state)
{
	long n = 0;

	if (!alloc_fault_works())
		skip();
	do {
		alloc_fault_begin(++n);
		(void)start_and_suspect();
		if (alloc_fault_end() != 0)
			fail_msg("allocation %ld: %ld not given back", n, alloc_fault_live);
	} while (alloc_fault_happened());
	assert_true(n > 4);
}

static void
test_bytes(void **state)
{
	struct swim_message m = {.kind      = SWIM_ASK,
				 .from      = 1,
				 .to        = 2,
				 .subject   = 3,
				 .sequence  = 0x1122334455667788,
				 .n_updates = SWIM_UPDATES_MAX},
			    back;
	char buf[SWIM_MESSAGE_BYTES];

	for (unsigned i = 0; i < SWIM_UPDATES_MAX; i++)
		m.updates[i] = (struct swim_update){i, i * 1000, i % _SWIM_STATE_MAX};
	assert_int_equal(swim_message_pack(&m, buf), sizeof(buf));
	assert_int_equal(swim_message_unpack(buf, sizeof(buf), &back), 0);
	assert_memory_equal(&m, &back, sizeof(m));
	for (size_t len = 0; len < sizeof(buf); len++)
		assert_int_equal(swim_message_unpack(buf, len, &back), -EBADMSG);
	buf[0] = 0;
	assert_int_equal(swim_message_unpack(buf, sizeof(buf), &back), -EBADMSG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_quiet),
	    cmocka_unit_test(test_death),
	    cmocka_unit_test(test_pause),
	    cmocka_unit_test(test_pause_of_all),
	    cmocka_unit_test(test_loss),
	    cmocka_unit_test(test_partition),
	    cmocka_unit_test(test_outage_of_one_rank),
	    cmocka_unit_test(test_partial_return),
	    cmocka_unit_test(test_short_partition),
	    cmocka_unit_test(test_restart),
	    cmocka_unit_test(test_members),
	    cmocka_unit_test(test_bytes),
	    cmocka_unit_test(test_allocations),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
