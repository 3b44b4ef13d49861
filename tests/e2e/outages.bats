#!/usr/bin/env bats
# A part that is down does not stop the rest: a command works, or names the cause once.

bats_require_minimum_version 1.5.0
load lib

setup() { EXTRA_PIDS=; }
teardown() {
	local pid
	[ -z "${FIREWALL:-}" ] || nft delete table ip outages
	[ -z "${HUNG:-}" ] || kill -CONT "$HUNG"
	for pid in $EXTRA_PIDS; do kill "$pid" 2>/dev/null || true; done
	end_hosts
}

rank_of() { dmg_json system query | jq -r ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
bounded() { as_default timeout 60 "$DMG" -o "$H/conf/control.yml" "$@"; }
# in_background NAME ARGS...: dmg, with its output in $H/NAME.
in_background() {
	${WRAPPER:-} "$DMG" -o "$H/conf/control.yml" "${@:2}" >"$H/$1" 2>&1 3>&- &
	EXTRA_PIDS+=" $!"
}
says() { wait_until 15 grep -q "$2" "$H/$1" || { cat "$H/$1"; return 1; }; }

@test "a host with a stopped rank, and then with a hung server" {
	new_hosts_system 3 1
	dmg system set-prop self_heal:none
	rank=$(rank_of 3)
	dmg pool create -s 32M -r "$rank" alone
	dmg pool create -s 32M tank
	dmg system stop --ranks "$rank"
	dmg pool exclude tank --ranks "$rank" --force

	bounded pool create -z 1% share
	run -1 bounded system reintegrate --ranks "$rank"
	[[ $output == *tank*FAIL*"rank $rank does not run"* ]]
	run -1 bounded -j system cleanup client
	[ "$(grep -c '"pool_id"' <<<"$output")" = 3 ]
	run -1 bounded system cleanup client
	[[ $(for_people <<<"$output" | wc -l) = 1 && $output == *'until a majority of its service ranks run'* ]]
	run -1 bounded pool get-prop alone
	[[ $output == *"any available service ranks"*"rank $rank does not run"* ]]
	run -1 bounded system set-prop pool_scrub_mode:lazy
	[[ $output == *'applied to all pools except these'* ]]
	dmg pool get-prop tank scrub | grep lazy
	run -1 bounded pool list
	[ "$(for_people <<<"$output" | grep -c 'Query on pool "alone"')" = 1 ]

	HUNG=${HOSTS[3]}
	kill -STOP "$HUNG"
	in_background start system start --ranks "$rank"
	in_background masks server set-logmasks
	says start "still trying: daos_server on $NET.3:$PORT (rank $rank) does not answer"
	says masks "still trying: no answer from $NET.3:$PORT\$"
}

@test "the embedded engine reintegrates a rank whose server hangs" {
	new_hosts_system 2 1
	rank=$(rank_of 2)
	dmg pool create -s 32M --nsvc 1 tank
	dmg pool exclude tank --ranks "$rank" --force
	HUNG=${HOSTS[2]}
	kill -STOP "$HUNG"
	bounded pool reintegrate tank --ranks "$rank"
}

@test "no route to the leader, and then no quorum" {
	new_hosts_system 3
	dmg pool create -s 32M tank
	dmg pool create -s 32M vat
	was=$(leader_host)
	# Only in a network of its own. The group tells dmg's packets from those of the servers.
	if [ "$(ip -o link | wc -l)" = 1 ] && nft add table ip outages; then
		FIREWALL=1
		nft "add chain ip outages out { type filter hook output priority 0; };
			add rule ip outages out meta skgid 4242 ip daddr $NET.$was drop"
		WRAPPER='setpriv --regid 4242 --clear-groups' in_background change system set-attr a:b
		says change "still trying: the leader $NET.$was:$PORT does not answer this host"
	fi

	kill_host $((was % 3 + 1))
	kill_host $(((was + 1) % 3 + 1))
	wait_until 20 grep -q 'no longer leads' "$H/$was/log/server.log"
	run -1 bounded pool list
	[ "$(for_people <<<"$output" | grep -c 'no quorum')" = 1 ]
	[[ ${lines[0]} == *'"tank", "vat"'*'the management service has no quorum: 1 of 3'* ]]
}

@test "one running host in a list of dead ones is found" {
	export DMG_SESSION_CACHE=off
	NET=127.0.1
	new_hosts_system 1 1
	write_control "'127.0.0.[2-100]', '$NET.1', '127.0.2.[1-100]'"
	for _ in 1 2 3; do
		bounded system query
		bounded system set-attr a:b
	done
	run bounded system health
	[[ $output == OK* || $output == WARN* ]]
	write_control "'127.0.2.[1-100]'"
	run -1 bounded system query
	[[ $output == *'refused the connection, and none of the other 99 hosts of the list answers'* ]]
}
