#!/usr/bin/env bats
# A drive fails, and the administrator does what health says until the pool is whole.
# shellcheck disable=SC2119
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

# Three hosts with the pool tank, which tolerates one failure.
site() {
	new_site 3 upstream
	start_site ours
	export NO_FORMAT=1
	create_pool -P rd_fac:1 tank
	start_agent
	fill tank box RP_2GX
	rank=$(rank_of 3)
}

# The server listens before it has prepared the host, and may not answer in that time.
boot_and_wait() {
	start_host ours 3
	on 3 wait_until 60 logged 'Checking DAOS I/O Engine'
}
reboot_and_wait() {
	shut_down 3
	boot_and_wait
}

has_out() { dmg_json pool query --health-only tank | jq -e ".response.disabled_targets == $1"; }
set_faulty() { dmg storage set nvme-faulty -l "$(address "$1")" --uuid "$(drive_uuid "$1" "$2")" --force; }
fail_drive() {
	set_faulty 3 ssd1
	wait_until 240 is_rebuilt tank 1
}

fix_of() { dmg_json system health | jq -r --arg id "$1" '[.response.problems[] | select(.id == $id) | .fix] | join(" ")' || true; }
has_fix() { [[ $(fix_of "$1") == *"$2"* ]]; }
# advises ID TEXT: waits until the fix of that problem has the text.
advises() {
	wait_until 240 has_fix "$1" "$2" && return
	dmg system health --verbose
	return 1
}
# follow ID COMMAND: the fix has the command, which succeeds.
follow() {
	advises "$1" "$2"
	eval "$2"
}

# format_with_new_drive SLOT: the last step for a drive of host 3.
format_with_new_drive() {
	advises DEVICE_FAULTY "put a new drive in $H/3/slots/$1"
	new_drive 3 "$1"
	follow DEVICE_FAULTY "dmg storage format --replace -l $(address 3) --engine-idx 0 --wait"
}

# The loss of another host shows that the redundancy was whole.
ends_whole() {
	wait_until 240 is_rebuilt tank 0
	dmg pool acknowledge tank
	settles
	is_intact tank/box
	cut_power 2
	wait_until 300 is_rebuilt tank 2
	is_intact tank/box
}

# The engine lists pools by a hash of their UUIDs.
FIRST=435bccfd-314f-4358-95ed-378786827acc
SECOND=8be6c830-3ee8-41d1-a046-e1e95297d67f

# filled_pool LABEL UUID: as in site(), but dmg cannot choose a UUID. Property 11 is rd_fac.
filled_pool() {
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolCreate "{\"uuid\": \"$2\", \"user\": \"root@\", \"user_group\": \"root@\",
		\"properties\": [{\"number\": 1, \"strval\": \"$1\"}, {\"number\": 11, \"numval\": 1}],
		\"tier_bytes\": [$((256 << 20)), $((2560 << 20))], \"mem_ratio\": 1.0}"
	fill "$1" box RP_2GX
}

# return_after_destroy GONE KEPT: the engine cannot delete its record of the pool, and opens no pool that follows it.
return_after_destroy() {
	gone=$1
	new_site 3 upstream
	start_site ours
	start_agent
	rank=$(rank_of 3)
	filled_pool pond "$gone"
	filled_pool tank "$2"
	fail_drive
	wait_until 240 is_rebuilt pond 1
	dmg pool destroy --force --recursive "$gone"
	uuid=$(drive_uuid 3 ssd1)
	dmg storage replace nvme -l "$(address 3)" --old-uuid "$uuid" --new-uuid "$uuid"
}

destroy_again() {
	advises POOL_UNLISTED "dmg pool import $gone"
	run -1 dmg pool import "$gone"
	echo "$output"
	[[ $output == *recovery.md* ]]
	dmg pool destroy --force --recursive "$gone"
}

@test "drives: no command reintegrates the target of a faulty drive, and a drain and a format replace it" {
	site
	daos container create tank load
	start_load tank load
	fail_drive
	expect "DEVICE_FAULTY.*slot $H/3/slots/ssd1, roles data,meta,wal, targets 1" health --verbose
	run ! grep reintegrate "$H/report"
	for command in "pool reintegrate tank" "pool reintegrate tank --target-idx 1" "system reintegrate"; do
		# shellcheck disable=SC2086 # a list of words
		run ! dmg $command --ranks "$rank"
		[[ $(xargs <<<"${output//\'/}") == *"targets 1 of rank $rank stay out"* ]]
	done
	is_intact tank/box

	follow DEVICE_FAULTY "dmg system maintenance enter $(address 3) --drain"
	has_out 2
	format_with_new_drive ssd1
	dmg system maintenance exit "$(address 3)"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	wait_until 240 is_rebuilt tank 0
	stop_load
	ends_whole
}

@test "drives: a drain moves the data of a rank with a faulty drive, and exit returns the other target" {
	new_site 3 upstream
	start_site ours
	create_pool -P rd_fac:0 tank
	fail_drive
	dmg pool acknowledge tank
	start_agent
	fill tank box SX

	dmg system maintenance enter "$(address 3)" --drain
	has_out 2
	is_intact tank/box
	reboot_and_wait
	dmg system maintenance exit "$(address 3)"
	has_out 1
	is_intact tank/box
	dmg system remove "$(address 3)"
	is_intact tank/box
}

@test "drives: a degraded stop of a rank with a faulty drive ends with its other target in the pool" {
	site
	fail_drive
	dmg system maintenance enter "$(address 3)" --degrade
	is_intact tank/box
	reboot_and_wait
	dmg system maintenance exit "$(address 3)"
	wait_until 240 is_rebuilt tank 1
	is_intact tank/box
}

@test "drives: one that returns after a reboot needs a restart before the reintegration" {
	site
	fail_drive
	dmg system maintenance enter "$(address 3)"
	reboot_and_wait
	dmg system maintenance exit "$(address 3)"
	uuid=$(drive_uuid 3 ssd1)
	dmg storage replace nvme -l "$(address 3)" --old-uuid "$uuid" --new-uuid "$uuid"
	run ! dmg pool reintegrate tank --ranks "$rank"
	is_intact tank/box
	follow POOL_DEGRADED "dmg system rolling-restart --ranks $rank"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	ends_whole
}

@test "drives: health leads to whole pools if another was destroyed while the drive was faulty" {
	return_after_destroy $SECOND $FIRST
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	wait_until 240 is_rebuilt tank 0
	is_intact tank/box
	dmg pool acknowledge tank
	dmg system rolling-restart --ranks "$rank"
	destroy_again
	ends_whole
}

@test "drives: a pool that follows one that was destroyed while the drive was faulty needs a restart first" {
	return_after_destroy $FIRST $SECOND
	daos container create tank load
	start_load tank load
	run ! dmg pool reintegrate tank --ranks "$rank"
	follow POOL_DEGRADED "dmg system rolling-restart --ranks $rank"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	wait_until 240 is_rebuilt tank 0
	stop_load
	destroy_again
	ends_whole
}

@test "drives: the pool's leader restarts before its target returns, and skips no container that is new to it" {
	needs_defect skipped-objects
	UNCORRECTED=1 site
	leader=$(dmg_json pool query --health-only tank | jq .response.svc_ldr)
	daos container create tank load
	start_load tank load
	dmg pool exclude tank --ranks "$leader" --target-idx 1
	wait_until 240 is_rebuilt tank 1
	for i in 1 2 3 4; do # so that the target has a part of one
		fill tank new$i RP_2GX
	done
	follow POOL_DEGRADED "dmg system rolling-restart --ranks $leader"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $leader"
	wait_until 240 is_rebuilt tank 0
	stop_load
	ends_whole
	for i in 1 2 3 4; do
		is_intact tank/new$i
	done
	run ! grep -r 'skip orphan container' "$H"/?/log
}

@test "drives: the pool's leader restarts when its drain is cancelled, and skips no container that is new to it" {
	needs_defect skipped-objects
	UNCORRECTED=1 site
	leader=$(dmg_json pool query --health-only tank | jq .response.svc_ldr)
	member() { dmg_json system query --ranks "$leader" | jq -r ".response.members[0].$1"; }
	is_draining() { dmg_json pool query --health-only tank | jq -e '.response.rebuild.state == "busy"'; }
	host=$(member addr) incarnation=$(member incarnation)
	daos container create tank load
	start_load tank load
	dmg system maintenance enter "$host" --drain 3>&- &
	wait_until 240 is_draining
	dmg system maintenance exit "$host" 3>&- &
	exiting=$!
	wait_until 240 has_out 2
	for i in 1 2 3 4; do
		fill tank new$i RP_2GX
	done
	wait $exiting
	[ "$(member incarnation)" != "$incarnation" ]
	stop_load
	ends_whole
	for i in 1 2 3 4; do
		is_intact tank/new$i
	done
	run ! grep -r 'skip orphan container' "$H"/?/log
}

# Sets $leader to the rank that leads tank, and $leading and $following to its host and another.
find_leader() {
	local host
	leader=$(dmg_json pool query --health-only tank | jq .response.svc_ldr)
	for host in 1 2 3; do
		if [ "$(rank_of $host)" = "$leader" ]; then leading=$host; else following=$host; fi
	done
}
reuse_drive() {
	local uuid
	uuid=$(drive_uuid "$1" ssd1)
	dmg storage replace nvme -l "$(address "$1")" --old-uuid "$uuid" --new-uuid "$uuid" </dev/null
}

@test "drives: an uncorrected engine gets its drive back at once, unless it leads the pool" {
	needs_defect skipped-objects
	UNCORRECTED=1 site
	find_leader
	set_faulty "$following" ssd1
	wait_until 240 is_rebuilt tank 1
	reuse_drive "$following"
	wait_until 240 is_rebuilt tank 0

	find_leader
	set_faulty "$leading" ssd1
	wait_until 240 is_rebuilt tank 1
	run -1 reuse_drive "$leading"
	[[ $output == *"rank $leader leads pool"* ]]
	dmg system rolling-restart --ranks "$leader"
	reuse_drive "$leading"
	follow POOL_DEGRADED "dmg system rolling-restart --ranks $leader"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $leader"
	ends_whole
}

@test "drives: a command reintegrates an uncorrected leader with a warning, and health names the check" {
	needs_defect skipped-objects
	UNCORRECTED=1 site
	find_leader
	dmg pool exclude tank --ranks "$leader" --target-idx 1
	wait_until 240 is_rebuilt tank 1
	run -0 dmg pool reintegrate tank --ranks "$leader"
	[[ $output == *'skips objects'* ]]
	advises DATA_UNCHECKED 'daos container check tank CONTAINER'
	ends_whole
}

@test "drives: one that is exchanged while its host is off is named, and health leads to a whole pool" {
	LAYOUT='wal,meta:ssd0 data:ssd1,ssd2' site
	uuid=$(drive_uuid 3 ssd2)
	dmg system maintenance enter "$(address 3)"
	shut_down 3
	new_drive 3 ssd2
	boot_and_wait
	run ! dmg system maintenance exit "$(address 3)"
	echo "$output"
	[[ $output == *"${uuid:0:8}"* ]]
	expect "DEVICE_FAULTY.*$uuid is unplugged: slot $H/3/slots/ssd2" health
	follow DEVICE_FAULTY "dmg system maintenance exit $(address 3) --force"
	format_with_new_drive ssd2
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	ends_whole
}

@test "drives: an empty slot at the boot is named, and the rank returns with its drive" {
	site
	dmg system maintenance enter "$(address 3)"
	shut_down 3
	remove_drive 3 ssd1
	start_host ours 3
	advises DEVICE_FAULTY "put it back in $H/3/slots/ssd1; then: dmg system maintenance exit $(address 3)"
	return_drive 3 ssd1
	dmg system maintenance exit "$(address 3)"
	settles
	is_intact tank/box
}

@test "drives: the question and health tell the engine's own drive from the others, also after a reboot" {
	site
	run ! dmg storage set nvme-faulty -l "$(address 3)" --uuid "$(drive_uuid 3 ssd1)" </dev/null
	[[ $output != *SysXS* ]]
	run ! dmg storage set nvme-faulty -l "$(address 3)" --uuid "$(drive_uuid 3 ssd0)" </dev/null
	[[ $output == *SysXS* ]]
	run set_faulty 3 ssd0
	expect "DEVICE_FAULTY.*slot $H/3/slots/ssd0.*SysXS" health
	wait_until 240 is_rebuilt tank 2
	reboot_and_wait
	expect "DEVICE_FAULTY.*slot $H/3/slots/ssd0.*SysXS" health
	run ! dmg pool reintegrate tank --ranks "$rank"
	format_with_new_drive ssd0
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	ends_whole
}

@test "drives: a replacement that would abort the engine is refused" {
	LAYOUT='wal,meta:ssd0 data:ssd1,ssd2,ssd3' new_site 1 upstream
	start_site ours
	set_faulty 1 ssd2
	run ! dmg storage replace nvme -l "$(address 1)" --old-uuid "$(drive_uuid 1 ssd2)" --new-uuid "$(drive_uuid 1 ssd3)"
	[[ $output == *"would abort"* ]]
	[ "$(device_uuids 1 '.ctrlr.dev_state == "NEW"')" = "$(drive_uuid 1 ssd3)" ]
}

@test "drives: a server without a record of its drives takes a faulty drive and a drained host over, and both end" {
	new_site 4 upstream
	start_site ours
	export NO_FORMAT=1
	create_pool -P rd_fac:1 tank
	start_agent
	fill tank box RP_2GX
	rank=$(rank_of 3)
	fail_drive
	wait_until 60 dmg system maintenance enter "$(address 4)" --drain

	find "$H" -name superblock.drives -delete
	for host in 1 2 3 4; do
		server_command $host reexec
	done
	dmg system maintenance exit "$(address 4)"
	has_out 1
	follow DEVICE_FAULTY "dmg system maintenance enter $(address 3) --drain"
	format_with_new_drive ssd1
	dmg system maintenance exit "$(address 3)"
	follow POOL_DEGRADED "dmg pool reintegrate tank --ranks $rank"
	wait_until 240 is_rebuilt tank 0
	ends_whole
}
