#!/usr/bin/env bats
# Formats of storage that an engine has used before.
bats_require_minimum_version 1.5.0
load lib

teardown() {
	if [ "${N_HOSTS:-0}" -gt 0 ]; then end_hosts; else end_host; fi
}

logged() { [ "$(grep -c -- "$1" "$H/log/server.out")" -ge "${2:-1}" ]; }
create_pool() { dmg_json pool create --scm-size 64M tank | jq -er .response.uuid; }

@test "a format after an erase removes the old pools" {
	new_system
	pool=$(create_pool)
	[ -d "$H/scm0/$pool" ]
	dmg system stop
	dmg system erase
	wait_until 20 dmg storage format
	wait_until 20 engines_ready 2
	[ -z "$(find "$H/scm0" -name "*$pool*" -o -name superblock.erased)" ]
	create_pool
}

@test "after an erase all hosts wait for the format, until they start with --auto-format again" {
	logged_since_erase() { sed -n '/starting over/,$p' "$H/log/server.out" | grep "$1"; }
	new_hosts 2 1
	each_host start_server --auto-format
	await_ranks 2
	dmg system stop
	dmg system erase
	on 1 wait_until 20 logged_since_erase 'format required'
	[ -z "$(on 1 logged_since_erase 'scm0 formatted')" ]
	dmg storage format --wait
	await_ranks 2

	dmg system stop
	dmg system erase
	each_host stop_server
	each_host start_server --auto-format
	await_ranks 2
}

@test "a system of replicas alone formats itself after an erase, with --auto-format" {
	new_host
	start_server --auto-format
	await_ranks 1
	dmg system stop
	dmg system erase
	wait_until 20 engines_ready 2
	await_ranks 1
}

lose_superblock() {
	stop_server
	rm "$H/scm0/superblock"
	start_server
	wait_until 20 await_format
}

@test "a rank that lost its superblock is replaced, but its pool data is not removed without consent" {
	new_hosts 2 1
	each_host start_server --auto-format
	await_ranks 2
	on 2 lose_superblock
	dmg system exclude --ranks 1
	run dmg storage format --replace -l "$NET.2"
	on 2 wait_until 10 logged 'join failed: .*administratively excluded'
	on 2 wait_until 20 logged 'exited with status'
	dmg system clear-exclude --ranks 1
	dmg storage format --replace -l "$NET.2"
	await_ranks 2

	# a refused replacement is repeated after a restart
	on 2 lose_superblock
	dmg system exclude --ranks 1
	run dmg storage format --replace -l "$NET.2"
	on 2 wait_until 10 logged 'join failed: .*administratively excluded'
	on 2 stop_server
	dmg system clear-exclude --ranks 1
	on 2 start_server --auto-format
	await_ranks 2
	rank_is 1 joined
	[ ! -e "$H/2/scm0/superblock.replace" ]

	pool=$(create_pool)
	on 2 lose_superblock
	run dmg storage format --replace -l "$NET.2"
	[ "$status" = 1 ]
	[[ $output == *"superblock is missing"*"the leader has not agreed"*tank* ]]
	[ -d "$H/2/scm0/$pool" ]
}

add_file_device() {
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/aio" >>"$H/conf/server.yml"
	config_set '/disable_hugepages/d'
}
is_labelled() { [ "$(head -c 8 "$H/aio")" = DAOSCDEV ]; }
label() { head -c 512 "$H/aio" | cksum; }

@test "a used device beside blank SCM is erased only when the leader releases it, or there is no system" {
	local before
	new_hosts 2 1
	each_host add_file_device
	each_host start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 64M --nvme-size 1GiB --ranks 1 tank
	on 2 stop_server
	on 2 is_labelled
	before=$(on 2 label)

	# The operating system is new, and the disk with the SCM is not mounted.
	mv "$H/2/scm0" "$H/2/disk"
	rm -f "$H/2/run"/mount_point.*
	on 2 start_server --auto-format
	on 2 wait_until 60 logged 'aio may hold pool data, and the leader has not agreed'
	run dmg storage format --dry-run -l "$NET.2"
	[[ $output == *refused*"the leader has not agreed"* ]]
	for option in --verbose --replace; do
		run -1 dmg storage format "$option" -l "$NET.2"
		[[ $output == *"nothing was changed"*"pool tank"*"storage is mounted"*--force* ]]
	done
	[ "$(on 2 label)" = "$before" ]

	# All SCM is wiped by hand. The host waits for the replica, which has no system any more.
	each_host stop_server
	rm -r "$H/1/scm0"/* "$H/2/disk"
	on 2 start_server --auto-format
	on 2 wait_until 20 logged 'auto-format waits for the replicas'
	[ "$(on 2 label)" = "$before" ]
	on 1 start_server --auto-format
	await_ranks 2
	[ "$(on 2 label)" != "$before" ]
}

@test "a used device that a pool was extended to is kept while the system is stopped" {
	new_hosts 2 1
	each_host add_file_device
	each_host start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 64M --nvme-size 1GiB --ranks 0 tank
	dmg pool extend tank --ranks 1
	dmg system stop
	on 2 stop_server
	rm -r "$H/2/scm0"
	on 2 start_server
	run -1 dmg storage format -l "$NET.2"
	[[ $output == *"pool tank does not answer"*"dmg system start"* ]]
	on 2 is_labelled
}

pool_is_examined() { dmg_json system health --refresh | jq -e '.response.problems | all(.pool == "")'; }

@test "a used device that no pool has is formatted while the system is stopped, also under a later leader" {
	new_hosts 2 1
	each_host add_file_device
	on 1 start_server --auto-format
	await_ranks 1
	on 2 start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 64M --nvme-size 1GiB --ranks 0 tank
	on 1 stop_server
	on 1 start_server
	wait_until 30 dmg pool query tank
	wait_until 30 pool_is_examined
	dmg system stop
	on 2 stop_server
	rm -r "$H/2/scm0"
	on 2 start_server
	dmg storage format -l "$NET.2"
}

@test "the first replica of a new system erases a used device while the others are not started" {
	new_hosts 3 3
	on 1 add_file_device
	on 2 add_file_device
	echo used | tee "$H/1/aio" >"$H/2/aio"
	on 1 start_server
	run -1 dmg storage format --replace -l "$NET.1"
	[[ $output == *"does not say whether a pool needs it"* ]]
	dmg storage format -l "$NET.1" --wait
	on 2 start_server
	dmg storage format -l "$NET.2" --wait
}

@test "an engine that is added to a replica is formatted by the command that health names" {
	new_system
	pool=$(create_pool)
	stop_server
	write_host 2 "'127.0.0.1:$PORT'"
	start_server
	wait_until 20 await_format
	wait_until 20 rank_is 0 joined
	run dmg system health --refresh
	[[ $output == *"dmg storage format -l 127.0.0.1:$PORT"* ]]
	dmg storage format -l "127.0.0.1:$PORT" --wait
	wait_until 20 rank_is 1 joined
	[ -d "$H/scm0/$pool" ]
	run dmg storage format -l "127.0.0.1:$PORT"
	[[ $status = 1 && $output == *"running system"* ]]
}

@test "a replica that has lost one of two engines begins no database with --auto-format" {
	new_system 2
	stop_server
	find "$H/scm0" -mindepth 1 -delete
	start_server --auto-format
	wait_until 60 logged 'no replica that it knows has the system database'
	[ ! -e "$H/scm0/control_raft" ]
}
