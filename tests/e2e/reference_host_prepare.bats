#!/usr/bin/env bats
# The order of the helper's work before and after the engines run.
load lib
load reference_host

teardown() { end_reference_host; }

@test "a format during the start follows the preparation of the drives, and precedes the engines" {
	new_reference_host
	hold helper.BdevPrepare
	start_server
	await_held helper.BdevPrepare
	dmg storage format --force 3>&- &
	format=$!
	wait_until 60 server_said 'storage format requested'
	run dmg storage format --force
	[[ $output == *'already running'* && $(count helper request '.*Format') == 0 ]]
	release helper.BdevPrepare
	wait $format
	await_ranks 2
	[[ $(grep -m 1 -E 'daos0 formatted|Checking DAOS' "$H/log/server.log") == *formatted ]]
}

@test "the cleanups of two engines do not overlap" {
	new_reference_system
	echo 0.3 >"$H/lab/latency"
	step stop
	dmg system stop
	await_entries 2 helper reply BdevPrepare
	no_violations
}

@test "a boot waits for drives that are late, and prepares their VMDs" {
	new_reference_system vmd
	reboot_host
	hold kernel.ready
	machine late "${DRIVES[3]}" 100
	machine late "${DRIVES[12]}" 120
	step boot
	launch_server
	wait_until 60 grep -q 'until the kernel has started 2 drives' "$H/log/server.out"
	[ "$(count helper action bind)" = 0 ]
	release kernel.ready
	await_entries 2 engine reply SetUp
	[ "$(grep -c 'not prepared' "$H/log/server.out")" = 0 ]
	no_violations
}

@test "the start of an engine prepares those of its drives that lack their driver" {
	new_reference_system
	dmg system stop --force
	machine bind "${DRIVES[2]}" nvme
	step start
	dmg system start
	await_ranks 2
	[ "$(entries helper action bind | jq -r '.data.devices[]')" = "${DRIVES[2]}" ]
	no_violations
}
