#!/usr/bin/env bats
# The ways to start a system again that sites have used since the first releases, and what their scripts search for.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load generations

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

rank_at() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
wipe_scm() { find "$H/scm0" -mindepth 1 -delete; }
add_file_device() {
	printf '  - {class: file, bdev_list: [%s], bdev_size: 1}\n' "$H/device" >>"$H/conf/server.yml"
	config_set /disable_hugepages/d
}
# It has no superblock, and a replica has started over.
is_erased() { [ ! -e "$H/scm0/superblock" ] && { ! logged 'system is erased' || sed -n '/system is erased/,$p' "$H/log/server.out" | grep -q 'format required'; }; }
# formats_new_system RANKS [OPTION…]: the attribute of the last system is gone.
formats_new_system() {
	dmg storage format --wait "${@:2}" && all_joined "$1" && [ "$(attr v)" = null ] && dmg system set-attr v:old
}
two_hosts_with_devices() {
	new_hosts 2 1
	each_host add_file_device
	each_host start_server
	formats_new_system 2
}

erase_and_format() {
	dmg system stop
	dmg system erase
	each_host wait_until 30 is_erased
	formats_new_system 2
}
wipe_by_hand_and_format() {
	each_host stop_server
	each_host wipe_scm
	each_host start_server
	formats_new_system 2
}
# The engine of host 2 still runs.
force_after_replica_lost_storage() {
	kill_host 1
	on 1 wipe_scm
	on 1 start_server
	formats_new_system 2 --force "$@"
}
# Host 1 becomes a system of its own, whose database stays closed because a device was added.
force_one_host() {
	on 2 stop_server
	on 1 stop_server
	on 1 wipe_scm
	on 1 config_set '/class: file/d'
	on 1 start_server
	on 1 formats_new_system 1
	on 1 stop_server
	on 1 add_file_device
	on 1 start_server
	on 1 dmg storage format --wait --force
	[ "$(on 1 attr v)" = null ]
}

@test "an erase, a wipe by hand and a forced format each give a new system" {
	two_hosts_with_devices
	erase_and_format
	wipe_by_hand_and_format
	force_after_replica_lost_storage
	force_after_replica_lost_storage -l "$NET.[1-2]"
	force_one_host
	on 1 formats_new_system 1 --force --discard-database -l "$NET.1"
}

# As in a cloud, where each host formats itself once at its boot. Host 2 has a used device, and comes first.
@test "a host formats itself before the replica boots, and again while the system is stopped" {
	local format
	new_hosts 2 1
	on 2 add_file_device
	echo used >"$H/2/device"
	on 2 start_server
	dmg storage format -l "$NET.2" >"$H/format.out" 2>&1 3>&- &
	format=$!
	on 2 wait_until 30 logged 'the format waits for the replicas'
	on 1 start_server
	dmg storage format -l "$NET.1"
	wait "$format"
	await_ranks 2

	# No pool has ever used host 2, which gets a new disk for its SCM.
	dmg pool create --scm-size=32MB --ranks "$(rank_at 1)" tank
	dmg system stop
	on 2 stop_server
	on 2 wipe_scm
	on 2 start_server
	dmg storage format -l "$NET.2"
}

@test "all replicas get new addresses" {
	local i
	new_hosts_system 3
	dmg pool create --scm-size=32MB tank
	dmg system stop
	each_host stop_server
	each_host config_set "s/$NET\.\([123]\)\b/$NET.1\1/g"
	write_control "'$NET.[11-13]'"
	on 1 ms recover --force >"$H/recovery" 2>&1
	each_host start_server
	for i in 1 2 3; do
		timeout 60 "$DMG" -o "$H/conf/control.yml" system set-address "$NET.$i" "$NET.1$i"
	done
	wait_until 30 all_joined 3
	wait_until 30 dmg pool query tank
	grep 'dmg system set-address' "$H/recovery"
	run -1 grep 'to keep it' "$H/recovery"
}

# As through ssh -t.
on_terminal() { script -qec "stty cols 80 rows 24; $(printf '%q ' "$DMG" -o "$H/conf/control.yml" "$@")" /dev/null </dev/null; }

@test "a terminal keeps a verdict whole, and gets the code and the reason as a pipe does" {
	new_host
	start_server
	run -1 on_terminal system query
	[[ $output == *'system is uninitialized (storage format required?)'* ]]
	dmg storage format --wait
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=32MB tank
	"$BIN/daos_kv" -o "$H/conf/kv.yml" cont create tank box
	dmg pool create --scm-size=32MB tank 2>&1 >/dev/null |
		grep '^ERROR: dmg: pool create failed: server: code = 609 description = '
	dmg pool destroy tank 2>/dev/null | grep '^Pool-destroy command failed: .*existing containers'
	run -1 on_terminal pool destroy tank
	[[ $output == 'Pool-destroy command failed: '*'existing containers'*'ERROR: dmg: '* ]]
	run -1 on_terminal pool create --scm-size=32MB tank
	[[ $output == *'ERROR: dmg: pool create failed: server: code = 609 description = '* ]]
	on_terminal pool create --scm-size=32MB vat | grep '^Creating DAOS pool with manual'
	stop_server
	run -1 on_terminal storage scan
	[[ $output == *'refused the connection'*'ERROR: dmg: 1 host had errors'* ]]
}
