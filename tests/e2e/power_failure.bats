#!/usr/bin/env bats
# Outages that nobody planned, and the ends of waits, with the embedded engine.
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

lose_power() { for ((host = 1; host <= N_HOSTS; host++)); do kill_host $host; done; }

@test "after a power failure a late host is awaited, also across a change of leader" {
	new_pool_system 4
	rank=$(member 4 rank)
	lose_power
	for host in 1 2 3; do on $host start_server; done
	wait_until 30 reports POWER_ON_WAIT "$NET.4:$PORT"
	wait_until 60 reported_dead "$rank"
	dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"
	dmg system self-heal eval
	reservations_are ranks "$rank"
	pool_lacks tank ''
	on 4 start_server
	wait_until 60 unreserved
	pool_lacks tank ''
	values_are_intact
	wait_until 30 dmg system health

	kill_host 4 # the pools heal again
	wait_until 60 pool_lacks tank "$rank"
}

@test "after a restore a late host is awaited, although the backup lacks its maintenance" {
	new_pool_system 4
	dmg system backup "$H/backup"
	dmg system maintenance enter "$NET.4" --allow-unavailable
	rank=$(member 4 rank)
	lose_power
	"$BIN/daos_server" ms restore -f -p "$H/backup" -o "$H/1/conf/server.yml"
	for host in 1 2 3; do on $host start_server; done
	wait_until 30 reports POWER_ON_WAIT "$NET.4:$PORT"
	wait_until 60 reported_dead "$rank"
	dmg system self-heal eval
	pool_lacks tank ''
}

@test "the end of the wait starts the ranks of hosts that answer" {
	SERVER_LINE='power_on_wait: 2' new_pool_system 3
	dmg system stop
	for host in 1 2; do on $host stop_server; done
	for host in 1 2; do on $host start_server; done
	wait_until 60 all_joined 3
	wait_until 60 unreserved
	pool_lacks tank ''
	values_are_intact
}

@test "the restart of the only replica is no outage" {
	new_hosts 4 1
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: [SWIM_PROTOCOL_PERIOD_LEN=500, SWIM_PING_TIMEOUT=500, SWIM_SUSPECT_TIMEOUT=4000]/'
	each_host start_server --auto-format
	await_ranks 4
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	kill_host 1
	kill_host 4
	on 1 start_server
	wait_until 60 host_is 4 excluded
	wait_until 30 unreserved
}

@test "a leader whose clock is hours ahead ends no reservation" {
	new_pool_system 4
	dmg system maintenance enter "$NET.4" --allow-unavailable
	ahead=$(($(leader_host) % 3 + 1))
	on $ahead stop_server
	LD_PRELOAD=$(faketime_library) FAKETIME=+5h DONT_FAKE_MONOTONIC=1 \
		ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 on $ahead start_server
	wait_until 30 host_is $ahead joined
	wait_until 30 dmg system replica transfer "$NET.$ahead"
	# The leader has taken many steps by the time that this one has come and gone.
	other=$((ahead % 3 + 1))
	dmg system maintenance enter "$NET.$other" --force
	dmg system maintenance exit "$NET.$other" --force
	reservations_are state reserved
	host_is 4 stopped
	[[ $(dmg system events --count all) != *reservation_expired* ]]
}
