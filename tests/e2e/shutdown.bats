#!/usr/bin/env bats
# SIGTERM ends a server during each long request. Its engine is scripted (tests/lib/fake_service.h).
load lib
load pools

# Rank 1 is on a simulated host that takes ten minutes for each answer.
setup() {
	new_host
	script_engine
	use_uncorrected_engine # the server waits longer for the hosts of such engines
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/aio0" >>"$H/conf/server.yml"
	start_server --auto-format
	await_ranks 1
	OTHER=127.1.0.1:$(free_port)
	local storm=("$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --state "$H/storm" --host-port "${OTHER#*:}"
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/server.crt" --key "$H/certs/server.key" --engines 1)
	"${storm[@]}" --hosts 1 join
	"${storm[@]}" --delay-ms 600000 --facts-delay-ms 600000 hosts >"$H/hosts" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 grep -q hosts_listening "$H/hosts"
}
teardown() { end_host; }

new_pool() { normal_build dmg pool create --scm-size 64M --nvme-size 2G --ranks 0 "$1"; }
# begin ARGUMENTS: dmg in the background.
begin() {
	local words
	read -ra words <<<"$1"
	"$NORMAL_BUILD_DIR/bin/dmg" -o "$H/conf/control.yml" "${words[@]}" </dev/null 3>&- &
	CLIENT=$!
	EXTRA_PIDS+=" $!"
}
was_asked() { [ "$(calls "$1" | wc -l)" -ge "${2:-1}" ]; }
exits_cleanly() {
	stop_server TERM
	[ "$SERVER_STATUS" = 0 ]
}

@test "requests that wait for the engine" {
	local -A requests=(
		[PoolCreate]='pool create --scm-size 64M --nvme-size 2G --ranks 0 new'
		[PoolDestroy]='pool destroy --recursive PoolDestroy'
		[PoolDrain]='pool drain --ranks 0 PoolDrain'
		[PoolExclude]='pool exclude --ranks 0 --force PoolExclude'
		[PoolExtend]='pool extend --ranks 1 PoolExtend'
		[PoolReintegrate]='pool reintegrate --ranks 0 PoolReintegrate'
		[PoolRebuildStart]='pool rebuild start PoolRebuildStart'
		[PoolSetProp]='pool set-prop PoolSetProp reclaim:time'
		[PoolUpgrade]='pool upgrade PoolUpgrade'
		[PoolGetACL]='pool get-acl PoolGetACL'
	)
	for method in "${!requests[@]}"; do new_pool "$method"; done
	: >"$H/scm0/fake_engine.calls"
	for method in "${!requests[@]}"; do
		answer "$method" "{\"_wait\": \"$H/never\"}"
		begin "${requests[$method]}"
		wait_until 20 was_asked "$method"
	done
	exits_cleanly
}

@test "a replacement that pauses for a busy engine" {
	answer SmdDevs "{\"devices\": [{\"uuid\": \"$U1\", \"ctrlr\": {\"model\": \"ACME\"}}, {\"uuid\": \"$U2\", \"ctrlr\": {\"model\": \"ACME\"}}]}"
	answer ReplaceStorage '{"status": -1012}'
	begin "storage replace nvme -l 127.0.0.1 --old-uuid $U1 --new-uuid $U2"
	wait_until 20 was_asked ReplaceStorage 4
	exits_cleanly
}

is_connected() { [[ $(ss -Htnp state established "dport = :$PORT") == *"pid=$CLIENT,"* ]]; }

# stop_during REQUEST...: each in a new run of the server.
stop_during() {
	local request
	for request; do
		echo "$request"
		[ -n "$SERVER_PID" ] || { start_server && wait_until 20 engines_ready 1; }
		begin "$request"
		wait_until 20 is_connected
		normal_build dmg system get-attr # a later request
		is_connected
		exits_cleanly
		kill -KILL "$CLIENT" || true
	done
}

@test "requests that wait for another host" {
	new_pool tank
	answer PoolQuery '{"_same_uuid": 1, "total_targets": 2, "disabled_targets": 1, "total_engines": 2,
		"enabled_ranks": "0", "disabled_ranks": "1", "rebuild": {"state": "DONE"}}'
	stop_during 'pool reintegrate tank --ranks 1' 'system reintegrate --ranks 1' 'system health --refresh' \
		'system stop --force --ranks 1' 'system start --ranks 1' 'system rolling-restart --ranks 1' \
		'system remove 127.1.0.1' 'system maintenance enter 127.1.0.1 --force'
}

@test "the addition of a replica that hangs" {
	kill -STOP "$EXTRA_PIDS"
	begin "system replica add $OTHER"
	wait_until 20 is_connected
	normal_build dmg system get-attr
	exits_cleanly # on a slow machine, the addition may have given up by now
}

@test "an erase that waits for another host" {
	dmg system exclude --ranks 1
	dmg system stop --force --ranks 0
	stop_during 'system erase'
}

@test "requests to the checker" {
	dmg system exclude --ranks 1
	dmg system stop --force --ranks 0
	dmg check enable
	wait_until 20 rank_is 0 checkerstarted
	for verb in Query Start; do
		answer SystemCheck$verb "{\"_wait\": \"$H/never\"}"
		begin "check ${verb,}"
		wait_until 20 was_asked SystemCheck$verb
	done
	exits_cleanly
}

@test "requests that wait for the engine's drives, and an import" {
	answer SmdDevs "{\"devices\": [{\"uuid\": \"$U1\", \"ctrlr\": {\"model\": \"ACME\"}}]}"
	for method in SetFaulty PoolQuery PoolGetProp; do
		answer $method "{\"_wait\": \"$H/never\"}"
	done
	begin "storage set nvme-faulty -l 127.0.0.1 --uuid $U1 --force"
	wait_until 20 was_asked SetFaulty
	stop_during "pool import $U2"
}
