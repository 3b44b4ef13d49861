#!/usr/bin/env bats
# What an absent rank or an interrupted command leaves behind.
load lib

teardown() { end_hosts; }

rank_of() { dmg_json system query | jq -er ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
has_cleanup_records() {
	rm -f "$H/backup"
	dmg system backup "$H/backup" && [ "$(grep -ao 'mgmt\.pool_left' "$H/backup" | wc -l)" = "$1" ]
}

@test "the records of destroyed pools go with the rank that they wait for" {
	new_hosts_system 2 1
	dmg pool create --scm-size 32MB --ranks "$(rank_of 1)" tank
	# A new leader does not know which ranks were given a shard.
	"$BIN/daos_server" reexec -o "$H/1/conf/server.yml"
	dmg system stop --ranks "$(rank_of 2)"
	dmg system exclude --ranks "$(rank_of 2)"
	kill_host 2
	dmg pool destroy tank
	has_cleanup_records 1
	dmg system remove "$NET.2"
	wait_until 20 has_cleanup_records 0
}

@test "a destroy removes shards of which the engine has no record" {
	new_hosts_system 1 1
	uuid=$(dmg_json pool create --scm-size 32MB tank | jq -r .response.uuid)
	cp -rl "$H/1/scm0/$uuid" "$H"
	dmg pool destroy tank
	mv "$H/$uuid" "$H/1/scm0"
	dmg pool destroy --force --recursive "$uuid"
	[ ! -e "$H/1/scm0/$uuid" ]
}

@test "a format after an interrupted erase says that it keeps the database" {
	new_hosts_system 1 1
	dmg system set-attr a:1
	dmg system stop
	on 1 stop_server
	mv "$H/1/scm0/superblock"{,.erased}
	on 1 start_server
	on 1 wait_until 20 await_format
	run dmg storage format --wait
	[[ $status = 1 && $output == *"kept the system database"*"rank 0 already exists"* ]]
	dmg system stop
	dmg system erase
	run dmg storage format --wait
	[[ $status = 0 && $output != *kept* ]]
	[ "$(dmg_json system get-attr | jq .response.attributes.a)" = null ]
}
