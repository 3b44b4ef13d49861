#!/usr/bin/env bats
# What everyday commands say, in states that once made them say something untrue or unclear.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

on_terminal() { script -qec "stty cols 80; $(printf '%q ' "$DMG" -o "$H/conf/control.yml" "$@")" /dev/null </dev/null | tr -d '\r'; }
ranks_of() { dmg_json pool query --show-enabled "$1" | jq -r '.response.enabled_ranks | join(",")'; }
has_event() { [[ $(dmg system events --count all --id "$1") == *$2* ]]; }
status_has() { [[ $(dmg system status) == *$1* ]]; }
# stops_alike STATUS ARGUMENT...: the dry run changes no rank, and ends as the stop then does.
stops_alike() {
	local before
	before=$(dmg_json system query | jq -c '[.response.members[].state]')
	run "-$1" dmg system stop --dry-run "${@:2}"
	[ "$(dmg_json system query | jq -c '[.response.members[].state]')" = "$before" ]
	run "-$1" dmg system stop "${@:2}"
}

@test "a hold, and its extension while the host is off" {
	new_hosts_system 3
	dmg pool create --scm-size 32M --hosts "$NET.3" own
	[ "$(ranks_of own)" = "$(member 3 rank)" ]
	run -0 dmg system maintenance enter "$NET.3" --allow-unavailable
	[[ $output == *"fails until dmg system maintenance exit $NET.3"*'Stopping ranks'* ]]
	wait_until 20 has_event rank_stopped 'is stopped: maintenance'
	wait_until 20 has_event 'maint*' reservation_set
	run -0 dmg system events --id 'maint*'
	[[ $output != *NOTICE* && $output != *rank_stopped* ]]

	on 3 stop_server
	run -0 dmg system maintenance enter "$NET.3" --duration 8h
	[[ $output != *Stopping* && $output != *amdisk* ]]
	run -1 dmg pool list
	[[ $output == *own*Held*'expected while a pool is held'*'dmg pool list --no-query'* ]]

	# Only the host in maintenance takes a second line, and the release stands below.
	run -0 on_terminal system hosts
	[[ $output == *$'\n  Maintenance: held\nRelease: '* && $(grep -c '^  [A-Z].*: ' <<<"$output") = 1 ]]
	[[ $(dmg system hosts) == *'Maintenance Release'* ]]

	stops_alike 0 --hosts "$NET.3"
}

@test "pool commands take hosts, and a format's plan has the labels" {
	new_hosts_system 3
	dmg pool create --scm-size 32M -P svc_rf:0 --hosts "$NET.1" tank
	dmg pool extend tank --hosts "$NET.[2-3]"
	[ "$(ranks_of tank)" = 0,1,2 ]
	dmg pool exclude tank --hosts "$NET.3"
	pool_lacks tank "$(member 3 rank)"
	dmg pool reintegrate tank --rank-hosts "$NET.3"
	pool_lacks tank ''
	run -1 dmg pool exclude tank --hosts "$NET.[3,9]"
	[[ $output == *"invalid host(s): $NET.9"* ]]
	run -1 dmg pool drain tank --hosts "$NET.3" --ranks 0
	[[ $output == *'--ranks may not be mixed with --rank-hosts'* ]]
	run -1 dmg pool create --scm-size 32M --hosts "$NET.9" other
	pool_lacks tank ''

	run -0 dmg storage format --force --dry-run -l "$NET.2"
	[[ $output == *"destroys pool tank ($(dmg_json pool query tank | jq -r .response.uuid))"* && $output != *NEWBORNS* ]]

	# The cause stands before the error that results from it, as in health.
	dmg system set-prop self_heal:none
	dmg system stop --hosts "$NET.1"
	wait_until 30 status_has 'RANK_NOT_JOINED*As a result: ?ERROR? POOL_UNAVAILABLE'
}

@test "the dry run of a stop ends as the stop does" {
	new_hosts_system 3
	local rank
	rank=$(member 3 rank)
	dmg_json system stop --dry-run | jq -e '.response | .dry_run and ([.Results[].Errored] == [false, false, false])'
	all_joined 3
	[ "$(dmg_json system events --id system_stop | jq '.response.events | length')" = 0 ]
	stops_alike 1 --ranks 7
	stops_alike 1 --hosts "$NET.9"
	stops_alike 0 --ranks "$rank"
	dmg system exclude --ranks "$rank"
	stops_alike 1 --ranks "$rank"
	stops_alike 0 --ranks "$(member 2 rank),$rank" --ignore-admin-excluded
	dmg system clear-exclude --ranks "$rank"
	on 3 stop_server
	stops_alike 1 --ranks "$rank"
}

# destroys_alike STATUS ARGUMENT...: the dry run leaves the pools, and ends as the destruction then does.
destroys_alike() {
	local before said
	before=$(dmg pool list --no-query)
	run "-$1" --separate-stderr dmg_json pool destroy --dry-run "${@:2}"
	said=$(jq -c '[.status, .cause]' <<<"$output")
	[ "$(dmg pool list --no-query)" = "$before" ]
	run "-$1" --separate-stderr dmg_json pool destroy "${@:2}"
	[ "$(jq -c '[.status, .cause]' <<<"$output")" = "$said" ]
}

@test "the dry run of a destruction ends as the destruction does" {
	new_pool_system 3
	destroys_alike 1 unknown
	destroys_alike 1 tank
	mkfifo "$H/value"
	"$BIN/daos_kv" -o "$H/conf/kv.yml" get tank box key1 "$H/value" 3>&- & # stays connected until it is read
	EXTRA_PIDS+=" $!"
	is_busy() { [[ $(dmg pool destroy --dry-run --recursive tank 2>&1) == *'clients are connected'* ]]; }
	wait_until 30 is_busy
	destroys_alike 1 --recursive tank
	[[ $(dmg pool destroy --dry-run --recursive --force tank) == 'Would destroy pool tank ('*'nothing was changed' ]]
	[ "$(cat "$H/value")" = value1 ]
	wait_until 30 dmg pool destroy --dry-run --recursive tank
	values_are_intact

	dmg pool create --scm-size 32M --hosts "$NET.3" own
	dmg system stop --hosts "$NET.3"
	destroys_alike 1 --recursive own
	destroys_alike 0 --recursive --force own
	dmg system start --wait
	destroys_alike 0 --recursive tank
}

@test "the removal of all other replicas asks for no edit" {
	new_hosts_system 3
	run -0 dmg system remove "$NET.[2-3]"
	[[ $output == *'One replica remains'*'can stay as they are'* && $output != *Update* ]]
}
