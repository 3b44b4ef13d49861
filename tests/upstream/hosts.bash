# Hosts on loopback that either daos_server can run, with one configuration and a ramdisk each.
# shellcheck shell=bash
# shellcheck source=../e2e/lib.bash
. "$BATS_TEST_DIRNAME/../e2e/lib.bash"

: "${UPSTREAM_ISOLATED:?use tests/upstream/run}"

# Engines and clients otherwise allocate a gigabyte of network buffers each. With fewer, a reintegration can hang.
SMALL_BUFFERS='D_POST_INIT=64 D_POST_INCR=32 D_MRECV_BUF=8 D_MRECV_BUF_COPY=7 FI_OFI_RXM_MSG_RX_SIZE=128 FI_OFI_RXM_BUFFER_SIZE=4352'

address() { echo "127.0.1.$1:1000$1"; }
logged() { grep -qs "$1" "$H"/log/*; }

# new_site N ENGINE: N replicas with the engine `embedded` or `upstream`.
new_site() {
	local i addresses=
	"$TOP/scripts/make-certificates" --key rsa:2048 "$BATS_FILE_TMPDIR/certs"
	new_hosts "$1" "$1"
	for ((i = 1; i <= $1; i++)); do
		addresses+="${addresses:+,}'$(address $i)'"
	done
	for ((i = 1; i <= $1; i++)); do
		on $i config_set "/^control_addr/d; s/^port:.*/port: 1000$i/; s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [$addresses]/"
		on $i config_set 's/class: dir/class: ram\n    scm_size: 4/; s/^  log_mask.*/&\n  env_pass_through: [LD_LIBRARY_PATH]/'
		on $i config_set "s/^  log_mask.*/&\n  env_vars: [DAOS_TARGET_OVERSUBSCRIBE=1, DAOS_MD_CAP=128, DAOS_SCHED_RELAX_INTVL=4, ${SMALL_BUFFERS// /, }]/"
		[ -z "${ENGINE_PRELOAD:-}" ] || on $i config_set "s|env_vars: \[|&LD_PRELOAD=$ENGINE_PRELOAD, |"
		on $i config_line 'disable_vmd: true'
		on $i config_set "s/fabric_iface_port:.*/fabric_iface_port: 31${i}00/" # upstream's engine also takes the next ports
		on $i config_set "s/^provider:.*/provider: ${UPSTREAM_PROVIDER:-ofi+tcp;ofi_rxm}/" # upstream's ofi+tcp needs libfabric 1.18
	done
	write_control "$addresses"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	sed 's/^hostlist/access_points/' "$H/conf/kv.yml" >"$H/conf/agent.yml"
	echo 'fabric_ifaces: [{numa_node: 0, devices: [{iface: lo, domain: lo}]}]' >>"$H/conf/agent.yml"

	# Both servers find the engine here.
	PROGRAMS=$H/bin
	mkdir "$PROGRAMS"
	cp "$BIN"/{daos_server,daos_hwprobe} "$PROGRAMS"
	mount --bind --make-shared "$H" "$H" # ramdisks outlive the namespace of their server
	use_engine "$2"
}

use_engine() {
	export ENGINE=$1
	ln -sf "$([ "$1" = embedded ] && echo "$BIN" || echo "$UPSTREAM_BIN")/daos_engine" "$PROGRAMS"
}

# launch DIR: upstream allows one daos_server among the processes that it sees, so each has a PID namespace.
# With NO_FORMAT set, blank storage waits for dmg.
launch() {
	local options=(--auto-format)
	[ -z "${NO_FORMAT:-}" ] || options=()
	rm -f "$H"/log/*
	PATH=$PROGRAMS:$UPSTREAM_BIN:$PATH ${HOST_NS:+nsenter --target "$HOST_NS" --net --mount --root --wd} \
		unshare --ipc --pid --fork --mount-proc --propagation unchanged \
		"$1/daos_server" start "${options[@]}" -o "$H/conf/server.yml" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$(wait_until 10 pgrep -P $!)
}

# start_host upstream|ours I [LOG TEXT]: upstream's server takes the first replica address that is on an
# interface for its own. Each address is therefore on lo only until its server has opened the database.
start_host() {
	ip address add "127.0.1.$2/32" dev lo
	if [ "$1" = ours ]; then
		on "$2" launch "$PROGRAMS"
		on "$2" wait_until 30 logged 'listening on'
	else
		on "$2" launch "$UPSTREAM_BIN"
		on "$2" wait_until 30 logged "${3:-entering follower state}"
	fi
	ip address del "127.0.1.$2/32" dev lo
}

# ms_on I ARGUMENT...
ms_on() {
	ip address add "127.0.1.$1/32" dev lo
	"$PROGRAMS/daos_server" ms "${@:2}" -o "$H/$1/conf/server.yml"
	ip address del "127.0.1.$1/32" dev lo
}

export_site() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		ms_on $i export
	done
}

engine_is_up() { logged 'I/O Engine.*\(is ready\|started on rank\)'; }

start_site() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		start_host "$1" $i
	done
	each_host wait_until 240 engine_is_up
	wait_until 60 all_joined "$N_HOSTS"
}

stop_site() {
	stop_agent
	dmg system stop --force
	each_host stop_server
}

start_agent() {
	[ -z "${AGENT_PID:-}" ] || return 0
	export DAOS_AGENT_DRPC_DIR=$H D_LOG_FILE=$H/client.log D_POLL_TIMEOUT=1000
	# shellcheck disable=SC2086,SC2163 # a list of assignments
	export $SMALL_BUFFERS
	rm -f "$H/daos_agent.sock"
	"${AGENT:-$UPSTREAM_BIN/daos_agent}" -o "$H/conf/agent.yml" -s "$H" -l "$H/agent.log" >/dev/null 2>&1 3>&- &
	AGENT_PID=$!
	wait_until 20 test -S "$H/daos_agent.sock"
}

stop_agent() {
	[ -n "${AGENT_PID:-}" ] || return 0
	kill -KILL "$AGENT_PID"
	wait "$AGENT_PID" || true
	AGENT_PID=
}

teardown() {
	[ -z "${LOAD_PID:-}" ] || kill -KILL "$LOAD_PID" || true
	stop_agent
	each_host stop_server KILL
	umount --lazy "$H"
	ip address flush dev lo to 127.0.1.0/24
	end_hosts
}

# start_load POOL CONTAINER: reads and writes through libdaos until stop_load. It needs start_agent.
start_load() {
	"$BUILD_DIR/tests/bench/libdaos_load" "${LIBDAOS:-$UPSTREAM_BIN/../lib64/libdaos.so.2}" "$1" "$2" >"$H/load.out" 3>&- &
	LOAD_PID=$!
	wait_until 300 grep -qs running "$H/load.out"
}

# Prints the figures. Fails if an operation failed, or a value was wrong or stale.
stop_load() {
	local status=0
	kill "$LOAD_PID"
	wait "$LOAD_PID" || status=$?
	LOAD_PID=
	sed -n 's/^io_/# &/p' "$H/load.out" >&3
	return "$status"
}
