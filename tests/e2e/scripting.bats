#!/usr/bin/env bats
# What scripts and shells get from dmg: see docs/scripting.md.
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

@test "--wait returns with the embedded engine, which moves no data" {
	new_system 3
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0-1 tank
	dmg pool extend tank --ranks 2 --wait=1m
	for command in 'pool drain tank' 'pool reintegrate tank' 'pool exclude tank' 'system reintegrate' 'system drain'; do
		# shellcheck disable=SC2086 # several words
		dmg $command --ranks 2 --wait=1m
	done
}

# target_is STATE VERSION REBUILD: what the scripted engine says about its pool from now on.
target_is() {
	answer PoolQueryTarget "{\"infos\": [{\"state\": \"$1\"}]}"
	answer PoolQuery "{\"uuid\": \"$U1\", \"total_targets\": 1, \"total_engines\": 1, \"version\": $2,
		\"rebuild\": {\"state\": \"$3\", \"objects\": 7}}"
}

@test "--wait shows its progress on a terminal, and outlasts a restart of the server" {
	new_host
	script_engine
	start_server --auto-format
	await_ranks 1
	create "$U1" tank
	target_is DRAIN 2 BUSY
	script -qfec "$DMG -o $H/conf/control.yml pool drain tank --ranks 0 --wait=2m" "$H/out" </dev/null >/dev/null 3>&- &
	job=$!
	wait_until 30 grep -s 'pool drain: .* s, rebuilding, 7 objects moved' "$H/out"
	stop_server
	wait_until 30 grep 'refused the connection' "$H/out"
	target_is DOWN_OUT 3 DONE
	start_server
	wait $job
	grep '^tank 0 *OK' "$H/out"
}

# cause_is CAUSE ARGUMENT...
cause_is() {
	run -1 --separate-stderr dmg_json "${@:2}"
	echo "$output"
	[ "$(jq -r .cause <<<"$output")" = "$1" ]
}

@test "errors about pools have a cause" {
	new_system 2
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 1 other
	cause_is no-such-pool pool query tonk
	cause_is no-such-pool pool destroy "$U1"
	cause_is no-such-pool pool drain tonk --ranks 0-1
	cause_is no-such-pool pool acknowledge tonk
	cause_is label-in-use pool create --scm-size 32M tank
	cause_is label-in-use pool set-prop other label:tank
	cause_is no-space pool create --scm-size 100TB huge
	cause_is null pool create --scm-size 32M --ranks 7 elsewhere
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/agent.yml"
	"$BIN/daos_kv" -o "$H/conf/agent.yml" cont create tank box
	cause_is pool-not-empty pool destroy tank
	cause_is not-permitted -o "$H/conf/agent.yml" pool destroy tank
	cause_is not-permitted -o "$H/conf/agent.yml" storage scan
	dmg system stop --ranks 1
	cause_is pool-waiting-for-host pool query other
	dmg_json pool query tank | jq -e 'has("cause") | not'
}

has_no_leader() { [[ $(dmg system health) == *MS_NO_QUORUM* ]]; }

@test "a lost quorum has a cause" {
	new_hosts_system 3
	on 2 stop_server
	on 3 stop_server
	wait_until 30 has_no_leader
	cause_is no-quorum system maintenance enter "$NET.1"
	cause_is no-quorum system rolling-restart
}

@test "pool create names the hosts that a maintenance makes it leave out" {
	new_hosts_system 3
	run -0 --separate-stderr dmg pool create --scm-size 32M before
	# shellcheck disable=SC2154 # run sets it
	[[ $stderr != *maintenance* ]]
	dmg pool destroy before
	rank=$(dmg_json system query --rank-hosts "$NET.3:$PORT" | jq '.response.members[0].rank')
	dmg system maintenance enter "$NET.3"
	run -0 --separate-stderr dmg_json pool create --scm-size 32M tank
	echo "$stderr"
	[[ $stderr == *"left out of the pool: $NET.3:$PORT (ranks $rank)"* && $stderr != *rd_fac* ]]
	extend=${stderr##*run: }
	for ranks in --nranks=1 --ranks=$(((rank + 1) % 3)); do
		run -0 dmg pool create --size 64M "$ranks" "pool${ranks//[-=]/}"
		[[ $output != *maintenance* ]]
	done
	run -1 dmg pool create --scm-size 32M -P rd_fac:2 wide
	[[ $output == *"not available for the pool: $NET.3:$PORT"* ]]
	dmg system maintenance exit "$NET.3"
	eval "$extend"
	dmg_json pool query tank | jq -e '.response.total_engines == 3'
}
