#!/usr/bin/env bats
# A rank's fault domain changes only by an edit, and pools keep the former one.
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

@test "a new name of the host changes no fault domain, at a reexec or at a restart" {
	unshare --uts true || skip "needs a UTS namespace"
	new_host
	# start_as NAME OPTION...
	start_as() {
		# shellcheck disable=SC2016 # the inner shell expands them
		STATE_DIRECTORY=$H/run unshare --uts sh -c 'hostname "$0" && exec "$@"' "$1" \
			"$BIN/daos_server" start -o "$H/conf/server.yml" "${@:2}" >"$H/log/server.out" 2>&1 3>&- &
		SERVER_PID=$!
		wait_until 20 server_listening
	}
	rename_host() { nsenter --target "$SERVER_PID" --uts hostname "$1"; }
	start_as localhost
	wait_until 20 await_format
	rename_host first
	dmg storage format --wait
	[ "$(domain_of 0)" = /first ]

	rename_host second
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	stop_server
	start_as third
	wait_until 20 grep -q 'rank 0 keeps the fault domain /first' "$H/log/server.log"
	[ "$(domain_of 0)" = /first ]
}

@test "config check reports a control character in fault_path" {
	new_host
	config_line 'fault_path: "/a\\nb"'
	run -1 "$BIN/daos_server" config check -o "$H/conf/server.yml"
	[[ $output == *'contains a control character'* ]]
}
