/*
 * A timer polls the other replicas (peer_poll.c). After each round a replica with a database compares
 * it with theirs (history.c), and a blank one joins a leader or bootstraps (begin.c).
 *
 * The directory is changed only while the database is closed, and is examined again after each close.
 */
#include "server/db/db_lifecycle.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "migrate/migrate.h"
#include "server/db/db_private.h"
#include "server/db/handover.h"
#include "server/db/peer_poll.h"

#define QUICK_MS     200  /* between rounds while something is about to change */
#define QUICK_ROUNDS 150  /* of a blank replica */
#define WAITING_MS   1000 /* between its later rounds */
#define ROUTINE_MS   5000
#define NOTICE_ROUND 10 /* a blank replica logs what it waits for from this round on */
#define MAX_WAITERS  4  /* for a close: a format, an erase, a reexec and the shutdown */

struct close_waiter {
	loop_fn done;
	void   *arg;
};

struct srv_db_lifecycle {
	struct srv_poll     poll;
	struct loop_timer  *timer;
	struct rep_info     stored; /* the group in the directory */
	struct close_waiter waiters[MAX_WAITERS];
	size_t              n_waiters;
	uint64_t            catch_up_index; /* reads are served from this log index on */
	uint64_t            polled_ms;      /* when the last round began */
	unsigned            mismatches;     /* rounds in a row in which checksums differed */
	bool                mounted;        /* the directory has been examined */
	bool                suspended;      /* by srv_db_close() */
	bool                discard;        /* the directory is to be set aside */
	bool compared;    /* no other replica is known to have a copy that replaces it */
	bool served;      /* it has passed a comparison since it was opened */
	bool outdated;    /* news arrived during the running round */
	bool all_blank;   /* every other replica reported that it has no database */
	char logged[512]; /* the last message that is not to be repeated */
};

static bool
is_active(const struct srv_db *s)
{
	return s->host->net.is_replica && !s->host->stopping && !s->erasing && !s->begin.closing &&
	       !s->begin.life->suspended;
}

static void
poll_in(struct srv_db *s, uint64_t ms)
{
	loop_timer_start(s->begin.life->timer, ms, 0);
}

/* Whether a message differs from the previous one. */
static bool
is_news(struct srv_db_lifecycle *l, const char *text)
{
	if (strncmp(text, l->logged, sizeof(l->logged) - 1) == 0)
		return false;
	(void)snprintf(l->logged, sizeof(l->logged), "%s", text);
	return true;
}

static bool
has_data(const struct srv_db *s)
{
	struct rep_info info;

	if (s->db == NULL)
		return false;
	sys_db_info(s->db, &info);
	return info.n_servers > 0;
}

/* ---- opening ---- */

static void
on_change(uint32_t map_version, void *arg)
{
	struct srv_db *s = arg;

	srv_replicas_update(s);
	srv_voters_update(s);
	srv_subscribers_notify(&s->subscribers[SRV_DB_CHANGED]);
}

static void
on_lost_replica(const char *address, void *arg)
{
	srv_voters_lost(arg, address);
}

static void
on_fatal(const struct fault *f, void *arg)
{
	struct srv_db *s = arg;
	char           text[1200];

	s->db_failed = true;
	srv_poll_cancel(&s->begin.life->poll);
	poll_in(s, ROUTINE_MS); /* then it is reopened */
	srv_cause_set_fault(&s->cause, f);
	log_error("the system database has stopped: %s", fault_format(f, text, sizeof(text)));
	if (fault_has_resolution(f))
		log_error("%s", fault_format_resolution(f, text, sizeof(text)));
}

static int
open_files(struct srv_db *s, bool as_it_is, bool provisional, struct fault *f)
{
	struct sys_db_opts opts = {
	    .dir             = stor_raft_dir(s->storage),
	    .address         = s->host->net.replica_addr,
	    .replicas        = (const char *const *)s->host->net.replicas.v,
	    .n_replicas      = s->host->net.replicas.n,
	    .as_it_is        = as_it_is,
	    .provisional     = provisional,
	    .transport       = srv_raft_transport(s),
	    .on_leadership   = srv_leadership_changed,
	    .on_fatal        = on_fatal,
	    .on_change       = on_change,
	    .on_lost_replica = on_lost_replica,
	    .arg             = s,
	};
	int r = sys_db_open(s->loop, &opts, &s->db, f);

	if (r == -EPROTO && s->host->net.replicas.n > 1 && f != NULL)
		fault_resolve(
		    f,
		    "stop the server, move %s away and start it again: the other replicas have "
		    "the database and send it",
		    opts.dir);
	srv_cause_set_fault(&s->cause, r < 0 ? f : NULL);
	return r;
}

static int
open_db(struct srv_db *s, bool as_it_is, struct fault *f)
{
	struct srv_db_lifecycle *l = s->begin.life;
	int r = open_files(s, as_it_is, srv_begin_is_provisional(&s->begin.view), f);

	if (r < 0)
		return r;
	srv_poll_cancel(&l->poll);
	l->compared       = !as_it_is || (s->host->net.replicas.n == 1 && l->stored.n_servers == 1);
	l->served         = l->compared;
	l->catch_up_index = 0;
	l->mismatches     = 0;
	poll_in(s, 0);
	return 0;
}

/* Returns as srv_takeover_step(). */
static int
step_takeover(struct srv_db *s, struct fault *f)
{
	struct srv_db_lifecycle *l = s->begin.life;
	int r = srv_takeover_step(s->takeover, &l->poll, s->host->net.replicas.v,
				  s->host->net.replicas.n, loop_now_ms(s->loop), f);

	if (r <= 0)
		s->takeover = srv_takeover_free(s->takeover);
	return r;
}

/* Examines the directory, and opens the database unless the other replicas must be asked first. */
static int
examine(struct srv_db *s, struct fault *f)
{
	struct srv_db_lifecycle *l    = s->begin.life;
	struct srv_begin_view   *v    = &s->begin.view;
	struct sys_db_opts       opts = {.dir        = stor_raft_dir(s->storage),
					 .address    = s->host->net.replica_addr,
					 .replicas   = (const char *const *)s->host->net.replicas.v,
					 .n_replicas = s->host->net.replicas.n};
	int                      r;

	s->takeover = srv_takeover_free(s->takeover);
	r           = srv_takeover_new(opts.dir, opts.address, &s->takeover, f);
	if (s->takeover != NULL && opts.n_replicas == 1)
		r = step_takeover(s, f);
	if (r >= 0)
		r = sys_db_look(&opts, &v->found, &l->stored, f);
	v->is_bootstrap = s->host->net.is_bootstrap;
	v->had_database =
	    v->had_database || rep_dir_was_set_aside(opts.dir) || mig_dir_has_backup(opts.dir);
	v->rounds = 0;
	if (r == 0 && v->found == SYS_DB_GROUP)
		r = open_db(s, true, f);
	else if (r == 0 && v->found == SYS_DB_NOTHING && s->host->net.replicas.n == 1 &&
		 l->poll.n == 0 && srv_begin_decide(v) == SRV_BEGIN_ANEW)
		r = open_db(s, false, f);
	l->mounted = r == 0;
	if (r < 0)
		return r;
	srv_cause_set_fault(&s->cause, NULL);
	srv_poll_cancel(&l->poll);
	poll_in(s, 0);
	return 0;
}

static void
open_failed(struct srv_db *s, int err, struct fault *f)
{
	char text[1200];

	if (!f->set)
		(void)fault_plain(f, err, "%s", strerror(-err));
	srv_cause_set_fault(&s->cause, f);
	if (is_news(s->begin.life, fault_format(f, text, sizeof(text)))) {
		log_error("the system database cannot be opened, retrying: %s", text);
		if (fault_has_resolution(f))
			log_error("%s", fault_format_resolution(f, text, sizeof(text)));
	}
	poll_in(s, ROUTINE_MS);
}

static void
reopen(struct srv_db *s)
{
	struct fault f = FAULT_INIT;
	char         kept[512];
	int          r = 0;

	if (s->begin.life->discard && sys_db_exists(stor_raft_dir(s->storage))) {
		r = rep_dir_set_aside(stor_raft_dir(s->storage), kept, sizeof(kept), &f);
		if (r == 0)
			log_notice("the system database of this replica was set aside as %s", kept);
	}
	if (r == 0) {
		s->begin.life->discard = false;
		r                      = examine(s, &f);
	}
	if (r < 0)
		open_failed(s, r, &f);
	else if (s->db_failed && s->db != NULL)
		log_notice("the system database is open again");
	s->db_failed = r < 0;
}

/* ---- closing ---- */

static void
closed(void *arg)
{
	struct srv_db           *s = arg;
	struct srv_db_lifecycle *l = s->begin.life;

	s->begin.closing = false;
	if (is_active(s))
		reopen(s);
	while (l->n_waiters > 0) {
		struct close_waiter w = l->waiters[--l->n_waiters];

		w.done(w.arg);
	}
}

/* Closes the database. Unless it is suspended, the directory is then examined again. */
static void
close_db(struct srv_db *s)
{
	if (s->begin.closing)
		return;
	if (has_data(s) || s->takeover != NULL) {
		s->begin.view.had_database = true;
		s->begin.view.is_fresh     = false;
	}
	srv_poll_cancel(&s->begin.life->poll);
	s->takeover       = srv_takeover_free(s->takeover);
	s->begin.closing  = true;
	s->leader.elected = false;
	s->leader.ready   = false;
	sys_db_close(TAKE_PTR(s->db), closed, s);
}

static void
set_aside(struct srv_db *s)
{
	s->begin.life->discard = true;
	close_db(s);
}

void
srv_db_close(struct srv_db *s, loop_fn done, void *arg)
{
	struct srv_db_lifecycle *l = s->begin.life;

	assert(l->n_waiters < MAX_WAITERS);
	l->waiters[l->n_waiters++] = (struct close_waiter){done, arg};
	l->suspended               = true;
	close_db(s);
}

/* Replicas that were added or removed by command are recorded in the database and end with it. */
static void
use_configured_replicas(struct srv_db *s)
{
	(void)srv_replicas_set(
	    s, (const char *const *)s->host->net.configured.v,
	    s->host->net.configured.n); /* on failure the next leader corrects them */
}

void
srv_db_resume(struct srv_db *s, enum srv_db_format format)
{
	struct srv_db_lifecycle *l = s->begin.life;
	struct srv_begin_view   *v = &s->begin.view;

	l->suspended = false;
	if (!is_active(s))
		return;
	if (format == SRV_DB_FORMAT_NONE || sys_db_exists(stor_raft_dir(s->storage))) {
		if (l->mounted && sys_db_exists(stor_raft_dir(s->storage))) {
			reopen(s);
			return;
		}
	} else {
		v->is_fresh       = true;
		v->is_replacement = format == SRV_DB_FORMAT_REPLACE;
		s->begin.retired  = false;
		srv_cause_set_fault(&s->cause, NULL);
		use_configured_replicas(s);
		l->stored = (struct rep_info){0};
		if (format == SRV_DB_FORMAT_FORCED)
			srv_poll_reset(&l->poll);
	}
	l->mounted   = false; /* until engine 0 starts */
	s->db_failed = false;
	poll_in(s, QUICK_MS);
}

/* ---- after a round ---- */

struct round {
	struct srv_copy copies[SRV_PEERS_MAX + 1]; /* this replica's comes first, if it has one */
	size_t          n;
	/* The leader of this replica's generation, or of the one that a blank replica should join. */
	const struct srv_copy             *leader;
	const Replicas__ReplicaStatusResp *leader_status;
};

static void
count_peers(struct srv_db *s)
{
	struct srv_db_lifecycle *l = s->begin.life;
	struct srv_begin_view   *v = &s->begin.view;

	v->n_running = v->n_starting = v->n_away = v->n_blank = 0;
	s->begin.leader[0]                                    = '\0';
	for (size_t i = 0; i < l->poll.n; i++) {
		const Replicas__ReplicaStatusResp *m = l->poll.peers[i].status;

		if (l->poll.peers[i].had_data)
			v->n_running++;
		else if (m == NULL)
			v->n_away++;
		else if (m->state == REPLICAS__STATE__STARTING)
			v->n_starting++;
		else
			v->n_blank++;
		if (m != NULL && !str_empty(m->leader) &&
		    !str_eq(m->leader, s->host->net.replica_addr))
			(void)snprintf(s->begin.leader, sizeof(s->begin.leader), "%s", m->leader);
	}
	l->all_blank = v->n_blank == l->poll.n && !l->outdated;
}

static void
collect(const struct srv_db *s, struct round *r)
{
	const struct srv_poll *p     = &s->begin.life->poll;
	size_t                 first = has_data(s) ? 1 : 0;

	if (first > 0)
		srv_copy_of_server(s, &r->copies[r->n++]);
	for (size_t i = 0; i < p->n; i++)
		r->n += srv_copy_of_peer(&p->peers[i], s->host->net.replica_addr, &r->copies[r->n]);
	for (size_t i = first; i < r->n; i++) {
		const struct srv_copy *c    = &r->copies[i];
		const struct srv_peer *peer = srv_poll_find(p, c->address);
		bool ours = first > 0 ? c->generation.id == r->copies[0].generation.id
				      : srv_history_winner(r->copies, r->n, i) == NULL;

		if (!ours || !peer->status->is_leader || (r->leader != NULL && !c->names_us))
			continue;
		r->leader        = c;
		r->leader_status = peer->status;
	}
}

static void
judge_blank(struct srv_db *s, const struct round *round)
{
	struct srv_db_lifecycle *l       = s->begin.life;
	struct srv_begin_view   *v       = &s->begin.view;
	const struct srv_copy   *leader  = round->leader;
	enum srv_begin_verdict   verdict = l->outdated ? SRV_BEGIN_ASK : srv_begin_decide(v);
	struct fault             f       = FAULT_INIT;
	int                      r       = 0;

	poll_in(s, ++v->rounds <= QUICK_ROUNDS ? QUICK_MS : WAITING_MS);
	if (s->db != NULL && leader != NULL &&
	    leader->generation.id == sys_db_generation(s->db)->id) {
		l->compared = true; /* the leader will send the database */
	} else if (s->db != NULL && (leader != NULL || verdict == SRV_BEGIN_ANEW)) {
		close_db(s);
	} else if (verdict == SRV_BEGIN_ANEW) {
		r = open_db(s, false, &f);
	} else if (v->found == SYS_DB_STRANGERS) {
		r = verdict == SRV_BEGIN_AS_IT_IS ? open_db(s, true, &f) : 0;
	} else if (leader != NULL) {
		log_info("this replica has no system database; it waits for %s to send it",
			 leader->address);
		r = sys_generation_adopt(stor_raft_dir(s->storage), &leader->generation, &f);
		if (r == 0)
			r = open_db(s, true, &f);
		l->catch_up_index = leader->applied_index;
		l->compared       = true;
	} else if (v->rounds >= NOTICE_ROUND &&
		   is_news(l, l->poll.n > 0 ? strbuf_str(&l->poll.summary)
					    : "there is no other replica")) {
		log_notice("this replica has no system database and waits for a leader: %s",
			   l->logged);
	}
	if (r < 0)
		open_failed(s, r, &f);
}

/* Engines that joined a database that no longer counts must join the one that does. */
static void
restart_joined_engines(struct srv_db *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		struct har_instance *engine = har_harness_get(s->harness, i);
		enum har_state       state  = har_instance_state(engine);

		if (state != HAR_STATE_SETTING_UP && state != HAR_STATE_READY)
			continue;
		(void)har_instance_stop(engine, SIGKILL); /* it may have exited already */
		har_instance_request_restart(engine);
	}
}

static void
yield_to(struct srv_db *s, const struct srv_copy *winner)
{
	char own[SYS_GENERATION_TEXT_SIZE];
	char other[SYS_GENERATION_TEXT_SIZE];

	log_notice(
	    "generation %s of the system database on this replica is replaced by generation %s "
	    "of %s; changes that only this copy has no longer apply",
	    sys_generation_text(sys_db_generation(s->db), own),
	    sys_generation_text(&winner->generation, other), winner->address);
	/* An engine that has just started may have joined the winner already. */
	if (s->begin.life->served)
		restart_joined_engines(s);
	(void)snprintf(s->begin.leader, sizeof(s->begin.leader), "%s", winner->address);
	use_configured_replicas(s);
	set_aside(s);
}

static void
judge_copy(struct srv_db *s, const struct round *round)
{
	struct srv_db_lifecycle *l       = s->begin.life;
	const struct srv_copy   *winner  = srv_history_winner(round->copies, round->n, 0);
	enum srv_content         content = srv_history_content(round->copies, round->n);
	bool silent = !l->poll.req.routine && sys_db_age_ms(s->db) >= ROUTINE_MS;

	/* A checksum counts from the second round on: one may be taken while a snapshot is installed. */
	l->mismatches = content == SRV_CONTENT_GOOD ? 0 : l->mismatches + 1;
	if (winner != NULL) {
		yield_to(s, winner);
		return;
	}
	if (content == SRV_CONTENT_OUTVOTED && l->mismatches > 1) {
		log_error(
		    "the system database of this replica differs from that of the majority at the "
		    "same log index; the leader will send the majority's");
		set_aside(s);
		return;
	}
	if (silent && l->served && round->leader != NULL &&
	    round->leader_status->standing == REPLICAS__STANDING__STRANGER) {
		log_notice("this replica is no longer in the raft group; the leader will send the "
			   "database again");
		set_aside(s);
		return;
	}
	if (l->mismatches > 1) {
		if (is_news(l, "disputed"))
			log_error(
			    "the replicas have different system databases at the same log index; "
			    "compare them with dmg system replica list, stop all servers and run "
			    "daos_server ms recover on the one whose copy is right");
	} else if (!silent) {
		l->logged[0] = '\0';
	} else if (l->served && round->leader == NULL && is_news(l, strbuf_str(&l->poll.summary))) {
		log_notice("the management service has no leader: %s",
			   strbuf_str(&l->poll.summary));
	}
	if (!l->served && round->leader != NULL)
		l->catch_up_index = round->leader->applied_index;
	if (l->mismatches == 1)
		poll_in(s, QUICK_MS);
	l->compared = content != SRV_CONTENT_OUTVOTED && (l->compared || !l->outdated);
	l->served   = l->served || l->compared;
	srv_voters_update(s);
}

/* Follows the leader's list of replicas. */
static void
follow_leader(struct srv_db *s, const Replicas__ReplicaStatusResp *leader)
{
	bool removed = leader->standing == REPLICAS__STANDING__REMOVED;

	(void)srv_replicas_set(s, (const char *const *)leader->replicas,
			       leader->n_replicas); /* the next round tries again */
	if (removed == s->begin.retired)
		return;
	s->begin.retired = removed;
	if (removed) {
		log_notice(
		    "this host is no longer a replica of the management service: it was removed "
		    "by command (dmg system replica add %s takes it back)",
		    s->host->net.replica_addr);
		set_aside(s);
	} else {
		log_notice("this host is a replica of the management service again");
	}
}

static void
continue_takeover(struct srv_db *s)
{
	struct fault f = FAULT_INIT;
	int          r = step_takeover(s, &f);

	if (r > 0) {
		poll_in(s, (uint64_t)r);
	} else if (r == 0) {
		reopen(s);
	} else {
		s->db_failed = true;
		open_failed(s, r, &f);
	}
}

static void
round_done(void *arg)
{
	struct srv_db           *s     = arg;
	struct srv_db_lifecycle *l     = s->begin.life;
	struct round             round = {0};

	if (!is_active(s))
		return;
	count_peers(s);
	poll_in(s, l->outdated ? 0 : ROUTINE_MS);
	if (!l->mounted) {
		if (!l->all_blank && !l->outdated)
			poll_in(s, s->begin.view.n_starting > 0 &&
					   ++s->begin.view.rounds <= QUICK_ROUNDS
				       ? QUICK_MS
				       : WAITING_MS);
		return;
	}
	if (s->takeover != NULL) {
		continue_takeover(s);
		return;
	}
	collect(s, &round);
	/* A replica that still gets the log may still be needed to confirm its own removal. */
	if (round.leader != NULL && !l->poll.req.routine &&
	    (!has_data(s) || !round.copies[0].has_leader))
		follow_leader(s, round.leader_status);
	if (s->begin.retired)
		return;
	if (has_data(s))
		judge_copy(s, &round);
	else
		judge_blank(s, &round);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	struct srv_db           *s = arg;
	struct srv_db_lifecycle *l = s->begin.life;
	bool                     routine;
	int                      r;

	if (!is_active(s) || l->poll.running != NULL)
		return;
	if (s->db_failed) {
		close_db(s);
		return;
	}
	if (s->db != NULL)
		sys_db_info(s->db, &l->stored);
	routine      = !l->mounted || (has_data(s) && sys_db_age_ms(s->db) < WAITING_MS);
	l->outdated  = false;
	l->polled_ms = loop_now_ms(s->loop);
	r            = srv_poll_start(&l->poll, s, &l->stored, routine);
	if (r > 0)
		round_done(s);
	else if (r < 0)
		poll_in(s, WAITING_MS);
}

/* ---- news between rounds ---- */

static void
poll_soon(struct srv_db *s)
{
	uint64_t due = s->begin.life->polled_ms + QUICK_MS;
	uint64_t now = loop_now_ms(s->loop);

	if (!s->db_failed)
		poll_in(s, due > now ? due - now : 0);
}

void
srv_db_link_refused(struct srv_db *s)
{
	poll_soon(s);
}

void
srv_db_status_asked(struct srv_db *s, const Replicas__ReplicaStatusReq *req)
{
	struct srv_db_lifecycle *l    = s->begin.life;
	const struct srv_peer   *peer = srv_poll_find(&l->poll, req->address);
	const Replicas__History *now  = req->history;
	const Replicas__History *before;
	struct srv_copy          copies[2];

	if (s->begin.retired) /* the leader asks before it takes this host back */
		poll_soon(s);
	if (peer == NULL || !is_active(s) || s->db_failed)
		return;
	before = peer->status != NULL ? peer->status->history : NULL;
	if (peer->status == NULL || (now != NULL && (before == NULL || now->id != before->id)))
		poll_soon(s);
	if (now == NULL || now->voters == 0 ||
	    (before != NULL && now->id == before->id && peer->had_data))
		return;
	/* It has a database that the last round did not show. */
	l->all_blank = false;
	if (has_data(s)) {
		srv_copy_of_server(s, &copies[0]);
		copies[1] =
		    (struct srv_copy){.n_replicas = s->host->net.replicas.n, .names_us = true};
		srv_copy_from_wire(now, &copies[1]);
		if (srv_history_winner(copies, ARRAY_SIZE(copies), 0) == NULL)
			return;
		l->compared = false;
	}
	l->outdated = true;
	poll_in(s, 0);
}

/* ---- questions ---- */

bool
srv_db_is_blank(const struct srv_db *s)
{
	return s->begin.life->mounted && is_active(s) && !s->db_failed &&
	       s->begin.view.found == SYS_DB_NOTHING && !has_data(s) && s->takeover == NULL;
}

void
srv_db_restrict(const struct srv_db *s, struct srv_gate_self *self)
{
	const struct srv_db_lifecycle *l = s->begin.life;
	struct rep_info                info;

	if (self->db == SRV_DB_RUNNING && l->compared) {
		sys_db_info(s->db, &info);
		self->db_behind = !s->leader.elected && (sys_db_data_version(s->db) == 0 ||
							 info.last_applied < l->catch_up_index);
		return;
	}
	/* Only when no replica can have a database is a format the right advice. */
	if (self->db != SRV_DB_NONE || !l->all_blank)
		self->db = SRV_DB_NOT_RUNNING;
	if (s->db == NULL)
		self->leader_hint = s->begin.leader;
}

/* ---- life ---- */

int
srv_begin(struct srv_db *s, struct fault *f)
{
	if (s->erasing)
		return fault_plain(f, -ESHUTDOWN, "the system is being erased");
	return !is_active(s) || s->begin.life->mounted || s->db_failed ? 0 : examine(s, f);
}

int
srv_begin_resume(struct srv_db *s, bool served, uint64_t applied_index, struct fault *f)
{
	struct srv_db_lifecycle *l = s->begin.life;
	int                      r = examine(s, f);

	s->db_failed = r < 0;
	if (r < 0) {
		open_failed(s, r, f);
	} else if (served && has_data(s)) {
		l->compared       = true;
		l->served         = true;
		l->catch_up_index = applied_index;
	}
	return r;
}

void
srv_db_reopen(struct srv_db *s, const Handover__Database *saved)
{
	struct fault f = FAULT_INIT;

	if (!s->begin.life->suspended)
		return; /* a format has resumed it */
	s->begin.life->suspended = false;
	poll_in(s, 0);
	if (saved->mounted && is_active(s))
		(void)srv_begin_resume(s, saved->serving, saved->applied_index, &f); /* logged */
}

bool
srv_begin_is_mounted(const struct srv_db *s)
{
	return s->begin.life->mounted || s->db_failed;
}

int
srv_begin_init(struct srv_db *s)
{
	struct srv_db_lifecycle *l = calloc(1, sizeof(*l));
	int                      r;

	if (l == NULL)
		return -ENOMEM;
	s->begin.life  = l;
	s->begin.peers = &l->poll;
	l->poll.done   = round_done;
	l->poll.arg    = s;
	r              = loop_timer_new(s->loop, on_timer, s, &l->timer);
	if (r == 0)
		poll_in(s, 0);
	return r;
}

void
srv_begin_fini(struct srv_db *s)
{
	struct srv_db_lifecycle *l = TAKE_PTR(s->begin.life);

	if (l == NULL)
		return;
	srv_poll_reset(&l->poll);
	s->takeover = srv_takeover_free(s->takeover);
	(void)loop_timer_free(l->timer); /* always NULL */
	free(l);
}
