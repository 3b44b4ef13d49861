#!/usr/bin/env bats
# A death that no engine reports, because the group map tells the engines first.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

teardown() { end_site; }

has_reset() { grep -qs 'got no answer on' "$H/$1/log/server.out"; }
awaits_answer() { in_host "$1" ss -Htn state established dst "$NET.4" not dport :10001 not sport :10001 | awk '$2 > 0' | grep -q .; }

@test "every server resets its connections to a dead host that is excluded by command" {
	TARGETS=1 new_site_of 4
	each_host config_set 's/env_vars: \[/&SWIM_SUSPECT_TIMEOUT=300000, /'
	start_site ours
	start_agent
	create_pool -P rd_fac:1 tank
	store tank before --file-oclass EC_2P1GX --dir-oclass RP_2G1
	for host in 1 2 3; do
		server_command $host reexec # ends the resets that follow an engine's start
	done
	rank=$(member 4 rank)
	cut_power 4
	for host in 1 2 3; do
		wait_until 60 awaits_answer $host
	done
	dmg system exclude --ranks "$rank"
	for host in 1 2 3; do
		wait_until 150 has_reset $host
	done
	run -1 grep 'is DEAD from' "$H"/[123]/log/engine*.log*
	wait_until 120 is_rebuilt tank "$rank"
	is_intact tank before
}
