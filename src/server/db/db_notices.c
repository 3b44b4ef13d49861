/* The texts of the lifecycle. A message that each poll would repeat is logged once. */
#include "server/db/db_notices.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/advice.h"
#include "common/log.h"
#include "server/db/db_jobs.h"
#include "server/db/db_private.h"

#define TAKEOVER_NOTICE_MS 1000 /* a shorter wait is not logged */
#define POOLS_NAMED        3
#define LOST_EVENTS_MAX    100

struct srv_db_notices {
	srv_db_event_cb on_event;
	void           *arg;
	char            logged[512];          /* the last message that is not to be repeated */
	char            discarded[768];       /* which copy is being set aside, and why */
	char            takeover[400];        /* what it waits for */
	uint64_t        takeover_ms;          /* since when */
	const char     *reason, *keep_reason; /* the last that were logged */
	struct strbuf   conflict;
	bool            is_conflict_reported; /* by this process */
	/* They outlast the other replica's outage, for health. The lifecycle does not read them. */
	struct sys_conflicts seen;
	struct sys_conflicts found;   /* in the record, by EXAMINING */
	uint64_t             seen_by; /* this replica's generation */
	struct strbuf        superseded;
	VEC(struct sys_lost_entry) lost; /* that a leader contradicts */
	bool is_contradicted;            /* until the copy is set aside, or has a leader again */
	enum { SOUND, FAILING } condition;
};

static bool
is_new_message(struct srv_db *s, const char *text)
{
	char *logged = s->notices->logged;

	if (strncmp(text, logged, sizeof(s->notices->logged) - 1) == 0)
		return false;
	(void)snprintf(logged, sizeof(s->notices->logged), "%s", text);
	return true;
}

__attribute__((format(printf, 4, 5))) static void
report(struct srv_db *s, const char *id, bool is_loss, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	if (is_loss)
		log_error("%s", strbuf_str(&text));
	else
		log_notice("%s", strbuf_str(&text));
	if (s->notices->on_event != NULL)
		s->notices->on_event(id, is_loss, strbuf_str(&text), s->notices->arg);
}

char *
srv_content_text(const struct sys_db *db, char buf[SRV_CONTENT_TEXT_SIZE])
{
	_cleanup_(strbuf_fini) struct strbuf text  = STRBUF_INIT;
	struct sys_pools                     pools = sys_db_pools(db);
	size_t                               ranks = sys_db_members(db).n;

	strbuf_addf(&text, "%zu rank%s, %zu pool%s", ranks, ranks == 1 ? "" : "s", pools.n,
		    pools.n == 1 ? "" : "s");
	for (size_t i = 0; i < MIN(pools.n, (size_t)POOLS_NAMED); i++)
		strbuf_addf(&text, "%s%.24s", i == 0 ? ": " : ", ", pools.v[i]->label);
	(void)snprintf(buf, SRV_CONTENT_TEXT_SIZE, "%s%s", strbuf_str(&text),
		       pools.n > POOLS_NAMED ? ", ..." : "");
	return buf;
}

/* ---- conflicts ---- */

static void
add_copy(struct strbuf *b, const struct srv_copy *c, const char *content)
{
	char generation[SYS_GENERATION_TEXT_SIZE];
	char system[SYS_IDENTITY_TEXT_SIZE];

	strbuf_addf(b, "generation %s of system %s",
		    sys_generation_text(&c->generation, generation),
		    sys_identity_text(c->generation.system_id, system));
	/* Nothing is applied before there is a leader. */
	if (c->data_version > 0)
		strbuf_addf(b, " (version %" PRIu64 "%s%.159s)", c->data_version,
			    str_empty(content) ? "" : ", ", content);
}

/* Describes a raft group and names its replicas, unless an earlier copy of that group has done so. */
static void
add_group(struct srv_db *s, const struct srv_poll_result *r, const struct srv_copy *group,
	  struct strbuf *b)
{
	char                   own[SRV_CONTENT_TEXT_SIZE];
	const struct srv_copy *newest  = group;
	const char            *content = srv_content_text(s->db, own);
	size_t                 n       = 0;

	for (const struct srv_copy *c = r->copies; c < group; c++)
		if (srv_history_same_group(c, group))
			return;
	strbuf_add(b, b->len > 0 ? "; " : "");
	if (group == r->copies)
		strbuf_addf(b, "%s%s", n++ == 0 ? "" : ", ", s->host->net.replica_addr);
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++) {
		if (p->copy == NULL || !srv_history_same_group(p->copy, group))
			continue;
		strbuf_addf(b, "%s%s", n++ == 0 ? "" : ", ", p->address);
		if (p->copy == group || p->copy->data_version > newest->data_version) {
			newest  = p->copy;
			content = srv_poll_find(&s->poll, p->address)->status->content;
		}
	}
	strbuf_add(b, n == 1 ? " has " : " have ");
	add_copy(b, newest, content);
}

/* Silence settles nothing. A replica that is removed is no longer polled. */
static bool
is_still_unsettled(const struct srv_db *s, const struct srv_poll_result *r, const char *address)
{
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++)
		if (str_eq(p->address, address))
			return p->copy == NULL && p->state != SRV_REPLICA_BLANK &&
			       p->state != SRV_REPLICA_NONE;
	/* After a start, the replicas that a command added are known only once the log is applied. */
	return sys_db_data_version(s->db) == 0 || srv_replicas_have(&s->host->net, address);
}

static void
remember_conflicts(struct srv_db *s, const struct srv_poll_result *r)
{
	struct srv_db_notices *n = s->notices;

	for (size_t i = n->seen.n; i-- > 0;) {
		n->seen.v[i].is_silent = true;
		if (!is_still_unsettled(s, r, n->seen.v[i].address))
			n->seen.v[i] = n->seen.v[--n->seen.n];
	}
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++) {
		_cleanup_(strbuf_fini) struct strbuf copy = STRBUF_INIT;
		struct sys_conflict                 *seen;

		if (p->copy == NULL || !srv_life_find(&s->life, p->host)->in_conflict)
			continue;
		if (n->seen.n == ARRAY_SIZE(n->seen.v))
			n->seen.v[0] = n->seen.v[--n->seen.n]; /* the silent ones come first */
		seen            = &n->seen.v[n->seen.n++];
		seen->is_silent = false;
		add_copy(&copy, p->copy, srv_poll_find(&s->poll, p->address)->status->content);
		(void)snprintf(seen->address, sizeof(seen->address), "%s", p->address);
		(void)snprintf(seen->copy, sizeof(seen->copy), "%s", strbuf_str(&copy));
	}
	n->seen_by = s->life.generation.id;
}

/* The conflicts of one copy do not apply to the next. */
static void
forget_conflicts_of_former_copy(struct srv_db *s)
{
	struct srv_db_notices *n = s->notices;

	if (s->life.state != SRV_LIFE_SETTING_ASIDE && s->life.state != SRV_LIFE_BLANK &&
	    s->life.generation.id == n->seen_by)
		return;
	n->seen.n = 0;
}

/* Takes the conflicts from before a restart, and describes them until a poll does. */
static void
recall_conflicts(struct srv_db *s)
{
	struct srv_db_notices *n = s->notices;

	if (n->seen.n > 0)
		return;
	n->seen    = n->found;
	n->seen_by = s->life.generation.id;
	strbuf_reset(&n->conflict);
	for (const struct sys_conflict *c = n->seen.v; c < n->seen.v + n->seen.n; c++)
		strbuf_addf(&n->conflict, "%sunlike %s, %s last had %s", c > n->seen.v ? "; " : "",
			    s->host->net.replica_addr, c->address, c->copy);
}

static void
describe_conflict(struct srv_db *s, const struct srv_poll_result *r)
{
	struct strbuf *b            = &s->notices->conflict;
	bool           was_one      = b->len > 0;
	bool           was_reported = was_one && s->notices->is_conflict_reported;

	strbuf_reset(b);
	remember_conflicts(s, r);
	s->notices->is_conflict_reported = s->notices->seen.n > 0;
	if (s->notices->seen.n == 0) {
		if (was_one)
			log_notice("the conflict between the replicas has ended");
		return;
	}
	for (size_t i = 0; i < r->n_copies; i++)
		if (i == 0 || srv_life_find(&s->life, r->copies[i].host)->in_conflict)
			add_group(s, r, &r->copies[i], b);
	for (size_t i = 0; i < s->notices->seen.n; i++)
		if (s->notices->seen.v[i].is_silent)
			strbuf_addf(b, "; %s is down, and had %s", s->notices->seen.v[i].address,
				    s->notices->seen.v[i].copy);
	if (!was_reported)
		report(
		    s, "database_conflict", true,
		    "the replicas have different system databases, and all are kept: %s. " MARK_FIX
		    "Compare them: " CMD(
			"dmg system health") ". " MARK_OR "Choose "
					     "one, which sets the others aside: " CMD_HARM(
						 CHOOSE_REPLICA, "dmg system replica choose HOST"),
		    strbuf_str(b));
}

const char *
srv_db_conflict(const struct srv_db *s)
{
	return s->notices->seen.n > 0 ? strbuf_str(&s->notices->conflict) : "";
}

const struct sys_conflicts *
srv_notice_conflicts(const struct srv_db *s)
{
	return &s->notices->seen;
}

const char *
srv_notice_silent_conflict(const struct srv_db *s)
{
	for (size_t i = 0; i < s->notices->seen.n; i++)
		if (s->notices->seen.v[i].is_silent)
			return s->notices->seen.v[i].address;
	return NULL;
}

/* One of the hosts because of which the copy is superseded; NULL if it is not. */
static const struct srv_member_report *
find_host_that_left(const struct srv_life *l, const struct srv_poll_result *r)
{
	if (!l->split_brain.is_superseded)
		return NULL;
	for (const struct srv_member_report *h = r->members; h < r->members + r->n_members; h++) {
		if (h->is_replica && !h->is_self)
			continue;
		if (srv_member_has_left(h, &l->generation, l->split_brain.other_running_id))
			return h;
	}
	return NULL;
}

static void
describe_superseded(struct srv_db *s, const struct srv_poll_result *r)
{
	const struct srv_member_report *h       = find_host_that_left(&s->life, r);
	struct strbuf                  *b       = &s->notices->superseded;
	bool                            was_one = b->len > 0;
	char                            own[DB_REF_TEXT_SIZE], theirs[DB_REF_TEXT_SIZE];

	strbuf_reset(b);
	if (h != NULL)
		strbuf_addf(b,
			    "this replica accepts no requests: its database %s is superseded, "
			    "because members such as %s follow database %s; " MARK_FIX
			    "see " CMD("dmg system health"),
			    db_ref_text(srv_db_ref(s), own), h->address,
			    db_ref_text(h->follows, theirs));
	if (!was_one && b->len > 0)
		report(s, "database_conflict", true, "%s", strbuf_str(b));
	else if (was_one && b->len == 0)
		log_notice("the members no longer follow another database");
}

bool
srv_db_is_contradicted(const struct srv_db *s)
{
	return s->notices->is_contradicted;
}

const char *
srv_db_superseded_cause(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_FENCED ? strbuf_str(&s->notices->superseded) : "";
}

/* ---- copies that are discarded ---- */

static void
describe_loss(struct srv_db *s)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct srv_copy                      own;
	char                                 content[SRV_CONTENT_TEXT_SIZE];

	srv_copy_of_server(s, &own);
	strbuf_addf(&text, "%s. It was ", srv_discard_reason_text(s->life.reason));
	add_copy(&text, &own, srv_content_text(s->db, content));
	if (s->life.reason == SRV_DISCARD_SUCCESSOR || s->life.reason == SRV_DISCARD_CHOICE) {
		strbuf_addf(&text, "; %s has ", s->life.winner);
		add_copy(&text, &(struct srv_copy){.generation = s->life.target}, "");
	}
	(void)snprintf(s->notices->discarded, sizeof(s->notices->discarded), "%s",
		       strbuf_str(&text));
}

void
srv_notice_lost_entries(struct srv_db *s, const struct sys_lost_entry *entries, size_t n)
{
	if (is_new_message(s, "contradicted"))
		log_error("this replica has stopped its system database: a leader contradicts "
			  "entries that were committed here. They are kept until its own group has "
			  "a leader with a quorum");
	s->notices->is_contradicted = true;
	s->notices->lost.n          = 0;
	for (size_t i = 0; i < n; i++)
		(void)vec_push(&s->notices->lost, entries[i]); /* the set-aside copy has them all */
}

static void
report_lost_entries(struct srv_db *s)
{
	const struct sys_lost_entry *entries = s->notices->lost.v;
	size_t                       n       = s->notices->lost.n;

	for (size_t i = 0; i < MIN(n, (size_t)LOST_EVENTS_MAX); i++)
		report(s, "database_entry_discarded", true,
		       "committed log entry %" PRIu64
		       " (%s) of replica %s is discarded: the leader "
		       "does not have it",
		       entries[i].index, entries[i].action, s->host->net.replica_addr);
	if (n > LOST_EVENTS_MAX)
		report(s, "database_entry_discarded", true,
		       "%zu more committed log entries of replica %s are discarded, up to %" PRIu64,
		       n - LOST_EVENTS_MAX, s->host->net.replica_addr, entries[n - 1].index);
}

static void
report_first_open(struct srv_db *s, const struct srv_db_job *job)
{
	const struct sys_generation *g = &job->directory.generation;
	char                         name[SYS_GENERATION_TEXT_SIZE];

	if (job->is_first_open && job->directory.n_voters == 1 &&
	    (g->origin == SYS_ORIGIN_RECOVER || g->origin == SYS_ORIGIN_RESTORE))
		report(
		    s, "database_replaced", false,
		    "replica %s starts generation %s of the system database after a %s; if it had "
		    "a database, that is the newest of %s.backup-*",
		    job->address, sys_generation_text(g, name),
		    g->origin == SYS_ORIGIN_RECOVER ? "recovery or move" : "restore", job->dir);
}

void
srv_notice_job(struct srv_db *s, const struct srv_db_job *job)
{
	const char *id = "database_set_aside";

	if (job->state == SRV_LIFE_EXAMINING) {
		report_first_open(s, job);
		s->notices->found = job->conflicts;
	}
	if (job->conflicts_err < 0)
		log_notice("the record of conflicts beside %s is ignored: %s", job->dir,
			   job->conflicts_err == -EPROTO ? "it is damaged, or of a later release"
							 : strerror(-job->conflicts_err));
	if (str_empty(job->kept.path))
		return;
	s->notices->is_contradicted = false;
	if (job->state == SRV_LIFE_SETTING_ASIDE && job->reason == SRV_DISCARD_LOG)
		report_lost_entries(s);
	if (job->state == SRV_LIFE_CONVERTING)
		report(s, id, false,
		       "took over the database of upstream's daos_server (%s); its files are kept "
		       "in %s",
		       job->summary, job->kept.path);
	else if (job->state == SRV_LIFE_EXAMINING)
		report(s, id, false,
		       "an unused database of upstream's daos_server was set aside as %s",
		       job->kept.path);
	else if (job->reason == SRV_DISCARD_TAKEOVER)
		report(
		    s, id, false,
		    "the takeover is done and %s will send the database; the files of upstream's "
		    "daos_server are kept in %s",
		    s->life.winner, job->kept.path);
	else
		report(s, id, job->reason == SRV_DISCARD_CONTENT || job->reason == SRV_DISCARD_LOG,
		       "the system database of this replica was set aside as %s: %s",
		       job->kept.path, s->notices->discarded);
}

/* ---- failures ---- */

static void
log_fault(const char *what, const struct fault *f)
{
	char text[1200];

	log_error("%s: %s", what, fault_format(f, text, sizeof(text)));
	if (fault_has_resolution(f))
		log_error("%s", fault_format_resolution(f, text, sizeof(text)));
}

void
srv_notice_failure(struct srv_db *s, struct fault *f)
{
	s->notices->condition = FAILING;
	srv_cause_set_fault(&s->cause, f);
	if (srv_life_is_open(&s->life))
		log_fault("the system database has stopped", f);
	else if (is_new_message(s, f->description))
		log_fault("the system database cannot be opened, retrying", f);
}

void
srv_notice_opened(struct srv_db *s)
{
	if (s->notices->condition == FAILING)
		log_notice("the system database is open again");
	s->notices->condition = SOUND;
	srv_cause_set_fault(&s->cause, NULL);
}

/* ---- waiting ---- */

/* Reports that this replica will get no database unless an administrator acts. */
static void
report_dead_end(struct srv_db *s, const struct srv_life_event *e, const struct srv_life_actions *a)
{
	struct fault f = FAULT_INIT;
	char         ours[SYS_IDENTITY_TEXT_SIZE], theirs[SYS_IDENTITY_TEXT_SIZE];

	if (a->notice == SRV_NOTICE_LOST) {
		(void)fault_plain(
		    &f, -ENOENT,
		    "this host has been part of a system, but no replica that it knows "
		    "has the system database");
		fault_advise(&f, ADVICE(START_SERVER, .hosts = "?"),
			     "check mgmt_svc_replicas and start the replicas");
		fault_advise(
		    &f, ADVICE(RESTORE, .hosts = ADVICE_THIS_HOST),
		    "if the database is lost, stop all servers and run " CMD_HARM(
			RESTORE,
			"daos_server ms restore -p FILE") " or, without a "
							  "backup, " CMD_HARM(
							      REBUILD,
							      "daos_"
							      "server ms "
							      "rebuild") " (docs/recovery.md)");
		if (!e->host.has_rank && !s->life.view.had_database)
			fault_advise(
			    &f, ADVICE(WIPE_STORAGE, .hosts = s->host->net.replica_addr),
			    "Only if the system is new, and --replace was a mistake: " CMD_HARM(
				WIPE_STORAGE, "dmg storage format --force -l " HOST_ARG),
			    s->host->net.replica_addr);
	} else if (a->notice == SRV_NOTICE_MEMBERS) {
		(void)fault_plain(&f, -EEXIST,
				  "this host starts no new system, because other hosts of "
				  "mgmt_svc_replicas belong to one, and have no database yet");
		fault_advise(&f, ADVICE(EDIT_CONFIG, .hosts = s->host->net.replica_addr),
			     "put the replicas that have the database into this host's "
			     "mgmt_svc_replicas, and restart its server. If the database is lost, "
			     "see docs/recovery.md");
		fault_advise(
		    &f, ADVICE(WIPE_STORAGE, .hosts = "?"),
		    "Only if that system's data is not needed, wipe those hosts: " CMD_HARM(
			WIPE_STORAGE, "dmg storage format --force -l HOSTS"));
	} else {
		(void)fault_plain(&f, -EXDEV,
				  "this host belongs to system %s, and %s leads system %s",
				  sys_identity_text(e->host.system_id, ours), a->peer->address,
				  sys_identity_text(a->peer->copy->generation.system_id, theirs));
		fault_advise(
		    &f, ADVICE(EDIT_CONFIG, .hosts = s->host->net.replica_addr),
		    "correct mgmt_svc_replicas on this host; this shows both systems: " CMD(
			"dmg system health"));
		fault_advise(
		    &f, ADVICE(FORCE_FORMAT_HOSTS, .hosts = s->host->net.replica_addr),
		    "Only if it is to change systems and its data is not needed, run " CMD_HARM(
			FORCE_FORMAT_HOSTS, "dmg storage format --force -l " HOST_ARG),
		    s->host->net.replica_addr);
	}
	srv_cause_set_fault(&s->cause, &f);
	if (is_new_message(s, f.description))
		log_fault("this replica has no system database", &f);
}

static void
report_takeover(struct srv_db *s, const struct mig_decision *d, uint64_t now_ms)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	const struct srv_vote               *v    = &s->life.vote;
	struct srv_db_notices               *n    = s->notices;

	strbuf_add(&text, "the takeover of upstream's database waits for ");
	if (d->step == MIG_WAIT_MAJORITY)
		strbuf_addf(
		    &text,
		    "a majority: %zu of %zu replicas report a log, and %zu are needed; " MARK_FIX
		    "start the others, " MARK_OR
		    "or run " CMD_HARM(RECOVER, "daos_server ms recover") " if they are lost",
		    d->n_logs, v->n_replicas, v->n_replicas / 2 + 1);
	else if (v->own.ballot != 0 && !v->own.is_candidate)
		strbuf_addf(&text,
			    "%s, which was elected to convert it; if that host is lost, restart "
			    "this server safely (docs/maintenance.md)",
			    v->candidate);
	else
		strbuf_add(&text, d->peer != NULL ? d->peer : "the other replicas");
	if (!str_eq(n->takeover, strbuf_str(&text))) {
		(void)snprintf(n->takeover, sizeof(n->takeover), "%s", strbuf_str(&text));
		n->takeover_ms = now_ms;
	}
	if (now_ms - n->takeover_ms >= TAKEOVER_NOTICE_MS && is_new_message(s, n->takeover))
		log_notice("%s (%s)", n->takeover, strbuf_str(&s->poll.summary));
}

const char *
srv_db_takeover_status(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_TAKEOVER ? s->notices->takeover : NULL;
}

static void
report_poll(struct srv_db *s, const struct srv_life_event *e, const struct srv_life_actions *a)
{
	const char *answers =
	    s->poll.n > 0 ? strbuf_str(&s->poll.summary) : "there is no other replica";

	switch (a->notice) {
	case SRV_NOTICE_ALL_WELL:
		if (e->result->copies[0].leader != 0 && sys_db_data_version(s->db) > 0)
			s->notices->is_contradicted = false;
		s->notices->logged[0] = '\0';
		break;
	case SRV_NOTICE_NO_LEADER:
		if (is_new_message(s, answers))
			log_notice("the management service has no leader: %s", answers);
		break;
	case SRV_NOTICE_DISPUTED:
		if (is_new_message(s, "disputed"))
			log_error(
			    "the replicas have different system databases at the same log "
			    "index; " MARK_FIX "compare them with " CMD(
				"dmg system replica list") ", " MARK_OR "then stop all servers and "
							   "run " CMD_HARM(
							       RECOVER,
							       "daos_server ms recover") " on the "
											 "one "
											 "whose "
											 "copy is "
											 "right "
											 "(docs/"
											 "recovery."
											 "md)");
		break;
	case SRV_NOTICE_WAITING:
		srv_cause_set_fault(&s->cause, NULL);
		if (is_new_message(s, answers))
			log_notice("this replica has no system database and waits for a leader: %s",
				   answers);
		break;
	case SRV_NOTICE_LOST:
	case SRV_NOTICE_MEMBERS:
	case SRV_NOTICE_OTHER_SYSTEM:
		report_dead_end(s, e, a);
		break;
	case SRV_NOTICE_TAKEOVER:
		report_takeover(s, &a->election, e->now_ms);
		break;
	default:
		break;
	}
}

/* ---- decisions ---- */

/* Traces every move, and each reason once until it changes. */
static void
trace_step(struct srv_db *s, enum srv_life_state from, const struct srv_life_actions *a)
{
	struct srv_db_notices *n     = s->notices;
	const char            *state = srv_life_state_name(s->life.state);

	if (a->keep_reason != NULL && a->keep_reason != n->keep_reason)
		log_debug("system database: the copy is kept: %s", a->keep_reason);
	if (a->keep_reason != NULL || a->conflicts_known)
		n->keep_reason = a->keep_reason;

	if (s->life.state != from)
		log_debug("system database: %s -> %s%s%s", srv_life_state_name(from), state,
			  a->reason != NULL ? ": " : "", a->reason ?: "");
	else if (a->reason != NULL && a->reason != n->reason)
		log_debug("system database: still %s: %s", state, a->reason);
	if (s->life.state != from || a->reason != NULL)
		n->reason = a->reason;
}

/* Logs a decision that changes the directory before it is carried out, because that can fail. */
static void
report_decision(const struct srv_life *l, const char *reason)
{
	switch (l->state == SRV_LIFE_CLOSING ? l->next : l->state) {
	case SRV_LIFE_BOOTSTRAPPING:
		log_info("this replica creates a new system database: %s", reason);
		break;
	case SRV_LIFE_MOVING:
		log_info("the system database moves to this host's address: %s", reason);
		break;
	case SRV_LIFE_CONVERTING:
		log_info("this replica converts upstream's database: %s", reason);
		break;
	case SRV_LIFE_SETTING_ASIDE:
		log_info("this replica discards its copy of the system database: %s", reason);
		break;
	case SRV_LIFE_AMENDING:
		log_info("this replica raises the number of its database to %u: %s",
			 l->target.number, reason);
		break;
	case SRV_LIFE_FENCED:
		log_error("this replica accepts no requests until the conflict is settled: %s",
			  reason);
		break;
	default:
		break;
	}
}

static void
report_move(struct srv_db *s, enum srv_life_state from)
{
	const struct srv_life *l = &s->life;

	if (l->state == SRV_LIFE_CLOSING && l->next == SRV_LIFE_SETTING_ASIDE)
		describe_loss(s);
	else if (l->state == SRV_LIFE_ADOPTING)
		log_info("this replica has no system database; it waits for %s to send it",
			 l->winner);
	else if (l->state == SRV_LIFE_RETIRED && from != SRV_LIFE_UNMOUNTED)
		log_notice(
		    "this host is no longer a replica of the management service: it was "
		    "removed by command. To add it again: " CMD("dmg system replica add " ARG),
		    s->host->net.replica_addr);
	else if (from == SRV_LIFE_RETIRED && l->state == SRV_LIFE_EXAMINING)
		log_notice("this host is a replica of the management service again");
	else if (l->state == SRV_LIFE_UNMOUNTED || l->state == SRV_LIFE_BLANK ||
		 l->state == SRV_LIFE_TAKEOVER)
		srv_cause_set_fault(&s->cause, NULL);
}

void
srv_notice_step(struct srv_db *s, enum srv_life_state from, const struct srv_life_event *e,
		const struct srv_life_actions *a)
{
	trace_step(s, from, a);
	forget_conflicts_of_former_copy(s);
	if (from == SRV_LIFE_EXAMINING && s->life.state == SRV_LIFE_OPENING)
		recall_conflicts(s);
	if (e->type == SRV_LIFE_POLLED && a->notice != SRV_NOTICE_NONE)
		report_poll(s, e, a);
	if (a->conflicts_known) {
		describe_conflict(s, e->result);
		describe_superseded(s, e->result);
	}
	if (s->life.state == from)
		return;
	if (a->reason != NULL)
		report_decision(&s->life, a->reason);
	report_move(s, from);
}

void
srv_db_on_event(struct srv_db *s, srv_db_event_cb cb, void *arg)
{
	s->notices->on_event = cb;
	s->notices->arg      = arg;
}

int
srv_notices_init(struct srv_db *s)
{
	s->notices = calloc(1, sizeof(*s->notices));
	return s->notices != NULL ? 0 : -ENOMEM;
}

void
srv_notices_fini(struct srv_db *s)
{
	if (s->notices != NULL) {
		strbuf_fini(&s->notices->conflict);
		strbuf_fini(&s->notices->superseded);
		vec_fini(&s->notices->lost);
	}
	free(TAKE_PTR(s->notices));
}
