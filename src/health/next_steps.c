/*
 * While the management service does not work, or an empty system has taken its place, a report names
 * the next step back to the running system, and the next step to a blank one. In other
 * states, the refusals of the commands name these steps.
 */
#include "health/health_private.h"
#include "health/upstream.h"

/* A conflict comes first, since it also prevents an election. */
static const enum health_check outages[] = {
    HEALTH_SYSTEM_UNREACHABLE, HEALTH_SYSTEM_UNFORMATTED, HEALTH_REPLICA_DIVERGED,
    HEALTH_MS_NO_QUORUM,       HEALTH_MS_NO_LEADER,
};

struct step_builder {
	struct strbuf text, advice;
};

static const struct health_problem *
find_outage(const struct health_report *report)
{
	for (size_t i = 0; i < ARRAY_SIZE(outages); i++)
		vec_foreach (&report->problems, problem)
			if (problem->muted_until_ms == 0 &&
			    str_eq(problem->id, health_check_id(outages[i])))
				return problem;
	return NULL;
}

static const struct health_problem *
find_orphans(const struct health_run *run, const struct health_report *report)
{
	vec_foreach (&report->items, item)
		if (item->check == HEALTH_HOST_OTHER_SYSTEM && item->host == run->orphan &&
		    item->muted_until_ms == 0)
			return &report->problems.v[item->problem];
	return NULL;
}

_printf_(3, 4) static void add_step(struct step_builder *out, struct advice_step step,
				    const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	out->text.error = out->text.error ?: text.error;
	advice_text_add(&out->text, strbuf_str(&text));
	advice_list_add(&out->advice, step);
}

/* Removing the cause loses nothing, so it comes before the fix of the outage itself. */
static void
advise_running(const struct health_report *report, const struct health_problem *outage,
	       struct step_builder *out)
{
	strbuf_add(&out->text, "follow the fix of ");
	if (outage->cause != HEALTH_NO_PROBLEM) {
		const struct health_problem *cause = &report->problems.v[outage->cause];

		strbuf_addf(&out->text, "%s or, if that is not possible, of ", cause->id);
		strbuf_add(&out->advice, cause->advice);
	}
	strbuf_add(&out->text, outage->id);
	strbuf_add(&out->advice, outage->advice);
}

static bool
is_listed_as_replica(const struct health_run *run, const Health__Host *host)
{
	if (health_service_is_upstream(run))
		return true; /* it has no other replicas than the configured ones */
	vec_foreach (&run->replicas, replica)
		if (health_host_facts(*replica) != NULL &&
		    health_host_lists((*replica)->facts, host->address))
			return true;
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++) {
		const Health__HostFacts *facts = health_host_facts(run->facts->unknown_hosts[i]);

		if (facts != NULL && health_host_lists(facts, host->address))
			return true;
	}
	return false;
}

/* A new system would wait for such a replica, or meet its old database later. */
static void
find_unreachable_replicas(const struct health_run *run, struct strbuf *ret)
{
	vec_foreach (&run->replicas, replica)
		if ((*replica)->contact == HEALTH__HOST__CONTACT__UNREACHABLE &&
		    is_listed_as_replica(run, *replica))
			strbuf_addf(ret, "%s%s", ret->len > 0 ? "," : "", (*replica)->address);
}

static bool
lists_other_system(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (health_host_is_foreign(run, run->facts->unknown_hosts[i]))
			return true;
	return false;
}

/* A replica that has lost its leader answers queries until it restarts, so it counts as a running system. */
static void
advise_forced_format(struct health_run *run, struct step_builder *out)
{
	_cleanup_(strbuf_fini) struct strbuf answering = STRBUF_INIT;

	vec_foreach (&run->replicas, replica)
		if (health_replica_runs(*replica))
			strbuf_addf(&answering, "%s%s", answering.len > 0 ? "," : "",
				    (*replica)->address);
	health_note_error(run, strbuf_error(&answering));
	add_step(out, ADVICE(FORCE_FORMAT),
		 "destroy all pools and the system database: " HARM_STORAGE_FORMAT_FORCE);
	if (answering.len == 0)
		return;
	add_step(out, ADVICE(RESTART_SERVER, .hosts = strbuf_str(&answering)),
		 "If that is refused, repeat it after a restart of daos_server on %s",
		 strbuf_str(&answering));
}

static void
advise_blank(struct health_run *run, struct step_builder *out)
{
	_cleanup_(strbuf_fini) struct strbuf unreachable = STRBUF_INIT;

	find_unreachable_replicas(run, &unreachable);
	health_note_error(run, strbuf_error(&unreachable));
	if (run->facts->no_answer) {
		add_step(out, ADVICE(START_SERVER),
			 "first make the servers answer, as SYSTEM_UNREACHABLE says");
	} else if (lists_other_system(run)) {
		add_step(out, ADVICE(EDIT_CONFIG), "first follow the fix of HOST_OTHER_SYSTEM");
	} else if (unreachable.len > 0) {
		add_step(out, ADVICE(START_SERVER, .hosts = strbuf_str(&unreachable)),
			 "first start daos_server on %s, which destroys nothing yet",
			 strbuf_str(&unreachable));
		add_step(out, ADVICE(UNLIST_REPLICA, .hosts = strbuf_str(&unreachable)),
			 "Take a host that is lost for good out of hostlist and of every "
			 "mgmt_svc_replicas, which needs an odd number of hosts, and restart the "
			 "servers");
	} else {
		advise_forced_format(run, out);
	}
}

/* The replicas are blank already, and a format of both systems at once is refused. */
static void
advise_blank_orphans(const struct health_problem *orphans, struct step_builder *out)
{
	add_step(out, ADVICE(FORCE_FORMAT, .hosts = orphans->hosts),
		 "destroy the pools of these hosts: " CMD_HARM(
		     FORCE_FORMAT, "dmg storage format --force -l " HOST_ARG),
		 orphans->hosts);
}

void
health_find_next_steps(struct health_run *run, unsigned known, struct health_report *report)
{
	const struct health_problem *orphans = find_orphans(run, report);
	const struct health_problem *outage  = find_outage(report);
	struct step_builder          next_steps[_HEALTH_DESTINATION_MAX] = {0};

	if (run->facts->no_answer && health_find_incompatible(run) != NULL)
		return; /* the system may well run */
	if (orphans != NULL)
		advise_blank_orphans(orphans, &next_steps[HEALTH_TO_BLANK]);
	else if (outage != NULL && (known & (ADVICE_QUORUM | ADVICE_NO_SYSTEM)) == 0)
		advise_blank(run, &next_steps[HEALTH_TO_BLANK]);
	else
		return;
	advise_running(report, orphans ?: outage, &next_steps[HEALTH_TO_RUNNING]);
	for (size_t i = 0; i < _HEALTH_DESTINATION_MAX; i++) {
		report->next_steps[i] = (struct health_next_step){
		    strbuf_take(&next_steps[i].text), strbuf_take(&next_steps[i].advice)};
		if (report->next_steps[i].text == NULL || report->next_steps[i].advice == NULL)
			health_note_error(run, -ENOMEM);
	}
}
