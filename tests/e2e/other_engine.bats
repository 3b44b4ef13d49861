#!/usr/bin/env bats
# Pools on an engine that answers with the fields of DAOS 2.8 only.
bats_require_minimum_version 1.5.0
load lib
load pools

setup_file() {
	new_host
	script_engine
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	create "$U1" tank
	export H PORT SERVER_PID
}
teardown_file() { end_host; }
setup() { rm -f "$H"/scm0/answer.*; }

@test "nothing about the embedded engine is shown" {
	answer PoolQuery "{\"uuid\": \"$U1\", \"total_targets\": 1, \"rebuild\": {\"state\": \"IDLE\"}}"
	{
		dmg pool create --size 100M -P rd_fac:0,scrub:timed,space_rb:50 vat
		dmg pool destroy vat
		dmg_json pool set-prop tank rd_fac:1,reclaim:time
		dmg system set-prop pool_scrub_mode:lazy
		dmg pool drain tank --ranks 0
		dmg pool exclude tank --ranks 0
		dmg pool reintegrate tank --ranks 0 --force
		dmg pool rebuild start tank
		dmg system rebuild start
		dmg pool list
		[[ $(dmg pool query tank) == *'Data redundancy: normal'* ]]
		dmg_json pool query tank | jq -e '.response | has("values") | not'
	} 2>"$H/stderr"
	diff /dev/null "$H/stderr"
}

@test "dmg and the server refuse a large ACL before an engine sees it" {
	local entries
	seq -f 'A::u%g@:r' 50000 >"$H/acl"
	run -1 dmg_json pool overwrite-acl tank -a "$H/acl"
	[[ $output == *'50000 entries exceeds the limit of 65536 bytes'*'"status": -1003'* ]]
	entries=$(seq -s, -f '"A::u%g@:r"' 2000)
	run -1 mgmt PoolOverwriteACL "{\"id\": \"tank\", \"entries\": [$entries]}"
	[[ $output == DER_INVAL*'limit of 65536 bytes'* ]]
	run -1 create "$U2" vat "\"acl\": [$entries]"
	[[ $output == DER_INVAL*'limit of 65536 bytes'* ]]
	[ -z "$(calls PoolOverwriteACL)" ]
}

@test "the server refuses an rd_fac with a fault, which upstream's dmg shows too" {
	run -1 dmg pool create --size 100M -P rd_fac:2 vat
	[[ $output == *'rd_fac:2 needs 3 fault domains'*'are in 1'*'lower rd_fac'* ]]
	[[ $(dmg_json pool create --size 100M -P rd_fac:2 vat | jq -r .error) == *'server: code = 691 '*'needs 3'* ]]
}

@test "system drain fails for a pool that cannot be queried" {
	answer PoolQuery '{"status": -1025}'
	run -1 dmg system drain --ranks 0
	[[ $output == *tank*FAIL*'cannot be queried'* ]]
}
