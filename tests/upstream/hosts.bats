#!/usr/bin/env bats
# The hosts themselves: what a reboot and a power cut take away, and what the helpers for drives do.
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

connections_to() { ss -Htn state established dst "$NET.$1" dport = 10001; }

@test "hosts: a reboot and a power cut leave only the drives and the control metadata, and a power cut closes no connection" {
	new_site 1 upstream
	start_site ours
	create_pool -P rd_fac:0 tank
	start_agent
	fill tank box SX
	[ "$(device_uuids 1 '.tgt_ids == [1]')" = "$(drive_uuid 1 ssd1)" ]

	touch "$H"/1/{scm0,run}/mark
	in_host 1 touch /run/mark
	reboot_host 1
	[[ ! -e $H/1/scm0/mark && ! -e $H/1/run/mark ]]
	in_host 1 test ! -e /run/mark
	on 1 wait_until 240 engine_is_up
	is_intact tank/box

	stop_agent
	exec {connection}<>"/dev/tcp/$NET.1/10001"
	cut_power 1
	[ -z "$(find "$H"/1/{scm0,run} -mindepth 1)" ]
	power_on 1
	[ -z "$(in_host 1 ss -Htan)" ]
	start_host ours 1
	on 1 wait_until 240 engine_is_up
	[ -n "$(connections_to 1)" ]
	exec {connection}>&-
	start_agent
	is_intact tank/box
}

@test "hosts: a drive leaves its slot and returns, and a new one is blank" {
	LAYOUT='wal,meta:ssd0 data:ssd1,ssd2' new_site 1 upstream
	start_site ours
	[ "$(device_uuids 1 .has_sys_xs)" = "$(drive_uuid 1 ssd0)" ]
	uuid=$(drive_uuid 1 ssd2)
	shut_down 1
	remove_drive 1 ssd2
	[ ! -e "$H/1/slots/ssd2" ]
	new_drive 1 ssd2
	[ "$(drive_uuid 1 ssd2)" = 00000000-0000-0000-0000-000000000000 ]
	return_drive 1 ssd2
	start_host ours 1
	on 1 wait_until 240 engine_is_up
	[ "$(device_uuids 1 ".uuid == \"$uuid\" and .tgt_ids == [1]")" = "$uuid" ]
}
