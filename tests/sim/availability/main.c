/* Runs seeds, with today's rules and with the old ones, and prints TAP. README.md has the usage. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "common/str.h"
#include "sim.h"

#define REPLAY_EVERY 32
#define OLD_SEEDS    3000

static const char *const violations[VIOLATIONS] = {
    [NO_VIOLATION]               = "none",
    [PROTECTED_RANK_LEFT]        = "a protected rank left a pool",
    [RETURNED_RANK_LEFT]         = "a rank that had returned in time left a pool",
    [LIVE_HOST_EXCLUDED]         = "a timer excluded a rank whose host answers",
    [BEYOND_REDUNDANCY]          = "a timer took a pool beyond its redundancy",
    [DEGRADED_TOO_FAR]           = "the leader took a pool beyond its redundancy",
    [WAIT_ENDED_EARLY]           = "a wait ended early",
    [DEAD_RANK_STAYS]            = "a dead rank stays in a pool",
    [OTHER_POOL_CHANGED]         = "a pool that was in no danger got another self_heal",
    [NOT_RESTORED]               = "a reservation, a saved policy or a delayed rebuild remains",
    [RUNNING_HOST_CALLED_DOWN]   = "a hold succeeded although the rank may still run",
    [NEEDLESS_EVICTION_WAIT]     = "a degraded stop waits for an eviction that has happened",
    [STALL_NOT_REPORTED]         = "a drain or a reintegration stalls without a note",
    [DEAD_RANK_STAYS_MEMBER]     = "a dead rank stays in the system",
    [RESERVED_RANK_GOT_DATA]     = "a command gave data to a reserved rank",
    [LEADER_EXCLUDED_RANK]       = "the leader excluded a rank in the place of a pool",
    [FAILURES_BEYOND_REDUNDANCY] = "an automatic exclusion took a pool beyond its rd_fac",
    [NEEDLESS_PAUSE]             = "all pools wait for a locked pool that tolerates the failure",
    [DRAIN_LEFT_DATA]            = "a drain ended although a pool uses the rank",
    [EXIT_LEFT_TARGET_OUT]       = "a maintenance ended without a rank that it had taken out",
    [EXIT_RETURNED_TOO_MUCH] =
	"the leader reintegrated a target that was out before the maintenance",
    [EXIT_STOPPED_USED_RANK]     = "the leader stopped a returning rank that a pool uses",
    [STALE_READS]                = "a hold hid uncommitted writes",
    [WRONG_PARITY]               = "a hold left wrong parity",
    [WRONG_BLOCKS]               = "a drain or a degraded stop wrote wrong blocks",
    [SKIPPED_OBJECTS]            = "the reintegration of a pool's leader skipped objects",
    [FAULTY_TARGET_RETURNED]     = "a target on a faulty drive was reintegrated",
    [NEEDLESS_PRECAUTION]        = "an engine was protected from a fault that it does not have",
    [STEP_TOO_LARGE]             = "a step has more hosts than its plan or a pool allows",
    [DRAINED_STEP_NOT_RETURNED]  = "a drained step ended like a hold",
    [PLAN_STOPPED_WITHOUT_FAULT] = "a rolling restart stopped without a fault",
    [PLAN_FORGOTTEN]             = "a rolling restart ended before a rank in service had restarted",
    [PLAN_CANNOT_FINISH]         = "a rolling restart cannot be continued to its end",
    [RANK_RESTARTED_TWICE]       = "a rolling restart repeated a finished step",
};

struct outcome {
	enum violation violation;
	uint64_t       hash;
	unsigned       states;
};

static unsigned n_tests, n_failed;

/* SplitMix64. */
unsigned
draw(struct world *w, unsigned n)
{
	uint64_t z = w->random += 0x9e3779b97f4a7c15ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return n > 0 ? (unsigned)((z ^ (z >> 31)) % n) : 0;
}

unsigned
pick(struct world *w, unsigned mask)
{
	for (unsigned skip = draw(w, COUNT(mask)); skip > 0; skip--)
		mask &= mask - 1;
	return mask & -mask;
}

void
note(struct world *w, const char *fmt, ...)
{
	va_list ap;

	w->hash = (w->hash ^ w->now_ms ^ w->random) * 0x100000001b3ULL;
	if (w->trace == NULL || w->violation != NO_VIOLATION)
		return;
	(void)fprintf(w->trace, "# %7.1f ", (double)w->now_ms / 1000);
	va_start(ap, fmt);
	(void)vfprintf(w->trace, fmt, ap);
	va_end(ap);
	(void)fputc('\n', w->trace);
}

void
run_for(struct world *w, uint64_t ms)
{
	for (uint64_t end = w->now_ms + ms; w->now_ms < end && w->violation == NO_VIOLATION;) {
		w->now_ms += TICK_MS;
		hosts_tick(w);
		pools_tick(w);
		requests_tick(w);
		admin_tick(w);
		leader_tick(w);
		check_tick(w);
	}
}

static void
world_fini(struct world *w)
{
	w->trace = NULL;
	leader_step_down(w);
	requests_fini(w);
	for (unsigned slot = 0; slot < SLOTS; slot++)
		db_put(w, slot, NULL);
	for (unsigned pool = 0; pool < POOLS; pool++)
		db_save_policy(w, pool, NULL);
	for (EACH_POOL(p))
		rank_set_fini(&p->whole_map);
}

/* Races need the next input just before a pool looks at its queue, so some pauses end there. */
static void
pause_inputs(struct world *w)
{
	static const unsigned limits_ms[] = {2000, 20000, 60000, 200000};
	bool                  races       = draw(w, 3) == 0;
	unsigned ms = races ? 60000 : draw(w, limits_ms[draw(w, ARRAY_SIZE(limits_ms))]);

	for (unsigned passed = 0; passed <= ms; passed += TICK_MS) {
		run_for(w, TICK_MS);
		if (races && pools_are_about_to_exclude(w))
			return;
	}
}

static struct outcome
run_seed(uint64_t seed, enum old_rule old_rule, FILE *trace)
{
	struct world w = {.random = seed, .old_rule = old_rule, .trace = trace};

	w.powered = w.started = w.joined = w.up = w.group = ALL;
	w.failure_percent                                 = draw(&w, 2) * 15;
	w.election_percent                                = draw(&w, 2) * draw(&w, 50);
	w.max_failed                                      = draw(&w, 2) == 0 ? 2 : 4;
	w.has_new_clients                                 = seed % 4 == 3;
	w.has_drive_faults                                = seed % 3 == 2;
	w.leader_admits                                   = seed % 5 < 2;
	engines_choose_faults(&w, seed);
	db_create(&w);
	pools_create(&w);
	run_for(&w, SECONDS(10));
	if (w.has_drive_faults && draw(&w, 2) == 0)
		admin_maintain_faulty_host(&w);
	else if (draw(&w, 8) == 0)
		admin_race_with_pause(&w);
	else if (draw(&w, 8) == 0)
		admin_degrade_after_hold(&w);
	for (unsigned n = 2 + draw(&w, 10); n > 0 && w.violation == NO_VIOLATION; n--) {
		admin_act(&w);
		pause_inputs(&w);
	}
	admin_finish(&w);
	world_fini(&w);
	return (struct outcome){w.violation, w.hash, w.states};
}

/* `states` is the one in which its fault came. */
static struct outcome
run_long_plan(uint64_t seed, FILE *trace)
{
	struct world w = {.random = seed, .trace = trace, .max_failed = 2};
	unsigned     hit;

	w.powered = w.started = w.joined = w.up = w.group = ALL;
	db_create(&w);
	pools_create(&w);
	hit = long_plan_run(&w);
	world_fini(&w);
	return (struct outcome){w.violation, w.hash, hit};
}

static void
verdict(bool ok, const char *name, const char *detail)
{
	n_failed += !ok;
	printf("%s %u - %s%s\n", ok ? "ok" : "not ok", ++n_tests, name, detail);
}

static void
run_seeds(uint64_t first, uint64_t n)
{
	unsigned bad = 0, unequal = 0, states = 0;

	for (uint64_t seed = first; seed < first + n; seed++) {
		struct outcome o = run_seed(seed, TODAYS_RULES, NULL);

		states |= o.states;
		if (o.violation != NO_VIOLATION && bad++ < 200)
			printf("# seed %" PRIu64 ": %s\n", seed, violations[o.violation]);
		if (seed % REPLAY_EVERY == 0)
			unequal += run_seed(seed, TODAYS_RULES, NULL).hash != o.hash;
	}
	printf("# %" PRIu64 " seeds from %" PRIu64 ", %u failed\n", n, first, bad);
	verdict(bad == 0, "random sequences keep the invariants", "");
	verdict(unequal == 0, "a seed replays exactly", "");
	verdict(states == 2 * REACHED_SHARED_STEP - 1, "every state and kind of step was reached",
		"");
}

static void
run_long_plans(uint64_t first, uint64_t n)
{
	unsigned bad = 0, hit = 0;

	for (uint64_t seed = first; seed < first + n; seed++) {
		struct outcome o = run_long_plan(seed, NULL);

		hit |= o.states;
		if (o.violation != NO_VIOLATION && bad++ < 200)
			printf("# plan %" PRIu64 ": %s\n", seed, violations[o.violation]);
	}
	printf("# %" PRIu64 " plans from %" PRIu64 ", %u failed\n", n, first, bad);
	verdict(bad == 0, "rolling restarts with long drains finish", "");
	verdict(hit == STEP_STATES, "a fault came in every state of a step", "");
}

/* The seed that fails must pass with today's rules. */
static void
search(enum old_rule old_rule, const char *name, enum violation expected)
{
	uint64_t seed = 0;

	while (seed < OLD_SEEDS && (run_seed(seed, old_rule, NULL).violation != expected ||
				    run_seed(seed, TODAYS_RULES, NULL).violation != NO_VIOLATION))
		seed++;
	printf("# seed %" PRIu64 " with old rule %d\n", seed, old_rule);
	verdict(seed < OLD_SEEDS, name, violations[expected]);
}

int
main(int argc, char **argv)
{
	uint64_t n = 0, third = 0;

	if (argc < 3 || argc > 4 || str_to_u64(argv[2], 10, &n) < 0 ||
	    (argc == 4 && str_to_u64(argv[3], 10, &third) < 0)) {
		(void)fputs("usage: availability_sim seeds N [FIRST] | trace SEED [OLD_RULE]\n"
			    "       availability_sim plans N [FIRST] | trace-plan SEED\n",
			    stderr);
		return 2;
	}
	if (str_eq(argv[1], "trace")) {
		enum violation v = run_seed(n, (enum old_rule)third, stdout).violation;

		verdict(v == NO_VIOLATION, "violation: ", violations[v]);
	} else if (str_eq(argv[1], "trace-plan")) {
		enum violation v = run_long_plan(n, stdout).violation;

		verdict(v == NO_VIOLATION, "violation: ", violations[v]);
	} else if (str_eq(argv[1], "plans")) {
		run_long_plans(third, n);
	} else {
		run_seeds(third, n);
		search(OLD_NO_WAIT_AFTER_POWER_FAILURE, "without a wait after a power failure, ",
		       PROTECTED_RANK_LEFT);
		search(OLD_NO_START_AT_THE_LIMIT, "without a start at the end of a wait, ",
		       LIVE_HOST_EXCLUDED);
		search(OLD_RESUME_IS_NOT_STORED, "if a new leader does not resume the pools, ",
		       DEAD_RANK_STAYS);
		search(OLD_WALL_CLOCK_ENDS_A_WAIT, "by the leader's wall clock, ",
		       WAIT_ENDED_EARLY);
		search(OLD_TIMER_IGNORES_REDUNDANCY, "without a look at rd_fac, ",
		       BEYOND_REDUNDANCY);
		search(OLD_FAILURES_IGNORE_REDUNDANCY, "if only timers look at rd_fac, ",
		       FAILURES_BEYOND_REDUNDANCY);
		search(OLD_EVERY_POOL_MUST_ANSWER, "without the pools' latest maps, ",
		       NEEDLESS_PAUSE);
		search(OLD_DISABLED_RANK_IS_EMPTY, "if a rank with a target out counts as empty, ",
		       DRAIN_LEFT_DATA);
		for (enum violation v = STALE_READS; v <= SKIPPED_OBJECTS; v++)
			search(OLD_ENGINES_ARE_TRUSTED, "if all engines count as corrected, ", v);
	}
	printf("1..%u\n", n_tests);
	return n_failed > 0;
}
