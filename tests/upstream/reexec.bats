#!/usr/bin/env bats
# daos_server reexec over upstream's engine, under the I/O of libdaos and the requests of upstream's dmg.
bats_require_minimum_version 1.5.0
DMG=$UPSTREAM_BIN/dmg
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

daos() { timeout 120 "$UPSTREAM_BIN/daos" "$@"; }

# Each round connects to the pool, so the engines call their servers to find it and to check credentials.
copy_round() {
	head -c 300000 /dev/urandom >"$H/value$1" &&
		daos filesystem copy --src "$H/value$1" --dst daos://tank/box &&
		daos filesystem copy --src "daos://tank/box/value$1" --dst "$H/read$1" &&
		cmp "$H/value$1" "$H/read$1"
}

control_round() {
	dmg system set-attr "round:$1" && [ "$(dmg_json system get-attr round | jq -r .response.attributes.round)" = "$1" ] &&
		dmg pool query tank && dmg storage query usage
}

# repeat FUNCTION: until the file `stop` exists. Counts the rounds in $H/FUNCTION.
repeat() {
	local round=0
	until [ -e "$H/stop" ]; do
		"$1" $((++round)) >"$H/$1.out" 2>&1 || { cat "$H/$1.out" && return 1; }
		echo "$round" >>"$H/$1"
	done
}
rounds() { wc -l <"$H/$1"; }
has_rounds() { [ "$(rounds "$1")" -gt "$2" ]; }
await_next_round() { wait_until 120 has_rounds "$1" "$(rounds "$1")"; }

members() { DMG=$BIN/dmg dmg_json system query | jq -c '.response.members | map([.rank, .state, .incarnation]) | sort'; }
runs_installed_file() { [ "/proc/$SERVER_PID/exe" -ef "$PROGRAMS/daos_server" ]; }
children() { cat "/proc/$SERVER_PID/task/$SERVER_PID/children"; }

@test "hosts with upstream's engine are upgraded in turn, and no client notices" {
	local hosts=${REEXEC_HOSTS:-3} engines before copies requests i
	new_site "$hosts" upstream
	start_site ours
	META_SIZE=512M create_pool tank
	start_agent
	daos container create --type POSIX tank box
	engines=$(each_host children)
	before=$(members)
	touch "$H"/{copy_round,control_round}
	repeat copy_round 3>&- &
	copies=$!
	repeat control_round 3>&- &
	requests=$!

	cp "$BIN/daos_server" "$PROGRAMS/new"
	mv "$PROGRAMS/new" "$PROGRAMS/daos_server"
	for i in $(seq "$hosts"); do
		await_next_round copy_round
		await_next_round control_round
		server_command "$i" reexec
	done
	await_next_round copy_round
	touch "$H/stop"
	wait "$copies"
	wait "$requests"

	each_host runs_installed_file
	[ "$(each_host children)" = "$engines" ]
	[ "$(members)" = "$before" ]
	dmg_json pool query tank | jq -e '.response.disabled_targets == 0'
	META_SIZE=512M create_pool second
	stop_site
}
