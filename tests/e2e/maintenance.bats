#!/usr/bin/env bats
# Reservations with the embedded engine: maintenance, rolling restarts, power-on and removal.
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

@test "a host in maintenance reboots without an exclusion, while a failed host is excluded" {
	new_pool_system 5 2 # its service survives both absent hosts
	host=$(leader_host) && rank=$(member "$host" rank) && failed=$(member 5 rank)
	fails STOP_POOL_REDUNDANCY maintenance enter "$NET.$host"
	unreserved
	dmg pool create --scm-size 32M --ranks "$(member 4 rank),$(member $((host % 3 + 1)) rank),$(member $(((host + 1) % 3 + 1)) rank),$failed" -P svc_rf:1 other
	dmg system maintenance enter "$NET.$host" --force --reason $'new\e[31m kernel'
	has_leader "$host"
	host_is "$host" stopped
	[[ $(dmg system maintenance list) == *'new\x1b[31m kernel'* ]]
	[[ $(dmg system get-prop self_heal) == *pool_exclude* ]]
	kill_host "$host"
	wait_until 60 reported_dead "$rank"
	reports HOST_MAINTENANCE "$NET.$host:$PORT"
	fails 'does not answer and stays in maintenance' maintenance exit "$NET.$host"
	[[ $output == *'health --verbose'* ]]

	dmg system replica transfer "$NET.$((6 - host - $(leader_host)))"
	kill_host 5
	wait_until 60 host_is 5 excluded
	wait_until 60 pool_lacks other "$failed"
	pool_lacks tank '' # a held pool cannot exclude one rank and keep another
	only_missed() { dmg_json system events --id swim_rank_dead | jq -e --arg rank "$1" '[.response.events[].ranks] | unique == [$rank]'; }
	wait_until 30 only_missed "$failed"
	host_is "$host" stopped

	on "$host" start_server
	on 5 start_server
	wait_until 30 all_joined 5
	[ "$(reservations)" = maintenance ]
	dmg system reintegrate --ranks "$failed"
	dmg system maintenance exit "$NET.$host"
	unreserved
	values_are_intact
	wait_until 30 dmg system health
	[[ $(dmg system maintenance exit "$NET.$host") == *'is not in maintenance'* ]]
}

# Upstream's engine asks 10 s after a death, and the embedded one at once. So the question is put off here.
fail_two_hosts() {
	dmg system set-prop self_heal:exclude
	kill_host 4
	kill_host 5
	wait_until 60 host_is 4 excluded
	wait_until 60 host_is 5 excluded
	wait_until 60 has_policy one rebuild
	dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'
	wait_until 60 dmg system self-heal eval
}

@test "a pool waits for two failed hosts that exceed its rd_fac, until they return or are given up" {
	SERVER_LINE='power_on_wait: 15' new_pool_system 5 2
	dmg pool create --scm-size 32M -P rd_fac:1,svc_rf:2 one
	dmg pool create --scm-size 32M -P rd_fac:2,svc_rf:2 two
	dmg pool create --scm-size 32M -P rd_fac:0,svc_rf:2 none
	dmg pool create --scm-size 32M -P rd_fac:1,svc_rf:2,self_heal:rebuild manual
	ranks=$(printf '%s\n' "$(member 4 rank)" "$(member 5 rank)" | sort -n | paste -sd,)
	fail_two_hosts
	wait_until 90 pool_lacks two "$ranks"
	wait_until 60 pool_lacks none "$ranks"
	wait_until 30 reports RANK_AWAITED "$NET.[4-5]:$PORT"
	[[ $(problem RANK_AWAITED fix) == *'dmg system exclude --ranks '* ]]
	dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"
	wait_until 30 has_policy one rebuild
	run dmg pool set-prop manual 'self_heal:exclude;rebuild'
	[[ $status = 1 && $output == *'while ranks are absent'* ]]
	pool_lacks one ''

	# With one host back, the pool tolerates the other, once that has had its time to follow.
	on 4 start_server
	wait_until 60 reports POWER_ON_WAIT "$NET.5:$PORT"
	pool_lacks one ''
	wait_until 90 pool_lacks one "$(member 5 rank)"
	wait_until 30 has_policy one 'exclude;rebuild'
	on 5 start_server
	wait_until 30 all_joined 5
	dmg pool reintegrate one --ranks "$(member 5 rank)"

	fail_two_hosts
	wait_until 90 reports RANK_AWAITED "$NET.[4-5]:$PORT"
	pool_lacks one ''
	dmg system exclude --ranks "$ranks"
	wait_until 90 pool_lacks one "$ranks"
}

@test "reboot-hosts reboots each fault domain once, stops at a problem, and continues" {
	new_hosts_system 3
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	wait_until 30 dmg system health
	reboot_hosts() { "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" "$@"; }
	request=(sh -c "echo {} >>'$H/requests'")
	requested() { [ "$(wc -l <"$H/requests")" = "$1" ]; }
	reboot_requested() {
		wait_until 60 requested "$1"
		host=$(sed -n '$s/.*\.//p' "$H/requests")
		[ "$(reservations host)" = "$NET.$host:$PORT" ]
		on "$host" stop_server
		on "$host" start_server
	}

	run reboot_hosts --dry-run "${request[@]}"
	[[ $status = 1 && $output == *STOP_POOL_REDUNDANCY*'3 of 3 steps would be refused'* ]]
	run reboot_hosts --dry-run --allow-unavailable "${request[@]}"
	unreserved
	[[ $status = 0 && $output == *'[3/3] Would reboot '* && ! -e $H/state ]]
	run reboot_hosts "${request[@]}"
	[[ $status = 1 && $output == *STOP_POOL_REDUNDANCY* && ! -e $H/requests ]]
	# Only upstream's engine has pools that get this far on a ramdisk, so the condition is added here.
	install -D /dev/stdin "$H/ramdisk/dmg" <<-END
		#!/bin/bash
		[[ \$* = *' enter '*' -j' ]] || exec '$BIN/dmg' "\$@"
		'$BIN/dmg' "\$@" | jq '.response.conditions = [{id: "STOP_CONTAINER_REDUNDANCY"}]'
	END
	PATH=$H/ramdisk:$PATH run reboot_hosts --dry-run --allow-unavailable "${request[@]}"
	[[ $status = 1 && $output == *'could erase pools'* ]]
	PATH=$H/ramdisk:$PATH run reboot_hosts --allow-unavailable "${request[@]}"
	[[ $status = 1 && $output == *'could erase pools'* && ! -e $H/requests ]]
	run reboot_hosts --allow-unavailable false {}
	[[ $status = 1 && $output == *'the command has failed'* ]]
	run reboot_hosts --allow-unavailable --timeout 1 "${request[@]}"
	[[ $status = 1 && $output == *'have not joined'* ]]
	reboot_requested 1

	reboot_hosts --allow-unavailable --timeout 60 "${request[@]}" 3>&- &
	script=$!
	reboot_requested 2
	reboot_requested 3
	wait $script
	[ "$(sort "$H/requests" | xargs)" = "$NET.1 $NET.2 $NET.3" ]
	[ ! -e "$H/state" ]
	unreserved
}

@test "exit waits for a host that is booting, also if it has the only replica" {
	new_hosts_system 2 1
	for host in 2 1; do
		dmg system maintenance enter "$NET.$host" --force
		on $host stop_server
		dmg system maintenance exit "$NET.$host" >"$H/exit$host" 3>&- &
		exiting=$!
		wait_until 30 grep 'Waiting for daos_server' "$H/exit$host"
		on $host start_server
		wait $exiting
		unreserved
	done
}

@test "of two administrators only one gets the last spare replica" {
	new_hosts_system 3
	SUDO_USER=first dmg system maintenance enter "$NET.1" >"$H/1.out" 2>&1 &
	first=$!
	SUDO_USER=second dmg system maintenance enter "$NET.2" >"$H/2.out" 2>&1 && won=2 || won=1
	wait $first || true
	cat "$H"/?.out
	[ "$(reservations host)" = "$NET.$won:$PORT" ]
	grep STOP_MS_QUORUM "$H/$((3 - won)).out"
	fails STOP_MS_QUORUM ok-to-stop "$NET.3"
	SUDO_USER=third fails 'is already in maintenance by' maintenance enter "$NET.$won"
	fails 'is in maintenance' rolling-restart
	fails 'neither a replica nor the host of a rank' maintenance enter "$NET.9"
	fails 'expected a duration' maintenance enter "$NET.3" --duration soon
	fails 'is not a voting replica' replica transfer "$NET.9"
}

@test "at its end a reservation starts the ranks that it can, and gives up the others where pools tolerate it" {
	new_pool_system 5
	dmg pool create --scm-size 32M -P svc_rf:2 empty
	rank=$(member 5 rank)
	dmg system maintenance enter "$NET.[4-5]" --force
	kill_host 5
	wait_until 60 reported_dead "$rank"
	dmg system maintenance enter "$NET.[4-5]" --force --duration 1s
	wait_until 60 host_is 5 excluded
	wait_until 60 pool_lacks empty "$rank"
	host_is 4 joined
	wait_until 30 reservations_are state overdue
	[ "$(problem RANK_AWAITED severity)" = ERROR ]
	[[ $(problem RANK_AWAITED fix) == *"dmg system exclude --ranks $rank" ]]
	pool_lacks tank ''
	dmg system exclude --ranks "$rank"
	wait_until 60 pool_lacks tank "$rank"
	wait_until 30 unreserved
	[[ $(dmg system events --count all) == *reservation_expired* ]]
}

@test "a rolling restart stops at an engine that fails, and continues where it was" {
	new_hosts 3
	printf '#!/bin/sh\n[ ! -e %s ] || exit 3\nexec %s "$@"\n' "$H/broken" "$BIN/daos_engine" >"$H/engine"
	chmod +x "$H/engine"
	on 1 start_server
	dmg storage format -l "$NET.1"
	on 2 config_line "engine_path: $H/engine"
	for host in 2 3; do on $host start_server; done
	dmg storage format -l "$NET.2"
	wait_until 30 all_joined 2
	dmg storage format -l "$NET.3"
	await_ranks 3
	dmg pool create --scm-size 32M -P svc_rf:1 tank

	before=$(incarnations)
	[ "$(dmg system rolling-restart --dry-run | grep -c 'Would restart')" = 3 ]
	[ "$(incarnations)" = "$before" ]
	touch "$H/broken"
	fails 'rank 1 at' rolling-restart
	[ "$(reservations)" = 'restart rolling_restart' ]
	[ -n "$(problem ROLLING_RESTART summary)" ]
	fails 'has not finished' rolling-restart --ranks 2
	first=$(member 1 incarnation)
	[ "$(incarnations | jq --argjson b "$before" '.[0] != $b[0] and .[2] == $b[2]')" = true ]

	rm "$H/broken"
	dmg system rolling-restart
	[ "$(member 1 incarnation)" = "$first" ]
	[ "$(incarnations | jq --argjson b "$before" '.[1] != $b[1] and .[2] != $b[2]')" = true ]
	unreserved
	pool_lacks tank ''
	fails 'no rolling restart is unfinished' rolling-restart --abort
	wait_until 30 dmg system health
}

@test "after a stop of the whole system a late host is awaited, also beyond the limit if it has the only copy" {
	new_pool_system 4
	rank=$(member 4 rank)
	dmg system stop
	each_host stop_server
	for host in 1 2 3; do on $host start_server; done
	wait_until 30 reports POWER_ON_WAIT "$NET.4:$PORT"
	on 4 start_server
	wait_until 30 unreserved
	pool_lacks tank ''
	values_are_intact

	dmg system stop
	each_host stop_server
	for host in 1 2 3; do
		on $host config_line 'power_on_wait: 1'
		on $host start_server
	done
	wait_until 90 host_is 4 excluded
	wait_until 30 reports RANK_AWAITED "$NET.4:$PORT"
	on 4 start_server
	wait_until 60 unreserved
	pool_lacks tank ''
	values_are_intact
}

ranks_for_clients() {
	sed 's/^hostlist:/access_points:/' "$H/conf/kv.yml" | "$BIN/daos_agent" -o - -j dump-attachinfo | jq '.response.rank_uris | length'
}

@test "clients are offered the rank of the only replica also during its hold" {
	new_hosts_system 2 1
	dmg system maintenance enter "$NET.1" --force
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	[ "$(ranks_for_clients)" = 2 ]
}

@test "a drained host comes back, and a removed one does not" {
	new_hosts_system 4 3
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 32M --ranks "$(member 1 rank)" -P svc_rf:0 tank
	kv cont create tank box
	for key in {1..12}; do normal_build kv put -v "value$key" tank box "key$key"; done
	dmg pool extend tank --ranks "$(member 3 rank),$(member 4 rank)"
	fails 'cannot move the values' remove "$NET.1"
	fails 'no replica would remain' remove "$NET.[1-3]"
	unreserved

	dmg system stop
	dmg system maintenance enter "$NET.3" --force
	fails 'which is stopped' maintenance exit "$NET.3"
	[[ $output == *'The system was stopped'*'dmg system start'* ]]
	dmg system start --wait
	wait_until 30 unreserved

	dmg system maintenance enter "$NET.4" --force
	[ "$(ranks_for_clients)" = 3 ]
	dmg pool exclude tank --ranks "$(member 4 rank)"
	fails 'pool tank has excluded ranks' maintenance exit "$NET.4"
	dmg pool reintegrate tank --ranks "$(member 4 rank)"

	dmg system maintenance enter "$NET.4" --drain
	[ "$(reservations state)" = drained ]
	pool_lacks tank "$(member 4 rank)"
	values_are_intact
	[ "$(ranks_for_clients)" = 3 ]
	dmg system maintenance exit "$NET.4"
	pool_lacks tank ''
	[ "$(ranks_for_clients)" = 4 ]

	[[ $(dmg system remove "$NET.[3-4]") == *'2 replicas remain'* ]]
	[ "$(dmg_json system query | jq '.response.members | length')" = 2 ]
	[ "$(dmg_json system replica list | jq '[.response.replicas[] | select(.role != "absent")] | length')" = 2 ]
	unreserved
	values_are_intact
	wait_until 30 dmg system health --ignore REPLICAS_ONLY_TWO
	[[ $(dmg system health) == *REPLICAS_ONLY_TWO* ]]

	on 4 stop_server
	on 4 start_server
	on 4 wait_until 30 grep -q 'was removed from the system' "$H/4/log/server.log"
	dmg storage format --force --wait -l "$NET.4"
	[ "$(member 4 rank)" = 4 ]
}
