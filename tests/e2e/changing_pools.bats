#!/usr/bin/env bats
# Commands that look at all pools, while pools come and go. The scripted engine keeps a call waiting at the chosen moment.
load lib
load pools

setup_file() {
	new_scripted_system
	export H PORT SERVER_PID
}
teardown_file() { end_host; }

setup() {
	rm -f "$H/scm0/fake_engine.calls" "$H/go"
	answer PoolGetProp '{"properties": [{"number": 11, "numval": 1}]}'
}
teardown() {
	local pool
	touch "$H/go"
	wait "${CLIENTS[@]}" || true
	rm -f "$H"/scm0/answer.*
	for pool in $(pools | grep -o 'uuid=[^ ]*'); do destroy "${pool#uuid=}"; done
}

destroy() { mgmt PoolDestroy "{\"id\": \"$1\", \"force\": true, \"recursive\": true}"; }
# stall METHOD [FIELDS]: the engine answers it only after `go`.
stall() { answer "$1" "{\"_wait\": \"$H/go\"${2:+, $2}}"; }
go() { touch "$H/go"; }
asked() { [[ $(calls "$1") == *"${2:-$1}"* ]]; }
# begin COMMAND...: runs it in the background. `succeeds` waits for the latest.
begin() {
	"$@" >"$H/output" 2>&1 3>&- &
	CLIENTS+=($!)
}
succeeds() { wait "${CLIENTS[-1]}" || { cat "$H/output" && false; }; }
pool_problems() { dmg_json system health | jq -r '[.response.problems[]? | select(.id | startswith("POOL_")).id] | join(" ")'; }
pool_problems_are() { [ "$(pool_problems)" = "$1" ]; }
begin_creation() {
	stall PoolCreate '"svc_reps": [0], "tgt_ranks": [0]'
	begin create "$U1" tank
	wait_until 20 asked PoolCreate
}

@test "health warns of a destruction that has failed, and of no operation that runs" {
	begin_creation
	pool_problems_are ''
	go && succeeds && rm "$H/go"
	stall PoolDestroy '"status": -1007'
	begin destroy tank
	wait_until 20 asked PoolDestroy
	pool_problems_are ''
	go
	wait_until 20 pool_problems_are POOL_NOT_READY
}

@test "a system property reaches a pool that is being created" {
	begin_creation
	begin dmg system set-prop pool_scrub_thresh:7
	is_stored() { dmg system get-prop pool_scrub_thresh | grep -qw 7; }
	wait_until 20 is_stored
	go && succeeds
	asked PoolSetProp "id=$U1"
}

@test "a system drain reaches a pool that is being created" {
	create "$U2" other
	rm "$H/scm0/fake_engine.calls"
	begin_creation
	answer PoolQuery '{"total_targets": 8, "enabled_ranks": "[0]"}'
	begin dmg system drain --ranks 0
	wait_until 20 asked PoolQuery query_mask=12
	go && succeeds
	asked PoolDrain "id=$U1"
}

@test "a pool that is destroyed before its turn fails no command for all pools" {
	local case
	create "$U1" first
	for case in 'PoolSetProp set-prop pool_scrub_thresh:8' 'PoolSelfHealEval self-heal eval' 'PoolRebuildStart rebuild start'; do
		rm -f "$H/go" "$H/scm0/fake_engine.calls"
		create "$U2" second
		stall "${case%% *}"
		# shellcheck disable=SC2086 # several words
		begin dmg system ${case#* }
		wait_until 20 asked "${case%% *}" "id=$U1"
		destroy second
		go && succeeds
	done
}

@test "a pool that is destroyed while it is queried is not listed" {
	create "$U1" tank
	stall PoolQuery '"status": -1005'
	rm -f "$H/scm0/fake_engine.calls"
	begin dmg pool list
	wait_until 20 grep -q ^PoolQuery "$H/scm0/fake_engine.calls"
	destroy tank
	go && succeeds
	grep -q 'No pools in system' "$H/output"
}

@test "the failures of many pools are folded, except in JSON" {
	for i in {1..7}; do create "${U1%?}$i" "p$i"; done
	answer PoolRebuildStart '{"status": -1007}'
	run dmg system rebuild start
	[[ $status == 1 && $output == *'p4, p5 and 2 more (--json lists all)'* && $output != *p7* ]]
	[[ $(dmg_json system rebuild start | jq -r .error) == *'on pool p7'* ]]
}
