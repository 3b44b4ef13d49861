# The reference host; see tests/lib/reference_host/README.md. Load it after lib, whose dmg, start_server and stop_server it replaces.
# shellcheck shell=bash

# As in lib.bash: bats need not trace these helpers.
if trap_text=$(declare -f bats_debug_trap); then
	eval "${trap_text/\{/\{ [[ \$1 != */e2e/reference_host.bash ]] || return 0;}"
fi
unset trap_text

# hwloc would also ask the test machine's processor.
HOST_ENVIRONMENT=(PATH=/var/opt/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/ OPENSSL_CONF=/dev/null 'HWLOC_COMPONENTS=linux,stop'
	${ASAN_OPTIONS:+"ASAN_OPTIONS=$ASAN_OPTIONS"} ${UBSAN_OPTIONS:+"UBSAN_OPTIONS=$UBSAN_OPTIONS"})

# new_reference_host [VARIANT...]: booted and configured, without a server. SERVER_BIN can name another daos_server and dmg.
new_reference_host() {
	local namespaces=(--mount --net --ipc --uts --pid)
	unshare "${namespaces[@]}" --fork true 2>/dev/null || skip "needs root and namespaces"
	[[ ! $* =~ metadata-device|pmem|system-disk ]] || losetup --find &>/dev/null || skip "needs loop devices"
	H=$(mktemp -d "${TMPDIR:-/tmp}/daos-e2e.XXXXXX")
	SERVER_PID=
	STEP_LINE=1
	setpriv --pdeathsig KILL unshare "${namespaces[@]}" --kill-child --mount-proc "$TOP/tests/lib/reference_host/init" "$H" "$@" 3>&- &
	MACHINE_PID=$!
	wait_until 60 booted_or_dead
	# shellcheck disable=SC2034
	mapfile -t DRIVES <"$H/lab/addresses"
	INIT_PID=$(pgrep -P $MACHINE_PID)
	ENTER=(nsenter --target "$INIT_PID" "${namespaces[@]}" env -i "${HOST_ENVIRONMENT[@]}")
}
booted_or_dead() { [[ -e $H/lab/addresses || ! -e /proc/$MACHINE_PID ]]; }

# new_reference_system [VARIANT...]: also started and formatted.
new_reference_system() {
	new_reference_host "$@"
	start_server
	format_host
}

end_reference_host() {
	local status=0
	[ -n "${MACHINE_PID:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$H/log/server.out" "$H/lab/record" | cut -c -300 >&2
	kill "${INIT_PID:-}" 2>/dev/null || kill -KILL "$MACHINE_PID" 2>/dev/null || true
	wait "$MACHINE_PID" 2>/dev/null || true
	MACHINE_PID='' INIT_PID=''
	no_server_crashed || status=1
	! grep -rhs -A 20 'Traceback (most' "$H/log" >&2 || status=1
	[ -z "${KEEP:-}" ] || cp -r "$H/log" "$H/lab/record" "$KEEP"
	rm -rf "$H"
	return $status
}

# inside COMMAND...: as root on the host.
inside() { "${ENTER[@]}" "$@"; }
as_server() { inside setpriv --reuid daos_server --regid daos_server --clear-groups "$@"; }
machine() { inside python3 -ES /var/opt/lib/machine.py "$@"; }
dmg() { inside dmg "$@"; }

# configure [JQ OPTION...] FILTER: edits the server's configuration.
configure() {
	local text
	text=$(jq "$@" "$H/conf/daos_server.yml") && echo "$text" >"$H/conf/daos_server.yml"
}

# launch_server [OPTION...]: without waiting. SERVER_USER=root starts it as root. SERVER_PID is its parent outside the host.
launch_server() {
	local user=${SERVER_USER:-daos_server}
	: >"$H/log/server.out"
	"${ENTER[@]}" STATE_DIRECTORY=/var/lib/daos_server setpriv --reuid "$user" --regid "$user" --clear-groups \
		daos_server start -o /etc/daos/daos_server.yml "$@" >>"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$!
}

# shellcheck disable=SC2120
start_server() {
	launch_server "$@"
	wait_until 60 server_listening
	server_alive
}

# stop_server [SIGNAL]
# shellcheck disable=SC2120
stop_server() {
	! server_alive || kill -"${1:-TERM}" "$(pgrep -P "$SERVER_PID")"
	wait_until 60 server_exited
	SERVER_PID=
	wait_until 60 no_engine_runs
}
no_engine_runs() { ! inside pgrep -x daos_engine >/dev/null; }

reexec_server() { inside daos_server reexec; }

# Stops the server. The host loses its mounts, drivers, hugepages and /run.
reboot_host() {
	stop_server
	machine boot
}

format_host() {
	wait_until 60 await_format
	dmg storage format
	await_ranks 2
}

driver_of() { basename "$(inside readlink "/sys/bus/pci/devices/$1/driver")"; }
uuid_of() { cat "$H/lab/blobstores/$1"; }

# ---- the record ----

# step NAME: entries and count ignore what came before.
step() {
	STEP_LINE=$(($(wc -l <"$H/lab/record") + 1))
	echo "{\"who\":\"test\",\"kind\":\"step\",\"name\":\"$1\"}" >>"$H/lab/record"
}

# entries WHO KIND [NAME]: each is an extended regular expression for the whole value. "engine" means both engines.
entries() { sed -En "$STEP_LINE,\$ { /^\{\"who\":\"($1)[0-9]?\",\"kind\":\"($2)\",\"name\":\"(${3:-[^\"]*})\"/p }" "$H/lab/record"; }
count() { entries "$@" | wc -l; }
has_entries() { [ "$(count "${@:2}")" -ge "$1" ]; }
# await_entries COUNT WHO KIND [NAME]
await_entries() { wait_until 60 has_entries "$@"; }
# In the whole record.
no_violations() { ! grep '"kind":"violation"' "$H/lab/record" >&2; }

# ---- the gates ----

hold() { : >"$H/lab/gates/$1"; }
release() { rm "$H/lab/gates/$1"; }
# await_held GATE [COUNT]
await_held() { await_entries "${2:-1}" "${1%%.*}" held "${1#*.}"; }
