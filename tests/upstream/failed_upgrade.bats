#!/usr/bin/env bats
# An uncorrected engine's upgrade of a pool of DAOS 2.6 fails for lack of space or is interrupted, and the manual reopens the pool.
# The pool `early` must get the first object layout; see README.md.
# shellcheck disable=SC2154 # bats sets output
bats_require_minimum_version 1.5.0
# shellcheck source=from_2_6.bash
. "$BATS_TEST_DIRNAME/from_2_6.bash"

# store_files CONTAINER COUNT: as a client before 2.6.4, that many copies of the value.
store_files() {
	local i
	mkdir "$H/$1"
	for ((i = 0; i < $2; i++)); do
		ln "$H/value" "$H/$1/$i"
	done
	EARLY_CLIENT=1 with_2_6 daos container create --type POSIX --file-oclass SX early "$1"
	with_2_6 daos filesystem copy --src "$H/$1" --dst "daos://early/$1"
}
has_files() {
	rm -rf "$H/read"
	mkdir "$H/read"
	daos filesystem copy --src "daos://early/$1/$1" --dst "$H/read"
	diff -r "$H/$1" "$H/read/$1"
}

# shellcheck disable=SC2046 # a list of numbers
cut_all_power() { cut_power $(seq "$N_HOSTS"); }

# populate LARGE_FILES
populate() {
	DMG=$OLD_BIN/dmg
	with_2_6 start_servers upstream
	dmg storage format
	wait_until 90 all_joined "$N_HOSTS"
	with_2_6 start_agent
	dmg pool create --scm-size 300M --nvme-size 2200M early
	head -c 32M /dev/urandom >"$H/value"
	store_files small 2
	store_files large "$1"
	dmg system stop
	stop_agent
	cut_all_power
}

answers() { dmg_json pool query early | jq -e '.response.total_targets > 0' >/dev/null; }
# is_closed [CAUSE]
is_closed() { [[ $(dmg system health) == *'[ERROR] POOL_UNAVAILABLE (pool early)'*'its upgrade has failed'*"${1:-}"* ]]; }
has_removed_copies() { [[ $(dmg system events --pool early --id pool_rebuild_finished) == *'op: [Reclaim fail]'* ]]; }
has_checked() { [[ $(dmg check query) == *'Current status: COMPLETED'* ]]; }

# move_from_2_6 HOSTS LARGE_FILES [VARIABLE=VALUE]: to an uncorrected engine.
move_from_2_6() {
	new_site_2_6 "$1"
	export NO_FORMAT=1
	populate "$2"
	install_upstream 2.8
	[ -z "${3:-}" ] || each_host config_set "s|env_vars: \[|&$3, |"
	DMG=$BUILD_DIR/bin/dmg
	start_servers ours # once with corrections, for the headers of 2.6
	wait_until 120 answers
	restart_with_corrections no
	wait_until 120 answers
	start_agent
}

fail_upgrade() {
	move_from_2_6 1 48
	run -1 dmg pool upgrade early
	[[ $output == *'would copy its data'*'lacks the space'* ]]
	has_files small
	run -1 dmg pool upgrade early --force --wait=5m
	[[ $output == *'its upgrade has failed: DER_NOSPACE'* ]]
	wait_until 300 has_removed_copies
	wait_until 30 is_closed 'with DER_NOSPACE'
	await_garbage_collection
}

upgrade_with_corrections() {
	restart_with_corrections yes
	wait_until 120 answers
	run -0 dmg pool upgrade early
	[[ $output != *parity* ]]
	has_files small
	has_files large
	run ! is_closed
}

@test "an upgrade without space is refused; a forced one closes the pool, and corrected engines complete it" {
	fail_upgrade
	upgrade_with_corrections
	daos container destroy early large
	has_files small
}

@test "after a failed upgrade, the checker reopens the pool" {
	fail_upgrade
	cut_power 1
	start_servers ours
	wait_until 120 is_closed
	run ! daos pool query early
	[[ $output == *DER_BUSY* ]]

	dmg system stop
	dmg check enable
	dmg check start --dry-run early
	wait_until 120 has_checked
	dmg check disable
	dmg system start --wait
	wait_until 120 answers
	has_files large
	upgrade_with_corrections
}

has_aborted() { grep -rq 'oi_rec_update() Assertion' "$H"/*/log; }
has_resumed() { has_aborted || has_removed_copies; }
# One try of the manual's second step.
stops_copy() {
	dmg pool rebuild stop early && return
	dmg system start
	return 1
}

# interrupt_copy HOSTS: cuts the power while long_rebuild.c holds the copy. Whether the engines then abort, or
# the copy fails by itself, is a race with the start of the pool's service.
interrupt_copy() {
	local hold=$BATS_TEST_TMPDIR
	"${CC:-cc}" -shared -fPIC -o "$hold/long_rebuild.so" "$BATS_TEST_DIRNAME/long_rebuild.c" -ldl
	ENGINE_PRELOAD=${ENGINE_PRELOAD:+$ENGINE_PRELOAD:}$hold/long_rebuild.so
	move_from_2_6 "$1" 8 "LONG_REBUILD=$hold"
	touch "$hold/hold-0"
	dmg pool upgrade early --force
	wait_until 120 test -e "$hold/held"
	cut_all_power
	rm "$hold/hold-0"
	start_servers ours
	wait_until 180 has_resumed
}

end_interrupted_copy() {
	if has_aborted; then
		echo 'the engines have aborted' | note
		cut_all_power
		start_servers ours
		wait_until 120 stops_copy
		wait_until 180 has_removed_copies
	fi
	dmg pool get-prop early upgrade_status | tail -n 2 | note
	await_garbage_collection
	upgrade_with_corrections
	daos container destroy early large
	has_files small
}

@test "corrected engines complete an interrupted copy after its cleanup" {
	interrupt_copy 3
	end_interrupted_copy
}
