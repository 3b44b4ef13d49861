/*
 * Reports the drives that are faulty or gone, each with the next step to a whole pool. Upstream's
 * engine takes a new NVMe drive while it runs, if fault_gate.h allows that. In all other cases
 * the rank leaves its pools, and is formatted with the new drive.
 */
#include <stdio.h>

#include "health/drive_targets.h"
#include "health/health_private.h"
#include "health/rank_sets.h"

#define KIND(name)   HEALTH__FAULTY_DEVICE__KIND__##name
#define PROCEDURE    "\"Replace a drive\" in docs/repair.md"
#define BY_FORMAT    "\"Replace a drive by a format\" in docs/repair.md"
#define HEALTH_AGAIN NAME_HEALTH " then names the next step"
#define RUN_REBIND   CMD("dmg storage nvme-rebind -l {host} -a " OPT_ARG)
#define KEEP_DRIVE                                                                                 \
	"leave the drive in place, because the engine does not start without it, and first bring " \
	"the rank back: "
#define DRAIN_FIRST                                                                                \
	"so first move the data off the host, and stop its "                                       \
	"ranks: " HARM_MAINTENANCE_ENTER_HOST_DRAIN "; if that is refused, see " BY_FORMAT
#define REBUILD_RANK   "let the pools rebuild the rank, which loses the data that only it has: "
#define WAIT_FOR_POOLS "wait until the pools no longer use the rank; " HEALTH_AGAIN

/* What the servers cannot see. They recognize a drive of DAOS 2.6 only once it is unplugged. */
#define UNLESS_FORMAT(cases)                                                                       \
	"if " cases                                                                                \
	"a pool was destroyed since the drive failed, or the host must be off for the "            \
	"exchange, follow " BY_FORMAT ". Otherwise "

#define TARGET_LIST_MAX 200

struct drive_check {
	struct health_run          *run;
	const Health__Host         *host;
	const Health__FaultyDevice *device;
	const Health__Rank         *rank; /* NULL: it is no member */
	bool                        runs;
	const char                 *slot;
	char                        text[HEALTH_TEXT_SIZE]; /* of the fix's longest step */

	/* What any of the pools does with the rank. */
	bool is_used, is_rebuilding, is_draining, has_last_copies;
	bool lacks_status;      /* of one that may use it, so its leader is not known */
	bool lacks_other_ranks; /* it could not rebuild this one while they are down */

	enum health_gate_verdict hotplug; /* the strictest of the pools */
	bool is_only_service;             /* a format of the rank would destroy a pool's service */
};

static bool
is_replaced(const Health__FaultyDevice *d)
{
	return d->has_targets && str_empty(d->targets) && !d->is_system;
}

static void
examine_pools(struct drive_check *c)
{
	struct rank_range     range = {c->device->rank, c->device->rank};
	const struct rank_set rank  = {&range, 1, 1};

	for (size_t i = 0; i < c->run->facts->n_pools; i++) {
		_cleanup_(health_pool_loss_fini) struct health_pool_loss loss = {0};
		const Health__Pool      *pool = c->run->facts->pools[i];
		enum health_gate_verdict verdict;

		if (str_eq(pool->state, "Destroying"))
			continue;
		if (pool->status == NULL) {
			c->lacks_status |= !health_pool_avoids(c->run, pool, &rank);
			c->is_used |= c->lacks_status;
			continue;
		}
		health_pool_loss_init(&loss, c->run, pool, NULL);
		verdict    = health_return_verdict(c->run->facts, pool, c->device->rank);
		c->hotplug = MAX(c->hotplug, verdict);
		c->is_only_service |= pool->n_service_ranks <= 1 &&
				      health_leads_refill(pool->status, c->device->rank);
		if (health_pool_uses(c->run, pool->status, &rank)) {
			c->is_used = true;
			c->is_draining |=
			    pool->status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY &&
			    pool->history != NULL &&
			    health_ranks_overlap(c->run, pool->history->drained_ranks, &rank);
			c->lacks_other_ranks |= health_exceeds_redundancy(pool, &loss) &&
						!health_ranks_within(&loss.down, &rank);
		}
		if (!health_ranks_overlap(c->run, pool->status->disabled_ranks, &rank))
			continue;
		c->is_rebuilding |= pool->status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY &&
				    !health_rebuild_is_delayed(c->run, pool);
		c->has_last_copies |= health_may_have_last_copies(c->run, pool, &rank);
	}
}

/* ---- while the engine runs ---- */

static struct health_step
step_if_pulled(const struct drive_check *c)
{
	if (!c->device->unplugged)
		return (struct health_step){0};
	if (!str_empty(c->device->spare_uuid))
		return (struct health_step)STEP(
		    INSPECT, "If a replacement fails with DER_INVAL, see "
			     "\"Replace a drive that was pulled\" in docs/repair.md");
	return (struct health_step)STEP(INSPECT, "If a working drive was pulled by mistake, see "
						 "\"Return a drive\" in docs/repair.md");
}

/* A pulled drive becomes faulty only when I/O to it fails, and nobody reads an excluded target. */
static struct health_step
step_to_notice(const struct drive_check *c)
{
	if (c->device->unplugged)
		return (struct health_step)STEP(
		    WAIT,
		    "a pool still uses the drive's targets, because the engine notices a pulled "
		    "drive only when I/O to it fails. On a client, read enough redundant data "
		    "to reach every target, and wait for the engine to exclude them");
	return (struct health_step)STEP(WAIT,
					"a pool still uses the drive's targets, and opens no "
					"container meanwhile; wait for the engine to exclude them");
}

/*
 * The engine excludes a drive's targets once, when it fails. A crash can prevent that, and an earlier
 * release or upstream's server can have reintegrated them. Writes the fix for the first such pool.
 */
static bool
find_pool_on_drive(struct drive_check *c, struct health_fix *ret)
{
	for (size_t i = 0; i < c->run->facts->n_pools; i++) {
		_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT, out = RANK_SET_INIT;
		_cleanup_(strbuf_fini) struct strbuf     list  = STRBUF_INIT;
		struct rank_range                        range = {c->device->rank, c->device->rank};
		const Health__Pool                      *pool  = c->run->facts->pools[i];

		if (pool->status == NULL ||
		    !health_pool_uses(c->run, pool->status, &(struct rank_set){&range, 1, 1}) ||
		    health_out_targets(pool->status, c->device->rank, &out) < 0 ||
		    rank_set_parse(&used, c->device->targets, NULL) < 0)
			continue;
		health_note_error(c->run, health_ranks_remove(&used, &out));
		for (uint64_t target = 0;
		     list.len < TARGET_LIST_MAX && rank_set_next(&used, &target); target++)
			strbuf_addf(&list, "%s%u", list.len > 0 ? "," : "", (unsigned)target);
		if (list.len == 0)
			continue;
		health_format_fix(c->text, sizeof(c->text),
				  "%s from pool %s: " CMD_HARM(
				      EXCLUDE_RANKS,
				      "dmg pool exclude " ARG
				      " --ranks {ranks} --target-idx " OPT_ARG) "; " HEALTH_AGAIN,
				  c->device->unplugged
				      ? "Only if it has not excluded them two minutes after those "
					"reads, which then leaves only a format, exclude them"
				      : "If it has not within two minutes, exclude them",
				  health_pool_name(pool), pool->uuid, strbuf_str(&list));
		*ret = FIXES(step_to_notice(c), STEP(EXCLUDE_RANKS, c->text), step_if_pulled(c));
		return true;
	}
	return false;
}

static struct health_step
step_for_hotplug(struct drive_check *c)
{
	const Health__FaultyDevice *d = c->device;
	const char                 *unless =
            d->unplugged ? UNLESS_FORMAT("") : UNLESS_FORMAT("DAOS 2.6 has formatted the drive, ");

	if (c->is_rebuilding)
		return (struct health_step)STEP(WAIT, "wait for the rebuild; " HEALTH_AGAIN);
	if (c->lacks_status)
		return (struct health_step)STEP(
		    WAIT, "replace nothing until all pools of the rank answer; " HEALTH_AGAIN);
	if (str_empty(d->spare_uuid))
		health_format_fix(
		    c->text, sizeof(c->text),
		    "%sput a new drive in %s; then, unless it is behind a VMD: " RUN_REBIND
		    "; a minute later, " NAME_HEALTH_REFRESH " names the next step",
		    unless, c->slot, str_empty(d->slot) ? "ADDRESS" : d->slot);
	else
		health_format_fix(c->text, sizeof(c->text),
				  "%suse the new drive in %.32s, which erases it: " CMD_HARM(
				      REPLACE_DEVICE,
				      "dmg storage replace nvme -l {host} --old-uuid " OPT_ARG
				      " --new-uuid " OPT_ARG) "%s",
				  unless, d->spare_slot, d->uuid, d->spare_uuid,
				  str_eq(d->spare_slot, d->slot)
				      ? ""
				      : "; then correct the engine's addresses, as in " PROCEDURE);
	return (struct health_step)STEP(REPLACE_DEVICE, c->text);
}

/* ---- by a format ---- */

/* A maintenance would stop them too. */
static bool
has_other_ranks_in_service(const struct drive_check *c)
{
	for (size_t i = 0; i < c->host->facts->n_engines; i++) {
		const Health__Engine *engine = c->host->facts->engines[i];

		if (engine->rank != c->device->rank &&
		    engine->state == HEALTH__ENGINE__STATE__READY &&
		    !rank_set_has(&c->run->maintained_ranks, engine->rank))
			return true;
	}
	return false;
}

/* Whether the engine cannot work, or start, with any of its drives in their present state. */
static bool
is_fatal(const struct drive_check *c)
{
	for (size_t i = 0; i < c->host->facts->n_faulty_devices; i++) {
		const Health__FaultyDevice *d = c->host->facts->faulty_devices[i];

		if (d->rank == c->device->rank && !is_replaced(d) &&
		    (d->is_system || (d->unplugged && !c->runs)))
			return true;
	}
	return false;
}

/* Whether a reservation, such as the wait after a power failure, keeps the rank in its pools. */
static bool
is_awaited(const struct drive_check *c)
{
	struct rank_range range = {c->device->rank, c->device->rank};

	if (c->rank != NULL && str_eq(c->rank->state, "adminexcluded"))
		return false;
	for (size_t i = 0; i < c->run->facts->n_reservations; i++)
		if (!reservation_is_drain(c->run->facts->reservations[i]) &&
		    health_ranks_overlap(c->run, c->run->facts->reservations[i]->ranks,
					 &(struct rank_set){&range, 1, 1}))
			return true;
	return false;
}

/* The rank's other drives still have data to move. */
static struct health_step
step_to_drain(const struct drive_check *c, const Admin__Reservation *reserved)
{
	if (!c->runs && reserved != NULL && !reservation_is_draining(reserved))
		return (struct health_step)STEP(
		    EXIT_MAINTENANCE, KEEP_DRIVE RUN_MAINTENANCE_EXIT_HOST "; " HEALTH_AGAIN);
	if (!c->runs)
		return (struct health_step)STEP(START_RANKS,
						KEEP_DRIVE RUN_START_RANKS "; " HEALTH_AGAIN);
	if (reserved != NULL && reservation_is_drain(reserved))
		return (struct health_step)STEP(WAIT, WAIT_FOR_POOLS);
	if (has_other_ranks_in_service(c) && c->is_draining)
		return (struct health_step)STEP(WAIT, WAIT_FOR_POOLS);
	if (has_other_ranks_in_service(c))
		return (struct health_step)STEP(
		    DRAIN_POOL,
		    "the engine needs a format for a new drive, so first move the data "
		    "off its rank: " RUN_DRAIN_WAIT "; if that is refused, see " BY_FORMAT);
	return (struct health_step)STEP(
	    ENTER_MAINTENANCE,
	    c->hotplug != HEALTH_GATE_GO
		? "the rank leads a pool, and would lose data if it took or reused a drive "
		  "while it runs. It needs a format, " DRAIN_FIRST
		: "the engine takes a new drive only with a format, " DRAIN_FIRST);
}

/* The engine cannot work, so only a rebuild gets the data off the rank. */
static struct health_step
step_to_rebuild(const struct drive_check *c, const Admin__Reservation *reserved)
{
	if (c->lacks_other_ranks)
		return (struct health_step)STEP(
		    INSPECT, "first bring back the other ranks that are down, because the pools "
			     "need them to rebuild this one; " HEALTH_AGAIN);
	if (reserved != NULL && reservation_keeps_data(reserved))
		return (struct health_step)STEP(
		    EXCLUDE_RANKS, REBUILD_RANK HARM_MAINTENANCE_EXIT_HOST_FORCE "; " HEALTH_AGAIN);
	if (c->runs)
		return (struct health_step)STEP(KILL_RANKS,
						REBUILD_RANK HARM_STOP "; " HEALTH_AGAIN);
	if (is_awaited(c))
		return (struct health_step)STEP(
		    EXCLUDE_RANKS, REBUILD_RANK HARM_EXCLUDE_RANKS
		    "; when the pools have rebuilt it: " RUN_CLEAR_EXCLUDE "; " HEALTH_AGAIN);
	return (struct health_step)STEP(WAIT, WAIT_FOR_POOLS);
}

static const Health__Engine *
engine_of(const struct drive_check *c)
{
	for (size_t i = 0; i < c->host->facts->n_engines; i++)
		if (c->host->facts->engines[i]->rank == c->device->rank)
			return c->host->facts->engines[i];
	return NULL;
}

static struct health_step
step_to_empty(struct drive_check *c, const Admin__Reservation *reserved)
{
	const Health__Engine *engine = engine_of(c);

	if (engine == NULL)
		return (struct health_step)STEP(INSPECT, "follow " BY_FORMAT);
	health_format_fix(c->text, sizeof(c->text),
			  "no pool uses the rank; %sput a new drive in %.100s, and for another "
			  "address see " BY_FORMAT
			  "; then empty the engine, which erases its drives: " CMD_HARM(
			      REPLACE_RANKS, "dmg storage format --replace -l {host} --engine-idx "
					     "%u --wait") "; then: %s" RUN_REINTEGRATE,
			  c->runs ? "stop it: " HARM_STOP "; " : "", c->slot, engine->index,
			  reserved != NULL ? RUN_MAINTENANCE_EXIT_HOST "; " : "");
	return (struct health_step)STEP(DISCARD_ENGINE, c->text);
}

static struct health_step
step_for_format(struct drive_check *c)
{
	const Admin__Reservation *reserved =
	    c->rank != NULL ? health_host_reservation(c->run->facts, c->rank->host) : NULL;

	if (c->is_used)
		return is_fatal(c) ? step_to_rebuild(c, reserved) : step_to_drain(c, reserved);
	if (c->is_rebuilding)
		return (struct health_step)STEP(WAIT, "wait for the rebuild; " HEALTH_AGAIN);
	if (c->rank != NULL && str_eq(c->rank->state, "adminexcluded"))
		return (struct health_step)STEP(CLEAR_EXCLUDE, RUN_CLEAR_EXCLUDE "; " HEALTH_AGAIN);
	return step_to_empty(c, reserved);
}

/* ---- the finding ---- */

static struct health_step
next_step(struct drive_check *c)
{
	const Health__FaultyDevice *d = c->device;

	if (is_replaced(d))
		return (struct health_step)STEP(
		    EDIT_CONFIG, "the engine no longer uses the drive: remove it, and correct "
				 "the engine's addresses, as in " PROCEDURE);
	examine_pools(c);
	if (c->has_last_copies)
		return (struct health_step)STEP(
		    INSPECT,
		    "keep this drive and the rank's others as they are: they may have the only "
		    "copy of some data, and any replacement erases it. If the drive works, follow "
		    "\"Keep the data of a faulty drive\" in docs/repair.md. Otherwise first follow "
		    "the fix of the pool's error in: " RUN_HEALTH_VERBOSE);
	if (c->is_only_service && !is_fatal(c) && (d->needs_format || c->hotplug != HEALTH_GATE_GO))
		return (struct health_step)STEP(
		    INSPECT,
		    "the engine cannot safely take a new drive while it runs, and a format would "
		    "destroy a pool's only service replica: " HEALTH_FOLLOW_ONLY_REPLICA);
	if (is_fatal(c) || d->needs_format || d->prevents_start || !c->runs ||
	    c->hotplug != HEALTH_GATE_GO)
		return step_for_format(c);
	return step_for_hotplug(c);
}

static struct health_step
step_to_put_back(const struct drive_check *c, char text[HEALTH_TEXT_SIZE])
{
	bool is_reserved = rank_set_has(&c->run->maintained_ranks, c->device->rank);
	char rebind[HEALTH_TEXT_SIZE / 2] = "";

	if (c->device->kind == KIND(NVME) && !str_empty(c->device->slot))
		health_format_fix(rebind, sizeof(rebind),
				  ", unless it is behind a VMD: " RUN_REBIND "; then", c->slot);
	health_format_fix(
	    text, HEALTH_TEXT_SIZE,
	    "the engine starts only with this drive, even if it is faulty: put it back "
	    "in %s; then%s: %s",
	    c->slot, rebind, is_reserved ? RUN_MAINTENANCE_EXIT_HOST : RUN_START_RANKS);
	return is_reserved ? (struct health_step)STEP(EXIT_MAINTENANCE, text)
			   : (struct health_step)STEP(START_RANKS, text);
}

static struct health_fix
fix_for_drive(struct drive_check *c, char first[HEALTH_TEXT_SIZE])
{
	const Health__FaultyDevice *d = c->device;
	struct health_step          step;
	struct health_fix           fix;
	char                        rest[HEALTH_TEXT_SIZE];

	if (d->kind == KIND(EMBEDDED))
		return FIX(REPLACE_DEVICE,
			   d->unplugged ? "attach the device again; only if it is lost, follow "
					  "\"Replace a device\" in docs/embedded-engine.md"
					: "follow \"Replace a device\" in docs/embedded-engine.md");
	if (d->kind != KIND(NVME) && d->kind != KIND(AIO))
		return FIX(REPLACE_DEVICE, "follow " PROCEDURE);
	if (!is_replaced(d) && c->runs && !is_fatal(c) && find_pool_on_drive(c, &fix))
		return fix;
	step = next_step(c);
	if (!d->unplugged || is_replaced(d) || c->has_last_copies)
		return FIXES(step);
	if (!str_empty(d->spare_uuid) || c->runs)
		return FIXES(step, step_if_pulled(c));
	health_format_fix(rest, sizeof(rest), "Only if it is lost for good, %s", step.text);
	memcpy(c->text, rest, sizeof(c->text));
	step.text = c->text;
	return FIXES(step_to_put_back(c, first), step);
}

static void
add_detail(struct strbuf *out, const char *name, const char *value)
{
	if (!str_empty(value))
		strbuf_addf(out, "%s%s%s", out->len > 0 ? ", " : "", name, value);
}

static const char *
name_of(const Health__FaultyDevice *d)
{
	return str_empty(d->uuid) ? d->slot : d->uuid;
}

static void
summarize(const Health__FaultyDevice *d, char summary[HEALTH_TEXT_SIZE])
{
	static const char *const             roles[] = {"",    "data",     "meta",     "data,meta",
							"wal", "data,wal", "meta,wal", "data,meta,wal"};
	_cleanup_(strbuf_fini) struct strbuf details = STRBUF_INIT;

	if (d->kind != KIND(EMBEDDED)) {
		add_detail(&details, "slot ", d->slot);
		add_detail(&details, "serial ", d->serial);
		add_detail(&details, "roles ", roles[d->roles % ARRAY_SIZE(roles)]);
		add_detail(&details, "targets ", d->targets);
		add_detail(&details, "",
			   d->is_system
			       ? "and the engine's own metadata (SysXS), so the whole rank "
				 "has failed"
			       : "");
	}
	(void)marks_snprintf(summary, HEALTH_TEXT_SIZE, "device %s is %s%s%s", name_of(d),
			     d->unplugged ? "unplugged" : "faulty", details.len > 0 ? ": " : "",
			     strbuf_str(&details));
}

void
health_check_drives(struct health_run *run, const Health__Host *host)
{
	for (size_t i = 0; i < host->facts->n_faulty_devices; i++) {
		const Health__FaultyDevice *device = host->facts->faulty_devices[i];
		struct drive_check          c      = {.run = run, .host = host, .device = device};
		char                        summary[HEALTH_TEXT_SIZE], first[HEALTH_TEXT_SIZE];

		c.rank = health_find_rank(run, device->rank);
		c.runs = c.rank != NULL && health_rank_is_up(run, c.rank);
		c.slot = str_empty(device->slot) ? "its slot" : device->slot;
		summarize(device, summary);
		health_add(run, HEALTH_DEVICE_FAULTY,
			   (struct health_finding){.summary = summary,
						   .fix     = fix_for_drive(&c, first),
						   .host    = host,
						   .rank    = &device->rank,
						   .kind    = device->unplugged
								  ? HEALTH_KIND_DRIVE_UNPLUGGED
								  : HEALTH_KIND_DRIVE_FAULTY,
						   .object  = name_of(device)});
	}
}

/* ---- for the checks of ranks and pools ---- */

static void
find_blocked(struct health_run *run, uint32_t number, struct health_blocked_targets *ret)
{
	const Health__Rank *rank = health_find_rank(run, number);

	if (rank != NULL)
		health_note_error(
		    run, health_find_blocked_targets(health_host_facts(health_rank_host(run, rank)),
						     number, ret));
}

bool
health_drive_stops_rank(struct health_run *run, uint32_t rank)
{
	_cleanup_(health_blocked_targets_fini) struct health_blocked_targets blocked = {0};

	find_blocked(run, rank, &blocked);
	return blocked.all && (blocked.device->is_system || blocked.device->prevents_start);
}

bool
health_has_faulty_drive(struct health_run *run, uint32_t rank)
{
	_cleanup_(health_blocked_targets_fini) struct health_blocked_targets blocked = {0};

	find_blocked(run, rank, &blocked);
	return blocked.device != NULL;
}

enum health_exclusion_cause
health_exclusion_cause(struct health_run *run, const Health__PoolStatus *status, uint32_t rank)
{
	_cleanup_(health_blocked_targets_fini) struct health_blocked_targets blocked = {0};
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT, unopened = RANK_SET_INIT;

	find_blocked(run, rank, &blocked);
	if (status->single_copy || !health_blocks_any(&blocked))
		return HEALTH_EXCLUDED_OTHERWISE;
	if (health_out_targets(status, rank, &out) == 0) {
		health_note_error(run, rank_set_intersect(&out, &blocked.unopened, &unopened)
					   ?: health_remove_blocked(&out, &blocked));
		if (!rank_set_empty(&out))
			return HEALTH_EXCLUDED_OTHERWISE;
	}
	return !blocked.all && (blocked.device == NULL || !rank_set_empty(&unopened))
		   ? HEALTH_EXCLUDED_UNTIL_RESTART
		   : HEALTH_EXCLUDED_BY_DRIVE;
}
