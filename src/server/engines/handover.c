/* Adds what this module knows of each engine to the state that the harness saves. */
#include "server/engines/handover.h"

#include "common/log.h"
#include "config/changed_keys.h"
#include "config/compare.h"
#include "harness/settings.h"
#include "server/engines/engines_private.h"
#include "storage/add_device.h"

static int
save_tiers(const struct srv_engines *s, unsigned idx, Handover__Engine *e)
{
	struct stor_changed_tier from;

	while (stor_nvme_changed_tier(s->storage, idx, e->n_changed_tiers, &from)) {
		Handover__Tier *tier;

		if (e->changed_tiers == NULL)
			e->changed_tiers =
			    calloc(s->cfg->engines[idx].n_storage, sizeof(*e->changed_tiers));
		tier = e->changed_tiers != NULL ? malloc(sizeof(*tier)) : NULL;
		if (tier == NULL)
			return -ENOMEM;
		handover__tier__init(tier);
		tier->number                           = from.number;
		tier->drives                           = from.drives;
		tier->n_drives                         = from.n_drives;
		e->changed_tiers[e->n_changed_tiers++] = tier;
	}
	return 0;
}

static bool
has_edited_drives(const struct srv_engines *s, unsigned idx, ProtobufCBinaryData previous)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *before = NULL, *after = NULL;
	size_t              len;
	const char         *text = cfg_server_text(s->cfg, &len);
	bool                is_edited =
	    previous.len > 0 &&
	    cfg_server_load_text("configuration", (const char *)previous.data, previous.len,
				 &before, &problems) == 0 &&
	    cfg_server_load_text("configuration", text, len, &after, &problems) == 0 &&
	    idx < before->n_engines &&
	    cfg_engine_has_other_drives(&before->engines[idx], &after->engines[idx]) > 0;

	cfg_problems_fini(&problems);
	(void)cfg_server_free(before); /* both always NULL */
	(void)cfg_server_free(after);
	return is_edited;
}

/* An edit of bdev_list is newer than the drives that were added by command, as after a restart. */
static int
restore_tiers(struct srv_engines *s, unsigned idx, const Handover__State *state, struct fault *f)
{
	const Handover__Engine *e = state->engines[idx];

	if (e->n_changed_tiers > 0 && has_edited_drives(s, idx, state->config_text))
		return 0;
	for (size_t i = 0; i < e->n_changed_tiers; i++) {
		const Handover__Tier    *tier = e->changed_tiers[i];
		struct stor_changed_tier from = {tier->number, tier->drives, tier->n_drives};
		int                      r    = stor_nvme_restore_tier(s->storage, idx, &from);

		if (r < 0)
			return fault_plain(f, r,
					   "the drives that were added to tier %u of engine %u "
					   "cannot be taken over",
					   tier->number, idx);
	}
	return 0;
}

int
srv_engines_save(const struct srv_engines *s, struct srv_engines_saved *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < har_harness_count(s->harness); i++) {
		const struct srv_restart *from    = &s->restarts[i];
		Handover__Restart        *restart = &ret->restarts[i];

		r = har_instance_save(har_harness_get(s->harness, i), &ret->instances[i]);
		handover__restart__init(restart);
		restart->was_ready    = from->was_ready;
		restart->early        = from->early;
		restart->restarted    = from->restarted;
		restart->last_ms      = from->last_ms;
		restart->pending      = loop_timer_active(from->timer);
		ret->list[i]          = &ret->instances[i].engine;
		ret->list[i]->restart = restart;
		ret->list[i]->cause   = (char *)s->causes[i].text;
		ret->list[i]->refused = s->refused[i];
		if (s->address_waits[i].is_waiting)
			restart->awaited_address = s->address_waits[i].wanted;
		ret->n++;
		if (r == 0)
			r = save_tiers(s, (unsigned)i, ret->list[i]);
	}
	return r;
}

void
srv_engines_saved_fini(struct srv_engines_saved *saved)
{
	for (size_t i = 0; i < saved->n; i++) {
		for (size_t k = 0; k < saved->list[i]->n_changed_tiers; k++)
			free(saved->list[i]->changed_tiers[k]);
		free(saved->list[i]->changed_tiers);
		har_saved_fini(&saved->instances[i]);
	}
}

/* An engine that could not start tries again if its settings have changed, as when an edit is undone. */
static int
restore_instance(struct srv_engines *s, unsigned idx, const Handover__State *state, struct fault *f)
{
	struct har_instance *instance = har_harness_get(s->harness, idx);
	Handover__Engine     e        = *state->engines[idx];
	int                  r = har_instance_restore_settings(instance, &e, state->config_text, f);

	if (r > 0 && !e.refused && !e.start_requested) {
		log_notice("engine %u starts again, because its settings have changed", idx);
		e.start_requested     = true;
		e.start_in_check_mode = e.check_mode;
	}
	return r < 0 ? r : har_instance_restore(instance, &e, f);
}

int
srv_engines_restore(struct srv_engines *s, const Handover__State *state, struct fault *f)
{
	if (state->n_engines != har_harness_count(s->harness))
		return fault_plain(f, -EINVAL,
				   "%zu engines were handed over, but %zu are configured",
				   state->n_engines, har_harness_count(s->harness));
	for (size_t i = 0; i < state->n_engines; i++) {
		const Handover__Engine *e  = state->engines[i];
		struct srv_restart     *to = &s->restarts[i];
		int                     r  = restore_instance(s, (unsigned)i, state, f);

		if (r == 0)
			r = restore_tiers(s, (unsigned)i, state, f);
		if (r < 0)
			return r;
		srv_cause_set(&s->causes[i], e->cause);
		s->refused[i] = e->refused;
		to->was_ready = e->restart->was_ready;
		to->early     = e->restart->early;
		to->restarted = e->restart->restarted;
		to->last_ms   = e->restart->last_ms;
		if (e->restart->pending)
			srv_restart_resume(to);
		s->address_waits[i].wanted     = (enum hw_address)e->restart->awaited_address;
		s->address_waits[i].is_waiting = e->restart->awaited_address != HW_ADDRESS_NONE;
	}
	if (!state->start_anew)
		har_harness_resume(s->harness);
	return 0;
}

void
srv_engines_announce(struct srv_engines *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		struct har_instance *engine     = har_harness_get(s->harness, i);
		bool                 is_joining = har_instance_state(engine) == HAR_STATE_JOINING;

		srv_keepalive_note(s, (unsigned)i, is_joining ? SRV_PACE_START : SRV_PACE_TAKEOVER);
		if (is_joining)
			srv_engines_join(s, engine);
		if (har_instance_state(engine) != HAR_STATE_READY)
			continue;
		log_info("DAOS I/O Engine instance %zu was taken over: rank=%u pid=%d", i,
			 har_instance_rank(engine), (int)har_instance_pid(engine));
		srv_drives_list(s, (unsigned)i);
		srv_subscribers_notify(&s->on_ready);
	}
	har_harness_repeat_starts(s->harness);
}
