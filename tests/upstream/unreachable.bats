#!/usr/bin/env bats
# Health reports a fabric address of upstream's engine that other hosts cannot reach.
# shellcheck disable=SC2119
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"
# shellcheck source=../fault/network.bash
. "$BATS_TEST_DIRNAME/../fault/network.bash"

# routed_site N: the first three hosts are the replicas.
routed_site() {
	new_site "$1" upstream
	# Cuts affect only the fabric.
	ip rule add pref 2 ipproto tcp dport 10001 lookup main
	ip rule add pref 2 ipproto tcp sport 10001 lookup main
}

teardown() {
	connect_all
	while ip rule delete pref 2 2>/dev/null; do :; done
	end_site
}

start_hosts() {
	each_host launch "$PROGRAMS"
	wait_until 240 all_joined "$N_HOSTS"
}

@test "unreachable: a sound fabric is not reported" {
	routed_site 3
	start_hosts
	each_host wait_until 240 engine_is_up
	create_pool -P svc_rf:1 tank # takes some rounds of probes
	settles
}

@test "unreachable: an address that was never reachable is excluded, and the advice names the fabric" {
	routed_site 3
	cut_off 3
	start_hosts
	expect "RANK_NOT_JOINED.*$(address 3).*can reach the engine's fabric_iface" health --refresh
}

@test "unreachable: a leader's engine that nobody has reached is an error until the fabric is repaired" {
	routed_site 3
	each_host config_line 'crt_timeout: 10'
	cut_off 1
	start_hosts
	expect '^\[ERROR\] FABRIC_SPLIT' health --refresh
	connect_all
	wait_until 240 reports_only
}

@test "unreachable: halves that never reached each other are an error" {
	routed_site 4
	for a in 1 2; do
		for b in 3 4; do
			cut_from $a $b
			cut_from $b $a
		done
	done
	start_hosts
	expect '^\[ERROR\] FABRIC_SPLIT' health --refresh
}

@test "unreachable: a loopback address is an error" {
	routed_site 3
	on 1 config_set 's/fabric_iface: eth0/fabric_iface: lo/'
	start_hosts
	expect '^\[ERROR\] FABRIC_LOOPBACK' health --refresh
}
