#!/usr/bin/env bats
# The server refuses an engine older or newer than DAOS 2.8, and reports one whose version is unknown.
bats_require_minimum_version 1.5.0
load lib
load pools

setup() { new_host; }
teardown() { end_host; }

use_wrapper() {
	# Without exec, so the engine is not the process that the server started.
	printf '#!/bin/sh\nsetpriv --pdeathsig KILL %s "$@"\nexit\n' "$H/engine" >"$H/wrapper"
	chmod +x "$H/wrapper"
	config_line "engine_path: $H/wrapper"
}

check() { run "$BIN/daos_server" config check -o "$H/conf/server.yml"; }
logged() { grep -q "$1" "$H/log/server.out"; }

@test "a 2.6 engine is refused by config check and at start, before storage is touched" {
	engine_of 2.6.5
	config_line "engine_path: $H/engine"
	check
	[ "$status" = 1 ]
	[[ $output == *"server.yml:1:"*"$H/engine is DAOS 2.6.5"*"upgrade upstream's packages"* ]]
	run_server --auto-format
	[ "$status" = 1 ]
	[[ $output == *"$H/engine is DAOS 2.6.5"* ]]
	[ -z "$(ls -A "$H/scm0")" ]
}

@test "a 2.6 engine behind a wrapper script does not join" {
	engine_of 2.6.5
	use_wrapper
	check
	[ "$status" = 0 ]
	[[ $output == *"version of engine program $H/wrapper cannot be determined"* ]]
	start_server --auto-format
	wait_until 20 logged "$H/engine is DAOS 2.6.5"
	server_alive
	wait_until 20 has_leader
	[ "$(dmg_json system query | jq '.response.members | length')" = 0 ]
}

@test "a 2.8 engine behind a wrapper script joins without a notice" {
	engine_of 2.8.1
	use_wrapper
	start_server --auto-format
	wait_until 20 all_joined 1
	run ! logged "engine program"
}

@test "a 2.9 engine is refused by config check, at start, and behind a wrapper script" {
	local cause="$H/engine is DAOS 2.9.100, but this server needs 2.8: it could reintegrate no rank"
	engine_of 2.9.100
	config_line "engine_path: $H/engine"
	check
	[ "$status" = 1 ]
	[[ $output == *"$cause"*"install upstream's packages of 2.8"* ]]
	run_server --auto-format
	[ "$status" = 1 ]
	[[ $output == *"$cause"* ]]
	[ -z "$(ls -A "$H/scm0")" ]

	config_set '/^engine_path:/d'
	use_wrapper
	start_server --auto-format
	wait_until 20 logged "$cause"
	wait_until 20 has_leader
	[ "$(dmg_json system query | jq '.response.members | length')" = 0 ]
}

@test "the engine is checked again at each start" {
	engine_of 2.8.1
	config_line "engine_path: $H/engine"
	start_server --auto-format
	await_ranks 1
	dmg system stop --force
	for version in 2.6.5 2.9.100; do
		engine_of $version
		run -1 dmg system start
		[[ $output == *"is DAOS $version"* ]]
	done
}

@test "an engine of unknown version joins with a notice" {
	engine_of none
	config_line "engine_path: $H/engine"
	start_server --auto-format
	wait_until 20 all_joined 1
	logged "version of engine program $H/engine cannot be determined"
}
