#include "server/exporter/host_metrics.h"

#include "common/version.h"
#include "harness/harness.h"
#include "server/backup/backup.h"
#include "server/exporter/probes.h"
#include "server/host/crashes.h"
#include "server/host/host.h"

static void
print_engines(const struct har_harness *harness, struct tm_page *p)
{
	static const char *const states[] = {"awaitformat", "starting", "ready", "stopped"};

	tm_page_family(p, "daos_server_engines", "gauge", "Engines of this host by state.");
	for (size_t s = 0; s < ARRAY_SIZE(states); s++) {
		size_t n = 0;

		for (size_t i = 0; i < har_harness_count(harness); i++) {
			enum har_state state = har_instance_state(har_harness_get(harness, i));

			n += str_eq(state == HAR_STATE_STOPPING ? "stopped"
								: har_state_member_name(state),
				    states[s]);
		}
		tm_page_sample(p, TM_LABELS("state", states[s]), (double)n);
	}
}

static void
print_crashes(const struct srv_crashes *crashes, struct tm_page *p)
{
	uint64_t last_s = crashes->last_wall_ms / 1000;

	tm_page_counter(p, "daos_server_crashes_total",
			"Crashes and hangs that this server recovered from.", crashes->count);
	tm_page_gauge(p, "daos_server_last_crash_timestamp_seconds",
		      "When this server last crashed or hung; 0: never.", (double)last_s);
}

void
srv_host_metrics_print(const struct srv_export_deps *deps, const struct srv_export_status *status,
		       struct tm_page *p)
{
	tm_page_family(p, "daos_server_info", "gauge", "Identity of this server; always 1.");
	tm_page_sample(p,
		       TM_LABELS("system", deps->host->cfg->name, "address",
				 deps->host->net.control_addr, "version", DAOS_VERSION),
		       1);
	tm_page_gauge(p, "daos_server_ready", "1 if /readyz succeeds.", srv_probe_is_ready(status));
	print_engines(deps->harness, p);
	print_crashes(deps->crashes, p);
	if (status->is_replica) {
		uint64_t saved_s = srv_backup_saved_ms(deps->backup) / 1000;

		tm_page_gauge(p, "daos_mgmt_last_backup_timestamp_seconds",
			      "When this server process last saved a periodic backup; 0: never.",
			      (double)saved_s);
		tm_page_gauge(p, "daos_mgmt_backup_interval_seconds",
			      "Time between periodic backups; 0: they are off.",
			      (double)srv_backup_interval_s(deps->backup));
	}
}
