#!/usr/bin/env bats
# Faulty drives, with an engine that answers as upstream's does (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

OWN=00000100-1111-2222-3333-000000000100
DATA=00000101-1111-2222-3333-000000000101
SPARE=00000102-1111-2222-3333-000000000102

# Rank 0 has target 0 on its own drive, and target 1 on a data drive.
setup() {
	new_host
	script_engine
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s, %s]\n    bdev_size: 1\n' "$H"/aio{0,1} >>"$H/conf/server.yml"
	start_server --auto-format
	await_ranks 1
	dmg pool create --scm-size 64M --nvme-size 2G tank
	data_drive_is NORMAL
	wait_until 20 is_recorded
}
teardown() { end_host; }

# data_drive_is STATE [FIELDS OF ITS CONTROLLER]
data_drive_is() {
	answer SmdDevs "{\"devices\": [{\"uuid\": \"$OWN\", \"tgt_ids\": [0, 1024], \"ctrlr\": {\"dev_state\": \"NORMAL\"}},
		{\"uuid\": \"$DATA\", \"tgt_ids\": [1], \"ctrlr\": {\"dev_state\": \"$1\" ${2:+, $2}}}]}"
}
# targets_are STATE STATE
targets_are() {
	answer PoolQuery "{\"_same_uuid\": 1, \"total_targets\": 2, \"disabled_targets\": $(printf '%s\n' "$@" | grep -c DOWN),
		\"total_engines\": 1, \"disabled_ranks\": \"0\", \"rebuild\": {\"state\": \"DONE\"}}"
	answer PoolQueryTarget "{\"infos\": [{\"state\": \"$1\"}, {\"state\": \"$2\"}]}"
}
# This engine sends no event when its drives change, so health must ask for their list.
problem() { dmg_json system health --refresh 2>/dev/null | jq -r ".response.problems[] | select(.id == \"$1\") | .$2"; }
reports() { [[ $(problem DEVICE_FAULTY summary) == *"$1" ]]; }
has_no_faulty_drive() { [[ -n $(problem RANK_NOT_JOINED id) && -z $(problem DEVICE_FAULTY id) ]]; }
is_recorded() { reports '' && grep -qs $DATA "$H/scm0/superblock.drives"; }
# fails TEXT ARGUMENT...
fails() {
	run dmg "${@:2}"
	echo "$output"
	[[ $status == 1 && $(tr -s ' \n' ' ' <<<"$output") == *"$1"* ]]
}
restart_engine() {
	dmg system stop --force
	dmg system start --wait
}

@test "no command reintegrates a target whose drive is faulty or gone" {
	for state in EVICTED UNPLUGGED; do
		data_drive_is $state
		targets_are UP_IN DOWN_OUT
		fails "targets 1 of rank 0 stay out, because drive $DATA" pool reintegrate tank --ranks 0
		fails 'targets 1 of rank 0 stay out' system reintegrate --ranks 0
		targets_are DOWN_OUT DOWN_OUT
		fails 'targets 1 of rank 0 stay out' pool reintegrate tank --ranks 0 --target-idx 0,1
	done
	[ -z "$(calls PoolReintegrate)" ]
	run -0 dmg pool reintegrate tank --ranks 0
	[[ $output == *'targets 1 of rank 0 stay out'* ]]
	[[ $(calls PoolReintegrate) == *'target_idx=[0]'* ]]
}

@test "a reintegration waits for a slow server, and never does without its answer" {
	storm=("$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --state "$H/storm" --host-port "$(free_port)"
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/server.crt" --key "$H/certs/server.key" --engines 1)
	"${storm[@]}" --hosts 1 join
	"${storm[@]}" --facts-delay-ms 5500 hosts >"$H/hosts" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 grep -q hosts_listening "$H/hosts"
	run ! mgmt PoolReintegrate '{"id": "tank", "rank": 1}' 1
	[ -z "$(calls PoolReintegrate)" ]
	mgmt PoolReintegrate '{"id": "tank", "rank": 1}' 30
	[ "$(calls PoolReintegrate | wc -l)" = 1 ]
}

@test "a drain includes a rank that is partly out, and skips one that is wholly out" {
	targets_are DOWN_OUT DOWN_OUT
	run dmg system drain --ranks 0
	[ -z "$(calls PoolDrain)" ]
	targets_are UP_IN DOWN_OUT
	dmg system drain --ranks 0
	[ -n "$(calls PoolDrain)" ]
}

@test "targets whose drive was faulty at the engine's start return only after another start" {
	data_drive_is EVICTED '"pci_addr": "0000:81:00.0"'
	targets_are UP_IN DOWN_OUT
	answer SmdPools "{\"pools\": [{\"uuid\": \"$U1\"}]}"
	restart_engine
	wait_until 20 grep -q '^start [0-9]* 1$' "$H/scm0/superblock.drives"
	fails 'started while the old drive was faulty' storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $SPARE
	run -0 script -qec "$DMG -o $H/conf/control.yml storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $DATA" /dev/null <<<yes
	[[ $output == *"erases the drive's data"* ]]
	data_drive_is NORMAL
	fails 'the engine started while their drive was faulty' pool reintegrate tank --ranks 0
	restart_engine
	dmg pool reintegrate tank --ranks 0
}

@test "so do targets whose pool the engine lists after a pool that was destroyed without their drive" {
	data_drive_is EVICTED '"pci_addr": "0000:81:00.0"'
	targets_are UP_IN DOWN_OUT
	mkdir "$H/scm0/$U1"
	answer SmdPools "{\"pools\": [{\"uuid\": \"$U1\"}, {\"uuid\": \"$U2\"}]}"
	dmg storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $SPARE

	answer SmdPools "{\"pools\": [{\"uuid\": \"$U2\"}, {\"uuid\": \"$U1\"}]}"
	fails 'Replace a drive by a format' storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $SPARE
	dmg storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $DATA
	data_drive_is NORMAL
	fails 'or destroyed a pool in that time' pool reintegrate tank --ranks 0
	restart_engine
	dmg pool reintegrate tank --ranks 0
}

@test "a replacement that would abort the engine is refused" {
	for state in EVICTED UNPLUGGED; do
		data_drive_is $state
		fails 'would abort; follow "Replace a drive by a format"' storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $SPARE
	done
	[ -z "$(calls ReplaceStorage)" ]
	data_drive_is UNPLUGGED '"model": "ACME"'
	dmg storage replace nvme -l 127.0.0.1 --old-uuid $DATA --new-uuid $SPARE
}

@test "a pool that cannot be put on a rank names the way on" {
	answer PoolCreate '{"status": -1002}'
	fails 'takes no new pool, so leave it out with --ranks' pool create --scm-size 64M --nvme-size 2G pond
}

@test "the question and health tell the engine's own drive from the others" {
	run ! dmg storage set nvme-faulty -l 127.0.0.1 -u $DATA </dev/null
	[[ $output != *SysXS* ]]
	run ! dmg storage set nvme-faulty -l 127.0.0.1 -u $OWN </dev/null
	[[ $output == *'(SysXS): the whole of rank 0 fails'* ]]
	answer SetFaulty '{"_exit": 1}'
	fails 'the engine ends when it becomes faulty' storage set nvme-faulty -l 127.0.0.1 -u $OWN --force
	wait_until 20 reports "slot $H/aio0, targets 0, and the engine's own metadata (SysXS), so the whole rank has failed"
}

@test "an empty slot at the boot is reported as long as it is empty" {
	stop_server
	mv "$H/aio1" "$H/away"
	echo 'exit 1' >"$H/scm0/fake_engine.script"
	start_server
	wait_until 20 reports "device $DATA is unplugged: slot $H/aio1"
	mv "$H/away" "$H/aio1"
	wait_until 20 has_no_faulty_drive
}

@test "a drive that is missing at the boot is the cause of the failed start, with its slot" {
	stop_server
	echo "print starting; wait-file $H/go; print unrelated; exit 1" >"$H/scm0/fake_engine.script"
	start_server
	wait_until 20 grep -q 'engine:0 starting' "$H/log/server.log"
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 304 \
		"{\"event\": {\"id\": 22, \"type\": 2, \"severity\": 1, \"msg\": \"Device: ${DATA:0:8} is unplugged\"}}"
	touch "$H/go"
	wait_until 20 reports "device $DATA is unplugged: slot $H/aio1"
	[[ $(problem DEVICE_FAULTY fix) == *"put it back in $H/aio1"* ]]
	grep -q "ended before it was ready: Device: ${DATA:0:8} is unplugged" "$H/log/server.log"
}
