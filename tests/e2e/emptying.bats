#!/usr/bin/env bats
# dmg storage format --replace --engine-idx: one engine is emptied while its server runs.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

empty() { dmg storage format --replace -l "${HOST:-127.0.0.1}" --engine-idx "$@"; }
rank_in() { sed -n 's/^rank: //p' "$H/scm$1/superblock"; }
kv() { "$BIN/daos_kv" -o <(sed 's/admin\./agent./' "$H/conf/control.yml") "$@"; }
has_event() { dmg system events | grep -e "$1"; }
# refused TEXT ARGUMENT...: the format and its dry run fail with it.
refused() {
	local option
	for option in --dry-run --wait; do
		run -1 empty "${@:2}" $option
		echo "$output"
		[[ $(tr -s ' \n' ' ' <<<"$output") == *$1* ]]
	done
}

# One host, the only replica. Each of its two engines has a drive, and the second has the pool keep.
two_engines() {
	new_host 2
	config_set "s/^disable_hugepages:.*/disable_hugepages: false/
		s|scm_mount: $H/scm\(.\)|&\n  - {class: file, bdev_size: 1, bdev_list: [$H/drive\1]}|"
	start_server
	wait_until 20 await_format
	dmg storage format --wait
	dmg pool create --scm-size 64M --nvme-size 0 --ranks "$(rank_in 1)" keep
	rank=$(rank_in 0)
	cp "$H/scm0/superblock" "$H/before"
}
is_replaced() {
	wait_until 30 grep -qs 'validrank: true' "$H/scm0/superblock"
	wait_until 30 all_joined 2
	[ "$(rank_in 0)" = "$rank" ]
	[ "$(grep uuid "$H/scm0/superblock")" != "$(grep uuid "$H/before")" ]
	[ "$(dmg_json system query | jq '.response.members | length')" = 2 ]
	wait_until 30 dmg pool query keep
}

@test "the first engine of the only replica is emptied, with a drive at another path, while the other runs" {
	two_engines
	pids=$(engine_pids)
	run -1 dmg storage format -l 127.0.0.1 --engine-idx 0
	[[ $output == *'--engine-idx needs --replace'* ]]
	refused 'engine instance 2 not found' 2
	refused 'nothing was erased: rank ? has the only service replica of pool keep' 1
	empty 1 --json | jq -e '[.actions[].action] == ["inspect", "destroy-pool"]'
	run -0 empty 0 --dry-run
	[[ $output == *'engine 0: stop it'*"format $H/drive0"*'engine 1: nothing to do'* ]]
	[ "$(engine_pids)" = "$pids" ]
	cmp "$H/before" "$H/scm0/superblock"

	empty 0 --wait
	is_replaced
	wait_until 20 has_event 'storage_format.*--replace, --engine-idx 0'
	other=$(comm -12 <(sort <<<"$pids") <(engine_pids | sort))
	[ "$(wc -w <<<"$other")" = 1 ]

	config_set 's/drive0/new0/'
	run -1 "$BIN/daos_server" reexec -o "$H/conf/server.yml"
	[[ $(tr -s ' \n' ' ' <<<"$output") == *'bdev_list of an engine that runs'* ]]
	dmg system stop --ranks "$rank"
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	empty 0 --wait
	is_replaced
	grep new0 "$H/scm0/daos_nvme.conf"
	is_running "$other"
}

@test "the only replica finishes after a crash, by the same command or by --auto-format, and despite a damaged superblock" {
	two_engines
	for start in '' --auto-format; do
		stop_server KILL
		touch "$H/scm0/superblock.replace" # the state after the first step; storage/leftovers has all others
		mv "$H/scm0/superblock" "$H/before"
		[ -z "$start" ] || rm -r "$H/scm0/daos_sys"
		start_server $start
		[ -n "$start" ] || wait_until 60 empty 0 --wait
		is_replaced
	done

	stop_server
	echo garbage >"$H/scm0/superblock"
	start_server
	wait_until 60 empty 0 --wait
	is_replaced
}

@test "a rank that a pool uses or cannot be asked about is refused, and the only replica's only engine returns" {
	AGENT_KEY=rsa:2048 new_hosts_system 2 1
	HOST=$NET.1
	dmg pool create --scm-size 64M --properties svc_rf:0 --ranks 1 tank
	dmg pool extend tank --ranks 0
	refused 'pool tank still uses rank 0*dmg system drain --ranks 0 --wait' 0
	dmg system drain --ranks 0 --wait
	dmg system stop --ranks 1
	refused 'pool tank does not say' 0
	dmg system start --ranks 1 --wait
	wait_until 30 empty 0 --dry-run
	empty 0 --wait
	dmg system reintegrate --ranks 0 --wait
	all_joined 2

	kv cont create tank box
	for i in {1..12}; do kv put -v value tank box "key$i"; done
	dmg pool exclude tank --ranks 0 --wait
	refused 'rank 0 has the only copy of values of pool tank' 0
}

@test "a pool's service replica has left the rank before it is emptied" {
	new_hosts_system 4 1
	HOST=$NET.2 rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.2:$PORT\").rank")
	dmg pool create --scm-size 64M --properties svc_rf:1 --ranks "$(seq 0 3 | grep -vx "$rank" | tail -n 2 | paste -sd ,),$rank" tank
	dmg system extend --hosts "$NET.[1-4]" --wait
	dmg system drain --ranks "$rank" --wait
	empty 0 --wait
	[ "$(dmg_json pool list -n | jq -c ".response.pools[0].svc_reps | [length, index($rank)]")" = '[3,null]' ]
}
