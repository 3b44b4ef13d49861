#!/usr/bin/env bats
# One host: start, format, join, query, stop, start, restart, kill -9.
load lib

setup() { H=; SERVER_PID=; }
teardown() { end_host; }

@test "a fresh host starts, formats and joins rank 0" {
	new_host
	start_server
	wait_until 20 await_format
	run dmg storage format
	[ "$status" = 0 ]
	[[ $output == *"Format Summary:"* ]]
	wait_until 20 all_joined 1
	run dmg_json system query
	[ "$status" = 0 ]
	[ "$(jq -r '.response.members[0].rank' <<<"$output")" = 0 ]
	[ "$(jq -r '.response.members[0].state' <<<"$output")" = joined ]
	[ "$(jq -r '.status' <<<"$output")" = 0 ]
	[ "$(jq -r '.error' <<<"$output")" = null ]
	# the versions that upstream's engine is told of a new system
	wait_until 20 grep -q 'own rank is 0, group version at least 1$' "$H/log/engine0.log"
	wait_until 20 grep -q 'group version is 2, 1 ranks' "$H/log/engine0.log"
}

@test "format --wait returns when the engines have joined, and so does system start --wait" {
	new_host 2
	start_server
	wait_until 20 await_format
	run dmg storage format --wait
	[ "$status" = 0 ]
	[[ $output == *"Format Summary:"* ]]
	[ "$(joined_count)" = 2 ]
	dmg system stop
	run dmg system start --wait
	[ "$status" = 0 ]
	[ "$(joined_count)" = 2 ]
}

@test "a running host has upstream's file modes, names its leader and hosts without a rank, and refuses a format" {
	new_system
	[ "$(stat -c %a "$H/scm0/superblock")" = 660 ]
	[ "$(stat -c %a "$H/scm0/control_raft")" = 770 ]
	[ "$(stat -c %a "$H/run/daos_server.sock")" = 600 ]
	[ "$(stat -c %a "$H/run/.daos_server.active.yml")" = 644 ]

	run dmg system leader-query
	[ "$status" = 0 ]
	[ "${lines[0]}" = "Current Leader: 127.0.0.1:$PORT" ]

	run dmg_json system query --rank-hosts "127.0.0.1:$PORT,nowhere,127.0.0.[7-9],other:5"
	[ "$status" = 1 ]
	[[ $output == *'"error": "non-existent hosts 127.0.0.[7-9],nowhere,other:5"'* ]]
	[[ $output == *'"rank": 0'* ]]
	run dmg system stop --rank-hosts nowhere
	[ "$status" = 1 ]
	[[ $output == *"non-existent hosts nowhere"* ]]
	[ "$(rank_state 0)" = joined ]

	run dmg_json storage format
	[ "$status" = 1 ]
	[[ $output == *"client: code = 509"* ]]
	run dmg_json storage format --force
	[ "$status" = 1 ]
	[[ $output == *"client: code = 509"* ]]
}

@test "an unformatted system says so at once" {
	new_host
	start_server
	run dmg system query
	[ "$status" = 1 ]
	[[ $output == *"system is uninitialized (storage format required?)"* ]]
	run dmg_json system query
	[ "$(jq -r .status <<<"${lines[*]//ERROR*/}")" = -1025 ] || [[ $output == *'"status": -1025'* ]]
	run dmg system leader-query
	[ "$status" = 0 ]
	[[ $output == *"Replica Set: 127.0.0.1:$PORT"* ]]
}

@test "a server that is killed takes its engine along, and brings the same rank back without a format" {
	new_system
	before=$(dmg_json system query | jq -r '.response.members[0].uuid')
	engine=$(engine_pids)
	is_running "$engine"
	kill -KILL "$SERVER_PID"
	wait_until 10 has_ended "$engine"
	wait_until 10 server_exited
	SERVER_PID=
	start_server
	wait_until 20 all_joined 1
	[ "$(dmg_json system query | jq -r '.response.members[0].uuid')" = "$before" ]
	[ "$(dmg_json system query | jq -r '.response.members[0].rank')" = 0 ]
	[ "$(dmg_json system query | jq -r '.response.members | length')" = 1 ]
}

@test "SIGTERM ends the server with status 0 and says so" {
	new_system
	stop_server TERM
	[ ! -e "$H/run/.daos_server.lock" ]
	[ "$SERVER_STATUS" = 0 ]
	grep -q 'shutting down' "$H/log/server.out"
	[ ! -e "$H/run/daos_server.sock" ]
}

@test "without a system log there is one notice, and the server starts" {
	[ ! -e /dev/log ] || skip "this machine has a system log"
	new_host
	start_server
	[ "$(grep -c '^NOTICE: no system log' "$H/log/server.out")" = 1 ]
	[ "$(grep -c '^ERROR' "$H/log/server.out")" = 0 ]
}

@test "a start removes the sockets that a killed server left" {
	new_host
	touch "$H/run/daos_engine_99.sock"
	start_server
	[ ! -e "$H/run/daos_engine_99.sock" ]
}

@test "system stop and start, also with --full" {
	new_system
	run dmg system stop
	[ "$status" = 0 ]
	[[ ${lines[2]} =~ ^0\ +stop\ +OK ]]
	[ "$(rank_state 0)" = stopped ]
	[ -z "$(engine_pids)" ]
	run dmg system start
	[ "$status" = 0 ]
	[[ ${lines[2]} =~ ^0\ +start\ +OK ]]
	wait_until 20 all_joined 1
	wait_until 20 engines_ready 2

	run dmg system stop --full
	[ "$status" = 0 ]
	[ "$(rank_state 0)" = stopped ]
	dmg system start
	wait_until 20 all_joined 1
}

@test "eight engines on one host get eight ranks" {
	new_system 8
	[ "$(dmg_json system query | jq -c '[.response.members[].rank]')" = '[0,1,2,3,4,5,6,7]' ]
	[ "$(dmg_json system query | jq -r '[.response.members[].uuid] | unique | length')" = 8 ]
	run dmg system stop --ranks 3,5
	[ "$status" = 0 ]
	[ "$(rank_state 3)" = stopped ]
	[ "$(rank_state 4)" = joined ]
	run dmg system query
	[[ $output == *"[0-2,4,6-7] Joined"* ]]
}

@test "a killed engine is reported with its cause" {
	new_system
	kill -KILL "$(engine_pids)"
	wait_until 10 rank_is 0 errored
	run dmg system query -v
	[[ $output == *"signal: killed"* ]]
	dmg system start
	wait_until 20 all_joined 1
}

@test "engine log masks are set and reset" {
	new_system
	run dmg server set-logmasks -m ERR,mgmt=DEBUG
	[ "$status" = 0 ]
	[[ $output == *"Engine log-masks updated successfully on the following host: 127.0.0.1:$PORT"* ]]
	run dmg server set-logmasks
	[ "$status" = 0 ]
	run dmg server set-logmasks -m NOSUCH=DEBUG
	[ "$status" = 1 ]
	sed -i 's/^name: .*/name: other/' "$H/conf/control.yml"
	run dmg server set-logmasks -m DEBUG
	[ "$status" = 1 ]
	[[ $output == *"other != daos_server"* ]]
}

@test "the database survives twenty kills during joins and stops" {
	new_system
	for _ in $(seq 20); do
		kill -KILL "$SERVER_PID"
		wait_until 10 server_exited
		SERVER_PID=
		start_server
	done
	wait_until 20 all_joined 1
	[ "$(dmg_json system query | jq -c '[.response.members[].rank]')" = '[0]' ]
}

@test "the server extends the service manager's time limit while it waits for the fabric" {
	[ -z "$(ip -o link | grep -v ' lo:' | grep UP)" ] && ip link add fabric0 type veth peer name fabric1 ||
		skip "needs a network namespace and veth"
	ip link set fabric0 mode dormant
	ip address add 127.9.0.1/24 dev fabric0
	ip link set fabric0 up
	ip link set fabric1 up
	wait_until 10 grep -qx dormant /sys/class/net/fabric0/operstate
	new_host
	config_set 's/fabric_iface: lo/fabric_iface: fabric0/'
	NOTIFY_SOCKET=$H/notify python3 - "$BIN/daos_server" start -o "$H/conf/server.yml" <<'END'
import os, socket, subprocess, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(os.environ["NOTIFY_SOCKET"])
manager.settimeout(20)
server = subprocess.Popen(sys.argv[1:])
try:
    for _ in range(2):
        status, extension = manager.recv(1000).split(b"\n")
        assert status.startswith(b'STATUS=fabric interface "fabric0"')
        assert extension == b"EXTEND_TIMEOUT_USEC=90000000"
    subprocess.check_call("ip link set fabric0 mode default state up".split())
    while manager.recv(1000) != b"STATUS=":
        pass
    assert manager.recv(1000) == b"READY=1"
finally:
    server.kill()
    subprocess.call("ip link delete fabric0".split())
END
}

@test "the service manager shows the address that an engine waits for, until it arrives" {
	[ -z "$(ip -o link | grep -v ' lo:' | grep UP)" ] && ip link add late0 type veth peer name late1 ||
		skip "needs a network namespace and veth"
	ip link set late0 up
	ip link set late1 up
	new_host
	config_set 's/fabric_iface: lo/fabric_iface: late0/'
	NOTIFY_SOCKET=$H/notify python3 - "$BIN/daos_server" start --auto-format -o "$H/conf/server.yml" <<'END'
import os, socket, subprocess, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(os.environ["NOTIFY_SOCKET"])
manager.settimeout(60)
server = subprocess.Popen(sys.argv[1:])
try:
    while manager.recv(1000) != b"READY=1":
        pass
    assert manager.recv(1000) == b"STATUS=waiting for a fabric address: late0 of engine 0"
    subprocess.check_call("ip address add 127.9.0.1/24 dev late0".split())
    assert manager.recv(1000) == b"STATUS="
finally:
    server.terminate()
    server.wait()
    subprocess.call("ip link delete late0".split())
END
}

@test "a refusal of a replaced program by upstream's helper names the cause and the cure" {
	cd "$BATS_TEST_TMPDIR"
	mkdir bin upstream
	cp "$BIN/daos_server" bin/
	install /dev/stdin upstream/daos_server_helper <<-'END'
		#!/bin/sh
		echo 'ERROR: daos_server_helper (version 2.8.0) may only be invoked by: daos_server' >&2
		exit 1
	END
	run env PATH="$PWD/upstream" bin/daos_server nvme scan --ignore-config
	[[ $output == *"may only be invoked by"* && $output != *reexec* ]]
	exec {program}<bin/daos_server
	rm bin/daos_server
	run env PATH="$PWD/upstream" "/proc/self/fd/$program" nvme scan --ignore-config
	[ "$status" = 1 ]
	[[ $output == *"program file of the running daos_server was replaced"*"daos_server reexec"* ]]
}
