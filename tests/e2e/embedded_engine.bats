#!/usr/bin/env bats
# The embedded engine under a real server: devices, a full disk, rank authentication, other engines.
load lib

setup() {
	export AGENT_KEY=rsa:2048
	new_host "$([[ $BATS_TEST_DESCRIPTION == 'two ranks'* ]] && echo 2 || echo 1)"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
}
teardown() { end_host; }

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
logged() { grep -q "$1" "$H/log/server.out"; }
format() {
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks "$1"
}
start() {
	start_server
	await_ranks "$1"
}
devices() { dmg_json storage query list-devices | jq -r '.. | .devices? // empty | .[] | "\(.uuid) \(.ctrlr.dev_state)"'; }
fabric_port() { sed -n 's/.*fabric_iface_port: //p' "$H/conf/server.yml" | head -n 1; }
fill_disk() { cat /dev/zero >>"$H/scm0/filler" 2>/dev/null || true; }

@test "a device is reported while it is missing, and found under a new name" {
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 2\n' "$H/aio0" >>"$H/conf/server.yml"
	config_set /disable_hugepages/d
	format 1
	dmg pool create --scm-size=64MiB --nvme-size=1GiB tank
	kv cont create tank box
	head -c 350000 /dev/urandom >"$H/value"
	kv put tank box large "$H/value"
	kv put -v x tank box small
	before=$(devices)

	stop_server
	mv "$H/aio0" "$H/renamed"
	start 1
	logged "device ${before% *} is missing (last seen at $H/aio0)"
	[ "$(devices)" = "${before% *} UNPLUGGED" ]
	[[ $(dmg storage query list-devices --health) == *UNPLUGGED* ]]
	[[ $(dmg pool query tank 2>&1) == *"missing or faulty"* ]]
	[ "$(kv get tank box small)" = x ]

	stop_server
	sed -i s/aio0/renamed/ "$H/conf/server.yml" "$H/scm0/daos_nvme.conf"
	start 1
	[ "$(devices)" = "$before" ]
	dmg pool create --scm-size=64MiB --nvme-size=1GiB vat
	kv cont create vat box
	head -c 500000 /dev/urandom | kv put vat box other
	kv get tank box large | cmp - "$H/value"
	[[ $(dmg pool query tank 2>&1) != *"missing or faulty"* ]]
}

@test "values are read on a full disk, also after a restart" {
	mount -t tmpfs -o size=128m tmpfs "$H/scm0" || skip "cannot mount a file system"
	format 1
	dmg pool create --scm-size=32MiB tank
	kv cont create tank box
	kv put -v x tank box key
	fill_disk
	for _ in {1..40}; do # enough to make the pool service extend its log
		[ "$(kv get tank box key)" = x ]
	done
	wait_until 20 logged "file system $H/scm0 is full"

	stop_server
	fill_disk
	start 1
	fill_disk
	[ "$(kv get tank box key)" = x ]
	dmg pool destroy --recursive tank
}

@test "two ranks share a secret key and refuse rank messages without it" {
	config_set 's/control_log_mask: DEBUG/control_log_mask: TRACE/; s/log_mask: INFO/log_mask: DEBUG/'
	format 2
	# An empty group map of version 1000, a failure detection message, a pool replica's message.
	[ "$("$LIB/fabric_client" "$(fabric_port)" 200 ffffffff08e807)" = 'Permission denied, status 0' ]
	[ "$("$LIB/fabric_client" "$(fabric_port)" 100 00)" = 'Permission denied, status 0' ]
	[ "$("$LIB/fabric_client" "$(fabric_port)" 500 '')" = 'Success, status -1001' ]
	wait_until 20 logged 'not signed with the rank key'

	key=$(cat "$H/scm1/daos_sys/rank_key")
	[ "$(stat -c '%a %s' "$H/scm1/daos_sys/rank_key")" = '600 64' ]
	stop_server
	rm "$H"/scm?/daos_sys/rank_key # the database has it
	start 2
	[ "$(cat "$H"/scm?/daos_sys/rank_key)" = "$key$key" ]
	stop_server
	rm -r "$H/scm0/control_raft" "$H/scm0/superblock" # a database without a key takes the engines'
	format 2
	[ "$(cat "$H"/scm?/daos_sys/rank_key)" = "$key$key" ]
	dmg pool create --scm-size=32MiB tank

	{
		dmg system get-attr
		dmg system get-prop
		for pid in $(engine_pids); do
			cat "/proc/$pid/cmdline" "/proc/$pid/environ"
		done
	} >"$H/log/shown"
	run grep -rl "$key" "$H/log" "$H/run"
	[ "$status" = 1 ]
	run dmg system get-attr mgmt.rank_key
	[ "$status" = 1 ]
}

@test "a libdaos client and the other engine's storage point to engine_path" {
	format 1
	"$LIB/fabric_client" "$(fabric_port)" mercury
	wait_until 20 logged 'libdaos.*engine_path'

	stop_server
	config_line 'engine_path: /bin/true'
	start_server
	wait_until 20 logged 'embedded engine wrote this storage, but engine_path'
	run logged 'Starting I/O Engine'
	[ "$status" = 1 ]

	stop_server
	config_set /engine_path/d
	printf PMEMOBJ >"$H/foreign"
	truncate -s 128M "$H/foreign"
	cp "$H/foreign" "$H/scm0/daos_sys/sys_db"
	start_server
	wait_until 20 logged 'set engine_path to the engine that owns this storage'
	cmp "$H/foreign" "$H/scm0/daos_sys/sys_db"
}
