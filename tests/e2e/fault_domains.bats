#!/usr/bin/env bats
# A rank's fault domain changes by an edit, and pools keep the former one. Without pools it follows the host's name.
bats_require_minimum_version 1.5.0
load lib

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

domain_of() { dmg_json system query --ranks "$1" | jq -r '.response.members[0].fault_domain'; }
warned_pools() {
	dmg_json system health --refresh | jq -r '[.response.problems[] | select(.id == "FAULT_DOMAIN_CHANGED") | .pool] | sort | join(" ")'
}
has_event() { dmg system events --id fault_domain_changed --ranks "$1" | grep -F "$2"; }
# restart_with HOST RANK PATH
restart_with() {
	dmg system stop --ranks "$2" --force
	on "$1" stop_server
	on "$1" config_set "s|^fault_path:.*|fault_path: $3|"
	on "$1" start_server
	dmg system start --ranks "$2" --wait
	[ "$(domain_of "$2")" = "$3" ]
}
# start_as NAME OPTION...
start_as() {
	# shellcheck disable=SC2016 # the inner shell expands them
	STATE_DIRECTORY=$H/run unshare --uts sh -c 'hostname "$0" && exec "$@"' "$1" \
		"$BIN/daos_server" start -o "$H/conf/server.yml" "${@:2}" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$!
	wait_until 20 server_listening
}
rename_host() { nsenter --target "$SERVER_PID" --uts hostname "$1"; }
restart_rank() { dmg system stop --ranks "$1" --force && dmg system start --ranks "$1" --wait; }
rank_on() { dmg_json system query --rank-hosts "$NET.$1:$PORT" | jq '.response.members[0].rank'; }
sharing_hosts() { dmg_json system health --refresh | jq -r '.response.problems[] | select(.id == "FAULT_DOMAIN_SHARED") | .hosts'; }

@test "health names the pools that keep a former fault domain, until it is back" {
	new_hosts_system 2 1
	dmg pool create --scm-size 32M tank
	dmg pool create --scm-size 32M --ranks 0 grown
	restart_with 2 1 /rack1
	wait_until 20 has_event 1 'from /host2 to /rack1'
	dmg_json system events --id fault_domain_changed | jq -e --arg a "$NET.2:$PORT" '.response.events[0].address == $a'
	dmg pool create --scm-size 32M later
	[ "$(warned_pools)" = tank ]
	dmg pool extend grown --ranks 1
	[ "$(warned_pools)" = tank ]

	dmg pool destroy grown
	restart_with 2 1 /host2
	[ "$(warned_pools)" = later ]
	dmg pool destroy later
	[ -z "$(warned_pools)" ]
}

@test "a new name of a pool's host changes no fault domain, at a reexec or at a restart" {
	unshare --uts true || skip "needs a UTS namespace"
	new_host
	start_as localhost
	wait_until 20 await_format
	rename_host first
	dmg storage format --wait
	[ "$(domain_of 0)" = /first ]
	restart_rank 0
	[ "$(domain_of 0)" = /first ]

	dmg pool create --scm-size 32M tank
	rename_host second
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	stop_server
	start_as third
	wait_until 20 grep -q 'rank 0 keeps the fault domain /first' "$H/log/server.log"
	[ "$(domain_of 0)" = /first ]
}

@test "hosts leave the domain of their image unless a pool uses them, and health names those that stay" {
	local i
	unshare --uts true || skip "needs a UTS namespace"
	new_hosts 3 1
	each_host config_set '/^fault_path:/d'
	for i in 1 2 3; do on $i start_as image --auto-format; done
	await_ranks 3
	dmg pool create --scm-size 32M --ranks "$(rank_on 1),$(rank_on 2)" tank
	[ -z "$(sharing_hosts)" ]
	for i in 1 2 3; do on $i rename_host node$i; done
	[ "$(sharing_hosts)" = "$NET.[1-3]:$PORT" ]

	restart_rank "$(rank_on 2),$(rank_on 3)"
	[ "$(domain_of "$(rank_on 2)") $(domain_of "$(rank_on 3)")" = '/image /node3' ]
	dmg pool extend tank --ranks "$(rank_on 3)"
	[ -z "$(warned_pools)" ]
	[ "$(sharing_hosts)" = "$NET.[1-2]:$PORT" ]
	wait_until 20 has_event "$(rank_on 3)" 'from /image to /node3'

	dmg pool destroy tank
	restart_rank "$(rank_on 2)"
	[ -z "$(sharing_hosts)" ]
	dmg pool create --scm-size 32M -P rd_fac:2 tank
}

@test "racks above the hosts do not count for rd_fac" {
	local i
	new_hosts 2 1
	for i in 1 2; do on $i config_set "s|^fault_path:.*|fault_path: /rack$i/box|"; done
	each_host start_server --auto-format
	await_ranks 2
	for i in --dry-run --json; do
		run -1 dmg pool create --scm-size 32M -P rd_fac:2 tank $i
		[[ $output == *'rd_fac:2 needs 3 fault domains'*'are in 2'* ]]
	done
	dmg pool create --scm-size 32M -P rd_fac:1 tank
	dmg pool create --scm-size 32M plain
	[ "$(dmg_json pool get-prop plain rd_fac | jq -r '.response[0].value')" = 0 ]
}

@test "config check reports a control character in fault_path" {
	new_host
	config_line 'fault_path: "/a\\nb"'
	run -1 "$BIN/daos_server" config check -o "$H/conf/server.yml"
	[[ $output == *'contains a control character'* ]]
}
