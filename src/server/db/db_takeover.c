/*
 * Runs the election of a takeover over the status polls. A candidate publishes a random ballot, and
 * another replica votes by publishing the same one. A vote stands until the candidate is seen without
 * that ballot: a silent candidate may have converted the database and accepted changes.
 */
#include "server/db/db_takeover.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

#include "common/log.h"
#include "migrate/migrate.h"
#include "replica/replica.h"
#include "server/db/peer_poll.h"

#define GRACE_MS   3000 /* a majority waits this long for the other replicas */
#define NOTICE_MS  1000 /* a shorter wait is not logged */
#define QUICK_MS   50   /* between rounds while the situation changes */
#define WAITING_MS 1000

struct srv_takeover {
	const char    *dir;
	const char    *address;
	struct mig_db *db;
	uint64_t       ballot;                   /* 0: no vote */
	char           candidate[SYS_ADDR_SIZE]; /* whose ballot it is */
	char           status[400];
	uint64_t       status_ms;   /* when it last changed */
	uint64_t       majority_ms; /* since when a majority answers; 0: none does */
	bool           logged;
};

static int
separate(const char *dir, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db = NULL;
	char                                   summary[MIG_SUMMARY_SIZE];
	struct sys_ms_backup                   kept;
	int                                    r = mig_separate(dir, &kept, f);

	if (r < 0)
		return r;
	log_notice("%s also held a database of upstream's daos_server (%s); it is not used and was "
		   "moved to %s",
		   dir,
		   mig_db_read(kept.path, &db, NULL) == 0 ? mig_summary(&db->image, summary)
							  : "unreadable",
		   kept.path);
	if (db != NULL && db->image.pools.n > 0)
		log_error("the unused database has pools; if it is the right one, stop all servers "
			  "and run daos_server ms restore -p %s",
			  kept.path);
	return 0;
}

int
srv_takeover_new(const char *dir, const char *address, struct srv_takeover **ret, struct fault *f)
{
	_cleanup_(freep) struct srv_takeover *t    = NULL;
	enum mig_dir                          kind = mig_dir_kind(dir);
	int                                   r;

	*ret = NULL;
	if (kind != MIG_DIR_UPSTREAM)
		return kind == MIG_DIR_MIXED ? separate(dir, f) : 0;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return -ENOMEM;
	t->dir     = dir;
	t->address = address;
	r = rep_dir_prepare(dir, f); /* a replica that cannot convert must not be elected */
	if (r < 0)
		return r;
	r = mig_db_read(dir, &t->db, f);
	if (r < 0)
		return r;
	log_info("%s holds a database of upstream's daos_server; its log ends at term %" PRIu64
		 ", index %" PRIu64,
		 dir, t->db->position.term, t->db->position.index);
	if (t->db->warnings.len > 0)
		log_notice("%s", strbuf_str(&t->db->warnings));
	*ret = TAKE_PTR(t);
	return 0;
}

struct srv_takeover *
srv_takeover_free(struct srv_takeover *t)
{
	if (t != NULL)
		mig_db_freep(&t->db);
	free(t);
	return NULL;
}

static bool
is_candidate(const struct srv_takeover *t)
{
	return t->ballot != 0 && str_eq(t->candidate, t->address);
}

void
srv_takeover_report(const struct srv_takeover *t, Replicas__Takeover *ret)
{
	replicas__takeover__init(ret);
	ret->term         = t->db->position.term;
	ret->index        = t->db->position.index;
	ret->written_ns   = t->db->position.written_ns;
	ret->ballot       = t->ballot;
	ret->is_candidate = is_candidate(t);
}

const char *
srv_takeover_status(const struct srv_takeover *t)
{
	return t->status;
}

static struct mig_replica
view_of(const struct srv_takeover *t, const struct srv_poll *poll, const char *address)
{
	const struct srv_peer             *peer = srv_poll_find(poll, address);
	const Replicas__ReplicaStatusResp *m    = peer != NULL ? peer->status : NULL;
	struct mig_replica                 r    = {.address = address};
	struct srv_copy                    copy;

	if (m == NULL)
		return r;
	if (m->takeover != NULL) {
		r.holds        = MIG_HOLDS_UPSTREAM;
		r.position     = (struct mig_position){m->takeover->term, m->takeover->index,
						       m->takeover->written_ns};
		r.votes_for_us = is_candidate(t) && m->takeover->ballot == t->ballot;
	} else if (srv_copy_of_peer(peer, t->address, &copy) && copy.names_us) {
		r.holds      = MIG_HOLDS_OWN;
		r.generation = copy.generation;
		r.n_voters   = copy.n_voters;
		r.is_leader  = m->is_leader;
	} else if (m->state == REPLICAS__STATE__EMPTY) {
		r.holds = MIG_HOLDS_NOTHING;
	}
	return r;
}

/* The ballot of a replica that is a candidate, else 0. */
static uint64_t
ballot_of(const struct srv_poll *poll, const char *address)
{
	const struct srv_peer    *peer = srv_poll_find(poll, address);
	const Replicas__Takeover *m =
	    peer != NULL && peer->status != NULL ? peer->status->takeover : NULL;

	return m != NULL && m->is_candidate ? m->ballot : 0;
}

static bool
vote_stands(const struct srv_takeover *t, const struct srv_poll *poll, enum mig_step step)
{
	enum mig_holding holds = view_of(t, poll, t->candidate).holds;

	if (is_candidate(t))
		return step == MIG_CAMPAIGN || step == MIG_CONVERT;
	return holds == MIG_HOLDS_UNKNOWN || holds == MIG_HOLDS_OWN ||
	       ballot_of(poll, t->candidate) == t->ballot;
}

static void
vote(struct srv_takeover *t, const struct srv_poll *poll, const struct mig_decision *d,
     uint64_t now_ms)
{
	if (d->step == MIG_WAIT_MAJORITY)
		t->majority_ms = 0;
	else if (t->majority_ms == 0)
		t->majority_ms = now_ms;
	if (t->ballot != 0 && vote_stands(t, poll, d->step))
		return;
	t->ballot = d->step == MIG_WAIT_PEER ? ballot_of(poll, d->peer) : 0;
	if (d->step == MIG_CAMPAIGN && (d->n_unknown == 0 || now_ms - t->majority_ms >= GRACE_MS) &&
	    getrandom(&t->ballot, sizeof(t->ballot), 0) < 0)
		t->ballot = 0; /* the next round tries again */
	(void)snprintf(t->candidate, sizeof(t->candidate), "%s",
		       d->peer != NULL ? d->peer : t->address);
}

/* Returns the time until the next round. */
static int
report_wait(struct srv_takeover *t, const struct srv_poll *poll, const struct mig_decision *d,
	    size_t n, uint64_t now_ms)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, "the takeover of upstream's database waits for ");
	if (d->step == MIG_WAIT_MAJORITY)
		strbuf_addf(&text,
			    "a majority: %zu of %zu replicas report a log, and %zu are needed; "
			    "start the others, or run daos_server ms recover if they are lost",
			    d->n_logs, n, n / 2 + 1);
	else if (t->ballot != 0 && !is_candidate(t))
		strbuf_addf(&text,
			    "%s, which was elected to convert it; if that host is lost, restart "
			    "this server",
			    t->candidate);
	else
		strbuf_add(&text, d->peer != NULL ? d->peer : "the other replicas");
	if (!str_eq(t->status, strbuf_str(&text))) {
		(void)snprintf(t->status, sizeof(t->status), "%s", strbuf_str(&text));
		t->status_ms = now_ms;
		t->logged    = false;
	}
	if (!t->logged && now_ms - t->status_ms >= NOTICE_MS) {
		log_notice("%s (%s)", t->status, strbuf_str(&poll->summary));
		t->logged = true;
	}
	return now_ms - t->status_ms <= GRACE_MS + NOTICE_MS ? QUICK_MS : WAITING_MS;
}

static int
convert(struct srv_takeover *t, bool needs_majority, struct fault *f)
{
	char                 summary[MIG_SUMMARY_SIZE];
	struct sys_ms_backup kept;
	int                  r = sys_image_set_attr(&t->db->image, SRV_ATTR_TAKEOVER_PENDING,
                                   needs_majority ? "true" : "");

	if (r == 0)
		r = mig_take_over(t->db, t->dir, t->address, &kept, f);
	if (r == 0)
		log_notice("took over the database of upstream's daos_server (%s); its files are "
			   "kept in %s",
			   mig_summary(&t->db->image, summary), kept.path);
	return r;
}

static int
follow(struct srv_takeover *t, const char *leader, struct fault *f)
{
	struct sys_ms_backup kept;
	int                  r = mig_make_blank(t->dir, &kept, f);

	if (r == 0)
		log_notice("the takeover is done and %s will send the database; the files of "
			   "upstream's daos_server are kept in %s",
			   leader, kept.path);
	return r;
}

int
srv_takeover_step(struct srv_takeover *t, const struct srv_poll *poll, char *const *replicas,
		  size_t n, uint64_t now_ms, struct fault *f)
{
	struct mig_replica  view[SRV_PEERS_MAX + 1] = {{.address      = t->address,
							.holds        = MIG_HOLDS_UPSTREAM,
							.position     = t->db->position,
							.votes_for_us = n == 1 || is_candidate(t)}};
	struct mig_decision d;
	size_t              count = 1;

	for (size_t i = 0; i < n && count < ARRAY_SIZE(view); i++)
		if (!str_eq(replicas[i], t->address))
			view[count++] = view_of(t, poll, replicas[i]);
	/* The others recognise the new generation by a date after their own last write. */
	for (size_t i = 0; i < count; i++)
		t->db->image.admin_ns = MAX(t->db->image.admin_ns, view[i].position.written_ns);
	d = mig_decide(view, count);
	/* A minority of logs cannot elect again, and the blank rest may be waiting for a format. */
	if (d.step == MIG_CONVERT)
		return convert(t, count > 1 && d.n_logs > count / 2, f);
	if (d.step == MIG_FOLLOW)
		return follow(t, d.peer, f);
	vote(t, poll, &d, now_ms);
	return report_wait(t, poll, &d, count, now_ms);
}
