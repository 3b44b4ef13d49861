#!/usr/bin/env bats
# The leader repairs a pool's record from the service in upstream's engine.
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

# It asks no engine, so it causes no repair.
listed() { dmg_json pool list --no-query | jq -c ".response.pools[0] | $1"; }
is_listed() { [ "$(listed "$1")" = "$2" ]; }

@test "a lost report and a rename without a result are repaired" {
	new_site 4 upstream 1
	start_site ours
	uuid=$(create_pool --json -P rd_fac:1,svc_rf:1 tank | jq -r .response.uuid)
	start_agent
	fill tank files RP_2GX
	daos container create tank box
	start_load tank box

	# After a report of a far later term, the leader drops those of the service.
	before=$(listed '.svc_reps | sort')
	"$LIB/srv_upcall" "$H/1/run/daos_server.sock" 304 \
		"{\"event\": {\"id\": 10, \"type\": 1, \"pool_uuid\": \"$uuid\", \"pool_svc_info\": {\"svc_reps\": $before, \"version\": 1000}}}"
	leaving=$(jq "(. - [$(rank_of 1), $(dmg_json pool query tank | jq .response.svc_ldr)])[0]" <<<"$before")
	# The service replaces a replica only when its rank leaves the system.
	dmg system stop --force --ranks "$leaving"
	dmg system exclude --ranks "$leaving"
	wait_until 120 is_listed '.svc_reps | sort' "$(jq -c "[0, 1, 2, 3] - [$leaving]" <<<null)"
	on 1 logged 'is now listed with its own service ranks'
	[ "$(dmg_json pool get-prop tank svc_list | jq -c '.response[0].value | sort')" = "$(listed '.svc_reps | sort')" ]

	# The service has no quorum until the rename's deadline has passed.
	mapfile -t others < <(for host in 2 3 4; do on $host engine_pids; done)
	kill -STOP "${others[@]}"
	run "$LIB/mgmt_call" "$H/conf/control.yml" PoolSetProp "{\"id\": \"$uuid\", \"properties\": [{\"number\": 1, \"strval\": \"lake\"}]}" 1
	kill -CONT "${others[@]}"
	[ "$status" != 0 ]
	wait_until 60 is_listed .label '"lake"'
	on 1 logged 'is now listed with its own label lake'

	is_intact lake/files
	stop_load
}
