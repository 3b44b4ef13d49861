#!/usr/bin/env bats
# What the manual says about truncations and snapshots, under dfuse and the coreutils, with the default sizes.
# shellcheck disable=SC2016 # the scripts of `both` are expanded later
bats_require_minimum_version 1.5.0
# shellcheck source=workloads.bash
. "$BATS_TEST_DIRNAME/workloads.bash"

WRONG_LIVE='live files: [1-9]'
WRONG_SNAPSHOT='snapshots: [1-9]'

failures_in_log() { [ "$(cat "$H"/*/log/engine0.log* | grep -ac 'Reclaim fail \[completed')" -ge "$1" ]; }

fail_to_rebuild() {
	UNCORRECTED=1 modelled_site 3
	posix_box box rd_fac:1,cksum:crc32 --file-oclass RP_2G1
	both box 'for i in $(seq 16); do dd if=$DATA of=$i bs=2M status=none; done'
	take_snapshot box
	both box 'truncate -s 600k *'
	dmg pool exclude tank --ranks 2
	wait_until 300 failures_in_log 2
	grep -aqs 'Akey punch is not supported' "$H"/*/log/engine0.log*
}

health_reports_failures() {
	expect 'ERROR. POOL_REBUILD_FAILED.*again and again with DER_INVAL.*Failing rebuilds' health
	run -1 grep POOL_REBUILDING "$H/report"
}

@test "remedy: a rebuild that keeps failing ends once the snapshot is destroyed" {
	fail_to_rebuild
	health_reports_failures
	destroy_snapshot box "$snapshot"
	wait_until 300 is_rebuilt tank 2
	compare_all
}

@test "remedy: a rebuild that keeps failing ends once the engines have corrections" {
	fail_to_rebuild
	health_reports_failures
	dmg system stop
	each_host stop_server
	each_host config_set /^disable_engine_corrections/d
	start_site ours
	wait_until 300 is_rebuilt tank 2
	compare_all
}

# ---- faults of the client, which remain ----

# The live file becomes shorter than that of the snapshot, which is mounted.
shorten_after_snapshot() {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2G1
	both box 'head -c 1500k $DATA >file'
	take_snapshot box
	both box 'truncate -s 600k file'
	DFUSE_OPTIONS=--snap-epoch=$((snapshot)) mount_box box "$H/snapshot"
	[ "$(stat -c %s "$H/snapshot/file")" = 1536000 ]
}

check_box() { upstream_path "$BATS_TEST_DIRNAME/workload_check.py" tank "$H/copies" box; }
is_restored() { cmp "$H/restored" "$H/copies/snap/box/$snapshot/file"; }

# The checker only counts this defect.
copies_whole_file() {
	check_box
	cp "$H/snapshot/file" "$H/restored"
	is_restored
}

@test "known: cp restores a file from a snapshot" {
	shorten_after_snapshot
	known_defect live-length ' 1 more read with the length of the live file.cmp: EOF on [^ ]*/restored' copies_whole_file
}

@test "remedy: a file is restored from a snapshot if the reads end with it" {
	shorten_after_snapshot
	file=$H/snapshot/file copy=$H/restored block engine-faults restore-a-file-from-a-snapshot.1
	file=$H/snapshot/file copy=$H/restored run ! block engine-faults restore-a-file-from-a-snapshot.1 # it overwrites nothing
	is_restored
	check_box

	# The checker excuses no other difference in the file.
	printf other | dd of="$H/copies/snap/box/$snapshot/file" bs=1 seek=1500000 conv=notrunc status=none
	finds "$WRONG_SNAPSHOT"
}

@test "known: a truncation to one byte beyond a chunk keeps that byte, and gives that length" {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2G1
	both box 'tr "\0" x <$DATA >file; truncate -s 1048577 file'
	if [ "$(cell_of truncation-past-chunk)" = fixed ]; then
		check_box
	else
		known_defect truncation-past-chunk \
			"has the size 2097152 and returns 2097152 of 1048577 bytes; 1 are wrong, from 1048576.*$WRONG_LIVE" check_box
	fi
}
