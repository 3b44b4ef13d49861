# Hosts that either daos_server can run. Each has namespaces of its own, and by default MD-on-SSD on loop devices.
# shellcheck shell=bash
# shellcheck source=../e2e/lib.bash
. "$BATS_TEST_DIRNAME/../e2e/lib.bash"
# shellcheck source=guard.bash
. "$BATS_TEST_DIRNAME/guard.bash"

: "${UPSTREAM_ISOLATED:?use tests/upstream/run}"

# Engines and clients otherwise allocate a gigabyte of network buffers each. With fewer, a reintegration can hang.
SMALL_BUFFERS='D_POST_INIT=64 D_POST_INCR=32 D_MRECV_BUF=8 D_MRECV_BUF_COPY=7 FI_OFI_RXM_MSG_RX_SIZE=128 FI_OFI_RXM_BUFFER_SIZE=4352'

# Host I is $NET.I. The test routes between the hosts, and its clients are on $NET.254.
NET=10.0.0

address() { echo "$NET.$1:10001"; }
addresses() { seq -f "'$NET.%g:10001'" -s , "$1"; }
logged() { grep -qs "$1" "$H"/log/*; }

# ---- the release ----

# release_of [BIN]: the version of upstream's programs, as in 2.8.1.
release_of() { "${1:-$UPSTREAM_BIN}/daos" version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | head -n 1; }
# cell_of ROW [BIN]: from the table of releases. It fails for a release that the table lacks.
cell_of() { "$TOP/scripts/engine-table" cell "$1" "$(release_of "${2:-}")"; }
# needs_defect ROW: skips a case that is only about that defect.
needs_defect() {
	local cell
	cell=$(cell_of "$1")
	[ "$cell" != fixed ] || skip "$(release_of) has fixed $1"
}

# ---- the site ----

# new_site HOSTS embedded|upstream [REPLICAS]: nothing is started. The first three hosts are the replicas, or the first of fewer.
#   LAYOUT           the tiers below the ramdisk, as in 'wal,meta:ssd0 data:ssd1,ssd2'; or `ramdisk` for no drives and no control_metadata
#   TARGETS          of each engine: 2, or 1 with `ramdisk`
#   ENGINES          of each host. The slots of the second engine are e1-ssd0 and so on.
#   METADATA_DEVICE  if set, control_metadata is on a drive in the slot `metadata`
#   UNCORRECTED      if set, the engines run without this project's corrections
#   SITE_BUFFERS     if set, engines and clients have upstream's network buffers
# The embedded engine keeps its pools on the ramdisk, which upstream's server discards if there is control_metadata.
new_site() {
	local i replicas
	replicas=$(addresses "${3:-$(($1 < 3 ? 1 : 3))}")
	TIERS=${LAYOUT:-$([ "$2" = embedded ] && echo ramdisk || echo wal,meta,data:ssd0,ssd1)}
	N_TARGETS=${TARGETS:-$(has_drives && echo 2 || echo 1)}
	N_ENGINES=${ENGINES:-1}
	[ -z "${SITE_BUFFERS:-}" ] || SMALL_BUFFERS=
	[ -n "${CERTS:-}" ] || "$TOP/scripts/make-certificates" --key rsa:2048 "$BATS_FILE_TMPDIR/certs"
	new_hosts "$1" "$1"
	mount --bind --make-shared "$H" "$H" # the test sees the ramdisks, and they outlive their server

	# Both servers find the engine here.
	PROGRAMS=$H/bin
	mkdir "$PROGRAMS"
	cp "$BIN"/{daos_server,daos_hwprobe} "$BUILD_DIR/bin/daos_server_corrections.so" "$PROGRAMS"
	use_engine "$2"
	"${CC:-cc}" -shared -fPIC -o "$PROGRAMS/no_hugepages.so" "$BATS_TEST_DIRNAME/no_hugepages.c" -ldl

	open_network
	for ((i = 1; i <= $1; i++)); do
		configure_host $i "$replicas"
		connect_host $i
	done
	write_control "$(addresses "$1")"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	sed "s/^hostlist.*/access_points: [$replicas]/" "$H/conf/kv.yml" >"$H/conf/agent.yml"
	echo 'fabric_ifaces: [{numa_node: 0, devices: [{iface: client0, domain: client0}]}]' >>"$H/conf/agent.yml"
}

has_drives() { [ "$TIERS" != ramdisk ]; }

# metadata_of I: the directory with control_raft, and on hosts with drives engine0/superblock.
metadata_of() { has_drives && echo "$H/$1/meta/daos_control" || echo "$H/$1/scm0"; }

# configure_host I REPLICAS
configure_host() {
	local engine device=
	on "$1" config_set "/^control_addr/d; s/^port:.*/port: 10001/; s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [$2]/"
	on "$1" config_set "s/^provider:.*/provider: ${UPSTREAM_PROVIDER:-ofi+tcp;ofi_rxm}/" # upstream's ofi+tcp needs libfabric 1.18
	on "$1" config_line 'disable_vmd: true'
	[[ -z ${UNCORRECTED:-} && $1 != "${UNCORRECTED_HOST:-}" ]] || on "$1" config_line 'disable_engine_corrections: true'
	if has_drives; then
		mkdir "$H/$1"/{meta,slots}
		if [ -n "${METADATA_DEVICE:-}" ]; then
			new_drive "$1" metadata 1G
			device=", device: $H/$1/slots/metadata"
		fi
		on "$1" config_set 's/^disable_hugepages:.*/allow_thp: true/'
		on "$1" config_line "control_metadata: {path: $H/$1/meta$device}"
	fi
	on "$1" config_set '/^engines:/q'
	for ((engine = 0; engine < N_ENGINES; engine++)); do
		configure_engine "$1" $engine >>"$H/$1/conf/server.yml"
	done
}

# configure_engine I INDEX
configure_engine() {
	local tier slot slots list
	mkdir -p "$H/$1/scm$2"
	cat <<-YML
		- targets: $N_TARGETS
		  nr_xs_helpers: 0
		  first_core: 0
		  fabric_iface: eth0
		  fabric_iface_port: 31${2}00
		  log_file: $H/$1/log/engine$2.log
		  log_mask: INFO
		  env_pass_through: [LD_LIBRARY_PATH, DAOS_DTX_BATCHED_ULT_MAX]
		  env_vars: ['LD_PRELOAD=$PROGRAMS/no_hugepages.so${ENGINE_PRELOAD:+:$ENGINE_PRELOAD}', DAOS_TARGET_OVERSUBSCRIBE=1,
		    DAOS_MD_CAP=${MD_CAP:-128}, DAOS_SCHED_RELAX_INTVL=4, DAOS_DMA_INIT_PCT=2${SMALL_BUFFERS:+, ${SMALL_BUFFERS// /, }}]
		  storage:
		  - class: ram
		    scm_size: 4
		    scm_mount: $H/$1/scm$2
	YML
	has_drives || return 0
	for tier in $TIERS; do
		list=
		IFS=, read -ra slots <<<"${tier#*:}"
		for slot in "${slots[@]}"; do
			[ "$2" = 0 ] || slot=e$2-$slot
			new_drive "$1" "$slot"
			list+=${list:+, }$H/$1/slots/$slot
		done
		echo "  - {class: kdev, bdev_roles: [${tier%:*}], bdev_list: [$list]}"
	done
}

use_engine() {
	export ENGINE=$1
	ln -sf "$([ "$1" = embedded ] && echo "$BIN" || echo "$UPSTREAM_BIN")/daos_engine" "$PROGRAMS"
}

# create_pool ARGUMENT...: `dmg pool create` with META_SIZE (256M) on each rank, and DATA_SIZE on hosts with drives.
create_pool() {
	if has_drives; then
		dmg pool create --meta-size "${META_SIZE:-256M}" --data-size "${DATA_SIZE:-$((N_TARGETS * 1280))MiB}" "$@"
	else
		dmg pool create --scm-size "${META_SIZE:-256M}" "$@"
	fi
}

# ---- drives ----
# A slot is the link $H/I/slots/SLOT. An engine opens its slots when it starts, and notices no change while it runs.

# new_drive I SLOT [SIZE]: a blank drive takes the slot.
new_drive() {
	local image
	image=$(mktemp "$H/$1/drive.XXXXXX")
	truncate -s "${3:-24G}" "$image"
	attach_drive "$1" "$2" "$image"
	rm "$image"
}

# attach_drive I SLOT IMAGE
attach_drive() {
	local loop device
	loop=$(losetup --find --show "$3")
	# The kernel detaches an open device at its last close, however the test ends.
	exec {device}<"$loop"
	losetup --detach "$loop"
	sleep infinity >/dev/null 2>&1 3>&- &
	echo $! >>"$H/drive_holders"
	disown $!
	exec {device}<&-
	ln -sfn "$loop" "$H/$1/slots/$2"
}

# remove_drive I SLOT: the slot is empty, until new_drive or return_drive.
remove_drive() { mv -T "$H/$1/slots/$2" "$H/$1/removed-$2"; }
return_drive() { mv -T "$H/$1/removed-$2" "$H/$1/slots/$2"; }

# drive_uuid I SLOT: the UUID that an engine has written to the drive, as the type of its blobstore. Zeros if it is blank.
drive_uuid() {
	dd if="$H/$1/slots/$2" bs=4096 count=1 iflag=direct status=none | od -An -v -tx1 -j 56 -N 16 | tr -d ' ' |
		sed -E 's/(.{8})(.{4})(.{4})(.{4})/\1-\2-\3-\4-/'
}

# device_uuids I [CONDITION]: the devices that the host's engines list and that meet a jq condition, such as .has_sys_xs.
device_uuids() {
	dmg_json storage query list-devices -l "$(address "$1")" |
		jq -er ".response.host_storage_map[].storage.smd_info.devices[] | select(${2:-true}) | .uuid"
}

# ---- network and power ----

open_network() {
	echo 1 >/proc/sys/net/ipv4/ip_forward
	ip -batch - <<-END
		link add client0 type veth peer name client0p
		link set client0 addrgenmode none
		link set client0p addrgenmode none
		address add $NET.254/32 dev client0
		link set client0 up
		link set client0p up
	END
}

new_namespaces() {
	unshare --net --mount --propagation unchanged "$BATS_TEST_DIRNAME/idle_host" 3>&- &
	NAMESPACES[$1]=$!
	disown $!
	wait_until 20 grep -qx sleep "/proc/$!/comm"
}

# in_host I COMMAND...: runs a program with the host's network and mounts.
in_host() { nsenter --target "${NAMESPACES[$1]}" --net --mount --root --wd "${@:2}"; }

connect_host() {
	new_namespaces "$1"
	ip -batch - <<-END
		link add host$1 type veth peer name eth0 netns ${NAMESPACES[$1]}
		link set host$1 addrgenmode none
		link set host$1 up
		route add $NET.$1 dev host$1 src $NET.254
	END
	power_on "$1"
}

# power_on I: the host is on the network, without a server. start_host and ms_on call this.
power_on() {
	[ -z "$(in_host "$1" ip link show eth0 up)" ] || return 0
	in_host "$1" ip -batch - <<-END
		link set eth0 addrgenmode none
		address add $NET.$1/32 dev eth0
		link set eth0 up
		route add default via $NET.254 dev eth0 onlink
	END
	ip neighbour flush dev "host$1"
}

# cut_power I...: the hosts fall silent at once, and lose their processes, sockets, ramdisks and runtime files.
# The interface moves to new namespaces first, so the old sockets can never send a FIN or a reset.
cut_power() {
	local host dir former=()
	for host; do
		former[host]=${NAMESPACES[host]}
		new_namespaces "$host"
	done
	for host; do
		nsenter --target "${former[host]}" --net ip link set eth0 netns "${NAMESPACES[host]}"
		kill -KILL "${former[host]}" ${HOSTS[host]:+"${HOSTS[host]}"} || true
	done
	for host; do
		on "$host" stop_server KILL
		for dir in "$H/$host"/{scm?,meta}; do
			wait_until 60 unmount "$dir" # the threads of a killed process close its files last
		done
		find "$H/$host/run" -mindepth 1 -delete
	done
}
unmount() { ! mountpoint -q "$1" || umount "$1" 2>/dev/null; }

# shut_down I...: the servers stop in order, and then the power is off.
shut_down() {
	local host
	for host; do
		[ -z "${HOSTS[host]:-}" ] || kill -TERM "${HOSTS[host]}"
	done
	for host; do
		on "$host" wait_until 60 server_exited
	done
	cut_power "$@"
}

# reboot_host I: returns when this project's server listens again.
reboot_host() {
	shut_down "$1"
	start_host ours "$1"
}

# lose_storage I: the host is off, with blank drives and no control metadata.
lose_storage() {
	local slot
	cut_power "$1"
	has_drives || return 0
	for slot in "$H/$1"/slots/*; do
		new_drive "$1" "${slot##*/}" "$(blockdev --getsize64 "$slot")"
	done
	find "$H/$1/meta" -mindepth 1 -delete
}

# ---- servers ----

# launch DIR: upstream allows one daos_server among the processes that it sees, so each has a PID namespace.
# With NO_FORMAT set, blank storage waits for dmg. The logs of earlier starts move to log/earlier.
# A file $H/meminfo replaces /proc/meminfo. With NEW_PIDS set, the engines of each start get other pids than before.
launch() {
	local options=(--auto-format) preload='' last_pid=''
	[ -z "${NO_FORMAT:-}" ] || options=()
	[ "$1" != "$UPSTREAM_BIN" ] || preload=$PROGRAMS/no_hugepages.so # its helper scans through SPDK
	[ -z "${NEW_PIDS:-}" ] || last_pid=$((200 * $(echo >>"$H/starts" && wc -l <"$H/starts")))
	mkdir -p "$H/log/earlier"
	find "$H/log" -maxdepth 1 -type f -exec mv --backup=numbered -t "$H/log/earlier" {} +
	# See tests/e2e/isolated for kallsyms.
	# shellcheck disable=SC2016 # for the inner shell
	STATE_DIRECTORY=${STATE_DIRECTORY-$H/run} PATH=$PROGRAMS:$UPSTREAM_BIN:$PATH without_guard \
		setsid nsenter --target "$HOST_NS" --net --mount --root --wd \
		unshare --ipc --uts --pid --fork --mount-proc --propagation unchanged \
		sh -c 'mount --bind /dev/null /proc/kallsyms && { [ ! -e "$0" ] || mount --bind "$0" /proc/meminfo; } &&
			{ [ -z "$1" ] || echo "$1" >/proc/sys/kernel/ns_last_pid; } && shift && exec "$@"' \
		"$H/meminfo" "$last_pid" env ${preload:+"LD_PRELOAD=$preload"} \
		"$1/daos_server" start "${options[@]}" -o "$H/conf/server.yml" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$(wait_until 10 pgrep -P $!)
}

# start_host upstream|ours I [LOG TEXT]: starts the server, and first the host if it is off.
start_host() {
	power_on "$2"
	if [ "$1" = ours ]; then
		on "$2" launch "$PROGRAMS"
		on "$2" wait_until 30 logged 'listening on'
	else
		on "$2" launch "$UPSTREAM_BIN"
		on "$2" wait_until 60 logged "${3:-entering follower state}"
	fi
}

# server_command I ARGUMENT...: a command of this project's daos_server, with the host's configuration.
server_command() {
	power_on "$1"
	in_host "$1" "$PROGRAMS/daos_server" "${@:2}" -o "$H/$1/conf/server.yml"
}
ms_on() { server_command "$1" ms "${@:2}"; }

export_site() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		ms_on $i export
	done
}

engine_is_up() {
	logged 'I/O Engine.*\(is ready\|started on rank\)' &&
		{ [ "$N_ENGINES" = 1 ] || [ "$(grep -c 'started on rank' "$H/log/server.out")" -ge "$N_ENGINES" ]; }
}

start_site() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		start_host "$1" $i "$([ $i -le 3 ] || echo 'listening on')" # only replicas become followers
	done
	each_host wait_until 240 engine_is_up
	wait_until 120 all_joined $((N_HOSTS * N_ENGINES))
}

stop_site() {
	stop_agent
	dmg system stop --force
	each_host stop_server
}

teardown() { end_site; }

end_site() {
	local host KEEP=${KEEP:+$KEEP/$(basename "$BATS_TEST_FILENAME" .bats)-${BATS_TEST_DESCRIPTION//[^a-zA-Z0-9]/_}}
	[ -n "${H:-}" ] || return 0
	[ -z "${LOAD_PID:-}" ] || kill -KILL "$LOAD_PID" || true
	stop_agent
	stop_guard
	each_host stop_server KILL
	for host in "${!NAMESPACES[@]}"; do
		ip link delete "host$host" || true
		kill -KILL "${NAMESPACES[host]}" || true
	done
	ip link delete client0 || true
	[ ! -e "$H/drive_holders" ] || xargs kill -KILL <"$H/drive_holders" || true
	umount --lazy "$H"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ -z "$KEEP" ] || { rm -rf "$KEEP" && mkdir -p "$KEEP"; }
	end_hosts
}

# ---- clients ----

start_agent() {
	[ -z "${AGENT_PID:-}" ] || return 0
	export DAOS_AGENT_DRPC_DIR=$H D_LOG_FILE=$H/client.log
	# shellcheck disable=SC2086,SC2163 # a list of assignments
	export D_POLL_TIMEOUT=1000 $SMALL_BUFFERS
	[ ! -e "${AGENT:-}_guard" ] || start_guard # only this project has one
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
