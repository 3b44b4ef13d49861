#!/usr/bin/env bats
# Logs and facts for support, firmware and single drives, on a host without drives.
load lib

teardown() { end_host; }

host_folder() { echo "$1/$(hostname)"; }

@test "collect-log: each server keeps its own, dmg what it can ask for" {
	new_system
	run dmg support collect-log -t "$H/logs" -c "$H/conf"
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == "Support logs will be copied to $H/logs"* ]]
	local host
	host=$(host_folder "$H/logs")
	[ -s "$host/DaosServerConfig/daos_server.active.yml" ]
	[ -s "$host/GenSystemInfo/mount" ]
	[ -s "$host/DmgNodeLogs/daos_server_version" ]
	[ -s "$host/ExtraLogs/server.yml" ]
	[ -e "$H/logs/DmgSystemLogs/dmg_system_query" ]
}

@test "collect-log of a server that does not run" {
	new_host
	"$BIN/daos_server" support collect-log -o "$H/conf/server.yml" -t "$H/logs" -z | grep -q "5/5"
	[ ! -e "$H/logs" ]
	tar tzf "$H/logs.tar.gz" | grep -q GenSystemInfo/mount
	# the file as it was written, not what the server would make of it
	tar xzf "$H/logs.tar.gz" --to-stdout --wildcards '*/DaosServerConfig/server.yml' | cmp - "$H/conf/server.yml"
}

@test "firmware: no devices here; none is changed while an engine runs" {
	new_system
	dmg firmware query -t nvme | grep -q "No NVMe device controllers detected"
	run dmg firmware update -t nvme -p /nothing
	[ "$status" = 1 ]
	[[ $output == *"not supported when"*"running"* ]]
}

@test "without hugepages no drive is bound or added" {
	new_system
	run dmg storage nvme-rebind -l localhost -a 0000:fe:1f.7
	echo "$output"
	[ "$status" = 1 ]
	[[ $output == *"hugepages are disabled"* ]]
	run dmg storage nvme-add-device -l localhost -a 0000:fe:1f.7 -e 0
	echo "$output"
	[ "$status" = 1 ]
}

@test "config check --with-hardware: everything the host lacks at once" {
	new_host
	run "$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	echo "$output"
	[ "$status" = 0 ]
	[ "$(grep -c "only one MS replica" <<<"$output")" = 1 ]
	cat >"$H/conf/lacks.yml" <<-EOF
		provider: ofi+tcp
		mgmt_svc_replicas: [localhost]
		nr_hugepages: 1024
		engines:
		- targets: 1
		  fabric_iface: nowhere0
		  fabric_iface_port: 31416
		  storage:
		  - {class: dcpm, scm_mount: /mnt/daos0, scm_list: [/dev/pmem77]}
		  - {class: nvme, bdev_list: ["0000:fe:1f.7"]}
	EOF
	run "$BIN/daos_server" config check --with-hardware -o "$H/conf/lacks.yml"
	echo "$output"
	[ "$status" = 1 ]
	[[ $output == *"nowhere0"* && $output == *"/dev/pmem77"* && $output == *"0000:fe:1f.7"* ]]
	sed -i 's/class: nvme, bdev_list: .*\]/class: kdev, bdev_list: [\/etc\/passwd]/' "$H/conf/lacks.yml"
	run "$BIN/daos_server" config check --with-hardware -o "$H/conf/lacks.yml"
	[[ $output == *"this host has no block device /etc/passwd"* ]]
}

@test "config check --with-hardware: the engine's program and its recorded devices" {
	new_host
	config_set '/^disable_hugepages/d'
	echo "  - {class: file, bdev_size: 1, bdev_list: [$H/first]}" >>"$H/conf/server.yml"
	start_server
	dmg storage format --wait
	stop_server
	"$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	config_set 's,/first,/second,'
	config_line "engine_path: $H/missing"
	run "$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	[ "$status" = 1 ]
	[[ $output == *"$H/missing"*"bdev_list differs"*"$H/second"* ]]
}

check_host() { "$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"; }

@test "config check --with-hardware: the server's own files inside an scm_mount" {
	new_host
	ln -s scm0 "$H/link"
	config_set "s,^socket_dir: .*,socket_dir: $H/scm0,; s,$H/log/server.log,$H/link/server.log,"
	run check_host
	[ "$status" = 1 ]
	[ "$(grep -c 'error: .* is inside the scm_mount of engine 0' <<<"$output")" = 2 ]
	touch "$H/scm0/superblock"
	run check_host
	[ "$(grep -c 'notice: .* is inside the scm_mount of engine 0' <<<"$output")" = 2 ]
}

@test "config check --with-hardware: a fabric on which no engine can listen" {
	new_host
	run python3 -c 'import socket, subprocess, sys
held = socket.create_server(("127.0.0.1", int(sys.argv[1])))
sys.exit(subprocess.call(sys.argv[2:]))' "$(sed -n 's/.*fabric_iface_port: //p' "$H/conf/server.yml")" \
		"$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	[ "$status" = 0 ]
	[[ $output == *"notice: "*"unable to listen on 127.0.0.1:"* ]]
	# Upstream's server has the ports and its socket, but no lock.
	run python3 -c 'import socket, subprocess, sys
held = socket.create_server(("127.0.0.1", int(sys.argv[1])))
local = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
local.bind(sys.argv[2])
local.listen()
sys.exit(subprocess.call(sys.argv[3:]))' "$(sed -n 's/.*fabric_iface_port: //p' "$H/conf/server.yml")" \
		"$(sed -n 's/^socket_dir: //p' "$H/conf/server.yml")/daos_server.sock" \
		"$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	[[ $status = 0 && $output != *"unable to listen"* ]]
	config_set 's/ofi+tcp/ofi+verbs/'
	run check_host
	[ "$status" = 1 ]
	[[ $output == *'"lo" has no RDMA device'* ]]
	config_set 's/ofi+verbs/ofi+tcp/'
	unshare --net --mount mount -t sysfs sysfs /sys || skip "no network of our own to remove an address from"
	run unshare --net --mount sh -c 'mount -t sysfs sysfs /sys && ip link set lo up && ip address flush dev lo && exec "$@"' sh \
		"$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
	[ "$status" = 1 ]
	[[ $output == *'"lo" has no IPv4 address'* ]]
}

@test "collect-log: the JSON names the steps that failed" {
	new_system
	dmg -j support collect-log -t "$H/logs" -T somewhere |
		jq -e '.status == 0 and any(.response.failed_steps[]; .command == "transfer" and (.error | contains("nothing was transferred")))'
}
