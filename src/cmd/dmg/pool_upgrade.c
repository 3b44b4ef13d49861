/*
 * dmg pool upgrade. The refusal of a copy is here and not in the server, because upstream's dmg and
 * the C API could not override it. A pool that cannot be examined is upgraded all the same.
 */
#include "admin/reports.pb-c.h"
#include "common/der.h"
#include "common/error_cause.h"
#include "common/escape.h"
#include "common/vec.h"
#include "control/dry_run.h"
#include "control/pool/upgrade.h"
#include "interrupt.h"
#include "pool.h"
#include "show/message_json.h"
#include "wait.h"

#define LAYOUT_OF_2_6 3

#define MANUAL "docs/uncorrected-engines.md"
#define DAMAGE "files can then no longer be shortened, and directories can list entries twice"
#define CLOSES "a failed upgrade leaves the pool closed to all clients"

struct upgrade {
	const struct dmg_pool_args *args;
	const char                 *pool;
	bool                        is_examined;
	struct ctl_upgrade_plan     plan;
	struct daosctl_error        error;    /* why it is not examined */
	struct strbuf               warnings; /* each ends in a newline */
};

static void
upgrade_fini(struct upgrade *u)
{
	strbuf_fini(&u->warnings);
}

static bool
is_current(const struct upgrade *u)
{
	return u->plan.newest_layout > 0 && u->plan.layout >= u->plan.newest_layout;
}

/* The engine refuses to skip a layout. */
static bool
is_too_old(const struct upgrade *u)
{
	return u->plan.newest_layout > 1 && u->plan.layout < u->plan.newest_layout - 1;
}

/* The pool itself has said that it would copy, so this needs no facts about its engines. */
static bool
is_refused(const struct upgrade *u)
{
	return u->plan.copies_data && u->plan.status != POOL_UPGRADE_IN_PROGRESS &&
	       !is_too_old(u) && !u->args->force;
}

/* ---- texts ---- */

static void
add_figures(const struct upgrade *u, struct strbuf *out)
{
	strbuf_addf(out, "%s to %s, depending on the object classes, and its %s tier has %s free",
		    dmg_size(u->plan.space.least_bytes), dmg_size(u->plan.space.most_bytes),
		    u->plan.tier_name, dmg_size(u->plan.space.free_bytes));
}

static void
add_unchecked(const struct upgrade *u, const struct daosctl_error *why, struct strbuf *out)
{
	escape_addf(out, "the space of pool %s was not checked (%s), and " CLOSES, u->pool,
		    why->brief);
}

/* Returns whether there was anything to say. */
static bool
add_lack_of_space(const struct upgrade *u, struct strbuf *out)
{
	const struct ctl_upgrade_plan *plan = &u->plan;

	if (!u->is_examined) {
		add_unchecked(u, &u->error, out);
	} else if (!str_empty(plan->space_error.text)) {
		add_unchecked(u, &plan->space_error, out);
	} else if (plan->has_space && plan->space.fit != CTL_UPGRADE_FITS) {
		escape_addf(out, "pool %s %s the space: the upgrade copies ", u->pool,
			    plan->space.fit == CTL_UPGRADE_DOES_NOT_FIT ? "lacks" : "may lack");
		add_figures(u, out);
		strbuf_add(out, "; " CLOSES);
	} else {
		return false;
	}
	return true;
}

static void
add_precautions(struct upgrade *u)
{
	escape_addf(&u->warnings,
		    "not all engines of pool %s are known to have the corrections for upgrades; "
		    "its erasure-coded files can get wrong parity unless its clients stay stopped "
		    "and it has reclaim:disabled until its engines have restarted after the "
		    "upgrade; see " MANUAL "\n",
		    u->pool);
	if (add_lack_of_space(u, &u->warnings))
		strbuf_add(&u->warnings, "\n");
	if (u->plan.copies_data) /* DEFECT_COPYING_UPGRADE and DEFECT_INTERRUPTED_COPY */
		escape_addf(
		    &u->warnings,
		    "the upgrade copies the data of pool %s in the background; " DAMAGE "\n"
		    "stop no rank of pool %s until a minute after the upgrade, or the engines "
		    "can crash at each start; see " MANUAL "\n",
		    u->pool, u->pool);
	/*
	 * The engine then declares every container converted, and the servers cannot see which is
	 * not (DEFECT_RELABELLED_CONTAINER).
	 */
	else if (u->is_examined)
		escape_addf(
		    &u->warnings,
		    "a container that a client older than DAOS 2.6.4 has created in pool %s "
		    "can be unreadable after the upgrade; see " MANUAL "\n",
		    u->pool);
}

static void
find_warnings(struct upgrade *u)
{
	if (is_current(u) || is_too_old(u) || is_refused(u))
		return;
	escape_addf(&u->warnings,
		    "the upgrade of pool %s disconnects its clients and cannot be undone; "
		    "afterwards, clients of %s cannot connect\n",
		    u->pool,
		    u->plan.newest_layout == LAYOUT_OF_2_6 ? "earlier releases" : "DAOS 2.6");
	if (!u->plan.is_corrected)
		add_precautions(u);
}

static int
refuse(const struct upgrade *u, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf lack = STRBUF_INIT;

	(void)cli_error_set(e, -EPERM,
			    "pool %s is led by an uncorrected engine, whose upgrade would copy its "
			    "data; " DAMAGE,
			    u->pool);
	if (add_lack_of_space(u, &lack))
		cli_error_add_reason(e, "%s", strbuf_str(&lack));
	e->cause = CAUSE_NOT_SAFE;
	if (u->plan.space.fit == CTL_UPGRADE_DOES_NOT_FIT) { /* as scripts know it from 0.10.0 */
		e->daos_status = -DER_NOSPACE;
		e->cause       = CAUSE_NO_SPACE;
	}
	e->resolution = str_format(
	    "%s. Corrected engines upgrade it without a copy; see " MANUAL ". " MARK_OR
	    "--force accepts the damage",
	    u->plan.status == POOL_UPGRADE_FAILED
		? "to reopen the pool as it is, follow \"If an upgrade fails\" in docs/pools.md"
		: "keep using the pool with its old layout");
	return -EPERM;
}

static int
explain_too_old(const struct upgrade *u, struct cli_error *e)
{
	(void)cli_error_set(e, -EOPNOTSUPP,
			    "pool %s has layout %u, and its engines upgrade only from layout %u",
			    u->pool, u->plan.layout, u->plan.newest_layout - 1);
	e->daos_status = -DER_NOTSUPPORTED;
	e->resolution  = strdup("keep using the pool as it is, or copy its data to a new pool");
	return -EOPNOTSUPP;
}

/* ---- the dry run ---- */

static const char *
space_word(const struct upgrade *u)
{
	static const char *const words[] = {[CTL_UPGRADE_FITS]         = "enough",
					    [CTL_UPGRADE_MAY_NOT_FIT]  = "uncertain",
					    [CTL_UPGRADE_DOES_NOT_FIT] = "lacking"};

	if (!u->plan.copies_data)
		return words[CTL_UPGRADE_FITS];
	return u->plan.has_space ? words[u->plan.space.fit] : "unchecked";
}

static void
write_plan(struct cli_json *j, const void *message)
{
	cli_json_object(j);
	show_message_fields(j, message, (const char *const[]){"warnings", NULL});
	cli_json_set_warnings(j);
	cli_json_object_end(j);
}

static void
print_plan_json(struct cli_call *call, struct upgrade *u, const struct cli_error *e)
{
	Admin__UpgradeDryRun result = ADMIN__UPGRADE_DRY_RUN__INIT;

	result.dry_run            = true;
	result.uuid               = u->plan.uuid.s;
	result.pool_layout_ver    = u->plan.layout;
	result.upgrade_layout_ver = u->plan.newest_layout;
	result.copies_data        = u->plan.copies_data;
	result.space              = TEXT(space_word(u));
	cli_print_envelope(call, write_plan, &result, e);
}

static void
add_plan(const struct upgrade *u, struct strbuf *out)
{
	if (is_current(u)) {
		escape_addf(out, "Pool %s has the newest layout of its engines already", u->pool);
	} else if (u->plan.status == POOL_UPGRADE_IN_PROGRESS) {
		escape_addf(out, "The upgrade of pool %s is in progress", u->pool);
	} else {
		escape_addf(out, "Would upgrade pool %s from layout %u to %u, and copy ", u->pool,
			    u->plan.layout, u->plan.newest_layout);
		if (u->plan.has_space)
			add_figures(u, out);
		else
			strbuf_add(out, u->plan.copies_data ? "its data" : "no data");
	}
	strbuf_add(out, "; nothing was changed\n");
}

static int
check_request(struct cli_call *call, const struct upgrade *u, struct cli_error *e)
{
	struct daosctl      *c = dmg_control(call);
	struct daosctl_error error;
	int                  r;

	ctl_dry_run_begin(c);
	r = ctl_dry_run_end(c, daosctl_pool_upgrade(c, u->pool, &error));
	if (r != 0)
		return dmg_error(e, r, &error);
	if (u->plan.status != POOL_UPGRADE_IN_PROGRESS || u->args->rebuild.is_wanted)
		return 0;
	(void)cli_error_set(e, -EINPROGRESS, "the upgrade of pool %s is in progress", u->pool);
	e->daos_status = -DER_INPROGRESS; /* as the engine would answer */
	e->resolution  = strdup("to wait for it, give --wait instead of --dry-run");
	return -EINPROGRESS;
}

static int
dry_run(struct cli_call *call, struct upgrade *u, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r;

	if (is_too_old(u)) {
		r = explain_too_old(u, e);
	} else if (is_refused(u)) {
		r = refuse(u, e);
	} else {
		add_plan(u, &out);
		r = check_request(call, u, e) ?: dmg_print_text(call, &out, e);
	}
	cli_notice_lines(strbuf_str(&u->warnings));
	print_plan_json(call, u, e);
	return r;
}

/* ---- the upgrade ---- */

static int
await_upgrade(struct cli_call *call, const struct upgrade *u, struct cli_error *e)
{
	/* A pool with the newest layout may still free the copies of an earlier command. */
	const struct ctl_upgrade_wait wait = {.name            = u->pool,
					      .uuid            = u->plan.uuid.s,
					      .may_have_copies = u->plan.copies_data ||
								 is_current(u) || !u->is_examined,
					      .timeout_ms  = u->args->rebuild.timeout_ms,
					      .on_progress = dmg_show_activity};
	struct daosctl_error          error;
	int                           r = ctl_upgrade_wait(dmg_control(call), &wait, &error);

	dmg_show_activity("");
	return r == 0 ? 0 : dmg_error(e, r, &error);
}

static int
upgrade(struct cli_call *call, const struct upgrade *u, struct cli_error *e)
{
	bool                 waits = u->args->rebuild.is_wanted;
	struct daosctl_error error;
	int                  r;

	dmg_say_at_interrupt("an upgrade that has begun goes on, and no rank of the pool may stop "
			     "meanwhile; " MARK_FIX
			     "to wait for it: " CMD("dmg pool upgrade " ARG " --wait"),
			     u->pool);
	if (u->is_examined || !str_eq(error_cause_of(u->error.text, true), CAUSE_NO_SUCH_POOL))
		cli_notice_lines(strbuf_str(&u->warnings));
	r = daosctl_pool_upgrade(dmg_control(call), u->pool, &error);
	if (r != 0 && waits && error.daos_status == -DER_INPROGRESS)
		r = 0; /* an earlier command has begun it */
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		cli_error_wrap(e,
			       "pool upgrade failed"); /* twice, like every program of DAOS 2.8 */
		if (is_too_old(u))
			cli_error_add_reason(e, "its engines upgrade only from layout %u",
					     u->plan.newest_layout - 1);
		return r;
	}
	if (is_current(u))
		cli_notice("pool %s has the newest layout of its engines already", u->pool);
	r = waits ? await_upgrade(call, u, e) : 0;
	if (r == 0)
		cli_print(call, "Pool-upgrade command succeeded\n");
	return r;
}

int
dmg_pool_upgrade(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_args            *a = args;
	_cleanup_(upgrade_fini) struct upgrade u = {.args = a, .pool = a->pool.s};
	int r = ctl_upgrade_plan(dmg_control(call), u.pool, &u.plan, &u.error);

	if (r != 0 && a->dry_run)
		return dmg_error(e, r, &u.error);
	u.is_examined = r == 0;
	find_warnings(&u);
	if (strbuf_error(&u.warnings) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	if (a->dry_run)
		return dry_run(call, &u, e);
	return is_refused(&u) ? refuse(&u, e) : upgrade(call, &u, e);
}
