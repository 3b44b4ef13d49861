/* Draws the actions of a seed, runs the scripted sequences, and prints TAP. */
#include <inttypes.h>
#include <unistd.h>

#include "common/log.h"
#include "sim.h"

#define ACTIONS      60
#define SETTLE_TRIES 60
#define REPLAY_EVERY 16
#define BROKEN_SEEDS 100
#define NEW          0 /* as a uid */

static const char *const violations[_VIOLATION_MAX] = {
    [NO_VIOLATION]       = "none",
    [CHANGED]            = "a committed event has changed",
    [VANISHED]           = "a committed event has vanished",
    [STORED_TWICE]       = "an event is committed twice",
    [FALSE_CONFIRMATION] = "an event is confirmed but not committed",
    [NO_PROGRESS]        = "no event is committed after the faults have ended",
    [NO_CONVERGENCE]     = "the replicas differ after the faults have ended",
};

static const char *const occasion_names[_OCCASION_MAX] = {
    [SAW_COMMIT]        = "committed events",
    [SAW_ADOPTION]      = "batches that a new leader took",
    [SAW_PARTIAL_BATCH] = "batches with more to follow",
    [SAW_TWO_LEADERS]   = "elections beside a leader",
    [SAW_NEW_VOTERS]    = "changes of the voters",
    [SAW_TORN_WRITE]    = "crashes within a write",
    [SAW_REPAIR]        = "damaged files of a settled system",
    [SAW_EXCUSE]        = "replies of a replica that cannot store",
};

static char    *directory;
static unsigned n_tests, n_failed;

static void
verdict(bool ok, const char *name)
{
	n_failed += !ok;
	printf("%s %u - %s\n", ok ? "ok" : "not ok", ++n_tests, name);
}

static void
begin(uint64_t seed, unsigned voters, FILE *trace)
{
	world = (struct world){.random = seed, .now_ms = 1, .expects_safety = true, .trace = trace};
	hosts_create(directory, voters);
}

static enum violation
end(void)
{
	hosts_destroy();
	vec_fini(&world.tasks);
	vec_fini(&world.committed);
	return world.violation;
}

static struct host *
any_host(void)
{
	return &world.hosts.v[draw(HOSTS)];
}

static void
report_one(struct host *h, uint64_t uid)
{
	host_report(h, &uid, 1);
}

/* Ends all faults. A new event must then be committed, and all voters must have the history. */
static void
settle(void)
{
	unsigned fault_percent = world.fault_percent;
	uint64_t uid           = ++world.n_events;
	bool     is_settled    = false;

	note("the faults end");
	world.fault_percent = 0;
	world.garbles       = false;
	network_partition(0);
	vec_foreach (&world.hosts, h) {
		h->is_torn = h->disk_fails = false;
		host_start(h);
	}
	for (unsigned i = 0; i < SETTLE_TRIES && !is_settled; i++) {
		raft_heartbeats();
		for (unsigned k = 0; k < HOSTS && raft_leader() == NULL; k++)
			raft_campaign(any_host(), ALL_HOSTS);
		if (raft_leader() != NULL && !world.is_confirmed[uid])
			report_one(raft_leader(), uid);
		run_for(500);
		is_settled = world.is_confirmed[uid] && world.n_in_flight == 0 &&
			     (!world.expects_safety || check_converged());
	}
	if (!is_settled)
		fail(world.is_confirmed[uid] ? NO_CONVERGENCE : NO_PROGRESS);
	world.fault_percent = fault_percent;
}

/* ---- random actions ---- */

/* Also a deposed leader gets events. Those without a confirmation are reported again. */
static void
report_some(void)
{
	vec_foreach (&world.hosts, h) {
		bool     is_burst            = chance(4) && world.n_events < EVENTS_MAX / 4;
		size_t   n                   = is_burst ? SRV_BATCH_MAX : 1 + draw(3);
		uint64_t uids[SRV_BATCH_MAX] = {0};

		if (!h->is_leading || world.n_events > EVENTS_MAX / 2)
			continue;
		for (size_t i = 0; i < MIN(n, world.n_events) && !is_burst; i++) {
			uint64_t uid = world.n_events - draw(MIN(world.n_events, (uint64_t)4));

			uids[i] = world.is_confirmed[uid] ? NEW : uid;
		}
		host_report(h, uids, n);
	}
}

static void
elect(void)
{
	struct host *h = any_host();

	raft_campaign(h, chance(50) ? ALL_HOSTS : (unsigned)draw(ALL_HOSTS + 1));
}

static void
partition(void)
{
	network_partition((unsigned)draw(ALL_HOSTS + 1));
}

static void
isolate_leader(void)
{
	if (raft_leader() != NULL)
		network_partition(BIT(raft_leader()->index));
}

static void
cut_one_way(void)
{
	struct host *from = any_host();
	struct host *to   = any_host();

	note("host %u does not reach host %u", from->index, to->index);
	if (from != to)
		from->reaches &= ~BIT(to->index);
}

static void
heal(void)
{
	network_partition(0);
}

static void
crash(void)
{
	host_crash(any_host());
}

static void
crash_soon(void)
{
	struct host *h = any_host();

	h->is_torn     = true;
	h->writes_left = 1 + draw(4);
}

static void
start_all(void)
{
	vec_foreach (&world.hosts, h)
		host_start(h);
}

static void
change_voters(void)
{
	raft_toggle_voter(any_host());
}

/* With one damaged file at a time, the other replicas must restore it. */
static void
damage(void)
{
	struct host *h = any_host();

	if (!world.expects_safety) {
		host_damage(h, true);
		h->disk_fails = chance(30);
		world.garbles = true;
		return;
	}
	if (!chance(25))
		return;
	settle();
	if (world.violation != NO_VIOLATION || (raft_leader()->voters & BIT(h->index)) == 0 ||
	    raft_leader()->voters == BIT(h->index))
		return;
	if (chance(70))
		host_crash(h);
	host_damage(h, false);
	occasions[SAW_REPAIR]++;
	settle();
}

static void
act(void)
{
	static const struct {
		unsigned weight; /* of 100 */
		void (*run)(void);
	} actions[] = {
	    {38, report_some}, {12, elect},        {5, partition}, {7, isolate_leader},
	    {3, cut_one_way},  {9, heal},          {4, crash},     {5, crash_soon},
	    {9, start_all},    {5, change_voters}, {3, damage},
	};
	uint64_t lot = draw(100);
	size_t   i   = 0;

	while (lot >= actions[i].weight)
		lot -= actions[i++].weight;
	actions[i].run();
}

static bool
has_working_leader(void)
{
	const struct host *leader = raft_leader();

	return leader != NULL && (leader->voters == BIT(leader->index) ||
				  (leader->voters & leader->reaches) != BIT(leader->index));
}

static enum violation
run_seed(uint64_t seed, bool never_adopts, FILE *trace)
{
	static const unsigned voters[] = {0x1, 0x7, 0x7, 0x7, 0x1f};
	static const unsigned faults[] = {0, 5, 15};

	begin(seed, voters[seed % ARRAY_SIZE(voters)], trace);
	world.fault_percent  = faults[seed % ARRAY_SIZE(faults)];
	world.expects_safety = seed % 7 != 0;
	world.never_adopts   = never_adopts;
	for (unsigned i = 0; i < ACTIONS && world.violation == NO_VIOLATION; i++) {
		if (!has_working_leader() && chance(60))
			raft_campaign(any_host(), ALL_HOSTS);
		act();
		if (chance(70))
			raft_heartbeats();
		run_for(draw(chance(25) ? 3000 : 120));
	}
	if (world.violation == NO_VIOLATION)
		settle();
	return end();
}

static void
run_seeds(uint64_t first, uint64_t n)
{
	unsigned bad = 0, unequal = 0;
	bool     saw_all = true;

	for (uint64_t seed = first; seed < first + n; seed++) {
		enum violation v   = run_seed(seed, false, NULL);
		uint32_t       crc = world.trace_crc;

		if (v != NO_VIOLATION && bad++ < 20)
			printf("# seed %" PRIu64 ": %s\n", seed, violations[v]);
		if (seed % REPLAY_EVERY == 0)
			unequal += run_seed(seed, false, NULL) != v || world.trace_crc != crc;
	}
	printf("# %" PRIu64 " seeds from %" PRIu64 ", %u failed\n", n, first, bad);
	verdict(bad == 0, "random sequences keep the invariants");
	verdict(unequal == 0, "a seed replays exactly");
	for (size_t i = 0; i < _OCCASION_MAX; i++) {
		printf("# %s: %" PRIu64 "\n", occasion_names[i], occasions[i]);
		saw_all = saw_all && occasions[i] > 0;
	}
	verdict(saw_all, "the seeds reach each of these");
}

static bool
finds_the_broken_rule(void)
{
	for (uint64_t seed = 0; seed < BROKEN_SEEDS; seed++)
		if (run_seed(seed, true, NULL) == CHANGED)
			return true;
	return false;
}

/* ---- scripted sequences ---- */

static void
lead(unsigned index, unsigned side)
{
	network_partition(side);
	raft_campaign(&world.hosts.v[index], ALL_HOSTS);
	run_for(500);
}

/* Host 0 is cut off with [elected, 1, 2]. The others commit [elected, elected, 2]. */
static void
give_one_event_the_same_seq_twice(void)
{
	begin(1, 0x7, NULL);
	lead(0, 0);
	network_partition(BIT(0));
	host_report(&world.hosts.v[0], (uint64_t[]){NEW, NEW}, 2);
	lead(1, BIT(0));
	report_one(&world.hosts.v[1], 2);
	run_for(500);
}

static enum violation
deposed_leader_follows(void)
{
	give_one_event_the_same_seq_twice();
	network_partition(0);
	raft_heartbeats();
	run_for(5000);
	settle();
	return end();
}

static enum violation
deposed_leader_leads_again(void)
{
	give_one_event_the_same_seq_twice();
	lead(0, 0);
	settle();
	return end();
}

/* Host 0 crashes after the header and one of its ten events that were never committed. */
static enum violation
crash_within_a_truncation(void)
{
	begin(1, 0x7, NULL);
	lead(0, 0);
	network_partition(BIT(0));
	host_report(&world.hosts.v[0], (uint64_t[10]){NEW}, 10);
	run_for(500);
	/* Host 1 writes its first event, and reaches host 0 but not host 2 with it. */
	raft_campaign(&world.hosts.v[1], ALL_HOSTS);
	while (world.hosts.v[1].log->leader.phase != SRV_PHASE_ACTIVE)
		run_for(1);
	network_partition(BIT(2));
	raft_heartbeats();
	world.hosts.v[0].is_torn     = true;
	world.hosts.v[0].writes_left = 2;
	run_for(5000);
	host_start(&world.hosts.v[0]);
	lead(0, BIT(1));
	settle();
	return end();
}

int
main(int argc, char **argv)
{
	uint64_t n = 0, first = 0;

	if (argc < 3 || argc > 4 || str_to_u64(argv[2], 10, &n) < 0 ||
	    (argc == 4 && str_to_u64(argv[3], 10, &first) < 0)) {
		(void)fputs("usage: eventlog_sim seeds N [FIRST] | trace SEED\n", stderr);
		return 2;
	}
	log_set_level(LOG_LEVEL_DISABLED);
	directory = must_have(str_format("%s/eventlog_sim.XXXXXX", getenv("TMPDIR") ?: "/tmp"));
	(void)must_have(mkdtemp(directory));
	if (str_eq(argv[1], "trace")) {
		enum violation v;

		(void)setvbuf(stdout, NULL, _IOLBF, 0); /* an assertion may end it */
		v = run_seed(n, false, stdout);
		verdict(v == NO_VIOLATION, violations[v]);
	} else {
		run_seeds(first, n);
		verdict(finds_the_broken_rule(),
			"seeds find a leader that ignores newer histories");
		verdict(deposed_leader_follows() == NO_VIOLATION,
			"a follower whose last event was reported again drops those before it");
		verdict(deposed_leader_leads_again() == NO_VIOLATION, "so does a new leader");
		verdict(crash_within_a_truncation() == NO_VIOLATION,
			"a crash while a replica drops events leaves no gap");
	}
	printf("1..%u\n", n_tests);
	must(rmdir(directory));
	free(directory);
	return n_failed > 0;
}
