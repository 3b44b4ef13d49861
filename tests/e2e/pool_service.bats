#!/usr/bin/env bats
# Pools on the embedded engines of three hosts, by dmg: what they hold, what changes them, and hosts that are killed.
load lib

setup() { H=; SERVER_PID=; N_HOSTS=0; }
teardown() { end_hosts; }

# q POOL FILTER: of the pool's query.
q() { dmg_json pool query "$1" | jq -r ".response | $2"; }
# q_is POOL FILTER VALUE
q_is() { [ "$(q "$1" "$2" 2>/dev/null)" = "$3" ]; }
# shards I: directories of pools on host I.
shards() { find "$H/$1/scm0" -maxdepth 1 -name '*-*-*-*-*' | wc -l; }
no_shards() { [ "$(shards 1)$(shards 2)$(shards 3)" = 000 ]; }

@test "a pool over three hosts: made, changed, extended, destroyed" {
	new_hosts_system 3
	dmg pool create --scm-size=64M --ranks=0,1 tank
	run dmg_json pool create --scm-size=64M tank
	[ "$status" = 1 ]
	[[ $output == *'code = 609'* ]]
	q_is tank .total_targets 2
	q_is tank .version 1
	q_is tank .pool_layout_ver 4
	[ "$(q tank '.tier_stats[0].total')" -ge 128000000 ]

	dmg pool set-prop tank reclaim:disabled,space_rb:7
	[[ $(dmg pool get-prop tank reclaim,space_rb) == *disabled*'7%'* ]]
	run dmg pool set-prop tank svc_ops_entry_age:5
	[ "$status" = 1 ]
	[[ $(dmg pool update-acl -e A::bob@:rw tank) == *'A::OWNER@:rw
A::bob@:rw
A:G:GROUP@:rw'* ]]
	[[ $(dmg pool delete-acl -p u:bob@ tank) != *bob@* ]]

	[[ $(dmg pool extend --ranks=1-2 tank 2>&1) == *'in the pool already, so not added: ranks 1'$'\n'* ]]
	q_is tank .total_targets 3
	dmg pool exclude --ranks=2 tank
	[[ $(dmg pool extend --ranks=2 tank 2>&1) == *'still excluded from the pool: ranks 2'*' dmg pool reintegrate --ranks 2 '* ]]
	q_is tank .disabled_targets 1
	[ "$(q tank -c .disabled_ranks)" = "" ] || q_is tank '.disabled_ranks | tostring' '[2]'
	dmg pool reintegrate --ranks=2 tank
	q_is tank .disabled_targets 0
	dmg pool drain --ranks=1 tank
	q_is tank .disabled_targets 1

	dmg pool destroy --force tank
	no_shards
	[ "$(dmg_json pool list | jq '.response.pools | length')" = 0 ]
}

# A host's server and its engine, killed and started again.
start_again() {
	on "$1" start_server
	wait_until 60 all_joined 3
}

@test "pools are there again after all hosts were killed" {
	new_hosts_system 3
	dmg pool create --scm-size=64M one
	dmg pool create --scm-size=64M two
	dmg pool update-acl -e A::bob@:rw one
	for i in 1 2 3; do kill_host $i; done
	for i in 1 2 3; do on $i start_server; done
	wait_until 60 all_joined 3
	wait_until 60 q_is one .active_targets 3
	wait_until 60 q_is two .active_targets 3
	[[ $(dmg pool get-acl one) == *A::bob@:rw* ]]
}

@test "the host that leads a pool is killed: the pool is served by the others, and takes it back" {
	new_hosts_system 3
	dmg pool create --scm-size=64M tank
	was=$(q tank .svc_ldr)
	host=$(dmg_json system query | jq -r ".response.members[] | select(.rank == $was) | .addr")
	host=${host%:*}
	host=${host##*.}
	kill_host "$host"
	wait_until 60 has_leader "$host"
	wait_until 60 q_is tank .active_targets 2
	[ "$(q tank .svc_ldr)" != "$was" ]
	start_again "$host"
	wait_until 60 dmg pool reintegrate --ranks="$was" tank
	wait_until 60 q_is tank .active_targets 3
}

@test "a rank that was away when a pool was destroyed removes its part when it is back" {
	new_hosts_system 3
	dmg pool create --scm-size=64M tank
	victim=$(($(leader_host) % 3 + 1))
	rank=$(dmg_json system query | jq -r ".response.members[] | select(.addr == \"$NET.$victim:$PORT\") | .rank")
	kill_host "$victim"
	dmg system exclude --ranks="$rank"
	wait_until 30 dmg pool destroy --force tank
	[ "$(dmg_json pool list -n | jq '.response.pools | length')" = 0 ]
	[ "$(shards "$victim")" = 1 ]
	dmg system clear-exclude --ranks="$rank"
	start_again "$victim"
	wait_until 60 no_shards
	[ -z "$(find "$H"/*/scm0/pool_services -mindepth 1)" ]
}
