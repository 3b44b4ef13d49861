#!/usr/bin/env bats
# Bursts of upcalls, as at the start of a large job.
load lib

setup() { [ "$(ulimit -Hn)" -ge 16384 ] || skip "needs a limit of 16384 open files"; }
teardown() {
	[ "${#HOSTS[@]}" = 0 ] || kill -CONT "${HOSTS[@]}"
	end_hosts
}

# burst_gives HOST OUTCOMES KIND...
burst_gives() {
	run python3 -B "$TOP/tests/lib/upcall_burst.py" "$H/$1/run/daos_server.sock" 10000 "${@:3}"
	echo "$output"
	[ "$output" = "$2" ]
}

@test "10,000 simultaneous upcalls are all answered, also while the leader hangs" {
	new_hosts_system 3
	dmg pool create --scm-size=32MB --ranks=0 tank
	leader=$(leader_host)
	follower=$((leader % 3 + 1))
	kinds=(pool:absent{,,,,,,} pool:tank properties credential)
	outcomes='credential=-1001x1000 pool:absent=-1005x7000 pool:tank=0x1000 properties=0x1000'
	burst_gives "$follower" "$outcomes" "${kinds[@]}"

	# With the third replica stopped too, no new leader is elected.
	kill -STOP "${HOSTS[leader]}" "${HOSTS[follower % 3 + 1]}"
	burst_gives "$follower" "$outcomes" "${kinds[@]}"
}
