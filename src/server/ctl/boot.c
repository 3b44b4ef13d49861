/*
 * The state is a phase and the owner of the storage. Events move either of them, and the boot then
 * advances if the storage has no owner. Requests change nothing; they only get a verdict.
 */
#include "server/ctl/boot.h"

#include <assert.h>
#include <stdlib.h>

#define TO(phase) (1U << SRV_BOOT_##phase)

// clang-format off
static const struct {
	const char *name;
	unsigned    moves;
} phases[_SRV_BOOT_PHASE_MAX] = {
	[SRV_BOOT_NEW]         = {"new",         TO(STOPPING) | TO(PREPARING) | TO(STARTED)},
	[SRV_BOOT_PREPARING]   = {"preparing",   TO(STOPPING) | TO(PREPARED)},
	[SRV_BOOT_PREPARED]    = {"prepared",    TO(STOPPING) | TO(AUTO_FORMAT) | TO(STARTED)},
	[SRV_BOOT_AUTO_FORMAT] = {"auto-format", TO(STOPPING) | TO(START_DUE)},
	[SRV_BOOT_START_DUE]   = {"start due",   TO(STOPPING) | TO(STARTED)},
	[SRV_BOOT_STARTED]     = {"started",     TO(STOPPING)},
	[SRV_BOOT_STOPPING]    = {"stopping",    0},
};
// clang-format on

static const char *const owner_names[_SRV_OWNER_MAX] = {
    [SRV_OWNER_NONE]        = "none",
    [SRV_OWNER_FORMAT]      = "format",
    [SRV_OWNER_AUTO_FORMAT] = "auto-format",
    [SRV_OWNER_ERASE]       = "erase",
};

/* ---- events ---- */

/* The only function that writes the phase and the owner. */
static void
boot_set_state(struct srv_boot *b, enum srv_boot_phase phase, enum srv_boot_owner owner)
{
	assert(phase == b->phase || (phases[b->phase].moves & (1U << phase)) != 0);
	/* Nobody takes the storage from its owner. */
	assert(owner == b->owner || owner == SRV_OWNER_NONE || b->owner == SRV_OWNER_NONE);
	/* The engines do not start on storage that is being changed. */
	assert(phase == b->phase || phase != SRV_BOOT_STARTED || owner == SRV_OWNER_NONE);
	b->phase = phase;
	b->owner = owner;
}

/* Leaves a phase that waits only for the storage. */
static enum srv_boot_action
boot_advance(struct srv_boot *b)
{
	if (b->phase != SRV_BOOT_PREPARED && b->phase != SRV_BOOT_START_DUE)
		return SRV_BOOT_DO_NOTHING;
	if (b->owner != SRV_OWNER_NONE)
		return SRV_BOOT_DO_NOTHING;
	if (b->phase == SRV_BOOT_PREPARED && b->has_auto_format) {
		boot_set_state(b, SRV_BOOT_AUTO_FORMAT, b->owner);
		return SRV_BOOT_DO_AUTO_FORMAT;
	}
	boot_set_state(b, SRV_BOOT_STARTED, b->owner);
	return SRV_BOOT_DO_START_ENGINES;
}

static enum srv_boot_action
boot_claim(struct srv_boot *b, enum srv_boot_owner owner)
{
	if (b->owner != SRV_OWNER_NONE)
		return SRV_BOOT_DO_REFUSE;
	boot_set_state(b, b->phase, owner);
	return SRV_BOOT_DO_NOTHING;
}

enum srv_boot_action
srv_boot_step(struct srv_boot *b, enum srv_boot_event event)
{
	switch (event) {
	case SRV_BOOT_LISTENING:
		assert(b->phase == SRV_BOOT_NEW);
		boot_set_state(b, SRV_BOOT_PREPARING, b->owner);
		return SRV_BOOT_DO_PREPARE;
	case SRV_BOOT_HANDED_OVER:
		assert(b->phase == SRV_BOOT_NEW);
		boot_set_state(b, SRV_BOOT_STARTED, b->owner);
		return SRV_BOOT_DO_NOTHING;
	case SRV_BOOT_DRIVES_DONE:
		assert(b->phase == SRV_BOOT_PREPARING || b->phase == SRV_BOOT_STOPPING);
		if (b->phase == SRV_BOOT_PREPARING)
			boot_set_state(b, SRV_BOOT_PREPARED, b->owner);
		return boot_advance(b);
	case SRV_BOOT_AUTO_FORMAT_WAITS: /* The leader may need an engine of this host to answer. */
	case SRV_BOOT_AUTO_FORMAT_DONE:
		assert(b->phase >= SRV_BOOT_AUTO_FORMAT && b->owner != SRV_OWNER_AUTO_FORMAT);
		if (b->phase == SRV_BOOT_AUTO_FORMAT)
			boot_set_state(b, SRV_BOOT_START_DUE, b->owner);
		return boot_advance(b);
	case SRV_BOOT_AUTO_FORMAT_FAILED:
		assert(b->phase >= SRV_BOOT_AUTO_FORMAT && b->owner != SRV_OWNER_AUTO_FORMAT);
		/* Once engines run, the others wait for a format by command. */
		if (b->phase != SRV_BOOT_AUTO_FORMAT)
			return SRV_BOOT_DO_NOTHING;
		boot_set_state(b, SRV_BOOT_STOPPING, b->owner);
		return SRV_BOOT_DO_EXIT;
	case SRV_BOOT_FORMAT_CLAIMS:
		return boot_claim(b, SRV_OWNER_FORMAT);
	case SRV_BOOT_AUTO_FORMAT_CLAIMS:
		assert(b->phase >= SRV_BOOT_AUTO_FORMAT);
		if (b->phase == SRV_BOOT_STOPPING)
			return SRV_BOOT_DO_REFUSE;
		return boot_claim(b, SRV_OWNER_AUTO_FORMAT);
	case SRV_BOOT_ERASE_CLAIMS:
		return boot_claim(b, SRV_OWNER_ERASE);
	case SRV_BOOT_OWNER_DONE:
		assert(b->owner != SRV_OWNER_NONE);
		boot_set_state(b, b->phase, SRV_OWNER_NONE);
		return boot_advance(b);
	case SRV_BOOT_SHUTDOWN:
		boot_set_state(b, SRV_BOOT_STOPPING, b->owner);
		return SRV_BOOT_DO_NOTHING;
	case SRV_BOOT_PROBE_BEGINS:
	case SRV_BOOT_PROBE_DONE:
		assert(b->phase >= SRV_BOOT_PREPARED);
		assert(b->has_probe == (event == SRV_BOOT_PROBE_DONE));
		b->has_probe = event == SRV_BOOT_PROBE_BEGINS;
		return SRV_BOOT_DO_NOTHING;
	}
	abort();
}

/* ---- requests ---- */

/* An engine learns its rank at the end of either state, depending on what was mounted before. */
static bool
engine_reads_storage(const struct srv_boot_engine *e)
{
	return e->state == HAR_STATE_CHECKING || e->state == HAR_STATE_PREPARING;
}

static enum srv_boot_verdict
admit_find_ranks(const struct srv_boot *b, const struct srv_boot_engine *engines, size_t n)
{
	if (b->phase == SRV_BOOT_STOPPING)
		return SRV_BOOT_TOO_LATE;
	if (srv_boot_is_booting(b) || b->owner == SRV_OWNER_AUTO_FORMAT)
		return SRV_BOOT_WAIT;
	for (size_t i = 0; i < n; i++)
		if (!engines[i].has_rank && engine_reads_storage(&engines[i]))
			return SRV_BOOT_WAIT;
	return SRV_BOOT_GO;
}

/* A start that waits for a probe is in PREPARING, so it precedes the next probe. */
static enum srv_boot_verdict
admit_probe(const struct srv_boot *b, const struct srv_boot_engine *engines, size_t n)
{
	if (b->phase == SRV_BOOT_STOPPING)
		return SRV_BOOT_TOO_LATE;
	if (b->phase < SRV_BOOT_PREPARED || b->owner != SRV_OWNER_NONE || b->has_probe)
		return SRV_BOOT_WAIT;
	for (size_t i = 0; i < n; i++)
		if (engines[i].has_drives && (engines[i].state == HAR_STATE_PREPARING ||
					      engines[i].state == HAR_STATE_STARTING))
			return SRV_BOOT_WAIT;
	return SRV_BOOT_GO;
}

/* Nobody can read the drives of an engine that is starting or stopping. */
static bool
has_engine_in_transition(const struct srv_boot_engine *engines, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (engines[i].has_drives && engines[i].state != HAR_STATE_READY &&
		    engines[i].state != HAR_STATE_STOPPED &&
		    engines[i].state != HAR_STATE_AWAIT_FORMAT)
			return true;
	return false;
}

static enum srv_boot_verdict
admit_begin_format(const struct srv_boot *b)
{
	assert(srv_boot_is_formatting(b));
	if (b->phase == SRV_BOOT_STOPPING)
		return SRV_BOOT_TOO_LATE;
	if (b->phase < SRV_BOOT_PREPARED || b->has_probe)
		return SRV_BOOT_WAIT;
	return SRV_BOOT_GO;
}

/* No worker of an engine may be at the storage. A shutdown does not stop an owner that has begun. */
static enum srv_boot_verdict
admit_change(const struct srv_boot *b, enum srv_boot_request request,
	     const struct srv_boot_engine *engines, size_t n)
{
	assert(b->owner != SRV_OWNER_NONE);
	for (size_t i = 0; i < n; i++) {
		if (engine_reads_storage(&engines[i]) || engines[i].state == HAR_STATE_STOPPING)
			return SRV_BOOT_WAIT;
		if (request == SRV_BOOT_DESTROY_STORAGE && har_state_has_process(engines[i].state))
			return SRV_BOOT_WAIT;
	}
	return SRV_BOOT_GO;
}

enum srv_boot_verdict
srv_boot_admit(const struct srv_boot *b, enum srv_boot_request request,
	       const struct srv_boot_engine *engines, size_t n_engines)
{
	switch (request) {
	case SRV_BOOT_QUEUE_START:
		/* --auto-format is part of every boot, so it is no reason to refuse. */
		if (b->owner == SRV_OWNER_NONE || b->owner == SRV_OWNER_AUTO_FORMAT)
			return SRV_BOOT_GO;
		return SRV_BOOT_BUSY;
	case SRV_BOOT_FIND_RANKS:
		return admit_find_ranks(b, engines, n_engines);
	case SRV_BOOT_START_RANKS:
		return b->owner == SRV_OWNER_NONE ? SRV_BOOT_GO : SRV_BOOT_BUSY;
	case SRV_BOOT_PROBE:
		return admit_probe(b, engines, n_engines);
	case SRV_BOOT_READ_USAGE:
		return has_engine_in_transition(engines, n_engines) ? SRV_BOOT_WAIT : SRV_BOOT_GO;
	case SRV_BOOT_SCAN:
		if (has_engine_in_transition(engines, n_engines))
			return SRV_BOOT_WAIT;
		return admit_probe(b, engines, n_engines);
	case SRV_BOOT_BEGIN_FORMAT:
		return admit_begin_format(b);
	case SRV_BOOT_FORMAT_UNUSED:
	case SRV_BOOT_DESTROY_STORAGE:
		return admit_change(b, request, engines, n_engines);
	}
	abort();
}

/* ---- questions ---- */

bool
srv_boot_engine_owns_drives(enum har_state state)
{
	return state == HAR_STATE_PREPARING || har_state_has_process(state);
}

bool
srv_boot_is_booting(const struct srv_boot *b)
{
	return b->phase < SRV_BOOT_STARTED;
}

bool
srv_boot_is_formatting(const struct srv_boot *b)
{
	return b->owner == SRV_OWNER_FORMAT || b->owner == SRV_OWNER_AUTO_FORMAT;
}

const char *
srv_boot_phase_name(enum srv_boot_phase phase)
{
	assert(phase < _SRV_BOOT_PHASE_MAX);
	return phases[phase].name;
}

const char *
srv_boot_owner_name(enum srv_boot_owner owner)
{
	assert(owner < _SRV_OWNER_MAX);
	return owner_names[owner];
}
