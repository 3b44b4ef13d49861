#!/usr/bin/env bats
# A host obeys one database, and dmg reaches only the one that was meant.
bats_require_minimum_version 1.5.0
load lib
load generations
load identity
load followed_database

teardown() { end_hosts; }

@test "a replaced replica serves nothing, gives no orders and is wiped alone" {
	local engine
	replace_the_replica
	engine=$(on 2 engine_pids)
	run -1 on 1 dmg system set-attr v:lost
	[[ $output == *"members such as $NET.2:$PORT follow database $(on 2 follows)"* ]]
	on 1 reports HOST_OTHER_DATABASE "$NET.2:$PORT"
	on 2 wait_until 20 reports HOST_OTHER_DATABASE "$NET.1:$PORT"
	[ -z "$(on 1 problems REPLICA_LIST_OUTDATED fix)" ]

	on 1 list_hosts 1-2
	for i in 1 2 3 4 5 6; do on 1 dmg system set-attr "k$i:1"; done
	[ "$(on 2 dmg_json system get-attr | jq '.response.attributes | length')" = 6 ]
	for i in 1 2 3 4; do on 1 reports HOST_OTHER_DATABASE "$NET.1:$PORT"; done # from the side that serves
	run -1 on 1 dmg system stop
	[[ $output == *"nothing was changed: the host list names two databases"* ]]

	on 1 dmg storage format --force -l "$NET.1"
	[ "$(on 2 engine_pids)" = "$engine" ]
	[ "$(on 2 attr k1)" = 1 ]
}

@test "a replaced replica stays fenced while its members are off; it can be chosen, and they return" {
	replace_the_replica
	on 1 wait_until 20 logged 'is superseded, because'
	on 2 stop_server
	on 1 stop_server
	on 1 start_server
	run -1 on 1 dmg system set-attr v:lost
	[[ $output == *"members such as $NET.2:$PORT follow database"* ]]
	on 2 list_replicas 1
	on 2 start_server
	on 2 wait_until 30 logged 'but .* holds database'
	on 1 dmg system replica choose "$NET.1"
	[ "$(on 1 attr v)" = old ]
	on 1 dmg system start --ranks "$(rank_of 2)" --wait
	on 1 wait_until 30 engines_ready 1
	[ "$(on 2 follows)" = "$(on 1 follows)" ]
	[ ! -e "$H/1/scm0/control_raft.deserted" ]
}

@test "a copy on another host has no power, as a clone or after a restore" {
	local engines
	start_system 2
	on 1 dmg pool create --scm-size 32MB tank
	cp -a "$H/1/scm0/." "$H/3/scm0"
	engines=$(on 1 engine_pids && on 2 engine_pids)
	on 3 list_replicas 3
	on 3 start_server
	run -1 on 3 dmg pool destroy --recursive tank
	[[ $output == *"neither serves nor forwards"* ]]

	on 3 stop_server
	on 1 dmg system backup "$H/backup"
	rm -r "$H/3/scm0/control_raft"
	on 3 ms restore -f -p "$H/backup"
	on 3 start_server
	run -1 on 3 dmg system stop --force
	[[ $output == *"follow database $(on 1 follows)"* ]]
	on 1 dmg system health
	on 3 dmg storage format --force -l "$NET.3" --wait
	[ "$(on 1 engine_pids && on 2 engine_pids)" = "$engines" ]
	[[ $(on 1 dmg pool list -n) == *tank* ]]
}

@test "a host refuses the orders of a moved copy until its own list leads there" {
	local engine
	start_system 2
	engine=$(on 2 engine_pids)
	on 1 stop_server KILL
	cp -a "$H/1/scm0/." "$H/3/scm0"
	on 3 list_replicas 3
	on 3 start_server
	on 3 dmg system set-attr moved:1
	run -1 on 3 dmg system stop --force --ranks "$(rank_of 2)"
	[[ $output == *"the host follows database $(on 2 follows)"* ]]
	[ "$(on 2 engine_pids)" = "$engine" ]
	on 2 list_replicas 3
	"$BIN/daos_server" reexec -o "$H/2/conf/server.yml"
	on 3 dmg system stop --force --ranks "$(rank_of 2)"
}

@test "commands that destroy or stop refuse a host list with two systems" {
	start_system 1
	on 2 list_replicas 2
	on 2 start_server --auto-format
	on 2 await_ranks 1
	for i in 1 2; do on "$i" dmg pool create --scm-size 32MB tank; done
	on 1 list_hosts 1-3
	for command in 'pool destroy tank' 'pool evict tank' 'system stop' 'system exclude --ranks 0' \
		"system backup $H/backup" 'storage format --force' 'system del-attr v' \
		'pool delete-acl tank --principal OWNER@' \
		"system replica add $NET.3" 'system set-uuid 0 11111111-0000-4000-8000-000000000000'; do
		# shellcheck disable=SC2086 # its words
		run -1 on 1 dmg $command
		[[ $output == *"the host list names two systems"* ]]
	done
	on 1 dmg pool list

	# The other system answers only when dmg has given up waiting for a quick answer.
	kill -STOP "${HOSTS[2]}"
	on 1 dmg pool destroy tank >"$H/destroy.out" 2>&1 3>&- &
	run timeout 1 tail --pid $! -f /dev/null
	kill -CONT "${HOSTS[2]}"
	wait $! || true
	grep -q 'the host list names two systems' "$H/destroy.out"
}

@test "a first replica with new storage is refused and can get a new rank, also if no format by dmg precedes its start" {
	new_hosts_system 3
	on 1 stop_server
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 start_server --auto-format
	on 1 wait_until 30 logged 'already exists at this address'
	dmg storage format --new-rank -l "$NET.1" --wait
	on 1 wait_until 30 logged 'is ready: rank=3'
}

@test "a removed replica that lists only itself forwards nothing, and a format makes it a system" {
	new_hosts_system 3
	dmg system set-attr v:prod
	on 3 stop_server
	wait_until 20 dmg system exclude --ranks "$(rank_of 3)"
	dmg system remove "$NET.3:$PORT"
	on 3 list_replicas 3
	on 3 start_server
	on 3 wait_until 20 logged 'no longer a replica'
	run -1 on 3 dmg system set-attr v:lab
	[[ $output == *"neither serves nor forwards"* ]]
	on 3 dmg storage format --force -l "$NET.3" --wait
	on 3 dmg system set-attr v:lab
	[ "$(on 1 attr v)" = prod ]
}

@test "a host list of one host is formatted by force like a named host" {
	start_system 2
	on 1 stop_server
	rm "$H/1/scm0/superblock"
	on 1 start_server
	on 1 wait_until 20 await_format
	on 1 list_hosts 1
	run -0 on 1 dmg storage format --force
	[[ $output == *"saved the system database as"* ]]
}

@test "the advice undoes a mistaken replacement in a new system" {
	new_hosts 1 1
	on 1 start_server
	on 1 dmg storage format --replace -l "$NET.1"
	on 1 wait_until 60 logged 'Only if the system is new.*dmg storage format --force -l'
	on 1 dmg storage format --force -l "$NET.1" --wait
	on 1 all_joined 1
}

@test "a replacement begins no database, also after a restart" {
	start_system 2
	on 1 stop_server
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 start_server
	on 1 dmg storage format --replace -l "$NET.1"
	on 1 wait_until 20 test -e "$H/1/scm0/superblock"
	on 1 stop_server
	on 1 start_server
	on 1 wait_until 60 logged 'no replica that it knows has the system database'
	[ ! -e "$H/1/scm0/control_raft" ]
}

@test "the only engine of the only replica gets its rank back, and is told to take a new one if a pool uses that" {
	erase_engine() {
		on 1 stop_server
		mv "$H/1/scm0/superblock" "$H/1/scm0/superblock.erased"
		rm -rf "$H"/1/scm0/????????-????-????-????-????????????
		on 1 start_server
	}
	start_system 2
	on 1 dmg pool create --scm-size 32MB --ranks 1 tank
	erase_engine
	on 1 dmg storage format --replace -l "$NET.1" --wait
	grep -x 'rank: 0' "$H/1/scm0/superblock"

	on 1 dmg pool create --scm-size 32MB --ranks 0 own
	erase_engine
	run -1 on 1 dmg storage format --replace -l "$NET.1" --wait
	echo "$output"
	[[ $output == *"dmg storage format --new-rank -l $NET.1"* ]]
	on 1 dmg storage format --new-rank -l "$NET.1" --wait
	on 1 dmg pool query tank
}

@test "a replaced replica serves nothing before the engine of its successor has joined" {
	start_system 2
	on 1 dmg system backup "$H/backup"
	on 1 stop_server KILL
	on 2 stop_server
	on 2 list_replicas 2
	on 2 ms restore -f -p "$H/backup"
	on 2 config_line "engine_path: $BUILD_DIR/tests/lib/fake_engine"
	on 2 config_set 's/^  log_mask: INFO/&\n  env_vars: [FAKE_ENGINE=listen]/'
	on 2 start_server
	on 2 wait_until 20 dmg system set-attr v:new
	on 1 start_server
	run -1 on 1 dmg system set-attr v:lost
	[[ $output == *"members such as $NET.2:$PORT follow database"* ]]
}

@test "a host that has just started names its system although its replicas are silent" {
	new_hosts 5 3
	on 5 list_replicas 5
	each_host start_server --auto-format
	on 4 wait_until 30 engines_ready 1
	on 5 wait_until 30 engines_ready 1
	on 4 stop_server
	kill -STOP "${HOSTS[1]}" "${HOSTS[2]}" "${HOSTS[3]}"
	on 4 start_server
	run on 5 dmg storage format --force -l "$NET.[4-5]"
	kill -CONT "${HOSTS[1]}" "${HOSTS[2]}" "${HOSTS[3]}"
	[[ $status = 1 && $output == *"the host list names two systems"*"an erase has skipped a host"*"--force -l HOST"* ]]
}

@test "a copy that its own host has left serves nothing while the successor is off" {
	replace_the_replica
	on 1 stop_server
	on 1 list_replicas 2
	on 1 start_server
	on 1 wait_until 30 engines_ready 1
	on 1 stop_server
	on 2 stop_server
	rm -f "$H/1/scm0/control_raft.deserted" # as if it had never met its successor
	on 1 list_replicas 1
	on 1 start_server
	run -1 on 1 dmg system set-attr v:lost
	[[ $output == *"accepts no requests"*"is superseded"* ]]
	on 1 dmg system replica choose "$NET.1"
	[ "$(on 1 attr v)" = old ]
}

@test "health reports a restored database that its members have not reached" {
	start_system 2
	on 1 dmg system backup "$H/backup"
	on 1 stop_server KILL
	on 2 stop_server
	on 2 list_replicas 2
	on 2 ms restore -f -p "$H/backup"
	on 1 start_server
	on 1 wait_until 30 engines_ready 1
	on 2 start_server
	on 2 wait_until 30 logged 'is superseded, because'
	on 1 wait_until 30 reports REPLICA_DIVERGED "$NET.2:$PORT"
	[[ $(on 1 problems REPLICA_DIVERGED fix) == *"dmg system replica choose $NET.2:$PORT"* ]]
	[ -z "$(on 1 problems REPLICA_LIST_OUTDATED fix)" ]
}

@test "health names the choice for a successor that the replaced replica has stopped" {
	replace_the_replica
	on 1 stop_server
	on 2 stop_server
	rm -f "$H/1/scm0/control_raft.deserted" # as if it had never met its successor
	on 1 start_server
	on 1 wait_until 30 engines_ready 1
	on 2 start_server
	on 2 wait_until 30 logged 'is superseded, because'
	on 1 stop_server
	on 2 wait_until 30 reports REPLICA_DIVERGED "$NET.2:$PORT"
	on 2 dmg system replica choose "$NET.2"
	on 2 dmg system set-attr v:new
}

@test "a replaced replica is taken back and added again, and its old copy is kept" {
	replace_the_replica
	on 1 stop_server
	on 1 list_replicas 2
	on 1 start_server
	on 1 wait_until 30 engines_ready 1
	on 1 stop_server
	on 1 list_replicas 2 1 3
	on 1 start_server
	on 1 wait_until 30 engines_ready 1
	list_hosts 1-2
	dmg system backup "$H/second" # refused for a host list with two databases
	dmg system replica add "$NET.1"
	wait_until 20 converged 2
	"$BIN/daos_server" ms verify "$H/1/scm0/control_raft.old"
}
