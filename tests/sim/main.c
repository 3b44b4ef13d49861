/* Runs seeds and the scripted scenarios, and prints TAP. README.md has the usage. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/str.h"
#include "sim.h"

#define ACTIONS      14
#define REPLAY_EVERY 32
#define OLD_SEEDS    2000

static const char *const violations[VIOLATIONS] = {
    [NO_VIOLATION]         = "none",
    [LOST_TO_OTHER_SYSTEM] = "a copy was discarded for another system",
    [LOST_WITHOUT_COMMAND] = "a copy was discarded without a command",
    [CHANGE_LOST]          = "an acknowledged change was dropped unseen",
    [FOREIGN_ORDER]        = "a host obeyed a database that it had not joined",
    [SERVES_SUPERSEDED]    = "a leader serves although its members have left",
    [SECOND_DATABASE]      = "a host with a rank bootstrapped a second database",
    [ALL_DISCARD]          = "all replicas discard their copies",
    [TWO_LEADERS]          = "two leaders of one system accept changes",
    [NO_CONVERGENCE]       = "the replicas neither converge nor report a conflict",
};

static struct world    world;
static struct coverage coverage;
static unsigned        n_tests, n_failed;

static struct world *
new_world(uint64_t seed_value, unsigned size, enum rules rules)
{
	memset(&world, 0, sizeof(world));
	world.random   = seed_value;
	world.size     = size;
	world.now_ms   = TICK_MS;
	world.coverage = &coverage;
	EACH(i)
	{
		world.hosts[i].index  = i;
		world.hosts[i].leader = -1;
	}
	use_rules(&world, rules);
	return &world;
}

static struct world *
run_seed(uint64_t seed_value, enum rules rules, bool right_clocks, FILE *trace)
{
	static const unsigned sizes[] = {1, 3, 3, 5};
	struct world *w = new_world(seed_value, sizes[seed_value % ARRAY_SIZE(sizes)], rules);

	w->trace        = trace;
	w->right_clocks = right_clocks;
	check_report_sets(w);
	admin_create_system(w, BIT(w->size) - 1);
	admin_add_members(w, (unsigned)draw(w, 8) << w->size, BIT(w->size) - 1);
	for (unsigned i = 0; i < ACTIONS && w->violation == NO_VIOLATION; i++) {
		admin_act(w);
		run_for(w, draw(w, 4) == 0 ? draw(w, 12000) : draw(w, 2000));
	}
	if (w->violation == NO_VIOLATION && rules == RULES_TODAY)
		check_convergence(w);
	return w;
}

static void
verdict(bool ok, const char *name, const char *detail)
{
	n_failed += !ok;
	printf("%s %u - %s%s\n", ok ? "ok" : "not ok", ++n_tests, name, detail);
}

/* ---- sequences that lost data under the old rules ---- */

static void
former_test_host_becomes_a_replica(struct world *w)
{
	admin_create_system(w, BIT(0));
	(void)admin_change(w, &w->hosts[0]);
	admin_create_system(w, BIT(1));
	(void)admin_change(w, &w->hosts[1]);
	for (unsigned i = 0; i < 3; i++)
		admin_edit_list(w, &w->hosts[i], 7);
}

static void
stale_replica_lists_only_itself(struct world *w)
{
	admin_create_system(w, 7);
	run_for(w, 3000);
	host_kill(w, &w->hosts[2]);
	(void)admin_change(w, &w->hosts[0]);
	host_kill(w, &w->hosts[0]);
	host_kill(w, &w->hosts[1]);
	run_for(w, 3000);
	admin_edit_list(w, &w->hosts[2], BIT(2));
	run_for(w, 5000);
	host_start(w, &w->hosts[0]);
	host_start(w, &w->hosts[1]);
}

static void
first_replica_is_repaired_with_its_old_list(struct world *w)
{
	admin_create_system(w, 7);
	host_lose_directory(w, &w->hosts[0]);
	admin_edit_list(w, &w->hosts[0], BIT(0));
}

/* The majority has A. One host has B, a lone format that was changed last. One has a restore of A. */
static void
three_generations_meet(struct world *w)
{
	struct srv_copy copies[5];

	admin_create_system(w, 31);
	run_for(w, 3000);
	for (unsigned i = 0; i < 5; i++)
		host_kill(w, &w->hosts[i]);
	admin_create_system(w, BIT(3));
	seed(w, &w->hosts[4], SYS_ORIGIN_RESTORE, last_entry(&w->hosts[4].disk.dir),
	     (struct sys_descent){0});
	run_for(w, 3000);
	(void)admin_change(w, &w->hosts[3]);
	for (unsigned i = 0; i < 5; i++) {
		admin_edit_list(w, &w->hosts[i], 31);
		host_copy(w, &w->hosts[i], &copies[i]);
	}
	check_some_stay(w, copies, 5);
}

/* The only replica dies, a member restores the backup, and the old host is repaired. */
static void
replaced_replica_returns(struct world *w)
{
	admin_create_system(w, BIT(0));
	admin_add_members(w, BIT(1), BIT(0));
	w->backup = w->hosts[0].disk.dir;
	host_kill(w, &w->hosts[0]);
	admin_restore(w, &w->hosts[1]);
	run_for(w, 3000);
	host_start(w, &w->hosts[0]);
	run_for(w, 3000);
}

static void
replaced_replica_gives_orders(struct world *w)
{
	replaced_replica_returns(w);
	admin_order_stop(w, &w->hosts[0]);
}

static void
forgotten_recovery_is_powered_on(struct world *w)
{
	admin_create_system(w, 7);
	run_for(w, 3000);
	host_kill(w, &w->hosts[2]);
	admin_recover(w, &w->hosts[2]);
	run_for(w, 3000);
	for (unsigned i = 0; i < 2; i++)
		(void)admin_change(w, &w->hosts[i]);
	for (unsigned i = 0; i < 2; i++)
		admin_edit_list(w, &w->hosts[i], 7);
	run_for(w, 3000);
	host_start(w, &w->hosts[2]);
}

static void
two_empty_replicas_are_formatted(struct world *w)
{
	admin_create_system(w, 7);
	run_for(w, 3000);
	(void)admin_change(w, &w->hosts[0]);
	host_kill(w, &w->hosts[2]);
	for (unsigned i = 0; i < 2; i++)
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORCED);
	run_for(w, 8000);
	host_start(w, &w->hosts[2]);
}

/* Two replicas return to a snapshot and go on. One of them is then recovered. */
static void
recovery_from_a_second_history(struct world *w)
{
	admin_create_system(w, 7);
	run_for(w, 3000);
	for (unsigned history = 0; history < 2; history++) {
		for (unsigned i = 0; i < 2; i++) {
			struct host *h = &w->hosts[i];

			if (history == 0)
				h->snapshot = h->disk;
			h->disk = h->snapshot;
			host_start(w, h);
		}
		run_for(w, 5000);
		for (unsigned i = 0; i < 3; i++)
			(void)admin_change(w, &w->hosts[i]);
		run_for(w, 1000);
		for (unsigned i = 0; i < 3; i++)
			host_kill(w, &w->hosts[i]);
	}
	admin_recover(w, &w->hosts[0]);
	for (unsigned i = 0; i < 3; i++)
		host_start(w, &w->hosts[i]);
}

static void
superseded_replica_restarts_alone(struct world *w)
{
	replaced_replica_returns(w);
	host_kill(w, &w->hosts[1]);
	admin_edit_list(w, &w->hosts[0], BIT(0));
	run_for(w, 10000);
	if (host_leads(&w->hosts[0]))
		fail(w, SERVES_SUPERSEDED);
}

/* It needs no administrator: the export has read all that the replica has. */
static void
one_replica_misses_the_export(struct world *w)
{
	admin_create_system(w, 7);
	run_for(w, 3000);
	for (unsigned i = 0; i < 3; i++)
		host_kill(w, &w->hosts[i]);
	w->hosts[1].disk.dir.kind = w->hosts[2].disk.dir.kind = DIR_UPSTREAM;
	for (unsigned i = 0; i < 3; i++)
		host_start(w, &w->hosts[i]);
}

static void
run_scenarios(void)
{
	static const struct {
		const char *name;
		void (*run)(struct world *w);
		enum rules     old_rules;
		enum violation under_old_rules;
	} scenarios[] = {
	    {"a former test host becomes a replica", former_test_host_becomes_a_replica, RULES_0_2,
	     LOST_TO_OTHER_SYSTEM},
	    {"a stale replica lists only itself", stale_replica_lists_only_itself, RULES_0_2,
	     LOST_WITHOUT_COMMAND},
	    {"the first replica is repaired with its old list",
	     first_replica_is_repaired_with_its_old_list, RULES_0_2, SECOND_DATABASE},
	    {"three generations meet", three_generations_meet, RULES_0_2, ALL_DISCARD},
	    {"a replaced replica gives orders", replaced_replica_gives_orders, RULES_0_3,
	     FOREIGN_ORDER},
	    {"a replaced replica returns", replaced_replica_returns, RULES_0_3, SERVES_SUPERSEDED},
	    {"a forgotten recovery is powered on", forgotten_recovery_is_powered_on, RULES_0_3,
	     CHANGE_LOST},
	    {"a superseded replica restarts alone", superseded_replica_restarts_alone, RULES_0_3,
	     SERVES_SUPERSEDED},
	    {"a recovery from a second history", recovery_from_a_second_history, RULES_0_3,
	     CHANGE_LOST},
	    {"two empty replicas are formatted", two_empty_replicas_are_formatted, RULES_0_3,
	     LOST_TO_OTHER_SYSTEM},
	};

	for (size_t i = 0; i < 2 * ARRAY_SIZE(scenarios); i++) {
		bool          old = i % 2 == 0;
		struct world *w   = new_world(1, 5, old ? scenarios[i / 2].old_rules : RULES_TODAY);

		scenarios[i / 2].run(w);
		run_for(w, 20000);
		if (!old && w->violation == NO_VIOLATION)
			check_convergence(w);
		verdict(w->violation == (old ? scenarios[i / 2].under_old_rules : NO_VIOLATION),
			scenarios[i / 2].name,
			old ? ": the old rules fail" : ": today's rules pass");
	}
	one_replica_misses_the_export(new_world(1, 3, RULES_TODAY));
	run_for(&world, 20000);
	verdict(check_converged(&world) && world.hosts[0].disk.dir.generation.id != 1000,
		"a replica that missed the export follows the takeover", "");
}

static void
search_old_rules(enum rules rules, const enum violation *expected, size_t n)
{
	unsigned found[VIOLATIONS] = {0};

	for (uint64_t s = 0; s < OLD_SEEDS; s++)
		found[run_seed(s, rules, false, NULL)->violation]++;
	for (size_t i = 0; i < n; i++) {
		printf("# %u of %d seeds\n", found[expected[i]], OLD_SEEDS);
		verdict(found[expected[i]] > 0, "random seeds find, under the old rules, that ",
			violations[expected[i]]);
	}
}

/* ---- seeds ---- */

static void
check_coverage(void)
{
	bool all = coverage.changes > 0 && coverage.conflicts > 0 && coverage.superseded > 0 &&
		   coverage.refused_orders > 0 && coverage.saves > 0;

	printf("# %" PRIu64 " steps, %" PRIu64 " acknowledged changes, %" PRIu64 " conflicts\n",
	       coverage.steps, coverage.changes, coverage.conflicts);
	for (int s = 0; s < _SRV_LIFE_STATE_MAX; s++) {
		printf("# %s: %" PRIu64 "\n", srv_life_state_name(s), coverage.states[s]);
		all = all && coverage.states[s] > 0;
	}
	for (int y = SRV_DISCARD_SUCCESSOR; y < _SRV_DISCARD_MAX; y++)
		all = all && coverage.discards[y] > 0;
	verdict(all, "every state and every reason to discard a copy was reached", "");
}

static void
run_seeds(uint64_t first, uint64_t n, uint64_t seconds)
{
	time_t   end = time(NULL) + (time_t)seconds;
	unsigned bad = 0, unequal = 0;
	uint64_t s;

	for (s = first; seconds > 0 ? time(NULL) < end : s < first + n; s++) {
		const struct world *w    = run_seed(s, RULES_TODAY, false, NULL);
		uint64_t            hash = w->trace_hash;

		if (w->violation != NO_VIOLATION && bad++ < 20)
			printf("# seed %" PRIu64 ": %s\n", s, violations[w->violation]);
		if (s % REPLAY_EVERY == 0)
			unequal += run_seed(s, RULES_TODAY, true, NULL)->trace_hash != hash;
	}
	printf("# %" PRIu64 " seeds from %" PRIu64 ", %u failed\n", s - first, first, bad);
	verdict(bad == 0, "random sequences keep the invariants", "");
	verdict(unequal == 0, "a seed replays exactly, also with other clocks", "");
	check_coverage();
}

int
main(int argc, char **argv)
{
	static const enum violation of_0_2[] = {LOST_TO_OTHER_SYSTEM, LOST_WITHOUT_COMMAND,
						SECOND_DATABASE, ALL_DISCARD};
	static const enum violation of_0_3[] = {FOREIGN_ORDER, SERVES_SUPERSEDED, CHANGE_LOST,
						LOST_TO_OTHER_SYSTEM};
	uint64_t                    n = 0, first = 0;

	if (argc < 3 || argc > 4 || str_to_u64(argv[2], 10, &n) < 0 ||
	    (argc == 4 && str_to_u64(argv[3], 10, &first) < 0)) {
		(void)fputs("usage: db_sim seeds N [FIRST] | seconds N [FIRST] | trace SEED\n",
			    stderr);
		return 2;
	}
	if (str_eq(argv[1], "trace")) {
		const struct world *w = run_seed(n, RULES_TODAY, false, stdout);

		verdict(w->violation == NO_VIOLATION, "violation: ", violations[w->violation]);
	} else {
		run_seeds(first, n, str_eq(argv[1], "seconds") ? n : 0);
		run_scenarios();
		search_old_rules(RULES_0_2, of_0_2, ARRAY_SIZE(of_0_2));
		search_old_rules(RULES_0_3, of_0_3, ARRAY_SIZE(of_0_3));
	}
	printf("1..%u\n", n_tests);
	return n_failed > 0;
}
