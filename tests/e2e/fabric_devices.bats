#!/usr/bin/env bats
# VLANs, bonds, partitions, aliases, Slingshot and UCX, on the mocked host of tests/lib/on_fabric_host.
bats_require_minimum_version 1.5.0
load lib

setup() {
	new_host
	unshare --net --mount true 2>/dev/null || skip "needs namespaces of its own"
}
teardown() { end_host; }

on_host() { "$TOP/tests/lib/on_fabric_host" "$H/sys" "$@"; }

# rows FILTER [OPTION...]: INTERFACE=DOMAIN@NODE of the matching rows of a scan.
rows() {
	on_host "$BIN/daos_hwprobe" "${@:2}" |
		jq -r "[.interfaces[] | select($1) | \"\(.device)=\(.domain)@\(.numa_node)\"] | sort | join(\" \")"
}

@test "a scan lists every interface on top of a verbs device, on the adapter's NUMA node" {
	[ "$(rows '.provider == "ofi+verbs;ofi_rxm"')" = "bond0.200=mlx5_bond_0@1 bond0=mlx5_bond_0@1 eth0.100=mlx5_1@1 \
eth0=mlx5_1@1 eth1=mlx5_bond_0@1 eth3=irdma0@1 ib0.8001=mlx5_0@0 ib0=mlx5_0@0" ]
	[ "$(rows '.provider == "ofi+tcp;ofi_rxm"')" = "bond0.200=bond0.200@1 eno1=eno1@0 eth0.100=eth0.100@1" ]
}

@test "of the interfaces on one device, those with an address rank first" {
	[ "$(rows '.priority >= 100' -p ofi+verbs)" = "bond0=mlx5_bond_0@1 eth0=mlx5_1@1 eth1=mlx5_bond_0@1 ib0=mlx5_0@0" ]
}

@test "a scan finds Slingshot and UCX" {
	[ "$(rows true -p ofi+cxi)" = "hsn0=cxi0@1" ]
	[ "$(rows '.provider == "ucx+dc_x" and .priority < 100')" = \
		"bond0.200=mlx5_bond_0:1@1 eth0.100=mlx5_1:1@1 ib0.8001=mlx5_0:1@0" ]
	[ "$(rows '.device == "eth3"' -p ucx+dc_x,ucx+rc_v)" = "eth3=irdma0:1@1" ]
	[ "$(rows '.device == "eno1"' -p ucx+tcp)" = "eno1=eno1@0" ]
	run ! on_host "$BIN/daos_hwprobe" -p ucx+nosuch
}

@test "a software RDMA device serves the interface that it was added to, and those on top" {
	on_host true
	mkdir -p "$H"/sys/devices/virtual/infiniband/{rxe0,siw0/ports/1/gid_attrs/ndevs}
	echo eno1 >"$H/sys/devices/virtual/infiniband/siw0/ports/1/gid_attrs/ndevs/0"
	echo bond0 >"$H/sys/devices/virtual/infiniband/rxe0/parent"
	[ "$(rows '.device | test("^(eno1|bond0)$")' -p ucx+rc_v)" = "bond0=mlx5_bond_0:1@1 eno1=siw0:1@0" ]
	rm -r "$H/sys/class/net/eth1/device/infiniband"
	[ "$(rows '.domain == "rxe0:1"' -p ucx+rc_v)" = "bond0.200=rxe0:1@1 bond0=rxe0:1@1" ]
}

@test "dump-topology names the adapter below a partition and below a VLAN on a bond" {
	on_host "$BIN/daos_server" -j dump-topology >"$H/topology.json"
	jq -e '.response.virtual_devices | map({(.name): .backing_device.name}) | add ==
		{"bond0": "eth1", "bond0.200": "eth1", "eth0.100": "eth0", "ib0.8001": "ib0", "lo": null}' "$H/topology.json"
}

@test "an engine on a VLAN on a bond gets the adapter's domain and NUMA node" {
	printf '#!/bin/sh\n{ env; echo "$*"; } >%s/started.new\nmv %s/started.new %s/started\n' "$H" "$H" "$H" >"$H/engine"
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	config_set 's/^provider: .*/provider: ofi+verbs/; s/fabric_iface: lo/fabric_iface: bond0.200/; /first_core/d'
	"$TOP/tests/lib/on_fabric_host" "$H/sys" "$BIN/daos_server" start --auto-format -o "$H/conf/server.yml" \
		>"$H/log/server.out" 2>&1 3>&- &
	# shellcheck disable=SC2034 # end_host stops it
	SERVER_PID=$!
	wait_until 20 test -e "$H/started"
	grep -qx D_DOMAIN=mlx5_bond_0 "$H/started"
	grep -qE -- '-p 1( |$)' "$H/started"
}

@test "an engine on an alias listens on the alias's address" {
	[ "$(ls /sys/class/net)" = lo ] || skip "no network of our own to add an alias to"
	ip address replace 127.0.9.9/32 dev lo label lo:9
	config_set 's/fabric_iface: lo/fabric_iface: lo:9/'
	start_server --auto-format
	wait_until 20 all_joined 1
	[[ $(dmg_json system query | jq -r '.response.members[0].fabric_uri') == *127.0.9.9:* ]]
}
