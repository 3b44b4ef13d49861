#!/usr/bin/env bats
# The cases of daos_qualify, on hosts with drives: each defect shows without its correction, and not with it.
# Where the table of releases has `fixed` for the installed engine, the "off" and "known" cases must be clean instead.
# SERVER=upstream runs the cases that begin with "off" or "known" behind upstream's server.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# run_case DEFECT HOSTS [OPTION OF case.py...]: sets $outcome.
run_case() {
	logging_site "$2"
	outcome=$("$BATS_TEST_DIRNAME/case.py" "$1" "$H" "$DMG" "${@:3}" 3>&- | tail -n 1)
	note <<<"$outcome"
}
has_ended_as() { echo "$outcome" && [[ $outcome =~ ^$1 ]]; }
# ends PATTERN DEFECT HOSTS [OPTION OF case.py...]
ends() {
	run_case "${@:2}"
	has_ended_as "$1"
}
# look_up DEFECT: sets $cell. It fails for a release that the table lacks.
look_up() { cell=$("$TOP/scripts/engine-table" cell "$1" "$(release_of)"); }
# [NEEDS=ROW] shows SYMPTOM DEFECT HOSTS [OPTION OF case.py...]: the case reaches its defect only through that row.
shows() {
	local way
	look_up "${NEEDS:-$2}"
	way=$cell
	look_up "$2"
	[[ $cell = fixed || $way != fixed ]] || skip "this release has the defect, but the case needs $NEEDS to show it"
	ends "$([ "$cell" = fixed ] && echo clean || echo "shown: .*$1")" "${@:2}" --until-shown
}
# The case should end clean, but has no correction.
remains() {
	look_up "$2"
	run_case "${@:2}" --until-shown
	if [ "$cell" = fixed ]; then
		has_ended_as clean
	else
		known_defect "$2" "^shown: .*$1" has_ended_as clean
	fi
}
engines_logged() { grep -aqs "$1" "$H"/*/log/engine0.log*; }
# After shows: the cause is logged too.
was_caused_by() { [ "$cell" = fixed ] || engines_logged "$1"; }

@test "off: the reintegration of a pool's leader skips objects" {
	UNCORRECTED=1 shows 'inconsistent shards' skipped-objects 3
}

@test "on: the reintegration of a pool's leader skips nothing" {
	ends clean skipped-objects 3
}

@test "off: clients that race to open a container stop it on a returning target" {
	UNCORRECTED=1 NEEDS=skipped-objects shows '(EEXIST|DER_SHUTDOWN)' racing-opens 3
	was_caused_by 'ds_cont_tgt_open.*DER_EXIST'
}

@test "on: clients that race to open a container let the target return" {
	ends clean racing-opens 3
	run -1 engines_logged 'ds_cont_tgt_open.*DER_EXIST'
}

@test "off: a rank that returns during its aggregation brings truncated data back" {
	UNCORRECTED=1 shows 'live files wrong' failed-discard 3
}

@test "on: a rank that returns during its aggregation brings nothing back" {
	ends clean failed-discard 3
	run -1 engines_logged 'discard object pool'
}

@test "off: a second drain brings back what was written during a reintegration, and truncated since" {
	UNCORRECTED=1 shows 'live files wrong' writes-during-move 3 --dfuse
}

@test "on: a second drain brings back nothing that was written during a reintegration" {
	ends clean writes-during-move 3 --dfuse
}

@test "off: a rank that is excluded, taken back and excluded again brings truncated data back" {
	UNCORRECTED=1 shows 'live files wrong' revived-shards 3
}

@test "on: a rank that is excluded, taken back and excluded again brings nothing back" {
	ends clean revived-shards 3
}

@test "off: a restart after overwrites leaves wrong parity" {
	UNCORRECTED=1 shows 'live files wrong' parity-after-restart 3
}

@test "on: a restart after overwrites leaves right parity" {
	ends clean parity-after-restart 3
}

@test "off: a snapshot during a rebuild stalls it" {
	UNCORRECTED=1 shows 'newer than itself' late-snapshot 3
}

@test "on: snapshots during a rebuild do not stall it, and read right from the new shards" {
	ends clean late-snapshot 3
}

@test "off: overwrites after a snapshot leave wrong blocks" {
	UNCORRECTED=1 shows 'live files wrong' parity-after-snapshot 3
}

@test "on: overwrites after a snapshot leave right blocks" {
	ends clean parity-after-snapshot 3
}

@test "on: a truncation after a snapshot does not stop the aggregation of a class with two parity cells" {
	ends clean two-parities 4
}

@test "off: an overwrite after two snapshots and two rebuilds leaves garbage" {
	UNCORRECTED=1 shows 'live files wrong' garbage-after-snapshot 4 --dfuse
}

@test "on: an overwrite after two snapshots and two rebuilds leaves right parity" {
	ends clean garbage-after-snapshot 4 --dfuse
}

@test "off: a drain under overwrites leaves wrong blocks" {
	UNCORRECTED=1 shows 'live files wrong' inherited-epoch 4
}

@test "on: a drain under overwrites leaves right blocks" {
	ends clean inherited-epoch 4
}

@test "off: a drain loses small overwrites" {
	UNCORRECTED=1 shows 'live files wrong' small-extents 4
}

@test "on: a drain keeps small overwrites" {
	ends clean small-extents 4
}

@test "off: a drain after truncations leaves wrong blocks" {
	UNCORRECTED=1 shows 'live files wrong' hole-epochs 4
}

@test "on: a drain after truncations leaves right blocks" {
	ends clean hole-epochs 4
}

@test "off: the parity that a drain has moved stays out of date" {
	UNCORRECTED=1 shows 'live files wrong' overlooked-writes 4
}

@test "on: the parity that a drain has moved is brought up to date" {
	ends clean overlooked-writes 4
}

@test "off: two rebuilds in a row leave wrong blocks" {
	UNCORRECTED=1 NEEDS=rebuilt-overwrite-epochs shows 'inconsistent shards' early-aggregation 5
}

@test "on: two rebuilds in a row leave right blocks" {
	ends clean early-aggregation 5
}

@test "off: the drain of a rank whose aggregation is behind leaves wrong parity" {
	look_up rebuilt-overwrite-epochs
	[ "$cell" = fixed ] || skip 'the case needs copies that keep their epochs'
	UNCORRECTED=1 shows '(inconsistent shards|live files wrong)' lagging-drain 4
}

@test "on: the drain of a rank whose aggregation is behind leaves right parity" {
	ends clean lagging-drain 4
}

# With commits in batches, the killed rank is certain to lead uncommitted transactions. Its client never returns.
restart_beside_lost_client() {
	BATCHED=32 logging_site 3
	create_pool -P rd_fac:1,self_heal:rebuild tank
	daos container create tank load
	start_load tank load
	kill -STOP "$LOAD_PID"
	dmg system stop --force --ranks 2
	kill -KILL "$LOAD_PID"
	LOAD_PID=
	dmg system start --ranks 2
	wait_until 120 has_resynced
}
# The restarted engine has the fourth log.
has_resynced() { [ "$(grep -al 'Update resync version' "$H"/*/log/engine0.log* | wc -l)" = 4 ]; }

@test "off: the drain of a rank that was killed under writes never ends" {
	[ "$(release_of)" = 2.8.1 ] || skip 'only 2.8.1 shows the defect by a wait'
	UNCORRECTED=1 restart_beside_lost_client
	dmg pool drain tank --ranks 2
	wait_until 300 engines_logged 'rank 2 not finished scanning' # after two minutes, for 16 objects
}

@test "on: the drain of a rank that was killed under writes ends" {
	restart_beside_lost_client
	dmg pool drain tank --ranks 2 --wait=200s
	daos container check tank load
}

# Only a synchronous commit can fail here, so the log's line also shows that they are on.
drain_after_failed_commit() {
	local knobs=$BATS_TEST_TMPDIR
	look_up failed-commit
	[ "$cell" != fixed ] || skip 'no rebuild of this release waits for that transaction'
	"${CC:-cc}" -shared -fPIC -o "$knobs/lost_messages.so" "$BATS_TEST_DIRNAME/lost_messages.c" -ldl
	ENGINE_PRELOAD=${ENGINE_PRELOAD:+$ENGINE_PRELOAD:}$knobs/lost_messages.so ENGINE_VARIABLES=LOST_MESSAGES=$knobs \
		BATCHED=0 logging_site 3
	create_pool -P rd_fac:1 tank
	daos container create tank load
	start_load tank load
	touch "$knobs/commit"
	wait_until 60 engines_logged 'Fail to sync regular commit'
	dmg pool drain tank --ranks 2 "$@"
}

@test "off: after a failed commit, a drain does not end" {
	UNCORRECTED=1 drain_after_failed_commit
	wait_until 300 engines_logged 'not finished scanning' # after two minutes
}

@test "on: after a failed commit, a drain ends" {
	drain_after_failed_commit --wait=200s
	stop_load
	daos container check tank load
}

@test "off: a truncation while a rank is out zeroes the last byte" {
	UNCORRECTED=1 shows 'differs in 1 of' zeroed-byte 3 --dfuse
}

@test "on: a truncation while a rank is out keeps the last byte" {
	ends clean zeroed-byte 3 --dfuse
}

@test "off: the rebuild of replicated files fails after a snapshot and a truncation" {
	UNCORRECTED=1 shows 'DER_INVAL' failing-rebuild 3 --dfuse
	was_caused_by 'Akey punch is not supported'
}

@test "on: replicated files are rebuilt after a snapshot and a truncation" {
	ends clean failing-rebuild 3 --dfuse
}

@test "off: drains undo truncations of erasure-coded files, and damage their snapshot" {
	UNCORRECTED=1 shows 'live files wrong.*has the size.*of a snapshot wrong' dropped-batch 4 --dfuse
}

@test "on: drains keep truncations of erasure-coded files, and their snapshot" {
	ends clean dropped-batch 4 --dfuse
}

@test "off: destroying a snapshot gives rewritten files their old length" {
	UNCORRECTED=1 shows 'has the size' destroyed-snapshot 3 --dfuse
}

@test "on: destroying a snapshot keeps the length of rewritten files" {
	ends clean destroyed-snapshot 3 --dfuse
}

@test "off: a pool with the headers of DAOS 2.6 does not start" {
	UNCORRECTED=1 shows 'does not start' old-headers 2
	was_caused_by 'Meta header is corrupted'
}

@test "on: a pool with the headers of DAOS 2.6 starts, unless their checksum is wrong" {
	ends clean old-headers 2
	engines_logged 'Meta header is corrupted'
	engines_logged 'WAL header is corrupted'
}

@test "off: a second drain during its rebuild blocks a pool's writes" {
	UNCORRECTED=1 shows 'writes wait' outdated-rebuild 4
}

@test "on: a second drain during its rebuild lets a pool's writes pass" {
	ends clean outdated-rebuild 4
}

@test "off: a rebuild that is started after a death blocks the writes" {
	UNCORRECTED=1 shows 'writes wait' old-version 3
}

@test "on: a rebuild that is started after a death lets the writes pass" {
	ends clean old-version 3
}

@test "off: the exclusion of a rank during its extension loses data" {
	UNCORRECTED=1 shows 'live files wrong' failed-addition 4
}

@test "on: the exclusion of a rank during its extension loses nothing" {
	ends clean failed-addition 4
}

# No wrapper corrects the following. engine_faults.bats has the first with the default, synchronous commits.
@test "known: a restart under writes gives no stale read" {
	BATCHED=32 remains 'missed an acknowledged write' stale-reads 3
}

@test "known: reads find all values during a second rebuild" {
	remains 'only during the rebuild' moved-shards 3
}

@test "known: a degraded read is right while aggregation removes the parity" {
	remains 'wrong bytes during aggregation' racing-reads 3
}

@test "known: a snapshot's file is read with its own length" {
	remains 'reads with' live-length 3 --dfuse
}

@test "known: a truncation to one byte beyond a chunk gives that length" {
	remains 'has the size 131072 instead of 65537' truncation-past-chunk 3 --dfuse
}
