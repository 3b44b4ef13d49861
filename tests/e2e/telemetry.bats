#!/usr/bin/env bats
# The Prometheus exporter of a running server.
load lib
load telemetry

setup() { H=; SERVER_PID=; }
teardown() { end_host; }

# fetch PATH: body of GET, as any HTTP client sees it.
fetch() {
	python3 -c 'import sys, urllib.request
with urllib.request.urlopen(sys.argv[1], timeout=10) as r: sys.stdout.write(r.read().decode())' \
		"http://127.0.0.1:$TELEMETRY_PORT$1"
}
# Another system on this machine may take the place of an engine's shared memory, so shows_rank is waited for.
shows_rank() { fetch /metrics | grep -q "^engine_[a-z_]*{.*rank=\"$1\"" 2>/dev/null; }
lacks_rank() { ! shows_rank "$1"; }
logged() { grep -q "$1" "$H/log/server.log"; }

# telemetry_host [ENGINES]
telemetry_host() {
	new_host "${1:-1}"
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	start_server --auto-format
	wait_until 20 all_joined "${1:-1}"
}

@test "metrics of each engine are shown with its rank" {
	telemetry_host 2
	wait_until 20 logged 'telemetry is exported at'
	! logged 'not served' || return 1
	wait_until 10 shows_rank 0
	wait_until 10 shows_rank 1
	run fetch /metrics
	[ "$status" = 0 ]
	[[ $output == *"process_resident_memory_bytes "* ]]
	[[ $output == *"# TYPE engine_"* ]]
	run fetch /
	[[ $output == *'href="/metrics"'* ]]
}

@test "a stopped engine is not shown until it is back" {
	telemetry_host 2
	wait_until 10 shows_rank 1
	dmg system stop --ranks 1
	lacks_rank 1
	dmg system start --ranks 1
	wait_until 20 shows_rank 1
}

@test "a telemetry port that is taken does not stop the server" {
	new_host
	config_line "telemetry_port: $PORT"
	start_server --auto-format
	wait_until 20 all_joined 1
	wait_until 10 logged 'telemetry is not exported: .*in use'
	dmg system query
}

@test "telemetry_upstream_only leaves the metrics of the engines and the process" {
	new_host
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	config_line 'telemetry_upstream_only: true'
	start_server --auto-format
	wait_until 20 logged 'telemetry is exported at'
	wait_until 10 shows_rank 0
	[ "$(fetch /metrics | sed 's/^# [A-Z]* //; s/_.*//' | sort -u | xargs)" = 'engine process' ]
	answers /healthz '200*'
}

@test "a server without telemetry_port does not load the HTTP library" {
	new_system
	run grep -E "microhttpd|gnutls" "/proc/$SERVER_PID/maps"
	[ "$status" = 1 ]
}

@test "probes and control plane metrics are served before the format, and while an engine hangs" {
	new_host
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	start_server
	wait_until 20 await_format
	answers /healthz 200?ok
	answers /readyz '503*-?database failed*-?leader failed*-?engines failed*'
	metric_is 'daos_server_engines{state="awaitformat"}' 1
	metric_is daos_mgmt_is_leader 0
	metric_is 'daos_system_ranks{state="joined"}' ''

	dmg storage format
	wait_until 30 answers /readyz 200?ok
	metric_is 'daos_system_ranks{state="joined"}' 1
	commits=$(metric daos_mgmt_commit_duration_seconds_count)
	dmg system set-attr a:b
	[ "$(metric daos_mgmt_commit_duration_seconds_count)" -gt "$commits" ]
	run dmg pool query nothing
	metric_is 'daos_rpc_requests_total{service="mgmt.MgmtSvc",method="PoolQuery",result="PoolNotFound"}' 1
	metric_is 'daos_rpc_duration_seconds_count{service="mgmt.MgmtSvc",method="SystemSetAttr",result="OK"}' 1
	dmg_json telemetry metrics query -l 127.0.0.1 -p "$TELEMETRY_PORT" -m daos_mgmt_commit_duration_seconds |
		jq -e '.response.metric_sets[0].metrics[0].sample_count > 0'

	EXTRA_PIDS=$(engine_pids)
	kill -STOP "$EXTRA_PIDS"
	metric_is daos_mgmt_is_leader 1
	kill -KILL "$EXTRA_PIDS"
	EXTRA_PIDS=
	wait_until 20 metric_is "daos_system_rank_not_joined{rank=\"0\",address=\"127.0.0.1:$PORT\",state=\"errored\"}" 1
	answers /readyz '503*-?engines failed*'
	answers '/readyz?exclude=engines' 200?ok
}

expiry_is() { metric_is "daos_certificate_expiry_timestamp_seconds{certificate=\"$1\"}" "$2"; }
not_after() { date +%s -d "$(openssl x509 -noout -enddate -in "$H/certs/$1" | cut -d = -f 2)"; }

@test "certificate expiry is that of the loaded files, and follows a reload" {
	daos_server cert create --key ec:P-256 --days 5 "$BATS_TEST_TMPDIR/ca"
	new_host
	cp -rfp "$BATS_TEST_TMPDIR/ca/." "$H/certs"
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	start_server
	old=$(not_after server.crt)
	expiry_is server "$old"

	daos_server cert renew --days 90 "$H/certs"
	[ "$(not_after server.crt)" -gt "$old" ]
	expiry_is server "$old"
	kill -HUP "$SERVER_PID"
	wait_until 20 expiry_is server "$(not_after server.crt)"
	wait_until 20 expiry_is ca "$(not_after daosCA.crt)"
	wait_until 20 expiry_is client "$(not_after clients/agent.crt)"
}
