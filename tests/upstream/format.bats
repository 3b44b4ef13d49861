#!/usr/bin/env bats
# The leader's release of a rank, with the pools of DAOS 2.8's unmodified engine.
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

is_whole() { dmg_json pool query tank 2>/dev/null | jq -e '.response | .disabled_targets == 0 and .rebuild.state == "done"' >/dev/null; }
drives_of() { drive_uuid "$1" ssd0 && drive_uuid "$1" ssd1; }

@test "format: pools without a superblock are kept while a pool uses their rank, and replaced afterwards" {
	new_site 3 upstream
	start_site ours
	start_agent
	rank=$(rank_of 3)
	pool=$(create_pool --json -P rd_fac:1,svc_rf:1 tank | jq -er .response.uuid)
	fill tank box RP_2GX

	dmg system maintenance enter "$(address 3)" --allow-unavailable
	drives=$(drives_of 3)
	shut_down 3
	rm "$(metadata_of 3)/engine0/superblock"
	NO_FORMAT=1 start_host ours 3
	on 3 wait_until 30 await_format
	run -1 dmg storage format --replace -l "$(address 3)"
	[[ $output == *"nothing was changed"*"the leader has not agreed"*tank* && $(drives_of 3) = "$drives" ]]

	dmg system maintenance exit --force "$(address 3)"
	dmg system exclude --ranks "$rank"
	wait_until 300 is_rebuilt tank 2
	dmg system clear-exclude --ranks "$rank"
	run -1 dmg storage format -l "$(address 3)"
	[ "$(drives_of 3)" = "$drives" ]
	dmg storage format --replace -l "$(address 3)" --wait
	[[ $drives != *$(drive_uuid 3 ssd0)* && $drives != *$(drive_uuid 3 ssd1)* && ! -d $H/3/scm0/$pool ]]
	dmg system reintegrate --ranks "$rank"
	wait_until 240 is_whole
	is_intact tank/box
}
