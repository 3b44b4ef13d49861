#!/usr/bin/env bats
# Pools when the leader of the management service is killed: what it began is finished or undone by the next one.
bats_require_minimum_version 1.5.0
load lib
load pools

setup() { new_hosts 3; }
teardown() { end_hosts; }

# bring_up: all hosts have joined; $was leads.
bring_up() {
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 3
	wait_until 20 replicas_added 2
	was=$(leader_host)
}
# scripted: as bring_up, with engines that answer what a test says; a creation begins and does not end.
scripted() {
	each_host script_engine
	bring_up
	on "$was" answer PoolCreate '{"_wait": "/nonexistent"}'
}

asked_to_create() { [ -n "$(on "$was" calls PoolCreate)" ]; }
# others COMMAND…: for each host but the one that led.
others() {
	local i
	for i in 1 2 3; do
		[ $i = "$was" ] || on $i "$@"
	done
}

# Any replica tells of pools, and one that has not applied the last changes yet tells what was before.
creating() { [[ $(pools) == *state=Creating* ]]; }
no_pools() { [[ $(pools) != *pools=* ]]; }
# pool_ready SERVICE_RANKS
pool_ready() { [[ $(pools) == *" uuid=$U1 label=tank svc_reps=[$1] state=Ready"* ]]; }

@test "the leader is killed at a creation: the client's next try gets the pool" {
	scripted
	create $U1 tank >"$H/created" 3>&- &
	client=$!
	wait_until 20 asked_to_create
	kill_host "$was"
	wait "$client"
	[[ $(cat "$H/created") == *' tgt_ranks=['* ]]
	wait_until 20 pool_ready "$(sed 's/.*svc_reps=\[\([^]]*\).*/\1/' "$H/created")"
	[[ $(others calls PoolDestroy) == *" id=$U1 force=1 "* ]]
}

# begun: a creation whose leader and client are gone.
begun() {
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolCreate "$(create_request $U1 tank)" 3>&- &
	client=$!
	wait_until 20 asked_to_create
	kill -KILL "$client"
	kill_host "$was"
	wait_until 20 has_leader "$was"
	wait_until 20 creating
}
@test "the leader and the client are gone at a creation: the pool is undone when its engine is back without it" {
	scripted
	others answer PoolQuery '{"status": -1005}'
	begun
	on "$was" start_server
	wait_until 30 no_pools
	[[ $(others calls PoolDestroy) == *" id=$U1 force=1 "* ]]
}

@test "the leader and the client are gone at a creation: a pool whose ranks are silent is kept" {
	scripted
	each_host answer PoolQuery '{"status": -2039}'
	begun
	on "$was" start_server
	wait_until 30 grep -qE "$U1.* (is kept|was left unfinished)" "$H"/?/log/server.log
	await_ranks 3
	creating
	[ -z "$(each_host calls PoolDestroy)" ]
	dmg pool destroy --force --recursive tank
}

@test "the leader and the client are gone at a creation: a pool whose service answers is ready" {
	scripted
	each_host answer PoolGetProp '{"properties": [{"number": 8, "strval": "[1]"}]}'
	begun
	on "$was" start_server
	wait_until 30 pool_ready 1
	run ! grep 'is now listed with' "$H"/?/log/server.log # it needed no repair
	[ -z "$(others calls PoolDestroy)" ]
}

@test "a leader that returns leaves the pool alone that its successor has created" {
	each_host script_engine
	bring_up
	on "$was" answer PoolCreate "{\"_wait\": \"$H/late\", \"status\": -1007}"
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolCreate "$(create_request $U1 tank)" 3>&- &
	client=$!
	wait_until 20 asked_to_create
	kill -KILL "$client"
	dmg system replica transfer "$NET.$((was % 3 + 1))"
	create $U1 tank
	dmg system replica transfer "$NET.$was"
	touch "$H/late"
	wait_until 20 grep -q 'tank.* was not created' "$H/$was/log/server.log"
	pool_ready 0,1,2
	[ -z "$(on "$was" calls PoolDestroy)" ]
}

@test "the leader is killed while real engines make a pool: the client's next try gets it on those that are left" {
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: ["SWIM_SUSPECT_TIMEOUT=5000"]/'
	bring_up
	stopped=$(on $((was % 3 + 1)) engine_pids)
	kill -STOP "$stopped"
	mgmt PoolCreate "$(create_request $U1 tank)" 120 >"$H/created" 3>&- &
	client=$!
	wait_until 20 creating
	kill_host "$was"
	kill -CONT "$stopped"
	wait "$client"
	has_own_ranks() { pool_ready "$(dmg_json pool get-prop tank svc_list | jq -r '.response[0].value | join(",")')"; }
	wait_until 20 has_own_ranks
	dmg pool query tank
}

# report_service RANKS: as an engine of this host does when the service of pool $U1 has changed.
report_service() {
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 304 \
		"{\"event\": {\"id\": 10, \"type\": 1, \"pool_uuid\": \"$U1\", \"pool_svc_info\": {\"svc_reps\": [$1]}}}"
}
service_is() { [ "$(dmg_json pool list --no-query | jq -c '.response.pools[0].svc_reps')" = "[$1]" ]; }

@test "the next leader gets the latest service ranks that the previous one could not store" {
	each_host script_engine
	bring_up
	each_host answer PoolCreate '{"svc_reps": [0], "tgt_ranks": [0, 1, 2]}'
	create $U1 tank
	service_is 0
	kill -KILL "${HOSTS[was % 3 + 1]}" "${HOSTS[(was + 1) % 3 + 1]}"
	for ranks in 0,1 0,1,2 0,2 1,2; do on "$was" report_service $ranks; done
	# The others elect a leader whose log lacks the reports.
	kill -STOP "${HOSTS[was]}"
	others stop_server KILL
	others start_server
	others wait_until 30 has_leader "$was"
	kill -CONT "${HOSTS[was]}"
	wait_until 30 service_is 1,2
}
