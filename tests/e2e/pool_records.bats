#!/usr/bin/env bats
# A pool's record agrees with its service, whatever happens to renames and reports (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

one_scripted_host() {
	new_host
	script_engine
	start_server --auto-format
	await_ranks 1
}
was_asked() { [ -n "$(calls "$1")" ]; }
# listed UUID FIELD
listed() { dmg_json pool list --no-query | jq -c ".response.pools[] | select(.uuid == \"$1\").$2"; }
label_is() { [ "$(listed "$1" label)" = "\"$2\"" ]; }

@test "a rename reserves its label against a rename, a creation and an import" {
	one_scripted_host
	create "$U1" tank
	create "$U2" pond
	answer PoolSetProp "{\"_wait\": \"$H/go\"}"
	dmg pool set-prop tank label:lake 3>&- &
	renamer=$!
	wait_until 20 was_asked PoolSetProp
	answer PoolSetProp
	answer PoolGetProp '{"properties": [{"number": 8, "strval": "[0]"}]}'

	run -1 dmg pool set-prop pond label:lake
	[[ $output == *'"lake" already exists'* ]]
	run -1 dmg pool create --scm-size 32M lake
	[[ $output == *'"lake" already exists'* ]]
	run -1 dmg pool import "$U2" --label lake
	[[ $output == *'"lake" already exists'* ]]
	[ "$(calls PoolSetProp | wc -l)" = 1 ]

	touch "$H/go"
	wait $renamer
	label_is "$U1" lake
	answer PoolSetProp '{"status": -1003}'
	run -1 dmg pool set-prop lake label:sea
	answer PoolSetProp
	dmg pool set-prop pond label:sea
}
