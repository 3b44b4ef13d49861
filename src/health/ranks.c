/* Checks each rank's state in the system database against what its host reports. */
#include <stdio.h>

#include "common/self_heal.h"
#include "health/health_private.h"

#define START_TEXT RUN_START_RANKS
#define FIX_EXIT   FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_HOSTS)

static struct health_fix
fix_for_admin_excluded(const struct health_run *run, const Health__Rank *rank)
{
	if (health_rank_lacks_engine(run, rank))
		return FIX(REPLACE_RANKS, "no engine of the host has these ranks; to restore them, "
					  "go on with \"Replace a rank\" in docs/repair.md");
	return rank_set_has(&run->degraded_ranks, rank->rank)
		   ? FIX_EXIT
		   : FIX(CLEAR_EXCLUDE, RUN_CLEAR_EXCLUDE);
}

/* Why a rank is down, and what to do about it. */
struct down_rank {
	enum health_check  check;
	const char        *detail;
	struct health_fix  fix;
	enum health_effect effect;
	char               text[HEALTH_TEXT_SIZE]; /* of a fix that is made for this rank */
};

static void
explain_missing_engine(const struct health_run *run, const Health__Rank *rank, struct down_rank *d)
{
	if (health_rank_is_superseded(run, rank)) {
		d->detail = "the engines of the host have other ranks";
		d->fix =
		    FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
			  STEP(EXCLUDE_RANKS, "Only if that storage was formatted or is lost for "
					      "good, retire the ranks: " HARM_EXCLUDE_RANKS));
		return;
	}
	d->detail = "no engine of the host has this rank";
	d->fix    = health_lost_storage_fix(
            run, health_rank_host(run, rank),
            FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
		     STEP(REPLACE_RANKS, HEALTH_FIX_REPLACE),
		     STEP(EXCLUDE_RANKS, "or to retire the ranks: " HARM_EXCLUDE_RANKS)));
}

/* For a host of this system that is not known to be unreachable. */
static void
explain_engine(struct health_run *run, const Health__Rank *rank, struct down_rank *d)
{
	const Health__Engine *engine = health_rank_engine(run, rank);
	bool                  joined = str_eq(rank->state, "joined");
	bool failed = engine != NULL && engine->state == HEALTH__ENGINE__STATE__FAILED;

	d->detail = engine != NULL ? engine->cause : "";
	if (!str_empty(rank->other_uuid)) {
		health_format_fix(d->text, sizeof(d->text),
				  "if the rank was replaced after the restored backup: " CMD(
				      "dmg system set-uuid %u " ARG),
				  rank->rank, rank->other_uuid);
		d->detail = "its storage has another UUID than the system database records";
		d->fix    = FIX(SET_UUID, d->text);
		d->effect =
		    HEALTH_EFFECT_WITHOUT_CAUSE; /* a wait for the rank would hide this fix */
	} else if (health_drive_stops_rank(run, rank->rank)) {
		d->effect = HEALTH_EFFECT_OF_DRIVE;
		d->fix    = FIX(INSPECT, "see DEVICE_FAULTY");
	} else if (health_refused_as_excluded(engine)) {
		d->detail = "it has not been started since its exclusion was cleared";
	} else if ((engine != NULL && engine->refused) ||
		   (failed && !rank_set_has(&run->maintained_ranks, rank->rank))) {
		d->fix = FIX(START_RANKS, "remove the cause if it remains; then: " START_TEXT);
	} else if (health_rank_lacks_engine(run, rank)) {
		explain_missing_engine(run, rank, d);
	} else if (engine != NULL && engine->state == HEALTH__ENGINE__STATE__READY) {
		d->check = joined ? HEALTH_RANK_UNRESPONSIVE : d->check;
		d->detail =
		    joined ? "the engine does not answer its server" : "the engine still runs";
		d->fix =
		    FIXES(STEP(WAIT, "wait a minute"),
			  STEP(KILL_RANKS,
			       "If it lasts, check that the other hosts can reach the engine's "
			       "fabric_iface; then kill the engine and start it again: " HARM_STOP
			       "; " START_TEXT));
	} else if (failed) {
		d->effect = HEALTH_EFFECT_WITHOUT_CAUSE; /* a maintenance stops it by command */
		d->fix =
		    FIX(EXIT_MAINTENANCE, "remove the cause; then: " RUN_MAINTENANCE_EXIT_HOSTS);
	} else if (joined && str_empty(d->detail)) {
		d->detail = "the engine is not ready";
	}
}

static void
report_down(struct health_run *run, const Health__Rank *rank)
{
	const Health__Host *host   = health_rank_host(run, rank);
	bool                joined = str_eq(rank->state, "joined");
	char                summary[HEALTH_TEXT_SIZE];
	struct down_rank    d = {HEALTH_RANK_NOT_JOINED, "", FIX(START_RANKS, START_TEXT)};

	if (rank_set_has(&run->maintained_ranks, rank->rank))
		d.fix = FIX_EXIT;
	if (str_eq(rank->state, "adminexcluded")) {
		d.check = HEALTH_RANK_ADMIN_EXCLUDED;
		d.fix   = fix_for_admin_excluded(run, rank);
	} else if (host->contact == HEALTH__HOST__CONTACT__UNREACHABLE) {
		d.check  = joined ? HEALTH_RANK_UNRESPONSIVE : d.check;
		d.detail = "the server does not answer";
		d.fix    = FIX(START_SERVER, "bring these hosts back as SERVER_UNREACHABLE says");
	} else if (health_host_is_foreign(run, host)) {
		d.detail = "the host belongs to another system";
		d.fix    = FIX(INSPECT, "see HOST_OTHER_SYSTEM");
	} else {
		explain_engine(run, rank, &d);
	}
	(void)marks_snprintf(summary, sizeof(summary), "%s %s%s%s",
			     joined ? "recorded as" : "in state", rank->state,
			     str_empty(d.detail) ? ""
			     : joined            ? ", but "
						 : ": ",
			     d.detail);
	health_add(run, d.check,
		   (struct health_finding){.summary = summary,
					   .fix     = d.fix,
					   .host    = host,
					   .rank    = &rank->rank,
					   .object  = rank->state,
					   .effect  = d.effect});
}

/* After a rebuild of the database, a host that is late has no rank there. Only its pools know it. */
static bool
may_lack_ranks(struct health_run *run)
{
	const Health__SystemFacts *facts = run->facts;

	for (size_t i = 0; i < facts->n_ranks; i++)
		if (!str_eq(facts->ranks[i]->state, "adminexcluded") &&
		    !health_rank_is_up(run, facts->ranks[i]))
			return true;
	for (size_t i = 0; i < facts->n_pools; i++) {
		_cleanup_(health_pool_loss_fini) struct health_pool_loss loss = {0};

		health_pool_loss_init(&loss, run, facts->pools[i], NULL);
		if (facts->pools[i]->status == NULL || !rank_set_empty(&loss.down))
			return true;
	}
	return facts->n_ranks == 0 || facts->n_unlisted_pools > 0;
}

static struct health_fix
fix_for_self_heal(struct health_run *run)
{
	if (!may_lack_ranks(run))
		return FIX(SET_SELF_HEAL,
			   "unless hosts are about to go down, turn it on: " RUN_SET_PROP_SELF_HEAL
			   "; " RUN_SELF_HEAL_EVAL);
	return FIXES(STEP(INSPECT, "first bring back every host that will return, because the "
				   "pools would exclude its ranks"),
		     STEP(SET_SELF_HEAL,
			  "Only when the ranks that are still missing are to be "
			  "excluded: " HARM_SET_PROP_SELF_HEAL "; " RUN_SELF_HEAL_EVAL));
}

static void
check_self_heal(struct health_run *run)
{
	_cleanup_(freep) char *off = NULL;
	char                   summary[HEALTH_TEXT_SIZE];

	if (str_empty(run->facts->self_heal))
		return;
	off = self_heal_off(SELF_HEAL_SYSTEM, run->facts->self_heal, ", ", NULL);
	if (off == NULL)
		health_note_error(run, -ENOMEM);
	if (str_empty(off))
		return;
	(void)snprintf(summary, sizeof(summary),
		       "the system property self_heal lacks %s, so pools do not recover from a "
		       "failed rank by themselves",
		       off);
	health_add(run, HEALTH_SELF_HEAL_DISABLED,
		   (struct health_finding){.summary = summary, .fix = fix_for_self_heal(run)});
}

static struct health_fix
fix_for_stopped_system(const struct health_run *run)
{
	if (run->facts->n_ranks == 0)
		return FIX(WAIT,
			   "wait for the first engine to join; if none does, read the server logs");
	if (rank_set_count(&run->maintained_ranks) == run->facts->n_ranks)
		return FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS);
	return FIX(START_RANKS, RUN_START_WAIT);
}

static void
report_upgrade(struct health_run *run, bool ranks_run)
{
	struct health_finding finding = {
	    .summary = "the system is stopped for an upgrade of the engines",
	    .fix     = FIX(START_RANKS, "when all hosts have the same release: " RUN_START_WAIT)};

	if (ranks_run) {
		finding.summary = "the stop for an upgrade of the engines has not finished, and no "
				  "rank can join";
		finding.fix = FIXES(STEP(KILL_RANKS, "finish it, which stops all ranks: " CMD_HARM(
							 KILL_RANKS, "dmg system stop --upgrade")),
				    STEP(START_RANKS, "or cancel it: " RUN_START_WAIT));
	}
	health_add(run, HEALTH_SYSTEM_STOPPED, finding);
}

void
health_check_ranks(struct health_run *run)
{
	const Health__SystemFacts *facts       = run->facts;
	size_t                     held        = 0;
	size_t                     up          = 0;
	size_t                     unreachable = 0;

	check_self_heal(run);
	if (facts->checker_enabled) {
		health_add(run, HEALTH_CHECKER_ENABLED,
			   (struct health_finding){
			       .summary = "the system checker is enabled; ranks serve no pools",
			       .fix     = FIX(DISABLE_CHECKER, RUN_CHECK_DISABLE "; " RUN_START)});
		return;
	}
	for (size_t i = 0; i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (health_rank_is_up(run, rank)) {
			up++;
			continue;
		}
		/* It is retired, and no engine could take it back. */
		if (str_eq(rank->state, "adminexcluded") && health_rank_is_superseded(run, rank))
			continue;
		report_down(run, rank);
		held += health_rank_is_held(run, rank->rank);
		unreachable +=
		    health_rank_host(run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE;
	}
	if (facts->stopped_for_upgrade) {
		report_upgrade(run, up > 0);
		return;
	}
	if (held > 0 && held == facts->n_ranks)
		return; /* HOST_MAINTENANCE says it */
	if (facts->has_database && up == 0)
		health_add(run, HEALTH_SYSTEM_STOPPED,
			   (struct health_finding){
			       .summary = unreachable == 0
					      ? "no rank is running"
					      : "no rank is running on the hosts that answer",
			       .fix     = fix_for_stopped_system(run)});
}
