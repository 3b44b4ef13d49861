#!/usr/bin/env bats
# dmg console. Each case prepares a system and runs one scenario of tests/console against it.
load lib
load views

setup() {
	H=
	[ -d "$TOP/tests/console/node_modules" ] || skip "npm ci has not run in tests/console"
}
teardown() {
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

need_chromium() { command -v "${CHROMIUM:-chromium}" >/dev/null || skip "chromium is not installed"; }
scenario() { DMG=$DMG SCRATCH=$H node "$TOP/tests/console/$1.js" 3>&-; }

add_device() {
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 2\n' "$H/device" >>"$H/conf/server.yml"
	config_set /disable_hugepages/d
}

@test "the command and its HTTP interface" {
	new_host
	scenario http
}

@test "an unformatted system in Chromium" {
	need_chromium
	new_host
	start_server
	wait_until 20 await_format
	scenario unformatted
}

@test "a change of certificates in Chromium" {
	need_chromium
	new_host
	start_server --auto-format
	await_ranks 1
	cp -a "$H/certs" "$H/next"
	"$BIN/daos_server" cert create "$H/own" --key ec:P-256
	sed -i "s|$H/certs|$H/own|" "$H/conf/control.yml"
	scenario certificates
}

@test "three hosts in Chromium" {
	local i
	need_chromium
	new_hosts 3
	for i in 1 2 3; do
		on "$i" add_device
		on "$i" config_set "s|^fault_path: .*|fault_path: /rack$((i / 3))/node$i|"
	done
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 3
	wait_until 20 replicas_added 2
	SERVER_PIDS=${HOSTS[*]} scenario three-hosts
}

@test "all views agree in a hold, with a dead host and after its return" {
	local i rank
	need_chromium
	TELEMETRY_PORT=$(free_port)
	new_hosts 3
	for i in 1 2 3; do
		on "$i" config_line "telemetry_port: $TELEMETRY_PORT"
	done
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 3
	wait_until 20 replicas_added 2
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	dmg pool create --scm-size 32M -P svc_rf:1 vat
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr | startswith(\"$NET.3:\")).rank")
	IS_IDLE=1 views_show ready Ready joined=3

	dmg system maintenance enter "$NET.3" --allow-unavailable
	on 3 stop_server
	views_show held Held 'joined=2 maintenance=1'
	[ "$(status_line Health)" = 'WARN, 1 problem' ]
	[ "$(pool_checks)" = POOL_HELD ]
	[[ $(dmg pool list --no-query 2>&1) == *'NOTICE: '*'tank (Held)'*'tank Ready'* ]]
	on 3 start_server
	dmg system maintenance exit "$NET.3"

	dmg system set-prop self_heal:none # the dead rank stays joined
	on 3 stop_server KILL
	views_show dead Degraded 'joined=2 unresponsive=1'

	dmg pool exclude tank --ranks "$rank"
	dmg pool exclude vat --ranks "$rank"
	scenario similar-pools
	on 3 start_server
	wait_until 60 advises_only "dmg system reintegrate --ranks $rank"
	wait_until 60 commands_show TargetsExcluded joined=3
	dmg system reintegrate --ranks "$rank"
	wait_until 60 commands_show Ready joined=3
}

all_hosts_answer() {
	dmg_json system health --refresh | jq -e '.response | .status != null and all(.problems[]?; .id | test("UNREACHABLE|UNRESPONSIVE") | not)'
}

@test "2,048 simulated ranks in Chromium" {
	need_chromium
	new_host
	# No TLS and no real engine: they would only spend time on hosts that are not real.
	sed -i 's/^transport_config:/&\n  allow_insecure: true/' "$H"/conf/{server,control}.yml
	config_set 's/^  log_mask: INFO/&\n  env_vars: ["FAKE_ENGINE=listen;notify;pools"]/; s/mask: DEBUG/mask: INFO/'
	config_line "engine_path: $LIB/fake_engine"
	config_line "fault_path: /service/leader"
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	HOST_PORT=$(free_port)
	local storm=("$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --state "$H/storm" --host-port "$HOST_PORT" --engines 2)
	"${storm[@]}" --hosts 1024 --fault-domain /rack --domains 16 --window 64 join
	"${storm[@]}" hosts >"$H/hosts.out" 3>&- &
	# shellcheck disable=SC2034 # end_host kills them
	EXTRA_PIDS=$!
	wait_until 60 grep -q '^hosts_listening 1024 ' "$H/hosts.out"
	# The hosts did not listen while they joined, and the server may have noticed that.
	wait_until 120 all_hosts_answer
	HOST_PORT=$HOST_PORT scenario large-system
}
