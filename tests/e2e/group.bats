#!/usr/bin/env bats
# The group of replicas changes while the system runs: by command, and because a replica lost what it had.
load lib

setup() { H=; SERVER_PID=; N_HOSTS=0; }
teardown() { end_hosts; }

replicas() { dmg_json system replica list 2>/dev/null; }
# role_is I ROLE: what the group takes host I for.
role_is() { [ "$(replicas | jq -r ".response.replicas[]? | select(.address == \"127.0.0.$1:$PORT\") | .role")" = "$2" ]; }
# votes I: host I votes, maybe as the leader.
votes() { role_is "$1" voter || role_is "$1" leader; }
# level: all replicas have the same data, and there are N of them.
level() { [ "$(replicas | jq -c '[.response.replicas[].data_version] | [length, (unique | length)]')" = "[$1,1]" ]; }
said() { grep -q "$2" "$H/$1/log/server.log"; }

@test "a replica is removed and added by command; a leader hands over first" {
	new_hosts_system 3
	wait_until 20 level 3
	was=$(leader_host)
	a=$((was % 3 + 1))
	run dmg system replica remove "127.0.0.$a"
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *"2 replicas lose their quorum if 1 of them fails"* ]]
	wait_until 20 said $a 'no longer a replica of the management service'
	run on $a dmg system query
	[ "$status" = 0 ] # shown the way to the others
	run dmg system replica remove "127.0.0.$a" # again: nothing to do
	[ "$status" = 0 ]

	run dmg system replica add "127.0.0.$a"
	echo "$output"
	[ "$status" = 0 ]
	wait_until 20 level 3

	run dmg system replica remove "127.0.0.$was"
	echo "$output"
	[ "$status" = 0 ]
	[ "$(leader_host)" != "$was" ]
	[ "$(replicas | jq -r '[.response.replicas[].address] | length')" = 2 ]
	run dmg system replica remove 127.0.0.9
	[ "$status" = 1 ]
	[[ $output == *"127.0.0.9:$PORT is not a replica"* ]]
	all_joined 3
}

@test "a dead replica is replaced by another host" {
	new_hosts 4 3
	on 4 config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: ['127.0.0.1:$PORT', '127.0.0.2:$PORT', '127.0.0.4:$PORT']/"
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	wait_until 30 all_joined 4
	wait_until 20 replicas_added 2
	kill_host 3
	wait_until 20 has_leader 3
	wait_until 20 on 4 has_leader 3 # it takes itself for a replica, but hears from no leader yet
	run dmg system replica add 127.0.0.4
	echo "$output"
	[ "$status" = 0 ]
	run dmg system replica remove 127.0.0.3
	echo "$output"
	[ "$status" = 0 ]
	wait_until 20 level 3
	votes 4
	# with their old configurations the others know it still
	was=$(leader_host)
	on "$was" stop_server
	wait_until 20 has_leader "$was"
	on "$was" start_server
	wait_until 20 level 3
	votes 4
	# the one that was away comes back and learns that it is none any more
	on 3 start_server
	wait_until 30 said 3 'no longer a replica of the management service'
	wait_until 20 all_joined 4
}

@test "a replica that lost its directory gets the database again, also the one that began it" {
	new_hosts_system 3
	wait_until 20 level 3
	before=$(dmg_json system query | jq -c '[.response.members[] | {rank, uuid, addr}]')
	for i in 2 1; do
		kill_host $i
		wait_until 20 has_leader $i
		rm -rf "$H/$i/scm0/control_raft"
		on $i start_server
		wait_until 20 level 3
		wait_until 20 votes $i # the leader promotes a replica only after it has sent the data
	done
	[ "$(dmg_json system query | jq -c '[.response.members[] | {rank, uuid, addr}]')" = "$before" ]
}

ms() { "$BIN/daos_server" ms "$@" -o "$H/conf/server.yml"; }

@test "most replicas are lost: ms recover goes on with one, and the others join it again" {
	new_hosts_system 3
	wait_until 20 level 3
	before=$(dmg_json system query | jq -c '[.response.members[] | {rank, uuid, addr}]')
	on 3 stop_server
	run on 3 ms recover -f
	echo "$output"
	[ "$status" = 1 ] # two of three serve
	[[ $output == *"runs without this replica"* ]]
	kill_host 1
	kill_host 2
	run on 3 ms recover <<<no
	[ "$status" = 1 ]
	run on 3 ms status
	[[ $output == *"127.0.0.1:$PORT: peer"* ]]
	run on 3 ms recover -f
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *"Successfully recovered management service"*"System Ranks: 0-2"* ]]
	snapshot=$(sed -n 's/^  Path: //p' <<<"$output")
	cp "$snapshot" "$H/snapshot"
	on 3 start_server
	wait_until 20 has_leader
	[ "$(leader_host)" = 3 ]
	rm -rf "$H/1/scm0/control_raft" # the other has an old copy
	on 1 start_server
	on 2 start_server
	wait_until 40 level 3
	[ "$(dmg_json system query | jq -c '[.response.members[] | {rank, uuid, addr}]')" = "$before" ]
	wait_until 20 all_joined 3

	# and back to the snapshot
	dmg system set-attr a:b
	for i in 1 2 3; do on $i stop_server; done
	run on 2 ms restore -f -p "$H/conf/control.yml"
	echo "$output"
	[ "$status" = 1 ]
	[[ $output == *"failed to read snapshot file \"$H/conf/control.yml\""* ]]
	run on 2 ms restore -f -p "$H/snapshot"
	echo "$output"
	[ "$status" = 0 ]
	on 2 start_server
	wait_until 20 has_leader
	[ "$(dmg_json system get-attr | jq -r '.response.attributes.a')" = null ]
}
