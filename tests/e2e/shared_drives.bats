#!/usr/bin/env bats
# A drive that two hosts use, with engines that list what the test says (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
load lib
load pools

add_drives() {
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s, %s]\n    bdev_size: 1\n' "$H"/aio{0,1} >>"$H/conf/server.yml"
}

setup() {
	new_hosts 2 1
	each_host script_engine
	each_host add_drives
	each_host start_server --auto-format
	await_ranks 2
}
teardown() { end_hosts; }

# has_drives HOST MODEL SERIAL SERIAL
has_drives() {
	on "$1" answer SmdDevs "$(jq -cn --arg host "$1" --arg model "$2" '{devices: [$ARGS.positional | to_entries[] | {
		uuid: "00000\($host)0\(.key)-1111-2222-3333-000000000100", tgt_ids: [[0, 1024], [1]][.key],
		ctrlr: {dev_state: "NORMAL", model: $model, serial: .value, pci_addr: "0000:\($host)\(.key):00.0"}}]}' --args "${@:3}")"
}
status_is() { [ "$(dmg_json system health --refresh | jq -r .response.status)" = "$1" ]; }

@test "health warns of a drive that two hosts use, until it is muted" {
	has_drives 1 'ACME X1' A DUAL
	has_drives 2 'ACME X1' DUAL B
	wait_until 30 status_is WARN
	run dmg system health
	[[ $output == *DEVICE_SHARED*'serial number DUAL'* && $output == *0000:11:00.0* && $output == *0000:20:00.0* ]]
	dmg system mute DEVICE_SHARED --for 1h
	wait_until 30 status_is OK

	echo "the mute does not cover another drive"
	has_drives 2 'ACME X1' DUAL A
	wait_until 30 status_is WARN
}

@test "virtual drives that all have one serial number are healthy" {
	has_drives 1 'ACME X1' A deadbeef
	has_drives 2 'ACME X1' B deadbeef
	wait_until 30 status_is WARN
	has_drives 1 'ACME X1' deadbeef deadbeef
	has_drives 2 'ACME X1' deadbeef deadbeef
	wait_until 30 status_is OK
}
