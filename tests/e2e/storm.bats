#!/usr/bin/env bats
# Many hosts that join one server at once, played by storm, which checks each answer.
load lib
load pools

setup() { H=; SERVER_PID=; EXTRA_PIDS=; HOST_PORT=; }
teardown() { end_host; }

STORM=$BUILD_DIR/tests/bench/storm

# storm_args MODE [OPTION…]: fills ARGS for a run as the mode's component, against the server of this test.
storm_args() {
	local mode=$1 cn=server
	shift
	[ "$mode" != query ] || cn=admin
	HOST_PORT=${HOST_PORT:-$(free_port)} # the server itself has PORT on all addresses
	ARGS=(--server "127.0.0.1:$PORT" --state "$H/storm" --host-port "$HOST_PORT" --ca "$H/certs/daosCA.crt"
		--cert "$H/certs/$cn.crt" --key "$H/certs/$cn.key" "$@" "$mode")
}
storm() {
	storm_args "$@"
	run "$STORM" "${ARGS[@]}"
}
figure() { awk -v name="$1" '$1 == name { print $2 }' <<<"$output"; }

@test "hosts join at once, join again, and all are members" {
	new_system
	storm join --hosts 16 --engines 2
	[ "$status" = 0 ]
	[ "$(figure join_answers)" = 32 ]
	storm query --calls 20 --clients 2
	[ "$status" = 0 ]
	[ "$(figure query_members)" = 33 ]
	storm rejoin --engines 2
	[ "$status" = 0 ]
	[ "$(figure rejoin_answers)" = 32 ]
	[ "$(figure refused)" = 0 ]
	for kind in kept resumed; do
		storm rejoin --engines 2 --connections $kind
		[ "$status" = 0 ]
		[ "$(figure rejoin_answers)" = 32 ]
	done
	storm query --calls 1
	[ "$status" = 0 ]
	# the members survive the server, with their ranks and incarnations
	stop_server
	start_server
	wait_until 20 all_joined 33
	storm query --calls 1
	[ "$status" = 0 ]
	[ "$(figure wrong_answers)" = 0 ]
}

@test "an answer that disagrees with what was told before is reported" {
	new_system
	storm join --hosts 4 --engines 2
	[ "$status" = 0 ]
	awk 'NR == 2 { $2 = 77 } { print }' "$H/storm" >"$H/other" && mv "$H/other" "$H/storm"
	storm query --calls 1
	[ "$status" = 1 ]
	[[ $output == *"has rank 77, the answer says"* ]]
}

@test "a system stop and start reach the stand-ins of many hosts" {
	new_system
	storm join --hosts 16 --engines 2
	[ "$status" = 0 ]
	storm_args hosts --engines 2
	"$STORM" "${ARGS[@]}" >"$H/hosts.out" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 grep -q '^hosts_listening 16 ' "$H/hosts.out"
	run dmg system stop --ranks=1-32
	[ "$status" = 0 ]
	run dmg_json system query --ranks=1-32
	[ "$(jq '[.response.members[] | select(.state == "stopped")] | length' <<<"$output")" = 32 ]
	storm query --calls 1
	[ "$status" = 1 ] # nobody told storm
	storm query --calls 1 --any-state
	[ "$status" = 0 ]
	run dmg system start --ranks=1-32
	[ "$status" = 0 ]
}

@test "an engine whose group is mostly dead keeps its size" {
	! nm -D "$BIN/daos_engine" | grep -q '__[at]san_init' || skip "a sanitizer keeps what is freed"
	new_system
	storm join --hosts 512 --engines 8 --try-ms 100000 # nobody is there for them
	[ "$status" = 0 ]
	dead() { [ "$(grep -c 'SWIM marked rank as dead' "$H/log/server.out")" -ge 12 ]; }
	wait_until 120 dead
	peak=$(awk '$1 == "VmHWM:" { print $2 }' "/proc/$(engine_pids)/status")
	[ "$peak" -lt 200000 ]
}

@test "a pool on more ranks than one range may name, and a drain of too many of them" {
	new_host
	script_engine
	start_server --auto-format
	await_ranks 1
	storm join --hosts 65 --engines 256 --try-ms 100000
	[ "$status" = 0 ]
	dmg pool create --scm-size=32MB tank
	dmg pool create --scm-size=32MB vat
	answer PoolQuery '{"enabled_ranks": "0-9999,10000-16640"}'
	run dmg system drain --ranks 0-9999,10000-16640
	[[ $status = 1 && $output == *'more than 32768 pairs'* ]]
}
