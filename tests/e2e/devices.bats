#!/usr/bin/env bats
# Block devices in use, with an engine that answers what a test says (tests/lib/fake_service.h).
load lib

U1=00000100-1111-2222-3333-000000000100
U2=00000101-1111-2222-3333-000000000101
U3=00000102-1111-2222-3333-000000000102

setup() { new_host; }
teardown() { end_host; }

# answer METHOD JSON: what the engine says from now on.
answer() { printf '%s' "$2" >"$H/scm0/answer.$1"; }
calls() { grep "^$1" "$H/scm0/fake_engine.calls" || true; }
asked_times() { [ "$(calls "$1" | wc -l)" -ge "$2" ]; }

# A host whose engine has two drives, one of them with two devices.
device_system() {
	config_set 's/^  log_mask: INFO/&\n  env_vars: ["FAKE_ENGINE=listen;notify;pools"]/'
	config_line "engine_path: $LIB/fake_engine"
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/aio0" >>"$H/conf/server.yml"
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	answer SmdDevs '{"devices": [
		{"uuid": "'$U1'", "tgt_ids": [0, 1024], "role_bits": 7, "ctrlr_namespace_id": 1,
		 "ctrlr": {"pci_addr": "0000:80:00.0", "model": "ACME", "dev_state": "NORMAL", "led_state": "OFF", "namespaces": [{"id": 1, "size": 1000000000000}]}},
		{"uuid": "'$U2'", "tgt_ids": [0], "role_bits": 1, "ctrlr_namespace_id": 2,
		 "ctrlr": {"pci_addr": "0000:80:00.0", "model": "ACME", "dev_state": "NORMAL", "led_state": "OFF"}},
		{"uuid": "'$U3'", "tgt_ids": [0], "role_bits": 1, "ctrlr": {"pci_addr": "0000:81:00.0", "dev_state": "EVICTED", "led_state": "ON"}}]}'
	answer SmdPools '{"pools": [{"uuid": "'$U3'", "tgt_ids": [0], "blobs": [7]}]}'
	answer BioHealth '{"temperature": 300, "total_bytes": 1000000000000, "avail_bytes": 900000000000, "cluster_size": 1073741824}'
}

@test "queries: devices, one device, its health, pools" {
	device_system
	[ "$(dmg storage query list-devices | grep -c UUID)" = 3 ]
	[ "$(dmg storage query list-devices -u $U2 | grep -c UUID)" = 1 ]
	[ "$(dmg storage query list-devices -e | grep -o "UUID:$U3")" = "UUID:$U3" ]
	[ "$(dmg_json storage query list-devices | jq -c '[.response.host_storage_map[].storage.smd_info.devices[] | [.has_sys_xs, .tgt_ids, .ctrlr.pci_addr]]')" = \
		'[[true,[0],"0000:80:00.0"],[false,[0],"0000:80:00.0"],[false,[0],"0000:81:00.0"]]' ]
	[[ $(dmg storage query list-devices -b -u $U1) == *"Temperature:300K"* ]]
	[ "$(calls BioHealth | wc -l)" = 1 ]
	dmg storage query list-pools -v | grep -q 'Rank:0 Targets:\[0\] Blobs:\[7\]'
	dmg storage query list-pools -r 5 | grep -q 'No pools with NVMe found'
	answer SmdDevs '{"status": -1005}'
	run dmg storage query list-devices
	[ "$status" = 1 ]
	[[ $output == *" DER_NONEXIST(-1005)"* && $output != *"rpc error"* ]]
}

@test "scan: controllers with their devices, space from their health" {
	device_system
	[ "$(dmg_json storage scan -v | jq -c '[.response.HostStorage[].storage.nvme_devices[] | [.pci_addr, (.smd_devices | map(.uuid))]]')" = \
		'[["0000:80:00.0",["",""]],["0000:81:00.0",[""]]]' ]
	[ "$(dmg_json storage query usage | jq -c '[.response.HostStorage[].storage.nvme_devices[].smd_devices[] | [.uuid, .total_bytes]]')" = \
		'[["'$U1'",1000000000000],["'$U2'",1000000000000],["'$U3'",1000000000000]]' ]
	dmg storage query usage | grep -q '^T1   data,meta,wal'
	dmg storage scan -n | grep -q 'PCI:0000:80:00.0 Model:ACME'
	# a drive that was pulled is in the engine's list, but not on the host
	answer SmdDevs '{"devices": [
		{"uuid": "'$U1'", "tgt_ids": [0], "ctrlr": {"pci_addr": "0000:80:00.0", "dev_state": "NORMAL"}},
		{"uuid": "'$U3'", "tgt_ids": [0], "ctrlr": {"pci_addr": "0000:81:00.0", "dev_state": "UNPLUGGED"}}]}'
	[ "$(dmg_json storage scan | jq -c '[.response.HostStorage[].storage.nvme_devices[].pci_addr]')" = '["0000:80:00.0"]' ]
	dmg storage query list-devices | grep -q UNPLUGGED
	answer SmdDevs '{"status": -1005}'
	run dmg storage scan
	[[ $output == *" DER_NONEXIST(-1005)"* && $output != *"rpc error"* ]]
}

@test "scan: an engine without its drive does not hide what the others have" {
	end_host
	new_host 2
	config_set "s|^    scm_mount: $H/scm0|&\n  - class: file\n    bdev_list: [$H/aio0]\n    bdev_size: 1|"
	config_set 's/^  log_mask: INFO/&\n  env_vars: ["FAKE_ENGINE=listen;notify;pools"]/; /disable_hugepages/d'
	config_line "engine_path: $LIB/fake_engine"
	config_line "allow_thp: true"
	printf '  - class: nvme\n    bdev_list: ["0000:ff:1f.7"]\n' >>"$H/conf/server.yml"
	start_server
	wait_until 20 await_format
	run dmg storage format
	wait_until 20 engines_ready 1
	run dmg_json storage query usage
	echo "$output"
	[[ $output == *"engine 1: "*"0000:ff:1f.7"*"not found"* ]]
	[ "$(jq '.response.HostStorage[].storage.scm_namespaces | length' <<<"$output")" = 2 ]
}

@test "changes go to the engine that has the device" {
	device_system
	dmg storage set nvme-faulty -l 127.0.0.1 -u $U3 --force | grep -q 'set-faulty operation performed successfully'
	[[ $(calls SetFaulty) == *"uuid=$U3"* ]]
	run dmg storage set nvme-faulty -l 127.0.0.1 -u 00000999-1111-2222-3333-000000000999 --force
	[ "$status" = 1 ]
	[[ $output == *"ids requested but not found"* ]]
	answer SetFaulty '{"status": -1007}'
	run dmg storage set nvme-faulty -l 127.0.0.1 -u $U3 --force
	[ "$status" = 1 ]
	[[ $output == *"rank 0: DER_NOSPACE(-1007)"* ]]
}

@test "replacement is repeated while the engine is busy" {
	device_system
	answer ReplaceStorage '{"status": -1012}'
	dmg storage replace nvme -l 127.0.0.1 --old-uuid $U3 --new-uuid $U2 >"$H/replace.out" 2>&1 3>&- &
	client=$!
	wait_until 20 asked_times ReplaceStorage 2
	mv "$H/scm0/answer.ReplaceStorage" "$H/scm0/answer.busy"
	wait $client
	grep -q 'dev-replace operation performed successfully' "$H/replace.out"
}

@test "LEDs: one question a controller, all or those named" {
	device_system
	answer LedManage '{"device": {"ctrlr": {"pci_addr": "0000:80:00.0", "led_state": "QUICK_BLINK"}}}'
	dmg storage led identify $U1,$U2 --timeout 3 | grep -q 'TrAddr:0000:80:00.0 LED:QUICK_BLINK'
	[ "$(calls LedManage | wc -l)" = 1 ]
	[[ $(calls LedManage) == *"ids=0000:80:00.0"*"led_duration_mins=3"* ]]
	answer LedManage '{"status": -1010}'
	run dmg storage led check
	[ "$status" = 1 ]
	[[ $output == *"rank 0: 0000:80:00.0 DER_NOSYS(-1010)"*"0000:81:00.0 DER_NOSYS(-1010)"* ]]
	run dmg storage led check frog
	[ "$status" = 1 ]
	[[ $output == *'"frog"'* ]]
	answer SmdDevs '{"devices": [{"uuid": "'$U2'", "ctrlr": {"dev_state": "NORMAL"}}]}' # a file
	run dmg storage led check $U2
	[ "$status" = 1 ]
	[[ $output == *" device UUID $U2 not resolved to a PCI address"* ]]
}

@test "before a format and without engines the answer says so" {
	start_server
	wait_until 20 await_format
	run dmg storage query list-devices
	[ "$status" = 1 ]
	[[ $output == *"not started"* ]]
	run dmg storage led check
	[ "$status" = 1 ]
	dmg storage query usage # there are no block devices
	stop_server
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/aio0" >>"$H/conf/server.yml"
	start_server
	wait_until 20 await_format
	dmg storage scan
	run dmg storage query usage
	[ "$status" = 1 ]
	[[ $output == *"the usage of the block devices is unknown"* ]]
}
