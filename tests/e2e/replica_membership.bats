#!/usr/bin/env bats
# The recorded replica set overrides the configurations, and all replicas give current answers.
load lib

teardown() { end_hosts; }

# The host numbers in leader-query.
replica_set() { dmg_json system leader-query | jq -r '[.response.replicas[] | split(":")[0][-1:]] | sort | add'; }

# add_is_refused TEXT
add_is_refused() {
	run on 1 dmg system replica add "$NET.2"
	echo "$output"
	[[ $status == 1 && $output == *"$1"* ]]
}

@test "replicas with different configurations give current answers and keep their quorum" {
	local i
	new_hosts 4 3
	on 4 config_set "/^mgmt_svc_replicas:/s/$NET.3/$NET.4/"
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 4
	wait_until 20 replicas_added 2
	for i in 1 2 3 4 5 6; do
		dmg system set-attr "e:value$i"
		[[ $(on $((i % 2 + 2)) dmg system get-attr e) == *"value$i"* ]]
	done

	dmg system replica add "$NET.4"
	[ "$(on 4 replica_set)" = 1234 ]
	dmg system replica remove "$NET.1"
	for i in 1 2 3 4; do
		[ "$(on "$i" replica_set)" = 234 ]
		[ "$(on "$i" dmg_json system replica list | jq '.response.replicas | length')" = 3 ]
	done

	# Neither of these two has the other in its configuration.
	each_host stop_server KILL
	on 3 start_server
	on 4 start_server
	wait_until 20 has_leader
	for i in 3 4; do
		run dmg system replica remove "$NET.$i"
		[ "$status" = 1 ]
		[[ $output == *"would lose the quorum"*"$NET.2:$PORT"* ]]
	done
	dmg system replica remove "$NET.2"
	[ "$(replica_set)" = 34 ]

	i=$(leader_host)
	kill -STOP "${HOSTS[i]}"
	run on $((7 - i)) dmg system get-attr e
	kill -CONT "${HOSTS[i]}"
	[[ $output == *value6* ]]
}

@test "replica add names the format that a host lacks" {
	new_hosts 2 1
	on 2 config_set "/^mgmt_svc_replicas:/s/$NET.1/$NET.2/"
	each_host start_server
	each_host wait_until 20 await_format
	on 1 dmg storage format --wait
	add_is_refused 'its storage is not formatted'
}

@test "a follower finds a pool as soon as it has been created" {
	local i
	new_hosts_system 3
	for i in 1 2 3 4 5 6; do
		dmg pool create --scm-size=32MB --ranks=0 "pool$i"
		[[ $("$LIB/srv_upcall" "$H/$((i % 2 + 2))/run/daos_server.sock" 305 "{\"label\": \"pool$i\"}") == *uuid=* ]]
	done
	[ "$("$LIB/srv_upcall" "$H/2/run/daos_server.sock" 305 '{"label": "absent"}')" = ' status=-1005' ]
}

@test "the refusal of a new replica names the remedy for its cause" {
	new_hosts 2 1
	on 1 start_server --auto-format
	on 1 await_ranks 1
	add_is_refused "start daos_server at $NET.2"

	on 2 config_set 's/^name: .*/name: other/'
	on 2 start_server
	add_is_refused 'has another system name'
	on 2 stop_server

	on 2 config_set 's/^name: .*/name: daos_server/'
	rm -r "$H/2/certs"
	"$TOP/scripts/make-certificates" --key ec:P-256 "$H/2/certs"
	on 2 start_server
	add_is_refused "check transport_config at $NET.2"
	on 2 stop_server

	on 2 config_set 's/^transport_config:/&\n  allow_insecure: true/'
	on 2 start_server
	add_is_refused "check transport_config at $NET.2"
}
