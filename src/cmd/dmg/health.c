/* Prints the reports of dmg system health and dmg system ok-to-stop. */
#include "health.h"

#include <daos_control/advice.h>
#include <daos_control/system_health.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "admin/reports.pb-c.h"
#include "common/error_cause.h"
#include "common/escape.h"
#include "control/health/health_fitness.h"
#include "control/health/health_notes.h"
#include "control/pool/pool_acknowledge.h"
#include "control/request.h"
#include "show/message_json.h"

#define WATCH_INTERVAL_S 2

const struct cli_option dmg_health_options[] = {
    {'w', "watch", CLI_BOOL, offsetof(struct dmg_health_args, watch),
     .help = "Keep checking, and print the report whenever it changes"},
    {0, "refresh", CLI_BOOL, offsetof(struct dmg_health_args, refresh),
     .help = "Ask every host and pool now, also in a large system (up to 30 s)"},
    {0, "ignore", CLI_STRING, offsetof(struct dmg_health_args, ignore),
     .help = "Leave out these checks (ids, separated by commas) and the warnings that they cause",
     .complete = dmg_complete_checks},
    {0, "for-maintenance", CLI_BOOL, offsetof(struct dmg_health_args, for_maintenance),
     .help = "Report only what stops a reboot or an upgrade of the hosts"},
    {0, "without", CLI_STRING, offsetof(struct dmg_health_args, without),
     .help       = "With --for-maintenance: these hosts may be down or in maintenance",
     .value_name = "HOSTS"},
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_health_args, verbose),
     .help =
	 "Print each problem in full; in an outage, also how to start over with a blank system"},
    CLI_OPTIONS_END,
};

const struct cli_option dmg_ok_to_stop_options[] = {
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_ok_to_stop_args, verbose),
     .help = "Print each reason in full"},
    {0, "strict", CLI_BOOL, offsetof(struct dmg_ok_to_stop_args, strict),
     .help = "Answer no instead of a yes with conditions that cannot be checked"},
    CLI_OPTIONS_END,
};

const struct cli_option dmg_acknowledge_options[] = {
    {0, "all", CLI_BOOL, offsetof(struct dmg_acknowledge_args, all),
     .help = "Every pool of the system"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_acknowledge_words[] = {
    {.name       = "pool",
     .offset     = offsetof(struct dmg_acknowledge_args, pools),
     .rest       = true,
     .help       = "Labels or UUIDs of pools",
     .value_name = "POOL",
     .complete   = dmg_complete_pool},
    {0},
};

const struct cli_word dmg_ok_to_stop_words[] = {
    {.name       = "hosts",
     .offset     = offsetof(struct dmg_ok_to_stop_args, hosts),
     .required   = true,
     .help       = "A host list such as node[1-3],other",
     .value_name = "HOSTS"},
    {0},
};

static void
write_index(struct cli_json *j, const char *key, size_t index)
{
	if (index == DAOSCTL_HEALTH_NONE)
		cli_json_set_null(j, key);
	else
		cli_json_set_u64(j, key, index);
}

void
dmg_json_problems(struct cli_json *j, const char *key, const struct daosctl_health_report *report)
{
	char until[TIMESTAMP_SIZE];

	cli_json_key(j, key);
	cli_json_array(j);
	for (size_t i = 0; i < report->n_problems; i++) {
		const struct daosctl_health_problem *p = &report->problems[i];

		cli_json_object(j);
		cli_json_set_string(j, "id", p->id);
		cli_json_set_string(j, "severity", daosctl_health_status_name(p->severity));
		cli_json_set_string(j, "summary", p->summary);
		cli_json_set_string(j, "hosts", p->hosts);
		cli_json_set_string(j, "ranks", p->ranks);
		cli_json_set_string(j, "pool", p->pool);
		cli_json_set_string(j, "fix", p->fix);
		cli_json_set_string(j, "muted_until",
				    dmg_mute_end(daosctl_health_muted_until(report, i), until));
		write_index(j, "caused_by", daosctl_health_cause(report, i));
		write_index(j, "similar_to", daosctl_health_similar_to(report, i));
		cli_json_set_actions(j, "actions", daosctl_health_advice(report, i));
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

static void
write_next_steps(struct cli_json *j, const struct daosctl_health_report *report)
{
	static const char *const goals[] = {
	    [DAOSCTL_GOAL_RUNNING] = "running", [DAOSCTL_GOAL_BLANK] = "blank"};
	const char *advice;

	if (daosctl_health_next_step(report, DAOSCTL_GOAL_RUNNING, &advice) == NULL)
		return;
	cli_json_key(j, "next_steps");
	cli_json_object(j);
	for (enum daosctl_goal goal = 0; goal < ARRAY_SIZE(goals); goal++) {
		cli_json_key(j, goals[goal]);
		cli_json_object(j);
		cli_json_set_string(j, "text", daosctl_health_next_step(report, goal, &advice));
		cli_json_set_actions(j, "actions", advice);
		cli_json_object_end(j);
	}
	cli_json_object_end(j);
}

static void
write_notes(struct cli_json *j, const struct daosctl_health_report *report)
{
	const Admin__HealthNote *note;

	if (ctl_health_note_at(report, 0) == NULL)
		return;
	cli_json_key(j, "notes");
	cli_json_array(j);
	for (size_t i = 0; (note = ctl_health_note_at(report, i)) != NULL; i++)
		show_message_json(j, note);
	cli_json_array_end(j);
}

void
dmg_json_health(struct cli_json *j, const void *data)
{
	const struct daosctl_health_report *report = data;

	cli_json_object(j);
	cli_json_set_string(j, "status", daosctl_health_status_name(report->status));
	dmg_json_problems(j, "problems", report);
	write_notes(j, report);
	write_next_steps(j, report);
	cli_json_object_end(j);
}

static void
write_verdict(struct cli_json *j, const void *data)
{
	const struct daosctl_health_report *report = data, none = {0};
	bool                                yes = report->status == DAOSCTL_HEALTH_OK;

	cli_json_object(j);
	cli_json_set_bool(j, "ok_to_stop", yes);
	dmg_json_problems(j, "reasons", yes ? &none : report);
	dmg_json_problems(j, "conditions", yes ? report : &none);
	cli_json_object_end(j);
}

static void
add_next_step(const struct diag_layout *layout, const char *heading, const char *text)
{
	diag_verdict(layout, heading);
	diag_advice(layout, text);
}

static void
add_report(struct strbuf *out, const struct daosctl_health_report *report, bool verbose)
{
	struct diag_layout layout = {.out = out, .width = diag_width(STDOUT_FILENO)};
	const char        *advice;
	const char *running = daosctl_health_next_step(report, DAOSCTL_GOAL_RUNNING, &advice);
	const char *blank   = daosctl_health_next_step(report, DAOSCTL_GOAL_BLANK, &advice);
	size_t      from    = out->len;

	diag_verdict(&layout, daosctl_health_status_name(report->status));
	terminal_paint_states(out, from);
	dmg_add_problems(&layout, report, false, verbose);
	dmg_add_notes(&layout, report, verbose);
	if (running == NULL)
		return;
	add_next_step(&layout, "To get the system back:", running);
	if (!verbose) {
		diag_verdict(&layout, "To give up all pools instead, see " CMD_NAME(
					  "dmg system health --verbose"));
		return;
	}
	layout.harm = DIAG_HARM_ALWAYS;
	add_next_step(&layout, "Or to give up all pools, and get a blank system:", blank);
}

static int
print_change(struct cli_call *call, const struct daosctl_health_report *report, const char *text,
	     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out       = STRBUF_INIT;
	char                                 stamp[32] = "";
	time_t                               now       = time(NULL);
	struct tm                            utc;
	int                                  r;

	if (gmtime_r(&now, &utc) != NULL)
		(void)strftime(stamp, sizeof(stamp), "%FT%TZ", &utc);
	strbuf_addf(&out, "%s %s", stamp, text);
	r                = dmg_print_text(call, &out, e);
	call->wrote_json = false; /* one envelope for each change */
	cli_print_envelope(call, dmg_json_health, report, NULL);
	cli_flush_envelope();
	if (r == 0 && fflush(stdout) != 0)
		r = cli_error_set(e, -EIO, "unable to write the output: %s", strerror(errno));
	return r;
}

static int
ask_health(struct cli_call *call, const struct dmg_health_args *a,
	   struct daosctl_health_report *ret, struct cli_error *e)
{
	struct daosctl_health_req req     = {.refresh = a->refresh, .ignore = a->ignore};
	struct ctl_health_purpose purpose = {a->for_maintenance, a->without};
	struct daosctl_error      error;
	int r = ctl_system_health(dmg_control(call), &req, purpose, ret, &error);

	return r < 0 ? dmg_failed(e, r, &error, call->command->path) : 0;
}

/* Runs until the process is interrupted or its output is closed. */
static int
watch(struct cli_call *call, const struct dmg_health_args *a, struct cli_error *e)
{
	_cleanup_(freep) char *last = NULL;

	for (;;) {
		_cleanup_(daosctl_health_report_fini) struct daosctl_health_report report = {0};
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT, full = STRBUF_INIT;
		int                                  r = ask_health(call, a, &report, e);

		if (r < 0)
			return r;
		add_report(&text, &report, a->verbose);
		add_report(&full, &report, true); /* folding could hide a change */
		if (last == NULL || !str_eq(last, strbuf_str(&full)))
			r = print_change(call, &report, strbuf_str(&text), e);
		if (r < 0)
			return r;
		free(last);
		last = strbuf_take(&full);
		sleep(WATCH_INTERVAL_S);
	}
}

int
dmg_system_health(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_health_args                                      *a      = args;
	_cleanup_(daosctl_health_report_fini) struct daosctl_health_report report = {0};
	_cleanup_(strbuf_fini) struct strbuf                               out    = STRBUF_INIT;
	int r = cli_refuse_extra(call, e);

	if (r < 0)
		return r;
	if (a->without != NULL && !a->for_maintenance)
		return cli_error_set(e, -EINVAL, "--without needs --for-maintenance");
	if (a->watch)
		return watch(call, a, e);
	r = ask_health(call, a, &report, e);
	if (r < 0)
		return r;
	add_report(&out, &report, a->verbose);
	r = dmg_print_text(call, &out, e);
	if (r == 0 && report.status != DAOSCTL_HEALTH_OK) {
		r          = cli_error_set(e, -EREMOTEIO, "system health is %s",
					   daosctl_health_status_name(report.status));
		e->is_told = !call->json;
	}
	cli_print_envelope(call, dmg_json_health, &report, e);
	return r;
}

static void
word_answer(struct strbuf *out, const struct daosctl_health_report *report, const char *hosts)
{
	enum { CONTAINERS, RAMDISK, UNCHECKED, N_KINDS };
	static const char *const texts[N_KINDS] = {
	    [CONTAINERS] = "the containers have enough redundancy, which was NOT checked",
	    [RAMDISK]    = "no host is rebooted whose pools are only on a ramdisk",
	    [UNCHECKED]  = "you have checked what upstream's server does not report"};
	bool        has[N_KINDS] = {false};
	const char *before       = "Yes, but only if ";

	if (report->status != DAOSCTL_HEALTH_OK) {
		strbuf_add(out, "No");
		return;
	}
	if (report->n_problems == 0) {
		strbuf_addf(out, "Yes: the management service and all pools survive the stop of %s",
			    hosts);
		return;
	}
	for (size_t i = 0; i < report->n_problems; i++)
		if (str_eq(report->problems[i].id, "STOP_UNCHECKED"))
			has[UNCHECKED] = true;
		else
			has[dmg_is_ramdisk_warning(&report->problems[i]) ? RAMDISK : CONTAINERS] =
			    true;
	for (size_t i = 0; i < N_KINDS; i++) {
		if (!has[i])
			continue;
		strbuf_addf(out, "%s%s", before, texts[i]);
		before = ", and ";
	}
}

static void
add_answer(struct strbuf *out, const struct daosctl_health_report *report, const char *hosts)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	size_t                               from = out->len;
	enum tone                            tone = report->n_problems > 0 ? TONE_WARN : TONE_GOOD;

	if (report->status != DAOSCTL_HEALTH_OK)
		tone = TONE_BAD;
	word_answer(&text, report, hosts);
	diag_paragraph(
	    &(struct diag_layout){.out = out, .width = diag_width(STDOUT_FILENO), .tone = tone},
	    strbuf_str(&text));
	terminal_paint(out, from, strcspn(strbuf_str(out) + from, "\n"), tone);
	out->error = out->error ?: text.error;
}

int
dmg_system_ok_to_stop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_ok_to_stop_args                                  *a      = args;
	_cleanup_(daosctl_health_report_fini) struct daosctl_health_report report = {0};
	_cleanup_(strbuf_fini) struct strbuf                               out    = STRBUF_INIT;
	struct daosctl_error                                               error;
	/* A second word would be a host that was not judged. */
	int r = cli_refuse_extra(call, e);

	if (r < 0)
		return r;
	r = daosctl_system_ok_to_stop(dmg_control(call), a->hosts, &report, &error);
	if (r < 0)
		return dmg_failed(e, r, &error, call->command->path);
	if (a->strict && report.n_problems > 0)
		report.status = DAOSCTL_HEALTH_ERROR;
	add_answer(&out, &report, a->hosts);
	dmg_add_problems(&(struct diag_layout){.out = &out, .width = diag_width(STDOUT_FILENO)},
			 &report, true, a->verbose);
	r = dmg_print_text(call, &out, e);
	if (r == 0 && report.status != DAOSCTL_HEALTH_OK) {
		r          = cli_error_set(e, -EBUSY, "it is not safe to stop %s", a->hosts);
		e->cause   = CAUSE_NOT_SAFE;
		e->is_told = !call->json;
	}
	cli_print_envelope(call, write_verdict, &report, e);
	return r;
}

/* Of all pools, those without a failure are only counted. */
static void
describe_acknowledged(const Admin__AcknowledgedPools *result, bool all, struct strbuf *out)
{
	size_t n_others = 0;

	for (size_t i = 0; i < result->n_pools; i++) {
		const Admin__AcknowledgedPool *pool = result->pools[i];

		if (pool->acknowledged)
			escape_addf(
			    out,
			    "Health no longer reports the past failures of pool %s. Its data "
			    "and containers are unchanged.\n",
			    pool->id);
		else if (all)
			n_others++;
		else
			escape_addf(out, "Pool %s has no failure to acknowledge.\n", pool->id);
	}
	if (all && (n_others > 0 || result->n_pools == 0)) {
		dmg_add_count(out, n_others, "pool");
		strbuf_add(out, " had no failure to acknowledge.\n");
	}
}

int
dmg_pool_acknowledge(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_acknowledge_args           *a      = args;
	_cleanup_(ctl_reply_freep) ProtobufCMessage *result = NULL;
	_cleanup_(strbuf_fini) struct strbuf         out    = STRBUF_INIT;
	struct daosctl_error                         error;
	int                                          r, printed;

	if (a->all && a->pools.n > 0)
		return cli_error_set(e, -EINVAL, "--all may not be mixed with the names of pools");
	if (!a->all && a->pools.n == 0)
		return cli_error_set(e, -EINVAL, "name the pools to acknowledge, or give --all");
	r = ctl_pools_acknowledge(dmg_control(call), a->all ? NULL : a->pools.v, a->pools.n,
				  &result, &error);
	if (result == NULL)
		return dmg_failed(e, r, &error, call->command->path);
	describe_acknowledged((const Admin__AcknowledgedPools *)result, a->all, &out);
	printed = dmg_print_text(call, &out, e);
	if (r != 0 && printed == 0)
		(void)dmg_failed(e, r, &error, call->command->path);
	cli_print_envelope(call, show_message_json, result, e);
	return printed ?: r;
}
