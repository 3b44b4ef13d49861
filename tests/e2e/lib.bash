# Helpers of the end-to-end tests: real programs, real sockets, one scratch directory a test.
# shellcheck shell=bash
#
#	setup()    { new_host; }
#	teardown() { end_host; }
#
# A host is a directory $H with conf/, certs/, run/, log/, scm<i>/; the functions below change its configuration, start
# and stop its server, and run dmg against it. Nothing sleeps blindly: wait_until polls a condition up to a deadline.

BIN=${BUILD_DIR:?}/bin
TOP=${SOURCE_DIR:?}
LIB=$BUILD_DIR/tests/lib
# shellcheck source=../lib/known_defect.bash
. "${BASH_SOURCE[0]%/*}/../lib/known_defect.bash"
PATH=$BIN:$PATH # this engine, whatever else is installed
unset DAOS_CONTROL_CONFIG DAOS_KV_CONFIG
export TERM=xterm NO_COLOR=1 # whatever terminal runs the tests; terminal.bats turns the colours on
# Servers warn of storage in memory, and some distributions keep /tmp there.
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || [ ! -w /var/tmp ] || export TMPDIR=/var/tmp
# Another dmg may take ours' place: DMG=/usr/bin/dmg runs the same cases with it.
DMG=${DMG:-$BIN/dmg}
# Set-ups and polls repeat a few commands thousands of times, and other tests check those under the sanitizers. In a run with
# sanitizers, scripts/test names the normal build for them. Servers and engines are always those of $BUILD_DIR.
NORMAL_BUILD_DIR=${NORMAL_BUILD_DIR:-$BUILD_DIR}
# For programs that link libdaos_embedded.so.
export CLIENT_LSAN_OPTIONS=${LSAN_OPTIONS:-}:suppressions=$TOP/tests/e2e/leaks.supp
[ -z "${BATS_FILE_TMPDIR:-}" ] || export DMG_SESSION_CACHE=$BATS_FILE_TMPDIR/sessions

# bats records a stack trace before every command, which is a fifth of what a case computes. Not inside these helpers:
# a failure names the line that called them.
if trap_text=$(declare -f bats_debug_trap); then
	eval "${trap_text/\{/\{ [[ \$1 != */e2e/lib.bash ]] || return 0;}"
fi
unset trap_text

# Prints the path of libfaketime, which differs among distributions. Fails if it is not installed.
faketime_library() {
	local file
	for file in /usr/lib/*/faketime/libfaketimeMT.so.1 /usr/lib64/*faketime/libfaketimeMT.so.1; do
		[ -e "$file" ] && echo "$file" && return 0
	done
	return 1
}

# wait_until SECONDS COMMAND… Each turn counts a second at most: a machine that is busy with something else makes all of this slow, and
# shall fail nothing. bats follows every command, which takes longer than most of these: not while we wait.
wait_until() {
	local -
	set +o functrace
	poll_until "$@"
}
# The pauses grow from 40 ms to half a second: commands that ask in vain are most of what a test computes.
poll_until() {
	local left=$1 now=$SECONDS pause=40000 text polling=yes
	shift
	until "$@"; do
		[ $now = $SECONDS ] || { now=$SECONDS left=$((left - 1)); }
		[ $left -gt 0 ] || { echo "not within the deadline: $*" >&2; return 1; }
		printf -v text '0.%06d' $pause
		(read -r -t $text <> <(:)) || true # in this shell, it would change $!
		pause=$((pause < 333333 ? pause * 3 / 2 : 500000))
	done
}

# A port that nobody listens on and that this file was not given before: the system gives one that was closed again at once.
free_port() {
	local ports=$BATS_FILE_TMPDIR/ports port
	[ -s "$ports" ] || find_ports >"$ports"
	read -r port <"$ports"
	sed -i 1d "$ports"
	echo "$port"
}
# Sixteen at once, because python takes longer to start than to find them.
find_ports() {
	if [ $EUID != 0 ]; then # `isolated` needs root, so the tests share one network
		"$TOP/tests/lib/take_ports" "$BUILD_DIR/next-port" 16
		return
	fi
	python3 -c 'import socket, sys
given = open(sys.argv[1], "a+")
given.seek(0)
old, new, held = given.read().split(), [], []
while len(new) < 16:
    held.append(socket.socket())
    held[-1].bind(("127.0.0.1", 0))
    port = str(held[-1].getsockname()[1])
    if port not in old:
        new.append(port)
print(*new, sep="\n")
print(*new, sep="\n", file=given)' "$BATS_FILE_TMPDIR/ports.given"
}

# One set of certificates for a whole file, or the one in $CERTS. P-256 keys are quick to make and to use; what an agent signs needs
# another: AGENT_KEY=rsa:2048.
make_certs() {
	local to=$BATS_FILE_TMPDIR/certs
	if [ -e "$to/server.crt" ]; then
		return
	elif [ -n "${CERTS:-}" ]; then
		cp -rp "$CERTS" "$to"
	else
		BUILD_DIR=$NORMAL_BUILD_DIR "$TOP/scripts/make-certificates" --key ec:P-256 "$to"
		[ -z "${AGENT_KEY:-}" ] || change_agent_key "$AGENT_KEY" "$to"
	fi
}
# validity DAYS: options for openssl x509. Newer versions of OpenSSL refuse negative days, but take dates.
validity() {
	if [ "$1" -lt 0 ] && [[ $(openssl x509 -help 2>&1) == *-not_after* ]]; then
		printf '%s\n' -not_before 20200101000000Z -not_after "$(date -u -d "$1 days" +%Y%m%d%H%M%SZ)"
	else
		printf '%s\n' -days "$1"
	fi
}
change_agent_key() {
	rm "$2"/agent.*
	BUILD_DIR=$NORMAL_BUILD_DIR "$TOP/scripts/make-certificates" --key "$1" "$2" # of what is missing
}

# new_host [ENGINES]: a directory with a TLS configuration, SCM class dir, nothing started.
new_host() {
	make_certs
	H=$(mktemp -d "${TMPDIR:-/tmp}/daos-e2e.XXXXXX")
	PORT=$(free_port)
	SERVER_PID=
	write_host "${1:-1}" "'127.0.0.1:$PORT'"
	write_control "'127.0.0.1'"
}

# write_host ENGINES REPLICAS: the files of one host in $H.
write_host() {
	local n=$1 replicas=$2 i
	mkdir -p "$H"/{conf,run,log}
	cp -rp "$BATS_FILE_TMPDIR/certs" "$H/certs"
	{
		cat <<-YML
			name: daos_server
			port: $PORT
			mgmt_svc_replicas: [$replicas]
			control_log_file: $H/log/server.log
			control_log_mask: DEBUG
			socket_dir: $H/run
			provider: ofi+tcp
			system_ram_reserved: 1
			disable_hugepages: true
			transport_config:
			  ca_cert: $H/certs/daosCA.crt
			  cert: $H/certs/server.crt
			  key: $H/certs/server.key
			  client_cert_dir: $H/certs/clients
			engines:
		YML
		for ((i = 0; i < n; i++)); do
			mkdir -p "$H/scm$i"
			cat <<-YML
				- targets: 1
				  nr_xs_helpers: 0
				  first_core: 0
				  fabric_iface: lo
				  fabric_iface_port: $(free_port)
				  log_file: $H/log/engine$i.log
				  log_mask: INFO
				  ${TSAN_OPTIONS:+env_pass_through: [TSAN_OPTIONS]}
				  storage:
				  - class: dir
				    scm_mount: $H/scm$i
			YML
		done
	} >"$H/conf/server.yml"
}

# write_control HOSTS: dmg's configuration in $H.
write_control() {
	cat >"$H/conf/control.yml" <<-YML
		name: daos_server
		port: $PORT
		hostlist: [$1]
		transport_config:
		  ca_cert: $H/certs/daosCA.crt
		  cert: $H/certs/admin.crt
		  key: $H/certs/admin.key
	YML
}

# config_set 'SED EXPRESSION': edits the server configuration.
config_set() { sed -i "$1" "$H/conf/server.yml"; }
# config_line 'key: value': adds a top-level line.
config_line() { sed -i "1i $1" "$H/conf/server.yml"; }

# Starts no program, because every wait for a server polls it.
server_alive() {
	local stat
	[ -n "$SERVER_PID" ] && read -r stat 2>/dev/null <"/proc/$SERVER_PID/stat" && [[ ${stat##*) } != [XZ]* ]]
}
server_dead() { ! server_alive; }
server_said() { [ -e "$H/log/server.out" ] && [[ $(<"$H/log/server.out") == *"$1"* ]]; }
server_listening() { ! server_alive || server_said 'listening on'; }

# A state directory gives the server its periodic backups, as under systemd. This one is where its other state goes anyway.
start_server() {
	: >"$H/log/server.out"
	# the namespaces of a host that has its own (tests/fault)
	STATE_DIRECTORY=${STATE_DIRECTORY-$(sed -n 's/^socket_dir: //p' "$H/conf/server.yml")} ${HOST_NS:+nsenter --target "$HOST_NS" --net --mount --root --wd} \
		"$BIN/daos_server" start -o "$H/conf/server.yml" "$@" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$!
	wait_until 20 server_listening
	server_alive || { cat "$H/log/server.out" >&2; return 1; }
}

server_exited() { ! server_alive; }

# stop_server [SIGNAL]: the server must be gone within 20 s; $SERVER_STATUS is its exit status.
stop_server() {
	local late=0
	[ -n "$SERVER_PID" ] || return 0
	kill -"${1:-TERM}" "$SERVER_PID" 2>/dev/null
	wait_until 20 server_exited
	# Under `on` and in a teardown, a failure does not end this function.
	wait_until 40 server_exited || { late=1 && kill -KILL "$SERVER_PID"; }
	SERVER_STATUS=0
	wait "$SERVER_PID" || SERVER_STATUS=$?
	SERVER_PID=
	return $late
}

# Runs the server in the foreground and expects it to end by itself (a refused start).
run_server() { run timeout 30 "$BIN/daos_server" start -o "$H/conf/server.yml" "$@"; }

# as_default COMMAND…: control.yml is also the default file, as on an admin host, so advice does not repeat -o.
as_default() {
	[ -L "$H/conf/.daos_control.yml" ] || ln -sf control.yml "$H/conf/.daos_control.yml" 2>/dev/null || true
	HOME=$H/conf "$@"
}
dmg() { as_default "$DMG" -o "$H/conf/control.yml" "$@"; }
# for_people: an error on standard input without its last line, if that repeats it for scripts.
for_people() { sed '1!{${/^ERROR: /d}}'; }
dmg_json() { if [ -n "${polling:-}" ]; then normal_build dmg -j "$@"; else dmg -j "$@"; fi; }
# normal_build COMMAND…: with the dmg and daos_kv of the normal build, unless the test has chosen others.
normal_build() {
	local BIN=$BIN DMG=$DMG
	[ "$BIN" != "$BUILD_DIR/bin" ] || BIN=$NORMAL_BUILD_DIR/bin
	[ "$DMG" != "$BUILD_DIR/bin/dmg" ] || DMG=$NORMAL_BUILD_DIR/bin/dmg
	"$@"
}
# The state of a rank as dmg tells it, empty when it cannot.
rank_state() { normal_build dmg_json system query 2>/dev/null | jq -r ".response.members[]? | select(.rank == $1) | .state"; }
rank_is() { [ "$(rank_state "$1")" = "$2" ]; }
joined_count() { normal_build dmg_json system query 2>/dev/null | jq '[.response.members[]? | select(.state == "joined")] | length'; }
all_joined() { [ "$(joined_count)" = "$1" ]; }

# engines_ready N: N engines have been set up since the servers started; that is a moment after they have joined.
engines_ready() { [ "$(cat "$H/log/server.out" "$H"/*/log/server.out 2>/dev/null | grep -c 'I/O Engine instance .* is ready')" -ge "$1" ]; }

# await_ranks N: N ranks have joined and their engines can be asked.
await_ranks() {
	wait_until 30 all_joined "$1"
	wait_until 20 engines_ready "$1"
}

await_format() { server_said 'format required'; }

# new_system [ENGINES]: a started, formatted host whose ranks have joined.
new_system() {
	new_host "${1:-1}"
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks "${1:-1}"
}

# has_ended PID: also true of a zombie, which `kill -0` takes for alive. In some containers, nobody reaps an orphan.
has_ended() { [ ! -e "/proc/$1/exe" ]; }
is_running() { ! has_ended "$1"; }

engine_pids() { pgrep -P "$SERVER_PID" -x daos_engine || true; }

# A server survives its crash, so only its log shows one. Tests that cause one set CRASHES_EXPECTED.
no_server_crashed() {
	[ -n "${CRASHES_EXPECTED:-}" ] || ! grep -hsE 'daos_server (crashed with|hung and)' "$H/log/server.out" "$H"/*/log/server.out </dev/null | grep . >&2
}

# A failed case leaves a last report of health in the log, because a wait discards what its polls print.
log_health_if_failed() {
	[[ -z ${BATS_TEST_COMPLETED:-} && -e ${H:-}/conf/control.yml && ${SERVER_PID:-}${HOSTS[*]} == *[0-9]* ]] || return 0
	{
		echo "==> dmg system health --verbose <=="
		as_default timeout 20 "$BUILD_DIR/bin/dmg" -o "$H/conf/control.yml" system health --verbose 2>&1 </dev/null || true
	} | sed 's/^/# /' >&2
}

end_host() {
	local pid status=0
	log_health_if_failed
	for pid in ${EXTRA_PIDS:-}; do
		kill -KILL "$pid" 2>/dev/null || true
	done
	[ -z "${SERVER_PID:-}" ] || stop_server TERM || true
	if [ -n "${H:-}" ]; then
		# what a failed test leaves for the reader
		[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 40 "$H/log/server.out" "$H/log/server.log" 2>/dev/null | sed 's/^/# /' >&2
		for pid in "$H"/scm*; do
			mountpoint -q "$pid" && umount "$pid"
		done
		no_server_crashed || status=1
		rm -rf "$H"
	fi
	return $status
}

# ---- several hosts on this machine ----
#
#	setup()    { new_hosts 3; }
#	teardown() { end_hosts; }
#
# $H/1 … $H/N are hosts that listen on $NET.1 … $NET.N and the same port; $H/conf/control.yml names them all, so
# dmg and what builds on it speak to the system. $H/I/conf/control.yml names host I alone. `on I COMMAND…` runs one of the functions above for host I.

NET=127.0.0
HOSTS=()
NAMESPACES=() # of hosts that have their own: a process that holds them

on() {
	local i=$1 rc=0
	local H=$H/$i SERVER_PID=${HOSTS[$1]:-} HOST_NS=${NAMESPACES[$1]:-}
	shift
	"$@" || rc=$?
	HOSTS[i]=$SERVER_PID
	return $rc
}

# new_hosts N [REPLICAS]: the first REPLICAS hosts (3) keep the system database; nothing started.
new_hosts() {
	local n=$1 replicas=() i
	make_certs
	H=$(mktemp -d "${TMPDIR:-/tmp}/daos-e2e.XXXXXX")
	PORT=$(free_port)
	SERVER_PID=
	N_HOSTS=$n
	HOSTS=()
	for ((i = 1; i <= ${2:-3}; i++)); do
		replicas+=("'$NET.$i:$PORT'")
	done
	REPLICAS=$(IFS=,; echo "${replicas[*]}")
	for ((i = 1; i <= n; i++)); do
		on "$i" write_host 1 "$REPLICAS"
		on "$i" config_line "fault_path: /host$i"
		on "$i" config_line "control_addr: $NET.$i"
		on "$i" write_control "'$NET.$i'"
	done
	mkdir -p "$H/conf"
	cp -rp "$BATS_FILE_TMPDIR/certs" "$H/certs"
	write_control "'$NET.[1-$n]'"
}

each_host() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		on "$i" "$@" || return 1
	done
}

# kill_host I: kill -9; its engine goes with it.
kill_host() {
	on "$1" stop_server KILL
}

leader() { normal_build dmg_json system leader-query 2>/dev/null | jq -r '.response.current_leader // empty'; }
# The host number of the leader.
leader_host() {
	local addr
	addr=$(leader)
	addr=${addr%:*}
	echo "${addr##*.}"
}
# has_leader [BUT]: there is one, which is not host BUT.
has_leader() {
	local l
	l=$(leader_host)
	[ -n "$l" ] && [ "$l" != "${1:-}" ]
}
# replicas_added N: leaders have made at least N replicas voters, as their logs have it.
replicas_added() { [ "$(cat "$H"/*/log/server.log | grep -c 'replica of the management service was added')" -ge "$1" ]; }

# new_hosts_system N [REPLICAS]: started, formatted, all ranks joined, all replicas voters.
new_hosts_system() {
	new_hosts "$@"
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks "$N_HOSTS"
	wait_until 20 replicas_added $((${2:-3} - 1))
}

# keep_hosts: what a failed test leaves goes to the directory $KEEP, when there is one: logs, and files of the test's own.
keep_hosts() {
	local i
	find "$H" -maxdepth 1 -type f -exec cp -t "$KEEP" {} +
	for ((i = 1; i <= N_HOSTS; i++)); do
		cp -r "$H/$i/log" "$KEEP/host$i"
	done
}

end_hosts() {
	local i status=0
	log_health_if_failed
	for ((i = 1; i <= ${N_HOSTS:-0}; i++)); do
		[ -z "${HOSTS[$i]:-}" ] || kill -TERM "${HOSTS[$i]}" 2>/dev/null || true
	done
	for ((i = 1; i <= ${N_HOSTS:-0}; i++)); do
		[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 15 "$H/$i/log/server.out" "$H/$i/log/server.log" 2>/dev/null | sed 's/^/# /' >&2
		[ -z "${HOSTS[$i]:-}" ] || on "$i" wait_until 20 server_exited || kill -KILL "${HOSTS[$i]}" 2>/dev/null || true
	done
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ -z "${KEEP:-}" ] || [ -z "${H:-}" ] || keep_hosts
	[ -z "${H:-}" ] || no_server_crashed || status=1
	[ -z "${H:-}" ] || rm -rf "$H"
	return $status
}
