# Hosts that begin with DAOS 2.6, whose programs are in OLD_BIN, and stand-ins for the commands of docs/from-2.6.md.
# shellcheck shell=bash
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# with_2_6 COMMAND...: a function that uses upstream's programs gets those of 2.6.
with_2_6() { UPSTREAM_BIN=$OLD_BIN DMG=$OLD_BIN/dmg "$@"; }

# new_site_2_6 HOSTS: as new_site, with the packages and a configuration of 2.6.
new_site_2_6() {
	local host
	[ -n "${OLD_BIN:-}" ] || skip "needs OLD_BIN, the programs of DAOS 2.6"
	mount --bind /bin/true "$OLD_BIN/../share/daos/control/setup_spdk.sh" # see idle_host
	new_site "$1" upstream
	each_host config_set 's/^mgmt_svc_replicas/access_points/; s/, DAOS_DTX_BATCHED_ULT_MAX\]/]/'
	each_host claim_hugepages
	for ((host = 1; host <= $1; host++)); do
		in_host $host mount -t tmpfs none /var/tmp # SPDK 22.01 names a socket there by its pid
	done
	each_host config_line 'crt_timeout: 15'
	mv "$PROGRAMS/no_hugepages.so" "$PROGRAMS/no_hugepages-2.8.so"
	"${CC:-cc}" -shared -fPIC -o "$PROGRAMS/no_hugepages-2.6.so" "$BATS_TEST_DIRNAME/no_hugepages_2_6.c" -ldl
	install_upstream 2.6
}

# 2.6 gives its engines only as much memory for drives as the kernel reports in hugepages.
claim_hugepages() { sed -E 's/^(HugePages_(Total|Free)):.*/\1: 2048/' /proc/meminfo >"$H/meminfo"; }

# install_upstream 2.6|2.8: on all servers.
install_upstream() {
	ln -sf "no_hugepages-$1.so" "$PROGRAMS/no_hugepages.so"
	if [ "$1" = 2.6 ]; then with_2_6 use_engine upstream; else use_engine upstream; fi
}

# as_if_pmem: for LAYOUT=ramdisk. The ramdisks survive a power cut, and each engine gets a drive for its data.
as_if_pmem() {
	local host engine
	# shellcheck disable=SC2317 # cut_power calls it
	unmount() { :; }
	for ((host = 1; host <= N_HOSTS; host++)); do
		mkdir "$H/$host/slots"
		on $host config_set 's/^disable_hugepages:.*/allow_thp: true/'
		for ((engine = 0; engine < N_ENGINES; engine++)); do
			new_drive $host data$engine
			on $host config_set "/scm_mount: .*scm$engine\$/a\\  - {class: kdev, bdev_list: [$H/$host/slots/data$engine]}"
		done
	done
}

# start_servers upstream|ours: returns when they listen.
start_servers() {
	local host
	for ((host = 1; host <= N_HOSTS; host++)); do
		start_host "$1" $host 'listening on'
	done
}

# The manual's minute after the cleanup of a copy. No answer of the engine shows the end of its garbage collection.
await_garbage_collection() { sleep 60; }

# restart_with_corrections yes|no: all servers, after a clean stop.
restart_with_corrections() {
	dmg system stop
	each_host stop_server
	each_host config_set /^disable_engine_corrections/d
	[ "$1" = yes ] || each_host config_line 'disable_engine_corrections: true'
	start_servers ours
}

# ---- the manual's commands, each for all hosts at once ----

# follow BLOCK: runs a block of the page.
follow() {
	echo "docs/from-2.6.md: $1" | note
	block from-2.6 "$1"
}

daos_switch() {
	case $* in
	control-plane) SERVICE=ours DMG=$BUILD_DIR/bin/dmg ;;
	upstream) SERVICE=upstream DMG=$OLD_BIN/dmg ;;
	'control-plane agent') AGENT=$BUILD_DIR/bin/daos_agent ;;
	*) return 1 ;;
	esac
}

systemctl() {
	case $SERVICE:$* in
	*':stop daos_server') each_host stop_server ;;
	'ours:enable --now daos_server') start_servers ours ;;
	'upstream:enable --now daos_server') with_2_6 start_servers upstream ;;
	*':restart daos_agent') stop_agent && start_agent ;;
	*) return 1 ;;
	esac
}

# Leaves each host's output in $H/I/output.
daos_server() {
	local host status=0
	for ((host = 1; host <= N_HOSTS; host++)); do
		PATH=$PROGRAMS:$PATH server_command $host "$@" >"$H/$host/output" 2>&1 || status=1
	done
	cat "$H/1/output"
	return $status
}
/opt/daos-control-plane/bin/daos_server() { daos_server "$@"; }

# shellcheck disable=SC2032 # find is to run the program
cp() {
	local host
	[[ $* == */etc/daos/* ]] || { command cp "$@" && return; }
	for ((host = 1; host <= N_HOSTS; host++)); do
		command cp "${@/\/etc\/daos\/daos_server/$H/$host/conf/server}"
	done
}
