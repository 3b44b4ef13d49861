#!/usr/bin/env bats
# Stops, shutdowns and refused commands leave the stored data as it is.
bats_require_minimum_version 1.5.0
load lib

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() {
	if [ "${N_HOSTS:-0}" -gt 0 ]; then end_hosts; else end_host; fi
}

logged() { grep -q -- "$1" "$H/log/server.out"; }
kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
value_is_readable() { [ "$(kv get tank box key)" = precious ]; }
replica_state_is() { dmg system replica list | grep -q "^$NET.$1:.* $2 "; }

add_file_device() {
	mkdir "$H/devices"
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/devices/0" >>"$H/conf/server.yml"
	config_set '/disable_hugepages/d'
}

@test "with control metadata the embedded engine keeps its ramdisk, and its loss is reported" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	new_host
	config_set 's/class: dir/class: ram\n    scm_size: 4/'
	config_line "control_metadata: {path: $H/meta}"
	add_file_device
	echo '    bdev_roles: [wal, meta, data]' >>"$H/conf/server.yml"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	start_server --auto-format
	await_ranks 1
	pool=$(dmg_json pool create --scm-size 64M tank | jq -er .response.uuid)
	kv cont create tank box
	kv put -v precious tank box key

	dmg system stop
	[ -d "$H/scm0/$pool" ]
	stop_server
	start_server --auto-format
	await_ranks 1
	wait_until 20 value_is_readable
	run ! logged 'ramdisk .* was lost'

	stop_server
	umount "$H/scm0"
	start_server --auto-format
	wait_until 20 logged 'ramdisk .* was lost'
}

@test "with control metadata a rank is replaced after its superblock or its directory was deleted, unless a pool uses it" {
	local path
	[ "$(id -u)" = 0 ] || skip "needs root"
	use_metadata() {
		config_set 's/class: dir/class: ram\n    scm_size: 4/'
		config_line "control_metadata: {path: $H/meta}"
		add_file_device
		echo '    bdev_roles: [wal, meta, data]' >>"$H/conf/server.yml"
	}
	new_hosts 2 1
	on 2 use_metadata
	each_host start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 64M --ranks 1 tank
	on 2 stop_server
	mv "$H/2/meta/daos_control/engine0/superblock" "$H/superblock"
	on 2 start_server
	on 2 wait_until 20 await_format
	run -1 dmg storage format --replace -l "$NET.2"
	[[ $output == *"nothing was changed"*"the leader has not agreed"* ]]
	on 2 stop_server
	mv "$H/superblock" "$H/2/meta/daos_control/engine0"
	on 2 start_server
	await_ranks 2
	dmg pool query tank
	dmg pool destroy tank
	on 2 stop_server
	unlisted=$H/2/scm0/11111111-2222-4333-8444-555555555555
	mkdir "$unlisted"
	mv "$H/2/meta/daos_control/engine0/superblock" "$H"
	on 2 start_server
	on 2 wait_until 20 await_format
	run -1 dmg storage format --replace -l "$NET.2"
	[[ $output == *"nothing was changed"*"does not list"* && -d $unlisted ]]
	mv "$H/superblock" "$H/2/meta/daos_control/engine0"
	for path in engine0/superblock engine0; do
		on 2 stop_server
		umount "$H/2/scm0"
		rm -r "$H/2/meta/daos_control/$path"
		on 2 start_server
		on 2 wait_until 20 await_format
		dmg storage format --replace -l "$NET.2"
		on 2 wait_until 30 logged 'is ready: rank=1'
		await_ranks 2
	done
}

@test "the place of a disk that is not mounted is not formatted" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	new_host
	mount -t tmpfs disk "$H/scm0"
	start_server --auto-format
	await_ranks 1
	stop_server
	umount "$H/scm0"
	run_server --auto-format
	[[ $status != 0 && $output == *"was on a file system at $H/scm0, which is not mounted"* ]]
	start_server
	run -1 dmg storage format
	[ -z "$(ls -A "$H/scm0")" ]
	rm "$H/run/mount_point.0"
	dmg storage format --wait
}

@test "a replacement is awaited while the host's other rank is stopped" {
	local rank
	new_system 2
	rank=$(sed -n 's/^rank: //p' "$H/scm1/superblock")
	stop_server
	find "$H/scm1" -mindepth 1 -delete
	start_server
	wait_until 20 engines_ready 1
	dmg system stop --ranks 0
	dmg storage format --replace -l 127.0.0.1 --wait
	rank_is "$rank" joined
	rank_is 0 stopped
}

@test "a refused forced format and an empty rank list stop no engine" {
	new_hosts 2 1
	on 2 add_file_device
	each_host start_server --auto-format
	await_ranks 2
	engine=$(on 2 engine_pids)

	mv "$H/2/devices" "$H/2/elsewhere"
	run -1 dmg storage format --force -l "$NET.2"
	[[ $output == *"nothing was changed"*"no directory"* ]]
	is_running "$engine"

	for command in 'system stop --ranks' 'system stop --rank-hosts' 'system start --ranks' \
		'pool create -s 64M tank --ranks' 'pool exclude tank --ranks 1 --target-idx'; do
		read -ra words <<<"$command"
		run -1 dmg "${words[@]}" ''
		[[ $output == *"the list is empty"* ]]
	done
	dmg system query --ranks ''
	all_joined 2

	mv "$H/2/elsewhere" "$H/2/devices"
	dmg storage format --force -l "$NET.2"
	run ! kill -0 "$engine"
}

@test "an erase resets no rank while another still runs" {
	new_hosts 2 1
	each_host start_server --auto-format
	await_ranks 2
	dmg system stop --ranks 0
	engine=$(on 2 engine_pids)
	kill -STOP "$engine" # it must not notice its exclusion
	dmg system exclude --ranks 1
	run dmg system erase
	kill -CONT "$engine"
	[[ $status = 1 && $output == *"rank 1: nothing was erased"* ]]
	[ -e "$H/1/scm0/superblock" ]
}

@test "a shutdown waits for a running format" {
	new_host
	add_file_device
	touch "$H/devices/0"
	start_server
	wait_until 20 await_format
	# A lease blocks the format when it opens the file, until the holder exits.
	python3 -c 'import fcntl, os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
fcntl.fcntl(os.open(sys.argv[1], os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_RDLCK)
print("held", flush=True)
signal.sigwait([signal.SIGIO])
print("blocked", flush=True)
signal.pause()' "$H/devices/0" >"$H/lease" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 grep -q held "$H/lease"
	dmg storage format 3>&- &
	format=$!
	wait_until 20 grep -q blocked "$H/lease"
	kill -TERM "$SERVER_PID"
	wait "$format" || true # its connection is closed
	kill "$EXTRA_PIDS"
	wait "$SERVER_PID"
	SERVER_PID=
	logged 'devices/0 formatted'
}

@test "a replica that cannot open its database is not listed as starting" {
	new_hosts_system 3
	on 3 stop_server
	for file in "$H"/3/scm0/control_raft/metadata*; do
		printf '%032d' 1 >"$file"
	done
	on 3 start_server
	wait_until 20 replica_state_is 3 'database stopped'
}

@test "a join with another provider names the leader that set the system's" {
	new_hosts 2 1
	on 1 config_set 's/^provider: .*/provider: ofi+sockets/'
	each_host start_server --auto-format
	on 2 wait_until 20 logged "does not match system provider.*leader $NET.1:$PORT"
}

@test "storage of another engine than the embedded one is refused if it lacks the rank's last start" {
	new_hosts 2 1
	on 2 config_line "engine_path: $LIB/fake_engine"
	on 2 config_set 's/^  log_mask: INFO/&\n  env_vars: ["FAKE_ENGINE=listen;notify;pools"]/'
	each_host start_server --auto-format
	await_ranks 2
	on 2 stop_server KILL
	cp -a "$H/2/scm0" "$H/older"
	on 2 start_server
	on 2 wait_until 30 logged 'is ready: rank=1'
	on 2 stop_server
	rm -r "$H/2/scm0"
	mv "$H/older" "$H/2/scm0"
	on 2 start_server
	on 2 wait_until 30 logged 'older than the last start'
	run ! dmg system start --ranks 1
	[[ $output == *'older than the last start'* ]]

	rm "$H/2/scm0/superblock.starts"
	dmg system start --ranks 1 --wait
}
