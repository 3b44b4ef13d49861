/*
 * A request that takes longer than a second triggers a survey of the servers, repeated every
 * second. The diagnosis goes to the progress callback; a permanent one ends the wait.
 */
#include "control/monitor.h"

#include <daos_control/health.h>
#include <stdio.h>
#include <string.h>

#include "control/survey.h"
#include "rpc/policy.h"

#define SURVEY_INTERVAL_MS 1000
/* A survey is not atomic, and a restart passes through states that look permanent. */
#define CONFIRMATIONS  2
#define HOST_ANSWER_MS 3000

static void
report(void *arg)
{
	struct ctl_monitor *m = arg;
	char                text[sizeof(m->trouble) + sizeof(m->absence.text) + 2];

	if (m->diagnosis.outlook == CTL_OUTLOOK_NO_QUORUM && m->needs_quorum) {
		ctl_progress_set(m->context, NULL); /* the error will say it */
	} else if (m->diagnosis.outlook != CTL_OUTLOOK_HEALTHY) {
		ctl_progress_set(m->context, m->diagnosis.text);
	} else if (m->pool_is_busy && m->absence.text[0] != '\0') {
		ctl_progress_set(m->context, m->absence.text);
	} else {
		(void)snprintf(text, sizeof(text), "%s%s%s", m->trouble,
			       m->trouble[0] != '\0' && m->absence.text[0] != '\0' ? "; " : "",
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
	if (status->detail == RPC_DETAIL_FAULT &&
	    status->fault.code == FAULT_SERVER_DATA_PLANE_NOT_STARTED)
		m->need = CTL_NEED_ENGINE;
	else if (rpc_policy_has(rpc_policy_by_name(m->method), RPC_POLICY_NEEDS_RANK))
		m->need = CTL_NEED_MEMBER;
	else
		m->need = CTL_NEED_LEADER;
	ctl_error_from_status(&e, status);
	m->pool_is_busy = e.fault_code == FAULT_SYSTEM_POOL_LOCKED || e.daos_status != 0;
	(void)snprintf(m->trouble, sizeof(m->trouble), "%s", e.brief);
	report(m);
}

/* The host list may name only broken replicas, and those do not point to the leader. */
static void
redirect(struct ctl_ms_call *call, const struct ctl_survey *survey)
{
	const char *hosts[CTL_SURVEY_HOSTS_MAX];
	size_t      n = 0;

	/* By replica, because a host that was surveyed under two names must get one request. */
	for (size_t i = 0; i < survey->n_replicas; i++) {
		const struct ctl_host_health *h = ctl_survey_find(survey, survey->replicas[i]);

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
		struct ctl_survey survey;

		ctl_absence_refresh(&m->absence, c->client);
		ctl_survey_run(c->client, &(struct ctl_survey_opts){.first = m->host, .stop = done},
			       &survey);
		if (!*done)
			apply_survey(m, &survey);
		ctl_survey_fini(&survey);
		permanent = is_hopeless(m) ? permanent + 1 : 0;
	}
	ctl_absence_stop(&m->absence);
	ctl_progress_end(c);
	if (*done)
		return true;
	rpc_status_set(ret_cause, RPC_FAILED_PRECONDITION, "%s", m->diagnosis.text);
	ret_cause->detail = RPC_DETAIL_FAULT;
	(void)fault_plain(&ret_cause->fault, -EREMOTEIO, "%s", m->diagnosis.text);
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
	(void)fault_set(&f, FAULT_CLIENT_RPC_TIMEOUT, "control.%sReq request timed out: %s",
			m->method, found ? m->diagnosis.text : m->absence.text);
	fault_resolve(&f, "see dmg system health, and then repeat the command");
	ctl_error_from_fault(e, &f);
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
	struct ctl_survey_opts opts = {.first              = ctl_client_preferred(c->client),
				       .only_if_leaderless = true};
	struct ctl_survey      survey;
	bool                   leaderless;

	ctl_survey_run(c->client, &opts, &survey);
	leaderless = survey.n_replicas > 0 && !ctl_host_has_leader(&survey.hosts[0]);
	if (leaderless) {
		ctl_diagnose(&survey, CTL_NEED_LEADER, ret);
		*ret_leader_age_ms = survey.hosts[0].leader_age_ms;
	}
	ctl_survey_fini(&survey);
	return leaderless;
}

static void
warn_if_stale(struct daosctl *c, const struct ctl_diagnosis *diagnosis, uint64_t age_ms)
{
	char text[sizeof(diagnosis->text) + 320];

	if (c->on_stale == NULL ||
	    (diagnosis->outlook < CTL_OUTLOOK_NO_QUORUM && age_ms < RPC_STALE_MS))
		return;
	(void)snprintf(text, sizeof(text), "the answer from %s may be stale: %s",
		       ctl_client_preferred(c->client),
		       diagnosis->outlook == CTL_OUTLOOK_HEALTHY
			   ? "this replica has no contact with the leader"
			   : diagnosis->text);
	c->on_stale(text, c->on_stale_arg);
}

void
ctl_check_stale(struct daosctl *c, const struct ctl_sync_opts *request)
{
	struct ctl_diagnosis diagnosis;
	uint64_t             age_ms;

	if (c->on_stale != NULL && may_be_stale(request) &&
	    diagnose_last_replica(c, &diagnosis, &age_ms))
		warn_if_stale(c, &diagnosis, age_ms);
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
	warn_if_stale(c, &diagnosis, 0); /* an election alone is not reported here */
	return 0;
}

static void
diagnose(struct daosctl *c, enum ctl_need need, struct ctl_diagnosis *ret)
{
	struct ctl_survey survey;

	ctl_survey_run(c->client, &(struct ctl_survey_opts){0}, &survey);
	ctl_diagnose(&survey, need, ret);
	ctl_survey_fini(&survey);
}

void
ctl_explain_unavailable(struct daosctl *c, struct daosctl_error *e)
{
	struct ctl_diagnosis diagnosis;

	diagnose(c, CTL_NEED_LEADER, &diagnosis);
	if (diagnosis.outlook != CTL_OUTLOOK_HEALTHY)
		ctl_error_append(e, diagnosis.text);
}

void
ctl_explain_refusal(struct daosctl *c, struct daosctl_error *e)
{
	/* These refusals have no fault code. */
	bool needs_engine = strstr(e->text, "zero target ranks") != NULL ||
			    strstr(e->text, "any available service ranks") != NULL;
	bool                 needs_member = strstr(e->text, "all requested ranks are") != NULL;
	struct ctl_diagnosis diagnosis;

	if (!needs_engine && !needs_member)
		return;
	diagnose(c, needs_engine ? CTL_NEED_ENGINE : CTL_NEED_MEMBER, &diagnosis);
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
		cause = "if its storage was formatted again, retire it with dmg system exclude"
			"; see dmg system health first";
	for (size_t i = 0; cause != NULL && i < results->n; i++)
		if (str_eq(v[i].addr, host) && str_eq(v[i].msg, CTL_TEXT_NO_RESULT))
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
		if (str_eq(results->v[i].msg, CTL_TEXT_NO_RESULT) && !str_empty(results->v[i].addr))
			hosts[n++] = results->v[i].addr;
	if (n > 0) /* on failure the results stay as they are */
		(void)ctl_hosts_sync_within(c, HOST_ANSWER_MS, "HostStatus",
					    &health__health_svc__descriptor, &req.base, hosts, n,
					    take_rankless_cause, results, NULL);
}
