#!/usr/bin/env bats
# A host keeps its ranks, its replica and its data under a new address. A clone gets none of them.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

logged() { grep -q "$1" "$H/log/server.out"; }
kv() { "$BIN/daos_kv" -o <(sed 's/admin\./agent./' "$H/conf/control.yml") "$@"; }
put_values() {
	dmg system set-prop self_heal:none
	dmg pool create --scm-size 32M tank >/dev/null
	kv cont create tank box
	for key in a b c; do
		kv put -v $key tank box $key
	done
}
# The list needs every rank of the pool.
values_are_intact() { [ "$(kv list tank box | wc -l) $(kv get tank box a)" = '3 a' ]; }
# readdress OLD NEW: replaces a host number in the configuration, and all fabric ports.
readdress() {
	local port
	config_set "s/$NET.$1/$NET.$2/"
	while read -r port; do
		config_set "s/fabric_iface_port: $port/fabric_iface_port: $(free_port)/"
	done <<<"$(sed -n 's/.*fabric_iface_port: //p' "$H/conf/server.yml")"
}
# refused TEXT ARGUMENTS...
refused() {
	run dmg system set-address "${@:2}"
	echo "$output"
	[[ $status == 1 && $output == *"$1"* ]]
}

@test "the only replica moves with two engines, by the command in the join error" {
	new_host 2
	config_line "control_addr: $NET.1"
	start_server --auto-format
	await_ranks 2
	put_values
	stop_server
	readdress 1 9
	write_control "'$NET.9'"
	start_server
	wait_until 30 logged "dmg system set-address $NET.1:$PORT $NET.9:$PORT"
	refused 'not a numeric address' host1 "$NET.9"
	refused 'start daos_server at' "$NET.1" "$NET.8"
	output=$(dmg system set-address "$NET.1:$PORT" "$NET.9:$PORT")
	[[ $output == *'dmg system health'* && $output != *reintegrate* ]]
	all_joined 2
	values_are_intact
	refused 'nothing to move' "$NET.77" "$NET.9"
	dmg system stop --force # as if the command had been interrupted
	[ "$(dmg_json system set-address "$NET.1" "$NET.9" | jq -r .response.ranks)" = 0-1 ]
}

@test "one of three replicas moves, and its clone cannot take or disturb its rank" {
	new_hosts 4
	for i in 1 2 3; do
		on $i start_server --auto-format
	done
	await_ranks 3
	wait_until 20 replicas_added 2
	put_values

	cp -a "$H"/1/scm0/{superblock,.daos_format} "$H/4/scm0"
	on 4 config_set 's,/host4,/host1,'
	on 4 start_server
	on 4 wait_until 20 logged 'exited with status'
	refused 'nothing to move' "$NET.3" "$NET.2"
	refused 'rank 0 is running' --force "$NET.1" "$NET.4"
	all_joined 3
	on 1 stop_server
	refused 'is a replica' "$NET.1" "$NET.4"
	on 4 stop_server

	on 1 readdress 1 9
	on 1 start_server
	dmg system set-address "$NET.1" "$NET.9"
	all_joined 3
	values_are_intact
	[ "$(dmg_json system replica list | jq -r '.response.replicas[].address' | sort | xargs)" = \
		"$NET.2:$PORT $NET.3:$PORT $NET.9:$PORT" ]
	kill_host 2
	dmg system set-attr quorum:yes

	kill_host 3
	run "$BIN/daos_server" ms export -o "$H/3/conf/server.yml"
	[[ $status == 1 && $output == *"lacks $NET.9:$PORT"*"$NET.1:$PORT is no longer a replica"* ]]
	on 3 config_set "/^mgmt_svc_replicas/s/$NET.1/$NET.9/"
	"$BIN/daos_server" ms export -o "$H/3/conf/server.yml"
}

@test "all replicas move at once, after a recovery on one" {
	new_hosts_system 3
	put_values
	dmg system stop
	each_host stop_server
	for i in 1 2 3; do each_host config_set "s/$NET\.$i\b/$NET.1$i/"; done
	write_control "'$NET.[11-13]'"
	on 2 start_server # too early
	on 1 "$BIN/daos_server" ms recover -f -o "$H/1/conf/server.yml"
	# The old addresses are silent, as on a real network, until the test's process ends.
	python3 -c 'import os, select, socket, sys
held = [socket.create_server((host, int(sys.argv[2]))) for host in sys.argv[3:]]
select.select([os.pidfd_open(int(sys.argv[1]))], [], [])' $$ "$PORT" "$NET".{1,2,3} >/dev/null 2>&1 3>&- &
	for i in 1 3; do on $i start_server; done
	wait_until 30 grep -q 'opening -> comparing' "$H/3/log/server.out"
	for i in 1 2 3; do dmg system set-address "$NET.$i" "$NET.1$i"; done
	all_joined 3
	values_are_intact
	[ "$(dmg_json system replica list | jq -r '.response.replicas[] | select(.state == "running") | .address' | sort | xargs)" = \
		"$NET.11:$PORT $NET.12:$PORT $NET.13:$PORT" ]
}
