#!/usr/bin/env bats
# packaging/reboot-hosts: what it takes for a reboot, what it leaves behind, and its treatments.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

setup() {
	new_fast_system 3
	wait_until 30 dmg system health
	SCRIPT=("$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/my state")
	REQUEST=(sh -c "echo {} >>'$H/requests'")
	: >"$H/requests"
}

teardown() {
	[ -z "${JOB:-}" ] || kill "$JOB" 2>/dev/null || true
	[ ! -e "$H/out" ] || cat "$H/out"
	end_hosts
}

start_script() {
	env --default-signal=INT "${SCRIPT[@]}" "$@" "${REQUEST[@]}" >"$H/out" 2>&1 3>&- &
	JOB=$!
}
# script_ends STATUS
script_ends() {
	local ended=0
	wait "$JOB" || ended=$?
	JOB=
	[ $ended = "$1" ]
}
requested() { [ "$(wc -l <"$H/requests")" = "$1" ]; }
last_host() { sed -n '$s/.*\.//p' "$H/requests"; }

# reboots_all OPTION STATE: each host is rebooted once, while its reservation has that state.
reboots_all() {
	"${SCRIPT[@]}" --dry-run "$1" "${REQUEST[@]}"
	start_script "$1"
	for step in 1 2 3; do
		wait_until 120 requested $step
		reservations_are state "$2"
		on "$(last_host)" stop_server
		on "$(last_host)" start_server
	done
	script_ends 0
	[ "$(sort "$H/requests" | xargs)" = "$NET.1 $NET.2 $NET.3" ]
	unreserved
}

@test "a host that stays up is never done, whoever starts its ranks" {
	stays_up() { run -1 "${SCRIPT[@]}" --timeout 1 "${REQUEST[@]}" && echo "$output" && requested "$1"; }
	stays_up 1
	host=$(last_host)
	stays_up 2
	dmg system maintenance exit "$NET.$host"
	wait_until 30 dmg system health
	stays_up 3
	dmg system start --ranks "$(member "$host" rank)" --wait
	stays_up 4
	[ "$(sort -u "$H/requests")" = "$NET.$host" ]
}

@test "an interruption names the host in maintenance, and both ways on work" {
	for signal in TERM:143 INT:130; do
		: >"$H/requests"
		start_script
		wait_until 60 requested 1
		wait_until 60 grep 'Waiting for the ranks' "$H/out"
		kill "-${signal%:*}" "$JOB"
		script_ends "${signal#*:}"
		grep "leaves $NET.$(last_host):$PORT in maintenance" "$H/out"
		[ "$signal" = TERM:143 ] || break
		bash -c "$(sed -n '/to give up/{n;p}' "$H/out")"
		unreserved
		[ ! -e "$H/my state" ]
		wait_until 30 dmg system health
	done
	first=$(last_host)
	on "$first" stop_server
	on "$first" start_server
	bash -c "exec $(sed -n '/To continue/{n;p}' "$H/out")" 3>&- &
	JOB=$!
	wait_until 90 requested 2
	[ "$(last_host)" != "$first" ]
}

@test "--drain" {
	dmg pool create --scm-size 32M -P rd_fac:0,svc_rf:1 tank
	wait_until 30 dmg system health
	reboots_all --drain drained
	pool_lacks tank ''
}

@test "--degrade" {
	reboots_all --degrade degraded
}
