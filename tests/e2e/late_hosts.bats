#!/usr/bin/env bats
# Hosts that come back late: a replica that can get only a snapshot, and a server that hung.
bats_require_minimum_version 1.5.0
load lib
load generations
load identity

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { end_hosts; }

has_made_changes() { [ "$(attr steady_load)" -ge "$1" ]; }

@test "a committed change that a snapshot lacks is set aside, with an event" {
	new_hosts_system 3
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 32MB --ranks "$(rank_of 2)" tank
	"$BIN/daos_kv" -o "$H/conf/kv.yml" cont create tank box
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
	on 2 wait_until 30 engines_ready 1
	# Two snapshots, and more than the entries that are kept behind one.
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box \
		"$H/conf/control.yml" >"$H/load" 3>&- &
	# shellcheck disable=SC2034 # end_hosts reads it
	EXTRA_PIDS=$!
	wait_until 60 grep -q running "$H/load"
	wait_until 300 has_made_changes 2100
	kill "$EXTRA_PIDS"
	wait "$EXTRA_PIDS" || true
	on 1 start_server
	wait_until 60 converged 3
	[ -d "$H/1/scm0/control_raft.old" ]
	wait_until 20 has_event database_set_aside 'the leader lacks changes that were committed here'
}

@test "a stop that a hung server has not answered is not reported as undone" {
	new_hosts_system 2 1
	dmg system start # the leader keeps its connection to the host
	kill -STOP "${HOSTS[2]}"
	run on 1 dmg system stop --ranks "$(rank_of 2)"
	kill -CONT "${HOSTS[2]}"
	[[ $status = 1 && $output == *"may still carry out the request"* ]]
}
