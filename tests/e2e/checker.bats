#!/usr/bin/env bats
# The system checker as the management service runs it, with an engine that answers what a test says.
load lib
load pools

setup() { new_scripted_system; }
teardown() { end_host; }

enable() {
	dmg system stop
	dmg check enable
	wait_until 20 rank_is 0 checkerstarted
}
# report NUMBER POOL ACTION: the engine has found something; 1 is "somebody decides".
report() {
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 309 "{\"report\": {\"seq\": $1, \"class\": 7, \"action\": $3,
		\"pool_uuid\": \"$2\", \"act_choices\": [5, 6], \"act_details\": [\" old \", \"new\"]}}"
}
findings() { dmg_json check query "$@" | jq -c '[.response.reports[]? | [.seq, .action]]'; }

@test "the checker is for a stopped system, and nothing else is done meanwhile" {
	run dmg check enable
	[ "$status" = 1 ]
	[[ $output == *"members not in expected states (AdminExcluded|Stopped): 0"* ]]
	run dmg_json check start
	[[ $output == *"code = 1102 "* ]]
	enable
	run dmg check enable
	[[ $output == *"DER_ALREADY(-1008)"* ]]
	run create $U1 tank
	[[ $output == *"code = 1103 "* ]]
	dmg check disable
	wait_until 20 rank_is 0 stopped
	run dmg check disable
	[[ $output == *"DER_ALREADY(-1008)"* ]]
	dmg system start
	wait_until 20 all_joined 1
	create $U1 tank
	enable
	run dmg_json system drain --ranks=0 # allowed, but pools are not
	[[ $output == *"code = 1103 "* ]]
}

@test "a run is started on the ranks in checker mode, with the policies in force" {
	create $U1 tank
	enable
	dmg check set-policy POOL_BAD_LABEL:IGNORE
	[[ $(dmg check get-policy) == *POOL_BAD_LABEL*IGNORE* ]]
	answer SystemCheckSetPolicy '{"status": -1003}'
	[ "$(dmg_json check set-policy POOL_BAD_LABEL:DEFAULT | jq .status)" = -1003 ]
	[[ $(dmg check get-policy) == *POOL_BAD_LABEL*IGNORE* ]]
	dmg check start tank
	[[ $(calls SystemCheckStart) == *" ranks=[0] uuids=[$U1] policies="*"{ inconsist_cas=7 inconsist_act=2}"* ]]
	dmg check stop
	[[ $(calls SystemCheckStop) == SystemCheckStop* ]]
	run dmg check start nosuch
	[ "$status" = 1 ]
	[[ $output == *'unable to find pool service with label "nosuch"'* ]]
}

@test "findings are kept, repaired, and given up when their pool is not checked again" {
	create $U1 tank
	create $U2 pond
	enable
	report 5 $U1 1
	report 6 $U2 1
	[ "$(report 7 junk 1)" = ' status=-1003' ]
	[ "$(findings)" = '[[5,1],[6,1]]' ]
	[ "$(dmg_json check query | jq -r '.response.reports[0].pool_label')" = tank ]
	run dmg check repair 5 7
	[ "$status" = 1 ]
	dmg check repair 5 0
	[[ $(calls SystemCheckRepair) == *" seq=5 act=5" ]]
	[ "$(findings)" = '[[5,5],[6,1]]' ]
	dmg check start tank # without a reset, so what was decided stays
	[ "$(findings)" = '[[5,5],[6,65535]]' ]
	answer SystemCheckStart '{"status": 1}'
	dmg check start tank
	[ "$(findings)" = '[[6,65535]]' ]
	dmg check start
	[ "$(findings)" = '[]' ]
}
