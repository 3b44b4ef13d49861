#!/usr/bin/env bats
# The whole life of the reference host, in each variant. tests/upstream/comparison.bats runs the same steps beside upstream's server.
bats_require_minimum_version 1.5.0
load lib
load reference_host
load reference_life

teardown() { end_reference_host; }

live() {
	local name
	for name; do
		step "$name"
		"life_$name"
	done
}

# From a server without engines to the generated configuration, with the settings that the command cannot know.
install_host() {
	local settings
	settings=$(jq -c '{transport_config, control_metadata, disable_engine_corrections} | del(..|nulls)' "$H/conf/daos_server.yml")
	configure 'del(.engines, .control_metadata)'
	start_server
	live scan generate
	stop_server
	/usr/bin/python3 -c 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)' \
		<"$H/conf/generated.yml" >"$H/conf/daos_server.yml"
	configure ". + $settings"
}

whole_life() {
	local before
	new_reference_host "$1"
	install_host
	live first_start format
	[ "$(entries engine action pin | jq -sc 'sort_by(.who) | map(.data.socket)')" = '[0,1]' ]
	shows 2 '"D_PROVIDER":"[^"]*\(verbs\|ucx\)' entries engine request start
	live query
	[ "$(count helper action)" = 0 ]
	live leds replace

	before=$(cat "$H"/lab/blobstores/*)
	live shutdown boot
	reexec_server
	live stop scan start
	drives_in_state 16 NORMAL
	[ "$(cat "$H"/lab/blobstores/*)" = "$before" ]

	live stop forced_format
	no_violations
	run -1 grep '"kind":"refusal"' "$H/lab/record"
}

@test "the life of the plain host" { whole_life plain; }
@test "the life of a host with VMDs" { whole_life vmd; }
@test "the life of a host with control_metadata.device" { whole_life metadata-device; }
@test "the life of a host with sub-NUMA clustering" { whole_life snc; }
@test "the life of a host with persistent memory" { whole_life pmem; }
