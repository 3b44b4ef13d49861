#!/usr/bin/env bats
# A rank whose extension a pool has taken back, with a mock of upstream's engine (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

# The pool uses rank 0. Rank 1 is new, and rank 2 is not in its map.
setup() {
	new_hosts 3
	each_host script_engine
	each_host start_server --auto-format
	await_ranks 3
	wait_until 20 replicas_added 2
	each_host answer PoolGetProp '{"properties": [{"number": 11, "numval": 0}]}'
	each_host answer PoolQueryTarget '{"infos": [{"state": "NEW"}, {"state": "NEW"}]}'
	each_host answer PoolQuery '{"version": 5, "total_targets": 4, "total_engines": 2, "enabled_ranks": "0", "disabled_ranks": "1",
		"rebuild": {"state": "DONE", "status": -1032}, "tier_stats": [{"total": 1000, "free": 1000}]}'
	create "$U1" tank
}
teardown() { end_hosts; }

advises_extension() { [[ $(dmg system health --refresh 2>&1) == *'dmg pool extend tank --ranks 1'* ]]; }
# The ranks of each request that has reached an engine.
extensions() { each_host calls PoolExtend | grep -o ' ranks=\[[0-9,]*\]' | xargs; }

@test "health advises only the extension, and no pool uses the rank" {
	wait_until 20 advises_extension
	dmg system health --ignore POOL_EXTENSION_FAILED
	run -1 dmg system drain --ranks 1
	[[ $output == *'no pool uses these ranks'* ]]
}

@test "only an extension to both new and unknown ranks becomes two requests" {
	mgmt PoolExtend '{"id": "tank", "ranks": [2, 1]}'
	mgmt PoolExtend '{"id": "tank", "ranks": [0, 2]}'
	mgmt PoolExtend '{"id": "tank", "ranks": [0, 1]}'
	[ "$(extensions)" = 'ranks=[1] ranks=[2] ranks=[0,2] ranks=[0,1]' ]

	each_host answer PoolExtend '{"status": -1012}'
	run -1 dmg pool extend tank --ranks 1-2
	[[ $output == *DER_BUSY* && $output != *reintegrate* ]]
	[[ $(extensions) == *'ranks=[0,1] ranks=[1]' ]]
}
