#!/usr/bin/env bats
# --wait of the commands that start a rebuild. Each check runs right after the command, without polling.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

# targets_are RANK STATE
targets_are() { [ "$(dmg_json pool query-targets tank --rank "$1" | jq -r '[.response.Infos[].target_state] | unique | join(",")')" = "$2" ]; }
# has_moved RANK STATE
has_moved() { targets_are "$@" && [ "$(pool tank .rebuild.state)" = '"done"' ]; }
rebuild_is() { [ "$(pool tank .rebuild.derived_state)" = "\"$1\"" ]; }

# Rank 0 leads the pool, and the changes are about the others.
new_pool() {
	new_site_of 3
	start_site ours
	create_pool -P rd_fac:0,svc_rf:0 --ranks "$1" tank
	start_agent
	store tank box
}

@test "extend, drain and reintegrate return when their data has moved, also after a change of leader" {
	new_pool 0-1
	dmg pool extend tank --ranks 2 --wait
	has_moved 2 up_in

	run -1 dmg_json pool drain tank --ranks 2 --wait=1s
	[[ $output == *'pool tank rebuild did not complete within 1s'* ]]
	dmg pool drain tank --ranks 2 --wait 3>&- &
	dmg system replica transfer "$(address $(($(leader_host) % 3 + 1)))"
	wait $!
	has_moved 2 down_out

	dmg system reintegrate --ranks 2 --wait=10m
	has_moved 2 up_in
	is_intact tank box
}

@test "a drain of the system and an exclusion return when their data has moved" {
	new_pool 0-2
	store tank copies --file-oclass RP_2G1 --dir-oclass RP_2G1 --properties rd_fac:1
	dmg system drain --ranks 2 --wait
	has_moved 2 down_out
	is_intact tank box
	dmg pool reintegrate tank --ranks 2 --wait
	has_moved 2 up_in
	dmg pool exclude tank --ranks 1 --wait
	has_moved 1 down_out
	is_intact tank copies
}

# repeat_after_timeout RANK STATE COMMAND...: during the rebuild, and again after it.
repeat_after_timeout() {
	[ "$(dmg_json "${@:3}" --wait=1s | jq -r .cause)" = rebuild-timeout ]
	dmg "${@:3}" --wait
	targets_are "$1" "$2"
	dmg "${@:3}" --wait
}

@test "a command that has timed out waits again when it is repeated" {
	new_pool 0-1
	repeat_after_timeout 2 up_in pool extend tank --ranks 2
	repeat_after_timeout 2 down_out system drain --ranks 2
	repeat_after_timeout 2 up_in system reintegrate --ranks 2
	is_intact tank box
}

@test "a stop ends the wait for its own rebuild, and not that for the next one" {
	new_pool 0-2
	dmg pool drain tank --ranks 2 --wait >"$H/out" 2>&1 3>&- &
	job=$!
	wait_until 120 dmg pool rebuild stop tank
	ended=0
	wait $job || ended=$?
	cat "$H/out"
	[ $ended = 1 ]
	grep 'pool tank rebuild stopped before completing' "$H/out"
	rebuild_is stopped
	dmg pool drain tank --ranks 1 --wait=10m
	has_moved 1 down_out
	is_intact tank box
}
