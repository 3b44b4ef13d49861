#!/usr/bin/env bats
# Network scans beside upstream's on a mocked host, and what the server learns about upstream's engine.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

setup() { new_site 1 upstream; }

# scan DIR: provider, interface, NUMA node and class of each libfabric row. Upstream may be built without UCX.
scan() {
	"$TOP/tests/lib/on_fabric_host" "$H/sys" "$1/daos_agent" -j net-scan |
		jq -r '.response[].HostFabric.Interfaces[] | "\(.Provider) \(.Device) \(.NumaNode) \(.NetDevClass)"' | grep ^ofi | sort
}

@test "fabric: the scan equals upstream's, except for the VLAN on a bond that upstream does not follow" {
	scan "$BIN" >"$H/ours"
	scan "$UPSTREAM_BIN" >"$H/upstream"
	grep -qx 'ofi+cxi hsn0 1 1' "$H/upstream"
	grep -qx 'ofi+verbs;ofi_rxm ib0.8001 0 32' "$H/upstream"
	diff <(grep -v bond0.200 "$H/ours") <(grep -v bond0.200 "$H/upstream")
}

@test "fabric: upstream's engine is known as 2.8, and refused with the version string of 2.6" {
	local check=(server_command 1 config check)
	on 1 config_line "engine_path: $PROGRAMS/daos_engine"
	run -0 "${check[@]}"
	[[ $output != *"engine program"* ]]
	rm "$PROGRAMS/daos_engine"
	LC_ALL=C sed 's/\x002\.8\.[0-9]\x00/\x002.6.5\x00/' "$UPSTREAM_BIN/daos_engine" >"$PROGRAMS/daos_engine"
	chmod +x "$PROGRAMS/daos_engine"
	run -1 "${check[@]}"
	[[ $output == *"is DAOS 2.6.5"* ]]
}

@test "fabric: upstream's engine joins from behind a wrapper script, on an alias" {
	in_host 1 ip address add 192.0.2.9/24 dev eth0 label eth0:1
	printf '#!/bin/sh\nexec %s "$@"\n' "$UPSTREAM_BIN/daos_engine" >"$H/wrapper"
	chmod +x "$H/wrapper"
	on 1 config_line "engine_path: $H/wrapper"
	on 1 config_set 's/fabric_iface: eth0/fabric_iface: eth0:1/'
	start_site ours
	[[ $(dmg_json system query | jq -r '.response.members[0].fabric_uri') == *192.0.2.9:* ]]
	run ! on 1 logged 'cannot be determined'
}
