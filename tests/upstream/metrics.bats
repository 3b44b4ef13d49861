#!/usr/bin/env bats
# This server's metrics page with upstream's engine, read by upstream's dmg and by ours.
DMG=$UPSTREAM_BIN/dmg
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"
load ../e2e/telemetry

# shows DMG METRIC FILTER: the jq filter is true for a sample of that metric.
shows() {
	"$1" -o "$H/conf/control.yml" -j telemetry metrics query -l "$NET.1" -p "$TELEMETRY_PORT" -m "$2" |
		jq -e "any(.response.metric_sets[0].metrics[]?; $3)" >/dev/null
}

@test "both dmg programs read engine, pool and control plane metrics" {
	new_site 1 upstream
	TELEMETRY_PORT=$(free_port)
	on 1 config_line "telemetry_port: $TELEMETRY_PORT"
	start_site ours
	META_SIZE=512M create_pool tank
	wait_until 20 answers /readyz 200?ok "$NET.1"
	for program in "$DMG" "$BIN/dmg"; do
		"$program" -o "$H/conf/control.yml" telemetry metrics query -l "$NET.1" -p "$TELEMETRY_PORT" >"$H/page"
		grep -q daos_rpc_duration_seconds "$H/page"
		shows "$program" engine_started_at '.labels.rank == "0" and .value > 0'
		shows "$program" daos_system_ranks '.labels.state == "joined" and .value == 1'
		shows "$program" daos_mgmt_commit_duration_seconds '.sample_count > 0'
		wait_until 60 shows "$program" daos_pool_free_bytes '.labels.label == "tank" and .value > 0'
	done
	wait_until 60 metric_is daos_health_status 0 "$NET.1"
	stop_site
}
