/*
 * A request that takes longer than a second triggers a survey of the servers, repeated every
 * second. The diagnosis goes to the progress callback; a permanent one ends the wait.
 */
#include "control/monitor.h"

#include <daos_control/health.h>
#include <stdio.h>
#include <string.h>

#include "common/error_cause.h"
#include "common/foreign_phrases.h"
#include "rpc/policy.h"

#define SURVEY_INTERVAL_MS 1000
/* A survey is not atomic, and a restart passes through states that look permanent. */
#define CONFIRMATIONS  2
#define HOST_ANSWER_MS 3000
#define SURVEY_MS      1800 /* a diagnosis that starts after 1 s is ready after 3 s */

static void
ask_replicas(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	const struct ctl_host_state *source = ctl_best_informed_host(s);

	for (size_t i = 0; i < source->n_replicas; i++)
		ctl_survey_ask(ctl_survey_add(s, source->replicas[i]));
}

static void
ask_replicas_if_leaderless(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	if (!ctl_host_has_leader(s->hosts.v[0]))
		ask_replicas(s, h, arg);
}

/*
 * Asks `first`, the start of the host list, and the replicas that they name. With
 * only_if_leaderless it starts with `first` alone, and ends if that has a leader. It gives up when
 * *stop turns true. `first` and `stop` may be NULL. Returns NULL without memory.
 */
static struct ctl_survey *
survey_service(struct daosctl *c, const char *first, bool only_if_leaderless, const bool *stop)
{
	struct ctl_survey_opts opts = {.question = CTL_ASK_STATUS,
				       .limit_ms = SURVEY_MS,
				       .keep_ms  = ctl_client_keep_ms(c->client),
				       .on_host  = only_if_leaderless ? ask_replicas_if_leaderless
								      : ask_replicas};
	struct ctl_survey     *s;

	if (ctl_survey_new(c->client, &opts, &s) < 0)
		return NULL;
	ctl_survey_ask(ctl_survey_add(s, first));
	if (!only_if_leaderless)
		ctl_survey_ask(ctl_survey_add(s, ctl_client_preferred(c->client)));
	for (size_t i = 0; !only_if_leaderless && i < CTL_MS_CANDIDATES; i++)
		ctl_survey_ask(ctl_survey_add(s, ctl_client_host(c->client, i)));
	while (!s->done && (stop == NULL || !*stop))
		(void)loop_run_once(c->loop, true);
	return s;
}

static void
report(void *arg)
{
	struct ctl_monitor *m = arg;
	char                text[sizeof(m->trouble) + sizeof(m->absence.text) + sizeof(m->disk)];

	if (m->diagnosis.outlook == CTL_OUTLOOK_NO_QUORUM && m->needs_quorum) {
		ctl_progress_set(m->context, NULL); /* the error will say it */
	} else if (m->diagnosis.outlook != CTL_OUTLOOK_HEALTHY) {
		(void)marks_snprintf(text, sizeof(text), "%s%s%s", m->disk,
				     m->disk[0] != '\0' ? "; " : "", m->diagnosis.text);
		ctl_progress_set(m->context, text);
	} else if (m->disk[0] != '\0' && m->absence.text[0] == '\0') {
		(void)marks_snprintf(text, sizeof(text), "%s%s%s", m->disk,
				     m->trouble[0] != '\0' ? "; " : "", m->trouble);
		ctl_progress_set(m->context, text);
	} else if (m->pool_is_busy && m->absence.text[0] != '\0') {
		ctl_progress_set(m->context, m->absence.text);
	} else {
		(void)marks_snprintf(text, sizeof(text), "%s%s%s", m->trouble,
				     m->trouble[0] != '\0' && m->absence.text[0] != '\0' ? "; "
											 : "",
				     m->absence.text);
		ctl_progress_set(m->context, text[0] != '\0' ? text : NULL);
	}
}

void
ctl_monitor_retry(struct ctl_monitor *m, const struct rpc_status *status, const char *host)
{
	enum ctl_weight      weight = ctl_status_weight(status);
	struct daosctl_error e;

	m->retried = true;
	if (weight > CTL_WEIGHT_SLOW) {
		(void)snprintf(m->host, sizeof(m->host), "%s", host);
		(void)snprintf(m->leader, sizeof(m->leader), "%s",
			       weight == CTL_WEIGHT_LEADER ? status->leader_hint : "");
	}
	if (weight == CTL_WEIGHT_LEADER || weight == CTL_WEIGHT_REPLICAS)
		return; /* a redirection is not a failure */
	m->reached_service = weight == CTL_WEIGHT_REFUSED;
	if (rpc_status_has_fault(status, FAULT_SERVER_DATA_PLANE_NOT_STARTED))
		m->need = CTL_NEED_ENGINE;
	else if (rpc_policy_has(rpc_policy_by_name(m->method), RPC_POLICY_NEEDS_RANK))
		m->need = CTL_NEED_MEMBER;
	else
		m->need = CTL_NEED_LEADER;
	ctl_error_from_status(&e, status);
	m->pool_is_busy = e.fault_code == FAULT_SYSTEM_POOL_LOCKED || e.daos_status != 0;
	(void)marks_snprintf(m->trouble, sizeof(m->trouble), "%s", e.brief);
	report(m);
}

/* The host list may name only broken replicas, and those do not point to the leader. */
static void
redirect(struct ctl_ms_call *call, const struct ctl_survey *survey)
{
	const struct ctl_host_state *source = ctl_best_informed_host(survey);
	const char                  *hosts[CTL_SURVEY_HOSTS_MAX];
	size_t                       n = 0;

	/* By replica, because a host that was surveyed under two names must get one request. */
	for (size_t i = 0; i < source->n_replicas; i++) {
		const struct ctl_host_state *h = ctl_survey_find(survey, source->replicas[i]);

		if (h != NULL && ctl_host_has_leader(h))
			hosts[n++] = h->host;
	}
	if (n > 0)
		ctl_ms_redirect(call, hosts, n);
}

static void
apply_survey(struct ctl_monitor *m, const struct ctl_survey *survey)
{
	bool had_cause = m->diagnosis.outlook != CTL_OUTLOOK_HEALTHY;
	bool searching = m->call != NULL && !m->reached_service;

	ctl_diagnose_disks(survey, m->disk);
	ctl_diagnose(survey, m->need, &m->diagnosis);
	if (m->diagnosis.outlook == CTL_OUTLOOK_HEALTHY)
		ctl_diagnose_route(survey, m->leader, &m->diagnosis);
	if (had_cause || (searching && !ctl_ms_is_paused(m->call)))
		m->trouble[0] = '\0';
	report(m);
	if (searching && ctl_ms_is_paused(m->call))
		redirect(m->call, survey);
}

static bool
is_hopeless(struct ctl_monitor *m)
{
	bool progressed = m->progressed;

	m->progressed = false;
	if (m->diagnosis.outlook == CTL_OUTLOOK_NO_QUORUM)
		return m->needs_quorum && !progressed;
	return m->retried && m->diagnosis.outlook == CTL_OUTLOOK_PERMANENT;
}

bool
ctl_monitor_wait(struct ctl_monitor *m, const bool *done, struct rpc_status *ret_cause)
{
	struct daosctl *c         = m->context;
	unsigned        permanent = 0;

	m->absence = (struct ctl_absence){
	    .scope = ctl_absence_scope_of(m->method), .on_change = report, .arg = m};
	ctl_progress_begin(c);
	while (permanent < CONFIRMATIONS && !ctl_run_for(c, SURVEY_INTERVAL_MS, done)) {
		struct ctl_survey *survey;

		ctl_absence_refresh(&m->absence, c->client);
		survey = survey_service(c, m->host, false, done);
		if (survey != NULL && !*done)
			apply_survey(m, survey);
		ctl_survey_free(survey);
		permanent = is_hopeless(m) ? permanent + 1 : 0;
	}
	ctl_absence_stop(&m->absence);
	ctl_progress_end(c);
	if (*done)
		return true;
	rpc_status_set(ret_cause, RPC_FAILED_PRECONDITION, "%s", m->diagnosis.text);
	ret_cause->detail = RPC_DETAIL_FAULT;
	(void)fault_plain(&ret_cause->fault, -EREMOTEIO, "%s", m->diagnosis.text);
	memcpy(ret_cause->fault.advice, m->diagnosis.advice, FAULT_ADVICE_SIZE);
	return false;
}

void
ctl_monitor_explain_timeout(const struct ctl_monitor *m, struct daosctl_error *e)
{
	struct fault f     = FAULT_INIT;
	bool         found = m->diagnosis.outlook != CTL_OUTLOOK_HEALTHY;

	if (!found && m->absence.text[0] == '\0')
		return;
	/* Scripts look for the beginning. */
	(void)fault_set(&f, FAULT_CLIENT_RPC_TIMEOUT, "control.%s" CAUSE_TEXT_TIMED_OUT "%s",
			m->method, found ? m->diagnosis.text : m->absence.text);
	fault_resolve(&f, "find the cause: " CMD("dmg system health") "; then repeat the command");
	ctl_error_from_fault(e, &f);
	ctl_error_advise_all(e, m->diagnosis.advice);
}

void
daosctl_on_stale_answer(struct daosctl *c, daosctl_stale_fn fn, void *arg)
{
	c->on_stale     = fn;
	c->on_stale_arg = arg;
}

static bool
may_be_stale(const struct ctl_sync_opts *request)
{
	if (request->retry & (CTL_RETRY_NOT_UNAVAILABLE | CTL_RETRY_UNINITIALIZED))
		return false; /* a preliminary check or a poll: nobody sees the answer */
	return rpc_policy_has(rpc_policy_by_name(request->method), RPC_POLICY_WARN_STALE);
}

/* Returns false if the replica that answered last has a leader, or cannot say. */
static bool
diagnose_last_replica(struct daosctl *c, struct ctl_diagnosis *ret, uint64_t *ret_leader_age_ms)
{
	struct ctl_survey *s = survey_service(c, ctl_client_preferred(c->client), true, NULL);
	bool               leaderless = s != NULL && ctl_best_informed_host(s)->n_replicas > 0 &&
			  !ctl_host_has_leader(s->hosts.v[0]);

	if (leaderless) {
		ctl_diagnose(s, CTL_NEED_LEADER, ret);
		*ret_leader_age_ms = s->hosts.v[0]->leader_age_ms;
	}
	ctl_survey_free(s);
	return leaderless;
}

static void
warn_stale(struct daosctl *c, const struct ctl_diagnosis *diagnosis)
{
	char        text[sizeof(diagnosis->text) + 320];
	const char *cause = "no leader confirmed it in time";

	if (diagnosis != NULL)
		cause = diagnosis->outlook == CTL_OUTLOOK_HEALTHY
			    ? "this replica has no contact with the leader"
			    : diagnosis->text;
	(void)marks_snprintf(text, sizeof(text), "the answer from %s may be stale: %s",
			     ctl_client_preferred(c->client), cause);
	c->on_stale(text, c->on_stale_arg);
}

/* Upstream's server flags no answer, so the replica's present state counts too. */
void
ctl_check_stale(struct daosctl *c, const struct ctl_sync_opts *request, bool unconfirmed)
{
	struct ctl_diagnosis diagnosis;
	uint64_t             age_ms;

	if (c->on_stale == NULL || !may_be_stale(request))
		return;
	if (diagnose_last_replica(c, &diagnosis, &age_ms) &&
	    (diagnosis.outlook >= CTL_OUTLOOK_NO_QUORUM || age_ms >= RPC_STALE_MS))
		warn_stale(c, &diagnosis);
	else if (unconfirmed)
		warn_stale(c, NULL);
}

int
ctl_check_database(struct daosctl *c, struct daosctl_error *e)
{
	struct ctl_diagnosis diagnosis;
	uint64_t             age_ms;

	if (!diagnose_last_replica(c, &diagnosis, &age_ms))
		return 0;
	if (diagnosis.outlook == CTL_OUTLOOK_PERMANENT)
		return ctl_error_set(e, -EREMOTEIO, "%s", diagnosis.text);
	/* An election alone is not reported here. */
	if (c->on_stale != NULL && diagnosis.outlook >= CTL_OUTLOOK_NO_QUORUM)
		warn_stale(c, &diagnosis);
	return 0;
}

void
ctl_diagnose_service(struct daosctl *c, const char *first, enum ctl_need need,
		     struct ctl_diagnosis *ret)
{
	struct ctl_survey *s = survey_service(c, first, false, NULL);

	ctl_diagnose(s ?: &(struct ctl_survey){0}, need, ret);
	ctl_survey_free(s);
}

void
ctl_explain_unavailable(struct daosctl *c, struct daosctl_error *e)
{
	struct ctl_diagnosis diagnosis;

	ctl_diagnose_service(c, NULL, CTL_NEED_LEADER, &diagnosis);
	if (diagnosis.outlook != CTL_OUTLOOK_HEALTHY)
		ctl_error_append(e, diagnosis.text);
	ctl_error_advise_all(e, diagnosis.advice);
}

void
ctl_explain_refusal(struct daosctl *c, struct daosctl_error *e)
{
	/* These refusals have no fault code. */
	bool needs_engine = strstr(e->text, FOREIGN_NO_TARGET_RANKS) != NULL ||
			    strstr(e->text, FOREIGN_NO_SERVICE_RANKS) != NULL;
	bool                 needs_member = strstr(e->text, FOREIGN_ALL_EXCLUDED) != NULL;
	struct ctl_diagnosis diagnosis;

	if (!needs_engine && !needs_member)
		return;
	ctl_diagnose_service(c, NULL, needs_engine ? CTL_NEED_ENGINE : CTL_NEED_MEMBER, &diagnosis);
	if (diagnosis.outlook != CTL_OUTLOOK_PERMANENT)
		return;
	if (needs_member) /* the server reports an empty system as "all ranks are excluded" */
		(void)ctl_error_set(e, -EREMOTEIO, "%s", diagnosis.text);
	else
		ctl_error_append(e, diagnosis.text);
}

static void
take_rankless_cause(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
		    void *arg)
{
	const Health__HostStatusResp *m       = (const Health__HostStatusResp *)resp;
	struct daosctl_rank_results  *results = arg;
	struct daosctl_rank_result   *v = (struct daosctl_rank_result *)results->v; /* still ours */
	const char                   *cause = NULL;

	for (size_t i = 0; m != NULL && cause == NULL && i < m->n_engines; i++)
		if (m->engines[i]->rank == DAOSCTL_RANK_NIL)
			cause = ctl_engine_down_cause(m->engines[i]);
	if (m != NULL && cause == NULL)
		cause = "see " CMD_NAME("dmg system health") "; only if its storage was formatted "
							     "again, retire it with " CMD_NAME(
								 "dmg system exclude");
	for (size_t i = 0; cause != NULL && i < results->n; i++)
		if (str_eq(v[i].addr, host) && str_eq(v[i].msg, FOREIGN_NO_RESULT))
			v[i].msg =
			    ctl_arena_take(results->memory, str_format("%s: %s", v[i].msg, cause));
}

void
ctl_explain_missing_ranks(struct daosctl *c, struct daosctl_rank_results *results)
{
	Health__HostStatusReq req   = HEALTH__HOST_STATUS_REQ__INIT;
	const char          **hosts = ctl_arena_alloc(results->memory, results->n, sizeof(*hosts));
	size_t                n     = 0;

	for (size_t i = 0; hosts != NULL && i < results->n; i++)
		if (str_eq(results->v[i].msg, FOREIGN_NO_RESULT) && !str_empty(results->v[i].addr))
			hosts[n++] = results->v[i].addr;
	if (n > 0) /* on failure the results stay as they are */
		(void)ctl_hosts_sync_within(c, HOST_ANSWER_MS, "HostStatus",
					    &health__health_svc__descriptor, &req.base, hosts, n,
					    take_rankless_cause, results, NULL);
}
