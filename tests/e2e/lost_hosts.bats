#!/usr/bin/env bats
# Hosts that lost their storage, were formatted again, or are gone for good.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { end_hosts; }

wipe() {
	stop_server
	find "$H/scm0" -mindepth 1 -delete
}
rank_of() { dmg_json system query | jq -er ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
replace() { dmg storage format --replace -l "$NET.$1" --wait; }

@test "a refused replacement of a replica is repeated, and an erase skips a retired host" {
	new_hosts_system 3
	dmg system set-prop self_heal:none
	rank=$(rank_of 2)
	dmg pool create --scm-size 64M --properties svc_rf:0 --ranks 0 tank
	dmg pool extend tank --ranks "$rank"
	dmg system stop --ranks "$rank"
	dmg system exclude --ranks "$rank" # instead of waiting until it is declared dead
	dmg system clear-exclude --ranks "$rank"
	on 2 wipe
	on 2 start_server
	on 2 wait_until 20 await_format
	run replace 2
	[[ $status = 1 && $output == *"Replace a rank"*"excludes the rank from its pools"* ]]
	dmg pool exclude tank --ranks "$rank" --force
	replace 2
	rank_is "$rank" joined

	rank=$(rank_of 3)
	dmg system stop
	wait_until 20 replicas_added 3
	kill_host 3
	run dmg system erase
	[[ $status = 1 && $output == *"nothing was erased"*"start its server"*"run dmg system exclude --ranks $rank"* ]]
	dmg system exclude --ranks "$rank"
	run dmg system erase
	[[ $status = 1 && $output == *"nothing was erased"*"replica remove $NET.3"* ]]
	[ -e "$H/1/scm0/superblock" ]
	dmg system replica remove "$NET.3:$PORT"
	run dmg system erase
	[[ $status = 0 && $output == *"rank $rank: skipped"*"dmg storage format --force -l $NET.3"* ]]
	write_control "'$NET.[1-2]'"
	dmg storage format --wait
	all_joined 2
}

@test "a forced format names the destroyed rank, which blocks neither stop nor erase" {
	new_hosts_system 2 1
	run dmg system clear-exclude --ranks 1
	[[ $status = 0 && $output == *"rank 1: unchanged"*"updated ranks: none" ]]
	run dmg storage format --force --new-rank -l "$NET.2" --wait --verbose
	[[ $status = 0 && $output == *"destroyed rank 1 "*CTL_SUCCESS* ]]
	wait_until 10 rank_is 1 excluded
	dmg system stop --force
	rank_is 1 excluded
	run dmg system start --ranks 1
	[[ $status = 1 && $output == *"dmg system exclude"* ]]
	dmg system erase
}

@test "a reformatted engine is refused, and both ways on work as printed" {
	local way advice expected=1
	new_hosts_system 2 1
	for way in --replace --new-rank; do
		on 2 wipe
		on 2 start_server --auto-format
		on 2 wait_until 30 server_said 'join failed'
		[ "$(dmg_json storage format -l "$NET.2" --wait | jq -r .cause)" = engine-reformatted ]
		run -1 dmg storage format -l "$NET.2" --wait
		[[ $output == *'rank 1 already exists at this address'* ]]
		[ "$(rank_of 2)" = 1 ]
		advice=$(grep -o -m1 "dmg storage format $way -l [0-9.:]*" <<<"$output")
		[[ $(dmg system health --refresh) == *'Replace a rank'*'format --replace'* ]]
		$advice --wait
		rank_is $expected joined
		expected=2
	done
	wait_until 10 rank_is 1 excluded
	run -1 dmg storage format --replace --new-rank -l "$NET.2"
}

@test "a replacement that a lost pool service blocks says how to go on" {
	new_hosts_system 2 1
	dmg pool create --scm-size 64M --ranks 1 tank
	dmg system stop --ranks 1
	on 2 wipe
	on 2 start_server
	on 2 wait_until 20 await_format
	run replace 2
	[[ $status = 1 && $output == *"pool tank"*"dmg pool destroy --force --recursive "????????-* ]]
}

# Rank 0 is excluded and has lost its superblock. Rank 1, on the same host, has pool keep and is reserved.
lose_engine_0_in_maintenance() {
	new_hosts 2 1
	on 1 write_host 2 "$REPLICAS"
	on 1 config_line "control_addr: $NET.1"
	on 1 start_server --auto-format
	await_ranks 2
	on 2 start_server --auto-format
	await_ranks 3
	dmg pool create --scm-size 64M --ranks 1 keep
	dmg system stop --ranks 0
	dmg system exclude --ranks 0
	dmg system maintenance enter "$NET.1" --force
	on 1 stop_server
	rm "$H/1/scm0/superblock"
	touch "$H/1/scm0/superblock.erased"
	on 1 start_server
	on 1 wait_until 20 await_format
	run dmg system health
	[[ $output == *"REPLICA_DOWN"*"engine 0 is not formatted"*"A lost superblock"* ]]
	run replace 1
	[[ $status = 1 && $output == *"repeat the format"* ]]
}

@test "the only replica replaces its engine 0 after a maintenance" {
	lose_engine_0_in_maintenance
	dmg system maintenance exit "$NET.1"
	names_the_exclusion() { [[ $(replace 1 2>&1) == *"dmg system clear-exclude --ranks 0"*"repeat the format"* ]]; }
	wait_until 30 names_the_exclusion
	dmg_json system health | jq -r '.response.problems[].fix' | grep -F "format --replace -l $NET.1:$PORT"
	dmg system clear-exclude --ranks 0
	replace 1
	all_joined 3
	dmg pool query keep
}

@test "a replacement that a held pool blocks does not offer to destroy the pool" {
	lose_engine_0_in_maintenance
	wait_until 30 rank_is 1 joined
	dmg system maintenance enter "$NET.1" --force
	dmg system clear-exclude --ranks 0
	refused() { grep 'pool keep does not answer' "$H/1/log/server.out" || { replace 1 && false; }; }
	run wait_until 30 refused
	echo "$output"
	[[ $status = 0 && $output == *"dmg system start --ranks 1 --wait"* && $output != *destroy* ]]
	dmg system start --ranks 1 --wait
	wait_until 30 replace 1
	dmg system maintenance exit "$NET.1"
	all_joined 3
}

@test "a pool that lost its quorum fails clients, and is destroyed after a recovery" {
	new_hosts_system 3
	dmg pool create --scm-size 64M tank
	on 3 wipe
	on 2 wipe
	on 1 stop_server
	daos_server ms recover --force -o "$H/1/conf/server.yml"
	each_host start_server
	wait_until 20 engines_ready 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	daos_kv -o "$H/conf/kv.yml" get tank box key >"$H/kv.out" 2>&1 3>&- &
	run replace 2
	[[ $status = 1 && $output == *"pool destroy"* && $output != *"Service leader"* ]]
	dmg pool destroy --force --recursive tank
	replace 2
	replace 3
	all_joined 3
	dmg pool create --scm-size 64M tank
	cat "$H/kv.out"
	grep -q DER_NO_SERVICE "$H/kv.out"
}
