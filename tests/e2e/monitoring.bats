#!/usr/bin/env bats
# The shipped alert rules and dashboard, with a real Prometheus that scrapes three servers.
load lib
load telemetry

SHIPPED=$TOP/packaging/monitoring
PATH=$PATH:$TOP/build-tools/bin # see unpack_prometheus in scripts/lib.sh

setup() {
	command -v prometheus promtool | grep -c . | grep -qx 2 || skip "prometheus and promtool; scripts/test --all unpacks them"
}

teardown() {
	if [ -n "${PROMETHEUS_PID:-}" ]; then
		kill -KILL "$PROMETHEUS_PID"
		wait "$PROMETHEUS_PID" 2>/dev/null || true
		tail -n 5 "$H/prometheus.log"
	fi
	[ -z "${ENGINE_PAGE_PID:-}" ] || kill -KILL "$ENGINE_PAGE_PID"
	kill -CONT "${HOSTS[@]}" 2>/dev/null || true
	end_hosts
}

start_prometheus() {
	local address engine_port
	engine_port=$(free_port)
	"$TOP/tests/monitoring/check.py" serve "$engine_port" "$TOP/tests/monitoring/engine.prom" 2>/dev/null 3>&- &
	ENGINE_PAGE_PID=$!
	address=127.0.0.1:$(free_port)
	PROMETHEUS=http://$address
	cat >"$H/prometheus.yml" <<-YML
		global: {scrape_interval: 1s, evaluation_interval: 1s}
		rule_files: ['$SHIPPED/daos-alerts.yml']
		scrape_configs:
		- job_name: daos
		  static_configs:
		  - targets: ['$NET.1:$TELEMETRY_PORT', '$NET.2:$TELEMETRY_PORT', '$NET.3:$TELEMETRY_PORT', '127.0.0.1:$engine_port']
	YML
	prometheus --config.file "$H/prometheus.yml" --storage.tsdb.path "$H/tsdb" --web.listen-address "$address" \
		>"$H/prometheus.log" 2>&1 3>&- &
	PROMETHEUS_PID=$!
}

check() { "$TOP/tests/monitoring/check.py" "$1" "$PROMETHEUS" "${@:2}"; }

panel_query() { jq -r --arg title "$1" '.panels[] | select(.title == $title) | .targets[0].expr' "$SHIPPED/daos-dashboard.json" | sed 's/[$]job/daos/g'; }

@test "the panel of the leader has a name to show, also without a leader" {
	cat >"$BATS_TEST_TMPDIR/test.yml" <<-YML
		tests:
		- interval: 1m
		  input_series:
		  - {series: 'daos_mgmt_is_leader{job="daos", instance="a"}', values: 1 0 stale}
		  promql_expr_test:
		  - {expr: &leader '$(panel_query Leader)', eval_time: 0m, exp_samples: [{labels: 'daos_mgmt_is_leader{job="daos", instance="a"}', value: 1}]}
		  - {expr: *leader, eval_time: 1m, exp_samples: [{labels: '{instance="No leader"}', value: 0}]}
		  - {expr: *leader, eval_time: 2m, exp_samples: [{labels: '{instance="No leader"}', value: 0}]}
	YML
	promtool test rules "$BATS_TEST_TMPDIR/test.yml"
}

@test "the rules are valid, and each alert fires on its cause" {
	promtool check rules "$SHIPPED/daos-alerts.yml"
	promtool test rules "$TOP/tests/monitoring/alerts_test.yml"
	while read -r alert; do
		echo "$alert needs a case and a row in the manual"
		grep -qw "$alert" "$TOP/tests/monitoring/alerts_test.yml"
		grep -qw "$alert" "$TOP/docs/reference/metrics.md"
	done < <(sed -n 's/^ *- alert: //p' "$SHIPPED/daos-alerts.yml")

	echo "each alert links a section of the manual"
	[ "$(grep -cE '^ +(runbook_url:|annotations: \*)' "$SHIPPED/daos-alerts.yml")" = "$(grep -c -- '- alert:' "$SHIPPED/daos-alerts.yml")" ]
	cp "$TOP"/docs/*.md "$BATS_TEST_TMPDIR"
	grep -oE '[a-z-]+\.md#[a-z-]+' "$SHIPPED/daos-alerts.yml" | sed 's/.*/[link](&)/' >>"$BATS_TEST_TMPDIR/monitoring.md"
	run "$TOP/tests/lint/links" "$BATS_TEST_TMPDIR"
	[[ $output == 1..2* && $output != *'has no heading'* && ! $output =~ :\ [a-z-]+\.md\ is\ not ]]
}

@test "Prometheus follows a system from its format to a killed rank, lost quorum and no server" {
	new_hosts 3
	TELEMETRY_PORT=$(free_port)
	each_host config_line "telemetry_port: $TELEMETRY_PORT"
	start_prometheus
	each_host start_server
	check query 'sum(daos_server_engines{state="awaitformat"}) == 3' 'ALERTS{alertname="DaosNoLeader"}'

	dmg storage format
	await_ranks 3
	wait_until 20 replicas_added 2
	check query 'sum(daos_server_ready) == 3' 'sum(daos_mgmt_is_leader) == 1' 'daos_mgmt_voters_active == 3' \
		'sum(daos_system_ranks{state="joined"}) == 3' 'absent(ALERTS{alertname=~"DaosNoLeader|DaosRankFailed"})'
	dmg pool create --scm-size 64MiB tank
	check query 'daos_system_pools{state="Ready"} == 1' \
		'daos_rpc_requests_total{service="mgmt.MgmtSvc", method="PoolCreate", result="OK"} > 0' \
		'daos_pool_free_bytes{label="tank", tier="scm"} <= daos_pool_size_bytes > 0' \
		'daos_pool_targets{label="tank"} == 3' 'daos_health_status == 0' daos:pool_used_ratio:max
	for i in 1 2 3; do
		http_get /metrics "$NET.$i" | grep -E '^(# [A-Z]+ )?daos_' | promtool check metrics
	done

	echo "a maintenance"
	dmg system maintenance enter "$NET.3" --allow-unavailable
	on 3 stop_server
	# DaosBackupOld is pending until the first backup.
	check query 'daos_health_problem_subjects{check="REPLICA_DOWN", cause="HOST_MAINTENANCE"}' \
		'count(ALERTS{alertname!="DaosBackupOld"}) == 1 and on () ALERTS{check="HOST_MAINTENANCE"}
			and on () daos_health_problems{check="REPLICA_DOWN"} > 0 and on () daos:server:up == 0'
	check query 'daos:pool_used_ratio:max{label="tank"}'
	on 3 start_server
	dmg system maintenance exit "$NET.3"

	echo "a killed rank"
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.3:$PORT\") | .rank")
	kill -KILL "$(on 3 engine_pids)"
	check query "ALERTS{alertname=\"DaosRankFailed\", alertstate=\"firing\", rank=\"$rank\", address=\"$NET.3:$PORT\"}" \
		'ALERTS{alertname="DaosHealthWarning", check="RANK_NOT_JOINED"}' 'daos_health_status > 0'
	check dashboard "$SHIPPED/daos-dashboard.json"
	dmg system mute RANK_NOT_JOINED --ranks "$rank" --for 1h
	check query 'absent(ALERTS{alertname="DaosRankFailed"})'
	check names "$TOP"/docs/{reference/metrics,monitoring}.md "$SHIPPED"/*
	sed -n '/^scrape_configs:/,/"$/p' "$TOP/docs/monitoring.md" >"$H/job.yml"
	promtool check config "$H/job.yml"
	check kept "$H/job.yml" "$SHIPPED"/*

	echo "one hung follower, then two"
	wait_until 30 has_leader
	leader=$(leader_host)
	kill -STOP "${HOSTS[leader % 3 + 1]}"
	check query "daos_mgmt_replica_active{replica=\"$NET.$((leader % 3 + 1)):$PORT\"} == 0" 'ALERTS{alertname="DaosQuorumAtRisk"}'
	kill -STOP "${HOSTS[(leader + 1) % 3 + 1]}"
	wait_until 30 answers /readyz/leader '503*' "$NET.$leader"
	answers /healthz 200?ok "$NET.$leader"
	run http_get /metrics "$NET.$leader"
	[[ $output == *$'\ndaos_mgmt_is_leader 0\n'* ]]
	run grep -E '^daos_(system|pool|health|mgmt_replica|mgmt_voters_active)' <<<"$output"
	[ "$status" = 1 ]
	check query 'ALERTS{alertname="DaosNoLeader"}' 'absent(daos_system_ranks)'

	echo "no server"
	each_host stop_server KILL
	check query 'count(ALERTS{alertname="DaosServerDown"}) == 3 and on () ALERTS{alertname="DaosNoLeader"}'
}
