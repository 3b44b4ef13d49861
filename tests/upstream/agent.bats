#!/usr/bin/env bats
# Upstream's libdaos and engine work through this daos_agent, with either daos_server, over TLS.
bats_require_minimum_version 1.5.0
DMG=$UPSTREAM_BIN/dmg
# shellcheck source=from_2_6.bash
. "$BATS_TEST_DIRNAME/from_2_6.bash"

daos_as() { D_LOG_FILE=$H/public/$1.log timeout 120 setpriv --reuid "$1" --regid "$1" --clear-groups "$UPSTREAM_BIN/daos" "${@:2}"; }
metrics() { python3 -c 'import http.client as h; c = h.HTTPConnection("127.0.0.1", 9192); c.request("GET", "/metrics"); print(c.getresponse().read().decode())'; }

# The agent finds its interface by a scan. The users ana and bob exist only in this test's mount namespace.
start_our_agent() {
	chmod 0755 "$H"
	mkdir -m 1777 "$H/public"
	printf '%s\n' root:x:0:0::/: ana:x:7001:7001::/: bob:x:7002:7002::/: >"$H/passwd"
	printf '%s\n' root:x:0: ana:x:7001: bob:x:7002: >"$H/group"
	mount --bind "$H/passwd" /etc/passwd
	mount --bind "$H/group" /etc/group
	sed -i '/^fabric_ifaces/d' "$H/conf/agent.yml"
	printf '%s\n' 'telemetry_port: 9192' 'telemetry_enabled: true' 'telemetry_enabled_procs: ^python' >>"$H/conf/agent.yml"
	AGENT=$BIN/daos_agent start_agent
}

# Connects to the pool and waits to be killed.
hold_pool() {
	DAOS_JOBID=holder exec python3 - "$UPSTREAM_BIN/../lib64/libdaos.so" >"$H/holder" 3>&- <<'END'
import ctypes, signal, sys
daos, handle = ctypes.CDLL(sys.argv[1], ctypes.RTLD_GLOBAL), ctypes.c_uint64()
assert daos.daos_init() == 0
assert daos.daos_pool_connect2(b"tank", None, 2, ctypes.byref(handle), None, None) == 0
print("connected", flush=True)
signal.pause()
END
}

write_acl() { printf '%s\n' 'A::OWNER@:rw' 'A::ana@:rw' >"$H/acl"; }

# The pool tank is gone afterwards.
clients_work() {
	local holder
	head -c 3000000 /dev/urandom >"$H/public/value"
	daos_as 7001 container create --type POSIX tank box
	daos_as 7001 filesystem copy --src "$H/public/value" --dst daos://tank/box
	daos_as 7001 filesystem copy --src daos://tank/box/value --dst "$H/public/read"
	cmp "$H/public/value" "$H/public/read"
	run ! daos_as 7002 pool query tank
	[[ $output == *DER_NO_PERM* ]]
	run ! grep 'cleaning up' "$H/agent.log"

	hold_pool &
	holder=$!
	wait_until 60 grep -q connected "$H/holder"
	metrics | grep "^client_started_at{jobid=\"holder\",pid=\"$holder\"}"
	metrics | grep -m 1 "^client_pool_.*pid=\"$holder\",pool="
	run ! dmg pool destroy --recursive tank
	kill -KILL "$holder"
	wait_until 30 grep "cleaning up 1 leaked handles from pid:$holder" "$H/agent.log"
	wait_until 30 dmg pool destroy --recursive tank
}

clients_work_with() {
	new_site 1 upstream
	start_site "$1"
	start_our_agent
	write_acl
	META_SIZE=512M create_pool --acl-file "$H/acl" tank
	clients_work

	diff <("$BIN/daos_agent" -j -o "$H/conf/agent.yml" dump-attachinfo) <("$UPSTREAM_BIN/daos_agent" -j -o "$H/conf/agent.yml" dump-attachinfo)
	# Upstream's agent writes two log lines to standard output before the result.
	diff <("$BIN/daos_agent" -o "$H/conf/agent.yml" server-version) <("$UPSTREAM_BIN/daos_agent" -o "$H/conf/agent.yml" server-version | tail -n 1)
	umount /etc/passwd /etc/group
}

@test "libdaos through this agent, with this server" {
	clients_work_with ours
}

@test "libdaos through this agent, with upstream's server" {
	clients_work_with upstream
}

@test "libdaos 2.6 through this agent, with the server of 2.6" {
	new_site_2_6 1
	DMG=$OLD_BIN/dmg
	with_2_6 start_site upstream
	start_our_agent
	write_acl
	dmg pool create --scm-size 512M --nvme-size 3G --acl-file "$H/acl" tank
	with_2_6 clients_work
	grep -m 1 'libdaos:2.6' "$H/agent.log"
	umount /etc/passwd /etc/group
}
