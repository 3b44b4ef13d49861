#!/usr/bin/env bats
# A rolling restart that drains several hosts in a step, under a running job.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

commits_at_once() { grep -qzx DAOS_DTX_BATCHED_ULT_MAX=0 "/proc/$(engine_pids)/environ"; }

# busy_site: six hosts without synchronous commits, under fio.
busy_site() {
	BATCHED=32 modelled_site 6
	fill_job_boxes
	start_job

	each_host config_set 's/DAOS_DTX_BATCHED_ULT_MAX=32/DAOS_DTX_BATCHED_ULT_MAX=0/'
	reexec_all
}

# survives_loss_of HOST
survives_loss_of() {
	local box
	end_job

	for box in "${BOXES[@]}"; do umount "$H/$box"; done
	moves $(($(pool_field .disabled_targets) + 2)) cut_power "$1"
	verify_job_boxes
}

@test "six hosts under fio get synchronous commits by drains of two hosts, and then survive the loss of one" {
	busy_site
	run dmg system rolling-restart --drain --max-hosts 2
	note <<<"$output"
	[ "$status" = 0 ]
	[[ $output =~ Restarting\ ranks\ [0-5][-,][0-5]\  ]]
	each_host commits_at_once
	wait_until 120 dmg system health --ignore ENGINE_SLOW_COMMITS # from 2.8.2 on
	[ "$(pool_field .disabled_targets)" = 0 ]
	survives_loss_of 6
}

engines_logged() { grep -qs "$1" "$H"/*/log/engine0.log*; }
# Host 6 has its new engine, while the other host of its step still has the old one.
step_is_uneven() { on 6 commits_at_once 2>/dev/null && [ -n "$(on "$1" engine_pids)" ] && ! on "$1" commits_at_once; }

@test "the restart finishes although one step is uneven, and a host of another dies for good in its drain" {
	local steps partner dead rank restart watcher host others
	POOL_HOSTS=5 busy_site # so host 6 is drained at once
	steps=$(dmg_json system maintenance plan --drain --max-hosts 2 |
		jq -r '.response.steps[].hosts | map(sub(".*\\."; "") | sub(":.*"; "")) | sort | join(" ")')
	echo "steps: ${steps//$'\n'/, }" | note
	partner=$(sed -n 's/ 6$//p' <<<"$steps")
	dead=$(sed -n 's/^[1-3] \([45]\)$/\1/p' <<<"$steps" | tail -n 1)
	[[ $partner && $dead ]]
	rank=$(rank_of "$dead")

	dmg system rolling-restart --drain --max-hosts 2 >"$H/restart.out" 2>&1 3>&- &
	restart=$!
	wait_until 900 step_is_uneven "$partner" 3>&- &
	watcher=$!
	wait_until 900 engines_logged "(rank $rank idx 1 .* is draining"
	cut_power "$dead"
	wait $restart || { note <"$H/restart.out" && false; }
	note <"$H/restart.out"
	wait $watcher
	grep -q "Skipping ranks $rank" "$H/restart.out"
	engines_logged "Skip exclude down Target.* (rank $rank idx . status 8 "

	others=$(seq 6 | grep -vx "$dead")
	for host in $others; do on "$host" commits_at_once; done
	[ "$(pool_field .disabled_ranks[])" = "$rank" ]
	survives_loss_of $((9 - dead))
}
