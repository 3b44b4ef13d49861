#!/usr/bin/env bats
# Intact pools have a way back without a database: by a rebuild, or by a backup on a reinstalled replica.
bats_require_minimum_version 1.5.0
load lib
load generations

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { end_hosts; }

kv() { "$BIN/daos_kv" -o <(sed 's/admin\./agent./' "$H/conf/control.yml") "$@"; }
rank_of() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\" and .state == \"joined\") | .rank"; }
# filled_pool LABEL HOST...
filled_pool() {
	local host key ranks=
	for host in "${@:2}"; do ranks+=,$(rank_of "$host"); done
	dmg pool create --scm-size 32M --ranks "${ranks#,}" "$1" >/dev/null
	kv cont create "$1" box
	for key in a b c; do kv put -v "$1" "$1" box $key; done
}
is_listed() { dmg pool list --no-query | grep -c "^$1 " >/dev/null; }
# The list needs every rank of the pool.
has_values() { [ "$(kv list "$1" box | wc -l) $(kv get "$1" box a)" = "3 $1" ]; }
is_back() {
	wait_until 30 is_listed "$1"
	wait_until 30 has_values "$1"
}
damage() { for file in "$H"/scm0/control_raft/{metadata,0,open-,snapshot-}*; do [ ! -f "$file" ] || echo damaged >"$file"; done; }
lose_storage() { rm -r "$H/scm0"; }
# take_new_rank HOST: the restored database still has the rank that the host had before its format.
take_new_rank() {
	on "$1" wait_until 30 server_said 'already exists at this address'
	dmg storage format --new-rank -l "$NET.$1" --wait
}
format_host() {
	on "$1" wait_until 20 await_format
	dmg storage format -l "$NET.$1" "${@:2}"
}

@test "the only replica rebuilds a missing database by ms recover, and a damaged one by ms rebuild" {
	new_hosts_system 1 1
	filled_pool tank 1
	dmg system set-attr note:lost
	on 1 stop_server
	run -1 on 1 ms rebuild -f
	[[ $output == *'has a system database'*'ms recover'* ]]

	rm -r "$H/1/scm0/control_raft"
	on 1 start_server
	on 1 wait_until 30 logged 'without a backup, daos_server ms rebuild'
	on 1 stop_server
	run -0 on 1 ms recover -f
	[[ $output == *'recovered: system attributes and properties'* ]]
	on 1 start_server
	is_back tank
	[ "$(attr note)" = null ]

	on 1 stop_server
	on 1 damage
	run -1 on 1 ms recover -f
	[[ $output == *'ms rebuild'* ]]
	on 1 config_line "ms_backup_dir: $H"
	touch "$H/daos_server-1.backup"
	run -0 on 1 ms rebuild -f
	[[ $output == *"$H holds backups"* ]]
	[[ ${output//$'\n'/ } == *'Leave out those that were in maintenance, drained,'* ]]
	on 1 start_server
	is_back tank
	[ "$(rank_of 1)" = 0 ]
}

@test "a rebuilt database takes in late hosts with their ranks and pools, and repairs the other replicas" {
	new_hosts_system 4
	filled_pool tank 1 2 3 4
	filled_pool late 4
	ranks=$(for i in 1 2 3 4; do rank_of $i; done)
	each_host stop_server
	rm -r "$H"/{1,2}/scm0/control_raft
	run -1 on 2 ms recover -f # host 3 has a copy
	on 3 start_server
	on 3 wait_until 20 logged 'cannot join yet'
	run -1 on 2 ms rebuild -f
	[[ $output == *"$NET.3:$PORT has a system database"* ]]
	on 3 stop_server
	on 3 damage

	run -0 on 2 ms rebuild -f
	[[ $output == *"was not asked"* && $output != *"code = "* ]]
	for i in 2 1; do on $i start_server; done
	wait_until 30 all_joined 2
	run -0 on 3 ms recover -f
	[[ $output == *'the leader sends the database'* ]]
	on 3 start_server
	wait_until 30 converged 3
	wait_until 30 is_listed tank
	on 4 start_server
	is_back late
	is_back tank
	[ "$(for i in 1 2 3 4; do rank_of $i; done)" = "$ranks" ]
	dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'
	for pool in tank late; do dmg pool acknowledge $pool; done
	wait_until 30 dmg system health
}

@test "a replica that has lost its storage rebuilds from another host, also after a format" {
	new_hosts_system 2 1
	filled_pool tank 2
	each_host stop_server
	on 1 lose_storage
	run -1 on 1 ms recover -f
	run -1 on 1 ms rebuild -f
	[[ $output == *'name that host with -l'* ]]
	on 2 start_server
	on 2 wait_until 20 logged 'cannot join yet'
	on 1 ms rebuild -f -l "$NET.2"
	on 1 start_server
	format_host 1
	is_back tank
	[[ $(rank_of 1) -gt 255 && $(rank_of 2) == 1 ]] # pools may have had a part on rank 0

	each_host stop_server
	on 1 lose_storage
	on 1 start_server --auto-format
	on 1 wait_until 30 engines_ready 1
	on 1 stop_server
	on 2 start_server
	on 2 wait_until 20 logged 'cannot join yet'
	run -1 on 1 ms rebuild -f
	on 1 ms rebuild -f -l "$NET.2"
	on 1 start_server
	is_back tank
	[[ $(rank_of 1) -gt 255 && $(rank_of 2) == 1 ]]
}

@test "an unlisted pool without its service can be destroyed while the leader looks for it" {
	new_hosts_system 2 1
	filled_pool kept 2
	lost=$(dmg_json pool create --scm-size 32M tank | jq -r .response.uuid)
	each_host stop_server
	on 1 lose_storage
	on 2 start_server
	on 2 wait_until 20 logged 'cannot join yet'
	on 1 ms rebuild -f -l "$NET.2"
	on 1 start_server
	format_host 1
	is_back kept
	run -1 dmg system health
	[[ $output == *POOL_UNLISTED*$lost* ]]

	run -1 dmg pool destroy --recursive "$lost"
	[[ $output == *'unable to find pool service'* && -d $H/2/scm0/$lost ]]
	run -1 dmg pool destroy --force --recursive 11111111-0000-4000-8000-000000000001
	[[ $output == *'unable to find pool service'* ]]
	dmg pool destroy --force --recursive "$lost"
	[ ! -e "$H/2/scm0/$lost" ]
	run dmg system health
	[[ $output != *POOL_UNLISTED* ]]
	has_values kept
}

@test "a copy that is chosen over a rebuilt majority names its recovery" {
	new_hosts_system 3
	each_host stop_server
	rm -r "$H"/[12]/scm0/control_raft
	on 1 ms rebuild --force
	on 1 start_server
	on 2 start_server
	on 1 wait_until 60 converged 2
	on 3 start_server
	wait_until 60 dmg system replica choose "$NET.3"
	names_recovery() { dmg system replica choose "$NET.3" 2>&1 | grep "daos_server ms recover on $NET.3"; }
	wait_until 60 names_recovery
}

@test "a rebuild that is refused with -l does not advise -l" {
	new_hosts_system 2 1
	on 1 stop_server
	run -1 on 1 ms rebuild --force -l "$NET.2"
	[[ $output == *"dmg pool import"* && $output != *"with -l"* ]]
}

@test "a format of the only replica does not pass for the return of the hosts that run" {
	new_hosts_system 2 1
	sed -i "s/^hostlist:.*/hostlist: ['$NET.[1-2]:$PORT']/" "$H/1/conf/control.yml"
	on 1 stop_server
	on 1 lose_storage
	on 1 start_server
	run -1 on 1 dmg storage format --wait
	[[ $output == *"cannot join on $NET.2:$PORT"*"dmg system health"* ]]
	run -1 on 1 dmg system health --verbose
	[[ $output == *"ms rebuild -l $NET.2:$PORT"*"format --force -l $NET.2:$PORT"* ]]
	on 1 dmg storage format --force -l "$NET.2:$PORT" --wait
	on 1 all_joined 2
}

@test "an engine that was lost with the database does not become rank 0 again beside its neighbour" {
	new_hosts 1 1
	on 1 write_host 2 "$REPLICAS"
	on 1 config_line "control_addr: $NET.1"
	on 1 start_server --auto-format
	await_ranks 2
	on 1 stop_server
	on 1 lose_storage
	on 1 ms rebuild -f
	on 1 start_server
	format_host 1
	wait_until 30 all_joined 2
	dmg_json system query | jq -e '[.response.members[].rank] | .[0] == 1 and .[1] > 255'
}

@test "the restore of a wrong backup does not block the right one, until a member has joined" {
	new_hosts_system 2 1
	filled_pool trial 2
	dmg system backup "$H/trial"
	dmg system stop
	dmg system erase
	wait_until 30 dmg storage format --wait
	filled_pool tank 2
	dmg system backup "$H/right"
	dmg storage format --force -l "$NET.1" --wait
	each_host stop_server
	on 1 ms restore -f -p "$H/trial"
	each_host start_server
	take_new_rank 1
	each_host stop_server
	run -0 on 1 ms restore -f -p "$H/right"
	[[ $output == *"none of its members has joined"* ]]
	each_host start_server
	take_new_rank 1
	is_back tank
	each_host stop_server
	run -1 on 1 ms restore -f -p "$H/trial"
	[[ $output == *"backup is of another system"* ]]
}

@test "after a restore on blank storage, the first replacement waits for an engine that can ask the pools" {
	local rank
	new_hosts_system 3
	rank=$(rank_of 1)
	filled_pool far 2 3
	dmg system backup "$H/backup"
	each_host stop_server
	on 1 lose_storage
	rm -r "$H"/[23]/scm0/control_raft
	on 1 ms restore -f -p "$H/backup"
	each_host start_server
	dmg storage format --replace -l "$NET.1" --wait
	[ "$(rank_of 1)" = "$rank" ]
}

@test "a backup is restored on a reinstalled replica, before or after its format" {
	new_hosts_system 2 1
	filled_pool tank 2
	dmg system set-attr note:kept
	dmg system backup "$H/backup"
	each_host stop_server
	on 1 lose_storage
	run -0 on 1 ms restore -f -p "$H/backup"
	[[ $output == *--new-rank*"dmg storage format -l $NET.1"* ]]
	each_host start_server
	format_host 1 --new-rank
	is_back tank
	[[ $(attr note) == kept && $(rank_of 1) -gt 255 ]]
	wait_until 20 rank_is 0 excluded

	dmg system backup "$H/later"
	each_host stop_server
	on 1 lose_storage
	on 1 start_server --auto-format
	on 1 wait_until 30 engines_ready 1
	on 1 stop_server
	on 1 ms restore -f -p "$H/later"
	each_host start_server
	take_new_rank 1
	is_back tank
	[[ $(attr note) == kept && $(rank_of 1) -gt 255 ]]
}

@test "a host keeps a rank that a rolled back database gave to a host that was removed since" {
	new_hosts 3 1
	on 1 start_server --auto-format
	await_ranks 1
	on 1 stop_server
	cp -a "$H/1/scm0" "$H/snapshot"
	for i in 1 2; do on $i start_server --auto-format; done
	await_ranks 2
	for i in 2 1; do on $i stop_server KILL; done
	on 1 lose_storage
	mv "$H/snapshot" "$H/1/scm0"
	for i in 1 3; do on $i start_server --auto-format; done
	on 3 wait_until 30 engines_ready 1
	[ "$(rank_of 3)" = 1 ]
	dmg system remove "$NET.3"
	on 2 start_server
	on 2 wait_until 30 engines_ready 1
	[ "$(rank_of 2)" = 1 ]
}
