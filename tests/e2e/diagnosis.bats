#!/usr/bin/env bats
# dmg names the cause of a failure or a delay instead of waiting in silence.

load lib

teardown() {
	[ -z "${DMG_PID:-}" ] || kill "$DMG_PID" 2>/dev/null || true
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

# Appends reasons and fixes to the line of their verdict. A table's rows stay as they are.
joined_lines() {
	awk '!/^ / { joins = /^(ERROR: dmg|NOTICE):/ } { more = joins && sub(/^ +/, " "); printf "%s%s", more || NR == 1 ? "" : "\n", $0 } END { print "" }'
}

# fails_with PATTERN ARGS...: dmg ends by itself with status 1, and an error matches, joined to one line.
fails_with() {
	local pattern=$1 text rc=0
	shift
	text=$(as_default timeout "${DMG_LIMIT:-60}" "$DMG" -o "$H/conf/control.yml" "$@" 2>&1) || rc=$?
	echo "dmg $*: $rc: $text"
	[ $rc = 1 ] && joined_lines <<<"$text" | grep -v ^NOTICE | grep -qE "$pattern"
}

# all_fail_with PATTERN COMMAND...: the same for several commands at once.
all_fail_with() {
	local command pid pids=() words
	for command in "${@:2}"; do
		read -ra words <<<"$command"
		fails_with "$1" "${words[@]}" 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || return 1
	done
}

start_dmg() {
	"$DMG" -o "$H/conf/control.yml" "$@" >"$H/stdout" 2>"$H/stderr" 3>&- &
	DMG_PID=$!
}

query_is_flagged() { dmg system query 2>&1 >/dev/null | grep -q 'stale.*1 of 3 replicas answers'; }
client_connected() { [ -n "$(ss -Htn state established "dport = :$PORT")" ]; }
damage_superblock() { echo '{[' >"$H/scm0/superblock"; }

@test "an engine that cannot start, or an unreadable database, ends commands with the cause" {
	new_host
	config_line 'engine_path: /bin/false'
	start_server
	wait_until 20 await_format
	fails_with '/bin/false.*exit status 1' storage format --wait
	all_fail_with '/bin/false.*exit status 1' 'system query' '-j system query' 'system start --wait' 'pool create -s 64M tank'
	dmg system set-attr needs:no-engine

	stop_server
	find "$H/scm0/control_raft" -type f -exec shred -n 1 {} +
	start_server
	wait_until 20 grep -q 'ERROR.*control_raft' "$H/log/server.out"
	all_fail_with 'database cannot be opened.*control_raft' 'system query' 'system set-attr a:b' 'pool list' 'system stop' \
		'system leader-query' 'system erase'
	all_fail_with 'loses all pools, run dmg storage format --force' 'system erase'
}

@test "--wait waits for the named hosts and reports a refused join" {
	new_hosts 4 1
	on 3 config_set "s/^mgmt_svc_replicas.*/mgmt_svc_replicas: ['$NET.1:$PORT', '$NET.3:$PORT', '$NET.9:$PORT']/"
	on 4 config_set 's|^fault_path.*|fault_path: /rack/host4|'
	each_host start_server
	each_host wait_until 20 await_format
	for i in 1 2 3; do
		timeout "${DMG_LIMIT:-60}" "$DMG" -o "$H/conf/control.yml" storage format --wait -l "$NET.$i"
		on 1 all_joined $i
	done
	fails_with "$NET.4.*join failed.*fault domain" storage format --wait -l "$NET.4"
}

@test "a lost quorum is reported while dmg retries, and one broken replica fails nothing" {
	new_hosts_system 3
	kill_host 2
	kill_host 3
	wait_until 20 query_is_flagged
	dmg system leader-query 2>&1 >/dev/null | grep 'stale.*1 of 3 replicas answers'
	on 3 damage_superblock
	timeout 60 "$DMG" -o "$H/conf/control.yml" -j system set-attr e:f >"$H/merged" 2>&1 3>&- &
	with_json=$!
	start_dmg system set-attr a:b
	wait_until 20 grep -q '^  Only if .*lost for good.*: daos_server ms recover$' "$H/stderr"
	[ "$(grep -m1 '^    ' "$H/stderr")" = '    systemctl start daos_server' ]
	grep -q '^NOTICE: still trying: .*1 of 3 replicas answers' "$H/stderr"
	on 3 start_server
	on 2 start_server
	wait "$DMG_PID"
	DMG_PID=
	wait "$with_json"
	jq -e '.status == 0' "$H/merged"
	# This host list names the broken replica only.
	timeout 60 "$DMG" -o "$H/3/conf/control.yml" system set-attr c:d
	fails_with 'superblock' system start --wait --rank-hosts "$NET.3:$PORT"
}

@test "a killed engine, or a damaged superblock on the only replica, ends commands with the cause" {
	new_system
	dmg pool create -s 64M tank
	kill -KILL "$(engine_pids)"
	wait_until 20 rank_is 0 errored
	all_fail_with 'signal: killed' 'pool query tank' 'pool list' 'pool destroy tank' 'pool create -s 64M other'
	stop_server
	damage_superblock
	start_server
	all_fail_with 'scm0/superblock' 'system query' 'system start --wait' 'storage format --wait'
}

@test "an empty host list is refused in every form" {
	new_host
	fails_with 'empty hostlist' storage format -l ''
	fails_with 'empty hostlist' -l '' storage format
	for list in ',' ' ' ":$PORT"; do
		fails_with 'empty hostlist|invalid hostname' storage format -l "$list"
	done
	for list in '' '~' 'null' "['']" '[~]' '[]'; do
		printf 'hostlist: %s\ntransport_config: {allow_insecure: true}\n' "$list" >"$H/conf/control.yml"
		fails_with 'empty hostlist' storage format --dry-run
	done
	sed -i '1c hostlist:' "$H/conf/control.yml"
	run timeout 60 "$BIN/daos_kv" -o "$H/conf/control.yml" cont list tank
	[[ $output == *"empty hostlist"* ]]
}

@test "refusing hosts share a row, and a killed server is a closed connection" {
	new_host
	fails_with '^ *127.0.0.\[2-250\] +the server at .* refused' storage scan -l '127.0.0.[2-250]'
	start_server
	kill -STOP "$SERVER_PID"
	start_dmg -j storage scan
	wait_until 20 client_connected
	stop_server KILL
	wait_until 20 grep -q 'code = 507' "$H/stdout"
}
