#!/usr/bin/env bats
# What maintenance does to each pool, its options, and work that the leader continues.
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

pool_of() { dmg pool create --scm-size 32M --ranks "$(for host in "${@:2}"; do member "$host" rank; done | paste -sd,)" -P svc_rf:1 "$1"; }
members_are() { [ "$(dmg_json system query | jq '.response.members | length')" = "$1" ]; }
# abandon KIND ARGUMENT...: kills dmg once a reservation of that kind exists, and then changes the leader.
abandon() {
	"$BIN/dmg" -o "$H/conf/control.yml" system "${@:2}" >"$H/abandoned.out" 2>&1 3>&- &
	local pid=$!
	wait_until 30 is_reserved "$1"
	kill -KILL $pid || true
	wait_until 30 dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"
}
has_rejoined() { host_is "$1" joined && [ "$(member "$1" incarnation)" != "$2" ]; }
has_event() { [[ $(dmg system events --count all) == *"$1"* ]]; }
is_reserved() { [[ " $(reservations) " == *" $1 "* ]]; }

@test "a hold changes only the pools of the host, and gives them their own self_heal back" {
	new_pool_system 4
	pool_of other 1 2 3
	dmg pool set-prop tank self_heal:exclude
	fails --allow-unavailable maintenance enter "$NET.4"
	[[ $output != *--force* && $output != *Hold:* ]]
	[ "${lines[0]}" = "ERROR: dmg: $NET.4 cannot enter maintenance" ]
	[ "${lines[-1]}" = "    dmg system maintenance enter $NET.4 --allow-unavailable" ]
	fails STOP_POOL maintenance enter "$NET.4" --degrade --force
	unreserved

	run dmg system maintenance enter "$NET.4" --allow-unavailable
	echo "$output"
	[ "$status" = 0 ]
	[[ ${lines[0]} == "Hold: in pool tank, I/O that needs the ranks fails until dmg system maintenance exit $NET.4" ]]
	[[ $output == *'Overridden by --allow-unavailable: STOP_POOL_REDUNDANCY of pool tank'* ]]
	has_policy tank none
	has_policy other 'exclude;rebuild'
	[[ $(problem SELF_HEAL_DISABLED pool) != *tank* ]]
	run dmg pool set-prop tank 'self_heal:exclude;rebuild'
	[ "$status" = 1 ]

	dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"
	dmg system maintenance exit "$NET.4"
	has_policy tank exclude
	values_are_intact
}

@test "the narrow option does not pass the loss of the quorum, and --force says that it does" {
	new_hosts_system 3
	dmg system maintenance enter "$NET.1"
	fails STOP_MS_QUORUM maintenance enter "$NET.2" --allow-unavailable
	[[ $(dmg system maintenance enter "$NET.2" --force) == *'Overridden by --force: STOP_MS_QUORUM'* ]]
	# One host that is back already does not keep the others of a list in maintenance.
	dmg system maintenance exit "$NET.1"
	dmg system maintenance exit "$NET.[1-2]"
	unreserved
	all_joined 3
}

@test "commands that race with each other and with the leader are repeated" {
	new_hosts_system 5 1
	dmg system maintenance enter "$NET.[2-5]"
	for host in 2 3 4 5; do
		dmg system maintenance exit "$NET.$host" 3>&- &
		exits[host]=$!
	done
	for host in 2 3 4 5; do wait "${exits[host]}"; done
	unreserved
}

@test "a reservation is extended while its host is off and its rank is recorded as joined" {
	new_fast_system 4
	dmg system maintenance enter "$NET.4"
	dmg system start --ranks "$(member 4 rank)" --wait
	kill_host 4
	dmg system maintenance enter "$NET.4" --duration 8h >"$H/out"
	grep 'does not answer' "$H/out"
	reservations_are host "$NET.4:$PORT"
}

@test "a held rank is left out of a start of the system" {
	new_hosts_system 2 1
	before=$(member 2 incarnation)
	dmg system maintenance enter "$NET.2"
	dmg system stop
	dmg system start --wait
	host_is 2 stopped
	[ "$(member 2 incarnation)" = "$before" ]
	[[ $(dmg system events --count all) != *engine_died* ]]
	dmg system maintenance exit "$NET.2"
	host_is 2 joined
}

@test "a stop of the system does not need a held host that is off" {
	new_hosts_system 2 1
	dmg system maintenance enter "$NET.2"
	on 2 stop_server
	dmg system stop
	host_is 1 stopped
	host_is 2 stopped
	on 2 start_server # its engine joins, so silence no longer means that it is down
	wait_until 30 host_is 2 joined
	kill_host 2
	fails 'failed rank' stop
}

@test "a rolling restart finishes although an engine once started with a clock that was ahead" {
	new_hosts_system 2 1
	cp "$H/2/conf/server.yml" "$H/right.yml"
	faketime=$(faketime_library)
	on 2 config_set "s|^  log_mask: INFO|&\n  env_vars: [LD_PRELOAD=$faketime, FAKETIME=+2h, FAKETIME_DONT_FAKE_MONOTONIC=1, ASAN_OPTIONS=verify_asan_link_order=0]|"
	for _ in wrong right; do
		before=$(member 2 incarnation)
		on 2 stop_server
		on 2 start_server
		wait_until 30 has_rejoined 2 "$before"
		cp "$H/right.yml" "$H/2/conf/server.yml"
	done
	before=$(member 1 incarnation)
	dmg system rolling-restart --ranks "$(member 1 rank)"
	has_rejoined 1 "$before"
	[ "$(member 1 incarnation)" -lt "$(member 2 incarnation)" ] # so no comparison between ranks shows the restart
	unreserved
}

@test "exit does not call a pool whole that has given the host up" {
	new_pool_system 4
	dmg system maintenance enter "$NET.4" --allow-unavailable
	dmg system exclude --ranks "$(member 4 rank)"
	fails 'the pools have not recovered' maintenance exit "$NET.4"
	[[ $output == *clear-exclude* ]]
}

@test "exit does not call a pool whole whose only service rank is given up" {
	new_hosts_system 2 1
	dmg pool create --scm-size 32M --ranks "$(member 2 rank)" tank
	dmg system maintenance enter "$NET.2" --allow-unavailable
	dmg system exclude --ranks "$(member 2 rank)"
	fails 'pool tank does not answer' maintenance exit "$NET.2"
}

@test "exit does not say that a rank is back in service that an administrator has excluded" {
	new_hosts_system 2 1
	dmg system maintenance enter "$NET.2"
	dmg system exclude --ranks "$(member 2 rank)"
	output=$(dmg system maintenance exit "$NET.2")
	[[ $output == *'stay down'* && $output != *'back in service'* ]]
}

# release_directly HOST: the request that ends an exit, which dmg sends only for a host that answers.
release_directly() {
	PYTHONPATH=$TOP/tests/agent python3 -B - "$NET.1:$PORT" "$H/1/certs" "$NET.$1:$PORT" <<-'PY'
		import pathlib, sys, grpc, wire
		files = (pathlib.Path(sys.argv[2], name).read_bytes() for name in ("daosCA.crt", "admin.key", "admin.crt"))
		channel = grpc.secure_channel(sys.argv[1], grpc.ssl_channel_credentials(*files), [("grpc.ssl_target_name_override", "server")])
		channel.unary_unary("/admin.MaintenanceSvc/Release")(wire.pack((1, "daos_server"), (2, sys.argv[3])), timeout=wire.PATIENCE,
		                                                      metadata=(("x-daos-component", "admin"), ("x-daos-version", "2.8.0")))
	PY
}

@test "an exit does not overtake a stop that is on its way to the host" {
	new_hosts_system 2 1
	dmg system start # the leader keeps its connection to the host
	kill -STOP "${HOSTS[2]}"
	"$DMG" -o "$H/conf/control.yml" system maintenance enter "$NET.2" --force 3>&- &
	wait_until 60 grep -q "maintenance of $NET.2:$PORT is stopping" "$H/1/log/server.log"
	kill $!
	run release_directly 2
	echo "$output"
	kill -CONT "${HOSTS[2]}"
	[[ $status = 1 && $output == *'(try again)'* ]]
	dmg system maintenance exit "$NET.2"
	host_is 2 joined
	unreserved
}

@test "a hold also stops an engine whose rank is recorded as excluded" {
	new_fast_system 4
	engine=$(pgrep -f "daos_engine .* -d $H/4/run")
	kill -STOP "$engine"
	wait_until 60 host_is 4 excluded
	dmg system maintenance enter "$NET.4"
	if kill -KILL "$engine"; then false; fi
	host_is 4 excluded
	dmg system maintenance exit "$NET.4"
	host_is 4 joined
}

@test "a host that is late after a power failure can be held, although its pool does not answer" {
	new_fast_system 4
	dmg pool create --scm-size 32M --ranks "$(member 4 rank)" tank
	for host in 1 2 3 4; do kill_host "$host"; done
	for host in 1 2 3; do on "$host" start_server; done
	wait_until 60 reports POWER_ON_WAIT "$NET.4:$PORT"
	dmg system maintenance enter "$NET.4"
	wait_until 60 reservations_are kind maintenance
	on 4 start_server
	dmg system maintenance exit "$NET.4"
}

@test "a new leader finishes a rolling restart and a removal without dmg" {
	new_fast_system 4
	pool_of tank 1 2 3 4
	before=$(incarnations)
	abandon restart rolling-restart
	wait_until 120 unreserved
	[ "$(incarnations | jq --argjson b "$before" '[range(4) as $i | .[$i] != $b[$i]] | all')" = true ]
	pool_lacks tank ''
	has_policy tank 'exclude;rebuild'

	rank=$(member 4 rank)
	abandon removal remove "$NET.4"
	wait_until 120 members_are 3
	unreserved
	pool_lacks tank "$rank"
	wait_until 30 has_event system_remove
	has_event reservation_stop_ranks
}

@test "a hold becomes a drain only on request, and exit checks a host without a reservation" {
	new_fast_system 5
	pool_of tank 1 2 3 4 5
	dmg system maintenance enter "$NET.4" --allow-unavailable
	dmg system start --ranks "$(member 4 rank)" --wait
	[[ $(problem HOST_MAINTENANCE fix) == *'before another reboot: dmg system maintenance enter'* ]]
	wait_until 30 dmg system maintenance enter "$NET.4" --drain
	host_is 4 stopped
	fails 'only some of' maintenance enter "$NET.[4-5]" --force
	reservations_are state drained

	dmg system stop --ranks "$(member 5 rank)"
	fails 'is not in maintenance, and rank' maintenance exit "$NET.5"
	dmg pool exclude tank --ranks "$(member 5 rank)"
	dmg system start --ranks "$(member 5 rank)" --wait
	fails 'pool tank has excluded ranks' maintenance exit "$NET.5"
}

@test "a host is drained and removed during the hold of another" {
	new_fast_system 5
	pool_of held 1 2 4
	pool_of tank 1 2 3 5
	dmg system maintenance enter "$NET.4" --allow-unavailable
	dmg system remove "$NET.5"
	dmg pool query tank
	has_policy tank 'exclude;rebuild'
	dmg system maintenance exit "$NET.4"
	has_policy held 'exclude;rebuild'
}

@test "a drain takes out a rank that is partly excluded, and exit returns only the targets that it took" {
	new_hosts 4
	each_host config_set 's/^- targets: 1/- targets: 2/'
	each_host start_server --auto-format
	await_ranks 4
	rank=$(member 4 rank)
	dmg pool create --scm-size 64M tank
	dmg pool exclude tank --ranks "$rank" --target-idx 1
	targets() { dmg pool query-targets tank --rank "$rank" --target-idx 0,1 | grep -o 'state [a-z_]*' | xargs; }

	dmg system maintenance enter "$NET.4" --drain
	[[ $(targets) == 'state down'*'state down'* ]]
	dmg system maintenance exit "$NET.4"
	[[ $(targets) == 'state up_in state down'* ]]
}

@test "health reports a drained rank that a forced exit has left out of its pool" {
	new_hosts_system 2 1
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$(member 1 rank)" tank
	dmg pool extend tank --ranks "$(member 2 rank)" --wait
	dmg system maintenance enter "$NET.2" --drain
	[ -z "$(problem POOL_DEGRADED pool)" ]
	on 2 stop_server
	dmg system maintenance exit "$NET.2" --force
	on 2 start_server
	wait_until 60 host_is 2 joined
	[ "$(problem POOL_DEGRADED ranks)" = "$(member 2 rank)" ]
	fails 'pool tank has excluded ranks' maintenance exit "$NET.2"
	dmg pool reintegrate tank --ranks "$(member 2 rank)" --wait
	[[ $(dmg system maintenance exit "$NET.2") == *'back in service' ]]
}
