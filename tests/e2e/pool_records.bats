#!/usr/bin/env bats
# A pool's record agrees with its service, whatever happens to renames and reports (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

was_asked() { [ -n "$(calls "$1")" ]; }
# listed UUID FIELD
listed() { dmg_json pool list --no-query | jq -c ".response.pools[] | select(.uuid == \"$1\").$2"; }
label_is() { [ "$(listed "$1" label)" = "\"$2\"" ]; }

@test "a rename reserves its label against a rename, a creation and an import" {
	new_scripted_system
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

# bring_up: three scripted hosts with pool tank, whose service is on rank 0.
bring_up() {
	new_hosts 3
	each_host script_engine
	each_host start_server --auto-format
	await_ranks 3
	wait_until 20 replicas_added 2
	each_host answer PoolCreate '{"svc_reps": [0], "tgt_ranks": [0, 1, 2]}'
	create "$U1" tank
}
pass_leadership() { dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"; }
# service_says LABEL RANKS [FILE]: the answer of every pool, which waits for the file.
service_says() {
	answer PoolGetProp "{${3:+\"_wait\": \"$3\", }\"properties\": [{\"number\": 1, \"strval\": \"$1\"}, {\"number\": 8, \"strval\": \"[$2]\"}]}"
}
# report TERM RANKS: as an engine of this host does.
report() {
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 304 "{\"event\": {\"id\": 10, \"type\": 1, \"pool_uuid\": \"$U1\",
		\"pool_svc_info\": {\"svc_reps\": [$2], \"version\": $1}}}"
}
service_is() { [ "$(listed "$U1" svc_reps)" = "[$1]" ]; }
# Changes are committed in order, so this waits for those that the leader has begun.
flush() { dmg system set-attr "flush:$RANDOM"; }
# Its answer passes the leader, as those of health and maintenance do.
read_properties() { mgmt PoolGetProp "{\"id\": \"$1\", \"properties\": [{\"number\": 1}, {\"number\": 8}]}" && flush; }
# is_ignored TERM RANKS: the leader's engine reports, and the record keeps the ranks 1 and 2.
is_ignored() {
	on "$(leader_host)" report "$@"
	flush
	service_is 1,2
}

@test "an older report does not replace a newer one, also under the next leader" {
	bring_up
	on 2 report 5 1,2
	wait_until 20 service_is 1,2
	is_ignored 4 0,1
	is_ignored 7 1,2
	is_ignored 6 0,1
	pass_leadership
	is_ignored 4 0,1
	on 2 report 8 0,2
	wait_until 20 service_is 0,2

	# Reports of one term have no order, so the service decides.
	each_host service_says tank 0-2
	on 2 report 8 0,1
	wait_until 20 service_is 0,1,2
}

@test "the next leader repairs a lost report and an interrupted rename by itself" {
	bring_up
	was=$(leader_host)
	on "$was" answer PoolSetProp '{"_wait": "/nonexistent"}'
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolSetProp '{"id": "tank", "properties": [{"number": 1, "strval": "lake"}]}' 3>&- &
	client=$!
	on "$was" wait_until 20 was_asked PoolSetProp
	kill -KILL $client
	each_host service_says lake 0-2
	# The killed host may have the only recorded rank.
	kill_host "$was"
	on "$was" start_server
	wait_until 40 label_is "$U1" lake
	wait_until 20 service_is 0,1,2
}

@test "an answer that a report and a rename have overtaken repairs nothing" {
	new_scripted_system
	create "$U1" tank
	service_says tank 0 "$H/go"
	read_properties "$U1" 3>&- &
	reader=$!
	wait_until 20 was_asked PoolGetProp
	service_says lake 0-1
	report 1 0,1
	wait_until 20 service_is 0,1
	dmg pool set-prop tank label:lake
	touch "$H/go"
	wait $reader
	label_is "$U1" lake
	service_is 0,1
	run ! grep 'is now listed with' "$H/log/server.log"
}

@test "a rename without an answer is completed, or undone if another pool has got the label" {
	new_scripted_system
	create "$U1" tank
	answer PoolSetProp '{"status": -1011}'
	service_says lake 0
	run -1 mgmt PoolSetProp '{"id": "tank", "properties": [{"number": 1, "strval": "lake"}]}' 1
	wait_until 20 label_is "$U1" lake

	answer PoolSetProp
	create "$U2" pond
	renamed_back() { read_properties "$U2" && calls PoolSetProp | grep "id=$U2 .*strval=pond"; }
	wait_until 20 renamed_back
	label_is "$U1" lake
	label_is "$U2" pond
}

@test "a late request does not overrule an acknowledged rename, but a later rename does" {
	new_scripted_system
	create "$U1" tank
	dmg pool set-prop tank label:kept
	service_says late 0
	is_undone() { read_properties "$U1" && [ "$(calls PoolSetProp | grep -c strval=kept)" -ge 2 ]; }
	wait_until 20 is_undone
	label_is "$U1" kept
	has_event() { dmg system events --id pool_record_repaired --pool "$U1" | grep "$1"; }
	wait_until 20 has_event 'late did not come from its latest rename'

	service_says kept 0
	answer PoolSetProp '{"status": -1011}'
	run -1 mgmt PoolSetProp '{"id": "kept", "properties": [{"number": 1, "strval": "next"}]}' 1
	service_says next 0
	completed() { read_properties "$U1" && label_is "$U1" next; }
	wait_until 20 completed
	wait_until 20 has_event 'listed with its own label next'
}

signal() { kill "-$1" "$SERVER_PID"; }

@test "a request that has reached the engine of a former leader is in the history" {
	bring_up
	was=$(leader_host)
	on "$was" answer PoolSetProp "{\"_wait\": \"$H/go\"}"
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolSetProp '{"id": "tank", "properties": [{"number": 1, "strval": "late"}]}' 3>&- &
	client=$!
	on "$was" wait_until 20 was_asked PoolSetProp
	kill -KILL $client
	on "$was" signal STOP
	wait_until 40 has_leader "$was" || true
	on "$was" signal CONT
	has_leader "$was"
	touch "$H/go"
	is_recorded() { dmg system events --id pool_set_prop | grep 'label:late'; }
	wait_until 40 is_recorded
}

@test "a service that has left all its recorded ranks is found" {
	new_system 3
	dmg pool create --scm-size 32M --nsvc 1 tank
	U1=$(dmg_json pool query tank | jq -r .response.uuid)
	own=$(dmg_json pool query tank | jq .response.svc_ldr)
	dmg system stop --ranks "$own" --force
	report 1000 $(((own + 1) % 3)) # the service's own reports now count as older
	wait_until 20 service_is $(((own + 1) % 3))
	dmg system start --ranks "$own" --wait
	wait_until 60 service_is "$own"
}
