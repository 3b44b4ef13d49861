#!/usr/bin/env bats
# Which pool a name stands for, if labels look like UUIDs.
bats_require_minimum_version 1.5.0
load lib
load pools

HEX=a1e36f284c2b45d6deae405680174e05

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

labels() { dmg_json pool list --no-query | jq -r '[.response.pools[].label] | sort | join(" ")'; }
uuid_of() { dmg_json pool query "$1" | jq -r .response.uuid; }

@test "commands for one pool and for all pools find a label that spells a UUID" {
	new_system 3
	for label in "$HEX" "urn:uuid:$U1"; do
		dmg pool create --scm-size 32M "$label"
		uuid=$(uuid_of "$label")
		dmg_json pool list --no-query | jq -e ".response.pools == [.response.pools[] | select(.uuid == \"$uuid\")]"
		[ "$(uuid_of "${uuid//-/}")" = "$uuid" ]
		dmg pool update-acl "$label" -e A::eve@:r
		mgmt PoolEvict "{\"id\": \"$label\"}"
		dmg_json system drain --ranks 2 | jq -e "[.response.responses[].id] == [\"$label\"]"
		mgmt SystemRebuildManage '{"op_code": 2}' | grep -F "$label"
		dmg pool destroy --force "$label"
		[ -z "$(labels)" ]
	done
}

@test "no label spells the UUID of another pool" {
	new_scripted_system
	create "$U1" tank
	create "$U2" "$HEX"
	for label in "${U1//-/}" "urn:uuid:$U1"; do
		run -1 dmg -j pool create --scm-size 32M "$label"
		[[ $output == *"spells the UUID of another pool, $U1"* && $output == *'"label-in-use"'* ]]
		run -1 dmg pool set-prop "$HEX" "label:$label"
		[[ $output == *"spells the UUID of another pool, $U1"* ]]
	done
	run -1 create a1e36f28-4c2b-45d6-deae-405680174e05 pond
	[[ $output == *'spells the UUID of another pool'* ]]
	[ "$(labels)" = "$HEX tank" ]

	dmg pool set-prop tank "label:${U1//-/}"
	dmg pool destroy --force --recursive "${U1//-/}"
	[ "$(labels)" = "$HEX" ]
}

@test "a name that is the label of one pool and the UUID of another is refused" {
	new_scripted_system
	create "$U2" "${U1//-/}"
	# The checker registers a pool with the UUID that it has.
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 307 "{\"uuid\": \"$U1\", \"label\": \"tank\", \"svcreps\": [0]}"
	for command in query 'destroy --force --recursive'; do
		# shellcheck disable=SC2086
		run -1 dmg pool $command "${U1//-/}"
		[[ $output == *"is ambiguous: it is the label of pool $U2, and spells the UUID of pool $U1"* ]]
	done
	[ -z "$(calls PoolDestroy)" ]
	dmg pool set-prop "$U2" label:pond
	[ "$(labels)" = 'pond tank' ]
}
