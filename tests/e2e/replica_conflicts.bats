#!/usr/bin/env bats
# No clock, list of replicas or start order makes a replica give up its database.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=generations.bash
. "$BATS_TEST_DIRNAME/generations.bash"
# shellcheck source=identity.bash
. "$BATS_TEST_DIRNAME/identity.bash"

teardown() { end_hosts; }

# alone I: host I is a system of its own.
alone() {
	on "$1" list_replicas "$1"
	on "$1" start_server --auto-format
	on "$1" await_ranks 1
}

# Host 1 grows to three replicas by command, and goes on listing only itself.
grow() {
	local i
	for i in 2 3; do
		on "$i" start_server --auto-format
		on 1 dmg system replica add "$NET.$i"
	done
	wait_until 20 converged 3
}

converged_on() { converged 3 && [ "$(generation)" = "$1" ]; }

@test "a former test host does not replace production; the administrator chooses" {
	new_hosts 3
	alone 1
	on 1 dmg pool create --scm-size 32MB tank
	alone 2
	on 2 dmg system set-attr v:lab
	run on 1 dmg system replica choose "$NET.1"
	[[ $status == 1 && $output == *"no conflict"* ]]
	run on 1 dmg system replica add "$NET.2"
	[[ $status == 1 && $output == *"$(on 2 system_id)"*"$(on 1 system_id)"* ]]
	for i in 1 2; do
		on $i stop_server
		on $i list_replicas 1 2 3
		on $i start_server
	done
	shows_both_sides() { [[ $(on 1 conflict) == *"$NET.1:$PORT has generation"*"$(on 1 system_id)"*"1 pool: tank"*"$NET.2:$PORT has generation"*"$(on 2 system_id)"*"0 pools"* ]]; }
	wait_until 20 shows_both_sides
	on 2 wait_until 20 conflict
	nothing_set_aside

	run dmg system replica choose "$NET.1"
	[[ $status == 0 && $output == *"$NET.2:$PORT has set its database aside"* ]]
	[ -d "$H/2/scm0/control_raft.old" ]
	wait_until 30 converged 2
	[[ $(on 2 dmg pool list -n) == *tank* ]]
	wait_until 20 has_event replica_choose "$NET.1"
	wait_until 20 has_event database_set_aside "an administrator chose"
}

@test "a format while the others are down keeps what was done with it" {
	new_hosts_system 3
	dmg system set-attr v:prod
	each_host stop_server KILL
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 start_server --auto-format
	on 1 await_ranks 1
	on 1 dmg system set-attr v:meanwhile
	on 2 start_server
	on 3 start_server
	on 1 wait_until 20 logged 'accepts no requests'
	[ "$(on 1 attr v)" = prod ]
	wait_until 20 conflict
	nothing_set_aside
}

@test "a list that names only a stale replica shrinks no group" {
	new_hosts_system 3
	on 3 stop_server
	dmg system set-attr v:new
	each_host stop_server KILL
	on 3 list_replicas 3
	on 3 start_server
	on 3 wait_until 20 logged 'run daos_server ms recover'
	[ -z "$(on 3 engine_pids)" ]
	on 1 start_server
	on 2 start_server
	wait_until 30 converged 3
	[ "$(on 3 attr v)" = new ]
	nothing_set_aside
}

@test "a replica that lists only itself gets its lost database back; an old copy of it is a conflict" {
	new_hosts 3
	alone 1
	on 1 stop_server
	cp -a "$H/1/scm0/control_raft" "$H/before-growth"
	on 1 start_server
	grow
	dmg system set-attr v:prod
	on 1 stop_server
	mv "$H/1/scm0/control_raft" "$H/1/scm0/control_raft.damaged"
	on 1 start_server
	[ "$(on 1 attr v)" = prod ]
	wait_until 30 converged 3

	on 1 stop_server
	rm -r "$H/1/scm0/control_raft"
	mv "$H/before-growth" "$H/1/scm0/control_raft"
	on 1 start_server
	on 1 wait_until 20 logged 'accepts no requests'
	[ "$(on 1 attr v)" = prod ]
	on 3 wait_until 20 logged 'have different system databases'
	run -1 on 1 dmg system health
	[[ $output == *REPLICA_DIVERGED* && $output != *"set mgmt_svc_replicas"* ]]
	dmg system replica choose "$NET.3"
	wait_until 30 converged 3

	each_host stop_server KILL
	run on 1 ms recover -f
	[[ $output == *"replica $NET.2:$PORT is not in this host's mgmt_svc_replicas"* ]]
}

# Only replica 1 has a committed change: 3 was down, and 2 is put back from an older copy. All are stopped.
lose_a_change() {
	new_hosts_system 3
	on 2 stop_server
	cp -a "$H/2/scm0/control_raft" "$H/older"
	on 2 start_server
	wait_until 20 converged 3
	on 3 stop_server
	dmg system set-attr v:new
	wait_until 20 converged 2
	each_host stop_server KILL
	rm -r "$H/2/scm0/control_raft"
	mv "$H/older" "$H/2/scm0/control_raft"
}

@test "a committed change that the majority lost is set aside, with events" {
	lose_a_change
	on 2 start_server
	on 3 start_server
	# Its term must be above that of the lost change.
	dmg system set-attr later:1
	each_host stop_server KILL
	on 2 start_server
	on 3 start_server
	dmg system set-attr later:2
	on 1 start_server
	wait_until 30 converged 3
	grep -rq new "$H/1/scm0/control_raft.old"
	wait_until 20 has_event database_entry_discarded "of replica $NET.1:$PORT"
	wait_until 20 has_event database_set_aside "the leader lacks changes"
}

@test "a restore without a directory replaces what it saw, with any clock; two recoveries conflict" {
	local first second
	new_hosts_system 3
	dmg system set-attr v:saved
	dmg system backup "$H/backup"
	dmg system set-attr v:later
	for clock in +730d +0d; do
		each_host stop_server KILL
		rm -r "$H/2/scm0/control_raft"
		first=${second:-}
		second=$(LD_PRELOAD=$(faketime_library) FAKETIME=$clock DONT_FAKE_MONOTONIC=1 \
			ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 on 2 ms restore -f -p "$H/backup" | sed -n 's/^New generation: //p')
		each_host start_server
		if [ -z "$first" ]; then # it has not seen v:later
			on 2 wait_until 20 logged 'accepts no requests'
			wait_until 20 converged 2
			[ "$(attr v)" = later ]
			nothing_set_aside
			dmg system replica choose "$NET.2"
		fi
		wait_until 30 converged_on "$second"
		[ "$(attr v)" = saved ]
	done
	[[ $first < $second ]]

	each_host stop_server KILL
	on 1 ms recover -f
	on 2 ms recover -f
	on 1 start_server
	on 2 start_server
	for i in 1 2; do on $i wait_until 20 logged 'accepts no requests'; done
	run dmg system set-attr v:either
	[[ $status == 1 && $output == *"dmg system replica choose"* ]]
	wait_until 20 conflict
	dmg system replica choose "$NET.2"
	on 3 start_server
	wait_until 30 converged 3
}

@test "health reports a conflict with a replica that is down, until that replica is removed" {
	new_hosts_system 3
	each_host stop_server KILL
	for i in 1 2; do on $i ms recover -f; done
	for i in 1 2; do on $i start_server; done
	for i in 1 2; do on $i wait_until 20 logged 'accepts no requests'; done
	on 2 stop_server KILL
	wait_until 30 dmg system set-attr v:meanwhile
	reports_it() { [[ $(conflict) == *"$NET.1:$PORT has generation"*"$NET.2:$PORT is down, and had generation"* ]]; }
	reports_it
	on 1 stop_server
	on 1 start_server
	wait_until 30 dmg system set-attr v:restarted
	wait_until 10 reports_it
	"$BIN/daos_server" reexec -o "$H/1/conf/server.yml"
	conflict
	wait_until 10 reports_it
	run -1 dmg system replica choose "$NET.1"
	[[ $output == *"is down"*"system replica remove $NET.2"* ]]

	dmg system replica remove "$NET.2"
	on 1 wait_until 20 logged 'the conflict between the replicas has ended'
	no_conflict() { ! conflict; }
	wait_until 20 no_conflict
	wait_until 10 test ! -e "$H/1/scm0/control_raft.conflicts"
}

@test "a bad record of conflicts stops no server, and a recovery ends the recorded conflict" {
	new_hosts_system 3
	each_host stop_server KILL
	local record=$H/1/scm0/control_raft.conflicts
	echo damaged >"$record"
	mkdir "$record.staging"
	for i in 1 2; do on $i ms recover -f; done
	for i in 1 2; do on $i start_server; done
	on 1 wait_until 20 logged 'record of conflicts .* is ignored'
	on 1 wait_until 20 logged 'record of conflicts .* cannot be written'
	rmdir "$record.staging"
	wait_until 20 grep -q "^$NET.2:$PORT generation" "$record"

	for i in 2 1; do on $i stop_server KILL; done
	on 1 ms recover -f
	on 1 start_server
	wait_until 30 dmg system set-attr v:recovered
	[[ $(dmg system health) == *REPLICA_DOWN* ]]
	run ! conflict
}

@test "a forgotten recovery replaces no later change, also after a restart of all servers" {
	new_hosts_system 3
	each_host stop_server KILL
	on 3 ms recover -f
	on 1 start_server
	on 2 start_server
	dmg system set-attr v:new
	on 1 stop_server
	on 2 stop_server
	on 3 start_server
	on 3 wait_until 30 engines_ready 1 # it now follows the recovery
	on 1 start_server
	on 2 start_server
	on 3 wait_until 20 logged 'accepts no requests'
	wait_until 20 dmg system get-attr # until both have started, no side has a majority
	[ "$(attr v)" = new ]
	nothing_set_aside
	on 1 wait_until 20 logged 'have different system databases'
	dmg system replica choose "$NET.1"
	wait_until 30 converged 3
	wait_until 60 dmg system health
}

@test "no engine joins a forgotten recovery while a hung replica delays the comparison" {
	new_hosts_system 3
	each_host stop_server KILL
	on 3 ms recover -f
	on 1 start_server
	on 2 start_server
	dmg system set-attr v:new
	on 1 stop_server
	kill -STOP "${HOSTS[2]}" # each poll now lasts until its deadline
	on 3 start_server
	on 3 wait_until 30 engines_ready 1
	on 1 start_server
	on 3 wait_until 20 logged 'accepts no requests'
	kill_host 2
	on 2 start_server
	wait_until 20 dmg system get-attr
	[ "$(attr v)" = new ]
	nothing_set_aside
}

@test "two formatted replicas do not outvote the last copy" {
	new_hosts_system 3
	dmg system set-attr v:prod
	wait_until 20 converged 3
	each_host stop_server KILL
	for i in 1 2; do
		find "$H/$i/scm0" -mindepth 1 -delete
		on $i start_server --auto-format
	done
	wait_until 30 converged 2
	on 3 start_server
	on 3 wait_until 20 logged 'accepts no requests'
	nothing_set_aside
	each_host stop_server
	on 3 ms recover -f # alone it is no majority of its group
	each_host start_server
	on 3 wait_until 20 logged 'accepts no requests'
	dmg system replica choose "$NET.3"
	wait_until 30 converged 3
	[ "$(attr v)" = prod ]
}

@test "health names a replica that a leader without a majority contradicts" {
	lose_a_change
	for i in 1 2; do # the term must be above that of the lost change
		on 2 start_server
		on 3 start_server
		dmg system set-attr later:$i
		each_host stop_server KILL
	done
	on 1 start_server
	on 3 start_server
	wait_until 30 reports REPLICA_DIVERGED "$NET.1:$PORT"
	nothing_set_aside
}

withholds_format() { [[ $(dmg system replica add "$1" 2>&1) == *"is not formatted"*"check that its storage is mounted; further steps must wait"* ]]; }

@test "a recovery from a rolled-back replica does not replace the other history" {
	new_hosts 4
	for i in 1 2 3; do on "$i" start_server --auto-format; done
	await_ranks 3
	dmg system set-attr v:shared
	wait_until 20 converged 3
	each_host stop_server
	for i in 1 2; do cp -a "$H/$i/scm0" "$H/$i/snapshot"; done
	for i in 1 2 3; do on "$i" start_server; done
	dmg system set-attr v:first
	wait_until 20 converged 3
	each_host stop_server
	for i in 1 2; do
		rm -r "$H/$i/scm0/control_raft"
		mv "$H/$i/snapshot/control_raft" "$H/$i/scm0"
		on "$i" start_server
	done
	on 1 dmg system set-attr v:second
	on 1 wait_until 20 converged 2
	for i in 1 2; do on "$i" stop_server; done
	on 1 ms recover -f
	for i in 1 2; do on "$i" start_server; done
	on 1 wait_until 30 converged 2
	on 3 start_server
	on 1 wait_until 30 conflict
	[ ! -e "$H/3/scm0/control_raft.old" ]

	# The majority goes on, but its errors withhold risky advice.
	on 4 config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: ['$NET.1:$PORT', '$NET.2:$PORT', '$NET.4:$PORT']/"
	on 4 start_server
	on 4 wait_until 20 await_format
	on 1 wait_until 30 withholds_format "$NET.4"
}

@test "the chosen side keeps its event history, also against a later generation" {
	new_hosts_system 3
	wait_until 20 converged 3
	each_host stop_server KILL
	on 3 ms recover -f
	on 3 start_server
	on 3 dmg system set-attr rejected:1
	wait_until 20 grep -q rejected "$H/3/scm0/control_raft.events"
	on 3 stop_server KILL
	cp "$H/3/scm0/control_raft.events" "$H/rejected.events"
	on 1 start_server
	on 2 start_server
	dmg system set-attr chosen:1
	wait_until 20 has_event system_set_attr chosen
	on 3 start_server
	wait_until 20 conflict
	on 1 wait_until 20 logged 'have different system databases'
	dmg system replica choose "$NET.1"
	wait_until 30 converged 3

	# An election before host 3 has received the chosen side's history.
	each_host stop_server KILL
	cp "$H/rejected.events" "$H/3/scm0/control_raft.events"
	on 1 start_server
	on 3 start_server
	dmg system set-attr later:1
	wait_until 20 has_event system_set_attr later
	has_event system_set_attr chosen
}
