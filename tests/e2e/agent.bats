#!/usr/bin/env bats
# daos_agent with a real server and TLS. tests/agent has the details of its protocol.
load lib

setup() {
	H=
	FILE=$BATS_TEST_TMPDIR/agent.yml
}
teardown() {
	[ -z "${N_HOSTS:-}" ] || end_hosts
	end_host
}

agent() { "$BIN/daos_agent" -o "$H/conf/agent.yml" "$@"; }
kv() { "$H/daos_kv" -a "$H/agent" "$@"; }
kv_as() { setpriv --reuid "$1" --regid "$1" --clear-groups "$H/daos_kv" -a "$H/agent" "${@:2}"; }

# start_agent [COMMAND PREFIX...]
start_agent() {
	mkdir -p "$H/agent" "$H/log"
	: >"$H/log/agent.out"
	chmod 0755 "$H" "$H/agent"
	install "$BIN/daos_kv" "$H" # other users may not reach the build directory
	sed 's/admin\./agent./; s/^hostlist/access_points/' "$H/conf/control.yml" >"$H/conf/agent.yml"
	echo 'fabric_ifaces: [{numa_node: 0, devices: [{iface: lo}]}]' >>"$H/conf/agent.yml"
	"$@" "$BIN/daos_agent" -o "$H/conf/agent.yml" -s "$H/agent" >"$H/log/agent.out" 2>&1 3>&- &
	export EXTRA_PIDS=$!
	wait_until 20 grep -q 'listening on' "$H/log/agent.out"
}

@test "a pool's ACL admits one ordinary user and refuses another, and neither can read the key" {
	unshare --mount setpriv --reuid 7001 true || skip "needs root"
	new_system
	# The users exist only for the agent.
	printf '%s\n' root:x:0:0::/: ana:x:7001:7001::/: bob:x:7002:7002::/: >"$H/passwd"
	printf '%s\n' root:x:0: ana:x:7001: bob:x:7002: >"$H/group"
	# shellcheck disable=SC2016
	start_agent unshare --mount sh -c 'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/group" /etc/group && exec "$@"' "$H"
	echo 'A::ana@:rw' >"$H/acl"
	dmg pool create --scm-size=64MB --acl-file "$H/acl" tank
	run setpriv --reuid 7001 --regid 7001 --clear-groups cat "$H/certs/agent.key"
	[ "$status" = 1 ]

	kv_as 7001 cont create tank box
	kv_as 7001 put -v hello tank box key
	[ "$(kv_as 7001 get tank box key)" = hello ]
	run kv_as 7002 get tank box key
	[ "$status" = 1 ]
	[[ $output == *DER_NO_PERM* ]]
}

@test "a user with a domain owns the pool that they create, and their entry applies" {
	unshare --mount true || skip "needs root"
	new_system
	echo robin@lab.example:x:0:0::/: >"$H/passwd"
	echo staff@lab.example:x:0: >"$H/group"
	# shellcheck disable=SC2016
	as_robin=(unshare --mount sh -c 'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/group" /etc/group && exec "$@"' "$H")
	start_agent "${as_robin[@]}"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	as_default "${as_robin[@]}" "$DMG" -o "$H/conf/control.yml" pool create --scm-size=64MB tank
	dmg pool get-acl tank | grep -x '# Owner: robin@lab.example'
	dmg pool get-acl tank | grep -x '# Owner Group: staff@lab.example'
	kv cont create tank box

	printf '%s\n' A::robin@lab.example:r A::EVERYONE@:rw >"$H/acl"
	dmg pool overwrite-acl --acl-file "$H/acl" tank
	run kv cont create tank other
	[[ $output == *DER_NO_PERM* ]]
	run "${as_robin[@]}" "$H/daos_kv" -o "$H/conf/kv.yml" cont create tank other
	[[ $output == *DER_NO_PERM* ]]
}

@test "a client finds a rank that joins after the client has started" {
	new_system 2
	dmg pool create --scm-size=64MB --ranks 1 tank
	dmg system stop --force --ranks 1
	dmg system exclude --ranks 1 # and so missing from the attach information
	start_agent
	kv cont create tank box 3>&- &
	client=$!
	wait_until 20 grep -q 'daos_kv' "$H/log/agent.out"
	dmg system clear-exclude --ranks 1
	dmg system start --ranks 1
	wait $client
}

lacks_quorum() { dmg system leader-query 2>&1 | grep -q '1 of 3 replicas answers'; }

@test "a pool is not reported as absent while the system starts again" {
	new_hosts_system 3
	dmg pool create --scm-size=64MB tank
	start_agent
	kv cont create tank box
	for i in 1 2 3; do kill_host $i; done
	kv put -v hello tank box key 3>&- & # with the cached addresses
	client=$!
	wait_until 20 grep -q 'used unconfirmed' "$H/log/agent.out"
	on 1 start_server # it has no quorum, and so has not replayed its log
	wait_until 20 lacks_quorum
	for i in 2 3; do on $i start_server; done
	wait $client
	[ "$(kv get tank box key)" = hello ]
}

uri() { python3 -SB -c 'import sys; sys.path.insert(0, sys.argv[1]); from wire import *
print(unpack(unpack(call(sys.argv[2], ATTACH)[1])[2][0])[2][0].decode())' "$TOP/tests/agent" "$H/agent/daos_agent.sock"; }
uri_ends_with() { [[ $(uri) == *":$1" ]]; }

client_variables() { agent -j dump-attachinfo | jq -r '.response.client_net_hint.env_vars | join(" ")'; }

@test "the server gives any agent the defaults for tcp, unless the site has its own values" {
	new_system
	start_agent
	[ "$(client_variables)" = 'FI_TCP_MAX_SAVED=4096 DAOS_CLIENT_GUARD=1 NA_OFI_OP_RETRY_TIMEOUT=15000' ]
	config_line 'client_env_vars: [DAOS_CLIENT_GUARD=0, A=b, FI_TCP_MAX_SAVED=64, NA_OFI_OP_RETRY_TIMEOUT=9]'
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	[ "$(client_variables)" = 'DAOS_CLIENT_GUARD=0 A=b FI_TCP_MAX_SAVED=64 NA_OFI_OP_RETRY_TIMEOUT=9' ]
}

@test "commands, a killed client and a reformat" {
	new_system
	start_agent
	[ "$(agent server-version | tail -n 1)" = "DAOS Control Server version 2.8.0" ]
	[ "$(agent -j dump-attachinfo | jq -r '.response.rank_uris[0].uri')" = "$(uri)" ]
	dmg pool create --scm-size=64MB tank
	kv cont create tank box

	# The client holds its pool handle while it waits for a reader of the value.
	head -c 1000000 /dev/zero | kv put tank box key
	mkfifo "$H/pipe"
	"$H/daos_kv" -a "$H/agent" get tank box key >"$H/pipe" 3>&- &
	{ head -c 1 >/dev/null && kill -KILL $!; } <"$H/pipe"
	wait_until 20 grep -q 'cleaning up 1 leaked handles from pid:[0-9]* (daos_kv)' "$H/log/agent.out"
	[ "$(grep -c 'cleaning up' "$H/log/agent.out")" = 1 ]
	wait_until 20 dmg pool destroy --recursive tank # refused while a handle is open

	port=$(free_port)
	stop_server
	rm -rf "$H"/scm0/*
	config_set "s/fabric_iface_port: .*/fabric_iface_port: $port/"
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	uri_ends_with "$port"
	dmg pool create --scm-size=64MB tank
	kill -HUP "$EXTRA_PIDS"
	wait_until 20 grep -q 'reloaded the certificates' "$H/log/agent.out"
	kv cont create tank box

	kill -TERM "$EXTRA_PIDS"
	wait "$EXTRA_PIDS"
	sed -i 's/^name:.*/name: other/' "$H/conf/control.yml"
	rmdir "$H/agent"
	start_agent
	run kv cont list tank
	[[ $output == *DER_CONTROL_INCOMPAT* ]]
}

@test "a reload takes the new access_points of the same system, and keeps the old ones after an error" {
	new_system
	dmg pool create --scm-size=64MB tank
	start_agent
	kill -TERM "$EXTRA_PIDS"
	wait "$EXTRA_PIDS"
	cp "$H/conf/agent.yml" "$H/good.yml"
	sed -i "s/^hostlist:.*/hostlist: ['127.0.0.1:$(free_port)']/" "$H/conf/control.yml"
	start_agent
	# reload_with SED_SCRIPT LOG_TEXT
	reload_with() {
		sed "$1" "$H/good.yml" >"$H/conf/agent.yml"
		kill -HUP "$EXTRA_PIDS"
		wait_until 20 grep -q "$2" "$H/log/agent.out"
	}
	reload_with 's/^name:.*/name: other/' 'previous access_points stay in use: name has changed'
	reload_with '' 'reloaded access_points'
	reload_with 's/^access_points:.*/access_points: []/' 'previous access_points stay in use: .*is empty'
	kv cont create tank box
}

@test "config check reports every problem with its line, and start the first" {
	printf '%s\n' 'acces_points: [a]' 'telemetry_enabled: true' 'credential_config: {cache_expiration: soon}' >"$FILE"
	run daos_agent config check -o "$FILE"
	[ "$status" = 1 ]
	[[ $output == *agent.yml:1:*"did you mean access_points?"*agent.yml:2:*agent.yml:3:*"3 problems found"* ]]
	run daos_agent -o "$FILE"
	[ "$status" = 1 ]
	[[ $output == "ERROR: daos_agent: failed to load agent configuration: "*"line 1"* ]]

	printf '%s\n' 'telemetry_port: 9192' 'telemetry_enabled: true' 'telemetry_enabled_procs: "(a"' >"$FILE"
	run daos_agent config check -i -o "$FILE"
	[[ $output == *agent.yml:3:*"invalid regular expression"* ]]

	echo 'access_points: 127.0.0.1' >"$FILE"
	run daos_agent config check -i -o "$FILE"
	[[ $output == *"1 problem found" ]]
}

@test "config check finds what this host lacks" {
	printf '%s\n' "log_file: $BATS_TEST_TMPDIR/none/log" "runtime_dir: $BATS_TEST_TMPDIR/none" \
		'fabric_ifaces: [{numa_node: 0, devices: [{iface: lo}, {iface: missing0}]}]' >"$FILE"
	run daos_agent config check -i -o "$FILE"
	[ "$status" = 0 ]
	[[ $output == *agent.yml:1:*notice:*agent.yml:2:*notice:*agent.yml:3:*"missing0 is not an interface"* ]]
	[ "${#lines[@]}" = 4 ]
	[[ ${lines[3]} == *"apart from the notices" ]]

	echo 'include_fabric_ifaces: [lo, missing0]' >"$FILE"
	run daos_agent config check -i -o "$FILE"
	[[ $output == *agent.yml:1:*"missing0 is not an interface"* ]]
	echo 'fabric_ifaces: [{numa_node: 0, devices: []}]' >"$FILE"
	run daos_agent config check -i -o "$FILE"
	[[ $output == *agent.yml:1:*"has no devices"* ]]
}

@test "without a configuration file the defaults apply" {
	[ ! -e /etc/daos/daos_agent.yml ] || skip "this host has a configuration"
	run daos_agent config check
	[ "$status" = 1 ]
	cd "$BATS_TEST_TMPDIR"
	"$BIN/daos_agent" -i -s . >out 2>&1 3>&- &
	pid=$!
	wait_until 20 grep -q 'listening on' out
	kill -TERM $pid
	wait $pid
	grep -q 'the defaults apply' out
}

@test "bad certificates, a missing directory and an unknown command stop the start" {
	make_certs
	certs=$BATS_FILE_TMPDIR/certs
	echo "transport_config: {ca_cert: $certs/daosCA.crt, cert: $certs/agent.crt, key: $certs/server.key}" >"$FILE"
	run daos_agent config check -o "$FILE"
	[ "$status" = 1 ]
	run daos_agent -o "$FILE"
	[[ $output == *"Unable to load Certificate Data"*server.key* ]]
	run daos_agent -i -o "$FILE" -s "$BATS_TEST_TMPDIR/none"
	[[ $output == *"socket directory $BATS_TEST_TMPDIR/none"* ]]
	run daos_agent frobnicate
	[ "$status" = 1 ]
	[ "$output" = 'ERROR: daos_agent: unknown command "frobnicate"' ]
}

@test "the agent connects with the certificates of its start, with and without a crypto policy" {
	new_system
	dmg pool create --scm-size=64MB tank
	printf '%s\n' openssl_conf=a '[a]' ssl_conf=b '[b]' system_default=c '[c]' MinProtocol=TLSv1.3 >"$H/policy.cnf"
	for conf in /dev/null "$H/policy.cnf"; do
		start_agent env OPENSSL_CONF="$conf"
		mv "$H/certs/agent.key" "$H/moved.key"
		kv cont create tank "box-${conf##*/}"
		mv "$H/moved.key" "$H/certs/agent.key"
		kill "$EXTRA_PIDS"
		wait "$EXTRA_PIDS"
	done
}

@test "version, net-scan, dump-topology and support collect-log" {
	[ "$(daos_agent version)" = "DAOS Agent version 2.8.0" ]
	daos_agent -j net-scan | jq -e '.response[].HostSet == "localhost"'
	cd "$BATS_TEST_TMPDIR"
	echo "log_file: $PWD/agent.log" >"$FILE"
	echo line | tee agent.log >client.log.12
	D_LOG_FILE=$PWD/client.log daos_agent -i -o "$FILE" support collect-log -t "$PWD/out"
	ls out/*/{AgentConfig/agent.yml,AgentLogs/agent.log,ClientLogs/client.log.12,GenSystemInfo/df_h}
	grep -q 'NUMA Node' out/*/DaosAgentCmdInfo/daos_agent_dump-topology
}
