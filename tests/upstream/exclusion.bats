#!/usr/bin/env bats
# The leader excludes dead ranks on the evidence of upstream's engines. Each case prints how long that took.
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

rank_of() { dmg_json system query | jq ".response.members[] | select(.addr == \"$(address "$1")\") | .rank"; }
# An engine accuses only ranks that it has heard from. Creating a pool takes some rounds of probes.
warm_up() { create_pool -P svc_rf:1 tank; }

# fail_follower SIGNAL engine|server
fail_follower() {
	local host rank pid begin
	new_site 3 upstream
	start_site ours
	warm_up
	host=$(($(leader_host) % 3 + 1))
	rank=$(rank_of "$host")
	pid=$(on "$host" engine_pids)
	begin=${EPOCHREALTIME/./}
	[ "$2" = engine ] || kill -"$1" "${HOSTS[host]}"
	kill -"$1" "$pid"
	wait_until 120 rank_is "$rank" excluded
	echo "# excluded after $(((${EPOCHREALTIME/./} - begin) / 1000)) ms" >&3
	all_joined 2
}

@test "a killed engine is excluded" { fail_follower KILL engine; }
@test "an engine that hangs is excluded" { fail_follower STOP engine; }
@test "the engine of a silent host is excluded" { fail_follower STOP server; }
