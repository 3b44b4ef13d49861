#!/usr/bin/env bats
# Crashes of the server over upstream's engine, under the I/O of libdaos.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"
export CRASHES_EXPECTED=1

daos() { timeout 120 "$UPSTREAM_BIN/daos" "$@"; }
members() { dmg_json system query | jq -c '.response.members | map([.rank, .state, .incarnation]) | sort'; }
engines() { pgrep -P "$SERVER_PID" -x daos_engine; }

# crash I SIGNAL
crash() {
	kill -"$2" "${HOSTS[$1]}"
	on "$1" wait_until 60 logged "SIG$2.*took over 1 of 1 engines"
}

@test "every server crashes over upstream's engine, the leader first, and no client notices" {
	local hosts=${CRASH_HOSTS:-3} pids before first i
	ulimit -c 0
	new_site "$hosts" upstream
	start_site ours
	META_SIZE=512M create_pool tank
	start_agent
	daos container create tank box
	pids=$(each_host engines)
	before=$(members)
	start_load tank box

	first=$(leader_host)
	for ((i = 0; i < hosts; i++)); do
		crash $(((first + i - 1) % hosts + 1)) SEGV
		daos container query tank box # the engines ask their servers for the pool and the credentials
	done
	crash "$first" ABRT
	stop_load

	[ "$(each_host engines)" = "$pids" ]
	[ "$(members)" = "$before" ]
	dmg_json pool query tank | jq -e '.response.disabled_targets == 0'
	dmg system health --refresh | grep SERVER_CRASHED
	META_SIZE=512M create_pool second
	stop_site
}
