#!/usr/bin/env bats
# Joins that must not affect other ranks, and the names by which servers know each other.
bats_require_minimum_version 1.5.0
load lib

teardown() {
	if [ "${N_HOSTS:-0}" -gt 0 ]; then end_hosts; else end_host; fi
}

logged() { grep -q -- "$1" "$H/log/server.out"; }

format_host() {
	on "$1" start_server
	on "$1" wait_until 20 await_format
	dmg storage format -l "$NET.$1"
}

# private_hosts_file LINE...: servers started afterwards see these lines as /etc/hosts.
private_hosts_file() {
	unshare --mount true || skip "needs a mount namespace"
	printf '%s\n' "$@" >"$H/hosts"
	# shellcheck disable=SC2016 # the inner shell expands $1
	unshare --mount sh -c 'mount --bind "$1" /etc/hosts && touch "$1.ready" && exec sleep infinity' sh "$H/hosts" 3>&- &
	export HOST_NS=$! EXTRA_PIDS=$! RESOLV_MULTI=on
	wait_until 20 test -e "$H/hosts.ready"
}

# start_refused REPLICAS TEXT
start_refused() {
	local out status=0
	config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [$1]/"
	out=$(timeout 10 nsenter --target "$HOST_NS" --mount --root --wd "$BIN/daos_server" start -o "$H/conf/server.yml" 2>&1) || status=$?
	echo "$out"
	[ "$status" = 1 ] && [[ $out == *"$2"* ]]
}

@test "a host with a fault domain label is refused by a system without labels" {
	new_hosts 2 1
	on 2 config_set 's|^fault_path:.*|fault_path: /node=b|'
	format_host 1
	await_ranks 1
	format_host 2
	on 2 wait_until 10 logged "don't match system labels"
	on 2 wait_until 10 logged '^ERROR: &&& RAS id: .engine_died' || [ -e /dev/log ]
	dmg system stop
	dmg system start
	rank_is 0 joined
}

@test "a host that claims another host's rank affects neither that rank nor the first replica" {
	new_hosts 2 1
	on 1 config_line "engine_path: /bin/false"
	format_host 1
	# A superblock left over from another system.
	printf '%s\n' 'version: 1' 'uuid: 11111111-0000-4000-8000-000000000000' 'system: daos_server' 'rank: 0' \
		'uri: ""' 'validrank: true' 'hostfaultdomain: /host2' >"$H/2/scm0/superblock"
	on 2 start_server
	await_ranks 1
	on 1 stop_server
	on 1 config_set /engine_path/d
	on 1 start_server
	wait_until 15 rank_is 1 joined
	on 1 wait_until 20 logged 'is ready'
	# A copy of host 1's superblock, as on a cloned machine.
	on 2 stop_server
	rm -r "$H"/2/scm0/*
	cp "$H/1/scm0/superblock" "$H/2/scm0"
	on 2 start_server
	on 2 wait_until 20 logged 'exited with status'
	on 2 logged 'rank 1 belongs to another host'
	dmg system set-attr a:b
	rank_is 1 joined
}

@test "a sole replica whose name is 127.0.1.1 serves, and host lists match any address of a name" {
	new_host
	private_hosts_file '127.0.1.1 debian' '127.0.0.9 several' '127.0.1.1 several'
	config_set 's/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [debian]/'
	start_server --auto-format
	wait_until 15 engines_ready 1
	[ "$(dmg_json system query --rank-hosts "several:$PORT" | jq '.response.members[0].rank')" = 0 ]
}

@test "a host that is listed by name has that name on a terminal in our commands, and counts once when it is down" {
	new_hosts_system 2 1
	private_hosts_file "$NET.1 host1" "$NET.2 host2"
	write_control "'host[1-2]'"
	named() { nsenter --target "$HOST_NS" --mount --root --wd script -qec "stty cols 60; $DMG -o $H/conf/control.yml system $*" /dev/null </dev/null; }
	named replica list | grep -E "^$NET.1:$PORT .* host1"
	run -0 named query -v
	[[ $output == *"$NET.2:$PORT "*Joined* && $output != *' host2'* ]] # as in DAOS 2.8
	run -0 named leader-query
	[[ $output == *"Current Leader: $NET.1:$PORT"* && $output != *host1* ]]
	run -0 named events
	[[ ${#lines[@]} -gt 1 && $(tr -d '\r' <<<"$output" | wc -L) -le 60 ]]
	on 2 stop_server
	run -1 named certificates
	[[ $output == *'1 host had errors'* ]]
}

@test "a server does not start when it would disagree with the others on a replica's address" {
	new_host
	private_hosts_file '127.0.0.3 c' '127.0.0.33 c' '127.0.0.3 alias' '127.0.1.1 debian'
	start_refused 'c, alias, 127.0.0.4' 'and so does c'
	start_refused 'debian, 192.0.2.1, 192.0.2.2' 'a loopback address'
	config_line 'control_addr: 127.0.0.33'
	start_refused c 'this server has 127.0.0.33'
	run nsenter --target "$HOST_NS" --mount --root --wd "$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	[ "$status" = 1 ]
	[[ $output == *'this server has 127.0.0.33'* ]]
}

@test "--rank-hosts finds a host by a name that only dmg resolves, as maintenance does" {
	unshare --mount true || skip "needs a mount namespace"
	new_system
	dmg pool create --scm-size 32M tank
	echo '127.0.0.1 fresh' >"$H/hosts"
	with_names() {
		# shellcheck disable=SC2016 # the inner shell expands them
		unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$H/hosts" "$DMG" -o "$H/conf/control.yml" "$@"
	}
	with_names system query --rank-hosts "fresh:$PORT" | grep Joined
	with_names system extend --dry-run --rank-hosts "fresh:$PORT"
	with_names system stop --force --rank-hosts "fresh:$PORT"
	rank_is 0 stopped
	with_names system exclude --rank-hosts "fresh:$PORT" </dev/null
	rank_is 0 adminexcluded
	run with_names system extend --rank-hosts "nosuch.invalid:$PORT"
	[[ $status == 1 && $output == *'cannot resolve'* && $output != *format* ]]
}

@test "the replica commands find a host by a name that only dmg resolves" {
	unshare --mount true || skip "needs a mount namespace"
	new_hosts 3
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format --wait
	wait_until 20 replicas_added 2
	printf '%s\n' "$NET.2 second" "$NET.3 third" >"$H/hosts"
	replica() {
		# shellcheck disable=SC2016 # the inner shell expands them
		unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$H/hosts" \
			"$DMG" -o "$H/conf/control.yml" -j system replica "$@"
	}
	replica transfer second | grep -F "$NET.2:$PORT"
	run -1 replica remove nosuch.invalid
	[[ $output == *'nosuch.invalid has no IPv4 address'* ]]
	replica remove third | jq -e --arg gone "$NET.3:$PORT" '.response.replicas | length == 2 and all(. != $gone)'
	replica add third | jq -e '.response.replicas | length == 3'
}
