#!/usr/bin/env bats
# --dry-run of system drain, remove and erase, and pool acknowledge with several pools.
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

# What a drain, a removal or an erase would change.
state() {
	dmg_json system query | jq -c '[.response.members[] | [.rank, .state]]'
	dmg_json pool list | jq -c '[.response.pools[] | [.label, .version, .disabled_targets]]'
	dmg_json system maintenance list | jq -c .response.reservations
	dmg_json system replica list | jq -c '[.response.replicas[].role]'
}

@test "the dry runs of a drain and of a removal name the pools, and change nothing" {
	local before rank others
	new_hosts_system 3
	rank=$(dmg_json system query --rank-hosts "$NET.3:$PORT" | jq '.response.members[0].rank')
	others=$(((rank + 1) % 3)),$(((rank + 2) % 3))
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$others" other
	run -1 dmg system drain --ranks "$rank" --dry-run
	[[ $output == *'no pool uses these ranks'* ]]
	dmg pool create --scm-size 32M -P svc_rf:1 wide
	dmg pool create --scm-size 32M --ranks "$rank" narrow
	before=$(state)

	run -1 dmg system drain --rank-hosts "$NET.3:$PORT" --dry-run
	[[ $output == *'pool narrow'*'would remain'*narrow*wide*'pool narrow would not be drained'* ]]
	[[ $output != *other* && $output != *'Would drain'* ]]
	run -1 --separate-stderr dmg_json system drain --ranks "$rank" --dry-run --wait
	jq -e ".response | .dry_run and .ranks == [$rank] and
		.pools == [{id: \"narrow\", ranks: [$rank]}, {id: \"wide\", ranks: [$rank]}] and [.problems[].pool] == [\"narrow\"]" <<<"$output"
	run -1 dmg system drain --ranks 7 --dry-run
	[[ $output == *'invalid rank(s): 7'* ]]
	run -1 dmg system remove "$NET.3" --dry-run
	[[ $output == *'cannot be removed'*STOP_POOL_DRAIN*narrow* ]]
	[ "$(state)" = "$before" ]

	dmg pool destroy narrow
	before=$(state)
	run -0 dmg system drain --ranks "$rank" --dry-run
	[[ $output == *wide*"Would drain rank $rank from 1 pool; nothing was changed" ]]
	run -0 dmg system remove "$NET.3" --dry-run
	[[ $output == *'Would drain pool wide'*"remove ranks $rank"*"replica $NET.3"*'2 replicas would remain'*'nothing was changed' ]]
	dmg_json system remove "$NET.3" --dry-run | jq -e '.response | .dry_run and .reasons == [] and (.warnings | length) == 1'
	[ "$(state)" = "$before" ]
	dmg system remove "$NET.3"
}

@test "the dry run of an erase lists what would be lost, and is refused while ranks run" {
	new_system 2
	dmg pool create --scm-size 32M tank
	run -1 dmg system erase --dry-run
	[[ $output == *tank*'Would erase the system database and 1 pool, with ranks [0-1]'*'to be stopped: 0-1'* ]]
	dmg system stop
	run -0 dmg_json system erase --dry-run
	jq -e ".response | .dry_run and .ranks == [0, 1] and .hosts == \"127.0.0.1:$PORT\" and [.pools[].label] == [\"tank\"]" <<<"$output"
	dmg system start --wait=1m
	dmg pool query tank
}
