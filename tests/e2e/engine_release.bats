#!/usr/bin/env bats
# Clients are told the release of the engines, and the warnings follow it.
bats_require_minimum_version 1.5.0
load lib
load pools

setup() { new_host; }
teardown() { end_host; }

property_is() { [ "$(dmg_json system get-prop daos_version | jq -r '.response[0].value')" = "$1" ]; }
reports() { property_is "$1" && [ "$(dmg server-version)" = "DAOS Control Server version $1" ]; }
status_has() { dmg system status | grep -E "^Version: +[0-9.]+; engine $1"; }

refuses_scrubbing() {
	run -1 dmg "$@"
	echo "$output"
	[[ $output == *'scrubber can crash'*allow_scrubber* ]]
}

@test "the version follows the engine's process, and without one its program" {
	engine_of 2.8.1 "$H/engine"
	config_line "engine_path: $H/engine"
	start_server --auto-format
	await_ranks 1
	reports 2.8.1
	wait_until 30 status_has 2.8.1

	engine_of 2.8.2 "$H/engine"
	reports 2.8.1
	dmg system stop --force
	property_is 2.8.2
	dmg system start --wait
	reports 2.8.2
}

@test "a host with two releases reports the older one" {
	write_host 2 "'127.0.0.1:$PORT'"
	engine_of 2.8.10 "$H/newer"
	engine_of 2.8.2 "$H/older"
	config_set "s|^  log_file: .*engine0.*|&\n  engine_path: $H/newer|; s|^  log_file: .*engine1.*|&\n  engine_path: $H/older|"
	start_server --auto-format
	await_ranks 2
	reports 2.8.2
}

@test "the embedded engine has the version of the protocols" {
	start_server --auto-format
	await_ranks 1
	reports 2.8.0
}

@test "turning the scrubber on needs a key, unless the engine is embedded" {
	script_engine
	use_uncorrected_engine
	start_server --auto-format
	await_ranks 1
	dmg pool create --scm-size 64M tank
	refuses_scrubbing pool create --scm-size 64M -P scrub:lazy pond
	refuses_scrubbing pool create --scm-size 64M -P scrub:lazy pond --dry-run
	refuses_scrubbing pool set-prop tank scrub:timed
	refuses_scrubbing system set-prop pool_scrub_mode:lazy
	dmg system get-prop pool_scrub_mode | grep -w off
	dmg pool set-prop tank scrub:off
	dmg system set-prop pool_scrub_thresh:3

	config_line 'allow_scrubber: true'
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	dmg pool create --scm-size 64M -P scrub:lazy pond
	dmg pool set-prop tank scrub:timed
	dmg system set-prop pool_scrub_mode:lazy

	config_set '/allow_scrubber/d'
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	refuses_scrubbing pool create --scm-size 64M inherits
	dmg system set-prop pool_scrub_mode:off
	dmg pool create --scm-size 64M inherits

	end_host
	new_host
	start_server --auto-format
	await_ranks 1
	dmg pool create --scm-size 64M -P scrub:lazy tank
}
