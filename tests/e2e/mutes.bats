#!/usr/bin/env bats
# Folded and muted problems of dmg system health.
load lib
load telemetry

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "$BATS_TEST_TMPDIR/report" >&2
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

# prints PATTERN ARGUMENT...: the whole text of `dmg system ARGUMENT...` matches.
prints() {
	dmg system "${@:2}" >"$BATS_TEST_TMPDIR/report" 2>/dev/null || true
	# shellcheck disable=SC2053 # it is a pattern
	[[ $(<"$BATS_TEST_TMPDIR/report") == $1 ]]
}
lines() { wc -l <"$BATS_TEST_TMPDIR/report"; }
refuses() {
	run dmg system "${@:2}"
	[[ $status = 1 && $output == *"$1"* ]]
}

@test "ignoring a cause ignores its warnings, but no error" {
	new_hosts_system 3
	kill_host 3
	wait_until 30 dmg system health --ignore SERVER_UNREACHABLE
	[[ $(dmg system health --ignore REPLICA_DOWN) == *SERVER_UNREACHABLE* ]]
	kill_host 2
	wait_until 30 prints '*MS_NO_QUORUM*' health --ignore SERVER_UNREACHABLE
}

@test "a mute names one problem, outlives the leader, and is listed, recorded and lifted" {
	new_hosts_system 3
	wait_until 20 dmg system health
	dmg system stop --ranks 1
	wait_until 20 prints 'WARN*RANK_NOT_JOINED*' health
	refuses "--for" mute RANK_NOT_JOINED
	refuses "as in 30m" mute RANK_NOT_JOINED --for 30
	refuses "to 90 days" mute RANK_NOT_JOINED --for 91d
	refuses "did you mean RANK_NOT_JOINED" mute RANK_NOT_JOINE --for 1h
	refuses "no problem RANK_NOT_JOINED" mute RANK_NOT_JOINED --ranks 2 --for 1h
	refuses "unexpected arguments" mute RANK_NOT_JOINED 2 --for 1h
	prints 'No problem is muted' list-mutes

	prints 'Muted until 2*Z: RANK_NOT_JOINED (ranks 1, *. Reason: new fan' mute RANK_NOT_JOINED --ranks 1 --for 1h --reason 'new fan'
	wait_until 20 dmg system health
	prints 'OK?\[MUTED until 2*Z\] RANK_NOT_JOINED (ranks 1, *' health
	dmg_json system health | jq -e '.response.problems | length == 1 and .[0].severity == "WARN" and .[0].muted_until != ""'
	dmg system start --ranks 1 --wait

	dead=$(leader_host)
	kill_host "$dead"
	wait_until 30 prints 'WARN?\[WARN\] SERVER_UNREACHABLE *?  As a result: REPLICA_DOWN, RANK_*' health
	[ "$(lines)" = 6 ]
	prints '*RANK_NOT_JOINED (ranks 1, *new fan' list-mutes
	dmg_json system health | jq -e '.response.problems | map(.caused_by) == [null, 0, 0]'
	dmg system mute SERVER_UNREACHABLE --hosts "$NET.$dead" --for 1h
	wait_until 20 dmg system health
	refuses STOP_MS_QUORUM ok-to-stop "$NET.$((dead % 3 + 1))"

	prints 'No longer muted: SERVER_UNREACHABLE*' unmute SERVER_UNREACHABLE
	refuses "no such mute" unmute SERVER_UNREACHABLE
	prints 'WARN*' health
	wait_until 20 prints '*system_mute: --for=1h, SERVER_UNREACHABLE*system_unmute: SERVER_UNREACHABLE*' events
	[[ $(dmg system events) != *variant* && $(dmg_json system events) != *"=?"* ]]
}

@test "many pools take few lines, and a mute shows in the metrics until it ends" {
	new_host
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	start_server
	wait_until 20 await_format
	dmg storage format --wait
	for i in 1 2 3 4 5 6 7 8; do
		dmg pool create --scm-size 16MiB "p$i"
	done
	wait_until 20 prints '*STOP_POOL_SERVICE*?  Likewise 7 more pools: p*' ok-to-stop 127.0.0.1
	[ "$(lines)" -le 20 ]
	prints 'No?STOP_MS_QUORUM*' ok-to-stop 127.0.0.1
	prints 'No*' ok-to-stop --verbose 127.0.0.1
	[ "$(lines)" -ge 65 ]

	dmg system set-prop 'self_heal:exclude'
	dmg system mute SELF_HEAL_DISABLED --for 1h
	wait_until 30 metric_is daos_health_status 0
	metric_is 'daos_health_muted_problems{check="SELF_HEAL_DISABLED",severity="WARN"}' 1
	metric_is 'daos_health_problems{check="SELF_HEAL_DISABLED",severity="WARN"}' 0
	dmg system mute SELF_HEAL_DISABLED --for 1s
	wait_until 20 metric_is 'daos_health_problems{check="SELF_HEAL_DISABLED",severity="WARN"}' 1
	prints 'No problem is muted' list-mutes
}
