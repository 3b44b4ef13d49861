# Hosts with networks of their own, joined by routes of the test's, which can be cut between any two of them while the
# test still reaches all.
# shellcheck shell=bash

NET=10.0.0
CUTS=()

# open_networks N: namespaces for hosts 1 to N, each with eth0 = $NET.I. Needs root, inside tests/e2e/isolated.
open_networks() {
	local i pid
	echo 1 >/proc/sys/net/ipv4/ip_forward
	for ((i = 1; i <= $1; i++)); do
		"$TOP/tests/e2e/isolated" sleep infinity 3>&- &
		pid=$!
		NAMESPACES[i]=$pid
		wait_until 20 holds_network "$pid"
		ip link add "host$i" type veth peer name eth0 netns "$pid"
		ip address add "$NET.254/32" dev "host$i"
		ip link set "host$i" up
		ip route add "$NET.$i" dev "host$i"
		nsenter --target "$pid" --net sh -c "ip address add $NET.$i/32 dev eth0 && ip link set eth0 up &&
			ip route add $NET.254 dev eth0 && ip route add default via $NET.254 src $NET.$i"
	done
}
holds_network() { [ "$(cat "/proc/$1/comm")" = sleep ]; }

close_networks() {
	local pid
	for pid in "${NAMESPACES[@]}"; do
		kill "$pid" 2>/dev/null || true
	done
	NAMESPACES=()
}

# cut_from A B: what host A sends to host B is lost, silently.
cut_from() {
	ip rule add pref 100 from "$NET.$1" to "$NET.$2" blackhole
	CUTS+=("$1 $2")
}
# cut_off A: host A and the other two no longer hear each other.
cut_off() {
	local i
	for i in 1 2 3; do
		[ "$i" = "$1" ] || { cut_from "$1" "$i"; cut_from "$i" "$1"; }
	done
}
connect_all() {
	local cut a b
	for cut in "${CUTS[@]}"; do
		read -r a b <<<"$cut"
		ip rule delete pref 100 from "$NET.$a" to "$NET.$b" blackhole
	done
	CUTS=()
}
