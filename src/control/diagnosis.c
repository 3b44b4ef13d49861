/*
 * A cause is permanent only if failures that servers have reported rule out success. A replica that
 * does not answer, or that cannot report its state, may be healthy.
 */
#include "control/diagnosis.h"

#include <stdio.h>

#include "common/advice.h"
#include "common/error_cause.h"
#include "common/marks.h"
#include "common/str.h"

struct tally {
	size_t                       count[CTL_DB_FAILED + 1]; /* replicas by state */
	const struct ctl_host_state *led; /* the leader, or else a replica that follows one */
	const struct ctl_host_state
		     *broken; /* the first with a cause; failed ones take precedence */
	struct strbuf unreachable;
};

/* The leader's list counts more than another database's, and that more than a configuration. */
static unsigned
authority(const struct ctl_host_state *h)
{
	if (h->n_replicas == 0)
		return 0;
	return h->db != CTL_DB_RUNNING ? 1 : h->is_leader ? 3 : 2;
}

const struct ctl_host_state *
ctl_best_informed_host(const struct ctl_survey *s)
{
	static const struct ctl_host_state nobody;
	const struct ctl_host_state       *best = &nobody;

	for (size_t i = 0; i < s->hosts.n; i++)
		if (authority(s->hosts.v[i]) > authority(best))
			best = s->hosts.v[i];
	return best;
}

static void
count_replicas(const struct ctl_survey *s, const struct ctl_host_state *source, struct tally *t)
{
	for (size_t i = 0; i < source->n_replicas; i++) {
		const struct ctl_host_state *h = ctl_survey_find(s, source->replicas[i]);

		if (h == NULL || h->db == CTL_DB_UNREACHABLE) {
			t->count[CTL_DB_UNREACHABLE]++;
			strbuf_addf(&t->unreachable, "%s%s", t->unreachable.len > 0 ? ", " : "",
				    source->replicas[i]);
			continue;
		}
		t->count[h->db]++;
		if (h->is_leader || (t->led == NULL && ctl_host_has_leader(h)))
			t->led = h;
		if (!str_empty(h->db_cause) &&
		    (t->broken == NULL ||
		     (h->db == CTL_DB_FAILED && t->broken->db != CTL_DB_FAILED)))
			t->broken = h;
	}
}

static enum ctl_outlook
explain_engines(const struct ctl_survey *s, enum ctl_need need, struct strbuf *text)
{
	const struct ctl_host_state *first = NULL;

	for (size_t i = 0; i < s->hosts.n; i++) {
		const struct ctl_host_state *h = s->hosts.v[i];

		if (h->db == CTL_DB_UNREACHABLE ||
		    (need == CTL_NEED_ENGINE && h->db == CTL_DB_NO_REPLICA))
			continue;
		if (h->engine_cause == NULL &&
		    (need == CTL_NEED_MEMBER || h->db != CTL_DB_FAILED)) {
			if (need == CTL_NEED_ENGINE)
				return CTL_OUTLOOK_HEALTHY;
			strbuf_add(text, "no engine has joined the system yet");
			return CTL_OUTLOOK_TRANSIENT;
		}
		if (h->engine_cause != NULL && (first == NULL || h->is_leader))
			first = h;
	}
	if (first == NULL)
		return CTL_OUTLOOK_HEALTHY;
	strbuf_addf(text, "%s: %s: %s",
		    need == CTL_NEED_MEMBER ? "no engine has joined the system"
					    : CAUSE_TEXT_NO_ENGINE,
		    first->host, first->engine_cause);
	return CTL_OUTLOOK_PERMANENT;
}

static size_t
count_without_database(const struct tally *t)
{
	return t->count[CTL_DB_EMPTY] + t->count[CTL_DB_NO_REPLICA] + t->count[CTL_DB_FAILED];
}

static void
explain_no_quorum(const struct tally *t, size_t n, struct strbuf *text)
{
	size_t answers = n - t->count[CTL_DB_UNREACHABLE];
	size_t lacking = count_without_database(t);

	strbuf_addf(text, "the " CAUSE_TEXT_NO_QUORUM ": %zu of %zu replicas %s", answers, n,
		    answers == 1 ? "answers" : "answer");
	if (lacking > 0)
		strbuf_addf(text, ", %zu of them without a usable database", lacking);
	strbuf_addf(text, ", and a majority of %zu is needed", n / 2 + 1);
}

static void
advise_on_quorum(const struct tally *t, size_t n, struct strbuf *text,
		 char advice[FAULT_ADVICE_SIZE])
{
	if (t->count[CTL_DB_UNREACHABLE] > 0) {
		strbuf_addf(text,
			    "; " MARK_FIX
			    "start daos_server on %s: " CMD("systemctl start daos_server"),
			    strbuf_str(&t->unreachable));
		(void)advice_list_add_bounded(advice, ADVICE(START_SERVER, .hosts = "?"));
	} else {
		strbuf_add(text, "; " MARK_FIX
				 "find out what the replicas lack: " CMD("dmg system health"));
		(void)advice_list_add_bounded(advice, ADVICE(INSPECT));
	}
	if (n > t->count[CTL_DB_UNREACHABLE] + count_without_database(t)) {
		strbuf_add(text, ". " MARK_OR
				 "Only if the majority is lost for good, follow the steps in "
				 "docs/recovery.md, which can lose the latest changes: " CMD_HARM(
				     RECOVER, "daos_server ms recover"));
		(void)advice_list_add_bounded(advice, ADVICE(RECOVER, .hosts = "?"));
	}
}

static enum ctl_outlook
explain_no_leader(const struct tally *t, size_t n, struct strbuf *text)
{
	const size_t *count    = t->count;
	size_t        majority = n / 2 + 1;
	size_t usable   = count[CTL_DB_RUNNING] + count[CTL_DB_UNKNOWN] + count[CTL_DB_STARTING];
	size_t possible = usable + count[CTL_DB_UNREACHABLE];

	/* A starting replica may bootstrap the database, and is then its only voter. */
	if (count[CTL_DB_FAILED] > 0 && count[CTL_DB_STARTING] == 0 &&
	    (n - count[CTL_DB_FAILED] < majority || possible == 0)) {
		strbuf_addf(text, "the system database cannot be opened on %zu of %zu replicas",
			    count[CTL_DB_FAILED], n);
		return CTL_OUTLOOK_PERMANENT;
	}
	if (possible == 0) {
		strbuf_add(text, "no replica of the management service has a database yet");
	} else if (count[CTL_DB_STARTING] > 0 && n - count[CTL_DB_UNREACHABLE] >= majority) {
		strbuf_add(text, "the management service is starting");
	} else if (usable >= majority) {
		strbuf_addf(text,
			    "the " CAUSE_TEXT_NO_LEADER ": waiting for an election among "
			    "%zu of %zu replicas",
			    usable, n);
	} else {
		explain_no_quorum(t, n, text);
		return CTL_OUTLOOK_NO_QUORUM;
	}
	return CTL_OUTLOOK_TRANSIENT;
}

static enum ctl_outlook
explain_silence(const struct ctl_survey *s, struct strbuf *text)
{
	for (size_t i = 0; i < s->hosts.n; i++)
		if (s->hosts.v[i]->db != CTL_DB_UNREACHABLE)
			return CTL_OUTLOOK_HEALTHY;
	for (size_t i = 0; i < s->hosts.n; i++)
		strbuf_addf(text, "%s%s", i == 0 ? "no answer from " : ", ", s->hosts.v[i]->host);
	return s->hosts.n > 0 ? CTL_OUTLOOK_TRANSIENT : CTL_OUTLOOK_HEALTHY;
}

void
ctl_diagnose(const struct ctl_survey *s, enum ctl_need need, struct ctl_diagnosis *ret)
{
	const struct ctl_host_state *source = ctl_best_informed_host(s);
	struct strbuf                text   = STRBUF_INIT;
	struct tally                 t      = {0};

	ret->advice[0] = '\0';
	count_replicas(s, source, &t);
	if (source->n_replicas == 0) {
		ret->outlook = explain_silence(s, &text);
	} else if (t.led != NULL && t.led->is_superseded) {
		ret->outlook = CTL_OUTLOOK_PERMANENT;
		strbuf_addf(&text, "%s: %s", t.led->host, t.led->db_cause);
	} else if (t.led == NULL) {
		ret->outlook = explain_no_leader(&t, source->n_replicas, &text);
		if (t.broken != NULL)
			strbuf_addf(&text, "; " MARK_REASON "%s: %s", t.broken->host,
				    t.broken->db_cause);
		if (ret->outlook == CTL_OUTLOOK_NO_QUORUM)
			advise_on_quorum(&t, source->n_replicas, &text, ret->advice);
	} else if (t.led->is_leader &&
		   (need == CTL_NEED_ENGINE || (need == CTL_NEED_MEMBER && t.led->members == 0))) {
		ret->outlook = explain_engines(s, need, &text);
	} else {
		ret->outlook = CTL_OUTLOOK_HEALTHY;
	}
	(void)marks_snprintf(ret->text, sizeof(ret->text), "%s", strbuf_str(&text));
	strbuf_fini(&text);
	strbuf_fini(&t.unreachable);
}

void
ctl_diagnose_route(const struct ctl_survey *s, const char *leader, struct ctl_diagnosis *ret)
{
	const struct ctl_host_state *h = ctl_survey_find(s, leader);

	if (h == NULL || h->db != CTL_DB_UNREACHABLE)
		return;
	for (size_t i = 0; i < s->hosts.n; i++)
		if (s->hosts.v[i]->is_leader)
			return; /* it has been replaced */
	ret->outlook = CTL_OUTLOOK_TRANSIENT;
	(void)marks_snprintf(
	    ret->text, sizeof(ret->text),
	    "the leader %s does not answer this host, although other replicas reach it; " MARK_FIX
	    "check the route and the firewall, or run the command on another host",
	    leader);
}

void
ctl_diagnose_disks(const struct ctl_survey *s, char text[CTL_DISK_TEXT_SIZE])
{
	text[0] = '\0';
	for (size_t i = 0; i < s->hosts.n && text[0] == '\0'; i++)
		if (!str_empty(s->hosts.v[i]->disk_failure))
			(void)snprintf(text, CTL_DISK_TEXT_SIZE, "%.100s: %.400s",
				       s->hosts.v[i]->host, s->hosts.v[i]->disk_failure);
}

/* A short wait alone would report a busy replica as down, so the leader is a second source. */
bool
ctl_replica_is_hung(const struct ctl_survey *s, const struct ctl_host_state *replica)
{
	if (replica->contact == CTL_CONTACT_ALIVE)
		return false;
	for (size_t i = 0; i < s->hosts.n; i++)
		for (size_t k = 0; k < s->hosts.v[i]->n_silent_replicas; k++)
			if (str_eq(s->hosts.v[i]->silent_replicas[k], replica->host))
				return true;
	return false;
}
