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
	[ "$(incarnations)" = "$before" ]
	unreserved
}

@test "the new options need an answer of every replica" {
	leader=$(dmg_json system leader-query | jq -r .response.current_leader)
	[ "$leader" = "$NET.1:$PORT" ] && follower=2 || follower=1
	on "$follower" stop_server
	fails "replica $NET.$follower:$PORT does not answer" rolling-restart --drain --rank-hosts "$NET.4:$PORT"
	unreserved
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
