/* Connects the option to the wait of the control library, and that to the progress line. */
#include "pool_wait.h"

#include "interrupt.h"
#include "pool.h"
#include "wait.h"

uint32_t
dmg_version_before(struct cli_call *call, const struct dmg_wait *wait, const char *pool)
{
	return wait->is_wanted ? ctl_pool_map_version(dmg_control(call), pool) : 0;
}

int
dmg_await_rebuild(struct cli_call *call, const struct dmg_wait *wait, struct ctl_rebuild_wait req,
		  struct cli_error *e)
{
	struct daosctl_error error;
	int                  r;

	if (!wait->is_wanted)
		return 0;
	dmg_say_at_interrupt(
	    "only the wait has ended, and the pools go on moving their data; " MARK_FIX
	    "to follow that: " CMD("dmg pool list") ". " MARK_FIX
						    "To stop it for a pool, see " CMD_NAME(
							"dmg pool rebuild stop"));
	req.timeout_ms  = wait->timeout_ms;
	req.on_progress = dmg_show_activity;
	r               = ctl_rebuild_wait(dmg_control(call), &req, &error);
	dmg_show_activity("");
	return r == 0 ? 0 : dmg_error(e, r, &error);
}

int
dmg_conclude_pool_ranks(const struct cli_call *call, const struct daosctl_pool_results *results,
			int waited, struct cli_error *e)
{
	bool has_failures = false;
	int  r            = 0;

	for (size_t i = 0; i < results->n; i++)
		has_failures |= results->v[i].errored;
	if (!call->json && (waited == 0 || has_failures))
		r = dmg_print_pool_ranks(call, results, e);
	return r ?: waited ?: dmg_pool_ranks_error(call, e, results);
}
