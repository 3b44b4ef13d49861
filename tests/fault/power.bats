#!/usr/bin/env bats
# Cuts the power at every flush, rename, unlink and log write of a command. STRIDE=N takes every Nth.
load ../e2e/lib
load ../e2e/power_loss

has_halted() { [ "$(wc -l <"$BATS_TEST_TMPDIR/halt.steps")" -ge "$1" ]; }
has_halted_or_ended() { has_halted "$1" || [ -e "$H/succeeded" ]; }

# halt_at N COMMAND: sets INTERRUPTED to the Nth step, unless the command succeeds first.
halt_at() {
	local halt=$BATS_TEST_TMPDIR/halt job
	: >"$halt.steps"
	echo "$1" >"$halt.new"
	mv "$halt.new" "$halt"
	set -m
	{ "$2" && touch "$H/succeeded"; } </dev/null 3>&- &
	job=$!
	set +m
	wait_until 60 has_halted_or_ended "$1"
	kill -KILL -- "-$job" 2>/dev/null || true
	wait "$job" || true
	INTERRUPTED=
	[ -e "$H/succeeded" ] || INTERRUPTED=$(sed -n "$1p" "$halt.steps")
}

sweep() {
	local step
	for ((step = 1; ; step += ${STRIDE:-1})); do
		"$1_before"
		halt_at "$step" "$1_run"
		echo "step $step: ${INTERRUPTED:-the end}"
		lose_power
		"$1_after"
		! was_acknowledged || break
		BATS_TEST_COMPLETED=1 end_hosts_on_disks
		need_disks
	done
	echo "# the command ended before step $step" >&3
}

@test "power: format" { sweep format; }
@test "power: commit" { sweep commit; }
@test "power: pool creation" { sweep create; }
@test "power: pool destruction" { sweep destroy; }
@test "power: put" { sweep put; }
@test "power: backup" { sweep backup; }
@test "power: restore" { sweep restore; }
