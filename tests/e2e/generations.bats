#!/usr/bin/env bats
# Replicas keep one history through restore, recovery, erase and forced format, in any order of starts.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=generations.bash
. "$BATS_TEST_DIRNAME/generations.bash"

teardown() { end_hosts; }

@test "a restore reaches all replicas; a recovery that was never started loses no later write" {
	new_hosts_system 3
	dmg system set-attr v:old
	wait_until 20 converged 3
	run on 2 ms status
	[[ $status = 1 && $output == *"dmg system replica list"*"stop daos_server"* ]]
	each_host stop_server KILL
	run on 2 ms status
	[[ $output == *"Generation: 2"*"DB Version: "*"No snapshot"* ]]
	run on 2 ms recover </dev/null
	[ "$status" = 1 ]
	grep -x 'Afterwards this server leads .* beside its directory.' <<<"$output" # only a terminal wraps it
	cp "$(on 2 ms recover -f | sed -n 's/^  Path: //p')" "$H/snapshot"

	on 1 start_server
	on 3 start_server
	dmg system set-attr v:new
	on 2 start_server
	[ "$(on 2 attr v)" = new ]
	wait_until 20 conflict
	# A restart does not settle it.
	on 2 wait_until 20 logged 'accepts no requests'
	each_host stop_server KILL
	each_host start_server
	wait_until 20 conflict
	nothing_set_aside
	on 1 wait_until 20 logged 'have different system databases'
	dmg system replica choose "$NET.1"
	wait_until 30 converged 3
	[ "$(on 2 attr v)" = new ]
	[ -d "$H/2/scm0/control_raft.old" ]

	each_host stop_server KILL
	restored=$(on 3 ms restore -f -p "$H/snapshot" | sed -n 's/^New generation: //p')
	each_host start_server # the restored one last
	on 3 dmg system set-attr after:1
	wait_until 30 converged 3
	[ "$(generation)" = "$restored" ]
	wait_until 20 has_event database_replaced "$restored"
	wait_until 20 has_event database_set_aside "$H/1/scm0/control_raft.old: a recovery or restore"
	kill_host 3
	[ "$(on 1 attr v) $(on 2 attr after)" = "old 1" ]
	[ -d "$H/2/scm0/control_raft.old.2" ]

	# the same generation and log on top of another valid snapshot
	cp "$H/snapshot" "$(on 3 ms status | sed -n 's/^    Path: //p')"
	on 3 start_server
	on 3 wait_until 30 logged 'was set aside as .*: it differs from that of the majority'
	wait_until 30 converged 3
}

@test "forced format of a partly formatted system, then erase and format without a pause" {
	new_hosts 3
	each_host start_server
	dmg storage format -l '127.0.0.[2-3]'
	on 2 wait_until 20 logged 'cannot join yet'
	dmg storage format --force
	await_ranks 3
	wait_until 20 converged 3
	run grep 'database has stopped' "$H"/*/log/server.log
	[ "$status" = 1 ]
	group_writable() { [ -z "$(find "$H"/*/scm0/control_raft -type f ! -perm 0660)" ]; }
	wait_until 20 group_writable

	first=$(generation)
	dmg system set-attr erased:no
	dmg system stop --force
	cp -a "$H/3/scm0/control_raft" "$H/erased"
	dmg system erase
	dmg storage format
	wait_until 30 converged 3
	[ "$(generation)" != "$first" ]

	# a replica that missed the erase
	kill_host 3
	rm -r "$H/3/scm0/control_raft"
	mv "$H/erased" "$H/3/scm0/control_raft"
	on 3 start_server
	[ "$(on 3 attr erased)" = null ]
	wait_until 20 conflict
	nothing_set_aside
	on 1 wait_until 20 logged 'have different system databases'
	dmg system replica choose "$NET.1"
	wait_until 30 converged 3
}

@test "a blank replica advises no format, and its format does not displace the majority" {
	new_hosts_system 3
	dmg system set-attr kept:yes
	wait_until 20 converged 3
	each_host stop_server KILL
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 start_server
	on 1 wait_until 20 await_format
	run timeout 1 "$DMG" -o "$H/1/conf/control.yml" system set-attr a:b
	[ "$status" != 0 ]
	[[ $output != *"format required"* ]]
	on 1 dmg storage format --force
	wait_until 20 has_leader
	on 2 start_server
	on 3 start_server
	on 1 wait_until 20 logged 'accepts no requests'
	[ "$(on 1 attr kept)" = yes ]
	dmg storage format --force -l "$NET.1"
	wait_until 30 converged 3
	[ "$(on 1 attr kept)" = yes ]
}
