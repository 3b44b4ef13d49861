/*
 * dmg system: what is done to all pools: drain, reintegrate, rebuild, cleanup,
 * self-heal.
 */
#include <arpa/inet.h>
#include <string.h>

#include "causes.h"
#include "common/foreign_phrases.h"
#include "common/name_list.h"
#include "control/pool/ranks_plan.h"
#include "dry_runs.h"
#include "harms.h"
#include "interrupt.h"
#include "pool.h"
#include "pool_values.h"
#include "pool_wait.h"

/* ---- drain and reintegrate ---- */

static void
write_responses(struct cli_json *j, const struct daosctl_pool_results *r)
{
	cli_json_list(j, "responses", r->n);
	for (size_t i = 0; i < r->n;) {
		cli_json_object(j);
		cli_json_set_string(j, "id", r->v[i].pool);
		i = dmg_json_pool_ranks(j, r, i);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, r->n);
}

static void
write_drain(struct cli_json *j, const void *data)
{
	cli_json_object(j);
	write_responses(j, data);
	cli_json_object_end(j);
}

static void
write_planned_reintegration(struct cli_json *j, const void *data)
{
	cli_json_object(j);
	cli_json_set_bool(j, "dry_run", true);
	write_responses(j, data);
	cli_json_object_end(j);
}

/* With --wait, the command succeeds also if no pool lacks the ranks. */
static int
preview_reintegration(struct cli_call *call, const struct dmg_system_args *a, struct cli_error *e)
{
	_cleanup_(daosctl_pool_results_fini) struct daosctl_pool_results resp = {0};
	struct daosctl_error                                             error;
	int r = ctl_system_reintegrate_plan(dmg_control(call), dmg_filter(a), &resp, &error);

	if (r != 0 && (!a->rebuild.is_wanted || strstr(error.text, FOREIGN_NO_POOL_RANKS) == NULL))
		return dmg_error(e, r, &error);
	r = dmg_conclude_planned_ranks(call, &resp, "reintegrate", e);
	cli_print_envelope(call, write_planned_reintegration, &resp, e);
	return r;
}

static int
show_drain(struct cli_call *call, const struct daosctl_pool_results *resp, int waited,
	   struct cli_error *e)
{
	int r = waited;

	if (resp->n > 0)
		r = dmg_conclude_pool_ranks(call, resp, waited, e);
	else if (waited == 0)
		cli_print(call, "No pool ranks processed\n");
	cli_print_envelope(call, write_drain, resp, e);
	return r;
}

static int
drain(struct cli_call *call, const struct dmg_system_args *a, bool reintegrate, struct cli_error *e)
{
	const char                 *what = reintegrate ? "system reintegrate" : "system drain";
	struct daosctl_pool_results resp = {0};
	struct daosctl_error        error;
	struct daosctl_rank_filter  filter = dmg_filter(a);
	struct ctl_rebuild_wait     wait   = {.changed = &resp, .are_leaving = !reintegrate, .is_for_all_pools = true};
	struct dmg_folded_warnings  warnings;
	bool                        was_repeated = false;
	int                         r = dmg_check_filter(a, e);

	if (r == 0 && str_empty(a->ranks) && str_empty(a->rank_hosts))
		r = cli_error_set(e, -EINVAL, "no ranks or hosts specified");
	if (r == 0 && !reintegrate)
		dmg_warn_of_drained_classes(call, NULL, filter);
	if (r == 0 && reintegrate)
		r = dmg_warn_of_reintegration(call, NULL, filter, a->dry_run, e);
	if (r == 0 && !reintegrate && !a->dry_run)
		dmg_warn_of_drain(call, filter);
	if (r == 0 && a->dry_run)
		r = reintegrate ? preview_reintegration(call, a, e)
				: dmg_preview_drain(call, filter, a->rebuild.is_wanted, e);
	if (r != 0)
		return dmg_failed(e, r, NULL, what);
	if (a->dry_run)
		return 0;
	dmg_fold_pool_warnings(call, &warnings);
	dmg_say_at_interrupt("the pools that received the request go on moving their data, but "
			     "others may not have received it; " MARK_FIX "to reach all pools, repeat the command. " MARK_FIX
			     "To stop them, see " CMD_NAME("dmg system rebuild stop"));
	r = ctl_system_drain(
	    dmg_control(call),
	    &(struct daosctl_system_drain_req){.filter = filter, .reintegrate = reintegrate},
	    &resp, &was_repeated, &error);
	dmg_print_folded_warnings(call, &warnings);
	if (r != 0 && (!a->rebuild.is_wanted || strstr(error.text, FOREIGN_NO_POOL_RANKS) == NULL))
		return dmg_failed(e, r, &error, what);
	/*
	 * The answer has only the pools that this request has changed. It lacks a pool that is still
	 * taking a rank back, whereas a pool that is still draining one gets the request again.
	 */
	wait.unreported = r != 0 || was_repeated || reintegrate ? &filter : NULL;
	r = show_drain(call, &resp, dmg_await_rebuild(call, &a->rebuild, wait, e), e);
	daosctl_pool_results_fini(&resp);
	return r == 0 ? 0 : dmg_failed(e, r, NULL, what);
}

int
dmg_system_drain(struct cli_call *call, void *args, struct cli_error *e)
{
	return drain(call, args, false, e);
}

int
dmg_system_reintegrate(struct cli_call *call, void *args, struct cli_error *e)
{
	return drain(call, args, true, e);
}

/* ---- rebuild ---- */

static void
write_rebuild(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_results *r = data;

	cli_json_object(j);
	cli_json_list(j, "results", r->n);
	for (size_t i = 0; i < r->n; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "id", r->v[i].pool);
		cli_json_set_u64(j, "op_code", r->v[i].op);
		cli_json_set_bool(j, "errored", r->v[i].errored);
		cli_json_set_string(j, "msg", r->v[i].msg);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, r->n);
	cli_json_object_end(j);
}

enum rebuild_outcome { REBUILD_REQUESTED, REBUILD_IDLE, REBUILD_FAILED };

/* DER_BUSY: the rebuild only reclaims space by now. The answer has no status beside its text. */
static enum rebuild_outcome
outcome_of(const struct daosctl_pool_result *p)
{
	if (!p->errored)
		return REBUILD_REQUESTED;
	if (p->op != DAOSCTL_REBUILD_STOP)
		return REBUILD_FAILED;
	if (strstr(p->msg, FOREIGN_DER_BUSY) != NULL)
		return REBUILD_REQUESTED;
	return strstr(p->msg, FOREIGN_DER_NONEXIST) != NULL ? REBUILD_IDLE : REBUILD_FAILED;
}

/* With --json every refusal counts, because scripts repeat a stop until the rebuild has begun. */
static bool
has_failed(const struct cli_call *call, const struct daosctl_pool_result *p)
{
	return call->json ? p->errored : outcome_of(p) == REBUILD_FAILED;
}

/* Labels of the failed pools that have the reason of pool `first`. False if an earlier one has it. */
static bool
list_pools_with_reason(const struct daosctl_pool_results *r, size_t first, struct strbuf *out)
{
	_cleanup_(name_list_fini) struct name_list pools = {0};

	for (size_t i = 0; i < r->n; i++) {
		if (!r->v[i].errored || !str_eq(r->v[i].msg, r->v[first].msg))
			continue;
		if (i < first)
			return false;
		name_list_add(&pools, r->v[i].pool);
	}
	name_list_write(&pools, DMG_JSON_LISTS_ALL, out);
	return true;
}

/* People get each reason once, with its pools and its advice. */
static void
group_rebuild_errors(const struct cli_call *call, struct cli_error *e, const char *op,
		     const struct daosctl_pool_results *r)
{
	const struct diag_layout layout   = cli_error_details(e);
	size_t                   n_failed = 0;

	for (size_t i = 0; i < r->n; i++)
		n_failed += has_failed(call, &r->v[i]);
	if (n_failed < 2)
		return;
	cli_error_reword(e, "%zu pools did not %s a rebuild", n_failed, op);
	e->is_searched = true;
	for (size_t i = 0; i < r->n; i++) {
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

		if (!has_failed(call, &r->v[i]) || !list_pools_with_reason(r, i, &text))
			continue;
		strbuf_addf(&text, ": %s", r->v[i].msg);
		diag_error(&layout, strbuf_str(&text), NULL, NULL);
	}
}

static int
rebuild_error(const struct cli_call *call, struct cli_error *e, const char *op,
	      const struct daosctl_pool_results *r)
{
	_cleanup_(name_list_fini) struct name_list failures = {.shows_all = call->json};

	for (size_t i = 0; i < r->n; i++)
		if (has_failed(call, &r->v[i]))
			name_list_addf(&failures, "pool-rebuild %s failed on pool %s: %s",
				    op, r->v[i].pool, r->v[i].msg);
	if (dmg_pool_failures_error(e, &failures, r) == 0)
		return 0;
	group_rebuild_errors(call, e, op, r);
	return -EREMOTEIO;
}

/* Adds the line of one outcome, unless no pool has it. Returns the number of those pools. */
static size_t
add_outcome(struct strbuf *out, const char *title, enum rebuild_outcome outcome, bool verbose,
	    const struct daosctl_pool_results *r)
{
	_cleanup_(strbuf_fini) struct strbuf ids = STRBUF_INIT;
	size_t                               n   = 0;

	for (size_t i = 0; i < r->n; i++)
		if (outcome_of(&r->v[i]) == outcome)
			strbuf_addf(&ids, "%s%s", n++ > 0 ? ", " : "", r->v[i].pool);
	if (n == 0)
		return 0;
	strbuf_addf(out, "- %-34s ", title);
	dmg_add_count(out, n, "pool");
	if (verbose)
		strbuf_addf(out, " (%s)", strbuf_str(&ids));
	strbuf_add_char(out, '\n');
	return n;
}

/* Scripts read these lines, which are those of DAOS 2.8.2. */
static void
print_rebuild(struct cli_call *call, const char *op, bool verbose,
	      const struct daosctl_pool_results *r)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const char                          *requested =
	    str_eq(op, "stop") ? "With active or finishing rebuild:" : "Successfully requested:";

	if (r->n == 0) {
		strbuf_add(&out, "No pools in system.");
	} else {
		strbuf_addf(&out, "System-rebuild %s requested for ", op);
		dmg_add_count(&out, r->n, "pool");
	}
	strbuf_add_char(&out, '\n');
	(void)add_outcome(&out, requested, REBUILD_REQUESTED, verbose, r);
	(void)add_outcome(&out, "Without active rebuild:", REBUILD_IDLE, verbose, r);
	if (add_outcome(&out, "Errors:", REBUILD_FAILED, verbose, r) == 0)
		strbuf_add(&out, "Command completed successfully.\n");
	cli_print(call, strbuf_str(&out));
}

static int
rebuild(struct cli_call *call, const struct dmg_rebuild_args *a, enum daosctl_rebuild_op op,
	struct cli_error *e)
{
	const char                 *name = op == DAOSCTL_REBUILD_START ? "start" : "stop";
	struct daosctl_pool_results resp;
	struct daosctl_error        error;
	int                         r;

	r = daosctl_system_rebuild(dmg_control(call), op, a->force, &resp, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, call->command->path);
	r = rebuild_error(call, e, name, &resp);
	cli_print_envelope(call, write_rebuild, &resp, e);
	print_rebuild(call, name, a->verbose, &resp);
	daosctl_pool_results_fini(&resp);
	return r == 0 ? 0 : dmg_failed(e, r, NULL, call->command->path);
}

int
dmg_system_rebuild_start(struct cli_call *call, void *args, struct cli_error *e)
{
	return rebuild(call, args, DAOSCTL_REBUILD_START, e);
}

int
dmg_system_rebuild_stop(struct cli_call *call, void *args, struct cli_error *e)
{
	return rebuild(call, args, DAOSCTL_REBUILD_STOP, e);
}

/* ---- cleanup ---- */

static void
write_cleanup(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_results *r = data;

	cli_json_object(j);
	cli_json_list(j, "results", r->n);
	for (size_t i = 0; i < r->n; i++) {
		cli_json_object(j);
		cli_json_set_i64(j, "status", r->v[i].status);
		cli_json_set_string(j, "msg", r->v[i].msg);
		cli_json_set_string(j, "pool_id", r->v[i].pool);
		cli_json_set_u64(j, "count", r->v[i].count);
		cli_json_object_end(j);
	}
	cli_json_list_end(j, r->n);
	cli_json_object_end(j);
}

static int
print_cleanup(struct cli_call *call, bool verbose, const struct daosctl_pool_results *r,
	      struct cli_error *e)
{
	static const char *const                     titles[] = {"Pool", "Handles Revoked"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (r->n == 0 || !verbose) {
		cli_print(call, r->n == 0 ? "No handles cleaned up\n" : "System Cleanup Success\n");
		return 0;
	}
	for (size_t i = 0; t != NULL && i < r->n; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", r->v[i].pool);
		cli_table_cell(t, 1, "%u", r->v[i].count);
	}
	return dmg_print_table(call, t, "\n", e);
}

static int
cleanup_error(const struct cli_call *call, struct cli_error *e, const struct daosctl_pool_results *r)
{
	_cleanup_(name_list_fini) struct name_list failures = {.shows_all = call->json};

	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].errored)
			name_list_add(&failures, r->v[i].msg);
	return dmg_pool_failures_error(e, &failures, r);
}

/* A list, an address or a name with a port would match no handle. */
static bool
is_machine_name(const char *text)
{
	struct in_addr address;

	return strpbrk(text, "[],:* ") == NULL && inet_pton(AF_INET, text, &address) != 1;
}

static void
note_no_handles(const char *machine, const struct daosctl_pool_results *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].count > 0 || r->v[i].errored)
			return;
	if (r->n > 0)
		cli_notice("no pool had a connection from %s; spell the name as " CMD_NAME(
			       "hostname -s") " prints it there",
			   machine);
}

int
dmg_system_cleanup(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_cleanup_args *a = args;
	struct daosctl_pool_results    resp;
	struct daosctl_error           error;
	int                            r;

	if (!is_machine_name(a->machine))
		return cli_error_set(e, -EINVAL,
				     "\"%s\" is not the name of one machine: give what `hostname` prints there",
				     a->machine);
	r = daosctl_system_cleanup(dmg_control(call), a->machine, &resp, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "system cleanup");
	note_no_handles(a->machine, &resp);
	r = cleanup_error(call, e, &resp);
	cli_print_envelope(call, write_cleanup, &resp, e);
	if (!call->json &&
	    (r == 0 || a->verbose)) /* what was revoked is told even if the rest failed */
		r = MIN(print_cleanup(call, a->verbose, &resp, e), r);
	daosctl_pool_results_fini(&resp);
	return r == 0 ? 0 : dmg_failed(e, r, NULL, "system cleanup");
}

/* ---- self-heal ---- */

static void
write_nothing(struct cli_json *j, const void *data)
{
	cli_json_object(j);
	cli_json_object_end(j);
}

int
dmg_system_self_heal(struct cli_call *call, void *args, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r = daosctl_system_self_heal(dmg_control(call), &error);

	if (r != 0)
		return dmg_failed(e, r, &error, "system self-heal eval");
	cli_print(call, "System self-heal eval request succeeded\n");
	cli_print_envelope(call, write_nothing, NULL, NULL);
	return 0;
}
