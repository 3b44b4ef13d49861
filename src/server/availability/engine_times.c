/* While an engine here runs with older settings, those of other hosts may have the new ones already. */
#include "server/availability/engine_times.h"

#include "harness/harness.h"
#include "harness/settings.h"
#include "server/host/host.h"

struct avail_times
srv_engine_times(const struct srv_availability_deps *deps)
{
	struct avail_times times = avail_times_of(deps->host->cfg);

	for (size_t i = 0; i < har_harness_count(deps->harness); i++) {
		const struct cfg_server *launched =
		    har_instance_launch_config(har_harness_get(deps->harness, i));

		if (launched != deps->host->cfg)
			times = avail_times_for_both(times, avail_times_of(launched));
	}
	return times;
}
