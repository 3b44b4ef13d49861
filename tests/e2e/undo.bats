#!/usr/bin/env bats
# maintenance exit first cancels the leader's work, and then treats each host on its own.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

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

@test "an undo that fails has still ended the removal" {
	new_hosts 6 1
	each_host use_failing_engine
	each_host start_server --auto-format
	await_ranks 6
	dmg pool create --scm-size 32M -P svc_rf:1 --ranks "$(for i in 4 5 6; do member $i rank; done | paste -sd ,)" tank
	dmg system extend --hosts "$NET.[1-3]" --wait
	touch "$H"/{4,5,6}/fail

	"$DMG" -o "$H/conf/control.yml" system remove "$NET.[4-6]" >"$H/out" 2>&1 3>&- &
	job=$!
	wait_until 60 grep -qs 'exited with status' "$H"/[456]/log/server.out
	run dmg system maintenance exit "$NET.[4-6]"
	echo "$output"
	wait $job && false
	grep -E 'cancelled|has ended meanwhile' "$H/out"
	rm "$H"/{4,5,6}/fail
	[ "$(dmg_json system query | jq '.response.members | length')" -ge 5 ]
}

@test "a removed host is added again by following the messages" {
	new_hosts_system 2 1
	dmg system remove "$NET.2"
	run -1 dmg storage format -l "$NET.2" --wait
	[[ $output == *"if the host was removed"*"storage format --force -l $NET.2"* ]]
	dmg storage format --force -l "$NET.2" --wait
	all_joined 2
}
