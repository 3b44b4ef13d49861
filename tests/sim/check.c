/* The invariants. They use the ground truth of the world, not the rules under test. */
#include <inttypes.h>

#include "sim.h"

#define SPLIT_BRAIN_MS 9000 /* a routine pause, and two polls that wait for a silent host */
#define SETTLE_MS      20000
#define REPAIRS        12
#define REPORT_SETS    20

static unsigned
count(unsigned hosts)
{
	return (unsigned)__builtin_popcount(hosts);
}

void
fail(struct world *w, enum violation v)
{
	if (w->violation == NO_VIOLATION)
		w->violation = v;
}

/* ---- who may replace a copy ---- */

/* Whether a leader of the copy's generation has at least half of its group, or has the host itself. */
static bool
has_own_leader(const struct world *w, const struct host *h)
{
	const struct srv_copy *leader = &h->poll.answers[h->life.winner[1] - '0'].copy;
	unsigned               own    = last_entry(&h->disk.dir)->voters;
	unsigned               shared = 0;

	for (size_t i = 0; i < leader->n_voters; i++)
		shared += (own & BIT(leader->voters[i] - 1)) != 0;
	return (own & BIT(h->index)) == 0 || srv_copy_has_voter(leader, HOST_ID(h->index)) ||
	       2 * shared >= count(own);
}

/* What happened counts, not the reason that the replica gives. */
void
check_set_aside(struct world *w, const struct host *h)
{
	const struct directory *d      = &h->disk.dir;
	const struct truth     *own    = truth_of(w, d->generation.id);
	const struct truth     *winner = truth_of(w, h->life.target.id);

	note(w, "h%u sets generation %" PRIu64 " aside for %" PRIu64 ", reason %d", h->index,
	     own->id, winner->id, h->life.reason);
	w->coverage->discards[h->life.reason]++;
	if (d->kind == DIR_UPSTREAM) { /* its files are kept, and the election compared the logs */
		if (winner->converted || h->life.target.origin != SYS_ORIGIN_FORMAT ||
		    count(winner->hosts) > count(h->replicas) / 2)
			return;
	} else if (winner->chosen) {
		return;
	} else if (own == winner) {
		if ((w->ever_removed & BIT(h->index)) != 0 || d->is_corrupt ||
		    (h->life.winner[0] != '\0' && has_own_leader(w, h)))
			return;
	} else if ((winner->made_for & 1ULL << (own - w->truth)) != 0) {
		if ((last_entry(d)->changes & ~winner->seen) != 0)
			fail(w, CHANGE_LOST);
		return;
	}
	fail(w, own->system != winner->system ? LOST_TO_OTHER_SYSTEM : LOST_WITHOUT_COMMAND);
}

static void
check_changes_survive(struct world *w)
{
	uint64_t found = w->reported | w->saved | w->destroyed;

	EACH(i)
	found |= last_entry(&w->hosts[i].disk.dir)->changes;
	if ((w->acknowledged & ~found) != 0)
		fail(w, CHANGE_LOST);
}

void
check_some_stay(struct world *w, const struct srv_copy *copies, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (srv_history_must_discard(copies, n, i).winner == NULL)
			return;
	fail(w, ALL_DISCARD);
}

void
check_report_sets(struct world *w)
{
	struct srv_copy       copies[5];
	struct sys_generation made[4];
	unsigned              first = w->n_generations;

	w->n_generations += ARRAY_SIZE(made);
	for (unsigned set = 0; set < REPORT_SETS; set++) {
		for (unsigned i = 0; i < ARRAY_SIZE(made); i++) {
			struct sys_descent d = {
			    .parent = i > 0 && draw(w, 2) == 0 ? &made[draw(w, i)] : NULL};

			made[i] = (struct sys_generation){
			    .id         = 1000 + first + i,
			    .origin     = d.parent != NULL ? SYS_ORIGIN_RESTORE : SYS_ORIGIN_FORMAT,
			    .started_ns = draw(w, 100) * 1000000000};
			sys_generation_descend(&made[i], &d);
			w->truth[first + i] = (struct truth){.admin_ns = draw(w, 100) * 1000000000};
		}
		for (unsigned i = 0; i < ARRAY_SIZE(copies); i++) {
			unsigned voters = (draw(w, 2) == 0 ? (unsigned)draw(w, 32) : 0) | BIT(i);

			copies[i] = (struct srv_copy){.host       = HOST_ID(i),
						      .generation = made[draw(w, ARRAY_SIZE(made))],
						      .leader     = draw(w, 2) * HOST_ID(i),
						      .admin_ns   = draw(w, 4) == 0,
						      .chosen     = draw(w, 16) == 0,
						      .names_us   = true};
			EACH(k)
			if ((voters & BIT(k)) != 0)
				copies[i].voters[copies[i].n_voters++] = HOST_ID(k);
		}
		check_some_stay(w, copies, ARRAY_SIZE(copies));
	}
	w->n_generations = first;
}

/* ---- one leader ---- */

static bool
accepts_changes(struct world *w, const struct host *h)
{
	return host_leads(h) && !h->disk.dir.takeover_pending && raft_has_quorum(w, h);
}

/* Leaders that cannot reach each other, or that no list connects, cannot know of each other. */
static bool
is_split_brain(struct world *w, const struct host *a, const struct host *b)
{
	return a->disk.dir.generation.system_id == b->disk.dir.generation.system_id &&
	       reaches(w, a, b) && reaches(w, b, a) &&
	       ((a->replicas & BIT(b->index)) != 0 || (b->replicas & BIT(a->index)) != 0);
}

/* Whether it reaches members that are no replicas, and all of them have joined a successor. */
static bool
is_superseded(struct world *w, const struct host *leader)
{
	const struct directory *d    = &leader->disk.dir;
	const struct truth     *own  = truth_of(w, d->generation.id);
	unsigned                left = 0;

	EACH(i)
	{
		const struct host *h = &w->hosts[i];

		if ((last_entry(d)->members & ~leader->poll.hosts & BIT(i)) == 0 || h == leader)
			continue;
		if (!reaches(w, leader, h) || h->disk.joined == 0 ||
		    h->disk.system != own->system ||
		    (truth_of(w, h->disk.joined)->made_for & 1ULL << (own - w->truth)) == 0)
			return false;
		left++;
	}
	return left > 0 && !own->chosen;
}

static void
check_superseded(struct world *w, struct host *h)
{
	w->coverage->superseded += h->up && h->life.split_brain.is_superseded;
	if (!host_leads(h) || !is_superseded(w, h))
		h->superseded_ms = 0;
	else if (h->superseded_ms == 0)
		h->superseded_ms = w->now_ms;
	else if (w->now_ms - h->superseded_ms > SPLIT_BRAIN_MS)
		fail(w, SERVES_SUPERSEDED);
}

void
check_step(struct world *w)
{
	const struct host *leaders[HOSTS];
	size_t             n           = 0;
	bool               split_brain = false;

	check_changes_survive(w);
	EACH(i)
	check_superseded(w, &w->hosts[i]);
	EACH(i)
	if (host_leads(&w->hosts[i]))
		leaders[n++] = &w->hosts[i];
	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; k < i; k++) {
			const struct directory *a = &leaders[i]->disk.dir,
					       *b = &leaders[k]->disk.dir;

			if (!accepts_changes(w, leaders[i]) || !accepts_changes(w, leaders[k]))
				continue;
			/* A voter that was rolled back can vote twice in a term. Raft cannot prevent that. */
			if (a->generation.id == b->generation.id && a->term != b->term &&
			    last_entry(a)->voters == last_entry(b)->voters)
				fail(w, TWO_LEADERS);
			split_brain = split_brain || is_split_brain(w, leaders[i], leaders[k]);
		}
	}
	if (!split_brain)
		w->split_brain_ms = 0;
	else if (w->split_brain_ms == 0)
		w->split_brain_ms = w->now_ms;
	else if (w->now_ms - w->split_brain_ms > SPLIT_BRAIN_MS)
		fail(w, TWO_LEADERS);
}

/* ---- the end ---- */

static bool
is_excused(const struct host *h, const struct host *leader)
{
	uint64_t system = leader->disk.dir.generation.system_id;

	/* A member of this system must follow the leader. */
	if (h->up && h->disk.formatted && !host_is_replica(h))
		return h->disk.system != system || h->disk.joined == leader->disk.dir.generation.id;
	/* A takeover without a majority keeps upstream's files, and health names what it waits for. */
	if (!h->up || !h->disk.formatted || h->life.state == SRV_LIFE_TAKEOVER)
		return true;
	if ((last_entry(&leader->disk.dir)->removed & BIT(h->index)) != 0)
		return !host_has_data(h) || h->disk.dir.generation.system_id != system;
	/* The host belongs to another system, and says so. */
	return (h->life.state == SRV_LIFE_BLANK || h->life.state == SRV_LIFE_RETIRED) &&
	       !srv_history_same_system(h->disk.system, system);
}

/* The leader whose database all replicas have, or NULL. */
static struct host *
converged(struct world *w)
{
	EACH(i)
	{
		struct host            *leader = &w->hosts[i];
		const struct directory *d      = &leader->disk.dir;
		bool                    all    = accepts_changes(w, leader);

		EACH(k)
		{
			const struct host *h = &w->hosts[k];

			all =
			    all && (is_excused(h, leader) ||
				    (h->life.state == SRV_LIFE_SERVING && h->leader == (int)i &&
				     !srv_life_has_conflict(&h->life) &&
				     h->disk.dir.generation.id == d->generation.id &&
				     last_entry(&h->disk.dir)->changes == last_entry(d)->changes));
		}
		if (all)
			return leader;
	}
	return NULL;
}

bool
check_converged(struct world *w)
{
	return w->violation == NO_VIOLATION && converged(w) != NULL;
}

static bool
settles(struct world *w)
{
	for (unsigned ms = 0; ms < SETTLE_MS && w->violation == NO_VIOLATION; ms += 1000) {
		if (converged(w) != NULL)
			return true;
		run_for(w, 1000);
	}
	return converged(w) != NULL;
}

static bool
is_led(struct world *w, const struct host *h)
{
	return h->leader >= 0 && accepts_changes(w, &w->hosts[h->leader]);
}

/* Whether a host of the system that is no member follows a database that it will not leave for this one. */
static bool
has_stray_host(const struct world *w, const struct directory *d)
{
	EACH(i)
	{
		const struct host *h = &w->hosts[i];

		if (h->up && (last_entry(d)->members & BIT(i)) == 0 &&
		    h->disk.system == d->generation.system_id &&
		    !db_ref_may_follow(h->disk.follows, sys_generation_ref(&d->generation)))
			return true;
	}
	return false;
}

/* Does what health advises. Returns false if it would report neither a conflict nor a lost quorum. */
static bool
repair(struct world *w)
{
	struct host *source = NULL;
	bool         led    = false;
	unsigned     first  = (unsigned)draw(w, HOSTS);

	EACH(i)
	{
		struct host *h = &w->hosts[(first + i) % HOSTS];

		if (h->up && srv_life_is_open(&h->life) &&
		    (srv_life_has_conflict(&h->life) || h->life.split_brain.exists)) {
			w->coverage->conflicts++;
			admin_choose(w, h);
			return true;
		}
		led = led || accepts_changes(w, h);
		if (h->up && host_is_replica(h) && h->disk.dir.kind >= DIR_OWN && !is_led(w, h))
			source = h;
		if (accepts_changes(w, h) && has_stray_host(w, &h->disk.dir))
			source = h;
	}
	if (led && source == NULL)
		return false;
	if (source == NULL) {
		admin_create_system(w, w->hosts[0].list);
		return true;
	}
	EACH(i)
	host_kill(w, &w->hosts[i]);
	admin_recover(w, source);
	EACH(i)
	host_start(w, &w->hosts[i]);
	return true;
}

void
check_convergence(struct world *w)
{
	unsigned hosts = 0;

	note(w, "the faults end");
	EACH(i)
	{
		w->cut[i] = 0;
		hosts |= w->hosts[i].list;
	}
	EACH(i)
	{
		struct host *h = &w->hosts[i];

		if ((hosts & BIT(i)) == 0 && h->list == 0)
			continue;
		if (h->list != hosts)
			admin_edit_list(w, h, hosts);
		host_start(w, h);
		host_format(w, h, SRV_LIFE_RESUME_FORMATTED);
	}
	for (unsigned i = 0; i < REPAIRS && w->violation == NO_VIOLATION; i++) {
		if (settles(w))
			return;
		/* A leader may have been elected a moment ago. */
		if (!repair(w) && !settles(w))
			break;
	}
	EACH(i)
	{
		const struct host  *h = &w->hosts[i];
		const struct entry *e = last_entry(&h->disk.dir);

		if (h->up)
			note(w,
			     "h%u: %s, generation %" PRIu64 ", host system %" PRIu64
			     ", leader %d, voters 0x%x, removed 0x%x, replicas 0x%x, term %u, %u "
			     "entries",
			     i, srv_life_state_name(h->life.state), h->disk.dir.generation.id,
			     h->disk.system, h->leader, e->voters, e->removed, h->replicas,
			     h->disk.dir.term, h->disk.dir.n);
	}
	fail(w, NO_CONVERGENCE);
}
