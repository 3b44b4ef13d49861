#!/usr/bin/env bats
# Six hosts boot in seeded orders, some with a late route or firewall. ORDERS is their number, and SEED the first.
load lib
load ../fault/network

setup() {
	if ! unshare --net true 2>/dev/null || [ -n "$(ip route)" ]; then
		skip "needs root and tests/e2e/isolated"
	fi
}
teardown() {
	[ "${#NAMESPACES[@]}" -gt 0 ] || return 0
	end_hosts
	close_networks
}

# routes HOST add|delete KIND: towards all other hosts.
routes() {
	seq -f "route $2 $3 $NET.%g" 6 | grep -v "\.$1\$" | nsenter --target "${NAMESPACES[$1]}" --net ip -batch -
}
boot() {
	on "$1" start_server
	on "$1" wait_until 60 server_said 'starting -> joining'
}
is_ready() { server_said 'instance 0 is ready'; }

@test "every rank joins by itself" {
	local kinds=('' unreachable prohibit blackhole) steps obstacles seed host step
	open_networks 6
	new_hosts 6 3
	each_host config_set 's/fabric_iface: lo/fabric_iface: eth0/'
	each_host start_server --auto-format
	await_ranks 6
	wait_until 20 replicas_added 2
	for ((seed = ${SEED:-1}; seed < ${SEED:-1} + ${ORDERS:-3}; seed++)); do
		each_host stop_server KILL
		RANDOM=$seed steps=() obstacles=()
		for host in {1..6}; do
			obstacles[host]=${kinds[RANDOM % 4]}
			steps+=("$RANDOM boot $host")
			[ -n "${obstacles[host]}" ] || continue
			routes "$host" add "${obstacles[host]}"
			steps+=("$RANDOM routes $host delete ${obstacles[host]}")
		done
		mapfile -t steps < <(printf '%s\n' "${steps[@]}" | sort -n | cut -d ' ' -f 2-)
		echo "seed $seed: $(printf '%s; ' "${steps[@]}")"
		for step in "${steps[@]}"; do $step; done
		each_host wait_until 120 is_ready
		wait_until 120 all_joined 6
	done
}
