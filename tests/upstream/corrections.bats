#!/usr/bin/env bats
# Each fault of spec/engine-defects.md gives wrong bytes without its correction, and none with it.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

reads_wrong() {
	local status=0
	read_all || status=$?
	[ $status = 1 ]
}

check_finds_damage() {
	run -1 containers_are_consistent
	grep '^inconsistent: [1-9]' "$H"/check-*.out
}

# Wrong parity can read right while the old versions that it describes exist.
await_old_data_dropped() { await_pass vos "$written"; }

reintegrate_the_leader() {
	local box
	modelled_site 3
	leader=$(pool_field .svc_ldr)
	moves 2 dmg system drain --ranks "$leader"
	for box in 1 2 3 4; do # only the first batch of each is skipped
		new_box RP_2G1 box$box
	done
	FILES=20 PAUSE_S=0 client write 20 "${BOXES[@]}"
	[ "$(pool_field .svc_ldr)" = "$leader" ]
	moves 0 dmg system reintegrate --ranks "$leader"
}

@test "off: the reintegration of a pool's leader skips objects" {
	UNCORRECTED=1 reintegrate_the_leader
	check_finds_damage # a read can get the other replica
}

@test "on: the reintegration of a pool's leader skips nothing" {
	reintegrate_the_leader
	containers_are_consistent
	lose_rank $(((leader + 1) % 3))
	read_all
}

# The returning targets lack the containers, and several writes of each client arrive at once.
reintegrate_under_writers() {
	local box jobs=()
	modelled_site 3
	leader=$(pool_field .svc_ldr)
	moves 2 dmg system drain --ranks "$leader"
	for box in 1 2 3 4; do
		new_box RP_2GX box$box
		mount_box box$box
		jobs+=("--name=$box" "--directory=$H/box$box")
	done
	fio --thread --numjobs=3 --rw=randwrite --bs=4k --size=4m --time_based --runtime=3600 --ioengine=psync \
		--fallocate=none --create_on_open=1 --invalidate=0 "${jobs[@]}" >"$H/writers.out" 2>&1 3>&- &
	LOAD_PID=$!
	wait_until 120 test -s "$H/box4/4.2.0"
	dmg system reintegrate --ranks "$leader"
}
engines_logged() { grep -aqs "$1" "$H"/*/log/engine0.log*; }

@test "off: clients that race to open a container stop it on a returning target" {
	UNCORRECTED=1 reintegrate_under_writers
	wait_until 60 engines_logged 'revert pool map: DER_SHUTDOWN'
	engines_logged 'ds_cont_tgt_open.*DER_EXIST'
}

@test "on: clients that race to open a container let the target return" {
	reintegrate_under_writers
	wait_until 600 is_rebuilt tank 0
	run -1 engines_logged 'ds_cont_tgt_open.*DER_EXIST'
	run -1 grep -i error "$H/writers.out"
}

restart_after_overwrites() {
	modelled_site 3
	dmg pool set-prop tank self_heal:rebuild # however long the restart takes
	new_box EC_2P1G1
	await_pass vos "$(epoch)"
	FILES=12 PAUSE_S=0 client write 200 "${BOXES[@]}"
	written=$(epoch)
	dmg system stop --force --ranks 1
	dmg system start --ranks 1
	wait_until 120 all_joined 3
	await_old_data_dropped
	lose_rank 2
}

@test "off: a restart after overwrites leaves wrong parity" {
	UNCORRECTED=1 restart_after_overwrites
	reads_wrong
}

@test "on: a restart after overwrites leaves right parity" {
	restart_after_overwrites
	read_all
}

# Keys get overwrites from before and after the change of the map. Later ones would repair their stripes.
drain_under_overwrites() {
	modelled_site 4
	new_box EC_2P1G1
	FILES=12 PAUSE_S=0 start_writers "${BOXES[@]}"
	moves 2 drain_and_stop_writing
	await_old_data_dropped
	lose_rank 2
}
drain_and_stop_writing() {
	await_steps 200
	dmg pool drain tank --ranks 3
	wait_until 60 is_scanning
	stop_writers
	written=$(epoch)
}
is_scanning() { grep -aqs 'rebuild_tgt_scan_handler' "$H"/*/log/engine0.log*; }

@test "off: a drain under overwrites leaves wrong blocks" {
	UNCORRECTED=1 drain_under_overwrites
	reads_wrong
}

@test "on: a drain under overwrites leaves right blocks" {
	drain_under_overwrites
	read_all
}

# The target that gets the parity has the container, but no client has written to it there.
drain_after_overwrites() {
	local box
	modelled_site 4
	for box in 1 2 3 4 5 6; do
		new_box EC_2P1G1 box$box
	done
	await_pass vos "$(epoch)"
	FILES=1 PAUSE_S=0 client write 20 "${BOXES[@]}"
	moves 2 dmg pool drain tank --ranks 3
	written=$(epoch)
	await_old_data_dropped
	lose_rank 2
}

@test "off: the parity that a drain has moved stays out of date" {
	UNCORRECTED=1 drain_after_overwrites
	reads_wrong
}

@test "on: the parity that a drain has moved is brought up to date" {
	drain_after_overwrites
	read_all
}

# A rebuild of data takes its epochs from parity that an earlier rebuild has written.
rebuild_twice() {
	modelled_site 5
	new_box EC_2P2G1
	dmg pool set-prop tank reclaim:disabled # as if aggregation were behind
	FILES=40 PAUSE_S=0 client write 240 "${BOXES[@]}"
	written=$(epoch)
	moves 2 dmg pool drain tank --ranks 4
	moves 4 dmg pool drain tank --ranks 3
	dmg pool set-prop tank reclaim:time
	await_old_data_dropped
}

@test "off: two rebuilds in a row leave wrong blocks" {
	UNCORRECTED=1 rebuild_twice
	check_finds_damage
}

@test "on: two rebuilds in a row leave right blocks" {
	rebuild_twice
	containers_are_consistent
	read_all
}

drain_under_small_overwrites() {
	modelled_site 4
	new_box EC_2P1G1
	dmg pool set-prop tank reclaim:disabled
	FILES=10 PAUSE_S=0 MAX_BYTES=100 start_writers "${BOXES[@]}"
	await_steps 300
	moves 2 drain_and_stop_writing
}

@test "off: a drain loses small overwrites" {
	UNCORRECTED=1 drain_under_small_overwrites
	reads_wrong
}

@test "on: a drain keeps small overwrites" {
	drain_under_small_overwrites
	read_all
}

drain_after_truncations() {
	modelled_site 4
	new_box EC_2P1G1
	dmg pool set-prop tank reclaim:disabled
	FILES=16 PAUSE_S=0 TRUNCATE=1 client write 300 "${BOXES[@]}"
	moves 2 dmg pool drain tank --ranks 3
}

@test "off: a drain after truncations leaves wrong blocks" {
	UNCORRECTED=1 drain_after_truncations
	lose_rank 2
	reads_wrong
}

@test "on: a drain after truncations leaves right blocks" {
	drain_after_truncations
	dmg pool set-prop tank reclaim:time
	await_pass ec "$(epoch)"
	lose_rank 2
	read_all
}

overwrite_after_snapshot() {
	modelled_site 3
	new_box EC_2P1G1
	PAUSE_S=0 client write 6 "${BOXES[@]}"
	daos container create-snap tank "${BOXES[0]}"
	PAUSE_S=0 client write 100 "${BOXES[@]}"
	written=$(epoch)
	await_old_data_dropped
	lose_rank 2
}

@test "off: overwrites after a snapshot leave wrong blocks" {
	UNCORRECTED=1 overwrite_after_snapshot
	reads_wrong
}

@test "on: overwrites after a snapshot leave right blocks" {
	overwrite_after_snapshot
	read_all
}

# The server cannot correct the following two. engine_faults.bats has the first with synchronous commits.
@test "off: a restart under writes gives stale reads" {
	local status=0 round
	BATCHED=32 modelled_site 3
	dmg pool set-prop tank self_heal:rebuild
	# A read must come before the engine's resync, which one restart can miss.
	for ((round = 0; round < 8 && status == 0; round++)); do
		daos container create tank "load$round"
		start_load tank "load$round"
		dmg system stop --force --ranks 1
		dmg system start --ranks 1
		wait_until 120 all_joined 3
		stop_load || status=$?
	done
	[ $status = 3 ]
}

@test "off: reads miss values during a second rebuild" {
	modelled_site 3
	new_box RP_3G1
	FILES=48 PAUSE_S=0 client write 48 "${BOXES[@]}"
	moves 1 dmg pool exclude tank --ranks 0 --target-idx 1
	dmg pool exclude tank --ranks 1 --target-idx 1
	reads_wrong
	wait_until 300 read_all
}
