#!/usr/bin/env bats
# The server turns TCP keep-alive on for its engines. It runs without CAP_SYS_PTRACE, as under its unit.
# shellcheck disable=SC2030 # each case has its own PEER
load lib
load pools

setup() {
	[ "$(id -u)" = 0 ] || skip "needs root"
	new_host
	FABRIC_PORT=$(awk '/fabric_iface_port/ { print $2 }' "$H/conf/server.yml")
}
teardown() {
	[ -z "${PEER:-}" ] || kill "$PEER" || true
	[ -z "${H:-}" ] || end_host
}

# wrap NAME COMMAND: a program in $H/bin that gives its arguments to the command.
wrap() {
	mkdir -p "$H/bin"
	printf '#!/bin/sh\n%s "$@"\n' "$2" >"$H/bin/$1"
	chmod +x "$H/bin/$1"
}
start_unprivileged() {
	wrap daos_server "exec setpriv --bounding-set -sys_ptrace $BIN/daos_server"
	BIN=$H/bin start_server --auto-format
	wait_until 20 all_joined 1
}
accepted() { ss -Htno state established "sport = :$FABRIC_PORT"; }
has_no_connection() { [ -z "$(accepted)" ]; }
is_probed() { [[ $(accepted) == *keepalive* ]]; }
warns() { [[ $(dmg system health) == *"KEEPALIVE_FAILED"*"$1"* ]]; }
does_not_warn() { ! warns ''; }

# connect_peer [ADDRESS]: a peer of the engine. When it ends, its socket vanishes without a FIN, as at a power cut.
connect_peer() {
	python3 -c 'import signal, socket, sys
TCP_REPAIR = 19
peer = socket.create_connection(("127.0.0.1", int(sys.argv[1])), source_address=(sys.argv[2], 0))
peer.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
print("connected", flush=True)
signal.sigwait([signal.SIGUSR1])
peer.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 0)
peer.send(b"a late reply")
signal.pause()' "$FABRIC_PORT" "${1:-127.0.0.1}" >"$H/peer" 3>&- &
	PEER=$!
	wait_until 20 grep -qs connected "$H/peer"
}

@test "an engine drops the connection of a peer that has lost power and booted" {
	start_unprivileged
	connect_peer
	kill -KILL "$PEER"
	wait "$PEER" || PEER=
	[ -n "$(accepted)" ]
	wait_until 90 has_no_connection
	does_not_warn
}

@test "an engine behind a wrapper is protected" {
	wrap daos_engine "$BIN/daos_engine"
	echo 'exit $?' >>"$H/bin/daos_engine"
	sed -i "2s/^/setpriv --pdeathsig KILL /" "$H/bin/daos_engine"
	config_line "engine_path: $H/bin/daos_engine"
	start_unprivileged
	connect_peer
	wait_until 20 is_probed
}

# The server would turn it on again within seconds.
turn_keepalive_off() {
	kill -STOP "$SERVER_PID"
	python3 -c 'import ctypes, os, socket, sys
PIDFD_GETFD = 438
pidfd = os.pidfd_open(int(sys.argv[1]))
for number in os.listdir(f"/proc/{sys.argv[1]}/fd"):
    if os.readlink(f"/proc/{sys.argv[1]}/fd/{number}").startswith("socket:"):
        with socket.socket(fileno=ctypes.CDLL(None).syscall(PIDFD_GETFD, pidfd, int(number), 0)) as copy:
            copy.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)' "$(engine_pids)"
	[[ $(accepted) != *keepalive* ]]
	kill -CONT "$SERVER_PID"
}

@test "a reexec or a crash recovery protects an engine that was started without keep-alive, and its connections" {
	export CRASHES_EXPECTED=1
	ulimit -c 0
	start_unprivileged
	connect_peer
	wait_until 20 is_probed
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	turn_keepalive_off
	wait_until 20 is_probed
	kill -ABRT "$SERVER_PID"
	wait_until 60 grep -q 'it recovered and took over' "$H/log/server.log"
	turn_keepalive_off
	wait_until 20 is_probed
}

# pause_connection: the engine no longer polls the accepted connection for input, as after a late reply.
# shellcheck disable=SC2031 # PEER is that of the calling case
pause_connection() {
	python3 -c 'import ctypes, glob, os, re, struct, sys
PIDFD_GETFD, EPOLL_CTL_MOD = 438, 3
libc, pidfd, number = ctypes.CDLL(None), os.pidfd_open(int(sys.argv[1])), int(sys.argv[2])
for info in glob.glob(f"/proc/{sys.argv[1]}/fdinfo/*"):
    if entry := re.search(rf"tfd: +{number} events: +\w+ data: +(\w+)", open(info).read()):
        epoll = libc.syscall(PIDFD_GETFD, pidfd, int(os.path.basename(info)), 0)
        os.dup2(libc.syscall(PIDFD_GETFD, pidfd, number, 0), number) # epoll knows it by this number
        sys.exit(libc.epoll_ctl(epoll, EPOLL_CTL_MOD, number, struct.pack("=IQI", 0, int(entry[1], 16), 0)))
sys.exit(1)' "$(engine_pids)" "$(ss -Htnp state established "sport = :$FABRIC_PORT" | sed 's/.*"daos_engine",pid=[0-9]*,fd=\([0-9]*\).*/\1/')" &&
		kill -USR1 "$PEER" # a connection without any input counts as one that is still being opened
}

@test "the server resets a connection that a new engine has stopped reading" {
	start_unprivileged
	connect_peer
	wait_until 20 is_probed
	wait_until 20 pause_connection
	wait_until 60 grep -q 'had stopped reading 1 of its connections' "$H/log/server.log"
	has_no_connection
}

# Each pass turns keep-alive on again. The third or fourth would reset a blocked connection.
survives_a_pause() {
	wait_until 20 is_probed
	wait_until 20 pause_connection
	for _ in 1 2 3 4 5; do
		turn_keepalive_off
		wait_until 20 is_probed
	done
}

@test "a client's paused connection is not reset" {
	start_unprivileged
	connect_peer 127.0.0.77
	survives_a_pause
}

@test "a reexec starts no resets" {
	start_unprivileged
	wait_until 20 engines_ready 1
	connect_peer
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	survives_a_pause
}

@test "health names an engine that the server cannot protect, while it runs" {
	script_engine
	wrap daos_engine "exec setpriv --regid 4242 --clear-groups --pdeathsig KILL $LIB/fake_engine"
	config_set "s|^engine_path:.*|engine_path: $H/bin/daos_engine|"
	start_unprivileged
	wait_until 20 warns ptrace_scope
	dmg system stop --force
	wait_until 20 does_not_warn
}
