#!/usr/bin/env bats
# A rolling restart that drains several hosts in a step, under a running job.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

commits_at_once() { grep -qzx DAOS_DTX_BATCHED_ULT_MAX=0 "/proc/$(engine_pids)/environ"; }

@test "six hosts under fio get synchronous commits by drains of two hosts, and then survive the loss of one" {
	local box
	BATCHED=32 modelled_site 6
	head -c 4M /dev/urandom >"$H/data"
	for box in RP_2G1 EC_2P1G1; do
		new_box $box
		mount_box $box
		for i in 1 2 3 4 5 6; do cp "$H/data" "$H/$box/old$i"; done # fio would overwrite what a step has lost
	done
	write_until_stopped >"$H/writers.out" 2>&1 3>&- &
	LOAD_PID=$!
	wait_until 200 test -s "$H/round"

	each_host config_set 's/DAOS_DTX_BATCHED_ULT_MAX=32/DAOS_DTX_BATCHED_ULT_MAX=0/'
	reexec_all
	run dmg system rolling-restart --drain --max-hosts 2
	note <<<"$output"
	[ "$status" = 0 ]
	[[ $output =~ Restarting\ ranks\ [0-5][-,][0-5]\  ]]
	each_host commits_at_once
	wait_until 120 dmg system health
	[ "$(pool_field .disabled_targets)" = 0 ]
	touch "$H/stop"
	wait "$LOAD_PID" # fio ends at a call that fails
	echo "fio has written and verified $(<"$H/round") rounds" | note

	for box in "${BOXES[@]}"; do umount "$H/$box"; done
	moves 2 cut_power 6
	for box in "${BOXES[@]}"; do
		mount_box "$box"
		for i in 1 2 3 4 5 6; do cmp "$H/data" "$H/$box/old$i"; done
	done
	run_fio "$(<"$H/round")" --verify_only
}
