#!/usr/bin/env bats
# A host belongs to one system, and learns that system's replicas from its leader.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load identity
load reexec

teardown() { end_hosts; }

remembers() { grep -q "^replicas: .*$NET.$1:" "$H/scm0/control_raft.replicas"; }
has_forgotten() { ! remembers "$1"; }

@test "a host refuses stop, start and erase from the leader of another system" {
	local engine own foreign
	new_hosts 3 1
	on 3 list_replicas 3
	each_host start_server --auto-format
	on 1 wait_until 30 all_joined 2
	each_host wait_until 30 engines_ready 1
	# Host 2 moves to the system of host 3. It is rank 1 in both.
	on 2 stop_server
	find "$H/2/scm0" -mindepth 1 -delete
	on 2 list_replicas 3
	on 2 start_server --auto-format
	on 2 wait_until 30 engines_ready 1
	engine=$(on 2 engine_pids)
	on 3 dmg pool create --scm-size=32MB theirs

	run on 1 dmg system stop --force
	echo "$output"
	[ "$(on 2 engine_pids)" = "$engine" ]
	own=$(on 2 system_id) foreign=$(on 1 system_id)
	[ "$status" = 1 ]
	[[ $output == *"belongs to system $own"*"from system $foreign"*"left unchanged"* ]]
	on 1 reports HOST_OTHER_SYSTEM "$NET.2:$PORT"
	[[ $(on 1 problems HOST_OTHER_SYSTEM summary) == *"$own"*"$foreign"* ]]
	run -1 on 1 dmg system health
	[[ $output != *format* && $output != *set-uuid* && $output != *POOL_* ]]

	on 3 dmg system stop
	run -1 on 1 dmg system start --ranks 1
	[[ $output == *"system identity mismatch"* ]]
	run -1 on 1 dmg system erase
	echo "$output"
	[[ $output == *"nothing was erased"*"$own"*"dmg system exclude --ranks 1"* ]]
	on 1 dmg system exclude --ranks 1
	on 1 dmg system erase
	[ "$(on 2 system_id)" = "$own" ]
	on 3 dmg system start --wait
}

@test "health and ok-to-stop refuse a host list that names two systems" {
	new_hosts 3 1
	on 2 list_replicas 2
	on 3 list_replicas 3
	on 1 start_server --auto-format
	on 2 start_server --auto-format
	on 3 start_server # stays unformatted
	on 1 wait_until 30 has_system_id
	on 2 wait_until 30 has_system_id
	list_hosts() {
		sed -i "s/^hostlist:.*/hostlist: ['$NET.[$1]:$PORT']/" "$H/1/conf/control.yml"
	}
	list_hosts 1,3,4
	on 1 wait_until 20 dmg system health
	list_hosts 1-4
	names_both() {
		run on 1 dmg system "$@"
		echo "$output"
		[[ $status == 1 && $output == *HOST_OTHER_SYSTEM*"correct hostlist"* &&
			$output == *"$(on 1 system_id)"* && $output == *"$(on 2 system_id)"* ]]
	}
	wait_until 10 names_both health
	wait_until 10 names_both ok-to-stop "$NET.1"
	wait_until 10 names_both ok-to-stop "$NET.2"
}

@test "a backup that is tried on a spare host commands none of its hosts" {
	local engines
	new_hosts 3 1
	on 3 list_replicas 3
	each_host start_server --auto-format
	each_host wait_until 30 engines_ready 1
	on 1 dmg system backup "$H/backup"
	on 3 stop_server
	engines=$(on 1 engine_pids && on 2 engine_pids)
	"$BIN/daos_server" ms restore -o "$H/3/conf/server.yml" --force --other-system -p "$H/backup"
	on 3 start_server
	on 3 dmg system set-attr lab:1

	run -1 on 3 dmg system stop --force
	run -1 on 3 dmg system erase
	[ "$(on 1 engine_pids && on 2 engine_pids)" = "$engines" ]
	on 1 dmg system health
	on 3 dmg system exclude --ranks 0-1
	on 3 dmg system erase
	on 1 dmg system health
}

@test "the join of another system's engine is refused and reported, until its host forgets that system" {
	local own foreign uuid
	new_hosts 3 1
	on 2 list_replicas 2
	on 3 list_replicas 2
	on 1 start_server --auto-format
	on 2 start_server --auto-format
	on 2 await_ranks 1
	on 3 start_server --auto-format
	on 3 wait_until 30 engines_ready 1
	on 1 await_ranks 1
	on 1 dmg system health

	# Rank 1 is free in the other system, so only the identity is against this join.
	on 3 stop_server
	on 3 list_replicas 1
	on 3 start_server
	on 1 wait_until 30 reports ENGINE_REFUSED "$NET.3:$PORT"
	on 1 all_joined 1
	own=$(on 3 system_id) foreign=$(on 1 system_id)
	[[ $(on 1 problems ENGINE_REFUSED summary) == *"$own"*"$foreign"*mgmt_svc_replicas*forget-system* ]]
	[ "$(on 1 problems ENGINE_REFUSED severity)" = ERROR ]
	on 3 logged 'system identity mismatch'

	run -1 "$BIN/daos_server" forget-system --force -o "$H/3/conf/server.yml"
	[[ $output == *"already running"* ]]
	on 3 stop_server
	on 1 dmg system health
	run -1 "$BIN/daos_server" forget-system -o "$H/3/conf/server.yml" <<<no
	[ "$(on 3 system_id)" = "$own" ]
	uuid=$(grep uuid "$H/3/scm0/superblock")
	run -0 "$BIN/daos_server" forget-system --force -o "$H/3/conf/server.yml"
	[[ $output == *"$own"* ]]
	run -0 "$BIN/daos_server" forget-system --force -o "$H/3/conf/server.yml"
	[[ $output == *"nothing was changed"* ]]
	on 3 start_server
	on 1 wait_until 30 all_joined 2
	on 3 wait_until 20 engines_ready 1
	[ "$(on 3 system_id)" = "$foreign" ]
	[ "$(grep uuid "$H/3/scm0/superblock")" = "$uuid" ]
	on 1 dmg system health
}

@test "hosts follow the replicas when the first one is retired, and health names outdated lists" {
	local first rank fix
	new_hosts 4 1
	on 2 list_replicas 1 2 3
	on 3 list_replicas 1 2 3
	each_host start_server --auto-format
	await_ranks 4
	dmg system replica add "$NET.2"
	dmg system replica add "$NET.3"
	wait_until 20 reports REPLICA_LIST_OUTDATED "$NET.[1,4]:$PORT"
	fix=$(problems REPLICA_LIST_OUTDATED fix)
	[[ $fix == *"mgmt_svc_replicas: [$NET.1:$PORT, $NET.2:$PORT, $NET.3:$PORT]"*"daos_server reexec" ]]
	cp "$H/4/conf/server.yml" "$H/first.yml"
	on 1 list_replicas 1 2 3
	on 4 list_replicas 3 2 1
	on 1 reexec
	on 4 reexec
	wait_until 20 dmg system health
	cp "$H/first.yml" "$H/4/conf/server.yml"
	on 4 reexec

	first=$(rank_of 1) rank=$(rank_of 4)
	dmg system replica remove "$NET.1"
	dmg system stop --ranks "$first"
	dmg system exclude --ranks "$first"
	on 1 stop_server
	write_control "'$NET.[2-4]'"
	on 4 wait_until 20 has_forgotten 1
	dmg system stop --ranks "$rank"
	dmg system start --ranks "$rank" --wait
	on 4 stop_server KILL
	on 4 start_server
	on 4 wait_until 30 engines_ready 1
	on 4 dmg system query

	# An edited list counts alone.
	on 4 stop_server
	on 4 list_replicas 5
	on 4 start_server
	on 4 wait_until 30 grep -q 'cannot join yet' "$H/4/log/server.out"
	on 4 logged 'mgmt_svc_replicas has changed'
	run ! on 4 engines_ready 1
}

@test "hosts whose new list names none of the replicas join, also if all restart at once" {
	local i
	new_hosts 5 1
	each_host start_server --auto-format
	await_ranks 5
	for i in 2 3 4 5; do
		on $i wait_until 20 remembers 1
		on $i stop_server KILL
		on $i list_replicas 2 3 4
	done
	for i in 5 4 3 2; do on $i start_server; done
	for i in 2 3 4 5; do on $i wait_until 30 engines_ready 1; done
	on 4 stop_server KILL # it has stored the replicas under its new list by now, or not yet
	on 4 start_server
	on 4 wait_until 30 engines_ready 1
	on 2 wait_until 20 all_joined 5
	run ! grep 'ms restore' "$H"/?/log/server.log

	for i in 2 3 4; do on 2 dmg system replica add "$NET.$i"; done
	on 2 dmg system remove "$NET.1"
	on 2 wait_until 30 dmg system health
}

@test "a new replica whose rank is replaced starts no second database" {
	local i
	new_hosts 4 1
	each_host start_server --auto-format
	await_ranks 4
	for i in 2 3 4; do
		on $i wait_until 20 remembers 1
		on $i stop_server KILL
		on $i list_replicas 2 3 4
		on $i start_server
	done
	for i in 2 3 4; do on $i wait_until 30 engines_ready 1; done
	on 2 stop_server KILL
	rm -r "$H"/2/scm0/*
	on 2 start_server
	on 2 wait_until 20 await_format
	dmg storage format --replace -l "$NET.2" --wait
	for i in 2 3 4; do on 1 dmg system replica add "$NET.$i"; done
	run ! grep 'no replica reports one' "$H/2/log/server.log"
}

@test "a host that was down while the replicas changed is told by the leader" {
	new_hosts 3 1
	on 2 list_replicas 1 2 4
	each_host start_server --auto-format
	await_ranks 3
	on 3 wait_until 20 remembers 1
	on 3 stop_server
	dmg system replica add "$NET.2"
	dmg system replica remove "$NET.1"
	on 1 stop_server
	on 3 start_server
	on 3 wait_until 90 engines_ready 1
	on 3 wait_until 20 remembers 2
}

@test "a host that hears of new replicas before it has its storage is told again" {
	new_hosts 3 1
	on 2 list_replicas 1 2 4
	each_host start_server --auto-format
	await_ranks 3
	on 3 wait_until 20 remembers 1
	on 3 stop_server
	mv "$H/3/scm0" "$H/3/unmounted"
	on 3 start_server
	dmg system replica add "$NET.2"
	dmg system replica remove "$NET.1"
	on 1 stop_server
	on 3 wait_until 30 logged "replica $NET.2:$PORT is announced"
	on 3 stop_server
	mv -T "$H/3/unmounted" "$H/3/scm0"
	on 3 start_server
	on 3 wait_until 90 engines_ready 1
	on 3 wait_until 20 remembers 2
}

@test "a reexec loads a corrected list while a join is retried" {
	local engine
	new_hosts 2 1
	on 2 list_replicas 3
	on 1 start_server --auto-format
	on 2 start_server --auto-format
	on 2 wait_until 30 logged 'cannot join yet'
	engine=$(on 2 engine_pids)
	run -0 on 2 reexec --timeout 5
	[[ $output == *"0 of 1 engines are running; engine 0 is joining"* ]]

	on 2 list_replicas 1
	on 2 reexec --timeout 5
	on 1 wait_until 30 all_joined 2
	on 2 wait_until 20 engines_ready 1
	[ "$(on 2 engine_pids)" = "$engine" ]
	[ "$(on 2 system_id)" = "$(on 1 system_id)" ]
}

@test "a join waits for its own leader when a listed host serves another system" {
	new_hosts 3 1
	on 2 list_replicas 1 3 4
	on 1 start_server --auto-format
	on 2 start_server --auto-format
	on 1 wait_until 30 all_joined 2
	on 2 wait_until 20 engines_ready 1
	on 2 stop_server
	on 1 stop_server
	on 3 list_replicas 3
	on 3 start_server --auto-format
	on 3 await_ranks 1

	on 2 start_server
	on 2 wait_until 30 grep -q 'cannot join yet.*system identity mismatch' "$H/2/log/server.out"
	on 1 start_server
	on 2 wait_until 60 engines_ready 1
	on 3 all_joined 1
	[ "$(on 2 system_id)" = "$(on 1 system_id)" ]
}

@test "a host that was refused and then formed its own system is no longer taken for ours" {
	new_hosts 2 1
	on 2 list_replicas 2
	each_host start_server --auto-format
	each_host wait_until 30 has_system_id
	on 2 stop_server
	mv "$H/2/scm0/control_raft" "$H/2/raft"
	on 2 list_replicas 1
	on 2 start_server
	on 1 wait_until 30 reports ENGINE_REFUSED "$NET.2:$PORT"
	on 2 stop_server
	mv "$H/2/raft" "$H/2/scm0/control_raft"
	rm -f "$H/2/scm0/control_raft.replicas"
	on 2 list_replicas 2
	on 2 start_server
	on 2 wait_until 30 engines_ready 1

	run -1 on 1 dmg system ok-to-stop "$NET.2"
	sed -i "s/^hostlist:.*/hostlist: ['$NET.[1-2]:$PORT']/" "$H/1/conf/control.yml"
	names_other() { [[ $(on 1 dmg system health) == *HOST_OTHER_SYSTEM* ]]; }
	wait_until 20 names_other
}
