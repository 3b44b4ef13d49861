#!/usr/bin/env bats
# dmg system status, from a blank system to one that does not answer; dmg system hosts.
bats_require_minimum_version 1.5.0
load lib

teardown() {
	kill -CONT "${HOSTS[@]}" 2>/dev/null || true
	end_hosts
}

# shows PATTERN...: each matches a line.
shows() {
	local text pattern
	text=$(dmg system status) || return 1
	echo "$text"
	for pattern; do grep -qE "$pattern" <<<"$text" || return 1; done
}

@test "a viewer sees the system, and the status follows it into an outage" {
	new_hosts 3
	each_host start_server
	wait_until 20 shows SYSTEM_UNFORMATTED '^Ranks: +unknown$'
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 3
	wait_until 20 replicas_added 2
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	wait_until 30 shows '^System: +daos_server$' '^Version: +[0-9].* for DAOS 2.8.0$' '^Health: +OK$' \
		'^Replicas: +3 of 3 up, leader ' '^Ranks: +3 joined$' '^Pools: +1 Ready$' \
		'^Capacity: +SCM .* used \([0-9]+%\); fullest target [0-9]+% \(tank\)$'
	daos_server cert issue "$H/certs" --role viewer --name eve --key ec:P-256
	sed 's/admin\./eve./' "$H/conf/control.yml" >"$H/conf/eve.yml"
	"$DMG" -o "$H/conf/eve.yml" -j system status | jq -e '.response | .ranks.states == {joined: 3} and .pools.total == 1
		and (.replicas | length) == 3 and .versions[0].hosts == 3 and .rebuilds == []'

	dmg system stop
	wait_until 30 shows '^Health: +ERROR, 1 cause$' SYSTEM_STOPPED '^Maintenance: +the system was stopped'
	dmg system start --wait
	wait_until 30 shows '^Health: +OK$'

	dmg system maintenance enter "$NET.3" --allow-unavailable
	wait_until 30 shows '^Health: +WARN, 1 problem$' HOST_MAINTENANCE '^Ranks: .*1 maintenance' '^Pools: +1 Held' \
		'^Maintenance: .* held; ranks [0-2]$' 'run dmg system health$'
	kill -STOP "${HOSTS[1]}" "${HOSTS[2]}"
	wait_until 30 shows MS_NO_QUORUM '1 of 3 up, no leader' '^Ranks: .*2 unresponsive'
	[[ $(dmg system status | tr -s '\n ' ' ') == *"$(dmg_json system health | jq -r '.response.problems[0].summary')"* ]]
	dmg_json system status | jq -e '.response.ranks | .states == {joined: 2, stopped: 1} and .joined_unreachable == 2'
	kill -STOP "${HOSTS[3]}"
	run -1 dmg system status
	[[ $output == *SYSTEM_UNREACHABLE* ]]
	dmg_json system status | jq -e '.status != 0 and .response.ranks == null and .response.leader == null'
}

# host_is N FILTER: the filter holds for the JSON of that host, when it is named.
host_is() { dmg_json system hosts "$NET.$1" | jq -e ".response.hosts | length == 1 and (.[0] | $2)"; }

@test "a viewer sees the system by host, with the pools of a host in maintenance" {
	new_hosts_system 3
	local rank
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.3:$PORT\") | .rank")
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	dmg pool create --scm-size 32M --ranks "$rank" -P svc_rf:0 own
	wait_until 30 host_is 3 ".pool_count == 2 and [.ranks[].rank] == [$rank] and
		([.details.pools[] | [.label, .ranks]] | sort) == [[\"own\", [$rank]], [\"tank\", [$rank]]]"
	host_is 1 '.pool_count == 1 and .maintenance == null and .scm.total_bytes > 0 and .scm.free_bytes > 0'

	daos_server cert issue "$H/certs" --role viewer --name eve --key ec:P-256
	sed 's/admin\./eve./' "$H/conf/control.yml" >"$H/conf/eve.yml"
	"$DMG" -o "$H/conf/eve.yml" -j system hosts | jq -e '.response.hosts | [.[].pool_count] == [1, 1, 2] and
		all(.details == null and .storage_error == "" and .project_version != "" and .ranks[0].condition == "joined")'
	run -0 dmg system hosts --hosts "$NET.3"
	[[ $output == *"Pools on "*own* ]]
	run -1 dmg system hosts "$NET.9"
	[[ $output == *"neither a replica nor the host of a rank"* ]]

	dmg system maintenance enter "$NET.3" --allow-unavailable --reason fan
	host_is 3 '.scm == null and .nvme == null and .storage_error == "no engine is running"'
	kill -STOP "${HOSTS[3]}"
	wait_until 30 host_is 3 '.maintenance.reason == "fan" and .ranks[0].condition == "maintenance" and .scm == null
		and ([.details.pools[].label] | sort) == ["own", "tank"]'
}
