#!/usr/bin/env bats
# dmg's session cache, connections that servers keep, and hung servers, on one system of three hosts.
load lib

setup() { H=; }
teardown() {
	[ -z "$H" ] || kill -CONT "${HOSTS[@]}"
	end_hosts
}

# The connections that the server of host $1 has opened to the control port of host $2.
connections_of() { ss -Htnp state established dst "$NET.$2:$PORT" | awk -v pid="pid=${HOSTS[$1]}," '$0 ~ pid { print $3 }'; }
cache_files() { find "$1" -type f | wc -l; }

check_session_cache() {
	local i pids=() file inode
	local -x XDG_RUNTIME_DIR=$H/runtime HOME=$H/home
	mkdir "$XDG_RUNTIME_DIR" "$HOME"
	as_default() { "$@"; } # keeps that HOME
	DMG_SESSION_CACHE=off dmg system query
	(cd "$HOME" && DMG_SESSION_CACHE='' dmg system query)
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/e2e/api_example" "$H/conf/control.yml" "$H/conf/kv.yml"
	[ "$(cache_files "$XDG_RUNTIME_DIR")" = 0 ]

	for ((i = 0; i < 8; i++)); do
		env -u DMG_SESSION_CACHE "$DMG" -o "$H/conf/control.yml" storage scan >/dev/null &
		pids+=($!)
	done
	for i in "${pids[@]}"; do
		wait "$i"
	done
	[ "$(cache_files "$XDG_RUNTIME_DIR/dmg")" = 1 ]
	[ "$(cache_files "$HOME")" = 0 ]

	# A full handshake would bring a new session, and with it a new file.
	file=$(echo "$XDG_RUNTIME_DIR"/dmg/*)
	ln "$file" "$H/earlier"
	inode=$(stat -c %i "$file")
	DMG_SESSION_CACHE=$XDG_RUNTIME_DIR/dmg dmg storage scan
	[ "$(stat -c %i "$file")" = "$inode" ]
	kill -HUP "${HOSTS[1]}"
	wait_until 20 grep -q 'certificates reloaded' "$H/1/log/server.log"
	DMG_SESSION_CACHE=$XDG_RUNTIME_DIR/dmg dmg storage scan
	[ "$(stat -c %i "$file")" != "$inode" ]
}

check_rejoin_needs_no_connection() {
	local leader=$1 follower=$2 before
	before=$(connections_of "$follower" "$leader")
	[ -n "$before" ]
	dmg system stop
	dmg system start
	wait_until 30 all_joined 3
	connections_of "$follower" "$leader" | grep -qxF "$before"
}

check_hung_follower() {
	local address=$NET.$1:$PORT
	kill -STOP "${HOSTS[$1]}"
	dmg system set-attr follower:hangs
	[[ $(dmg system leader-query) == *"Unresponsive Replicas: $address"* ]]
	dmg system replica list | grep "^$address .*no answer"
	run dmg storage scan
	[ "$status" = 1 ]
	grep "^ *$NET.$1 .*does not answer" <<<"$output"
	kill -CONT "${HOSTS[$1]}"
}

# Only the server beside the pool's leader is needed, to check the credential.
check_reads_with_each_server_hung() {
	local i failed=0
	for i in 1 2 3; do
		kill -STOP "${HOSTS[$i]}"
		timeout 19 "$DMG" -o "$H/conf/control.yml" system set-attr "hung:$i"
		run daos_kv -o "$H/conf/kv.yml" get tank box key
		kill -CONT "${HOSTS[$i]}"
		[ "${lines[-1]}" != value ] || continue
		[[ $output == *"daos_server of rank "?" on host $(uname -n) "*"may hang"* ]]
		failed=$((failed + 1))
	done
	[ "$failed" -le 1 ]
}

@test "sessions are cached, connections are kept, and a hung server delays nothing" {
	local leader
	new_hosts_system 3
	leader=$(leader_host)
	check_rejoin_needs_no_connection "$leader" $((leader % 3 + 1))
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	daos_kv -o "$H/conf/kv.yml" cont create tank box
	echo value | daos_kv -o "$H/conf/kv.yml" put tank box key
	check_session_cache
	check_hung_follower $(($(leader_host) % 3 + 1))
	check_reads_with_each_server_hung
}

@test "the port stays open while a server restarts after an erase" {
	local before
	new_hosts_system 1 1
	listener() { ss -Hltne "sport = :$PORT" 2>/dev/null | grep -o 'ino:[0-9]*'; }
	restarted() { [ "$(grep -c 'listening on' "$H/1/log/server.out")" = 2 ]; }
	before=$(listener)
	dmg system stop
	dmg system erase
	wait_until 20 restarted
	[ "$(listener)" = "$before" ]
}
