#!/usr/bin/env bats
# Pools as the management service handles them, with an engine that answers what a test says (tests/lib/fake_service.h).
load lib
load pools

# One host with a scripted engine serves all cases; each begins without pools.
setup_file() {
	new_scripted_system
	export H PORT SERVER_PID
}
teardown_file() { end_host; }

setup() {
	local pool
	rm -f "$H"/scm0/answer.*
	for pool in $(pools | grep -o 'uuid=[^ ]*'); do
		mgmt PoolDestroy "{\"id\": \"${pool#uuid=}\", \"force\": true, \"recursive\": true}"
	done
	rm -f "$H/scm0/fake_engine.calls"
}

@test "a pool is created, listed, queried and destroyed" {
	run create $U1 tank
	[ "$output" = " svc_reps=[0] tgt_ranks=[0] tier_bytes=[100000000,0]" ]
	calls PoolCreate
	[[ $(calls PoolCreate) == *" uuid=$U1 sys=daos_server"*" user=u@ user_group=g@ properties=[{ number=1 strval=tank},{ number=16},{ number=18}] fault_domains=["*"] ranks=[0] tier_bytes=[100000000,0]" ]]
	[[ $(pools) == *"pools=[{ uuid=$U1 label=tank svc_reps=[0] state=Ready}]"* ]]
	mgmt PoolQuery '{"id": "tank"}'
	mgmt PoolQuery "{\"id\": \"{${U1^^}}\"}" # as people write UUIDs, too
	[[ $(calls PoolQuery | wc -l) = 2 ]]
	[[ $(calls PoolQuery) == *" id=$U1 svc_ranks=[0] query_mask=18446744073709551531" ]]
	run mgmt PoolDestroy '{"id": "tank"}'
	[ "$status" = 0 ]
	[[ $(calls PoolEvict) == *" id=$U1 svc_ranks=[0] destroy=1" ]]
	[[ $(calls PoolDestroy) == *" id=$U1 svc_ranks=[0]" ]]
	[[ $(pools) != *pools=* ]]
	run mgmt PoolQuery '{"id": "tank"}'
	[ "$output" = 'unable to find pool service with label "tank"' ]
}

@test "what a pool cannot be made of is refused with its fault, and nothing is left" {
	create $U1 tank
	refused() { # refused CODE [FIELDS]
		local code=$1
		shift
		run mgmt PoolCreate "{\"uuid\": \"$U2\", $*}"
		[ "$status" = 1 ] || return 1
		[[ $output == *"code = $code "* ]] || { echo "$output" >&2; return 1; }
	}
	size='"total_bytes": 100000000, "tier_ratio": [0.06, 0.94]'
	label='"properties": [{"number": 1, "strval": "pond"}]'
	refused 615 "$size"
	refused 609 "$size, \"properties\": [{\"number\": 1, \"strval\": \"tank\"}]"
	refused 606 "$size, $label, \"ranks\": [0, 7, 5]"
	[[ $output == *"invalid ranks: 5,7"* ]]
	refused 607 "$size, $label, \"num_ranks\": 2"
	refused 608 "$size, $label, \"num_svc_reps\": 3"
	refused 604 "$label, \"tier_bytes\": [1000000, 0]"
	refused 619 "$label, \"tier_bytes\": [100000000, 0], \"mem_ratio\": 0.5"
	run mgmt PoolCreate "{\"uuid\": \"$U2\", $label, \"tier_bytes\": [100000000, 1]}"
	[ "$output" = 'rpc error: code = Unknown desc = 1 B NVMe requested for pool but config has zero bdevs' ]
	run mgmt PoolCreate "{\"uuid\": \"$U2\", $label}"
	[[ $output == *'unexpected pool create params'* ]]
	answer PoolCreate '{"status": -1007}'
	run create $U2 pond
	[[ $output == 'DER_NOSPACE(-1007)'* ]]
	[ "$(calls PoolCreate | wc -l)" = 2 ]
	[[ $(pools) == *" pools=[{ uuid=$U1 label=tank svc_reps=[0] state=Ready}]"* ]]
}

@test "a repeated creation answers what is there" {
	first=$(create $U1 tank)
	[ "$(create $U1 tank)" = "$first" ]
	[ "$(calls PoolCreate | wc -l)" = 1 ]
}

@test "a pool in use stays unless forced; one with containers goes only with them" {
	create $U1 tank
	answer ListContainers '{"containers": [{"uuid": "c"}]}'
	run mgmt PoolDestroy '{"id": "tank"}'
	[[ $output == *'code = 618 '* ]]
	run dmg pool destroy tank
	[[ $status = 1 && $output == *"and the pool tank: dmg pool destroy --recursive $U1"* ]]
	answer PoolEvict '{"status": -1012}'
	run mgmt PoolDestroy '{"id": "tank", "recursive": true}'
	[[ $output == 'DER_BUSY(-1012)'* ]]
	[[ $(pools) == *state=Ready* ]]
	answer PoolDestroy '{"status": -1007}'
	run mgmt PoolDestroy '{"id": "tank", "recursive": true, "force": true}'
	[[ $output == 'DER_NOSPACE(-1007)'* ]]
	[[ $(pools) == *state=Destroying* ]]
	run mgmt PoolQuery '{"id": "tank"}' 1
	[ "$status" = 1 ]
	answer PoolDestroy
	evictions=$(calls PoolEvict | wc -l)
	mgmt PoolDestroy '{"id": "tank"}'
	[ "$(calls PoolEvict | wc -l)" = "$evictions" ]
	[[ $(pools) != *pools=* ]]
}

@test "requests reach the pool's service with what it needs" {
	create $U1 tank '"mem_ratio": 0'
	mgmt PoolExclude '{"id": "tank", "rank": 0, "target_idx": [1]}'
	[ "$(calls PoolExclude)" = "PoolExclude sys=daos_server-2.8.0 id=$U1 target_idx=[1] svc_ranks=[0]" ]
	run mgmt PoolDrain '{"id": "tank", "rank": 3}'
	[[ $output == *'code = 606 '*'invalid rank: 3'* ]]
	mgmt PoolReintegrate '{"id": "tank"}'
	[ "$(calls PoolReintegrate)" = "PoolReintegrate sys=daos_server-2.8.0 id=$U1 svc_ranks=[0] tier_bytes=[100000000,0]" ]
	mgmt PoolExtend '{"id": "tank", "ranks": [0]}'
	[[ $(calls PoolExtend) == *" ranks=[0] svc_ranks=[0] tier_bytes=[100000000,0] fault_domains=["*",0]" ]]
	answer PoolUpdateACL '{"acl": {"entries": ["A::OWNER@:rw"], "owner_user": "u@"}}'
	run mgmt PoolUpdateACL '{"id": "tank", "entries": ["A::OWNER@:rw"]}'
	[ "$output" = ' acl={ entries=[A::OWNER@:rw] owner_user=u@}' ]
	run mgmt PoolGetProp '{"id": "tank"}'
	[[ $output == *'PoolGetProp() request with 0 properties' ]]
	mgmt ContSetOwner '{"pool_id": "tank", "cont_id": "c", "owner_user": "v@"}'
	[ "$(calls ContSetOwner)" = "ContSetOwner sys=daos_server-2.8.0 cont_id=c pool_id=$U1 owner_user=v@ svc_ranks=[0]" ]
	answer PoolUpgrade '{"status": -2021}'
	run mgmt PoolUpgrade '{"id": "tank"}'
	[[ $output == DER_*'(-2021)'* ]]
}

@test "a label changes first and alone" {
	create $U1 tank
	create $U2 pond
	run mgmt PoolSetProp '{"id": "tank", "properties": [{"number": 3, "numval": 7}, {"number": 1, "strval": "pond"}]}'
	[[ $output == *'code = 609 '* ]]
	[ -z "$(calls PoolSetProp)" ]
	mgmt PoolSetProp '{"id": "tank", "properties": [{"number": 3, "numval": 7}, {"number": 1, "strval": "sea"}]}'
	calls PoolSetProp | head -n 1 | grep -q ' properties=\[{ number=1 strval=sea}\]'
	calls PoolSetProp | tail -n 1 | grep -q ' properties=\[{ number=3 numval=7}\]'
	[[ $(pools) == *" uuid=$U1 label=sea "* ]]
	run mgmt PoolSetProp '{"id": "sea"}'
	[[ $output == *'PoolSetProp() request with 0 properties' ]]
	run mgmt PoolSetProp "{\"id\": \"$U2\"}"
	[[ $output == *'PoolSetProp() request with 0 properties' ]]
}

@test "handles of clients that end while a pool is busy are ended with one call" {
	create $U1 tank
	answer PoolEvict "{\"count\": 5, \"_wait\": \"$H/go\"}"
	evict() { mgmt PoolEvict "{\"id\": \"$U1\", \"handles\": [\"h$1\"]}" >"$H/evicted$1" 3>&- & jobs[$1]=$!; }
	busy() { [ -n "$(calls PoolEvict)" ]; }
	evict 1
	wait_until 20 busy
	for i in 2 3 4 5; do evict $i; done
	wait_until 20 grep -q "pool $U1: 4 requests to end handles are collected" "$H/log/server.log"
	touch "$H/go"
	for i in 1 2 3 4 5; do
		wait "${jobs[$i]}"
		[ "$(cat "$H/evicted$i")" = ' count=5' ]
	done
	[ "$(calls PoolEvict | wc -l)" = 2 ]
	[ "$(calls PoolEvict | grep -o 'h[1-5]' | sort | tr -d '\n')" = h1h2h3h4h5 ]
}

@test "what concerns all pools goes to each" {
	create $U1 tank
	create $U2 pond
	answer PoolEvict '{"count": 2}'
	run mgmt SystemCleanup '{"machine": "host1"}'
	[ "$output" = " results=[{ pool_id=$U1 count=2},{ pool_id=$U2 count=2}]" ]
	answer PoolQuery '{"enabled_ranks": "[0-1]"}'
	run mgmt SystemDrain '{"ranks": "0"}'
	[ "$output" = ' responses=[{ id=pond results=[{}]},{ id=tank results=[{}]}]' ]
	run mgmt SystemDrain '{"ranks": "0", "reint": true}'
	[[ $output == *'no pool-ranks found to operate on with request params: no pool '* ]]
	answer PoolRebuildStop '{"status": -1003}'
	run mgmt SystemRebuildManage '{"op_code": 2, "force": true}'
	[[ $output == *'{ id=pond op_code=2 errored=1 msg=pool-rebuild stop failed: DER_INVAL(-1003)'*'{ id=tank op_code=2 errored=1'* ]]
	mgmt SystemSelfHealEval '{}'
	[ "$(calls PoolSelfHealEval | grep -c 'sys_prop_val=exclude;pool_exclude;pool_rebuild')" = 2 ]
	answer GroupStatusGet '{"status": -1003}'
	run mgmt SystemSelfHealEval '{}'
	[[ $output == 'DER_INVAL(-1003): '* ]]
	dmg system set-prop pool_scrub_mode:timed
	[ "$(calls PoolSetProp | grep -c ' properties=\[{ number=16 numval=2}\] svc_ranks=\[0\]')" = 2 ]
}

@test "engines are told where pools are, and tell where services went" {
	create $U1 tank
	up() { "$LIB/srv_upcall" "$H/run/daos_server.sock" "$@"; }
	[ "$(up 303 "{\"uuid\": \"$U1\"}")" = ' svcreps=[0]' ]
	[ "$(up 303 "{\"uuid\": \"$U2\"}")" = ' status=-1005' ]
	[ "$(up 303 '{"uuid": "x"}')" = FAILURE ]
	[ "$(up 305 '{"label": "tank"}')" = " uuid=$U1 svcreps=[0]" ]
	[ "$(up 305 '{"label": "pond"}')" = ' status=-1005' ]
	[ "$(up 310 '{}')" = " pools=[{ uuid=$U1 label=tank svcreps=[0]}]" ]
	# Until its first poll of the hosts, the leader lets no pool exclude.
	may_exclude() { [[ $(up 311 '{"sys": "daos_server", "keys": ["self_heal"]}') == *'key=self_heal value=exclude;pool_exclude;pool_rebuild'* ]]; }
	wait_until 10 may_exclude
	up 304 "{\"event\": {\"id\": 10, \"type\": 1, \"severity\": 3, \"pool_uuid\": \"$U1\", \"pool_svc_info\": {\"svc_reps\": [0, 4], \"version\": 2}}}"
	moved() { [ "$(up 303 "{\"uuid\": \"$U1\"}")" = ' svcreps=[0,4]' ]; }
	wait_until 10 moved
	[ "$(up 307 "{\"uuid\": \"$U2\", \"label\": \"tank\", \"svcreps\": [0]}")" = ' status=-1004' ]
	[ "$(up 307 "{\"uuid\": \"$U2\", \"label\": \"pond\", \"svcreps\": []}")" = ' status=-1003' ]
	[ -z "$(up 307 "{\"uuid\": \"$U2\", \"label\": \"pond\", \"svcreps\": [0]}")" ]
	[[ $(up 306 '{}') == *"{ uuid=$U2 label=pond svcreps=[0]}"* ]]
	[ -z "$(up 308 "{\"uuid\": \"$U2\"}")" ]
	[ "$(up 308 "{\"uuid\": \"$U2\"}")" = ' status=-1005' ]
}

@test "an engine that dies at a creation: what it left is removed when it is back" {
	answer PoolCreate '{"_exit": true}'
	run create $U1 tank
	[ "$status" = 1 ]
	wait_until 20 rank_is 0 errored
	answer PoolCreate
	left_over() { [[ $(pools) == *state=Destroying* ]]; }
	wait_until 20 left_over
	dmg system start
	no_pools() { [[ $(pools) != *pools=* ]]; }
	wait_until 20 no_pools
	[[ $(calls PoolDestroy) == *" id=$U1 force=1 svc_ranks=[0] recursive=1" ]]
	create $U1 tank
}
