/* Options and output of dmg system maintenance, rolling-restart and remove. */
#include "maintenance.h"

#include <stdio.h>
#include <unistd.h>

#include "admin/maintenance.pb-c.h"
#include "causes.h"
#include "common/error_cause.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "common/time_parse.h"
#include "control/maintenance/maintenance_enter.h"
#include "control/maintenance/maintenance_exit.h"
#include "control/maintenance/step_plan.h"
#include "control/maintenance/work_warnings.h"
#include "health.h"
#include "harms.h"
#include "interrupt.h"
#include "show/message_json.h"

#define AT(member)      offsetof(struct daosctl_maintenance_req, member)
#define PLAN(member)    offsetof(struct dmg_plan_args, member)
#define RESTART(member) offsetof(struct daosctl_rolling_restart_req, member)

#define HELP_DEGRADE                                                                               \
	"Keep the pools open without a rebuild; destroys containers with less redundancy than "    \
	"their pool"

static int
parse_duration(const char *value, void *target, struct strbuf *why)
{
	uint64_t ms;

	if (time_parse_duration(value, &ms) < 0 || ms < 1000) {
		strbuf_add(why, "expected a duration such as 90m, 4h or 2d");
		return -EINVAL;
	}
	*(uint64_t *)target = ms / 1000;
	return 0;
}

/* The leader knows the upper limit. */
static int
parse_max_hosts(const char *value, void *target, struct strbuf *why)
{
	uint64_t n;

	if (str_to_u64(value, 10, &n) < 0 || n == 0 || n > UINT32_MAX) {
		strbuf_add(why, "expected a number of hosts");
		return -EINVAL;
	}
	*(uint32_t *)target = (uint32_t)n;
	return 0;
}

const struct cli_word dmg_maintenance_words[] = {
    {.name       = "hosts",
     .offset     = AT(hosts),
     .required   = true,
     .help       = "A host list such as node[1-3]",
     .value_name = "HOSTS"},
    {0},
};

const struct cli_option dmg_maintenance_enter_options[] = {
    {0, "reason", CLI_STRING, AT(reason), .help = "Why; shown in health and in the list",
     .is_kept = true},
    {0, "duration", CLI_CUSTOM, AT(duration_s), .kind = "duration", .parse = parse_duration,
     .help = "When the maintenance expires, from now (default: 4h; 7d with --drain)"},
    {0, "drain", CLI_BOOL, AT(drain), .help = "Move the data off the hosts first, so I/O goes on"},
    {0, "degrade", CLI_BOOL, offsetof(struct dmg_enter_args, degrade), .help = HELP_DEGRADE},
    {0, "allow-unavailable", CLI_BOOL, offsetof(struct dmg_enter_args, allow_unavailable),
     .help = "Also if a pool is unavailable until the hosts are back"},
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_enter_args, dry_run),
     .help = "Only check whether the hosts could enter maintenance now"},
    {'f', "force", CLI_BOOL, AT(force),
     .help = "Override the reasons for a refusal, and another administrator's maintenance; can "
	     "lose the quorum or data"},
    CLI_OPTIONS_END,
};

const struct cli_option dmg_maintenance_exit_options[] = {
    {'f', "force", CLI_BOOL, AT(force),
     .help = "Also if ranks do not start. They then count as failed, and their exclusion "
	     "closes containers without redundancy"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_maintenance_plan_words[] = {
    {.name       = "hosts",
     .offset     = PLAN(hosts),
     .help       = "A host list such as node[1-3] (default: all)",
     .value_name = "HOSTS"},
    {0},
};

const struct cli_option dmg_maintenance_plan_options[] = {
    {0, "max-hosts", CLI_CUSTOM, PLAN(max_hosts), .kind = "number", .parse = parse_max_hosts,
     .help = "The most hosts in a step (default: 1)"},
    {0, "drain", CLI_BOOL, PLAN(drain), .help = "Plan for drains instead of holds"},
    {0, "degrade", CLI_BOOL, PLAN(degrade), .help = "Plan for --degrade instead of holds"},
    {0, "allow-unavailable", CLI_BOOL, PLAN(allow_unavailable),
     .help = "Ignore pools that are unavailable even if only one host is down"},
    CLI_OPTIONS_END,
};

const struct cli_option dmg_remove_options[] = {
    {0, "reason", CLI_STRING, AT(reason), .help = "Why; recorded in the event history",
     .is_kept = true},
    {'f', "force", CLI_BOOL, AT(force),
     .help = "Accept that a pool's default object class loses its redundancy"},
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_remove_args, dry_run),
     .help = "Only check whether the hosts could be removed now"},
    CLI_OPTIONS_END,
};

const struct cli_option dmg_rolling_restart_options[] = {
    {'r', "ranks", CLI_CUSTOM, RESTART(filter.ranks), .kind = "rank set",
     .parse = dmg_parse_nonempty_ranks, .help = "Only these ranks, such as 0-3,7"},
    {0, "rank-hosts", CLI_CUSTOM, RESTART(filter.hosts), .kind = "host set",
     .parse = dmg_parse_nonempty_hosts, .help = "Only the ranks of these hosts"},
    {0, "max-hosts", CLI_CUSTOM, offsetof(struct dmg_restart_args, max_hosts), .kind = "number",
     .parse = parse_max_hosts, .help = "The most hosts in a step (default: one fault domain)"},
    {0, "drain", CLI_BOOL, offsetof(struct dmg_restart_args, drain),
     .help = "Move the data off the hosts first, so I/O goes on"},
    {0, "degrade", CLI_BOOL, offsetof(struct dmg_restart_args, degrade), .help = HELP_DEGRADE},
    {'f', "force", CLI_BOOL, offsetof(struct dmg_restart_args, force),
     .help = "Also if a restart damages recent writes, or a drain stops a pool's service"},
    {0, "dry-run", CLI_BOOL, RESTART(dry_run), .help = "Check the system and list the steps",
     .kept_unless = "abort"},
    {0, "abort", CLI_BOOL, RESTART(abort), .help = "Cancel the remaining steps of a restart"},
    CLI_OPTIONS_END,
};

static void
print_line(const char *text, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf out    = STRBUF_INIT;
	const struct cli_call               *call   = arg;
	struct cli_error                     unused = {0};

	diag_verdict(&(struct diag_layout){.out = &out, .width = diag_width(STDOUT_FILENO)}, text);
	(void)dmg_print_text(call, &out, &unused); /* the work goes on without its output */
	(void)fflush(stdout);
}

static void
print_warning(const char *text, void *arg)
{
	cli_warn_if_json(arg, text);
	print_line(text, arg);
}

/* ---- hosts ---- */

struct outcome {
	const char                  *hosts;
	struct daosctl_health_report reasons; /* of a refusal, or the conditions of a success */
	bool                         dry_run;
};

/* The hosts that the command has taken, for its last line. */
static struct {
	struct strbuf label, addresses;
} taken;

static void
note_hosts(const char *label, const char *addresses, void *arg)
{
	strbuf_reset(&taken.label);
	strbuf_reset(&taken.addresses);
	escape_add(&taken.label, label);
	if (addresses != NULL)
		escape_addf(&taken.addresses, " (%s)", addresses);
}

static void
write_outcome(struct cli_json *j, const void *data)
{
	const struct outcome *o              = data;
	bool                  has_conditions = o->reasons.status == DAOSCTL_HEALTH_WARN;

	cli_json_object(j);
	if (o->dry_run)
		cli_json_set_bool(j, "dry_run", true);
	cli_json_set_string(j, "hosts", o->hosts);
	dmg_json_problems(j, "reasons",
			  has_conditions ? &(struct daosctl_health_report){0} : &o->reasons);
	if (has_conditions)
		dmg_json_problems(j, "conditions", &o->reasons);
	cli_json_object_end(j);
}

/* A refusal with reasons is its own verdict, and needs no "... failed". */
static int
refused(const struct cli_call *call, const struct daosctl_error *error,
	const struct daosctl_health_report *reasons, struct cli_error *e)
{
	struct diag_layout details;

	(void)dmg_failed(e, -EBUSY, error, call->command->path);
	cli_error_reword(e, "%s", error->text);
	for (size_t i = 0; e->cause == NULL && i < reasons->n_problems; i++)
		e->cause = dmg_cause(reasons->problems[i].summary);
	e->cause = e->cause ?: CAUSE_NOT_SAFE;
	details  = cli_error_details(e);
	dmg_add_problems(&details, reasons, true, false);
	return -EBUSY;
}

static void
warn_of_conditions(const struct cli_call *call, const struct daosctl_health_report *conditions)
{
	for (size_t i = 0; i < conditions->n_problems; i++) {
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
		const struct daosctl_health_problem *p    = &conditions->problems[i];

		dmg_add_subject(&text, p->id, p->pool, p->ranks, p->hosts);
		strbuf_addf(&text, ": %s", p->summary);
		cli_warn_if_json(call, strbuf_str(&text));
	}
}

static int
finish(struct cli_call *call, int r, const struct daosctl_error *error, struct outcome *o,
       const char *result, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (r == 0) {
		warn_of_conditions(call, &o->reasons);
		dmg_add_problems(
		    &(struct diag_layout){.out = &out, .width = diag_width(STDOUT_FILENO)},
		    &o->reasons, true, false);
		strbuf_addf(&out, "%s: %s%s\n", strbuf_str(&taken.label), result,
			    strbuf_str(&taken.addresses));
		r = dmg_print_text(call, &out, e);
	} else if (r == -EBUSY && o->reasons.n_problems > 0) {
		r = refused(call, error, &o->reasons, e);
	} else {
		r = dmg_failed(e, r, error, call->command->path);
	}
	cli_print_envelope(call, write_outcome, o, e);
	daosctl_health_report_fini(&o->reasons);
	return r;
}

static struct daosctl_maintenance_req *
with_output(struct cli_call *call, struct daosctl_maintenance_req *req)
{
	req->on_step = print_line;
	req->arg     = call;
	ctl_on_work_warning(dmg_control(call), print_warning, call);
	ctl_on_work_hosts(dmg_control(call), note_hosts, NULL);
	return req;
}

static void
say_at_interrupt_of_stop(const char *work, const char *hosts)
{
	dmg_say_at_interrupt(
	    "if the %s has begun, the leader goes on and stops the ranks; " MARK_FIX
	    "to follow it, repeat the command; " MARK_OR
	    "or to undo it: " CMD("dmg system maintenance exit " HOST_ARG),
	    work, hosts);
}

int
dmg_maintenance_enter(struct cli_call *call, void *args, struct cli_error *e)
{
	struct dmg_enter_args          *a   = args;
	struct daosctl_maintenance_req *req = with_output(call, &a->req);
	struct outcome                  o   = {.hosts = req->hosts};
	struct daosctl_error            error;
	int                             r = cli_refuse_extra(call, e);

	if (r == 0 && a->degrade && req->drain)
		r = dmg_incompatible(e, "degrade", "drain");
	if (r != 0)
		return r;
	if (!a->dry_run)
		say_at_interrupt_of_stop("maintenance", req->hosts);
	r = (a->dry_run ? ctl_maintenance_check : daosctl_maintenance_enter_with)(
	    dmg_control(call), req,
	    (a->degrade ? DAOSCTL_DEGRADE : 0U) |
		(a->allow_unavailable ? DAOSCTL_ALLOW_UNAVAILABLE : 0U),
	    &o.reasons, &error);
	if (a->dry_run)
		return finish(call, r, &error, &o, "could enter maintenance; nothing was changed",
			      e);
	if (o.reasons.status == DAOSCTL_HEALTH_WARN)
		return finish(call, r, &error, &o,
			      "in maintenance; the servers may be restarted, but do not reboot a "
			      "host whose pools are only on a ramdisk",
			      e);
	return finish(call, r, &error, &o,
		      req->drain ? "drained and in maintenance; the hosts may be shut down"
				 : "in maintenance; the hosts may be shut down",
		      e);
}

static const char *
describe_exit(const struct ctl_exit_result *result)
{
	if (result->has_removed)
		return "out of maintenance, but the hosts whose removal had finished are gone";
	if (!result->has_excluded)
		return result->has_redundancy
			   ? "back in service, and the pools have their full redundancy"
			   : "back in service";
	return result->has_redundancy
		   ? "out of maintenance, and the pools have their full redundancy; the ranks that "
		     "an administrator has excluded stay down"
		   : "out of maintenance; the ranks that an administrator has excluded stay down";
}

int
dmg_maintenance_exit(struct cli_call *call, void *args, struct cli_error *e)
{
	struct daosctl_maintenance_req *req = with_output(call, args);
	struct outcome                  o   = {.hosts = req->hosts};
	struct daosctl_error            error;
	struct ctl_exit_result          result = {0};
	int                             r      = cli_refuse_extra(call, e);

	if (r != 0)
		return r;
	dmg_say_at_interrupt(
	    "if the hosts have begun to return, the leader finishes that; " MARK_FIX
	    "repeat the command to be sure that it has, and to follow it");
	if (req->force)
		dmg_warn_of_forced_exit(call, req->hosts);
	r = ctl_maintenance_exit(dmg_control(call), req, &result, &error);
	if (r == 0 && req->force)
		cli_warn_if_json(call, "Overridden by --force: the pools were not checked");
	return finish(call, r, &error, &o,
		      req->force ? "out of maintenance; the pools were not checked"
				 : describe_exit(&result),
		      e);
}

int
dmg_system_remove(struct cli_call *call, void *args, struct cli_error *e)
{
	struct dmg_remove_args         *a   = args;
	struct daosctl_maintenance_req *req = with_output(call, &a->req);
	struct outcome                  o   = {.hosts = req->hosts, .dry_run = a->dry_run};
	struct daosctl_error            error;
	int                             r = cli_refuse_extra(call, e);

	if (r != 0)
		return r;
	if (a->dry_run) {
		r = ctl_removal_check(dmg_control(call), req, &o.reasons, &error);
		return finish(call, r, &error, &o, "could be removed; nothing was changed", e);
	}
	say_at_interrupt_of_stop("removal", req->hosts);
	r = daosctl_system_remove(dmg_control(call), req, &o.reasons, &error);
	return finish(call, r, &error, &o,
		      "removed; disable daos_server there, and take it out of hostlist", e);
}

/* ---- list ---- */

const char *
dmg_maintenance_state(const char *state, bool is_of_host)
{
	if (!str_eq(state, "reserved"))
		return state;
	return is_of_host ? "held" : "unfinished";
}

static void
write_reservations(struct cli_json *j, const void *data)
{
	const struct daosctl_reservations *list = data;
	char                               time[TIMESTAMP_SIZE];

	cli_json_object(j);
	cli_json_key(j, "reservations");
	cli_json_array(j);
	for (size_t i = 0; i < list->n; i++) {
		const struct daosctl_reservation *r = &list->v[i];

		cli_json_object(j);
		cli_json_set_string(j, "host", r->host);
		cli_json_set_string(j, "kind", r->kind);
		cli_json_set_string(j, "state", r->state);
		cli_json_set_string(j, "ranks", r->ranks);
		cli_json_set_string(j, "owner", r->owner);
		cli_json_set_string(j, "reason", r->reason);
		cli_json_set_string(j, "begin", dmg_mute_end(r->begin_ms, time));
		cli_json_set_string(j, "end", dmg_mute_end(r->end_ms, time));
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

int
dmg_maintenance_list(struct cli_call *call, void *args, struct cli_error *e)
{
	static const char *const                     titles[] = {"Host", "Ranks", "Kind",  "State",
								 "End",  "Owner", "Reason"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	_cleanup_(daosctl_reservations_fini) struct daosctl_reservations list = {0};
	struct daosctl_error                                             error;
	char                                                             end[TIMESTAMP_SIZE];
	int r = cli_refuse_extra(call, e);

	if (r != 0)
		return r;
	r = daosctl_maintenance_list(dmg_control(call), &list, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, call->command->path);
	for (size_t i = 0; t != NULL && i < list.n; i++) {
		const struct daosctl_reservation *row     = &list.v[i];
		_cleanup_(freep) char            *host    = host_names_text(row->host);
		const char                       *cells[] = {host ?: row->host,
				       row->ranks,
				       row->kind,
				       dmg_maintenance_state(row->state, !str_empty(row->host)),
				       dmg_mute_end(row->end_ms, end),
				       row->owner,
				       row->reason};

		cli_table_row(t);
		for (size_t k = 0; k < ARRAY_SIZE(cells); k++)
			cli_table_cell(t, k, "%s", str_empty(cells[k]) ? "-" : cells[k]);
	}
	if (list.n == 0)
		print_line("No host is in maintenance", call);
	else
		r = dmg_print_table(call, t, "", e);
	cli_print_envelope(call, write_reservations, &list, NULL);
	return r;
}

/* ---- plan ---- */

static void
write_refusal(struct cli_json *j, const Admin__StopReason *reason)
{
	static const char *const unset[] = {"severity", "hosts", "ranks",      "fix",
					    "advice",   "cause", "similar_to", NULL};

	if (reason == NULL)
		return;
	cli_json_key(j, "refusal");
	cli_json_object(j);
	show_message_fields(j, &reason->base, unset);
	cli_json_object_end(j);
}

static void
write_steps(struct cli_json *j, const void *data)
{
	const Admin__PlanStepsResp *plan = data;

	cli_json_object(j);
	cli_json_key(j, "steps");
	cli_json_array(j);
	for (size_t i = 0; i < plan->n_steps; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "fault_domain", plan->steps[i]->fault_domain);
		cli_json_set_string(j, "ranks", plan->steps[i]->ranks);
		cli_json_set_string_array(j, "hosts",
					  (const char *const *)plan->steps[i]->addresses,
					  plan->steps[i]->n_addresses);
		write_refusal(j, plan->steps[i]->refusal);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

/* Returns whether any step is refused. Equal reasons in a row share a notice. */
static bool
warn_of_refusals(const Admin__PlanStepsResp *plan)
{
	const Admin__StopReason *last = NULL;

	for (size_t i = 0; i < plan->n_steps; i++) {
		const Admin__StopReason *r = plan->steps[i]->refusal;

		if (r == NULL || (last != NULL && str_eq(last->pool, r->pool) &&
				  str_eq(last->summary, r->summary)))
			continue;
		cli_notice("step %zu would be refused: %s%s%s: %s", i + 1, r->id,
			   str_empty(r->pool) ? "" : " of pool ", r->pool, r->summary);
		last = r;
	}
	return last != NULL;
}

static void
add_step_row(struct cli_table *t, size_t number, const Admin__PlannedStep *step, bool has_refusals)
{
	_cleanup_(strbuf_fini) struct strbuf list  = STRBUF_INIT;
	_cleanup_(freep) char               *hosts = NULL;

	for (size_t i = 0; i < step->n_addresses; i++)
		strbuf_addf(&list, "%s%s", i > 0 ? "," : "", step->addresses[i]);
	hosts = host_names_text(strbuf_str(&list));
	cli_table_row(t);
	cli_table_cell(t, 0, "%zu", number);
	cli_table_cell(t, 1, "%s", step->fault_domain);
	cli_table_cell(t, 2, "%s", step->ranks);
	cli_table_cell(t, 3, "%s", hosts ?: strbuf_str(&list));
	if (has_refusals)
		cli_table_cell(t, 4, "%s", step->refusal != NULL ? step->refusal->id : "-");
}

int
dmg_maintenance_plan(struct cli_call *call, void *args, struct cli_error *e)
{
	static const char *const titles[] = {"Step", "Fault Domain", "Ranks", "Hosts", "Refused"};
	_cleanup_(cli_table_freep) struct cli_table *t     = NULL;
	_cleanup_(ctl_reply_freep) ProtobufCMessage *reply = NULL;
	const Admin__PlanStepsResp                  *plan;
	const struct dmg_plan_args                  *a = args;
	struct daosctl_error                         error;
	bool                                         has_refusals;
	int                                          r = cli_refuse_extra(call, e);

	if (r == 0 && a->degrade && a->drain)
		r = dmg_incompatible(e, "degrade", "drain");
	if (r != 0)
		return r;
	r = ctl_maintenance_plan(dmg_control(call), a->hosts,
				 (a->drain ? DAOSCTL_DRAIN : 0U) |
				     (a->degrade ? DAOSCTL_DEGRADE : 0U) |
				     (a->allow_unavailable ? DAOSCTL_ALLOW_UNAVAILABLE : 0U),
				 a->max_hosts ?: 1, &reply, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, call->command->path);
	plan         = (const Admin__PlanStepsResp *)reply;
	has_refusals = warn_of_refusals(plan);
	t            = cli_table_new(titles, ARRAY_SIZE(titles) - !has_refusals);
	for (size_t i = 0; t != NULL && i < plan->n_steps; i++)
		add_step_row(t, i + 1, plan->steps[i], has_refusals);
	r = dmg_print_table(call, t, "", e);
	cli_print_envelope(call, write_steps, plan, NULL);
	return r;
}

/* ---- rolling restart ---- */

static void
write_plan(struct cli_json *j, const void *data)
{
	const struct daosctl_restart_plan *plan = data;

	cli_json_object(j);
	cli_json_key(j, "steps");
	cli_json_array(j);
	for (size_t i = 0; i < plan->n_steps; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "fault_domain", plan->steps[i].fault_domain);
		cli_json_set_string(j, "ranks", plan->steps[i].ranks);
		cli_json_set_bool(j, "done", plan->steps[i].done);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

static int
check_restart(const struct daosctl_rolling_restart_req *req, struct cli_error *e)
{
	if (req->filter.ranks != NULL && req->filter.hosts != NULL)
		return dmg_incompatible(e, "ranks", "rank-hosts");
	if (req->abort && (req->filter.ranks != NULL || req->filter.hosts != NULL))
		return dmg_incompatible(e, "abort",
					req->filter.ranks != NULL ? "ranks" : "rank-hosts");
	return req->abort && req->dry_run ? dmg_incompatible(e, "abort", "dry-run") : 0;
}

/* The library's text is the reason, which may end in advice. */
static int
restart_failed(const struct cli_call *call, int r, const struct daosctl_error *error,
	       struct cli_error *e)
{
	size_t len = diag_verdict_length(error->text);

	(void)dmg_failed(e, r, error, call->command->path);
	if (r == -EBUSY) {
		e->cause = e->cause ?: CAUSE_NOT_SAFE;
		cli_error_reword(e, "the rolling restart cannot start%s", error->text + len);
		cli_error_add_reason(e, "%.*s", (int)len, error->text);
	}
	return r;
}

int
dmg_rolling_restart(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(daosctl_restart_plan_fini) struct daosctl_restart_plan plan = {0};
	_cleanup_(strbuf_fini) struct strbuf                             out  = STRBUF_INIT;
	struct dmg_restart_args                                         *a    = args;
	struct daosctl_rolling_restart_req                              *req  = &a->req;
	struct daosctl_error                                             error;
	int r = cli_refuse_extra(call, e) ?: check_restart(req, e);

	if (r == 0 && a->degrade && a->drain)
		r = dmg_incompatible(e, "degrade", "drain");
	r = r ?: dmg_check_host_names(call, req->filter.hosts, e);
	if (r != 0)
		return r;
	if (!req->dry_run && !req->abort)
		dmg_say_at_interrupt(
		    "if the rolling restart has begun, the leader goes on with all its "
		    "steps; " MARK_FIX "to follow it: " CMD(
			"dmg system status") "; " MARK_OR
					     "or to end it after the present step: " CMD(
						 "dmg system rolling-restart --abort"));
	req->on_step = print_line;
	req->arg     = call;
	ctl_on_work_warning(dmg_control(call), print_warning, call);
	r = daosctl_rolling_restart_in_steps(dmg_control(call), req,
					     (a->degrade ? DAOSCTL_DEGRADE : 0U) |
						 (a->drain ? DAOSCTL_DRAIN : 0U) |
						 (a->force ? DAOSCTL_FORCE : 0U),
					     a->max_hosts, &plan, &error);
	for (size_t i = 0; r == 0 && req->dry_run && i < plan.n_steps; i++)
		escape_addf(&out, "[%zu/%zu] %s ranks %s in %s\n", i + 1, plan.n_steps,
			    plan.steps[i].done ? "Already restarted:" : "Would restart",
			    plan.steps[i].ranks, plan.steps[i].fault_domain);
	if (r == 0 && !req->dry_run)
		strbuf_add(&out, req->abort ? "The rolling restart is aborted\n"
					    : "The rolling restart has finished\n");
	r = r != 0 ? restart_failed(call, r, &error, e) : dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_plan, &plan, e);
	return r;
}
