/* The inputs: faults, mistakes and commands. Each picks its own hosts, and does nothing if none fits. */
#include "sim.h"

#define CHOICE_MS 5000
#define YEAR_S    (365LL * 86400)

static struct host *
any_host(struct world *w)
{
	/* The spare hosts come after the replicas. */
	return &w->hosts[draw(w, 6) == 0 ? draw(w, w->size + 2) : draw(w, w->size)];
}

static unsigned
all_replicas(const struct world *w)
{
	return BIT(w->size) - 1;
}

static void
restart(struct world *w, struct host *h)
{
	host_kill(w, h);
	host_start(w, h);
}

static void
stop_all(struct world *w)
{
	note(w, "all are stopped");
	EACH(i)
	host_kill(w, &w->hosts[i]);
}

/* In any order, with pauses, and sometimes without one of them. */
static void
start_all(struct world *w)
{
	unsigned first = (unsigned)draw(w, HOSTS);

	EACH(i)
	{
		struct host *h = &w->hosts[(first + i) % HOSTS];

		if (h->up || h->list == 0 || draw(w, 8) == 0)
			continue;
		note(w, "h%u is started", h->index);
		host_start(w, h);
		run_for(w, draw(w, 3) == 0 ? draw(w, 3000) : 0);
	}
}

static struct host *
any_leader(struct world *w)
{
	unsigned first = (unsigned)draw(w, HOSTS);

	EACH(i)
	{
		struct host *h = &w->hosts[(first + i) % HOSTS];

		if (host_leads(h) && !h->disk.dir.takeover_pending && raft_has_quorum(w, h))
			return h;
	}
	return NULL;
}

/* ---- faults ---- */

static void
crash(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "h%u is killed", h->index);
	host_kill(w, h);
}

static void
bounce(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "h%u is restarted", h->index);
	restart(w, h);
}

static void
power_cycle(struct world *w)
{
	stop_all(w);
	start_all(w);
}

static void
fail_disk(struct world *w)
{
	struct host *h = any_host(w);

	if (!h->up || !host_is_replica(h) || (!srv_life_is_open(&h->life) && h->io_ms == 0))
		return;
	note(w, "the disk of h%u fails once", h->index);
	h->io_ms  = 0;
	h->leader = -1;
	host_send(w, h, SRV_LIFE_ERROR);
}

static void
partition(struct world *w)
{
	struct host *a = any_host(w), *b = any_host(w);
	uint64_t     kind = draw(w, 3);

	note(w, "cut of kind %d between h%u and h%u", (int)kind, a->index, b->index);
	w->cut[a->index] |= BIT(b->index);
	if (kind == 1)
		w->cut[b->index] |= BIT(a->index);
	if (kind == 2) /* a is isolated */
		EACH(i)
		{
			w->cut[a->index] |= BIT(i);
			w->cut[i] |= BIT(a->index);
		}
	EACH(i)
	w->cut[i] &= ~BIT(i);
}

static void
heal(struct world *w)
{
	note(w, "the network is healed");
	EACH(i)
	w->cut[i] = 0;
}

static void
set_clock(struct world *w)
{
	any_host(w)->clock_s = (int64_t)draw(w, 2 * YEAR_S) - YEAR_S;
}

void
admin_edit_list(struct world *w, struct host *h, unsigned list)
{
	note(w, "h%u lists 0x%x", h->index, list);
	h->list = list;
	restart(w, h);
}

static void
edit_list(struct world *w)
{
	struct host   *h       = any_host(w);
	const unsigned lists[] = {0, all_replicas(w), (unsigned)draw(w, BIT(w->size + 2))};

	admin_edit_list(w, h, lists[draw(w, ARRAY_SIZE(lists))] | BIT(h->index));
}

/* All configurations get the spare hosts too. */
static void
grow_lists(struct world *w)
{
	stop_all(w);
	for (unsigned i = 0; i < w->size + 2; i++)
		w->hosts[i].list = BIT(w->size + 2) - 1;
	note(w, "all list the spare hosts");
	start_all(w);
	for (unsigned i = w->size; i < w->size + 2; i++)
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORMATTED);
}

static void
take_snapshot(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "the storage of h%u is copied", h->index);
	h->snapshot = h->disk;
}

static void
roll_back(struct world *w)
{
	struct host *h = any_host(w);

	if (!h->snapshot.formatted)
		return;
	note(w, "h%u is rolled back", h->index);
	host_kill(w, h);
	host_lose_directory(w, h);
	h->disk = h->snapshot;
	host_start(w, h);
}

static void
clone_directory(struct world *w)
{
	struct host *from = any_host(w), *to = any_host(w);

	if (from == to || from->disk.dir.kind != DIR_OWN || !to->disk.formatted)
		return;
	note(w, "h%u gets the directory of h%u", to->index, from->index);
	host_kill(w, to);
	host_lose_directory(w, to);
	to->disk.dir = from->disk.dir;
	truth_of(w, to->disk.dir.generation.id)->hosts |= BIT(to->index);
	host_start(w, to);
}

static void
corrupt_content(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "the database of h%u goes wrong", h->index);
	h->disk.dir.is_corrupt = h->disk.dir.kind == DIR_OWN;
}

static void
lose_directory(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "h%u loses its directory", h->index);
	host_kill(w, h);
	host_lose_directory(w, h);
	host_start(w, h);
}

static void
wipe(struct world *w, struct host *h)
{
	host_lose_directory(w, h);
	h->disk.formatted = h->disk.has_traces = h->disk.has_rank = h->disk.has_last = false;
	h->disk.replaces_rank                                                        = false;
	h->disk.system = h->disk.joined = 0;
	h->disk.follows                 = (struct db_ref){0};
}

static void
lose_storage(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "h%u loses its storage, and is formatted", h->index);
	host_kill(w, h);
	wipe(w, h);
	host_start(w, h);
	run_for(w, draw(w, 1000));
	host_format(w, h, SRV_LIFE_RESUME_FORMATTED);
	h->disk.replaces_rank = draw(w, 2) != 0 && h->disk.formatted;
}

/* ---- commands ---- */

void
admin_create_system(struct world *w, unsigned hosts)
{
	note(w, "0x%x are formatted as a system", hosts);
	EACH(i)
	if ((hosts & BIT(i)) != 0) {
		host_kill(w, &w->hosts[i]);
		wipe(w, &w->hosts[i]);
		w->hosts[i].list = hosts;
		host_start(w, &w->hosts[i]);
	}
	EACH(i)
	if ((hosts & BIT(i)) != 0) {
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORMATTED);
		run_for(w, draw(w, 200));
		if (draw(w, 4) == 0)
			w->hosts[0].snapshot = w->hosts[0].disk;
	}
	run_for(w, 2000);
}

void
admin_add_members(struct world *w, unsigned hosts, unsigned replicas)
{
	EACH(i)
	if ((hosts & BIT(i)) != 0) {
		admin_edit_list(w, &w->hosts[i], replicas);
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORMATTED);
	}
	run_for(w, 1000);
}

/* A host is tried as a system of its own. */
static void
make_foreign(struct world *w)
{
	struct host *h    = &w->hosts[draw(w, w->size + 2)];
	unsigned     list = h->list;

	admin_create_system(w, BIT(h->index));
	(void)admin_change(w, h);
	if (list != 0 && draw(w, 2) == 0)
		admin_edit_list(w, h, list);
}

static void
stamp(const struct world *w, struct host *leader, struct entry *e)
{
	e->is_first_of_leader = e->admin_ns != leader->own_admin_ns;
	e->admin_ns = sys_stamp_next(e->admin_ns, wall_ns(w, leader), e->is_first_of_leader);
	leader->own_admin_ns = e->admin_ns;
}

bool
admin_change(struct world *w, struct host *h)
{
	struct entry *e;
	uint64_t      change;

	if (h == NULL || !host_leads(h) || h->disk.dir.takeover_pending || w->n_changes == 64)
		return false;
	e = raft_append(h);
	if (e == NULL)
		return false;
	note(w, "h%u takes change %u", h->index, w->n_changes);
	change = 1ULL << w->n_changes++;
	e->changes |= change;
	stamp(w, h, e);
	e->version++;
	truth_of(w, h->disk.dir.generation.id)->admin_ns = wall_ns(w, h);
	raft_tick(w, h);
	if (h->disk.dir.commit < h->disk.dir.n)
		return false;
	w->coverage->changes++;
	w->acknowledged |= change;
	h->in_use = true;
	return true;
}

static void
change(struct world *w)
{
	(void)admin_change(w, any_leader(w));
}

/* One replica is rolled back and one lags, so the majority lacks a committed change. */
static void
lose_a_commit(struct world *w)
{
	struct host *rolled = any_host(w), *lagging = any_host(w);

	note(w, "h%u will be rolled back, and h%u lags", rolled->index, lagging->index);
	rolled->snapshot = rolled->disk;
	host_kill(w, lagging);
	run_for(w, 3000);
	change(w);
	run_for(w, 200);
	stop_all(w);
	host_lose_directory(w, rolled);
	rolled->disk = rolled->snapshot;
	host_start(w, rolled);
	host_start(w, lagging);
	run_for(w, 3000);
	start_all(w);
}

/* A host's storage appears at another address. The original may come back. */
static void
move(struct world *w)
{
	struct host *from = any_host(w), *to = &w->hosts[w->size + draw(w, 2)];

	if (from == to || from->disk.dir.kind != DIR_OWN)
		return;
	note(w, "h%u moves to h%u", from->index, to->index);
	host_kill(w, from);
	host_kill(w, to);
	host_lose_directory(w, to);
	to->disk = from->disk;
	truth_of(w, to->disk.dir.generation.id)->hosts |= BIT(to->index);
	admin_edit_list(w, to, (from->list & ~BIT(from->index)) | BIT(to->index));
	run_for(w, 2000);
}

/* A copy of a host boots at a spare address and lists only itself. The original goes on. */
static void
boot_clone(struct world *w)
{
	struct host *from = any_host(w), *to = &w->hosts[w->size + draw(w, 2)];

	if (from == to || from->disk.dir.kind != DIR_OWN)
		return;
	note(w, "h%u boots as a clone of h%u", to->index, from->index);
	host_kill(w, to);
	host_lose_directory(w, to);
	to->disk = from->disk;
	truth_of(w, to->disk.dir.generation.id)->hosts |= BIT(to->index);
	admin_edit_list(w, to, BIT(to->index));
}

static void
force_format(struct world *w)
{
	unsigned hosts = (unsigned)draw(w, BIT(w->size));

	note(w, "0x%x are formatted by force", hosts);
	EACH(i)
	if ((hosts & BIT(i)) != 0)
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORCED);
}

/* Any host may have a copy, also one that is no replica. */
static void
force_format_one(struct world *w)
{
	struct host *h = &w->hosts[draw(w, HOSTS)];

	note(w, "h%u is formatted by force", h->index);
	host_format(w, h, SRV_LIFE_RESUME_FORCED);
}

/* Replicas that the leader does not reach keep their copies. */
static void
erase(struct world *w)
{
	const struct host *leader = any_leader(w);
	unsigned           hosts  = 0;

	if (leader == NULL)
		return;
	EACH(i)
	if ((leader->replicas & BIT(i)) != 0 && reaches(w, leader, &w->hosts[i]))
		hosts |= BIT(i);
	note(w, "0x%x are erased and formatted", hosts);
	EACH(i)
	if ((hosts & BIT(i)) != 0) {
		host_kill(w, &w->hosts[i]);
		host_save_directory(w, &w->hosts[i]);
		wipe(w, &w->hosts[i]);
		host_start(w, &w->hosts[i]);
	}
	EACH(i)
	if ((hosts & BIT(i)) != 0)
		host_format(w, &w->hosts[i], SRV_LIFE_RESUME_FORMATTED);
}

static void
add_or_remove(struct world *w)
{
	struct host  *leader = any_leader(w);
	struct host  *h      = &w->hosts[draw(w, w->size + 2)];
	struct entry *e      = leader != NULL && leader != h ? raft_append(leader) : NULL;

	if (e == NULL)
		return;
	e->version++;
	stamp(w, leader, e);
	if ((e->voters & BIT(h->index)) != 0) {
		note(w, "h%u is told to remove h%u", leader->index, h->index);
		e->removed |= BIT(h->index);
		w->ever_removed |= BIT(h->index);
	} else {
		note(w, "h%u is told to add h%u", leader->index, h->index);
		e->removed &= ~BIT(h->index);
		if (!host_is_replica(h))
			admin_edit_list(w, h, leader->replicas | BIT(h->index));
		host_format(w, h, SRV_LIFE_RESUME_FORMATTED);
	}
	e->added = (e->added | e->voters | BIT(h->index)) & ~e->removed;
}

void
admin_recover(struct world *w, struct host *h)
{
	if (h->disk.dir.kind < DIR_OWN)
		return;
	note(w, "ms recover on h%u", h->index);
	host_kill(w, h);
	seed(w, h, SYS_ORIGIN_RECOVER, last_entry(&h->disk.dir), (struct sys_descent){0});
}

static void
recover(struct world *w)
{
	if (draw(w, 3) != 0)
		stop_all(w);
	admin_recover(w, any_host(w));
	start_all(w);
}

static void
back_up(struct world *w)
{
	const struct host *leader = any_leader(w);

	if (leader != NULL)
		w->backup = leader->disk.dir;
}

/* A host of another system restores with --other-system. */
static void
restore(struct world *w)
{
	struct host       *h = any_host(w);
	struct sys_descent d = {.source = &w->backup.generation, .system_id = h->disk.system};

	if (w->backup.kind != DIR_OWN || !h->disk.formatted || !host_is_replica(h))
		return;
	if (draw(w, 3) != 0)
		stop_all(w);
	host_kill(w, h);
	if (draw(w, 4) == 0 && (d.system_id == 0 || d.system_id == d.source->system_id)) {
		h->disk.system = d.system_id = 1000 + w->n_generations; /* a new identity */
		h->disk.follows              = (struct db_ref){0};
		h->disk.joined               = 0;
	}
	note(w, "ms restore on h%u", h->index);
	seed(w, h, SYS_ORIGIN_RESTORE, last_entry(&w->backup), d);
	start_all(w);
}

/* On a host that kept its storage, after all replicas were lost. The running hosts get its address. */
void
admin_restore(struct world *w, struct host *h)
{
	note(w, "ms restore on h%u, which becomes the only replica", h->index);
	host_kill(w, h);
	seed(w, h, SYS_ORIGIN_RESTORE, last_entry(&w->backup),
	     (struct sys_descent){.source = &w->backup.generation, .system_id = h->disk.system});
	EACH(i)
	if (w->hosts[i].up || i == h->index)
		admin_edit_list(w, &w->hosts[i], BIT(h->index));
}

/* The replicas are thought lost, and are replaced. They may come back. */
static void
replace_replicas(struct world *w)
{
	struct host *h = &w->hosts[w->size + draw(w, 2)];

	if (w->backup.kind != DIR_OWN || !h->disk.has_rank || host_is_replica(h))
		return;
	EACH(i)
	if (host_is_replica(&w->hosts[i]))
		host_kill(w, &w->hosts[i]);
	admin_restore(w, h);
	run_for(w, 2000);
	if (draw(w, 2) == 0)
		start_all(w);
}

/* A recovery is made, but its host stays off. */
static void
forget_recovery(struct world *w)
{
	struct host *h = any_host(w);

	stop_all(w);
	admin_recover(w, h);
	EACH(i)
	if (i != h->index)
		host_start(w, &w->hosts[i]);
	run_for(w, 3000);
	change(w);
}

/* Until its first join under a new identity, a host cannot tell that system's databases apart. */
void
admin_order_stop(struct world *w, const struct host *leader)
{
	unsigned hosts = leader != NULL && host_leads(leader) ? members_obeying(w, leader) : 0;

	EACH(i)
	if ((hosts & BIT(i)) != 0 && w->hosts[i].disk.joined != 0 &&
	    w->hosts[i].disk.joined != leader->disk.dir.generation.id)
		fail(w, FOREIGN_ORDER);
}

static void
order_stop(struct world *w)
{
	admin_order_stop(w, any_leader(w));
}

void
admin_choose(struct world *w, struct host *h)
{
	if (!h->up || !srv_life_is_open(&h->life) ||
	    (!srv_life_has_conflict(&h->life) && !h->life.split_brain.exists))
		return;
	note(w, "h%u is chosen", h->index);
	h->chosen_id                                   = h->disk.dir.generation.id;
	truth_of(w, h->disk.dir.generation.id)->chosen = true;
	h->chosen                                      = true;
	h->chosen_ms                                   = w->now_ms + CHOICE_MS;
}

static void
choose(struct world *w)
{
	admin_choose(w, any_host(w));
	if (draw(w, 4) == 0) /* two administrators at once */
		admin_choose(w, any_host(w));
}

static void
reexec(struct world *w)
{
	struct host *h = any_host(w);

	note(w, "reexec on h%u", h->index);
	host_reexec(w, h);
}

/* To upstream's server and back. Some replicas may miss the export. */
static void
export_and_take_over(struct world *w)
{
	stop_all(w);
	EACH(i)
	{
		struct directory *d = &w->hosts[i].disk.dir;

		if (d->kind != DIR_OWN || draw(w, 8) == 0)
			continue;
		note(w, "ms export on h%u", i);
		d->kind = DIR_UPSTREAM;
		d->term = (uint16_t)((d->generation.number * 1000) + last_entry(d)->version);
		w->hosts[i].disk.has_traces = true;
	}
	start_all(w);
}

void
admin_act(struct world *w)
{
	static void (*const actions[])(struct world *) = {
	    change,
	    change,
	    change,
	    change,
	    change,
	    crash,
	    crash,
	    bounce,
	    bounce,
	    start_all,
	    power_cycle,
	    fail_disk,
	    partition,
	    partition,
	    heal,
	    set_clock,
	    set_clock,
	    edit_list,
	    edit_list,
	    grow_lists,
	    take_snapshot,
	    take_snapshot,
	    roll_back,
	    roll_back,
	    clone_directory,
	    lose_storage,
	    lose_directory,
	    make_foreign,
	    force_format,
	    force_format_one,
	    corrupt_content,
	    erase,
	    add_or_remove,
	    add_or_remove,
	    recover,
	    recover,
	    back_up,
	    back_up,
	    restore,
	    restore,
	    choose,
	    reexec,
	    lose_a_commit,
	    move,
	    boot_clone,
	    back_up,
	    replace_replicas,
	    replace_replicas,
	    forget_recovery,
	    order_stop,
	    order_stop,
	    export_and_take_over,
	};

	if (draw(w, 3) == 0)
		change(w);
	actions[draw(w, ARRAY_SIZE(actions))](w);
}
