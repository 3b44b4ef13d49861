#!/usr/bin/env bats
# The faults of spec/engine-defects.md that take a truncation or a snapshot, under dfuse and the coreutils.
# SERVER=upstream runs the cases that begin with "off" or "client" behind upstream's server.
# shellcheck disable=SC2016 # the scripts of `both` are expanded later
bats_require_minimum_version 1.5.0
# shellcheck source=workloads.bash
. "$BATS_TEST_DIRNAME/workloads.bash"

WRONG_LIVE='live files: [1-9]'
WRONG_SNAPSHOT='snapshots: [1-9]'

truncate_while_a_rank_is_out() {
	modelled_site 3
	posix_box box rd_fac:1,cksum:crc32
	both box 'for i in $(seq 24); do tr "\0" x <$DATA | dd of=$i bs=1M count=1 iflag=fullblock status=none; done'
	lose_rank 2
	both box 'for i in $(seq 24); do truncate -s $((i * 40000)) $i; done'
}

@test "off: a truncation while a rank is out zeroes the last byte" {
	UNCORRECTED=1 truncate_while_a_rank_is_out
	finds "$WRONG_LIVE"
	[[ $output == *'; 1 are wrong'* ]]
}

@test "on: a truncation while a rank is out keeps the last byte" {
	truncate_while_a_rank_is_out
	# A file that grows must still get its last record.
	both box 'for i in $(seq 12); do truncate -s $((i * 40000 + 200000)) $i; done'
	compare_all
}

# A file's name says what happens to it before the snapshot, and what after it.
change_around_a_snapshot() {
	both box 'for f in {none,overwrite,truncate}-{none,overwrite,truncate,rewrite,remove}.{1,2} truncate-truncate.{3..20}; do
		dd if=$DATA of=$f bs=2M status=none; done'
	both box 'for f in overwrite-*; do dd if=$DATA of=$f bs=260k count=1 seek=1 conv=notrunc status=none; done
		truncate -s 1500k truncate-*'
	take_snapshot box
	both box 'for f in *-overwrite.*; do dd if=$DATA of=$f bs=370k count=1 seek=1 conv=notrunc status=none; done
		for f in *-rewrite.*; do dd if=$DATA of=$f bs=2M status=none; done
		truncate -s 600k *-truncate.*
		rm *-remove.*'
}

change_replicated_files() {
	modelled_site 3
	posix_box box rd_fac:1,cksum:crc32 --file-oclass RP_2G1
	change_around_a_snapshot
}
failures_in_log() { [ "$(cat "$H"/*/log/engine0.log* | grep -ac 'Reclaim fail \[completed')" -ge "$1" ]; }

fail_to_rebuild() {
	UNCORRECTED=1 change_replicated_files
	dmg pool exclude tank --ranks 2
	wait_until 300 failures_in_log 2
	grep -aqs 'Akey punch is not supported' "$H"/*/log/engine0.log*
}

@test "off: the rebuild of replicated files fails again and again after a snapshot and a truncation" {
	fail_to_rebuild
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

@test "on: replicated files are rebuilt after a snapshot and a truncation" {
	change_replicated_files
	moves 2 dmg pool exclude tank --ranks 2
	dmg pool acknowledge tank
	lose_rank 1
	compare_all
}

drain_coded_files() {
	modelled_site 4
	posix_box box rd_fac:1,cksum:crc32 --file-oclass EC_2P1GX
	change_around_a_snapshot
	moves 2 dmg pool drain tank --ranks 3
	moves 0 dmg pool reintegrate tank --ranks 3
	moves 2 dmg pool drain tank --ranks 2
}

@test "off: drains undo truncations of erasure-coded files, and damage their snapshot" {
	UNCORRECTED=1 drain_coded_files
	finds "$WRONG_LIVE.*$WRONG_SNAPSHOT"
	[[ $output == *'in the live view has the size '[12]??????' '*' of 614400 bytes'* ]]
}

@test "on: drains keep truncations of erasure-coded files, and their snapshot" {
	drain_coded_files
	compare_all
	lose_rank 1
	compare_all
}

# Each rebuild of the parity moves the partial stripes to a later snapshot, the second one past their new parity.
overwrite_after_two_snapshots() {
	modelled_site 4
	posix_box box rd_fac:1,cksum:crc32 --file-oclass EC_2P1GX
	both box 'for i in $(seq 32); do dd if=$DATA of=$i bs=50k count=1 status=none; done'
	take_snapshot box
	moves 2 dmg pool drain tank --ranks 3
	both box 'for i in $(seq 32); do dd if=$DATA of=$i bs=1M count=1 conv=notrunc status=none; done'
	take_snapshot box
	await_pass vos "$(epoch)"
	moves 0 dmg pool reintegrate tank --ranks 3
	both box 'for i in $(seq 32); do dd if=$DATA of=$i bs=10k count=1 seek=1 conv=notrunc status=none; done'
	await_pass vos "$(epoch)"
	lose_rank 2
}

@test "off: an overwrite after two snapshots and two rebuilds leaves garbage" {
	UNCORRECTED=1 overwrite_after_two_snapshots
	finds "$WRONG_LIVE"
}

@test "on: an overwrite after two snapshots and two rebuilds leaves right parity" {
	overwrite_after_two_snapshots
	compare_all
}

# No rank fails. The two aggregations race for each file, so several containers give several chances.
destroy_snapshots_of_rewritten_files() {
	local box
	local -A snapshots
	modelled_site 3
	for box in a b c d; do
		posix_box $box rd_fac:1 --file-oclass EC_2P1G1
		both $box 'for i in $(seq 16); do dd if=$DATA of=$i bs=1M count=1 status=none; done'
		take_snapshot $box
		snapshots[$box]=$snapshot
		both $box 'for i in $(seq 16); do dd if=$DATA of=$i bs=600k count=1 status=none; done'
	done
	await_pass vos "$(epoch)"
	for box in a b c d; do
		destroy_snapshot $box "${snapshots[$box]}"
	done
	await_pass vos "$(epoch)"
}

@test "off: destroying a snapshot gives rewritten files their old length" {
	UNCORRECTED=1 destroy_snapshots_of_rewritten_files
	finds "$WRONG_LIVE"
	[[ $output == *'has the size 1048576 and returns 1048576 of 614400 bytes'* ]]
}

@test "on: destroying a snapshot keeps the length of rewritten files" {
	destroy_snapshots_of_rewritten_files
	compare_all
	lose_rank 1
	compare_all
}

# The rank leaves with overwrites that await aggregation. It resumes that a few seconds after its return,
# so it needs enough extents to be still discarding them.
return_during_aggregation() {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2GX --chunk-size 32768
	both box 'touch file'
	"$BATS_TEST_DIRNAME/dfs_write.py" "$UPSTREAM_BIN/../lib64/libdfs.so" tank box file scatter 90
	lose_rank 2
	both box 'truncate -s 0 file; truncate -s $((90 * 32))k file'
	await_pass ec "$(epoch)"
	moves 0 dmg pool reintegrate tank --ranks 2
	lose_rank 1
}

@test "off: a rank that returns during its aggregation brings truncated data back" {
	UNCORRECTED=1 return_during_aggregation
	finds "$WRONG_LIVE"
}

@test "on: a rank that returns during its aggregation brings nothing back" {
	return_during_aggregation
	compare_all
	run -1 grep -as 'discard object pool' "$H"/*/log/engine0.log*
}

# A rebuild starts 5 s after its command, so the first writes go to both places.
use_a_spare_twice() {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2G1
	moves 2 dmg pool drain tank --ranks 2
	moves 0 reintegrate_and_write
	both box 'truncate -s 600k *; truncate -s 2M *'
	moves 2 dmg pool drain tank --ranks 2
	lose_rank 1
}
reintegrate_and_write() {
	dmg pool reintegrate tank --ranks 2
	both box 'for i in $(seq 32); do dd if=$DATA of=$i bs=2M status=none; done'
}

@test "off: a second drain brings back what was written during a reintegration, and truncated since" {
	UNCORRECTED=1 use_a_spare_twice
	finds "$WRONG_LIVE"
}

@test "on: a second drain brings back nothing that was written during a reintegration" {
	use_a_spare_twice
	compare_all
}

# ---- faults of the client, which remain ----

@test "client: a snapshot's file is read with the length of the live file, unless the reads end with it" {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2G1
	both box 'head -c 1500k $DATA >file'
	take_snapshot box
	both box 'truncate -s 600k file'
	DFUSE_OPTIONS=--snap-epoch=$((snapshot)) mount_box box "$H/snapshot"
	[ "$(stat -c %s "$H/snapshot/file")" = 1536000 ]
	cp "$H/snapshot/file" "$H/restored"
	[ "$(stat -c %s "$H/restored")" -lt 1536000 ]

	file=$H/snapshot/file copy=$H/restored block engine-faults restore-a-file-from-a-snapshot.1
	cmp "$H/restored" "$H/copies/snap/box/$snapshot/file"
	run -0 upstream_path "$BATS_TEST_DIRNAME/workload_check.py" tank "$H/copies" box
	[[ $output == *' 1 more read with the length of the live file' ]]

	# That excuses no other difference in the file.
	printf other | dd of="$H/copies/snap/box/$snapshot/file" bs=1 seek=1500000 conv=notrunc status=none
	finds "$WRONG_SNAPSHOT"
}

@test "client: a truncation to one byte beyond a chunk zeroes that byte, and shortens only to the chunk's end" {
	modelled_site 3
	posix_box box rd_fac:1 --file-oclass RP_2G1
	both box 'tr "\0" x <$DATA >file; truncate -s 1048577 file'
	finds "$WRONG_LIVE"
	[[ $output == *'has the size 2097152 and returns 2097152 of 1048577 bytes; 1 are wrong, from 1048576'* ]]
}
