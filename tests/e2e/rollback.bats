#!/usr/bin/env bats
# The embedded engine serves no values from storage that is older than its last start.
bats_require_minimum_version 1.5.0
load lib

setup() {
	export AGENT_KEY=rsa:2048
	new_hosts_system 2 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg system set-prop self_heal:none
}
teardown() { end_hosts; }

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
start_rank() {
	on 2 start_server
	wait_until 30 grep -q 'instance 0 is ready' "$H/2/log/server.out"
}
lost_ranks_are() { [ "$(dmg_json pool query tank | jq -c .response.values.lost.ranks)" = "$1" ]; }

# roll_back KEY...: host 2 returns to the time when these keys had the value `old`.
roll_back() {
	local key
	kv cont create tank box
	for key; do kv put -v old tank box "$key"; done
	on 2 stop_server
	cp -a "$H/2/scm0" "$H/snapshot"
	start_rank
	for key; do kv put -v new tank box "$key"; done
	on 2 stop_server
	mv "$H/2/scm0" "$H/newest"
	mv "$H/snapshot" "$H/2/scm0"
}

@test "a rank that was rolled back is empty until its loss is accepted" {
	dmg pool create --scm-size 32M --ranks 0 --nsvc 1 tank
	dmg pool extend tank --ranks 1
	roll_back a b c d
	start_rank
	for key in a b c d; do
		run kv get tank box "$key"
		[ "$output" != old ]
	done
	wait_until 30 lost_ranks_are '[1]'
	wait_until 10 grep -q 'pool_corruption_detected.*older than the last start' "$H/2/log/server.log"
	run ! dmg system health
	[[ $output == *'reintegrate tank --force --ranks 1'* ]]

	dmg pool reintegrate tank --ranks 1 --force
	run ! dmg system health
	[[ $output == *'destroy the old ones'* && $output != *reintegrate* ]]
	kv cont destroy tank box
	dmg system health --ignore SELF_HEAL_DISABLED
}

@test "a start that does not join hides no rollback, and both copies can be put back" {
	dmg pool create --scm-size 32M --ranks 1 tank
	roll_back a
	on 1 stop_server
	on 2 start_server
	wait_until 30 grep -q 'cannot join yet' "$H/2/log/server.out"
	on 2 stop_server
	on 1 start_server
	start_rank
	grep -q 'older than the last start' "$H/2/log/server.log"

	on 2 stop_server
	cp -a "$H"/2/scm0/daos_sys/outdated-*/. "$H/2/scm0"
	start_rank
	[ "$(kv get tank box a)" = old ]

	on 2 stop_server
	cp -a "$H/2/scm0/daos_sys/sys_db" "$H/newest/daos_sys"
	rm -r "$H/2/scm0"
	mv "$H/newest" "$H/2/scm0"
	start_rank
	[ "$(kv get tank box a)" = new ]
}
