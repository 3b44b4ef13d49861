#!/usr/bin/env bats
# What commands other than dmg system maintenance do about reservations, removed ranks and recent writes.
load lib
load pools

teardown() {
	[ -z "${PROXY:-}" ] || { kill "$PROXY" && wait "$PROXY"; } || true
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

member() { dmg_json system query | jq -r ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .$2"; }
# refused PATTERN ARGUMENT...
refused() {
	run dmg "${@:2}"
	echo "$output"
	[ "$status" = 1 ] && [[ $output == *$1* ]]
}
ranks_of() { dmg_json pool query --show-enabled "$1" | jq -r '.response.enabled_ranks | join(",")'; }
has_no_engine() { [ -z "$(engine_pids)" ]; }
start_formatted() {
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks "$1"
}
ms() { "$BIN/daos_server" ms "$1" -o "$H/conf/server.yml" "${@:2}"; }

@test "a reserved host takes no data, although its rank runs" {
	new_hosts_system 2 1
	first=$(member 1 rank) && rank=$(member 2 rank) && advice="dmg system maintenance exit $NET.2:$PORT"
	dmg pool create --scm-size 32M --ranks "$first" narrow
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$first" wide
	dmg pool extend wide --ranks "$rank"

	dmg system maintenance enter "$NET.2" --drain
	dmg system start --ranks "$rank" --wait
	refused "$advice" pool extend narrow --ranks "$rank"
	refused "$advice" pool reintegrate wide --ranks "$rank"
	refused "$advice" system reintegrate --ranks "$rank"
	refused "$advice" pool create --scm-size 32M --ranks "$rank" other
	[ "$(ranks_of wide)" = "$first" ]
	dmg system maintenance exit "$NET.2"
	[ "$(ranks_of wide)" = 0,1 ]

	dmg system maintenance enter "$NET.2" --force
	dmg system start --ranks "$rank" --wait
	refused "$advice" pool extend narrow --ranks "$rank"
	refused "$advice" pool create --scm-size 32M --ranks "$rank" other
	dmg pool create --scm-size 32M other
	[ "$(ranks_of other)" = "$first" ]
}

@test "a drain waits for an extension to its host, and then drains that pool" {
	new_hosts_system 2 1
	first=$(member 1 rank) && rank=$(member 2 rank)
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$first" tank
	mkdir "$H/slow"
	echo 5000 >"$H/slow/delay_ms"
	touch "$H/slow/pools_only"
	"$TOP/tests/lib/slow_engines" "$H/slow" "$H/1/run" 3>&- &
	PROXY=$!
	wait_until 20 test -e "$H/slow/ready"
	dmg pool extend tank --ranks "$rank" 3>&- &
	extension=$!
	wait_until 20 grep ' 229 ' "$H/slow/calls"
	echo 0 >"$H/slow/delay_ms"

	dmg system maintenance enter "$NET.2" --drain
	wait "$extension"
	grep ' 231 ' "$H/slow/calls"
	[ "$(ranks_of tank)" = "$first" ]
}

@test "replica commands count a reserved host as down" {
	new_hosts_system 3
	leader=$(leader_host) && reserved=$((leader % 3 + 1)) && other=$((reserved % 3 + 1))
	dmg system maintenance enter "$NET.$reserved"
	refused 'is in maintenance' system replica transfer "$NET.$reserved"
	refused "would lose the quorum*$NET.$reserved:$PORT (in maintenance)" system replica remove "$NET.$other"
	grep -x "    dmg system maintenance exit $NET.$reserved:$PORT" <<<"$output"
	refused 'would lose the quorum' system replica remove "$NET.$leader"
	dmg system replica remove "$NET.$reserved"
}

@test "a stop that waits for a hung host does not mark ranks that have joined again" {
	new_hosts_system 3 1
	ranks=$(member 1 rank),$(member 2 rank)
	kill -STOP "${HOSTS[3]}"
	dmg system stop 3>&- &
	stop=$!
	for host in 1 2; do on $host wait_until 30 has_no_engine; done
	dmg system start --ranks "$ranks"
	wait_until 30 engines_ready 5
	kill -CONT "${HOSTS[3]}"
	wait $stop || true # it fails if it gave up on the host
	[ "$(member 1 state) $(member 2 state)" = 'joined joined' ]
}

@test "a pool whose service names a rank that is no member can be managed" {
	new_host 2
	script_engine
	start_formatted 2
	for i in 0 1; do echo '{"svc_reps": [0, 1, 7], "tgt_ranks": [0, 1]}' >"$H/scm$i/answer.PoolCreate"; done
	create "$U1" tank
	mgmt PoolQuery '{"id": "tank"}'
	mgmt PoolSetProp '{"id": "tank", "properties": [{"number": 4, "numval": 3}]}'
	grep -h '^PoolSetProp .*svc_ranks=\[0,1\]' "$H"/scm?/fake_engine.calls
	mgmt PoolDestroy '{"id": "tank"}'
}

@test "a stop warns of the recent writes of its ranks" {
	unshare --ipc true || skip "needs a namespace for shared memory"
	new_host 3
	use_uncorrected_engine
	mkdir "$H/bin"
	printf '#!/bin/sh\nexec unshare --ipc %s "$@"\n' "$BIN/daos_server" | install /dev/stdin "$H/bin/daos_server"
	BIN=$H/bin start_formatted 3
	[ -z "$(dmg system stop 2>&1 >/dev/null)" ] # without metrics

	gauge=io/dtx/committable/tgt_0
	echo "metric 0 $gauge; listen; notify; pools" >"$H/scm0/fake_engine.script"
	echo "metric 5 $gauge; listen; notify; pools" >"$H/scm1/fake_engine.script"
	echo "metric 0 $gauge; metric 2 pool/$U1/EC_update/partial/tgt_0; listen; notify; pools" >"$H/scm2/fake_engine.script"
	for i in 0 1 2; do ranks_by_engine[i]=$(sed -n 's/^rank: //p' "$H/scm$i/superblock"); done
	dmg system start --wait
	wait_until 30 engines_ready 6
	[ -z "$(dmg system stop --ranks "${ranks_by_engine[0]}" 2>&1 >/dev/null)" ]
	dmg_json system stop >"$H/out" 2>&1
	cat "$H/out"
	jq -r '.response.warnings[]' "$H/out" | grep "^rank ${ranks_by_engine[1]} had uncommitted writes.*; rank ${ranks_by_engine[2]} had partial .*docs/uncorrected-engines.md"
	[ "$(jq -c '[.status, .error]' "$H/out")" = '[0,null]' ]
}

@test "a pool's saved self_heal survives a recovery, and an export says how to restore it" {
	new_system
	stop_server
	db=$H/scm0/control_raft
	ms export -p "$H/plain" >"$H/out" 2>&1
	[[ $(<"$H/out") != *self_heal* ]]
	"$LIB/set_attribute" "$db" "127.0.0.1:$PORT" "mgmt.pool_policy.$U1" 0803
	"$LIB/set_attribute" "$db" "127.0.0.1:$PORT" mgmt.pool_exclusion 01
	ms recover -f
	ms export -p "$H/export" >"$H/out" 2>&1
	grep -F "dmg pool set-prop $U1 'self_heal:exclude;rebuild'" "$H/out"
	[[ $(cat "$H"/export/snapshots/*/state.bin) != *mgmt.pool_* ]]
}

@test "a drained host takes no data on the ranks that a format gives it" {
	new_hosts_system 2 1
	dmg system maintenance enter "$NET.2" --drain
	dmg storage format --force --new-rank -l "$NET.2" --wait
	refused drained pool create --scm-size 32M --ranks 2 tank
}

@test "a drained host that has lost its storage is replaced before the exit" {
	new_hosts_system 2 1
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool extend tank --ranks 1
	dmg system maintenance enter "$NET.2" --drain
	on 2 stop_server
	find "$H/2/scm0" -mindepth 1 -delete
	on 2 start_server
	on 2 wait_until 20 await_format
	refused "format --replace -l $NET.2:$PORT --wait*dmg system maintenance exit" system health --refresh
	refused 'only on a ramdisk:*format --replace' system maintenance exit "$NET.2"
	dmg storage format --replace -l "$NET.2" --wait
	dmg system maintenance exit "$NET.2"
	[ "$(ranks_of tank)" = 0,1 ]
}

@test "a host that moves during its maintenance has one reservation" {
	new_hosts_system 2 1
	dmg system maintenance enter "$NET.2"
	on 2 stop_server
	on 2 config_set "s/^control_addr:.*/control_addr: $NET.9/"
	write_control "'$NET.1','$NET.9'"
	on 2 start_server
	dmg system set-address "$NET.2" "$NET.9"
	dmg system maintenance enter "$NET.9" --duration 8h
	[ "$(dmg_json system maintenance list | jq -r '.response.reservations[].host')" = "$NET.9:$PORT" ]
	dmg system maintenance exit "$NET.9"
	[ "$(dmg_json system maintenance list | jq '.response.reservations | length')" = 0 ]
}

@test "after a restore a late host is awaited, and a hold that is back keeps the self_heal that was set since" {
	new_hosts_system 3 1
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool extend tank --ranks "$(member 2 rank)"
	dmg system maintenance enter "$NET.2" --allow-unavailable
	dmg system backup "$H/backup"
	[[ $(dmg pool extend tank --ranks "$(member 3 rank)" 2>&1) == *'data may not move'* ]]
	dmg system maintenance exit "$NET.2"
	dmg pool set-prop tank self_heal:none
	late=$(member 3 rank)
	each_host stop_server
	on 1 ms restore --force -p "$H/backup"
	for host in 1 2; do on $host start_server; done
	wait_until 30 refused "POWER_ON_WAIT (ranks $late," system health
	on 3 start_server
	await_ranks 3
	wait_until 30 dmg system maintenance enter "$NET.2" --allow-unavailable
	dmg system maintenance exit "$NET.2"
	[ "$(dmg_json pool get-prop tank self_heal | jq -r '.response[0].value')" = none ]
}
