#!/usr/bin/env bats
# The server recovers from a crash or a hang, and its engines keep running.
# shellcheck disable=SC2030,SC2031,SC2153 # each case has its own variables, and lib.bash sets PORT
bats_require_minimum_version 1.5.0
load lib
load reexec

export CRASHES_EXPECTED=1
setup() { [[ $BATS_TEST_DESCRIPTION == *'core file'* ]] || ulimit -c 0; }
teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

start_with_injector() {
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0:handle_segv=0 CRASH_TRIGGER=$H/fail \
		LD_PRELOAD=$LIB/crash_injector.so start_server "$@"
}
remember() { ENGINES=$(engine_pids) MEMBERS=$(members); }
is_unharmed() { [ "$(engine_pids)" = "$ENGINES" ] && [ "$(members)" = "$MEMBERS" ]; }
recoveries() { grep -c 'it recovered and took over' "$H/log/server.log" || true; }
has_recovered() { [ "$(recoveries)" -gt "$1" ] || ! server_alive; }
printed() { grep -q "$1" "$H/log/server.out"; }
only_engines_are_children() { [ "$(pgrep -P "$SERVER_PID")" = "$(engine_pids)" ]; }

# survives COMMAND...: the command makes the server crash.
survives() {
	local before
	before=$(recoveries)
	"$@"
	wait_until 60 has_recovered "$before"
	server_alive
}
send() { kill -"$1" "$SERVER_PID"; }
inject() { touch "$H/fail.$1"; }
inject_and_call() { inject "$1" && { dmg system query || true; }; }

@test "the leader crashes under load: no I/O fails, and event, health and metrics report it" {
	local engines before first load port
	AGENT_KEY=rsa:2048 new_hosts 3
	port=$(free_port)
	each_host config_line "telemetry_port: $port"
	each_host start_server --auto-format
	await_ranks 3
	wait_until 60 replicas_added 2
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	"$BIN/daos_kv" -o "$H/conf/kv.yml" cont create tank box
	engines=$(each_host engine_pids)
	before=$(members)
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box "$H/conf/control.yml" >"$H/load" 3>&- &
	load=$!
	wait_until 60 grep -q running "$H/load"

	first=$(leader_host)
	on "$first" survives send SEGV
	has_event() { dmg system events --count all | grep -q 'server_crashed.*crashed with SIGSEGV.*took over 1 of 1 engines'; }
	wait_until 60 has_event
	kill "$load"
	wait "$load"
	cat "$H/load"
	grep -qP '^io_failures\t0\t' "$H/load"
	[ "$(each_host engine_pids)" = "$engines" ]
	[ "$(members)" = "$before" ]

	warns() { dmg system health --refresh | grep -q SERVER_CRASHED; }
	wait_until 30 warns
	exec 9<>"/dev/tcp/$NET.$first/$port"
	printf 'GET /metrics HTTP/1.0\r\n\r\n' >&9
	grep -q '^daos_server_crashes_total 1$' <&9
	wait_until 30 on "$first" reexec
	wait_until 60 dmg system health --refresh
	[ "$(each_host engine_pids)" = "$engines" ]
}

@test "a client connects although the server crashes at its pool's lookup, or at its credential" {
	AGENT_KEY=rsa:2048 new_host
	start_with_injector --auto-format
	await_ranks 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	inject_and_connect() { inject "$1" && daos_kv -o "$H/conf/kv.yml" cont list tank; }
	survives inject_and_connect upcall.fault
	survives inject_and_connect upcall2.fault
}

@test "a fault on any thread, an overflowed stack and a destroyed heap are survived" {
	local failure
	new_host
	start_with_injector --auto-format
	await_ranks 1
	remember
	for failure in loop.overflow io.overflow io.fault loop.heap; do
		survives inject_and_call "$failure"
		is_unharmed
		reexec # the next crash is a first one again
	done
	wait_until 20 only_engines_are_children

	# The engine still dies with its server.
	survives send ABRT
	[ "$(cat "/proc/$SERVER_PID/comm")" = daos_server ]
	stop_server KILL
	wait_until 20 has_ended "$ENGINES"
}

@test "no output of an engine is lost" {
	local writer
	new_host
	config_set 's/^control_log_mask.*/control_log_mask: INFO/'
	start_server --auto-format
	await_ranks 1
	remember
	printf 'one line' >"/proc/$ENGINES/fd/2"
	seq -f 'count %.0f' 30000 >"/proc/$ENGINES/fd/1" 3>&- &
	writer=$!
	until logged 'count 100$'; do server_alive; done
	survives send SEGV
	wait "$writer"
	printf ', not two\n' >"/proc/$ENGINES/fd/2"
	wait_until 60 logged 'count 30000$'
	wait_until 20 logged 'daos_engine:0 one line, not two'
	diff <(grep -o 'count .*' "$H/log/server.log" | uniq) <(seq -f 'count %.0f' 30000)
}

@test "it needs neither its program file nor its configuration, backs off, and can be stopped meanwhile" {
	new_host 2
	use_installed_programs
	start_installed --auto-format
	await_ranks 2
	dmg system stop --ranks 1
	remember
	echo damaged | install_script
	config_line 'prot: 1'
	survives send BUS
	is_unharmed

	mv "$H/certs/clients" "$H/clients"
	send ABRT
	wait_until 30 printed 'tries again in 2 s'
	logged 'cannot start again after its crash: .*certs/clients'
	survives mv "$H/clients" "$H/certs/clients"
	logged 'SIGABRT.*2 crashes so far.*took over 1 of 2 engines'
	is_unharmed

	send SEGV
	wait_until 30 printed 'tries again in [48] s'
	stop_server
	[ "$SERVER_STATUS" = 0 ]
	wait_until 20 has_ended "$ENGINES"
}

@test "it keeps the certificates that were in use, also those of a reload" {
	new_system
	daos_server cert renew "$H/certs"
	send HUP
	wait_until 20 logged 'certificates reloaded'
	renewed=$(openssl x509 -noout -serial -in "$H/certs/server.crt" | cut -d= -f2)
	rm "$H/certs/server.key"
	survives send ABRT
	survives send ABRT
	run -1 dmg system certificates
	[[ $output == *"$renewed"*"certificates were not reloaded"*server.key* ]]
}

@test "it serves requests after a crash during the back-off" {
	new_system
	survives send ABRT
	mv "$H/certs/clients" "$H/clients"
	send ABRT
	wait_until 30 printed 'tries again in 2 s'
	port_is_closed() { ! (: <>"/dev/tcp/127.0.0.1/$PORT") 2>/dev/null; }
	wait_until 30 port_is_closed
	mv "$H/clients" "$H/certs/clients"
	survives send ABRT
	wait_until 20 dmg storage scan
}

@test "a format and an engine's start that a crash interrupts can be completed" {
	local first
	new_host
	cat >"$H/engine" <<-END
		#!/bin/sh
		[ -e "$H/held" ] || { echo \$\$ >"$H/held" && exec sleep 600; }
		exec "$BIN/daos_engine" "\$@"
	END
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	start_with_injector
	wait_until 20 await_format
	wait_until 20 test -e "$H/run/.daos_server.active.yml"
	interrupted_format() { inject sync.fault && ! dmg storage format; }
	survives interrupted_format
	format_or_start() { [ -s "$H/held" ] || { dmg storage format && false; }; }
	wait_until 30 format_or_start

	first=$(cat "$H/held")
	survives send SEGV
	wait_until 60 all_joined 1
	[ ! -e "/proc/$first" ]
	wait_until 20 only_engines_are_children
}

@test "the ready message of a process that has exited is not taken for the running engine's" {
	local sender
	new_host
	printf '#!/bin/sh\nexec sleep 600\n' >"$H/engine"
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	start_server --auto-format
	wait_until 20 logged 'Starting I/O Engine'
	send STOP
	"$LIB/srv_upcall" "$H/run/daos_server.sock" 301 "{\"uri\": \"tcp://old\", \"drpcListenerSock\": \"$H/run/reexec.sock\"}" 3>&- &
	sender=$!
	is_queued() { ss -xa | awk -v path="$H/run/daos_server.sock" '$2 == "LISTEN" && $5 == path && $3 > 0' | grep -q . && grep -q '^State:.S' "/proc/$sender/status"; }
	wait_until 20 is_queued
	kill -KILL "$sender"
	wait "$sender" || true
	send CONT
	wait_until 20 logged 'ready message of an engine refused: its process has exited'
}

@test "a hung loop is aborted, a stopped process is not, and a stop signal is not forgotten" {
	local engine
	export DAOS_SERVER_HANG_TIMEOUT=3
	new_hosts 3 1
	each_host start_with_injector --auto-format
	await_ranks 3
	engine=$(on 3 engine_pids)

	on 1 send STOP
	on 3 inject loop.block
	wait_until 20 test ! -e "$H/3/fail.loop.block"
	on 3 send TERM
	on 2 survives inject loop.spin
	on 2 logged 'hung and was aborted'
	on 3 wait_until 30 server_dead
	wait_until 20 has_ended "$engine"
	on 1 send CONT
	on 1 dmg system set-attr after:stop
	[ "$(on 1 recoveries)" = 0 ]
}

@test "a stop signal ends the server in the moment of an erase, a reexec or a recovery" {
	ends_cleanly() { wait_until 30 server_dead && wait "$SERVER_PID" && [ ! -e "$H/fail.$1.term" ]; }
	new_host
	for place in teardown exec; do
		start_with_injector --auto-format
		await_ranks 1
		dmg system stop
		inject $place.hup # must not end it
		inject $place.term
		dmg system erase
		ends_cleanly $place
	done

	start_with_injector --auto-format
	await_ranks 1
	inject exec.term
	reexec || true # the server may end before it answers
	ends_cleanly exec

	start_with_injector
	await_ranks 1
	inject exec.term
	send SEGV
	ends_cleanly exec

	# In the middle of an erase, while a call waits for the engine.
	start_with_injector
	await_ranks 1
	dmg system stop
	inject sync.term
	"$DMG" -o "$H/conf/control.yml" system erase >/dev/null 2>&1 3>&- &
	EXTRA_PIDS=$!
	ends_cleanly sync
	SERVER_PID=
}

@test "stray signals are ignored, also during a reexec and after a crash" {
	send_stray() { for signal in USR1 USR2 ALRM VTALRM PROF IO PWR STKFLT XCPU XFSZ RTMIN RTMAX; do send "$signal"; done; }
	new_host
	use_installed_programs
	start_installed --auto-format
	await_ranks 1
	remember
	send_stray
	survives send TRAP
	send_stray
	enter_gap
	send_stray
	leave_gap
	finish_reexec 0 ''
	send_stray
	survives send SYS
	is_unharmed
}

@test "a recovery needs no name service and no free space, and the service manager hears of a failing one" {
	new_host
	mount -t tmpfs -o size=128m tmpfs "$H/scm0" || skip "cannot mount a file system"
	config_set "s/^mgmt_svc_replicas.*/mgmt_svc_replicas: [localhost]/"
	python3 -c 'import socket, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(sys.argv[1])
while True:
    print(manager.recv(2000).decode(), flush=True)' "$H/notify" >"$H/states" 3>&- &
	# shellcheck disable=SC2034 # end_host reads it
	EXTRA_PIDS=$!
	wait_until 20 test -S "$H/notify"
	NOTIFY_SOCKET=$H/notify start_with_injector --auto-format
	await_ranks 1
	remember
	wait_until 20 test -s "$H/scm0/daos_sys/reserve"
	run ! cp /dev/zero "$H/scm0/fill"
	touch "$H/fail.dns"
	mv "$H/certs/clients" "$H/clients"
	send SEGV
	wait_until 30 grep -q '^STATUS=Cannot start after a crash.*certs/clients' "$H/states"
	survives mv "$H/clients" "$H/certs/clients"
	wait_until 20 grep -qx 'STATUS=' "$H/states"
	is_unharmed
}

@test "a crash leaves a core file, and the next one keeps it" {
	local core
	[ "$(cat /proc/sys/kernel/core_pattern)" = core ] || skip "kernel.core_pattern is not 'core'"
	[ "$(ulimit -H -c)" = unlimited ] || skip "core files are limited"
	! ldd "$BIN/daos_server" | grep -q 'lib[at]san' || skip "the core file of a sanitizer build is too large"
	ulimit -S -c 0
	new_host
	cd "$H"
	start_server
	survives send SEGV
	core=$(sed -n 's/.*; core file \([^;]*\);.*/\1/p' "$H/log/server.log" | head -n 1)
	[[ $core == "$H"/core* ]]
	readelf -h "$core" | grep -q CORE

	: >"$core"
	survives send ABRT
	logged "SIGABRT.*no new core dump after that of .*(core file $core)"
	[ -z "$(find "$H" -maxdepth 1 -name 'core*' ! -empty)" ]
}
