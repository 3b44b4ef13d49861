#!/usr/bin/env bats
# The alert and the panel for a slow rank, with Prometheus and the manual's filter. Only the rules' times are shortened.
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

SHIPPED=$TOP/packaging/monitoring
PATH=$PATH:$TOP/build-tools/bin # see unpack_prometheus in scripts/lib.sh
FIRING='ALERTS{alertname="DaosRankSlow", alertstate="firing"}'

teardown() {
	local pid
	for pid in ${PROMETHEUS_PID:-} "${EXTRA_LOADS[@]}"; do
		kill -KILL "$pid" || true
	done
	end_site
}

daos() { timeout 120 "$UPSTREAM_BIN/daos" "$@"; }

add_delay() { config_set "s|LD_PRELOAD=\([^']*\)',|LD_PRELOAD=\1:$BATS_TEST_TMPDIR/slow_drives.so', SLOW_DRIVES=$H/slow,|"; }

start_prometheus() {
	local address
	address=127.0.0.1:$(free_port)
	PROMETHEUS=http://$address
	sed 's/\[5m\]/[20s]/g; s/for: 10m/for: 20s/' "$SHIPPED/daos-alerts.yml" >"$H/daos-alerts.yml"
	sed -n '/^rule_files:/,/"$/p' "$TOP/docs/monitoring.md" |
		sed "s/host\([1-3]\):9191/$NET.\1:9191/g; s/15s/4s/; 1i global: {evaluation_interval: 2s}" >"$H/prometheus.yml"
	prometheus --config.file "$H/prometheus.yml" --storage.tsdb.path "$H/tsdb" --web.listen-address "$address" \
		>"$H/prometheus.log" 2>&1 3>&- &
	PROMETHEUS_PID=$!
}

await() { "$TOP/tests/monitoring/check.py" query "$PROMETHEUS" "$@"; }
# lasts CONDITION: until it has been true for 40 s, which covers the window of a rate and the alert's delay.
lasts() { await "count_over_time(($1)[40s:2s]) >= 20"; }
# values QUERY: a line with the rank and the value of each series.
values() { promtool query instant -o json "$PROMETHEUS" "$1" | jq -r '.[] | "\(.metric.rank) \(.value[1])"'; }
panel() { jq -r '.panels[] | select(.title | test("median rank")) | .targets[0].expr' "$SHIPPED/daos-dashboard.json" | sed 's/[$]job/daos/'; }
requests() { echo "daos:rank_load:rate5m{unit=\"requests\"${1:+, $1}}"; }

report() {
	echo "# $1: factors $(values "$(panel)" | sort | xargs printf '%s=%.1f '); requests a second $(values "$(requests)" | sort | xargs printf '%s=%.0f ')" >&3
}

@test "the alert and the panel name the rank with slow drives, but no busy or idle one" {
	command -v prometheus promtool | grep -c . | grep -qx 2 || skip "prometheus and promtool; scripts/test --all unpacks them"
	"${CC:-cc}" -shared -fPIC -o "$BATS_TEST_TMPDIR/slow_drives.so" "$BATS_TEST_DIRNAME/slow_drives.c" -ldl
	TARGETS=1 LAYOUT=wal,meta,data:ssd0 new_site 3 upstream
	each_host config_line 'telemetry_port: 9191'
	each_host add_delay
	start_site ours
	create_pool --properties rd_fac:1 tank
	create_pool --properties rd_fac:0 --ranks 0 hot
	AGENT=$BIN/daos_agent start_agent
	daos container create tank box --properties rd_fac:1
	start_prometheus
	start_load tank box

	echo "even load"
	lasts "count($(panel)) == 3"
	report even

	echo "uneven load"
	for box in box{1..3}; do
		daos container create hot "$box"
		"$BUILD_DIR/tests/bench/libdaos_load" "${LIBDAOS:-$UPSTREAM_BIN/../lib64/libdaos.so.2}" hot "$box" >/dev/null 3>&- &
		EXTRA_LOADS+=($!)
	done
	lasts "count($(panel)) == 3 and on () $(requests 'rank="0"') > 3 * scalar(max($(requests 'rank!="0"')))"
	report uneven
	[ -z "$(values "max_over_time(${FIRING}[1h])")" ]
	kill "${EXTRA_LOADS[@]}"
	wait "${EXTRA_LOADS[@]}"
	EXTRA_LOADS=()

	echo "slow drives"
	await "$(requests 'rank="0"') < 2 * scalar(max($(requests 'rank!="0"')))"
	rank=$(values "bottomk(1, $(requests))" | cut -d ' ' -f 1) # the few objects are not spread evenly
	address=$(dmg_json system query | jq -r ".response.members[] | select(.rank == $rank) | .addr")
	host=${address%:*}
	touch "$H/${host##*.}/slow"
	await "$FIRING and on (rank) daos:rank:slow{rank=\"$rank\", instance=\"$host:9191\"}"
	report "rank $rank slowed"
	[ "$(values "$(panel) > 4" | cut -d ' ' -f 1)" = "$rank" ]

	echo "no load, while the drives stay slow"
	stop_load
	await "absent(ALERTS{alertname=\"DaosRankSlow\"}) and on () absent($(panel)) and on () count(engine_io_latency_tgt_update_sum > 0) >= 3"
	[ "$(values "count by (rank) (max_over_time(${FIRING}[1h]))")" = "$rank 1" ]
	stop_site
}
