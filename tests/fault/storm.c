/*
 * usage: storm SECONDS [SEED]
 *
 * Three replicas in one process under everything at once: commands, nodes cut off, closed, resigning, taken out, and coming
 * back without their log, in an order that the seed gives. Again and again they are left in peace; then all must have the
 * same, and each command that was answered as done exactly once. Much cheaper than servers (faults.bats), and so run longer.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "common/str.h"
#include "rep_cluster.h"
#include "replica/node_private.h"

#define STEPS  60 /* between rests */
#define RUN_MS 150
/* A leader takes so long to notice that somebody is silent: until then it may make the group too small. */
#define NOTICE_MS 1000

struct storm {
	struct cluster *c;
	uint64_t        random;
	uint32_t        numbers; /* of commands, begun */
	bool            done[COUNTER_NUMBERS];
	bool            changing;
	uint64_t       *taken_out; /* by this change: the place where it is noted that this replica lost its log */
	int             refused; /* the last change of the group */
	struct loop_timer *timer;
	bool               is_over;
};

struct command {
	struct storm *s;
	uint32_t      number;
};

static uint32_t seconds, seed;

static uint32_t
below(struct storm *s, uint32_t n)
{
	s->random = s->random * 6364136223846793005 + 1442695040888963407;
	return (uint32_t)(s->random >> 33) % n;
}

static void
over(struct loop_timer *t, void *arg)
{
	((struct storm *)arg)->is_over = true;
}

static void
run_for(struct storm *s, uint32_t ms)
{
	s->is_over = false;
	loop_timer_start(s->timer, ms, 0);
	while (!s->is_over)
		(void)loop_run_once(s->c->l, true);
}

/* ---- what is done to them ---- */

static void
answered(int err, void *result, void *arg)
{
	struct command *cmd = arg;

	cmd->s->done[cmd->number] = err == 0;
	free(cmd);
}

/* To all that take themselves for the leader. */
static void
submit(struct storm *s)
{
	for (size_t i = 0; i < N_NODES; i++) {
		struct rep_test_node *x = &s->c->nodes[i];
		struct command       *cmd;
		char                  text[32];

		if (x->n == NULL || !x->leader || s->numbers == COUNTER_NUMBERS)
			continue;
		cmd  = malloc(sizeof(*cmd));
		*cmd = (struct command){s, s->numbers++};
		(void)snprintf(text, sizeof(text), "#%u", cmd->number);
		if (rep_node_apply(x->n, text, strlen(text), answered, cmd) < 0)
			free(cmd);
	}
}

static void
changed(int err, void *result, void *arg)
{
	struct storm *s = arg;

	if (err == 0 && s->taken_out != NULL)
		*s->taken_out = 0;
	s->taken_out = NULL;
	s->changing  = false;
	s->refused   = err;
}

/* The part of the owner: whoever lost its log is taken out, and who is not in the group is added. */
static void
care(struct storm *s)
{
	for (size_t i = 0; i < N_NODES && !s->changing; i++) {
		struct rep_test_node *x = &s->c->nodes[i];

		if (x->n == NULL || !x->leader) {
			x->lost = 0; /* whoever leads now notices it, too */
			continue;
		}
		if (x->lost != 0) { /* tried again until it is done: the others may be away just now */
			int r = rep_node_remove(x->n, x->lost, changed, s);

			s->changing  = r == 0;
			s->taken_out = r == 0 ? &x->lost : NULL;
			x->lost      = r == -ENOENT ? 0 : x->lost;
		}
		for (size_t k = 0; k < N_NODES && !s->changing; k++) {
			const char *address = s->c->nodes[k].address;

			int         r       = rep_node_add_voter(x->n, rep_id(address), address, changed, s);

			s->changing = r == 0;
			s->refused  = r == -EALREADY ? s->refused : r;
		}
	}
}

static void
remove_one(struct storm *s, size_t who)
{
	for (size_t i = 0; i < N_NODES && !s->changing; i++) {
		struct rep_test_node *x = &s->c->nodes[i];

		if (i != who && x->n != NULL && x->leader)
			s->changing =
			    rep_node_remove(x->n, rep_id(s->c->nodes[who].address), changed, s) == 0;
	}
}

static void
open_one(struct storm *s, size_t i)
{
	struct fault f = FAULT_INIT;

	if (s->c->nodes[i].n != NULL)
		return;
	s->c->nodes[i].lost = 0;
	if (rep_test_open(&s->c->nodes[i], &f) < 0)
		fail_msg("node %zu: %s", i, f.description);
}

static void
disturb(struct storm *s)
{
	size_t i = below(s, N_NODES);

	switch (below(s, 8)) {
	case 0:
		cut_off(s->c, i);
		break;
	case 1:
	case 2:
		for (size_t k = 0; k < N_NODES; k++)
			s->c->cut[k] = false;
		break;
	case 3:
		close_one(s->c, i);
		break;
	case 4:
	case 5:
		for (size_t k = 0; k < N_NODES; k++)
			open_one(s, k);
		break;
	case 6:
		if (s->c->nodes[i].n != NULL)
			(void)rep_node_resign(s->c->nodes[i].n, 0);
		break;
	default:
		remove_one(s, i);
		break;
	}
}

/* ---- peace ---- */

static bool
all_equal(struct storm *s)
{
	const struct rep_test_node *x = s->c->nodes;
	uint64_t                    term = 0;
	bool                        led = false;

	care(s);
	for (size_t i = 0; i < N_NODES; i++) {
		struct rep_info info;
		size_t          voters = 0;

		rep_node_info(x[i].n, &info);
		for (size_t k = 0; k < info.n_servers; k++)
			voters += info.servers[k].voter;
		led  = led || x[i].leader;
		term = i == 0 ? info.term : term;
		if ((x[i].leader && voters != N_NODES) || info.term != term || x[i].c.n != x[0].c.n || x[i].c.hash != x[0].c.hash || s->changing)
			return false;
	}
	return led;
}

/* For whoever looks into a failure. */
static void
tell(const struct storm *s)
{
	for (size_t i = 0; i < N_NODES; i++) {
		const struct rep_test_node *x = &s->c->nodes[i];
		struct rep_info             info;

		rep_node_info(x->n, &info);
		printf("# %s: %s, leader \"%s\", term %" PRIu64 ", entry %" PRIu64 " of %" PRIu64
		       ", %" PRIu64 " commands, lost %" PRIu64 "%s, group",
		       x->address, x->leader ? "leads" : "follows", rep_node_leader(x->n), info.term,
		       info.last_applied, info.last_index, x->c.n, x->lost, x->fatal ? ", failed" : "");
		for (size_t k = 0; k < info.n_servers; k++)
			printf(" %s%s", info.servers[k].address, info.servers[k].voter ? "" : " (no vote)");
		printf(", change %llu over %llu\n", x->n->raft.configuration_uncommitted_index,
		       x->n->raft.configuration_committed_index);
	}
	printf("# seed %u, %u commands, %s change of the group under way, the last: %s\n", seed, s->numbers,
	       s->changing ? "a" : "no", strerror(-s->refused));
}

static void
rest(struct storm *s)
{
	uint64_t end = real_ms() + 60000;

	for (size_t i = 0; i < N_NODES; i++) {
		s->c->cut[i] = false;
		open_one(s, i);
	}
	while (!all_equal(s)) {
		if (real_ms() > end) {
			tell(s);
			fail_msg("the replicas do not come to agree within a minute");
		}
		run_for(s, 20);
	}
	for (uint32_t n = 0; n < s->numbers; n++)
		for (size_t i = 0; i < N_NODES; i++)
			if (s->c->nodes[i].c.seen[n] > 1 || s->c->nodes[i].c.seen[n] < s->done[n])
				fail_msg("replica %zu has applied command %u %u times", i, n,
					 s->c->nodes[i].c.seen[n]);
}

/* One replica comes back without its log, while the others have all. */
static void
lose_log(struct storm *s)
{
	size_t i = below(s, N_NODES);

	close_one(s->c, i);
	assert_int_equal(fs_remove_tree(s->c->nodes[i].dir), 0);
	open_one(s, i);
	run_for(s, NOTICE_MS);
}

static void
storm(void **state)
{
	struct storm s   = {.c = *state, .random = seed};
	uint64_t     end   = real_ms() + seconds * 1000ULL;
	unsigned     rests = 0;

	assert_int_equal(loop_timer_new(s.c->l, over, &s, &s.timer), 0);
	while (real_ms() < end && s.numbers < COUNTER_NUMBERS) {
		rest(&s);
		rests++;
		if (below(&s, 3) == 0)
			lose_log(&s);
		for (unsigned i = 0; i < STEPS; i++) {
			if (below(&s, 6) == 0)
				disturb(&s);
			submit(&s);
			care(&s);
			run_for(&s, below(&s, RUN_MS));
		}
	}
	rest(&s);
	printf("# seed %u: %u commands, %u rests\n", seed, s.numbers, rests);
	s.timer = loop_timer_free(s.timer);
}

int
main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(storm, setup, teardown),
	    {"storm (on a host)", storm, setup_on_host, teardown, NULL},
	};

	setvbuf(stdout, NULL, _IOLBF, 0); /* a failure may hang in the end */
	seed = (uint32_t)real_ms();
	if (argc < 2 || str_to_u32(argv[1], 10, &seconds) < 0 ||
	    (argc > 2 && str_to_u32(argv[2], 10, &seed) < 0)) {
		fputs("usage: storm SECONDS [SEED]\n", stderr);
		return 2;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
