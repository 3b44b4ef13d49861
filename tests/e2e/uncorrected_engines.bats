#!/usr/bin/env bats
# The refusals and warnings that protect an engine with upstream's faults (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

DRIVE=00000101-1111-2222-3333-000000000101

setup() {
	unshare --ipc true || skip "needs a namespace for shared memory"
	new_host
	script_engine
	mkdir "$H/bin"
	printf '#!/bin/sh\nexec unshare --ipc %s "$@"\n' "$BIN/daos_server" | install /dev/stdin "$H/bin/daos_server"
}
teardown() { end_host; }

# Rank 0 leads the pools, and is out of them. Only pond has had partial updates.
start_system() {
	config_set "s|FAKE_ENGINE=|&metric 0 io/dtx/committable/tgt_0;metric 2 pool/$U2/EC_update/partial/tgt_0;|"
	BIN=$H/bin start_server --auto-format
	await_ranks 1
	create "$U1" tank
	create "$U2" pond
	answer PoolQueryTarget '{"infos": [{"state": "DOWN_OUT"}, {"state": "DOWN_OUT"}]}'
	leader_is 0
}
leader_is() {
	answer PoolQuery "{\"_same_uuid\": 1, \"total_targets\": 4, \"disabled_targets\": 2, \"total_engines\": 2,
		\"enabled_ranks\": \"1\", \"disabled_ranks\": \"0\", \"svc_ldr\": $1, \"rebuild\": {\"state\": \"DONE\"}}"
}
drive_is() {
	answer SmdDevs "{\"devices\": [{\"uuid\": \"$DRIVE\", \"tgt_ids\": [1], \"ctrlr\": {\"dev_state\": \"$1\"}}]}"
}
fail_drive() {
	drive_is NORMAL
	dmg storage set nvme-faulty -l 127.0.0.1 --uuid $DRIVE --force
	drive_is EVICTED
	answer SmdPools "{\"pools\": [{\"uuid\": \"$U1\"}, {\"uuid\": \"$U2\"}]}"
}
return_drive() { dmg storage replace nvme -l 127.0.0.1 --old-uuid $DRIVE --new-uuid $DRIVE </dev/null; }
finding() { dmg_json system health 2>/dev/null | jq -r '.response.problems[] | select(.id == "DATA_UNCHECKED") | .summary, .fix'; }
# warns TEXT ARGUMENT...: the command succeeds. Without a text it has no warning.
warns() {
	dmg_json "${@:2}" >"$H/out" 2>&1
	jq -e '.status == 0' "$H/out"
	jq -r '(.response.warnings // .warnings // [])[]' "$H/out" | tee "$H/warnings"
	if [ -n "$1" ]; then grep -q "$1" "$H/warnings"; else [ "$(grep -cv "^still excluded from the pool" "$H/warnings")" = 0 ]; fi
}

@test "the exclusion of a rank that is being drained succeeds only if the map shows it" {
	use_uncorrected_engine
	start_system
	answer PoolQuery '{"_same_uuid": 1, "total_targets": 4, "total_engines": 2, "enabled_ranks": "0-1", "rebuild": {"state": "BUSY"}}'
	dmg pool drain tank --ranks 0
	for targets in '' --target-idx=1 ''; do
		run -1 dmg pool exclude tank --ranks 0 --force $targets
		[[ $output == *'nothing was excluded, because the pool is draining the rank'* ]]
	done
	leader_is 1
	dmg pool exclude tank --ranks 0 --force
}

@test "a pool's leader takes no drive" {
	use_uncorrected_engine
	start_system
	fail_drive
	run -1 return_drive
	[[ $output == *"nothing was replaced: rank 0 leads pool $U1"*'dmg system health'* ]]
	answer PoolQuery '{"status": -1011}'
	run -1 return_drive
	[[ $output == *'rank 0 may lead pool'* ]]
	[ -z "$(calls ReplaceStorage)" ]
	leader_is 1
	return_drive
	answer PoolQuery '{"status": -2020}' # DER_NOTREPLICA
	return_drive
}

@test "the reintegration of a pool's leader asks or warns, and health names the check" {
	use_uncorrected_engine
	start_system
	run -1 script -qec "$DMG -o $H/conf/control.yml pool reintegrate tank --ranks 0" /dev/null <<<no
	[[ $output == *'Rank 0 leads pool tank'* ]]
	[ -z "$(calls PoolReintegrate)" ]
	warns 'skips objects' pool reintegrate tank --ranks 0
	[[ $(finding) == *'skipped objects'*'daos container check tank CONTAINER'* ]]
	dmg pool acknowledge tank
	leader_is 1
	dmg system health --refresh || true # the notice comes from the pool's last answer
	warns '' pool reintegrate tank --ranks 0
	[ -z "$(finding)" ]
	leader_is 0
	warns 'skips objects' system reintegrate --ranks 0
}

@test "maintenance leaves out a leader that it cannot move, and says so" {
	use_uncorrected_engine
	start_system
	answer PoolGetProp '{"properties": [{"number": 4, "numval": 3}, {"number": 11, "numval": 1}]}'
	sed -i 's/"enabled_ranks": "1",//; s/"total_targets": 4/"total_targets": 2/' "$H/scm0/answer.PoolQuery"
	dmg pool drain tank --ranks 0
	stop_server
	host=127.0.0.1:$PORT # gets a reservation in which rank 0 is drained
	"$LIB/set_attribute" "$H/scm0/control_raft" "$host" "mgmt.reservation.$host" \
		"$(printf '0a%02x' ${#host})$(printf %s "$host" | od -An -tx1 | tr -d ' \n')18022201305801"
	BIN=$H/bin start_server
	wait_until 30 engines_ready 1
	run -1 dmg system maintenance exit "$host"
	echo "$output"
	[[ $output == *'cannot take its leader back'* ]]
	[ -z "$(calls PoolReintegrate)" ]
	run -1 --separate-stderr dmg_json system health
	jq -e '.response.problems | any(.pool == "tank" and (.fix | contains("one service replica")))' <<<"$output"
}

@test "a command that moves overwritten stripes warns, and health names the check" {
	use_uncorrected_engine
	start_system
	leader_is 1
	for verb in drain exclude reintegrate extend; do
		warns '' pool $verb tank --ranks 0
		[ -z "$(finding)" ]
		warns 'wrong blocks' pool $verb pond --ranks 0
		[[ $(finding) == *'wrong blocks'*'daos container check pond CONTAINER'* ]]
		dmg pool acknowledge pond
	done
	answer PoolQuery '{"_same_uuid": 1, "total_targets": 4, "total_engines": 2, "enabled_ranks": "0-1", "rebuild": {"state": "DONE"}}'
	warns '' pool reintegrate pond --ranks 0 # which is in the pool
	[ -z "$(finding)" ]
}

@test "a command that changes a pool during its rebuild warns" {
	use_uncorrected_engine
	start_system
	leader_is 1
	sed -i s/DONE/BUSY/ "$H/scm0/answer.PoolQuery"
	wait_until 30 warns 'rebuild of pool .*(tank) was running.*overlapping changes' system reintegrate --ranks 0
	for verb in drain exclude reintegrate extend; do
		warns 'overlapping changes' pool $verb tank --ranks 0
	done
	leader_is 1
	is_quiet() { dmg pool exclude tank --ranks 0 2>"$H/err" && ! grep overlapping "$H/err"; }
	wait_until 30 is_quiet
}

@test "an engine without the faults gets no refusal and no warning" {
	start_system
	warns '' pool reintegrate pond --ranks 0
	fail_drive
	return_drive
	[ -z "$(finding)" ]
	warns '' system stop
}

@test "a risk is kept after a timeout, and withdrawn after a refusal" {
	use_uncorrected_engine
	start_system
	leader_is 1
	answer PoolDrain '{"status": -1003}'
	run -1 dmg pool drain pond --ranks 0
	dmg system set-attr committed:1
	[ -z "$(finding)" ]

	answer PoolExclude '{"status": -1011}' # DER_TIMEDOUT
	run -1 mgmt PoolExclude '{"id": "pond"}' 3
	[[ $(finding) == *'wrong blocks'* ]]
}

@test "a risk and a drain survive a server that is killed while the engine works" {
	use_uncorrected_engine
	start_system
	leader_is 1
	answer PoolDrain '{"_wait": "/nonexistent"}'
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolDrain '{"id": "pond"}' 3>&- &
	client=$!
	wait_until 20 grep -q ^PoolDrain "$H/scm0/fake_engine.calls"
	kill -KILL $client
	stop_server KILL
	BIN=$H/bin start_server
	await_ranks 1
	has_risk() { [[ $(finding) == *'wrong blocks'* ]]; }
	wait_until 10 has_risk
	# Rank 0 is out of both pools, but of pond on purpose.
	degraded() { dmg_json system health --refresh 2>/dev/null | jq -r '.response.problems[] | select(.summary | endswith("targets are excluded")).pool'; }
	[ "$(degraded)" = tank ]
}
