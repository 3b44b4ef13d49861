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

# is_refused: host 2 starts, and its engine does not.
is_refused() {
	on 2 start_server
	wait_until 30 grep -q 'older than the last start' "$H/2/log/server.out"
}

@test "storage that was rolled back is refused and untouched, until the newest is back" {
	dmg pool create --scm-size 32M --ranks 1 tank
	uuid=$(dmg_json pool query tank | jq -r .response.uuid)
	roll_back a
	is_refused
	run ! dmg system start --ranks 1
	run ! dmg system health
	[[ $output == *ENGINE_REFUSED*'return to the newest storage'* && $output != *destroy* ]]
	[ -d "$H/2/scm0/$uuid" ]

	on 2 stop_server
	rm -r "$H/2/scm0"
	mv "$H/newest" "$H/2/scm0"
	start_rank
	[ "$(kv get tank box a)" = new ]
}

@test "a restore keeps the starts that the replaced database knows, and a command accepts older storage" {
	dmg pool create --scm-size 32M --ranks 1 tank
	dmg system backup "$H/backup"
	roll_back a
	on 1 stop_server
	"$BIN/daos_server" ms restore -f -p "$H/backup" -o "$H/1/conf/server.yml"
	on 1 start_server
	is_refused

	dmg system set-uuid 1 "$(sed -n 's/.*dmg system set-uuid 1 \([-0-9a-f]*\).*/\1/p;T;q' "$H/2/log/server.out")"
	wait_until 30 all_joined 2
	[ "$(kv get tank box a)" = old ]
}

@test "a start that does not join hides no rollback, and an administrator can accept it" {
	dmg pool create --scm-size 32M --ranks 1 tank
	roll_back a
	on 1 stop_server
	on 2 start_server
	wait_until 30 grep -q 'cannot join yet' "$H/2/log/server.out"
	on 2 stop_server
	on 1 start_server
	is_refused

	touch "$H/2/scm0/daos_sys/accept_outdated"
	dmg system start --ranks 1 --wait
	[ "$(kv get tank box a)" = old ]
	[ ! -e "$H/2/scm0/daos_sys/accept_outdated" ]
}

@test "a rank that was rolled back and replaced is empty until its loss is accepted" {
	dmg pool create --scm-size 32M --ranks 0 --nsvc 1 tank
	dmg pool extend tank --ranks 1
	roll_back a b c d
	dmg pool exclude tank --ranks 1 --force
	rm -r "$H/2/scm0"
	on 2 start_server
	dmg storage format --replace -l "$NET.2" --wait
	wait_until 30 lost_ranks_are '[1]'
	run ! dmg system health
	[[ $output == *'loss in tank: '*'reintegrate '????????-*' --force --ranks 1'* ]]

	dmg pool reintegrate tank --ranks 1 --force
	run ! dmg system health
	[[ $output == *'destroy the old ones'* && $output != *reintegrate* ]]
	kv cont destroy tank box
	dmg system health --ignore SELF_HEAL_DISABLED
}

@test "a host that returns from maintenance without its disk does not cost its rank" {
	dmg pool create --scm-size 32M --ranks 1 tank
	kv cont create tank box
	kv put -v kept tank box a
	dmg system maintenance enter "$NET.2" --force
	on 2 stop_server
	mv "$H/2/scm0" "$H/disk"
	on 2 start_server
	on 2 wait_until 20 await_format
	run ! dmg system health -v
	[[ $output == *'is mounted'* && $output != *'storage format -l'* ]]
	run ! dmg storage format -l "$NET.2" --wait
	[[ $output == *'rank 1 is in maintenance at this address'* ]]
	rank_is 1 stopped

	on 2 stop_server
	rm -r "$H/2/scm0"
	mv "$H/disk" "$H/2/scm0"
	on 2 start_server
	dmg system maintenance exit "$NET.2"
	[ "$(kv get tank box a)" = kept ]
}
