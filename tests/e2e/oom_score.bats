#!/usr/bin/env bats
# The OOM killer spares the server, but not its children. With oom_scale.so, 0 is the protected score and 1000 the ordinary one.
# shellcheck disable=SC2119 # the arguments of new_host and reexec are optional
load lib
load reexec

export CRASHES_EXPECTED=1
setup() { new_host && ulimit -c 0; }
teardown() { end_host; }

score() { cat "/proc/$1/oom_score_adj"; }
start_scaled() {
	echo 0 >/proc/self/oom_score_adj || skip "needs the right to have the OOM score 0"
	echo 1000 >/proc/self/oom_score_adj
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0:handle_segv=0 LD_PRELOAD=$LIB/oom_scale.so start_server --auto-format
	await_ranks 1
}
protects_only_itself() {
	dmg system stop
	dmg system start
	[[ $(score "$SERVER_PID") = 0 && $(score "$(engine_pids)") = 1000 ]]
}

@test "engines and scripts have the ordinary score, also after a reexec and a crash" {
	install /dev/stdin "$H/conf/domain" <<-END
		#!/bin/sh
		cat /proc/self/oom_score_adj >>"$H/scores"
		echo /rack0
	END
	config_line "fault_cb: $H/conf/domain"
	start_scaled
	protects_only_itself
	reexec
	protects_only_itself
	kill -SEGV "$SERVER_PID"
	wait_until 60 logged 'it recovered and took over'
	protects_only_itself
	[ "$(sort -u "$H/scores")" = 1000 ]
}

@test "the real score is -1000 where that is allowed, and otherwise stays as it was" {
	local own child
	own=$(score self) child=$own
	! (echo -1000 >/proc/self/oom_score_adj) || own=-1000 child=0
	start_server --auto-format
	await_ranks 1
	[[ $(score "$SERVER_PID") = "$own" && $(score "$(engine_pids)") = "$child" ]]
	grep -x OOMScoreAdjust=-1000 "$TOP/packaging/systemd/daos_server.service.in"
}
