#!/usr/bin/env bats
# "Replace a drive by a format" of docs/repair.md under fio, on a host whose other engine keeps running.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

engine_field() { dmg_json system query | jq -r ".response.members[] | select(.fabric_uri | endswith(\"$NET.$1:31${2}00\")) | .$3"; }
empty() { dmg storage format --replace -l "$(address "$1")" --engine-idx "$2" "${@:3}"; }
set_faulty() { dmg storage set nvme-faulty -l "$(address "$1")" --uuid "$(drive_uuid "$1" "$2")" --force; }
crash_by_drive() { set_faulty "$@" || true; } # the engine ends before it answers

# Three hosts with two engines each. Host 1 is the only replica.
busy_site() {
	ENGINES=2 MS_REPLICAS=1 META_SIZE=256M modelled_site 3
	fill_job_boxes
	start_job
}

# choose HOST INDEX: sets $rank, and what must not change: the server's process and the other engine's start.
choose() {
	rank=$(engine_field "$1" "$2" rank)
	uuid=$(engine_field "$1" "$2" uuid)
	other=$(engine_field "$1" $((1 - $2)) incarnation)
}

# finish HOST INDEX: steps 4 and 5.
finish() {
	empty "$1" "$2" --dry-run
	empty "$1" "$2" --wait
	echo "engine $2 of host $1 is empty" | note
	[ "$(engine_field "$1" "$2" rank)" = "$rank" ]
	[ "$(engine_field "$1" "$2" uuid)" != "$uuid" ]
	moves 0 dmg system reintegrate --ranks "$rank" --wait
	dmg pool acknowledge tank
	[ "$(engine_field "$1" $((1 - $2)) incarnation)" = "$other" ]
	on "$1" server_alive
}

survives_loss_of() {
	local box
	end_job
	containers_are_consistent
	for box in "${BOXES[@]}"; do umount "$H/$box"; done
	moves 4 cut_power "$1"
	verify_job_boxes
}

@test "emptying: a faulty drive is drained, and the new one has another path" {
	busy_site
	choose 2 1
	moves 1 set_faulty 2 e1-ssd1
	run -1 empty 2 1
	[[ $(xargs <<<"$output") == *"pool tank still uses rank $rank"* ]]
	expect "DEVICE_FAULTY.*dmg system drain --ranks $rank --wait" health
	moves 2 dmg system drain --ranks "$rank" --wait
	expect "DEVICE_FAULTY.*format --replace -l $(address 2) --engine-idx 1 --wait" health

	dmg system stop --ranks "$rank"
	remove_drive 2 e1-ssd1
	new_drive 2 e1-new
	on 2 config_set 's/e1-ssd1/e1-new/'
	server_command 2 reexec
	finish 2 1
	survives_loss_of 3
}

@test "emptying: the drive with the engine's own metadata fails, on the only replica" {
	busy_site
	choose 1 0
	moves 2 crash_by_drive 1 ssd0
	expect "DEVICE_FAULTY.*SysXS.*format --replace -l $(address 1) --engine-idx 0 --wait" health
	new_drive 1 ssd0
	finish 1 0
	survives_loss_of 3
}

@test "emptying: the only engine of the only replica runs, and a pool has excluded it by command" {
	new_site 4 upstream 1
	start_site ours
	create_pool -P rd_fac:1 tank
	start_agent
	fill tank box RP_2GX
	rank=$(rank_of 1)
	moves 2 dmg pool exclude tank --ranks "$rank"
	empty 1 0 --wait
	[ "$(rank_of 1)" = "$rank" ]
	is_intact tank/box
	moves 0 dmg system reintegrate --ranks "$rank" --wait
	moves 2 cut_power 2
	is_intact tank/box
}
