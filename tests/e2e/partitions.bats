#!/usr/bin/env bats
# Hosts that are cut off, or were, get no healthy rank excluded. Each host has a network of its own.
load lib
load ../fault/network

setup() {
	if ! unshare --net true 2>/dev/null || [ -n "$(ip route)" ]; then
		skip "needs root and tests/e2e/isolated"
	fi
}
teardown() {
	[ "${#NAMESPACES[@]}" -gt 0 ] || return 0
	connect_all
	delete_rules 2
	delete_rules 3
	end_hosts
	for host in "${!NAMESPACES[@]}"; do
		ip link delete "host$host"
	done
	close_networks
}
delete_rules() { while ip rule delete pref "$1" 2>/dev/null; do :; done; }

routed_hosts() {
	open_networks "$1"
	new_hosts "$1" "$2"
	if [ -n "${3:-}" ]; then
		on "$3" write_host 2 "$REPLICAS"
		on "$3" config_line "fault_path: /host$3"
		on "$3" config_line "control_addr: $NET.$3"
	fi
	each_host config_set 's/fabric_iface: lo/fabric_iface: eth0/'
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: [SWIM_PROTOCOL_PERIOD_LEN=300, SWIM_PING_TIMEOUT=300, SWIM_SUSPECT_TIMEOUT='"${SUSPECT_MS:-3000}"']/'
	[ -n "${AUTO_RESTART:-}" ] || each_host config_line 'disable_engine_auto_restart: true'
	each_host start_server
	each_host wait_until 20 await_format
}
# routed_system HOSTS REPLICAS [HOST WITH TWO ENGINES]
routed_system() {
	routed_hosts "$@"
	dmg storage format
	RANKS=$(($1 + ($# > 2)))
	await_ranks "$RANKS"
	wait_until 20 replicas_added $(($2 - 1))
	each_host wait_until 20 knows_group
}
knows_group() { [[ $(grep 'group version is' "$H/log/engine0.log" | tail -n 1) == *", $RANKS ranks"* ]]; }
# From now on, cuts affect only the fabric.
spare_control_network() {
	ip rule add pref 2 ipproto tcp dport "$PORT" lookup main
	ip rule add pref 2 ipproto tcp sport "$PORT" lookup main
}
ranks_of() { dmg_json system query | jq -r "[.response.members[] | select(.addr == \"$NET.$1:$PORT\").rank] | join(\",\")"; }
excluded() { dmg_json system query | jq -r '[.response.members[] | select(.state == "excluded").rank] | join(",")'; }
excluded_are() { [ "$(excluded)" = "$1" ]; }
holds_dead() { grep -q "rank $2 is dead" "$H/$1/log/engine0.log"; }
# judged RANK: a leader has dismissed the reports about it, or excluded it.
judged() { grep -q "rank $1 was reported dead" "$H"/*/log/server.log || rank_is "$1" excluded; }
pool_lacks() { [ "$(dmg_json pool query "$1" | jq -r '.response.disabled_ranks // [] | join(",")')" = "$2" ]; }

# outage HOST: long enough for both sides to declare each other dead.
outage() {
	local lost a b
	lost=$(ranks_of "$1") a=$(ranks_of $(($1 % 3 + 1))) b=$(ranks_of $((($1 + 1) % 3 + 1)))
	cut_off "$1"
	wait_until 60 holds_dead "$1" "$a"
	wait_until 60 holds_dead "$1" "$b"
	on $(($1 % 3 + 1)) wait_until 60 excluded_are "$lost"
	connect_all
	wait_until 90 judged "$a"
	wait_until 90 judged "$b"
	excluded_are "$lost"
}

@test "a follower that was cut off is the only one excluded" {
	routed_system 3 3
	dmg pool create --scm-size 32M tank
	follower=$(($(leader_host) % 3 + 1))
	outage "$follower"
	wait_until 30 pool_lacks tank "$(ranks_of "$follower")"
}

stop_is_refused() { [[ $(dmg system ok-to-stop "$NET.$1" 2>&1) == *'do not reach each other'* ]]; }

@test "the leader is not ok to stop while its followers are cut from each other" {
	routed_system 3 3
	leader=$(leader_host)
	a=$((leader % 3 + 1)) b=$(((leader + 1) % 3 + 1))
	wait_until 20 dmg system ok-to-stop "$NET.$leader"
	cut_from "$a" "$b"
	cut_from "$b" "$a"
	wait_until 20 stop_is_refused "$leader"
	dmg system ok-to-stop "$NET.$a"
	connect_all
	wait_until 30 dmg system ok-to-stop "$NET.$leader"
}

@test "a host with two engines that is cut from the fabric is outvoted" {
	routed_system 3 1 3
	spare_control_network
	outage 3
}

@test "a leader that is cut from the fabric excludes its own rank only" {
	routed_system 3 3
	leader=$(leader_host)
	lost=$(ranks_of "$leader")
	spare_control_network
	cut_off "$leader"
	wait_until 60 rank_is "$lost" excluded
	wait_until 60 has_leader "$leader"
	dmg system self-heal eval
	excluded_are "$lost"
}

@test "the only replica excludes nobody while it is cut off, and neither does its pool service" {
	routed_system 3 1
	dmg pool create --scm-size 32M --ranks 0 --nsvc 1 tank
	dmg pool extend tank --ranks 1,2
	cut_off 1
	wait_until 60 holds_dead 1 1
	wait_until 60 holds_dead 1 2
	dmg system self-heal eval
	excluded_are ''
	pool_lacks tank ''
}

@test "a host that can send but not receive is the only one excluded" {
	routed_system 3 1
	lost=$(ranks_of 3)
	spare_control_network
	cut_from 1 3
	cut_from 2 3
	wait_until 60 judged 0
	wait_until 60 judged "$(ranks_of 2)"
	wait_until 60 excluded_are "$lost"
}

@test "of two ranks that accuse each other, neither is excluded until one stops" {
	routed_system 2 1
	spare_control_network
	cut_from 1 2
	cut_from 2 1
	wait_until 60 judged 0
	wait_until 60 judged 1
	excluded_are ''
	kill -KILL "$(on 2 engine_pids)"
	wait_until 60 excluded_are 1
}

maps_taken() { grep -c 'group version is' "$H/$1/log/engine0.log" || true; }
has_new_map() { [ "$(maps_taken "$1")" -gt "$2" ]; }
has_no_engine() { [ -z "$(on "$1" engine_pids)" ]; }

@test "a returning rank gets the group map that the fabric has lost" {
	SUSPECT_MS=60000 routed_system 3 1
	rank=$(ranks_of 3)
	dmg system stop --force --ranks "$rank"
	spare_control_network
	cut_off 3
	before=$(maps_taken 3)
	dmg system start --wait --ranks "$rank"
	wait_until 60 has_new_map 3 "$before"
	excluded_are ''
}

@test "an excluded engine that runs on is ended when its host answers, or by a start" {
	routed_system 3 1
	rank=$(ranks_of 3)
	cut_off 3
	wait_until 60 grep -q "host of excluded rank $rank does not answer" "$H/1/log/server.log"
	spare_control_network
	wait_until 60 has_no_engine 3
	connect_all
	dmg system start --wait

	kill -STOP "$(on 3 engine_pids)"
	wait_until 60 excluded_are "$rank"
	dmg system start
	rank_is "$rank" joined
}

@test "an excluded engine is restarted when its fabric returns, also twice in a row" {
	AUTO_RESTART=1 routed_system 3 1
	spare_control_network
	rank=$(ranks_of 3)
	for outage in 1 2; do
		engine=$(on 3 engine_pids)
		cut_off 3
		wait_until 60 has_logged $outage "the fabric does not connect the leader and excluded rank $rank"
		wait_until 60 holds_all_dead 3 $outage
		[ "$(on 3 engine_pids)" = "$engine" ]
		# The survivors probe the connections that they have opened, too.
		[ "$(nsenter --target "${NAMESPACES[2]}" --net ss -Htno state established "dst $NET.3 and not dport $PORT" | grep -cv timer:)" = 0 ]
		# The map waits in an old connection. If TCP delivered it before the leader acts, the restart would be
		# the engine's own, and the next one would wait for engine_auto_restart_min_delay.
		delay_open_connections 3
		connect_all
		wait_until 60 has_logged $outage "rank $rank is excluded but still runs"
		delete_rules 3
		wait_until 60 rank_is "$rank" joined
		on 3 wait_until 30 has_joined $((outage + 1))
		on 3 wait_until 60 knows_group
	done
}
# delay_open_connections HOST: its present fabric connections lose their packets, by rules of preference 3.
delay_open_connections() {
	local pid from to
	for pid in "${NAMESPACES[@]}"; do
		nsenter --target "$pid" --net ss -Htn4 "( src $NET.$1 or dst $NET.$1 ) and not sport $PORT and not dport $PORT"
	done | while read -r _ _ _ from to; do
		ip rule add pref 3 from "${from%:*}" to "${to%:*}" ipproto tcp sport "${from#*:}" dport "${to#*:}" blackhole
	done
}
has_logged() { [ "$(grep -c "$2" "$H/1/log/server.log")" -ge "$1" ]; }
holds_all_dead() { [ "$(cat "$H/$1"/log/engine0.log* | grep -c 'rank [0-9]* is dead')" -ge $((2 * $2)) ]; }
has_joined() { [ "$(grep -c 'instance 0 is ready' "$H/log/server.log")" -ge "$1" ]; }

@test "a start ends the state Unresponsive of a rank that has run all along" {
	routed_system 3 1
	rank=$(ranks_of 3)
	ip rule add pref 2 to "$NET.3" ipproto tcp dport "$PORT" prohibit
	run dmg system start --ranks "$rank"
	rank_is "$rank" unresponsive
	ip rule delete pref 2
	engine=$(on 3 engine_pids)
	wait_until 30 dmg system start --ranks "$rank"
	rank_is "$rank" joined
	[ "$(on 3 engine_pids)" = "$engine" ]
}

is_split() { [[ $(dmg system health 2>&1) == *'[ERROR] FABRIC_SPLIT'* ]]; }
is_not_split() { ! is_split; }
has_event() { [[ $(dmg system events --severity error) == *"$1"* ]]; }

@test "a fabric in equal halves is an error and an event" {
	routed_system 4 3
	spare_control_network
	for a in 1 2; do
		for b in 3 4; do
			cut_from $a $b
			cut_from $b $a
		done
	done
	wait_until 60 is_split
	wait_until 20 has_event fabric_split
	excluded_are ''
	dmg system stop --force --ranks "$(ranks_of 3),$(ranks_of 4)"
	wait_until 60 is_not_split
}

@test "a fabric address that was never reachable is an error" {
	routed_hosts 3 1
	spare_control_network
	cut_off 1
	dmg storage format
	await_ranks 3
	wait_until 60 is_split
	excluded_are ''
}

@test "a new leader excludes a rank whose death was reported to the previous one" {
	routed_system 4 3
	dmg system set-prop self_heal:none
	lost=$(ranks_of 4)
	kill_host 4
	for host in 1 2 3; do
		wait_until 60 holds_dead "$host" "$lost"
	done
	dmg system set-prop self_heal:exclude
	on "$(leader_host)" stop_server
	wait_until 30 rank_is "$lost" excluded
}

@test "a follower that missed a write waits for the next leader, or warns" {
	routed_system 3 3
	dmg system set-attr colour:before
	leader=$(leader_host)
	follower=$((leader % 3 + 1))
	[[ $(on "$follower" dmg system get-attr colour) == *before* ]]
	cut_from "$leader" "$follower"
	on "$leader" dmg system set-attr colour:after
	kill_host "$leader"
	run on "$follower" dmg system get-attr colour
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *colour*after* || $output == *'may be stale'* ]]
}

answers_stale() { [[ $(dmg system get-attr 2>&1) == *'may be stale'* ]]; }

@test "an answer that no leader confirmed has its warning, also if the follower hears a leader" {
	routed_system 3 3
	leader=$(leader_host)
	follower=$((leader % 3 + 1))
	# The follower can ask nobody, but the leader's own connection still brings heartbeats.
	ip rule add pref 3 from "$NET.$follower" ipproto tcp dport "$PORT" blackhole
	on "$follower" answers_stale
	delete_rules 3
	answers_fresh() { output=$(dmg system get-attr 2>&1) && [[ $output != *'may be stale'* ]]; }
	on "$follower" wait_until 60 answers_fresh
}

@test "a stale list of pools has its warning, also if the leader is back before the pools answer" {
	routed_system 3 3
	leader=$(leader_host)
	follower=$((leader % 3 + 1)) rank=$(ranks_of "$leader")
	dmg pool create --scm-size 32M --ranks "$rank" first
	on "$follower" dmg pool query first
	cut_off "$follower"
	on "$leader" dmg pool create --scm-size 32M --ranks "$rank" second
	on "$follower" wait_until 20 answers_stale
	on "$follower" dmg pool list >"$H/list" 2>&1 3>&- &
	list=$!
	# A follower answers reads in order.
	on "$follower" wait_until 20 answers_stale
	on "$follower" wait_until 20 answers_stale
	connect_all
	wait "$list" || true # the follower's engine may have been excluded
	cat "$H/list"
	grep -Eq '^second |may be stale' "$H/list"
}

route_of_host() { nsenter --target "${NAMESPACES[$1]}" --net ip route "${@:2}"; }

@test "a host that boots without a route to the replica, and then behind a firewall, joins by itself" {
	routed_system 2 1
	dmg system stop
	on 2 stop_server
	route_of_host 2 add unreachable "$NET.1"
	on 2 start_server
	on 2 wait_until 30 server_said 'trying on: the server could not be reached'
	route_of_host 2 replace prohibit "$NET.1"
	on 2 wait_until 30 server_said 'ermission denied'
	route_of_host 2 delete "$NET.1"
	wait_until 60 rank_is 1 joined
}
