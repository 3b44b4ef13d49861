#!/usr/bin/env bats
# daos_server reexec: the server replaces its program while its engines keep running.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load reexec

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

new_installed_system() {
	use_installed_programs
	start_installed --auto-format
	await_ranks "$1"
	ENGINES=$(engine_pids)
	MEMBERS=$(members)
}

is_unharmed() { [ "$(engine_pids)" = "$ENGINES" ] && [ "$(members)" = "$MEMBERS" ]; }

# refused TEXT [OPTION...]: the command fails with that text, and the server was not executed again.
refused() {
	local before
	before=$(grep -c 'listening on' "$H/log/server.log")
	run -1 reexec "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]] && [ "$(grep -c 'listening on' "$H/log/server.log")" = "$before" ]
}

# refused_config 'SED EXPRESSION' TEXT
refused_config() {
	cp "$H/conf/server.yml" "$H/good.yml"
	config_set "$1"
	refused "$2"
	cp "$H/good.yml" "$H/conf/server.yml"
}

upcall() { "$LIB/srv_upcall" "$H/run/daos_server.sock" "$@"; }
has_events() { [ "$(dmg system events --count all | grep -cw "$2")" = "$1" ]; }
is_zombie() { grep -q '^State:.Z' "/proc/$1/status"; }
# Without the files of the database, whose number depends on the moment.
descriptors() { find "/proc/$SERVER_PID/fd" -type l ! -lname "$H/scm0/*" ! -lname 'anon_inode:*' | wc -l; }
has_descriptors() { [ "$(descriptors)" -le "$1" ]; }

go_astray_and_back() {
	local i # bats' run changes it
	"$TOP/scripts/make-certificates" --key ec:P-256 "$H/other"
	cat "$H/certs/daosCA.crt" >>"$H/other/daosCA.crt" # a step of a change of CA that the others have missed
	config_set "s|$H/certs/|$H/other/|"
	run -1 reexec
	[[ $output == *'has found no leader'* ]]
	config_set "s|$H/other/|$H/certs/|"
	reexec --timeout 10
}

@test "the server keeps the path of a linked configuration whose target is replaced" {
	new_host
	cd "$H/conf"
	mkdir v1 v2
	mv server.yml v1
	ln -s v1/server.yml server.yml
	start_server --auto-format -o ./server.yml
	await_ranks 1
	cp v1/server.yml v2
	ln -sf v2/server.yml server.yml
	rm -r v1
	run -0 "$BIN/daos_server" reexec -o server.yml
	[[ $output == *"with $H/conf/server.yml"* ]]
	sed -i 's/targets: 1/targets: 2/' v2/server.yml
	run -1 "$BIN/daos_server" reexec -o "$H/conf/server.yml"
	[[ $output == *"$H/conf/server.yml changes keys"* && $output != *v2/* ]]
}

@test "three hosts are upgraded in turn under load, and no request fails" {
	AGENT_KEY=rsa:2048 new_hosts 3
	use_installed_programs
	each_host start_installed --auto-format
	await_ranks 3
	wait_until 60 replicas_added 2
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	"$BIN/daos_kv" -o "$H/conf/kv.yml" cont create tank box
	local engines before first load i
	engines=$(each_host engine_pids)
	before=$(members)
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box "$H/conf/control.yml" >"$H/load" 3>&- &
	load=$!
	wait_until 60 grep -q running "$H/load"

	upgrade
	first=$(leader_host)
	for i in 0 1 2; do
		on $(((first + i - 1) % 3 + 1)) reexec
	done
	kill "$load"
	wait "$load"
	cat "$H/load"
	grep -qP '^io_failures\t0\t' "$H/load"
	grep -qP '^control_failures\t0\t' "$H/load"
	each_host runs_installed_file
	[ "$(each_host engine_pids)" = "$engines" ]
	[ "$(members)" = "$before" ]
	dmg_json pool query tank | jq -e '.response.disabled_targets == 0'
	wait_until 60 has_events 3 server_reexec
	# The leader stepped down before its exec.
	sed '/executing /q' "$H/$first/log/server.log" | grep -q 'no longer leads'

	# A replica that a reexec has cut off from the others can go back, and must then have a leader.
	on 1 go_astray_and_back
	[ "$(each_host engine_pids)" = "$engines" ]

	# Without quorum, a replica could not apply its log again. This follower has not noticed the loss yet.
	first=$(leader_host)
	kill_host $((first % 3 + 1))
	kill_host "$first"
	on $(((first + 1) % 3 + 1)) refused 'did not become idle' --timeout 0
}

@test "a bad program, configuration or certificate is refused, and a failed start falls back" {
	new_host
	new_installed_system 1

	rm "$INSTALLED/daos_server"
	refused 'cannot be executed: No such file'
	echo damaged | install_script
	refused 'cannot be executed: Exec format error'
	printf '#!/bin/sh\nexit 0\n' | install_script
	refused 'does not support reexec'
	printf '#!/bin/sh\nkill -KILL $$\n' | install_script
	refused 'signal: killed'

	upgrade
	refused_config '1i prot: 1' prot
	refused_config 's/targets: 1/targets: 2/; s/^port:.*/port: 1/' 'need a restart: port, engines[0].targets'
	refused_config 's/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [192.0.2.1]/' 'replica address of this host would change'
	refused_config 's/server\.key/missing.key/' missing.key
	refused_config 's/^control_log_file: /&\/missing/' 'cannot open control_log_file'
	refused_config "1i telemetry_port: $PORT" 'the new telemetry_port cannot be used'
	cp "$H/conf/server.yml" "$H/copy.yml"
	refused "its configuration file is $H/conf/server.yml" -o "$H/copy.yml"

	# The check passes, but removes the interpreter: the exec fails after the database was closed.
	cp /bin/sh "$H/sh"
	printf '#!%s\nrm %s\nexec %s "$@"\n' "$H/sh" "$H/sh" "$BIN/daos_server" | install_script
	refused 'cannot be executed: No such file'
	dmg system set-attr after:exec
	is_unharmed

	# The configuration breaks after the check. The previous program, whose file is deleted, runs again.
	enter_gap
	config_line 'prot: 1'
	leave_gap
	finish_reexec 1 'the previous one runs again: failed to load config'
	reexec_printed 'field prot not found'
	is_unharmed
	[ "$(cat "/proc/$SERVER_PID/comm")" = daos_server ]
	cp "$H/copy.yml" "$H/conf/server.yml"

	# The new program crashes while it reads the configuration.
	enter_gap
	rm "$H/conf/server.yml"
	mkfifo "$H/conf/server.yml"
	leave_gap
	{ kill -ABRT "$SERVER_PID" && finish_reexec 1 'it crashed while it started'; } 9>"$H/conf/server.yml"
	mv "$H/copy.yml" "$H/conf/server.yml"
	is_unharmed

	# It hangs there. The signal is the one that the watchdog sends after 30 s.
	cp "$H/conf/server.yml" "$H/copy.yml"
	enter_gap
	rm "$H/conf/server.yml"
	mkfifo "$H/conf/server.yml"
	leave_gap
	{ kill -ALRM "$SERVER_PID" && finish_reexec 1 'it hung while it started'; } 9>"$H/conf/server.yml"
	mv "$H/copy.yml" "$H/conf/server.yml"
	is_unharmed

	# Neither program can start until the directory is back.
	enter_gap
	mv "$H/certs/clients" "$H/clients"
	leave_gap
	finish_reexec 1 'neither the new nor the previous program can start'
	mv "$H/clients" "$H/certs/clients"
	is_unharmed

	upgrade
	reexec
	runs_installed_file
	is_unharmed
	dmg system events --count all | grep -q 'server_reexec_failed.*it crashed'
}

@test "certificates that a reload refuses are refused, and those in use stay" {
	new_host
	new_installed_system 1
	cp -a "$H/certs" "$H/good"
	sed -i "s|$H/certs|$H/good|" "$H/conf/control.yml"
	"$TOP/scripts/make-certificates" --key ec:P-256 "$H/other"
	use() { cp -p --remove-destination "$1.crt" "$H/certs/server.crt" && cp -p --remove-destination "$1.key" "$H/certs/server.key"; }

	config_set "s|$H/certs/|$H/other/|"
	run -1 reexec
	[[ $output == *'the previous one runs again: '*'another CA in place of the loaded one'* ]]
	is_unharmed
	config_set "s|$H/other/|$H/certs/|"

	cp "$H/other/daosCA.crt" "$H/certs"
	use "$H/other/server"
	run -1 reexec
	[[ $output == *'another CA in place of the loaded one'* ]]
	is_unharmed
	cp "$H/good/daosCA.crt" "$H/certs"
	use "$H/good/server"

	# The revoked key arrives after the check.
	"$BIN/daos_server" cert issue "$H/good" --role server --name stolen --key ec:P-256
	dmg system revoke "$H/good/stolen.crt"
	enter_gap
	use "$H/good/stolen"
	leave_gap
	finish_reexec 1 'the previous one runs again: .*it is revoked'
	is_unharmed

	"$BIN/daos_server" cert issue "$H/good" --role server --name second --key ec:P-256
	use "$H/good/second"
	upgrade
	reexec
	dmg system certificates | grep "$(openssl x509 -noout -serial -in "$H/good/second.crt" | cut -d= -f2)"
}

@test "what happens between the two programs is not lost" {
	new_host 2
	local telemetry victim survivor pids=()
	telemetry=$(free_port)
	config_line "telemetry_port: $telemetry"
	new_installed_system 2
	dmg pool create --scm-size=32MB --ranks 0 tank
	victim=$(sed -n 's/.*is ready: rank=1 pid=//p' "$H/log/server.log")
	survivor=$(sed -n 's/.*is ready: rank=0 pid=//p' "$H/log/server.log")
	printf 'one line' >"/proc/$survivor/fd/1"

	enter_gap
	printf ', not two\n' >"/proc/$survivor/fd/1"
	kill -KILL "$victim"
	wait_until 20 is_zombie "$victim"
	kill -HUP "$SERVER_PID"
	exec 8<>"/dev/tcp/127.0.0.1/$PORT" 9<>"/dev/tcp/127.0.0.1/$telemetry"
	exec 8>&-
	printf 'GET /metrics HTTP/1.0\r\n\r\n' >&9
	upcall 305 '{"label": "tank"}' >"$H/upcall" 3>&- &
	pids+=($!)
	dmg system set-attr during:gap 3>&- &
	pids+=($!)
	leave_gap

	finish_reexec 0 '1 of 2 engines are running; engine . exited meanwhile'
	wait "${pids[0]}"
	wait "${pids[1]}"
	grep -q "$(dmg_json pool list -n | jq -r '.response.pools[0].uuid')" "$H/upcall"
	grep -q '^HTTP/1.. 200' <&9
	wait_until 30 rank_is 1 errored
	wait_until 20 logged 'daos_engine:. one line, not two'
	wait_until 20 logged 'certificates reloaded'
	[ "$(engine_pids)" = "$survivor" ]

	# The engine still dies with its server.
	stop_server KILL
	wait_until 20 has_ended "$survivor"
}

@test "stopped engines, pending restarts, flags and descriptors stay as they were" {
	new_host 2
	config_line 'engine_auto_restart_min_delay: 3600'
	use_installed_programs
	start_installed --group other
	sed -i 's/^name:.*/name: other/' "$H/conf/control.yml"
	wait_until 20 await_format
	reexec
	dmg storage format
	await_ranks 2
	wait_until 60 has_events 2 engine_format_required # they waited for a leader during the reexec

	# The first self-termination restarts the engine at once, the second after the delay.
	local event='{"event": {"id": 5, "type": 2, "severity": 3, "rank": 1}}' count
	upcall 304 "$event"
	reexec
	kill -KILL "$(sed -n 's/.*is ready: rank=1 pid=//p' "$H/log/server.log")"
	wait_until 60 engines_ready 3
	upcall 304 "$event"
	logged 'ended itself again'
	kill -KILL "$(sed -n 's/.*is ready: rank=1 pid=//p' "$H/log/server.log" | tail -n 1)"
	wait_until 30 rank_is 1 errored
	dmg system stop --force --ranks 0
	dmg system exclude --ranks 0
	MEMBERS=$(members) ENGINES=

	count=$(descriptors)
	for _ in 1 2 3; do
		reexec
	done
	wait_until 20 has_descriptors "$count"
	is_unharmed

	# A key that may change takes effect: the pending restart is now due.
	config_set 's/min_delay: 3600/min_delay: 1/'
	reexec
	wait_until 60 rank_is 1 joined
	rank_is 0 adminexcluded

	dmg system stop --force
	dmg system erase
	wait_until 60 logged 'starting over'
	dmg storage format
	wait_until 60 all_joined 2
	reexec
	stop_server
	[ "$SERVER_STATUS" = 0 ]
	[ ! -e "$H/run/reexec.sock" ]
}

@test "a reexec waits for a starting engine and for a running request, and only one runs at a time" {
	new_host
	use_installed_programs
	mkfifo "$H/start"
	printf '#!/bin/sh\nread -r _ <%s\nexec %s "$@"\n' "$H/start" "$BIN/daos_engine" >"$H/engine"
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	start_installed --auto-format
	wait_until 20 logged 'Starting I/O Engine'
	refused 'did not become idle within 0 s: engine 0 is starting' --timeout 0

	start_reexec
	wait_until 60 reexec_printed 'Waiting: engine 0 is starting'
	refused 'another reexec of this server is in progress'
	kill -TERM "$REEXEC_PID"
	wait_until 20 logged 'the reexec command was interrupted'

	start_reexec
	wait_until 60 reexec_printed 'Waiting: engine 0 is starting'
	echo >"$H/start"
	finish_reexec 0 '1 of 1 engines are running'
	rank_is 0 joined

	local engine create
	engine=$(engine_pids)
	kill -STOP "$engine"
	dmg pool create --scm-size=32MB tank 3>&- &
	create=$!
	wait_until 60 eval 'dmg_json pool list -n | grep -q Creating'
	start_reexec
	wait_until 60 reexec_printed 'Waiting: engine 0 is working on a request'
	kill -CONT "$engine"
	wait "$create"
	finish_reexec 0 '1 of 1 engines are running'
	dmg pool query tank
}

@test "a reexec meets a format, a full disk and an erase" {
	new_host
	mount -t tmpfs -o size=64m tmpfs "$H/scm0" || skip "cannot mount a file system"
	use_installed_programs
	start_installed
	wait_until 20 await_format
	local change

	# Both requests arrive before the server runs again.
	kill -STOP "$SERVER_PID"
	dmg storage format 3>&- &
	change=$!
	start_reexec
	wait_until 20 eval "ss -Htn 'dport = $PORT' | grep -q ."
	kill -CONT "$SERVER_PID"
	wait "$change"
	finish_reexec 0 'now runs'
	await_ranks 1

	fallocate -l $(($(df -k --output=avail "$H/scm0" | tail -n 1) - 512))K "$H/scm0/filler"
	refused 'KiB are needed'
	rm "$H/scm0/filler"
	dmg system stop

	# The erase comes while the new program is checked.
	mkfifo "$H/check"
	printf '#!/bin/sh\n: >%s\nread -r _ <%s\n' "$H/checking" "$H/check" | install_script
	start_reexec
	wait_until 60 test -e "$H/checking"
	upgrade
	dmg system erase
	finish_reexec 1 'starts over after an erase'
	dmg storage format
	wait_until 60 all_joined 1
	reexec
}

@test "the command leaves alone what it cannot replace, and the service manager is told" {
	new_host
	run -1 reexec
	[[ $output == *"no daos_server is running on socket directory $H/run"* ]]
	reexec --if-running

	python3 -c 'import socket, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(sys.argv[1])
while True:
    print(manager.recv(100).decode(), flush=True)' "$H/notify" >"$H/states" 3>&- &
	# shellcheck disable=SC2034 # end_host reads it
	EXTRA_PIDS=$!
	wait_until 20 test -S "$H/notify"
	NOTIFY_SOCKET=$H/notify start_server
	wait_until 20 await_format
	reexec
	wait_until 20 eval "[ \"\$(xargs <'$H/states')\" = 'READY=1 RELOADING=1 READY=1' ]"

	if [ "$EUID" = 0 ]; then
		chmod 755 "$H" "$H/run"
		cp "$BIN/daos_server" "$H/daos_server"
		run -1 setpriv --reuid 65534 --regid 65534 --clear-groups "$H/daos_server" reexec -d "$H/run"
		[[ $output == *"Permission denied"* ]]
	fi

	# A server of an older release has no such socket.
	rm "$H/run/reexec.sock"
	refused 'does not offer reexec' --if-running
	server_alive
}

@test "a release before the previous one is refused, and health and maintenance name the way on" {
	local release old way='stop all servers, install this release on all, and start them again'
	new_host
	use_installed_programs
	release=$("$BIN/daos_server" -j version --build | jq -r .response.project_version)
	old=${release//[1-9]/0} # of the same length
	LC_ALL=C sed "s/${release//./[.]}/$old/g" "$BIN/daos_server" | install_script
	start_installed --auto-format
	await_ranks 1
	dmg pool create --scm-size=32MB tank
	upgrade
	refused "the running server has release $old, which is older than"
	[[ $output == *"$way"* ]]
	run ! dmg system health
	[[ $output == *SERVER_UNSUPPORTED*"release $old"*"$way"* ]]
	run -1 dmg system rolling-restart
	[[ $output == *"runs release $old"*"$way"* ]]

	stop_server
	start_installed
	await_ranks 1
	wait_until 30 dmg pool query tank
	reexec
}

@test "a host that is no replica fails the command while the replicas refuse its certificates" {
	local engine
	new_hosts_system 2 1
	engine=$(on 2 engine_pids)
	mv "$H/2/certs" "$H/2/good"
	"$TOP/scripts/make-certificates" --key ec:P-256 "$H/2/certs"
	cat "$H/2/good/daosCA.crt" >>"$H/2/certs/daosCA.crt"
	run -1 on 2 reexec
	[[ $output == *"was replaced, but cannot call the management service: "*certificate* ]]

	rm -r "$H/2/certs"
	mv "$H/2/good" "$H/2/certs"
	on 2 reexec
	[ "$(on 2 engine_pids)" = "$engine" ]
}
