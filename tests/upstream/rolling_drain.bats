#!/usr/bin/env bats
# A rolling restart that drains several hosts in a step, under a running job.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

commits_at_once() { grep -qzx DAOS_DTX_BATCHED_ULT_MAX=0 "/proc/$(engine_pids)/environ"; }

# busy_site: six hosts without synchronous commits, under fio.
busy_site() {
	local box i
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
}

# survives_loss_of HOST
survives_loss_of() {
	local box i
	touch "$H/stop"
	wait "$LOAD_PID" # fio ends at a call that fails
	echo "fio has written and verified $(<"$H/round") rounds" | note

	for box in "${BOXES[@]}"; do umount "$H/$box"; done
	moves $(($(pool_field .disabled_targets) + 2)) cut_power "$1"
	for box in "${BOXES[@]}"; do
		mount_box "$box"
		for i in 1 2 3 4 5 6; do cmp "$H/data" "$H/$box/old$i"; done
	done
	run_fio "$(<"$H/round")" --verify_only
}

@test "six hosts under fio get synchronous commits by drains of two hosts, and then survive the loss of one" {
	busy_site
	run dmg system rolling-restart --drain --max-hosts 2
	note <<<"$output"
	[ "$status" = 0 ]
	[[ $output =~ Restarting\ ranks\ [0-5][-,][0-5]\  ]]
	each_host commits_at_once
	wait_until 120 dmg system health
	[ "$(pool_field .disabled_targets)" = 0 ]
	survives_loss_of 6
}

# The numbers of the hosts in the present step.
step_hosts() {
	dmg_json system maintenance list |
		jq -r '.response.reservations[]? | select(.reason == "rolling restart") | .host' | sed 's/.*\.//; s/:.*//'
}
drains_two_hosts() { [ "$(pool_field .version)" -ge $(($1 + 4)) ]; }
# A host of the step has its new engine, while another still has the old one.
step_is_uneven() {
	local host kinds=
	for host in $(step_hosts | grep -vx "$1"); do
		[ -n "$(on "$host" engine_pids)" ] || continue
		if on "$host" commits_at_once; then kinds+=' new'; else kinds+=' old'; fi
	done
	[[ $kinds == *new* && $kinds == *old* ]]
}

@test "the restart finishes although a host dies for good in its drain, and a later step is uneven" {
	local version restart dead host others
	busy_site
	# No step has two replicas, so only one host of each step has this pool.
	create_pool -P rd_fac:1 --ranks "$(rank_of 1),$(rank_of 2),$(rank_of 3)" big
	head -c 400M /dev/urandom >"$H/value"
	fill big large RP_2G2 >/dev/null
	version=$(pool_field .version)

	dmg system rolling-restart --drain --max-hosts 2 >"$H/restart.out" 2>&1 3>&- &
	restart=$!
	wait_until 200 drains_two_hosts "$version"
	dead=$(step_hosts | grep -x '[4-6]' | head -n 1)
	cut_power "$dead"
	wait_until 1200 step_is_uneven "$dead"
	wait $restart || { note <"$H/restart.out" && false; }
	note <"$H/restart.out"
	grep -q "Skipping ranks $(rank_of "$dead")" "$H/restart.out"
	grep -qs "Skip exclude down Target.* (rank $(rank_of "$dead") idx . status 8 " "$H"/*/log/engine0.log*

	others=$(seq 6 | grep -vx "$dead")
	for host in $others; do on "$host" commits_at_once; done
	[ "$(pool_field .disabled_ranks[])" = "$(rank_of "$dead")" ]
	is_intact big/large
	survives_loss_of "$(tail -n 1 <<<"$others")"
}
