#!/usr/bin/env bats
# Which hosts a list names: see "Options, hosts and files" in docs/reference/commands.md.
bats_require_minimum_version 1.5.0
load lib

teardown() { end_hosts; }

# named_system NAME...: host I reports the Ith name. The servers resolve the names of $H/servers.hosts.
named_system() {
	local i
	unshare --mount --uts true || skip "needs mount and UTS namespaces"
	new_hosts $# 1
	: >"$H/servers.hosts"
	: >"$H/admin.hosts"
	for ((i = 1; i <= $#; i++)); do
		on $i start_as "${!i}" "$H/servers.hosts"
	done
	dmg storage format --wait
}

start_as() {
	# shellcheck disable=SC2016 # the inner shell expands them
	STATE_DIRECTORY=$H/run unshare --mount --uts sh -c 'hostname "$0" && mount --bind "$1" /etc/hosts && shift && exec "$@"' \
		"$1" "$2" "$BIN/daos_server" start -o "$H/conf/server.yml" >"$H/log/server.out" 2>&1 3>&- &
	# shellcheck disable=SC2034 # lib.bash uses it
	SERVER_PID=$!
	wait_until 20 server_listening
	wait_until 20 await_format
}

# admin ARGUMENT...: dmg, which resolves only the names of $H/admin.hosts.
admin() {
	# shellcheck disable=SC2016 # the inner shell expands them
	RESOLV_MULTI=on unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$H/admin.hosts" \
		"$DMG" -o "$H/conf/control.yml" "$@"
}

in_maintenance() { dmg_json system maintenance list | jq -r '[.response.reservations[].host | split(":")[0]] | sort | join(" ")'; }
queried() { admin -j system query --hosts "$1" | jq -r '[.response.members[].addr | split(":")[0]] | sort | join(" ")'; }

@test "a list with several ranges in a name is taken wholly or not at all" {
	named_system head r1n1 r1n2 r2n1 r2n2
	all="$NET.2 $NET.3 $NET.4 $NET.5"
	for list in 'r[1-2]n[1-2]' $'r1n1\nr1n2\nr2n1\nr2n2' $'\xef\xbb\xbfr1n1\r\nr1n2\r\nr2n1\r\nr2n2\r'; do
		[ "$(queried "$list")" = "$all" ]
		admin -j system hosts "$list" | jq -e '.response.hosts | length == 4'
		admin -j system maintenance plan "$list" | jq -e '.response.steps | length == 4'
	done
	run -1 admin system hosts $'\xff\xfer1n1'
	[[ $output == *'the text is UTF-16LE'* ]]
	run -1 admin system maintenance enter 'r[1-3]n[1-2]'
	[[ $output == *'r3n1 is neither a replica nor the host of a rank'* && -z $(in_maintenance) ]]
	run -0 admin system maintenance enter 'r[1-2]n[1-2]' --force
	[[ ${lines[-1]} == 'r[1-2]n[1-2]: in maintenance; the hosts may be shut down' && $(in_maintenance) == "$all" ]]

	echo "$NET.2 www" >"$H/admin.hosts"
	run -0 admin system maintenance enter www --force --dry-run
	[[ ${lines[-1]} == "www: "*" ($NET.2:$PORT)" ]]
}

@test "our commands refuse a name that could mean two hosts, and those of DAOS 2.8 keep their choice" {
	named_system node1 node2 node2
	printf '%s\n' "$NET.2 node2" "$NET.2 both" "$NET.3 both" | tee "$H/servers.hosts" >"$H/admin.hosts"
	echo "$NET.2 moved" >>"$H/admin.hosts"
	echo "$NET.3 moved" >>"$H/servers.hosts"
	for command in remove 'remove --dry-run' 'maintenance enter' 'maintenance exit' 'maintenance plan' ok-to-stop hosts \
		'rolling-restart --hosts' 'extend --hosts' 'events --hosts' 'mute RANK_NOT_JOINED --for 1h --hosts' \
		'unmute RANK_NOT_JOINED --hosts' 'replica add' 'replica remove' 'replica transfer' 'replica choose' 'certificates -l' \
		"set-address $NET.9"; do
		# shellcheck disable=SC2086 # several words
		run admin system $command node2
		echo "$command: $output"
		[[ $status = 1 && $output == *"node2 could mean $NET.2:$PORT or $NET.3:$PORT"* ]]
	done
	for name in both "moved:$PORT"; do
		run -1 admin system remove "$name"
		[[ $output == *"$name could mean $NET.2:$PORT or $NET.3:$PORT"* ]]
	done
	[ -z "$(in_maintenance)" ]
	all_joined 3
	[ "$(queried node2)" = "$NET.2" ]
	[ "$(queried 'node[1-2]')" = "$NET.1 $NET.2" ]
	admin system ok-to-stop "$NET.3"
}
