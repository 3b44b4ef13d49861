#!/usr/bin/env bats
# More pools come and go than the event history holds.
# shellcheck disable=SC2119
bats_require_minimum_version 1.5.0
load lib
load reexec

teardown() { end_hosts; }

# holds JQ_CONDITION OPTION...
holds() { [ "$(dmg_json system events "${@:2}" | jq ".response // empty | $1")" = true ]; }
rings() { dd if="$H/$1/scm0/control_raft.events" bs=1024 skip=1 count=2048 status=none; }
has_same_ring() { cmp -s <(rings "$1") <(rings "$2"); }
has_archive() { [ "$(stat -c %s "$H/$1/scm0/control_raft.events")" -gt $((6145 * 1024)) ]; }
leads() { [ "$(leader_host)" = "$1" ]; }
lead_from() {
	leads "$1" || dmg system replica transfer "$NET.$1:$PORT"
	wait_until 30 leads "$1"
}
run_jobs() {
	local i
	for ((i = $1; i <= $2; i++)); do
		dmg pool create --scm-size=32MB --ranks 0 "job$i" && dmg pool destroy "job$i" || return
	done >/dev/null 2>&1
}
keeps_the_changes() {
	holds '.truncated and .complete_seq > 1 and ([.events[].id] | unique == ["rank_adminexcluded", "system_exclude", "system_set_attr"])' \
		--id system_exclude,system_set_attr,rank_adminexcluded
}

@test "short-lived pools do not push out the changes of the system, and a query says where the history begins" {
	new_hosts_system 3 3
	lead_from 1
	dmg system set-attr site:north
	dmg system exclude --ranks 2
	holds '(.truncated | not) and .complete_seq == 1 and .complete_since == .events[0].time' --since 7d
	cursor=$(dmg_json system events | jq -r .response.cursor)

	run_jobs 1 1040
	keeps_the_changes
	run -0 dmg system events --id pool_destroy --pool job1 --since 7d
	[[ $output == *'the history is complete only since '*'No retained events match.' ]]
	holds '.truncated and .missed > 0' --after "$cursor" --id pool_create
	holds '.truncated' --count all
	holds '(.truncated | not) and .complete_seq > 1'
	wait_until 30 has_same_ring 1 3

	lead_from 3
	run_jobs 1041 1050
	holds '.truncated and .complete_seq > 1' --pool job1
	wait_until 30 has_same_ring 3 2

	lead_from 2
	keeps_the_changes
	on 3 reexec
	run_jobs 1051 1051
	wait_until 90 has_archive 3
	lead_from 3
	keeps_the_changes

	on 1 stop_server
	rm "$H/1/scm0/control_raft.events"
	on 1 start_server
	wait_until 90 has_same_ring 1 3
	lead_from 1
	keeps_the_changes
}
