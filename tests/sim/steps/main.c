/* Plans the steps of synthetic systems, and checks each with health_may_stop(). README.md has the usage. */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "health/rank_sets.h"
#include "site.h"

static const char *const treatments[] = {
    [HEALTH_FOR_HOLD] = "hold", [HEALTH_FOR_DEGRADE] = "degrade", [HEALTH_FOR_DRAIN] = "drain"};

static unsigned n_tests, n_failed;

static void
verdict(bool ok, const char *name)
{
	n_failed += !ok;
	printf("%s %u - %s\n", ok ? "ok" : "not ok", ++n_tests, name);
}

static bool
may_stop(const struct site *s, const struct health_planned_step *step,
	 struct health_step_rules rules)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	_cleanup_(freep) bool *hosts = calloc(s->facts.n_hosts, sizeof(*hosts));

	if (hosts == NULL)
		abort();
	vec_foreach (&step->hosts, index)
		hosts[*index] = true;
	must(health_may_stop(&s->facts, hosts, rules.purpose, &report) == 0);
	vec_foreach (&report.problems, reason)
		if (!rules.allow_unavailable ||
		    health_reason_override(rules.purpose, reason) != HEALTH_OVERRIDE_UNAVAILABLE)
			return false;
	return true;
}

struct outcome {
	const char *violation;                     /* NULL: none */
	size_t      steps, shared, refused, mixed; /* of several hosts; of one; of several racks */
	double      seconds;
};

static double
cpu_seconds(void)
{
	struct timespec now;

	must(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now) == 0);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Takes the ranks of the step out of *left. */
static void
check_step(const struct site *s, const struct health_planned_step *step,
	   struct health_step_rules rules, struct rank_set *left, struct outcome *o)
{
	bool passes = s->shape.is_only_timed || may_stop(s, step, rules), mixed = false;

	vec_foreach (&step->hosts, index)
		mixed |= site_rack_of(s, *index) != site_rack_of(s, step->hosts.v[0]);
	o->mixed += mixed;
	o->shared += step->hosts.n > 1;
	o->refused += !passes;
	if (step->hosts.n > rules.max_hosts)
		o->violation = "a step has too many hosts";
	if (step->hosts.n > 1 && !passes)
		o->violation = "health_may_stop() refuses a step of several hosts";
	if (rules.judges_single_hosts && passes != (step->refusal == NULL))
		o->violation = "the mark of a step differs from the verdict of health_may_stop()";
	if (rank_set_empty(&step->ranks) || !health_ranks_within(&step->ranks, left))
		o->violation = "a step has a rank that is not due";
	rank_set_foreach(&step->ranks, rank)
	{
		bool is_listed = false;

		vec_foreach (&step->hosts, index)
			is_listed |= s->facts.ranks[rank]->host == *index;
		if (!is_listed)
			o->violation = "a step has a rank of another host";
	}
	must(health_ranks_remove(left, &step->ranks) == 0);
}

/* It leaves out one rank in `skip`, or none for 0. */
static struct outcome
run(struct shape shape, struct health_step_rules rules, uint64_t seed, unsigned skip)
{
	_cleanup_(health_steps_fini) struct health_steps steps = {0};
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT, left = RANK_SET_INIT;
	_cleanup_(site_fini) struct site         s;
	struct outcome                           o = {0};

	site_init(&s, shape, seed);
	for (uint32_t rank = 0; rank < s.facts.n_ranks; rank++) {
		if (skip != 0 && draw(&seed, skip) == 0)
			continue;
		must(rank_set_add(&asked, rank) == 0);
		if (!str_eq(s.facts.ranks[rank]->state, "adminexcluded"))
			must(rank_set_add(&left, rank) == 0);
	}
	o.seconds = cpu_seconds();
	must(health_plan_steps(&s.facts, &asked, rules, &steps) == 0);
	o.seconds = cpu_seconds() - o.seconds;
	o.steps   = steps.list.n;
	vec_foreach (&steps.list, step)
		check_step(&s, step, rules, &left, &o);
	if (!rank_set_empty(&left))
		o.violation = "a rank is in no step";
	return o;
}

/* ---- random systems ---- */

static struct outcome
run_seed(uint64_t seed, unsigned hosts, unsigned pools)
{
	uint64_t                 r     = seed;
	struct shape             shape = {.varies = true};
	struct health_step_rules rules = {0};

	shape.hosts               = hosts ?: 2 + draw(&r, 60);
	shape.pools               = pools ?: draw(&r, 12);
	shape.racks               = 1 + draw(&r, MIN(shape.hosts, 8 + shape.hosts / 32));
	shape.ranks_per_host      = 1 + draw(&r, 2);
	shape.voters              = 1 + 2 * draw(&r, 3);
	shape.racks_are_domains   = draw(&r, 5) == 0;
	shape.rd_fac              = 1 + draw(&r, 4);
	shape.full_percent        = 20 + draw(&r, 70);
	shape.placement           = draw(&r, 3);
	shape.has_faults          = draw(&r, 3) == 0;
	rules.purpose             = draw(&r, 3);
	rules.allow_unavailable   = rules.purpose == HEALTH_FOR_HOLD && draw(&r, 3) == 0;
	rules.max_hosts           = 1 + draw(&r, 24);
	rules.judges_single_hosts = true;
	return run(shape, rules, r, draw(&r, 2) * 8);
}

static void
run_seeds(uint64_t n, unsigned hosts, unsigned pools)
{
	size_t bad = 0, steps = 0, shared = 0;

	for (uint64_t seed = 0; seed < n; seed++) {
		struct outcome o = run_seed(seed, hosts, pools);

		steps += o.steps;
		shared += o.shared;
		if (o.violation != NULL && bad++ < 200)
			printf("# seed %" PRIu64 ": %s\n", seed, o.violation);
	}
	printf("# %" PRIu64 " seeds, %zu steps, %zu of several hosts\n", n, steps, shared);
	verdict(bad == 0, "no step breaks a rule");
	verdict(shared > 0, "the seeds have steps of several hosts");
}

/* ---- chosen systems ---- */

static const struct shape six_racks = {.hosts          = 120,
				       .racks          = 6,
				       .ranks_per_host = 2,
				       .voters         = 3,
				       .pools          = 40,
				       .rd_fac         = 2,
				       .full_percent   = 50};

/* The worst of ten seeds. Here every host can be spared, so every step must pass. */
static struct outcome
worst_of(struct shape shape, struct health_step_rules rules)
{
	struct outcome worst = {0};

	for (uint64_t seed = 0; seed < 10; seed++) {
		struct outcome o = run(shape, rules, seed, 0);

		worst.steps =
		    o.violation != NULL || o.refused > 0 ? SIZE_MAX : MAX(worst.steps, o.steps);
		worst.mixed = MAX(worst.mixed, o.mixed);
	}
	printf("# %s: %zu steps, %zu of several racks\n", treatments[rules.purpose], worst.steps,
	       worst.mixed);
	return worst;
}

static void
run_cases(void)
{
	struct health_step_rules drain = {HEALTH_FOR_DRAIN, .max_hosts = 20};
	struct health_step_rules hold  = {HEALTH_FOR_HOLD, .max_hosts = 20};
	struct shape             shape = six_racks;
	struct outcome           o     = worst_of(shape, drain);

	verdict(o.steps == 6 && o.mixed == 0, "six racks are drained rack by rack");
	shape.placement = PLACE_RANDOM;
	verdict(worst_of(shape, drain).steps <= 8, "at most 8 steps with replicas anywhere");
	shape.placement = PLACE_FIRST;
	verdict(worst_of(shape, drain).steps <= 8, "at most 8 steps with all replicas in one rack");
	shape              = six_racks;
	shape.full_percent = 82; /* 110 hosts have room for that, and 109 have not */
	verdict(worst_of(shape, drain).steps == 12, "the space limits a drain");
	o = worst_of(six_racks, hold);
	verdict(o.steps == 60 && o.mixed == 0, "rd_fac limits a hold");
	shape                   = six_racks;
	shape.racks_are_domains = true;
	verdict(worst_of(shape, hold).steps == 6,
		"a rack that is one fault domain is held at once");
	shape        = six_racks;
	shape.rd_fac = 0;
	verdict(run(shape, hold, 0, 0).steps == 120, "a host that cannot be spared goes alone");
	hold.allow_unavailable = true;
	verdict(worst_of(shape, hold).steps == 6, "its pools may be accepted as unavailable");
}

/* For scripts/bench: lines of a name, a value and a unit. */
static void
measure(void)
{
	static const unsigned    sizes[] = {0, 32, 512};
	static const char *const names[] = {"all", "some", "half"};
	struct shape             shape   = six_racks;
	size_t                   most    = 0;

	for (shape.placement = 0; shape.placement <= PLACE_FIRST; shape.placement++)
		most = MAX(most,
			   run(shape, (struct health_step_rules){HEALTH_FOR_DRAIN, false, 20}, 0, 0)
			       .steps);
	printf("six_racks %zu steps\n", most);
	shape       = six_racks;
	shape.hosts = 1024;
	shape.racks = 32;
	shape.pools = 500;
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
		for (enum health_purpose purpose = 0; purpose <= HEALTH_FOR_DRAIN; purpose++) {
			struct outcome o;

			shape.pool_hosts    = sizes[i];
			shape.is_only_timed = sizes[i] > 32;
			o = run(shape, (struct health_step_rules){purpose, false, 32}, 0, 0);
			must(o.violation == NULL && o.refused == 0);
			printf("%s_%s %.3f s\n", treatments[purpose], names[i], o.seconds);
		}
}

int
main(int argc, char **argv)
{
	uint64_t n;

	if (argc == 2 && str_eq(argv[1], "measure")) {
		measure();
		return 0;
	}
	if (argc != 3 || str_to_u64(argv[2], 10, &n) < 0 ||
	    (!str_eq(argv[1], "seeds") && !str_eq(argv[1], "large"))) {
		(void)fputs("usage: steps_sim seeds N | large N | measure\n", stderr);
		return 2;
	}
	if (str_eq(argv[1], "large")) {
		run_seeds(n, 1024, 500);
	} else {
		run_seeds(n, 0, 0);
		run_cases();
	}
	printf("1..%u\n", n_tests);
	return n_failed > 0;
}
