#!/usr/bin/env bats
# A replica returns when the leader can send it only a snapshot.
bats_require_minimum_version 1.5.0
load lib
load generations

teardown() { end_hosts; }

@test "a committed change that a snapshot lacks is set aside, with an event" {
	new_hosts_system 3
	on 2 stop_server
	cp -a "$H/2/scm0/control_raft" "$H/older"
	on 2 start_server
	wait_until 20 converged 3
	on 3 stop_server
	dmg system set-attr v:acknowledged
	wait_until 20 converged 2
	each_host stop_server KILL
	rm -r "$H/2/scm0/control_raft"
	mv "$H/older" "$H/2/scm0/control_raft"
	for i in 2 3; do on "$i" start_server; done
	wait_until 30 has_leader
	# Two snapshots, and more than the entries that are kept behind one.
	seq -f 'n:%g' 2100 | xargs -P4 -n1 "$DMG" -o "$H/$(leader_host)/conf/control.yml" system set-attr >/dev/null
	on 1 start_server
	wait_until 60 converged 3
	[ -d "$H/1/scm0/control_raft.old" ]
	wait_until 20 has_event database_set_aside 'the leader lacks changes that were committed here'
}
