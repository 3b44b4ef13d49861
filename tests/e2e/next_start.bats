#!/usr/bin/env bats
# A running server knows whether it could start again. Each verdict is compared with a real start.
bats_require_minimum_version 1.5.0
load lib
load reexec

teardown() { end_host; }

obstacle() { dmg_json system health --refresh 2>/dev/null | jq -r '.response.problems[] | select(.id == "CONFIG_INVALID") | .summary'; }
has_obstacle() { [[ $(obstacle) == *"$1"* ]]; }
has_no_obstacle() { [ -z "$(obstacle)" ]; }

# What health says | an edit that the server does not start with
edits() {
	cat <<-TABLE
		it has errors|s/^mgmt_svc_replicas: \[/&127.0.0.2, /
		it has errors|s/targets: 1/targets: 0/
		it has errors|s/^port:.*/port: 70000/
		absent0|s/fabric_iface: lo/fabric_iface: absent0/
		absent0|1i control_iface: absent0
		$H/absent|1i fault_cb: $H/absent
		control_log_file $H/absent/server.log|s,log/server.log,absent/server.log,
		socket_dir $H/absent|s,^socket_dir:.*,socket_dir: $H/absent,
		absent.crt|s,server.crt,absent.crt,
	TABLE
}

@test "health names each edit that a start refuses, and none that it accepts" {
	local text edit
	new_system
	cp "$H/conf/server.yml" "$H/original.yml"
	while IFS='|' read -r -u 7 text edit; do
		echo "$edit"
		sed "$edit" "$H/original.yml" >"$H/conf/server.yml"
		wait_until 10 has_obstacle "$text"
		run -1 dmg system maintenance enter 127.0.0.1 --dry-run
		[[ $output == *STOP_CANNOT_START* ]]
	done 7< <(edits)
	sed 's/log_mask: INFO/log_mask: ERR/' "$H/original.yml" >"$H/conf/server.yml"
	wait_until 10 has_no_obstacle

	stop_server
	while IFS='|' read -r -u 7 text edit; do
		echo "$edit"
		sed "$edit" "$H/original.yml" >"$H/conf/server.yml"
		run_server
		[ "$status" = 1 ]
	done 7< <(edits)
}

@test "health names an address, a provider and a system's name that the host cannot start with" {
	local text edit
	new_system
	cp "$H/conf/server.yml" "$H/original.yml"
	while IFS='|' read -r -u 7 text edit; do
		sed "$edit" "$H/original.yml" >"$H/conf/server.yml"
		wait_until 10 has_obstacle "$text"
		run -1 dmg system maintenance enter 127.0.0.1 --dry-run
		[[ $output == *STOP_CANNOT_START* ]]
	done 7<<-'TABLE'
		no interface has control_addr 192.0.2.99|/^control_addr:/d; s/^port:.*/&\ncontrol_addr: 192.0.2.99/
		has no RDMA device|s/^provider:.*/provider: ofi+verbs/
		but name is other|/^name:/d; s/^port:.*/&\nname: other/
	TABLE
}

@test "the command line counts, and so does what the unchanged file names" {
	new_host
	mkdir "$H/engine"
	ln -s "$BIN/daos_engine" "$H/engine/program"
	config_line "engine_path: $H/engine/program"
	config_set 's/targets: 1/targets: 0/; s,log/engine0.log,engine/log,'
	start_server --targets 1 --auto-format
	await_ranks 1
	config_line '# a comment'
	has_no_obstacle
	reexec

	mv "$H/certs/server.key" "$H/key"
	wait_until 10 has_obstacle server.key
	dmg system rolling-restart --dry-run # the server stays up
	mv "$H/key" "$H/certs/server.key"

	ln -sf "$(type -P true)" "$H/engine/program"
	wait_until 10 has_obstacle 'engine 0: the embedded engine wrote this storage'
	rm -r "$H/engine"
	run -1 dmg system rolling-restart
	[[ $output == *STOP_CANNOT_START*"rank 0 could not start again"*engine_path* ]]

	# A correction reaches the engine only with a reexec.
	config_set '/^engine_path:/d; s,engine/log,log/engine0.log,'
	wait_until 10 has_no_obstacle
	run -1 dmg system rolling-restart
	run -1 dmg system maintenance enter 127.0.0.1 --dry-run
	[[ $output == *STOP_CANNOT_START*reexec* ]]
	reexec
	dmg system rolling-restart
}
