#!/usr/bin/env bats
# Limits, logs and small commands of one running server.
load lib

setup_file() {
	new_host
	METRICS_PORT=$(free_port)
	config_set '/ log_mask:/d'
	config_line "telemetry_port: $METRICS_PORT"
	config_line "support_config: {file_transfer_exec: $H/transfer}"
	config_line "engine_path: $H/daos_engine"
	ln -s "$BIN/daos_engine" "$H/daos_engine"
	printf '#!/bin/sh\necho >>%s/transfers\nflock --shared %s/gate true\n' "$H" "$H" >"$H/transfer"
	chmod 700 "$H/transfer"
	ulimit -Sn 512
	start_server --auto-format
	await_ranks 1
	export H PORT SERVER_PID METRICS_PORT
}
teardown_file() { end_host; }

logged() { grep -q -- "$1" "$H/log/server.out"; }
file_limit() { prlimit --pid "$1" --nofile --noheadings --raw --output SOFT; }
transfers_waiting() { [ -e "$H/transfers" ] && [ "$(wc -l <"$H/transfers")" = 4 ]; }

@test "server-version works with certificates" {
	[[ $(dmg server-version) == "DAOS Control Server version "* ]]
}

@test "log masks return to the default when none is configured" {
	dmg server set-logmasks -m DEBUG
	dmg server set-logmasks
	wait_until 20 grep -q 'log masks are INFO$' "$H/log/engine0.log"
}

@test "the log names pools by label" {
	run dmg pool create --scm-size 1PB huge
	dmg pool create --scm-size 64M tank
	dmg pool destroy tank
	logged '(tank) created'
	logged '(tank) destroyed'
	run logged 'are back'
	[ "$status" = 1 ]
}

@test "slow log transfers do not delay other work" {
	local pids=() gate i
	exec {gate}>"$H/gate"
	flock "$gate"
	for i in 1 2 3 4; do
		dmg support collect-log -e control -t "$H/logs$i" -T somewhere >/dev/null 3>&- {gate}>&- &
		pids+=($!)
	done
	wait_until 30 transfers_waiting
	timeout 15 "$DMG" -o "$H/conf/control.yml" system set-attr a:b
	dmg telemetry metrics list -l 127.0.0.1 -p "$METRICS_PORT"
	flock --unlock "$gate"
	wait "${pids[@]}"
}

@test "the open-file limit is raised, and the log says when it is reached" {
	local limit connection
	limit=$(file_limit "$SERVER_PID")
	[ "$limit" -gt 512 ]
	[ "$(file_limit "$(engine_pids)")" -gt 512 ]
	prlimit --pid "$SERVER_PID" --nofile=3:
	exec {connection}<>"/dev/tcp/127.0.0.1/$PORT"
	run wait_until 20 logged 'EMFILE, the limit is 3'
	prlimit --pid "$SERVER_PID" --nofile="$limit":
	exec {connection}>&-
	[ "$status" = 0 ]
	rank_is 0 joined
}

@test "check enable fails when a rank does not start" {
	dmg system stop
	ln -sf /bin/false "$H/daos_engine"
	run dmg check enable
	[ "$status" = 1 ]
	[[ $output == *"rank 0 failed"* ]]
	dmg check disable
}
