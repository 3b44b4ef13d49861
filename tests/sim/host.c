/* One server: what driver.c and db_jobs.c do, on a directory in memory. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "sim.h"

#define POLL_MS 2000

static void step(struct world *w, struct host *h, struct srv_life_event e);

bool
host_has_data(const struct host *h)
{
	return h->open && srv_life_is_open(&h->life) && h->disk.dir.kind == DIR_OWN;
}

bool
host_is_replica(const struct host *h)
{
	return (h->list & BIT(h->index)) != 0;
}

static void
remove_directory(struct host *h)
{
	h->disk.dir.kind       = DIR_NONE;
	h->disk.dir.n          = 0;
	h->disk.dir.is_corrupt = false;
}

void
host_lose_directory(struct world *w, struct host *h)
{
	w->destroyed |= last_entry(&h->disk.dir)->changes;
	remove_directory(h);
}

void
host_save_directory(struct world *w, struct host *h)
{
	if (h->disk.dir.kind >= DIR_OWN && h->disk.dir.n > 0) {
		w->coverage->saves++;
		w->saved |= last_entry(&h->disk.dir)->changes;
	}
	if (h->disk.dir.kind == DIR_OWN && h->disk.dir.n > 0 && !h->disk.dir.is_corrupt)
		w->backup = h->disk.dir;
	remove_directory(h);
}

static uint64_t
age_ms(const struct world *w, const struct host *h)
{
	return h->heard_ms != 0 ? w->now_ms - h->heard_ms : UINT64_MAX;
}

bool
host_leads(const struct host *h)
{
	return h->up && h->leader == (int)h->index && h->life.state == SRV_LIFE_SERVING;
}

void
host_copy(const struct world *w, const struct host *h, struct srv_copy *ret)
{
	const struct directory *d = &h->disk.dir;

	*ret = (struct srv_copy){.host          = HOST_ID(h->index),
				 .generation    = d->generation,
				 .data_version  = last_entry(d)->version,
				 .applied_index = d->n,
				 .checksum      = d->is_corrupt ? (uint32_t)HOST_ID(h->index) : 0,
				 .checksum_kind = 1,
				 .names_us      = true,
				 .admin_ns      = last_entry(d)->admin_ns,
				 .chosen = h->chosen && h->chosen_id == h->disk.dir.generation.id};
	ret->is_superseded =
	    srv_history_is_superseded(&d->generation, h->disk.system, h->disk.follows);
	if (srv_life_is_open(&h->life) && h->leader >= 0 && w->now_ms - h->heard_ms < SRV_LEADER_MS)
		ret->leader = HOST_ID(h->leader);
	EACH(i)
	if ((last_entry(d)->voters & BIT(i)) != 0)
		ret->voters[ret->n_voters++] = HOST_ID(i);
}

/* ---- polls ---- */

static Replicas__State
state_of(const struct host *h)
{
	enum srv_life_state s = h->life.state;

	if (s == SRV_LIFE_RETIRED || !host_is_replica(h))
		return REPLICAS__STATE__NO_REPLICA;
	if (s == SRV_LIFE_FAILED || s == SRV_LIFE_DIVERGED)
		return REPLICAS__STATE__FAILED;
	if (s == SRV_LIFE_TAKEOVER)
		return REPLICAS__STATE__TAKING_OVER;
	if (host_has_data(h))
		return REPLICAS__STATE__RUNNING;
	if (srv_life_is_open(&h->life) || s == SRV_LIFE_BLANK || s == SRV_LIFE_ADOPTING ||
	    !h->disk.formatted)
		return REPLICAS__STATE__EMPTY;
	return REPLICAS__STATE__STARTING;
}

static char *
text(const char *s)
{
	return (char *)(uintptr_t)s; /* protobuf-c has no const fields */
}

static void
answer_with_group(const struct host *peer, struct answer *a)
{
	EACH(i)
	if ((last_entry(&peer->disk.dir)->voters & BIT(i)) != 0) {
		a->group[i] = (Replicas__Replica){.address = text(addresses[i]), .voter = true};
		a->group_list[a->resp.n_group++] = &a->group[i];
	}
}

static void
answer_for_database(struct world *w, const struct host *peer, unsigned asker, struct answer *a)
{
	const struct entry          *e = last_entry(&peer->disk.dir);
	Replicas__ReplicaStatusResp *m = &a->resp;

	host_copy(w, peer, &a->copy);
	srv_copy_to_wire(&a->copy, &a->history);
	m->history      = &a->history;
	m->is_leader    = host_leads(peer);
	m->leader       = text(peer->leader >= 0 ? addresses[peer->leader] : "");
	m->age_ms       = age_ms(w, peer);
	m->data_version = e->version;
	m->fenced       = peer->life.state == SRV_LIFE_FENCED;
	m->standing     = (e->voters & BIT(asker)) != 0 ? REPLICAS__STANDING__MEMBER
							: REPLICAS__STANDING__STRANGER;
	if ((e->removed & BIT(asker)) != 0)
		m->standing = REPLICAS__STANDING__REMOVED;
	answer_with_group(peer, a);
}

void
host_answer(struct world *w, const struct host *peer, unsigned asker, struct answer *a)
{
	const struct srv_upstream *u = &peer->life.vote.own;

	a->resp     = (Replicas__ReplicaStatusResp){.state          = state_of(peer),
						    .leader         = text(""),
						    .age_ms         = UINT64_MAX,
						    .group          = a->group_list,
						    .replicas       = a->replicas,
						    .takeover       = &a->takeover,
						    .host_system    = peer->disk.system,
						    .follows        = peer->disk.follows.id,
						    .follows_number = peer->disk.follows.number};
	a->takeover = (Replicas__Takeover){.term         = u->position.term,
					   .index        = u->position.index,
					   .ballot       = u->ballot,
					   .is_candidate = u->is_candidate};
	a->list     = peer->replicas;
	EACH(i)
	if ((peer->replicas & BIT(i)) != 0)
		a->replicas[a->resp.n_replicas++] = text(addresses[i]);
	if (srv_life_is_open(&peer->life))
		answer_for_database(w, peer, asker, a);
}

static void
ask(struct world *w, struct host *h, struct host *peer)
{
	struct srv_life_asker asker = {.address    = addresses[h->index],
				       .host       = HOST_ID(h->index),
				       .generation = h->open ? &h->disk.dir.generation : NULL,
				       .admin_ns   = last_entry(&h->disk.dir)->admin_ns,
				       .has_data   = host_has_data(h),
				       .chosen =
					   h->chosen && h->chosen_id == h->disk.dir.generation.id};

	/* A leader confirms that it is one before it tells a replica's standing. */
	if (host_leads(peer) && !h->poll.routine && !raft_has_quorum(w, peer))
		return;
	host_answer(w, peer, h->index, &h->poll.answers[peer->index]);
	h->poll.answered |= BIT(peer->index);
	if (host_is_replica(peer))
		step(w, peer, (struct srv_life_event){.type = SRV_LIFE_ASKED, .asker = &asker});
}

static void
start_poll(struct world *w, struct host *h)
{
	struct poll *p = &h->poll;

	p->hosts = h->replicas;
	if (h->disk.dir.kind == DIR_OWN && h->life.state != SRV_LIFE_UNMOUNTED)
		p->hosts |= last_entry(&h->disk.dir)->voters;
	else
		p->hosts |= h->list;
	for (size_t i = 0; i < h->life.n_peers; i++)
		if (h->life.peers[i].is_caller)
			p->hosts |= BIT(h->life.peers[i].host - 1);
	p->routine =
	    h->life.state == SRV_LIFE_UNMOUNTED ||
	    (host_has_data(h) && h->leader >= 0 && w->now_ms - h->heard_ms < SRV_LEADER_MS);
	p->hosts   = (p->hosts | (p->routine ? 0 : p->hint)) & ~BIT(h->index);
	p->unasked = p->hosts;
	p->end_ms  = w->now_ms + 1 + (TICK_MS * draw(w, 3));
	if ((p->hosts & w->cut[h->index]) != 0)
		p->end_ms = w->now_ms + POLL_MS;
	p->answered = 0;
}

static void
finish_poll(struct world *w, struct host *h)
{
	static struct srv_poll_memory mem;
	struct poll                  *p = &h->poll;
	struct srv_peer               peers[HOSTS];
	struct srv_member_report      members[HOSTS];
	const char                   *replicas[HOSTS];
	char                          removed[4 * HOSTS] = "";
	struct srv_copy               own;
	struct srv_poll_self          self = {.address    = addresses[h->index],
					      .replicas   = replicas,
					      .is_routine = p->routine,
					      .copy       = h->open ? &own : NULL,
					      .removed    = removed,
					      .age_ms     = age_ms(w, h)};
	struct srv_poll_result       *r;
	size_t                        n = 0, len = 0;

	host_copy(w, h, &own);
	p->end_ms = p->hint = 0;
	EACH(i)
	{
		Replicas__ReplicaStatusResp *m =
		    (p->answered & BIT(i)) != 0 ? &p->answers[i].resp : NULL;

		if ((h->replicas & BIT(i)) != 0)
			replicas[self.n_replicas++] = addresses[i];
		if ((last_entry(&h->disk.dir)->removed & BIT(i)) != 0)
			len += (size_t)snprintf(removed + len, sizeof(removed) - len, "%s,",
						addresses[i]);
		if ((p->hosts & BIT(i)) == 0)
			continue;
		memcpy(peers[n].address, addresses[i], sizeof("h0"));
		peers[n++].status = m;
		if (m != NULL && m->age_ms < SRV_LEADER_MS && !m->fenced && m->leader[0] != '\0')
			p->hint = BIT(m->leader[1] - '0');
	}
	r                  = srv_poll_result_build(&self, peers, n, &mem);
	r->awaits_majority = h->disk.dir.takeover_pending;
	r->random          = 1 + draw(w, UINT32_MAX);
	r->members         = members;
	r->n_members       = r->has_own ? members_ask(w, h, members) : 0;
	step(w, h, (struct srv_life_event){.type = SRV_LIFE_POLLED, .result = r});
}

/* Requests arrive in any tick of the poll, so its answers are of different ages. */
static void
advance_poll(struct world *w, struct host *h)
{
	struct poll *p = &h->poll;

	EACH(i)
	{
		if ((p->unasked & BIT(i)) == 0 || (p->end_ms > w->now_ms && draw(w, 3) == 0))
			continue;
		p->unasked &= ~BIT(i);
		if (reaches(w, h, &w->hosts[i]))
			ask(w, h, &w->hosts[i]);
	}
	if (p->end_ms <= w->now_ms)
		finish_poll(w, h);
}

/* ---- work on the directory ---- */

static void
examine(struct host *h, struct srv_life_directory *ret)
{
	const struct directory *d      = &h->disk.dir;
	const struct entry     *e      = last_entry(d);
	unsigned                others = e->voters & ~BIT(h->index);

	*ret = (struct srv_life_directory){.has_traces = h->disk.has_traces};
	if (d->kind == DIR_UPSTREAM) {
		ret->is_upstream  = true;
		ret->position     = (struct mig_position){d->term, d->n, 0};
		ret->data_version = e->version;
		return;
	}
	if (d->kind != DIR_NONE)
		ret->generation = d->generation;
	if (d->kind != DIR_OWN)
		return;
	ret->n_voters    = (size_t)__builtin_popcount(e->voters);
	ret->is_in_group = (e->voters & BIT(h->index)) != 0;
	ret->found =
	    others != 0 && (others & (h->replicas | (ret->is_in_group ? e->added : 0))) == 0
		? SYS_DB_UNLISTED
		: SYS_DB_GROUP;
	if (h->disk.superseded_id == d->generation.id) {
		ret->other_running_id = h->disk.other_running_id;
		memcpy(h->poll.members, h->disk.answers, sizeof(h->poll.members));
	}
	h->disk.last     = d->generation;
	h->disk.has_last = true;
}

static void
adopt(struct host *h)
{
	struct directory *d = &h->disk.dir;

	assert(d->kind == DIR_NONE || d->kind == DIR_EMPTY);
	if (d->kind == DIR_NONE || d->generation.id != h->life.target.id) {
		d->generation = h->life.target;
		d->term = d->n = d->commit = 0;
	}
	d->kind          = DIR_EMPTY;
	h->disk.last     = h->life.target;
	h->disk.has_last = true;
}

static void
bootstrap(struct world *w, struct host *h)
{
	const struct srv_begin_view *v = &h->life.view;

	if ((h->disk.has_rank && !h->fresh) || h->disk.replaces_rank)
		fail(w, SECOND_DATABASE);
	seed(w, h, SYS_ORIGIN_FORMAT, NULL, (struct sys_descent){0});
	w->truth[w->n_generations - 1].provisional = v->n_away + v->n_starting > v->n_blank;
}

static void
finish_io(struct world *w, struct host *h)
{
	struct srv_life_directory found = {0};
	struct directory         *d     = &h->disk.dir;

	h->io_ms = 0;
	assert(h->io == SRV_LIFE_CLOSING || !h->open);
	switch (h->io) {
	case SRV_LIFE_EXAMINING:
		examine(h, &found);
		break;
	case SRV_LIFE_BOOTSTRAPPING:
		bootstrap(w, h);
		break;
	case SRV_LIFE_MOVING:
		seed(w, h, SYS_ORIGIN_RECOVER, last_entry(d),
		     (struct sys_descent){.is_copy = true});
		break;
	case SRV_LIFE_CONVERTING:
		seed(w, h, SYS_ORIGIN_TAKEOVER, last_entry(d),
		     (struct sys_descent){.stored_system = h->life.vote.system_id});
		d->takeover_pending = h->life.vote.needs_majority;
		h->disk.has_traces  = true;
		break;
	case SRV_LIFE_SETTING_ASIDE:
		check_set_aside(w, h);
		w->reported |= last_entry(d)->changes;
		h->in_use          = false;
		d->kind            = DIR_NONE;
		d->n               = 0;
		d->is_corrupt      = false;
		h->disk.has_traces = true;
		if (h->life.reason != SRV_DISCARD_REMOVED)
			adopt(h);
		break;
	case SRV_LIFE_ADOPTING:
		adopt(h);
		break;
	case SRV_LIFE_AMENDING:
		d->generation = h->life.target;
		break;
	default:
		assert(h->io == SRV_LIFE_CLOSING);
	}
	step(w, h, (struct srv_life_event){.type = SRV_LIFE_DONE, .directory = &found});
}

/* ---- events and actions ---- */

static void
start_io(struct world *w, struct host *h)
{
	assert(h->io_ms == 0);
	h->open        = h->life.state == SRV_LIFE_OPENING;
	h->leader      = -1;
	h->heard_ms    = 0;
	h->election_ms = w->now_ms + 1000 + draw(w, 1000);
	if (h->open) {
		host_send(w, h, SRV_LIFE_DONE);
		return;
	}
	h->io    = h->life.state;
	h->io_ms = w->now_ms + 1 + (TICK_MS * draw(w, 2));
}

static void
step(struct world *w, struct host *h, struct srv_life_event e)
{
	enum srv_life_state     from = h->life.state;
	struct srv_life_actions a;

	e.now_ms = w->now_ms;
	e.host   = (struct srv_life_host){.address       = addresses[h->index],
					  .system_id     = h->disk.system,
					  .admin_ns      = last_entry(&h->disk.dir)->admin_ns,
					  .has_rank      = h->disk.has_rank,
					  .replaces_rank = h->disk.replaces_rank,
					  .is_bootstrap  = (h->list & -h->list) == BIT(h->index)};
	a        = srv_life_step(&h->life, &e);
	w->coverage->steps++;
	w->trace_hash = (w->trace_hash * 1099511628211ULL) ^ (w->now_ms + h->life.state + h->index);
	if (h->life.state != from) {
		w->coverage->states[h->life.state]++;
		if (w->trace != NULL)
			note(w, "h%u %s -> %s%s%s", h->index, srv_life_state_name(from),
			     srv_life_state_name(h->life.state), a.reason != NULL ? ": " : "",
			     a.reason ?: "");
	}
	if (a.conflicts_known)
		h->disk.superseded_id =
		    h->life.split_brain.is_superseded ? h->life.generation.id : 0;
	if (a.conflicts_known && h->disk.superseded_id != 0) {
		h->disk.other_running_id = h->life.split_brain.other_running_id;
		memcpy(h->disk.answers, h->poll.members, sizeof(h->disk.answers));
	}
	if (a.cancel_poll)
		h->poll.end_ms = 0;
	if (a.reset_replicas)
		h->replicas = h->list;
	else if (a.replicas_from != NULL)
		h->replicas = h->poll.answers[a.replicas_from->host - 1].list;
	if (a.start_poll)
		start_poll(w, h);
	if (a.start_io)
		start_io(w, h);
}

void
host_send(struct world *w, struct host *h, enum srv_life_event_type type)
{
	step(w, h, (struct srv_life_event){.type = type});
}

void
host_start(struct world *w, struct host *h)
{
	if (h->up || h->list == 0)
		return;
	h->up       = true;
	h->replicas = h->list;
	h->mount_ms = h->disk.formatted ? w->now_ms + 1 + (TICK_MS * draw(w, 5)) : 0;
	srv_life_init(&h->life);
}

void
host_kill(struct world *w, struct host *h)
{
	h->up = h->open = h->chosen = h->fresh = h->in_use = false;
	h->superseded_ms                                   = 0;
	memset(h->poll.members, 0, sizeof(h->poll.members));
	h->io_ms = h->mount_ms = h->poll.end_ms = h->poll.hint = 0;
	h->leader                                              = -1;
	h->life.state                                          = SRV_LIFE_UNMOUNTED;
}

static void
suspend(struct world *w, struct host *h)
{
	host_send(w, h, SRV_LIFE_SUSPEND);
	if (h->life.state != SRV_LIFE_SUSPENDED)
		finish_io(w, h);
	assert(h->life.state == SRV_LIFE_SUSPENDED && !h->open && h->poll.end_ms == 0);
}

void
host_format(struct world *w, struct host *h, enum srv_life_resume how)
{
	if (!h->up || (h->disk.formatted && how != SRV_LIFE_RESUME_FORCED))
		return;
	if (host_is_replica(h))
		suspend(w, h);
	h->disk.formatted  = true;
	h->disk.has_traces = h->disk.has_rank = h->disk.has_last = false;
	h->disk.system                                           = 0;
	h->disk.follows                                          = (struct db_ref){0};
	h->disk.joined                                           = 0;
	host_save_directory(w, h);
	h->disk.replaces_rank = false;
	h->fresh              = true;
	h->mount_ms           = w->now_ms + 1 + (TICK_MS * draw(w, 3));
	if (host_is_replica(h))
		step(w, h, (struct srv_life_event){.type = SRV_LIFE_RESUME, .resume = how});
}

/* Half of them are refused after the database was closed. */
void
host_reexec(struct world *w, struct host *h)
{
	struct srv_life_memory m = {.was_mounted = h->life.resume_to != SRV_LIFE_UNMOUNTED,
				    .was_serving =
					h->life.state == SRV_LIFE_SERVING && h->leader >= 0,
				    .was_retired  = h->life.state == SRV_LIFE_RETIRED,
				    .is_fresh     = h->life.view.is_fresh,
				    .had_database = h->life.view.had_database};

	if (!h->up || !host_is_replica(h) || srv_life_is_busy(&h->life) ||
	    h->life.state == SRV_LIFE_TAKEOVER)
		return;
	suspend(w, h);
	if (draw(w, 2) == 0) {
		step(w, h, (struct srv_life_event){.type = SRV_LIFE_RESUME, .memory = m});
		return;
	}
	srv_life_init(&h->life);
	step(w, h, (struct srv_life_event){.type = SRV_LIFE_HANDED_OVER, .memory = m});
}

void
host_tick(struct world *w, struct host *h)
{
	if (!host_is_replica(h))
		return;
	if (h->mount_ms != 0 && h->mount_ms <= w->now_ms) {
		h->mount_ms = 0;
		host_send(w, h, SRV_LIFE_MOUNTED);
	}
	if (h->io_ms != 0 && h->io_ms <= w->now_ms)
		finish_io(w, h);
	if (h->poll.end_ms != 0)
		advance_poll(w, h);
	if (h->life.wake_ms <= w->now_ms)
		host_send(w, h, SRV_LIFE_TIMER);
	if (h->chosen && h->chosen_ms <= w->now_ms)
		h->chosen = false;
	if (h->chosen)
		host_send(w, h, SRV_LIFE_NUDGE);
}
