#!/usr/bin/env bats
# Rolling restarts and reboots with a drain, and with several hosts in a step.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

# Hosts 1 to 3 are the replicas, so only host 4 can share a step with another.
setup() {
	new_fast_system 4
	wait_until 30 dmg system health
	SCRIPT=("$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state")
	REQUEST=(sh -c "echo {} >>'$H/requests'")
	: >"$H/requests"
}

teardown() {
	[ -z "${JOB:-}" ] || kill "$JOB" 2>/dev/null || true
	[ -z "${ALIAS:-}" ] || ip address delete "$ALIAS" dev lo
	[ ! -e "$H/out" ] || cat "$H/out"
	end_hosts
}

step_sizes() { dmg_json system maintenance plan "$@" | jq -c '[.response.steps[].hosts | length]'; }
all_have_restarted() { jq -en --argjson old "$1" --argjson new "$(incarnations)" '[$old, $new] | transpose | all(.[0] < .[1])'; }
requested() { [ "$(wc -l <"$H/requests")" = "$1" ]; }

@test "a rolling restart drains two hosts in a step, and the pool gets them back" {
	dmg pool create --scm-size 32M -P rd_fac:0,svc_rf:1 --ranks "$(member 1 rank),$(member 2 rank),$(member 3 rank)" tank
	wait_until 30 dmg system health
	[ "$(step_sizes --max-hosts 4)" = '[1,1,1,1]' ] # the pool has no redundancy
	[ "$(step_sizes --max-hosts 4 --drain "$NET.[1-3]")" = '[1,1,1]' ]
	fails 'a step has 1 to 128 hosts' rolling-restart --max-hosts 129
	fails 'degrade' rolling-restart --drain --degrade
	before=$(incarnations)
	dmg_json system rolling-restart --drain --max-hosts 4 --dry-run | jq -e '.response.steps | length == 3'
	[ "$(incarnations)" = "$before" ]
	run -0 dmg system rolling-restart --drain --max-hosts 4
	echo "$output"
	[[ $output =~ \[1/3\]\ Restarting\ ranks\ [0-3][-,][0-3]\ in\ / && $output == *'Time left: about'* ]]
	all_have_restarted "$before"
	pool_lacks tank ''
	unreserved
	dmg system events --id system_rolling_restart | grep drain
}

@test "a drain that a pool does not allow restarts nothing" {
	dmg pool create --scm-size 32M -P rd_fac:0,svc_rf:0 tank
	wait_until 30 dmg system health
	before=$(incarnations)
	fails STOP_POOL_SERVICE rolling-restart --drain
	service=$(dmg_json pool list -n | jq -r '.response.pools[0].svc_reps[0]')
	[ "$(dmg_json system maintenance plan --drain | jq -r '.response.steps[] | select(.refusal) | "\(.ranks) \(.refusal.id) \(.refusal.pool)"')" = "$service STOP_POOL_SERVICE tank" ]
	run -0 dmg system maintenance plan --drain
	[[ $output == *'would be refused: STOP_POOL_SERVICE of pool tank'*Refused* ]]
	[ "$(incarnations)" = "$before" ]
	unreserved
}

@test "a restart that is continued goes on without a host that has died, and names it" {
	victim=$(dmg_json system query -r 1 | jq -r '.response.members[].addr | split(":")[0] | split(".")[-1]')
	on "$victim" config_set 's/env_vars: \[/&D_LOG_SIZE=huge, /'
	"$BIN/daos_server" reexec -o "$H/$victim/conf/server.yml"
	fails 'dmg system rolling-restart --drain' rolling-restart --drain
	fails 'rank 1' rolling-restart # its host answers, so the repair has failed
	on "$victim" stop_server
	before=$(incarnations)
	run -0 dmg system rolling-restart
	[[ $output == *'Skipping ranks 1: drained and in maintenance'* ]]
	[ "$(jq -n --argjson old "$before" --argjson new "$(incarnations)" '[$old, $new] | transpose | map(select(.[0] < .[1])) | length')" = 2 ]
	[ "$(reservations) $(reservations state)" = 'maintenance drained' ]
}

@test "Ctrl-C says that a rolling restart goes on, and how to end it" {
	env --default-signal=INT "$BIN/dmg" -o "$H/conf/control.yml" system rolling-restart >"$H/out" 2>&1 3>&- &
	JOB=$!
	wait_until 60 grep Restarting "$H/out"
	kill -INT "$JOB"
	wait "$JOB" || ended=$?
	[ "$ended" = 130 ]
	grep 'the leader goes on' "$H/out"
	grep -e "rolling-restart --abort" "$H/out"
}

@test "a host whose file has errors is reported, and only force stops it" {
	on 4 config_line 'telemetry_prot: 9191'
	run -1 dmg system health --refresh
	reports CONFIG_INVALID "$NET.4:$PORT"
	fails STOP_CANNOT_START ok-to-stop "$NET.4"
	fails STOP_CANNOT_START maintenance enter "$NET.4"
	run -1 "${SCRIPT[@]}" --ignore CONFIG_INVALID --hosts "$NET.4:$PORT" "${REQUEST[@]}"
	requested 0
	dmg system maintenance enter "$NET.4" --force --reason fan
	run -0 dmg system start --ranks "$(member 4 rank)"
	[[ $output == *'is still in maintenance by'*'(fan)'* ]]
	on 4 config_set /telemetry_prot/d
	dmg system maintenance exit "$NET.4"
	wait_until 30 dmg system health --refresh
}

@test "reboot-hosts takes the selected hosts in steps, and continues an interrupted one" {
	SCRIPT+=(--max-hosts 3 --hosts "$NET.[2-4]:$PORT")
	reboot_requested() {
		for host in $(tail -n "$1" "$H/requests"); do
			on "${host##*.}" stop_server
			on "${host##*.}" start_server
		done
	}
	run -0 "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output == *"[1/2] Would reboot $NET."[23]" $NET.4 in /"* && $output != *'Would not'* ]]
	run -1 "${SCRIPT[@]}" --timeout 1 "${REQUEST[@]}"
	[[ $output == *'To continue'*"--hosts $NET."*'--max-hosts 3'* ]]
	requested 2
	reboot_requested 2
	"${SCRIPT[@]}" "${REQUEST[@]}" >"$H/out" 2>&1 3>&- &
	JOB=$!
	wait_until 120 requested 3
	reboot_requested 1
	wait "$JOB"
	grep -x 'All selected hosts have rebooted' "$H/out"
	[ "$(sort "$H/requests" | xargs)" = "$NET.2 $NET.3 $NET.4" ]
	unreserved
}

@test "reboot-hosts leaves out its own host, and refuses an unknown one" {
	run -1 "${SCRIPT[@]}" --hosts "$NET.[4-5]:$PORT" "${REQUEST[@]}"
	[[ $output == *'cannot select the hosts'* ]]
	[ "$(ip -o link | wc -l)" = 1 ] || skip 'needs a network namespace'
	ip address add "$NET.4/32" dev lo
	ALIAS=$NET.4/32
	for option in --dry-run '--dry-run --max-hosts 2'; do
		# shellcheck disable=SC2086 # words
		run -0 "${SCRIPT[@]}" $option "${REQUEST[@]}"
		[[ $output == *"[3/3] Would reboot"* && $output == *"  $NET.4: this script runs on it"* ]]
	done
	run -0 "${SCRIPT[@]}" --hosts "$NET.4:$PORT" "${REQUEST[@]}"
	[[ $output == "Leaving out $NET.4: this script runs on it"* && $output != *'All '* ]]
	requested 0
}
