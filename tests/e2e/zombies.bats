#!/usr/bin/env bats
# A process that has ended does not count as running, also if nobody reaps it.
# shellcheck disable=SC2016 # the scripts are for other shells
bats_require_minimum_version 1.5.0
load lib

setup() { new_host; }
teardown() {
	[ ! -e "$H/quick" ] || "$TOP/scripts/quickstart" --dir "$H/quick" --wipe
	end_host
}

@test "the quick start stops, starts again and wipes where no orphan is reaped" {
	run -0 "$TOP/tests/lib/no_reaper" sh -ec '"$@"; "$@" --stop; "$@"; "$@" --wipe' sh \
		"$TOP/scripts/quickstart" --build "$BUILD_DIR" --dir "$H/quick" --port "$PORT" --scm dir 3>&-
	[[ $output == *Joined*') stopped'*Joined*') stopped'*'removed the data'* ]]
}

# has_sent PID: its connection is in the server's queue, and it waits for the reply.
has_sent() {
	ss -xl | awk -v path="$H/run/daos_server.sock" '$5 == path && $3 > 0' | grep -q . && grep -q '^State:.S' "/proc/$1/status"
}

@test "the ready message of a zombie is refused" {
	local sender
	install /dev/stdin "$H/engine" <<<$'#!/bin/sh\nexec sleep 600'
	config_line "engine_path: $H/engine"
	start_server --auto-format
	wait_until 20 grep -q 'Starting I/O Engine' "$H/log/server.log"
	kill -STOP "$SERVER_PID"
	sh -c '"$@" & exec sleep 600' sh "$LIB/srv_upcall" "$H/run/daos_server.sock" 301 \
		"{\"uri\": \"tcp://old\", \"drpcListenerSock\": \"$H/run/reexec.sock\"}" 3>&- &
	EXTRA_PIDS=$!
	sender=$(wait_until 20 pgrep -P "$EXTRA_PIDS" -x srv_upcall)
	wait_until 20 has_sent "$sender"
	kill -KILL "$sender"
	wait_until 20 grep -q '^State:.Z' "/proc/$sender/status"
	kill -CONT "$SERVER_PID"
	wait_until 20 grep -q 'ready message of an engine refused: its process has exited' "$H/log/server.log"
}

@test "the collection of logs asks no zombie for its metrics" {
	unshare --pid --fork --mount-proc true || skip "needs root and a namespace without the engines of other tests"
	cp /bin/true "$H/daos_engine"
	run -0 unshare --pid --fork --mount-proc python3 -c 'import os, subprocess, sys
engine = subprocess.Popen(sys.argv[1])
os.waitid(os.P_PID, engine.pid, os.WEXITED | os.WNOWAIT)
subprocess.run(sys.argv[2:])' "$H/daos_engine" "$BIN/daos_server" support collect-log -o "$H/conf/server.yml" --target-folder "$H/logs"
	[[ $output == *'daos_engine is not running on this host'* ]]
}
