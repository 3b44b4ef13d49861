#!/usr/bin/env bats
# Pools that are watched while a host is down. HOLD_SECONDS is the length of the watched hold.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

POOLS=(p1 p2 p3 p4 p5)

teardown() {
	kill -KILL "${WATCHERS[@]}" ${DFUSE_PID:+"$DFUSE_PID"} 2>/dev/null || true
	end_site
}

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
let_pass() { wait_until $(($1 + 30)) has_passed $((SECONDS + $1)); }
# timed WHAT COMMAND...
timed() {
	local start
	start=$(now_ms)
	"${@:2}"
	echo "# $1: $(($(now_ms) - start)) ms at a load of $(cut -d ' ' -f 1 /proc/loadavg)" >&3
}
# With a host in its list that is off, it can print that error instead of the answer.
upstream_dmg() {
	sed "s/^hostlist.*/hostlist: [$(addresses 3)]/" "$H/conf/control.yml" >"$H/conf/replicas.yml"
	timeout 60 "$UPSTREAM_BIN/dmg" -o "$H/conf/replicas.yml" "$@"
}
each_pool() { for name in "${POOLS[@]}"; do "$1" "$name" "${@:2}" || return; done; }
takes_client() { daos pool query "$1" >/dev/null; }
reports() { [[ $(dmg system health 2>&1 | tee "$H/report" | tr -s '\n ' ' ') == *"$1"* ]]; }

# list_pools [OPTION]
list_pools() {
	local start
	start=$(now_ms)
	dmg pool list "$@" >/dev/null 2>&1 || true
	echo $(($(now_ms) - start)) >>"$H/list$*"
}
# Prints the times of the lists that have ended since the last call. Those with --no-query are the floor.
print_lists() {
	local file
	for file in "$H"/list*; do
		sort -n "$file" | awk -v what="${file##*/} $1" '{ t[NR] = $1; slow += $1 > 2000 }
			END { printf "# %s: %d runs, median %d ms, longest %d ms, %d above 2 s\n", what, NR, t[int((NR + 1) / 2)], t[NR], slow }' >&3
		: >"$file"
	done
}

# A console with the requests of an open tab, and a pool list every second.
start_watching() {
	local link key
	: >"$H/list"
	"$DMG" -o "$H/conf/control.yml" console >"$H/console.out" 2>&1 </dev/null 3>&- &
	WATCHERS=($!)
	link=$(wait_until 30 grep -so 'http://.*#token=[0-9a-f]*' "$H/console.out")
	key=$(curl --noproxy '*' -fsS -X POST -H "Authorization: Bearer ${link#*=}" "${link%#*}api/session" | jq -er .key)
	CONSOLE=(curl --noproxy '*' -fsS -H "Authorization: Bearer $key") API=${link%#*}api
	while sleep 1; do
		list_pools &
		((SECONDS % 10)) || list_pools --no-query &
		"${CONSOLE[@]}" "$API/status" &
	done >/dev/null 2>&1 3>&- &
	WATCHERS+=($!)
}

begin_hold() {
	dmg system maintenance enter "$(address 4)"
	shut_down 4
}
boot_and_exit() {
	start_host ours 4
	timed "the boot, $1" on 4 wait_until 240 engine_is_up
	timed "exit, $1" dmg system maintenance exit "$(address 4)"
}

start_five_pools() {
	TARGETS=1 LAYOUT=wal,meta,data:ssd0 new_site_of 4
	start_site ours
	start_agent
	each_pool create_pool -P rd_fac:1
	each_pool store box --file-oclass RP_2G2 --dir-oclass RP_2G1
	RANK=$(member 4 rank)
}

check_answers_of_hold() {
	local missing="the space is not known while rank $RANK is down"
	run -1 dmg pool query p1
	echo "$output"
	[[ $output == *"Rebuild idle"* && $output == *"$missing"* && $output != *Free:* ]]
	run -1 dmg_json pool query p1
	[[ $output == *'"tier_stats": null'* ]]
	run -1 dmg pool query-targets p1 --rank "$RANK"
	[[ $output == *"$missing"* ]]
	run -1 upstream_dmg pool list
	echo "$output"
	[[ $output == *"$missing"* && $output != *"0 B"* ]]
	dmg pool query-targets p1 --rank "$(member 1 rank)"
	upstream_dmg pool query --health-only p1
	dmg pool get-prop p1 rd_fac
	dmg pool get-acl p1
	"${CONSOLE[@]}" "$API/pools" | grep -q "$missing"
}

@test "a watched hold, with df on dfuse, ends as an unwatched one does" {
	start_five_pools
	begin_hold
	let_pass 40
	boot_and_exit unwatched
	timed 'five new clients, unwatched' each_pool takes_client

	mkdir "$H/box"
	"$UPSTREAM_BIN/dfuse" --foreground --thread-count 3 "$H/box" p1 box >"$H/dfuse.out" 2>&1 3>&- &
	DFUSE_PID=$!
	wait_until 120 mountpoint -q "$H/box"
	start_watching
	begin_hold
	print_lists 'until the host is off'
	timed 'df from the start of the hold' df "$H/box" >"$H/df.out" &
	let_pass 40
	print_lists 'in the first 40 s'
	check_answers_of_hold
	let_pass $((${HOLD_SECONDS:-40} - 40))
	print_lists 'in the rest of the hold'
	boot_and_exit watched
	timed 'five new clients, watched' each_pool takes_client
	wait_until 180 grep -q dfuse "$H/df.out"
	print_lists afterwards
	dmg pool list
	each_pool is_intact box
	each_pool never_rebuilt
}

# The engines' events tell this without a query.
rebuilds() { cat "$H"/[1-3]/log/server.out | grep -c 'id: \[pool_rebuild_finished\].*op: \[Rebuild\]' || true; }
rebuilds_reach() { [ "$(rebuilds)" -ge "$1" ]; }
fail_host() {
	cut_power 4
	timed "the rebuilds, $1" wait_until 400 rebuilds_reach ${#POOLS[@]}
	timed "five new clients, $1" each_pool takes_client
	wait_until 120 each_pool is_rebuilt "$RANK" # a pool is busy again while it reclaims the old copies
}

@test "unwatched pools rebuild a failed host" {
	start_five_pools
	fail_host unwatched
}

@test "watched pools rebuild a failed host" {
	start_five_pools
	start_watching
	{ wait_until 120 reported_dead "$RANK" && dmg pool query p1; } 3>&- &
	asker=$!
	fail_host watched
	wait $asker
	print_lists 'since the failure'
	dmg pool list
	each_pool is_intact box
}

# New clients lock the pool during the hold, so it answers the server late. The hold outlasts the
# time in which the server resets the blocked connections of a new engine.
@test "a pool that late replies have silenced is an error, and its fix works" {
	TARGETS=1 LAYOUT=wal,meta,data:ssd0 new_site 4 upstream 1
	head -c 8M /dev/urandom >"$H/value"
	each_host config_line 'crt_timeout: 10'
	each_host config_set 's/DAOS_MD_CAP=128/&, FI_TCP_MAX_SAVED=8/'
	start_site ours
	start_agent
	create_pool -P rd_fac:1 --ranks "$(member 2 rank),$(member 3 rank),$(member 4 rank)" tank
	store tank box --file-oclass RP_2G1 --dir-oclass RP_2G1
	begin_hold
	for _ in 1 2 3; do
		timeout -s KILL 310 "$UPSTREAM_BIN/daos" pool query tank >/dev/null 2>&1 3>&- &
	done
	let_pass 310
	run ! reports 'stopped answering'
	start_host ours 4
	timed 'the finding' wait_until 150 reports 'stopped answering'
	cat "$H/report"
	reports '[ERROR] POOL_UNAVAILABLE'
	timed stop dmg system stop
	timed start dmg system start --wait
	dmg system maintenance exit "$(address 4)"
	is_intact tank box
	wait_until 120 dmg system health
}
