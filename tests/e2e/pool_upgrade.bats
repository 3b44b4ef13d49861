#!/usr/bin/env bats
# Pools of DAOS 2.6: a failed start, an old layout and its upgrade. The engine is scripted
# (tests/lib/fake_service.h) with the answers of upstream's 2.8.0; see spec/pool-upgrade.md.
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"
# shellcheck source=reexec.bash
. "$BATS_TEST_DIRNAME/reexec.bash"

setup() {
	new_host
	script_engine
	use_installed_programs
	start_installed --auto-format
	await_ranks 1
	create "$U1" tank
	mkdir -p "$H/scm0/NEWBORNS" "$H/scm0/$U1"
	: >"$H/scm0/$U1/rdb-pool"
}
teardown() { end_host; }

# replace METHOD JSON: at once, because the server polls the pool.
replace() {
	answer next "$2"
	mv "$H/scm0/answer.next" "$H/scm0/answer.$1"
}
# pool_is LAYOUT UPGRADE_STATUS REBUILD [FREE_BYTES]: four targets, by default with the first object layout.
pool_is() {
	local free=${4:-3797463040}
	replace PoolGetProp "{\"properties\": [{\"number\": 11, \"numval\": 0}, {\"number\": 4, \"numval\": 3},
		{\"number\": 5, \"numval\": 1}, {\"number\": 15, \"numval\": $2}, {\"number\": 20, \"numval\": ${OBJECT_LAYOUT:-1}}]}"
	replace PoolQuery "{\"_same_uuid\": 1, \"total_targets\": 4, \"active_targets\": 4, \"total_engines\": 1, \"enabled_ranks\": \"0\",
		\"pool_layout_ver\": $1, \"upgrade_layout_ver\": 4, \"rebuild\": {$3}, \"tier_stats\": [
		{\"total\": 160006144, \"free\": 159382240, \"min\": 39845560, \"mean\": 39845560},
		{\"total\": 4400000000, \"free\": $free, \"min\": $((free / 4)), \"mean\": $((free / 4)), \"media_type\": \"NVME\"}]}"
}
# reports FILTER: on the report, with only the problems of pools.
reports() { dmg_json system health --refresh | jq -e ".response | .problems |= map(select(.pool != \"\")) | $1" >/dev/null; }
# closed_for TEXT: the pool's only problem.
closed_for() { reports ".problems | length == 1 and .[0].id == \"POOL_UNAVAILABLE\" and (.[0].summary | contains(\"$1\"))"; }
upgrades_reach() { [ "$(calls PoolUpgrade | wc -l)" -ge "$1" ]; }

@test "a pool that the engine could not start is an error with the reason, also after a reexec" {
	replace PoolQuery '{"status": -2039}'
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 304 "{\"event\": {\"id\": 13, \"type\": 2, \"severity\": 1, \"rank\": 0,
		\"pool_uuid\": \"$U1\", \"msg\": \"failed to start pool: DER_CSUM(-2021): 'Checksum error'\"}}"
	wait_until 20 closed_for DER_CSUM
	reports '.status == "ERROR" and .problems[0].ranks == "0"'
	run -0 reexec
	wait_until 20 closed_for DER_CSUM

	# The next process of the engine has not failed.
	replace PoolQuery '{"status": -1011}'
	dmg system stop
	dmg system start --wait
	wait_until 20 reports '.problems | map(.id) == ["POOL_UNCHECKED"]'
}

@test "an old layout is a note, and only such a pool is asked about its upgrade" {
	pool_is 4 2 '"state": "IDLE"'
	wait_until 20 reports '.problems == [] and .notes == null'
	run dmg system health
	before=$status
	[[ $(calls PoolGetProp) == *'number=11'* && $(calls PoolGetProp) != *'number=15'* ]]

	pool_is 3 0 '"state": "IDLE"'
	wait_until 20 reports '.problems == [] and (.notes | map([.id, .pools])) == [["POOL_OLD_LAYOUT", ["tank"]]]'
	run dmg system health
	[ "$status" = "$before" ]
	[[ $output == *'[NOTE] POOL_OLD_LAYOUT (pool tank)'*'need no upgrade'* ]]
}

@test "an upgrade without a copy needs no space, and precautions only with an engine that has the fault" {
	OBJECT_LAYOUT=2 pool_is 3 0 '"state": "IDLE"' 1000
	run -0 dmg pool upgrade tank
	[[ $output == *'cannot be undone'* && $output != *parity* && $output != *space* ]]

	stop_server
	use_uncorrected_engine
	start_installed
	await_ranks 1
	answer PoolUpgrade "{\"_wait\": \"$H/go\"}"
	dmg pool upgrade tank >"$H/out" 2>&1 3>&- &
	waiter=$!
	wait_until 20 upgrades_reach 2
	grep 'can get wrong parity' "$H/out"
	: >"$H/go"
	wait $waiter
}

@test "an upgrade that copies is refused; a forced one fails and closes the pool until it is repeated" {
	pool_is 3 0 '"state": "IDLE"'
	run -1 dmg pool upgrade tank
	[[ $output == *'would copy its data'* && $output != *'the space'* ]]
	pool_is 3 0 '"state": "IDLE"' 1264000000
	run -1 dmg pool upgrade tank
	[[ $output == *'lacks the space'* ]]
	[ -z "$(calls PoolUpgrade)" ]

	dmg pool upgrade tank --force --wait >"$H/out" 2>&1 3>&- &
	waiter=$!
	wait_until 20 upgrades_reach 1
	pool_is 3 1 '"state": "BUSY"' 1000
	wait_until 20 closed_for 'upgrade is in progress'
	run -1 dmg system ok-to-stop 127.0.0.1
	[[ $output == *STOP_POOL_REBUILDING* ]]
	pool_is 3 1 '"state": "BUSY", "status": -1007' 1264000000
	pool_is 3 3 '"state": "BUSY", "status": -1007' 1264000000
	wait $waiter && false
	grep -q 'its upgrade has failed: DER_NOSPACE' "$H/out"
	wait_until 20 closed_for 'upgrade has failed with DER_NOSPACE'

	# While it removes the copies, and after a restart, the engine reports no rebuild.
	pool_is 3 3 '"state": "IDLE"'
	wait_until 20 closed_for 'upgrade has failed, '
	[[ $(dmg pool list) == *'tank Unavailable'* ]]

	pool_is 3 1 '"state": "BUSY"'
	answer PoolUpgrade '{"status": -2018}'
	run -1 dmg pool upgrade tank
	env --default-signal=INT "$BIN/dmg" -o "$H/conf/control.yml" pool upgrade tank --wait >"$H/out" 2>&1 3>&- &
	waiter=$!
	wait_until 20 upgrades_reach 3
	kill -INT $waiter
	wait $waiter && false
	grep -q 'upgrade that has begun goes on' "$H/out"
	dmg pool upgrade tank --wait >"$H/out" 2>&1 3>&- &
	waiter=$!
	wait_until 20 upgrades_reach 4
	pool_is 4 2 '"state": "DONE"'
	wait $waiter
	grep -qx 'Pool-upgrade command succeeded' "$H/out"
	wait_until 20 reports '.problems == [] and .notes == null'
}
