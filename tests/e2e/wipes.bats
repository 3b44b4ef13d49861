#!/usr/bin/env bats
# A forced format spares what other hosts need.
bats_require_minimum_version 1.5.0
load lib
load generations
load identity
load followed_database

teardown() { end_hosts; }

@test "one replica is wiped while the others keep a majority" {
	new_hosts_system 3
	dmg system set-attr v:prod
	wait_until 20 converged 3
	on 3 stop_server
	run -1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"no majority"* && $output != *erase* ]]
	on 3 start_server
	wait_until 20 converged 3
	dmg storage format --force -l "$NET.1"
	wait_until 60 converged 3
	on 1 wait_until 30 engines_ready 1
	[ "$(on 1 attr v)" = prod ]
}

@test "of forced formats at the same time at most one passes, and none beside a maintenance" {
	local pids=() pid passed=0
	new_hosts_system 3
	dmg system set-attr v:prod
	dmg system maintenance enter "$NET.3"
	wait_until 20 converged 3
	run -1 dmg storage format --force -l "$NET.2"
	[[ $output == *"no majority"*"from maintenance"* ]]
	dmg system maintenance exit "$NET.3"
	wait_until 20 converged 3

	# Each dmg gets its first answer when the servers continue, so all checks overlap.
	kill -STOP "${HOSTS[@]}"
	for i in 1 2 3; do
		dmg storage format --force -l "$NET.$i" 3>&- &
		pids+=($!)
	done
	wait_until 20 has_waiting_connections 3
	kill -CONT "${HOSTS[@]}"
	for pid in "${pids[@]}"; do
		if wait "$pid"; then passed=$((passed + 1)); fi
	done
	[ "$passed" -le 1 ]
	wait_until 60 converged 3
	[ "$(attr v)" = prod ]
}

@test "the only replica of other hosts is not wiped" {
	start_system 2
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"the only copy"* && $output != *erase* ]]
}

@test "the only replica is not wiped while its database is closed" {
	start_system 2
	dmg system set-attr v:kept
	on 1 stop_server
	mv "$H/1/scm0/superblock" "$H/1/superblock"
	on 1 start_server
	on 1 wait_until 20 await_format
	run -1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]
	on 1 stop_server
	mv "$H/1/superblock" "$H/1/scm0/superblock"
	on 1 start_server
	wait_until 20 has_leader
	[ "$(on 1 attr v)" = kept ]
}

@test "a replica whose database is closed is wiped while the others have a majority" {
	new_hosts_system 3
	on 3 stop_server
	rm "$H/3/scm0/superblock"
	on 3 start_server
	on 3 wait_until 20 await_format
	dmg storage format --force -l "$NET.3"
	wait_until 30 converged 3
}

@test "a forced format of the host list spares running engines while no replica answers" {
	start_system 2
	engine=$(on 2 engine_pids)
	on 1 stop_server
	on 2 list_hosts 1-2
	run -1 on 2 dmg storage format --force
	[[ $output == *"code = 509"*"an engine runs on $NET.2"* ]]
	kill -0 "$engine"
}

@test "the last copy is not wiped while a member follows it" {
	new_hosts_system 3
	for i in 1 2; do
		on "$i" stop_server
		mv "$H/$i/scm0/control_raft" "$H/$i/lost"
	done
	on 3 stop_server
	each_host start_server
	on 3 wait_until 20 logged 'has no leader'
	run -1 dmg storage format --force -l "$NET.3"
	[[ $output == *"code = 509"*"no majority"* ]]
}

@test "a copy without a leader is not wiped while all other hosts are off" {
	new_hosts_system 3
	each_host stop_server
	on 3 start_server
	on 3 wait_until 20 logged 'has no leader'
	run -1 dmg storage format --force -l "$NET.3"
	[[ $output == *"code = 509"*"no majority"*"is given up"*"add --discard-database"* ]]
	[[ $output != *"on another host"* ]] # a second copy is no quorum
	run -1 dmg storage format --discard-database -l "$NET.3"
	[[ $output == *"needs --force"* ]]
	dmg storage format --force --discard-database --dry-run -l "$NET.3"
	[ -e "$H/3/scm0/control_raft" ]
	dmg storage format --force --discard-database -l "$NET.3"
	[ ! -e "$H/3/scm0/control_raft" ]
	[ -e "$H/1/scm0/control_raft" ]
}

@test "a replaced replica is not wiped once its successor is lost" {
	replace_the_replica
	run -1 on 1 dmg system set-attr v:lost
	on 2 stop_server
	rm -r "$H/2/scm0/control_raft"
	on 2 start_server
	on 1 stop_server
	on 1 start_server
	on 1 wait_until 20 reports HOST_OTHER_DATABASE "$NET.2:$PORT"
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"* ]]
}

@test "the only copy is not wiped while it is damaged" {
	start_system 2
	on 1 stop_server
	find "$H/1/scm0/control_raft" -type f -exec shred -n 1 -x {} +
	on 1 start_server
	on 1 wait_until 20 logged 'ERROR.*system database'
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]
}

@test "a forced format of the host list spares a stopped member of another system" {
	start_system 2
	on 3 list_replicas 3
	on 3 start_server --auto-format
	on 3 await_ranks 1
	on 1 dmg system stop
	on 1 stop_server
	on 3 stop_server
	rm -r "$H/3/scm0/control_raft"
	on 3 start_server
	on 3 list_hosts 2-3
	run -1 on 3 dmg storage format --force
	[[ $output == *"the host list names two systems"* ]]
}

@test "a forced format of all hosts finishes an erase that has missed a replica" {
	new_hosts_system 3
	dmg system set-attr v:old
	dmg system stop
	wait_until 20 converged 3
	on 3 stop_server
	cp -a "$H/3/scm0" "$H/3/missed"
	on 3 start_server
	wait_until 20 converged 3
	dmg system stop
	dmg system erase
	on 3 stop_server
	rm -r "$H/3/scm0"
	mv "$H/3/missed" "$H/3/scm0"
	on 3 start_server
	dmg storage format --force --wait
	all_joined 3
	[ "$(dmg_json system get-attr | jq '.response.attributes | length')" = 0 ]
}

@test "the only copy is not wiped on a host that its list no longer makes a replica" {
	start_system 2
	on 1 stop_server
	on 1 list_replicas 2
	on 1 start_server
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]

	on 3 list_replicas 3 # nor do the replicas of another system stand in for it
	on 3 start_server --auto-format
	on 3 await_ranks 1
	on 1 stop_server
	on 1 list_replicas 3
	on 1 start_server
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]
}

@test "a clone that is no replica is wiped while the replicas run" {
	start_system 2
	cp -a "$H/1/scm0/." "$H/3/scm0"
	on 3 start_server
	on 3 dmg storage format --force -l "$NET.3"
	[ ! -e "$H/3/scm0/control_raft" ]
}

@test "a moved copy is not wiped before its members have come over" {
	start_system 3
	on 1 stop_server KILL
	cp -a "$H/1/scm0/." "$H/4/scm0"
	on 4 list_replicas 4
	on 4 start_server
	on 4 dmg system set-attr moved:1
	run -1 on 4 dmg storage format --force -l "$NET.4"
	[[ $output == *"code = 509"*"the only copy"* ]]
}

@test "a copy that its list leaves out is wiped only while its group runs" {
	new_hosts_system 3
	each_host stop_server
	on 3 list_replicas 3
	on 3 start_server
	on 3 wait_until 30 logged 'neither serves nor forwards'
	run -1 on 3 dmg storage format --force -l "$NET.3"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]
}

@test "the only copy is not wiped together with another host" {
	start_system 2
	on 3 start_server
	on 1 stop_server
	rm "$H/1/scm0/superblock"
	on 1 start_server
	run -1 on 1 dmg storage format --force -l "$NET.1,$NET.3"
	[[ $output == *"code = 509"*"has not opened its copy"* ]]
	[ ! -e "$H/3/scm0/superblock" ]
}

@test "a forced format spares storage on which an engine of another server runs" {
	start_system 2
	on 3 list_replicas 3
	sed -i "s,$H/3/scm0,$H/2/scm0," "$H/3/conf/server.yml"
	on 3 start_server
	run -1 on 3 dmg storage format --force -l "$NET.3"
	[[ $output == *"an engine of another server runs"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]

	on 1 dmg system stop --ranks 1
	run -1 on 3 dmg storage format --force -l "$NET.3"
	[[ $output == *"that server runs on this machine"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]
}

@test "a forced format spares another server's pools behind a bind mount, also without their superblock" {
	start_system 2
	on 1 dmg pool create --scm-size 32MB --ranks 1 tank
	on 2 stop_server
	rm "$H/2/scm0/superblock"
	on 2 start_server
	on 2 wait_until 20 await_format
	run "$BIN/daos_server" config check --with-hardware -o "$H/2/conf/server.yml"
	[[ $output == *superblock* && $output != *"another server"* ]]
	mount --bind "$H/2/scm0" "$H/3/scm0" || skip "cannot make a bind mount"
	on 3 list_replicas 3
	on 3 start_server
	run on 3 dmg storage format --force -l "$NET.3"
	umount --lazy "$H/3/scm0"
	[[ $status = 1 && $output == *"that server runs on this machine"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]
}

@test "the only copy is not wiped when its host answers the check too late" {
	local format
	start_system 2
	on 2 stop_server
	on 1 stop_server
	mv "$H/1/scm0/superblock" "$H/1/superblock"
	on 1 start_server
	on 1 wait_until 20 await_format
	kill -STOP "${HOSTS[1]}"
	on 1 dmg storage format --force -l "$NET.1" >"$H/format.out" 2>&1 3>&- &
	format=$!
	has_connected_again() { ss -Hltn "src $NET.1:$PORT" | awk '$2 > 1 { found = 1 } END { exit !found }'; }
	run wait_until 40 has_connected_again
	kill -CONT "${HOSTS[1]}"
	[ "$status" = 0 ]
	status=0
	wait $format || status=$?
	[ "$status" = 1 ]
	grep -q 'invoked on a running system' "$H/format.out"
	[ -d "$H/1/scm0/control_raft" ]
}

@test "the only copy is not wiped while the other host is excluded" {
	local rank
	start_system 2
	rank=$(rank_of 2)
	on 1 dmg system stop --force --ranks "$rank"
	on 1 dmg system exclude --ranks "$rank"
	run -1 on 1 dmg storage format --force -l "$NET.1"
	[[ $output == *"code = 509"*"the only copy"* ]]
}

@test "the advice for one of two replicas leads to its wipe" {
	new_hosts 3 3
	each_host start_server --auto-format
	on 1 wait_until 30 all_joined 3
	on 1 dmg system set-attr v:kept
	on 1 wait_until 30 dmg system replica remove "$NET.3"
	is_refused_with() { [[ $(on 1 dmg storage format --force --dry-run -l "$NET.2" 2>&1) == *"$1"* ]]; }
	wait_until 30 is_refused_with "dmg system replica remove $NET.2"
	on 1 dmg system replica remove "$NET.2:$PORT"
	on 1 wait_until 30 dmg storage format --force -l "$NET.2"
	[ "$(on 1 attr v)" = kept ]
}
