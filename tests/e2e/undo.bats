#!/usr/bin/env bats
# maintenance exit first cancels the leader's work, and then treats each host on its own.
bats_require_minimum_version 1.5.0
# shellcheck source=scripted_pool.bash
. "$BATS_TEST_DIRNAME/scripted_pool.bash"

# The engines start only while the file `fail` is missing.
use_failing_engine() {
	printf '#!/bin/sh\n[ ! -e %s/fail ] && exec %s "$@"\n' "$H" "$BIN/daos_engine" | install /dev/stdin "$H/engine"
	config_set '/^engine_path:/d'
	config_line "engine_path: $H/engine"
}
in_maintenance() { [ "$(reservations host)" = "$NET.$1:$PORT" ]; }

@test "a host that is dead, or whose engine fails, keeps no other in maintenance" {
	new_hosts 3 1
	on 3 use_failing_engine
	each_host start_server --auto-format
	await_ranks 3

	dmg system maintenance enter "$NET.[2-3]"
	touch "$H/3/fail"
	fails 'whose ranks do not start stay in maintenance' maintenance exit "$NET.[2-3]"
	wait_until 30 in_maintenance 3
	host_is 2 joined

	dmg system maintenance enter "$NET.2"
	on 3 stop_server
	fails "$NET.3:$PORT does not answer*the hosts that answer return" maintenance exit "$NET.[2-3]"
	wait_until 30 in_maintenance 3
	host_is 2 joined
}

@test "an undo that fails has still ended the removal, which names the hosts that it has removed" {
	new_hosts 5 1
	scripted_site 2.8.1 0 0,1,2,3,4
	dmg system remove "$NET.[4-5]" --force >"$H/out" 2>&1 3>&- &
	job=$!
	wait_until 60 was_sent PoolDrain
	dmg system stop --force --ranks 3
	rm "$H/4/engine"
	fails 'stay in maintenance' maintenance exit "$NET.4"
	targets_are DOWN_OUT
	map_is 0,1,2 3,4
	wait $job && false
	cat "$H/out"
	[[ $(<"$H/out") == *"$NET.5:$PORT has no rank"*cancelled* ]]
	in_maintenance 4
	[ "$(dmg_json system query | jq -c '[.response.members[].rank]')" = '[0,1,2,3]' ]
}

is_reserved() { ! unreserved; }

# A pool that does not answer holds the removal, and a full pipe holds the undo, once that has read the reservation.
@test "an undo that comes too late does not call the host back in service" {
	local engine removal undo pipe both
	new_hosts_system 2 1
	dmg pool create --scm-size 32M --ranks "$(member 1 rank)" tank
	engine=$(pgrep -P "${HOSTS[1]}" -x daos_engine)
	kill -STOP "$engine"
	dmg system remove "$NET.2" 3>&- &
	removal=$!
	wait_until 60 is_reserved
	mkfifo "$H/pipe"
	exec {both}<>"$H/pipe"
	run ! dd if=/dev/zero of="$H/pipe" oflag=nonblock
	"$DMG" -o "$H/conf/control.yml" system maintenance exit "$NET.2" >"$H/pipe" 2>&1 3>&- &
	undo=$!
	wait_until 60 grep -q pipe_write "/proc/$undo/wchan"
	is_reserved
	kill -CONT "$engine"
	wait $removal
	exec {pipe}<"$H/pipe" {both}>&-
	output=$(tr -d '\0' <&"$pipe")
	echo "$output"
	wait $undo
	[[ $output == *'had finished'* && $output != *'back in service'* ]]
}

@test "a removed host is added again by following the messages" {
	new_hosts_system 2 1
	dmg system remove "$NET.2"
	run -1 dmg storage format -l "$NET.2" --wait
	[[ $output == *"if the host was removed"*"storage format --force -l $NET.2"* ]]
	dmg storage format --force -l "$NET.2" --wait
	all_joined 2
}
