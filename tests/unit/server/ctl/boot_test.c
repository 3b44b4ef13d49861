/*
 * Runs the state machine in a model of a host with two engines, through every order of events. The
 * search is breadth-first and ends when no event leads to a new state, so it has no depth limit.
 * The invariants read only the model, never the machine's state. A failure prints its shortest history.
 */
#include "server/ctl/boot.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ENGINES   2
#define NODES_MAX ((size_t)1 << 19)
#define SLOTS     (2 * NODES_MAX)

#define TWO_WRITERS      "two operations change the storage"
#define DURING_PREPARE   "the drives are used during their preparation"
#define ENGINE_AT_CHANGE "an engine uses storage that is being changed"
#define TWO_OWNERS       "a drive has two owners"
#define RANK_MISSED      "StartRanks misses a rank"
#define START_REFUSED    "StartRanks is refused without a command in its way"

enum disk { BLANK, NO_RANK, RANK_MOUNTED, RANK_UNMOUNTED, DISKS };
enum job { PLAIN, FORCED, AUTO, ERASE, JOBS };
/* From CLAIMED on, the job owns the storage. */
enum stage { IDLE, EXAMINING, ASKING, CLAIMED, AWAITS_DRIVES, AWAITS_ENGINES, WRITING };

/* Only bytes, so that it can be hashed and compared. */
struct host {
	uint8_t phase, owner; /* of the machine */
	bool    has_auto_format, has_probe;
	struct engine {
		uint8_t state, disk;
		bool    has_rank, is_cancelled, is_held;
	} engines[ENGINES];
	uint8_t jobs[JOBS];
	bool    is_preparing, has_auto_formatted, has_started, is_stopping, start_waits;
	bool    is_scanning;
};

/* Faults that the server has had. Each distorts one answer of the machine. */
static enum old_fault {
	NO_FAULT,
	START_DOES_NOT_WAIT,
	START_IGNORES_MOUNT,
	FORMAT_IGNORES_PREPARATION,
	AUTO_FORMAT_IGNORES_COMMAND,
	AUTO_FORMAT_REFUSES_START,
	SCAN_IGNORES_START,
	FORMAT_IGNORES_SCAN,
} old_fault;

static const char *violation; /* the first */

static void
require(bool holds, const char *otherwise)
{
	if (!holds && violation == NULL)
		violation = otherwise;
}

/* ---- the machine, and what the server does with its answers ---- */

static void
start_engine(struct host *h, struct engine *e)
{
	if (!h->is_stopping && e->state == HAR_STATE_STOPPED)
		e->state = HAR_STATE_CHECKING;
}

static bool
has_worker(const struct engine *e)
{
	return e->state == HAR_STATE_CHECKING || e->state == HAR_STATE_PREPARING ||
	       e->state == HAR_STATE_STOPPING;
}

static void
kill_engines(struct host *h)
{
	for (struct engine *e = h->engines; e < h->engines + ENGINES; e++) {
		if (e->state == HAR_STATE_READY)
			e->state = HAR_STATE_STOPPING;
		e->is_cancelled = has_worker(e);
	}
}

static enum srv_boot_action
send_event(struct host *h, enum srv_boot_event event)
{
	struct srv_boot b = {h->phase, h->owner, h->has_auto_format, h->has_probe};
	bool            hides_owner =
	    old_fault == AUTO_FORMAT_IGNORES_COMMAND && event == SRV_BOOT_AUTO_FORMAT_DONE;
	enum srv_boot_action action;

	if (hides_owner)
		b.owner = SRV_OWNER_NONE;
	action       = srv_boot_step(&b, event);
	h->phase     = (uint8_t)b.phase;
	h->has_probe = b.has_probe;
	if (!hides_owner)
		h->owner = (uint8_t)b.owner;

	if (action != SRV_BOOT_DO_NOTHING && action != SRV_BOOT_DO_REFUSE)
		require(!h->is_stopping && !h->has_started, "the boot continues after its end");
	if (action == SRV_BOOT_DO_PREPARE)
		h->is_preparing = true;
	if (action == SRV_BOOT_DO_AUTO_FORMAT) {
		require(h->has_auto_format && !h->has_auto_formatted, "an unwanted --auto-format");
		require(!h->is_preparing, DURING_PREPARE);
		h->has_auto_formatted = true;
		h->jobs[AUTO]         = EXAMINING;
	}
	if (action == SRV_BOOT_DO_START_ENGINES) {
		require(h->has_auto_format == h->has_auto_formatted && h->jobs[AUTO] != EXAMINING,
			"the engines overtake --auto-format");
		h->has_started = true;
		for (size_t i = 0; i < ENGINES; i++)
			start_engine(h, &h->engines[i]);
	}
	return action;
}

static enum srv_boot_verdict
ask(const struct host *h, enum srv_boot_request request)
{
	struct srv_boot        b = {h->phase, h->owner, h->has_auto_format, h->has_probe};
	struct srv_boot_engine engines[ENGINES];

	for (size_t i = 0; i < ENGINES; i++) {
		engines[i] = (struct srv_boot_engine){h->engines[i].state, h->engines[i].has_rank};
		engines[i].has_drives = old_fault != SCAN_IGNORES_START;
		if (old_fault == START_IGNORES_MOUNT && engines[i].state == HAR_STATE_PREPARING)
			engines[i].has_rank = true;
	}
	if (old_fault == START_DOES_NOT_WAIT && request == SRV_BOOT_FIND_RANKS)
		return SRV_BOOT_GO;
	if (old_fault == FORMAT_IGNORES_PREPARATION && request == SRV_BOOT_BEGIN_FORMAT &&
	    b.phase == SRV_BOOT_PREPARING)
		b.phase = SRV_BOOT_PREPARED;
	if (old_fault == AUTO_FORMAT_REFUSES_START && b.owner == SRV_OWNER_AUTO_FORMAT)
		b.owner = SRV_OWNER_FORMAT;
	if (old_fault == FORMAT_IGNORES_SCAN && request == SRV_BOOT_BEGIN_FORMAT)
		b.has_probe = false;
	return srv_boot_admit(&b, request, engines, ENGINES);
}

static bool
command_owns_storage(const struct host *h)
{
	return h->jobs[PLAIN] >= CLAIMED || h->jobs[FORCED] >= CLAIMED || h->jobs[ERASE] >= CLAIMED;
}

static void
shut_down(struct host *h)
{
	h->is_stopping = true;
	(void)send_event(h, SRV_BOOT_SHUTDOWN);
	kill_engines(h);
}

static void
end_job(struct host *h, enum job job, bool has_failed)
{
	bool is_owner = h->jobs[job] >= CLAIMED;

	h->jobs[job] = IDLE;
	if (is_owner)
		(void)send_event(h, SRV_BOOT_OWNER_DONE);
	if (job != AUTO)
		return;
	if (!has_failed)
		(void)send_event(h, SRV_BOOT_AUTO_FORMAT_DONE);
	else if (send_event(h, SRV_BOOT_AUTO_FORMAT_FAILED) == SRV_BOOT_DO_EXIT)
		shut_down(h);
}

static void
claim(struct host *h, enum job job)
{
	static const enum srv_boot_event claims[JOBS] = {
	    SRV_BOOT_FORMAT_CLAIMS, SRV_BOOT_FORMAT_CLAIMS, SRV_BOOT_AUTO_FORMAT_CLAIMS,
	    SRV_BOOT_ERASE_CLAIMS};
	bool is_taken = command_owns_storage(h) || h->jobs[AUTO] >= CLAIMED;

	if (send_event(h, claims[job]) == SRV_BOOT_DO_REFUSE) {
		require(is_taken || (job == AUTO && h->is_stopping), "free storage is refused");
		end_job(h, job, false);
		return;
	}
	require(!is_taken, TWO_WRITERS);
	h->jobs[job] = CLAIMED;
}

/* ---- events; one that cannot happen now changes nothing ---- */

static void
drives_prepared(struct host *h, unsigned unused)
{
	if (!h->is_preparing)
		return;
	h->is_preparing = false;
	(void)send_event(h, SRV_BOOT_DRIVES_DONE);
}

static void
engine_worker_ends(struct host *h, unsigned index)
{
	struct engine *e = &h->engines[index];

	if (e->is_held)
		return;
	if (e->state == HAR_STATE_CHECKING) {
		e->has_rank = e->disk == RANK_MOUNTED;
		e->state    = e->disk == BLANK ? HAR_STATE_AWAIT_FORMAT : HAR_STATE_PREPARING;
	} else if (e->state == HAR_STATE_PREPARING) {
		e->disk     = RANK_MOUNTED; /* it has joined, if it had no rank */
		e->has_rank = true;
		e->state    = HAR_STATE_READY;
	}
	if (e->is_cancelled || e->state == HAR_STATE_STOPPING)
		e->state = HAR_STATE_STOPPED;
	if (e->is_cancelled && !e->has_rank && e->disk != BLANK)
		e->disk = NO_RANK; /* nobody can expect the server to know it */
	e->is_cancelled = false;
	e->is_held      = h->is_scanning && e->state == HAR_STATE_PREPARING;
}

static void
engine_exits(struct host *h, unsigned index)
{
	if (h->engines[index].state == HAR_STATE_READY)
		h->engines[index].state = HAR_STATE_STOPPING;
}

static void
job_arrives(struct host *h, unsigned job)
{
	if (h->jobs[job] != IDLE)
		return;
	if (job == PLAIN)
		h->jobs[job] = EXAMINING;
	else
		claim(h, job);
}

static void
job_asks_replicas(struct host *h, unsigned job)
{
	if (h->jobs[job] != EXAMINING)
		return;
	h->jobs[job] = ASKING;
	(void)send_event(h, SRV_BOOT_AUTO_FORMAT_WAITS);
}

static void
replicas_answer(struct host *h, unsigned job)
{
	if (h->jobs[job] == ASKING)
		claim(h, job);
}

static void
begin_change(struct host *h, enum job job)
{
	enum srv_boot_verdict verdict = SRV_BOOT_GO;

	if (job != ERASE)
		verdict = ask(h, SRV_BOOT_BEGIN_FORMAT);
	if (verdict == SRV_BOOT_WAIT) {
		h->jobs[job] = AWAITS_DRIVES;
		return;
	}
	require((verdict == SRV_BOOT_GO) == (job == ERASE || !h->is_stopping),
		"a shutdown, and nothing else, must keep a format from beginning");
	if (verdict != SRV_BOOT_GO) {
		end_job(h, job, true);
		return;
	}
	if (job == FORCED || job == ERASE)
		kill_engines(h);
	h->jobs[job] = AWAITS_ENGINES;
}

static void
complete_change(struct host *h, enum job job)
{
	if (job == ERASE)
		shut_down(h);
	for (struct engine *e = h->engines; e < h->engines + ENGINES; e++) {
		if (job == FORCED || e->disk == BLANK)
			e->disk = NO_RANK;
		if (e->state == HAR_STATE_AWAIT_FORMAT && !h->is_stopping)
			e->state = HAR_STATE_PREPARING;
		if (h->has_started && e->disk == NO_RANK)
			start_engine(h, e);
	}
	end_job(h, job, false);
}

static void
job_continues(struct host *h, unsigned job)
{
	bool destroys = job == FORCED || job == ERASE;

	switch (h->jobs[job]) {
	case EXAMINING:
		claim(h, job);
		break;
	case CLAIMED:
	case AWAITS_DRIVES:
		begin_change(h, job);
		break;
	case AWAITS_ENGINES:
		if (ask(h, destroys ? SRV_BOOT_DESTROY_STORAGE : SRV_BOOT_FORMAT_UNUSED) !=
		    SRV_BOOT_GO)
			break;
		for (size_t i = 0; i < ENGINES; i++)
			require(!has_worker(&h->engines[i]), ENGINE_AT_CHANGE);
		h->jobs[job] = WRITING;
		break;
	case WRITING:
		complete_change(h, job);
		break;
	default:
		break;
	}
}

static void
job_fails(struct host *h, unsigned job)
{
	if (h->jobs[job] != IDLE)
		end_job(h, job, true);
}

static void
start_arrives(struct host *h, unsigned unused)
{
	if (ask(h, SRV_BOOT_QUEUE_START) == SRV_BOOT_GO)
		h->start_waits = true;
	else
		require(command_owns_storage(h), START_REFUSED);
}

/* One that is overdue goes on with the ranks that are known. */
static void
start_continues(struct host *h, unsigned is_overdue)
{
	enum srv_boot_verdict verdict = ask(h, SRV_BOOT_FIND_RANKS);

	if (!h->start_waits || (verdict == SRV_BOOT_WAIT && !is_overdue))
		return;
	h->start_waits = false;
	if (verdict == SRV_BOOT_TOO_LATE) {
		require(h->is_stopping, START_REFUSED);
		return;
	}
	if (ask(h, SRV_BOOT_START_RANKS) != SRV_BOOT_GO) {
		require(is_overdue || command_owns_storage(h), START_REFUSED);
		return;
	}
	for (struct engine *e = h->engines; e < h->engines + ENGINES; e++) {
		require(is_overdue || e->has_rank || e->disk < RANK_MOUNTED, RANK_MISSED);
		if (e->has_rank)
			start_engine(h, e);
	}
}

static void
scan_arrives(struct host *h, unsigned unused)
{
	if (ask(h, SRV_BOOT_PROBE) != SRV_BOOT_GO)
		return;
	require(!h->is_scanning, TWO_OWNERS);
	require(!h->is_preparing, DURING_PREPARE);
	h->is_scanning = true;
	(void)send_event(h, SRV_BOOT_PROBE_BEGINS);
}

static void
scan_ends(struct host *h, unsigned unused)
{
	if (!h->is_scanning)
		return;
	h->is_scanning = false;
	for (size_t i = 0; i < ENGINES; i++)
		h->engines[i].is_held = false;
	(void)send_event(h, SRV_BOOT_PROBE_DONE);
}

static void
signal_arrives(struct host *h, unsigned unused)
{
	shut_down(h);
}

static const struct event {
	const char *name;
	void (*happen)(struct host *h, unsigned arg);
	unsigned arg;
	bool     is_certain; /* It needs no timer, no failure and nobody outside the host. */
} events[] = {
    {"the drives are prepared", drives_prepared, 0, true},
    {"the worker of engine 0 ends", engine_worker_ends, 0, true},
    {"the worker of engine 1 ends", engine_worker_ends, 1, true},
    {"engine 0 exits", engine_exits, 0, false},
    {"engine 1 exits", engine_exits, 1, false},
    {"a format arrives", job_arrives, PLAIN, false},
    {"the format continues", job_continues, PLAIN, true},
    {"the format fails", job_fails, PLAIN, false},
    {"a forced format arrives", job_arrives, FORCED, false},
    {"the forced format continues", job_continues, FORCED, true},
    {"the forced format fails", job_fails, FORCED, false},
    {"--auto-format asks the replicas", job_asks_replicas, AUTO, false},
    {"the replicas answer", replicas_answer, AUTO, false},
    {"--auto-format continues", job_continues, AUTO, true},
    {"--auto-format fails", job_fails, AUTO, false},
    {"an erase arrives", job_arrives, ERASE, false},
    {"the erase continues", job_continues, ERASE, true},
    {"the erase fails", job_fails, ERASE, false},
    {"StartRanks arrives", start_arrives, 0, false},
    {"StartRanks continues", start_continues, false, true},
    {"StartRanks is overdue", start_continues, true, false},
    {"a scan arrives", scan_arrives, 0, false},
    {"the scan ends", scan_ends, 0, true},
    {"a stop signal arrives", signal_arrives, 0, false},
};

/* ---- invariants of a state ---- */

static void
check_storage(const struct host *h)
{
	for (const struct engine *e = h->engines; e < h->engines + ENGINES; e++) {
		require(!h->is_preparing || e->state == HAR_STATE_STOPPED, DURING_PREPARE);
		require(!h->is_scanning || e->state != HAR_STATE_PREPARING || e->is_held,
			TWO_OWNERS);
		for (enum job job = 0; job < JOBS; job++) {
			if (h->jobs[job] != WRITING)
				continue;
			/* An erase touches no drive. */
			require(!h->is_preparing || job == ERASE, DURING_PREPARE);
			require(!h->is_scanning || job == ERASE, TWO_OWNERS);
			/* A plain format skips the engines that ran at its beginning. */
			if ((job == PLAIN || job == AUTO) && har_state_has_process(e->state))
				continue;
			require(!has_worker(e) && e->state != HAR_STATE_READY, ENGINE_AT_CHANGE);
		}
	}
}

/* For a host on which nothing more is certain to happen. */
static void
check_nothing_hangs(const struct host *h)
{
	require(h->has_started || h->is_stopping, "the engines never start");
	require(!h->start_waits, "StartRanks hangs");
	for (enum job job = 0; job < JOBS; job++)
		require(h->jobs[job] == IDLE || h->jobs[job] == ASKING,
			"a format or an erase hangs");
}

/* ---- the search ---- */

static struct search {
	struct node {
		struct host         host;
		const struct node  *parent;
		const struct event *event;
	} nodes[NODES_MAX];
	size_t             n_nodes;
	const struct node *slots[SLOTS];
	struct node        latest; /* where the violation is */
} search;

static void
add_if_new(const struct node *node)
{
	const uint8_t *bytes = (const uint8_t *)&node->host;
	uint64_t       slot  = 0;

	for (size_t i = 0; i < sizeof(node->host); i++)
		slot = (slot * 1000003 + bytes[i]) % (SLOTS - 1);
	for (; search.slots[slot] != NULL; slot = (slot + 1) % SLOTS)
		if (memcmp(&search.slots[slot]->host, bytes, sizeof(node->host)) == 0)
			return;
	assert_true(search.n_nodes < NODES_MAX);
	search.nodes[search.n_nodes] = *node;
	search.slots[slot]           = &search.nodes[search.n_nodes++];
}

static void
add_first_states(bool has_auto_format)
{
	struct node resumed = {
	    .host = {.has_auto_format = has_auto_format,
		     .has_started     = true,
		     .engines         = {{HAR_STATE_READY, RANK_MOUNTED, true, false},
					 {HAR_STATE_AWAIT_FORMAT, BLANK, false, false}}}};

	(void)send_event(&resumed.host, SRV_BOOT_HANDED_OVER);
	add_if_new(&resumed);
	for (unsigned disks = 0; disks < DISKS * DISKS; disks++) {
		struct node booted = {.host.has_auto_format = has_auto_format};

		booted.host.engines[0].disk = (uint8_t)(disks % DISKS);
		booted.host.engines[1].disk = (uint8_t)(disks / DISKS);
		(void)send_event(&booted.host, SRV_BOOT_LISTENING);
		add_if_new(&booted);
	}
}

static void
expand(const struct node *from)
{
	struct node *to          = &search.latest;
	bool         can_advance = false;

	for (const struct event *e = events; e < events + ARRAY_SIZE(events); e++) {
		*to = (struct node){from->host, from, e};
		e->happen(&to->host, e->arg);
		check_storage(&to->host);
		if (violation != NULL)
			return;
		if (memcmp(&to->host, &from->host, sizeof(to->host)) == 0)
			continue;
		can_advance = can_advance || e->is_certain;
		add_if_new(to);
	}
	*to = *from;
	if (!can_advance)
		check_nothing_hangs(&from->host);
}

/* Returns the first violation, or "". */
static const char *
explore(enum old_fault fault)
{
	old_fault = fault;
	violation = NULL;
	memset(&search, 0, sizeof(search));
	add_first_states(false);
	add_first_states(true);
	for (size_t i = 0; i < search.n_nodes && violation == NULL; i++)
		expand(&search.nodes[i]);
	if (violation == NULL)
		return "";
	print_message("# %s\n", violation);
	for (const struct node *n = &search.latest; n->event != NULL; n = n->parent)
		print_message("#   after: %s (phase=%s owner=%s)\n", n->event->name,
			      srv_boot_phase_name(n->host.phase),
			      srv_boot_owner_name(n->host.owner));
	return violation;
}

static void
every_order_of_events_keeps_the_invariants(void **state)
{
	unsigned phases = 1U << SRV_BOOT_NEW, owners = 0;

	assert_string_equal(explore(NO_FAULT), "");
	print_message("# %zu states\n", search.n_nodes);
	for (size_t i = 0; i < search.n_nodes; i++) {
		phases |= 1U << search.nodes[i].host.phase;
		owners |= 1U << search.nodes[i].host.owner;
	}
	assert_int_equal(phases, (1U << _SRV_BOOT_PHASE_MAX) - 1);
	assert_int_equal(owners, (1U << _SRV_OWNER_MAX) - 1);
}

static void
the_search_finds_each_old_fault(void **state)
{
	assert_string_equal(explore(START_DOES_NOT_WAIT), RANK_MISSED);
	assert_string_equal(explore(START_IGNORES_MOUNT), RANK_MISSED);
	assert_string_equal(explore(FORMAT_IGNORES_PREPARATION), DURING_PREPARE);
	assert_string_equal(explore(AUTO_FORMAT_IGNORES_COMMAND), ENGINE_AT_CHANGE);
	assert_string_equal(explore(AUTO_FORMAT_REFUSES_START), START_REFUSED);
	assert_string_equal(explore(SCAN_IGNORES_START), TWO_OWNERS);
	assert_string_equal(explore(FORMAT_IGNORES_SCAN), TWO_OWNERS);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_order_of_events_keeps_the_invariants),
	    cmocka_unit_test(the_search_finds_each_old_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
