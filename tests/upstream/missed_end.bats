#!/usr/bin/env bats
# A pool's leader dies during a rebuild, and the map changes. Its successor must end that rebuild on all other engines, or
# they refuse every write. Files in $KNOBS steer long_rebuild.c and lost_messages.c.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# steered_site [HOSTS]
steered_site() {
	local name host timers='SWIM_SUSPECT_TIMEOUT=10000 CRT_EVENT_DELAY=1 DAOS_REBUILD_WAIT_EC_PAUSE=2'
	KNOBS=$BATS_TEST_TMPDIR BOXES=()
	for name in long_rebuild lost_messages; do
		"${CC:-cc}" -shared -fPIC -o "$KNOBS/$name.so" "$BATS_TEST_DIRNAME/$name.c" -ldl
		ENGINE_PRELOAD=${ENGINE_PRELOAD:+$ENGINE_PRELOAD:}$KNOBS/$name.so
	done
	ENGINE_VARIABLES="LONG_REBUILD=$KNOBS LOST_MESSAGES=$KNOBS $timers" CRT_TIMEOUT_S=10 logging_site "${1:-5}"
	for host in $(seq "${1:-5}"); do
		RANKS[host]=$(rank_of "$host")
	done
}

leader_host() { host_of "$(pool_field .svc_ldr)"; }
a_host_beside() { seq 5 | grep -vx "${@/#/-e}" | tail -n 1; }

# lasts HOST DMG_ARGUMENT...: returns when the command's rebuild is past its scan. The host then keeps it from ending.
lasts() {
	touch "$KNOBS/hold-${RANKS[$1]}"
	wait_until 60 dmg "${@:2}"
	wait_until 120 test -e "$KNOBS/held"
}

# has_lost_maps_above VERSION: the leader has twice failed to bring a later map to all engines.
has_lost_maps_above() {
	[ "$(grep -ohP 'failed to distribute pool map \K\d+' "$H"/*/log/engine0.log* | awk -v old="$1" '$1 > old' | wc -l)" -ge 2 ]
}
is_rebuilt_without() { [ "$(pool_field ".rebuild.state == \"done\" and any(.disabled_ranks[]; . == $1)")" = true ]; }

list_steps() { for box in "${BOXES[@]}"; do steps_in "$box"; done; }
one_has_moved() { list_steps | paste - "$H/steps-before" | awk '$1 >= $2 + 3 { found = 1 } END { exit !found }'; }
await_one_writer() {
	list_steps >"$H/steps-before"
	wait_until 90 one_has_moved
}

compare() {
	await_steps 3
	stop_writers
	run -1 grep -r 'exited unexpectedly\|unknown layout' "$H"/[1-5]/log
	read_all
}

@test "writes that avoid a dead leader go on, although the map never reaches that rank" {
	local leader drained version n
	steered_site
	META_SIZE=512M create_pool -P rd_fac:1,reclaim:time,self_heal:rebuild tank
	# Each container has one file, and about two of five avoid any one rank.
	for n in {1..14}; do
		new_box RP_2G1 "box$n"
	done
	FILES=1 FIRST_STEPS=5 PAUSE_S=0.2 start_writers "${BOXES[@]}"
	leader=$(leader_host)
	drained=$(a_host_beside "$leader")
	lasts "$drained" pool drain tank --ranks "${RANKS[drained]}" --target-idx 0
	version=$(pool_field .version)
	cut_power "$leader"
	wait_until 120 says Excluded query --ranks "${RANKS[leader]}"
	await_one_writer

	wait_until 60 dmg pool drain tank --ranks "${RANKS[drained]}" --target-idx 1
	wait_until 90 has_lost_maps_above "$version"
	await_one_writer

	rm "$KNOBS"/hold-*
	start_host ours "$leader"
	wait_until 240 all_joined 5
	dmg pool set-prop tank 'self_heal:exclude;rebuild'
	compare
}

@test "an uncorrected engine that gets the map late hears of the end from a corrected leader" {
	local leader version
	UNCORRECTED_HOST=5 steered_site
	# Host 5 gets no replica of the pool's service, so it cannot lead.
	META_SIZE=512M create_pool -P rd_fac:1,reclaim:time,svc_rf:1 --ranks "${RANKS[1]},${RANKS[2]},${RANKS[3]}" tank
	dmg pool extend tank --ranks "${RANKS[4]},${RANKS[5]}" --wait=3m
	run -1 grep 'runs with corrections for' "$H/5/log/server.log"
	new_box RP_2G1
	new_box EC_2P1G1
	FILES=60 PAUSE_S=0 client write 70 "${BOXES[@]}"
	rm "$H"/copies/*.steps
	FIRST_STEPS=5 PAUSE_S=0.2 start_writers "${BOXES[@]}"
	leader=$(leader_host)
	moves 2 dmg pool drain tank --ranks "${RANKS[leader]}"
	lasts "$(a_host_beside "$leader" 5)" pool reintegrate tank --ranks "${RANKS[leader]}"
	[ "$(leader_host)" = "$leader" ]

	version=$(pool_field .version)
	touch "$KNOBS/maps"
	cut_power "$leader"
	rm "$KNOBS"/hold-*
	wait_until 120 has_lost_maps_above "$version"
	rm "$KNOBS/maps"
	wait_until 120 is_rebuilt_without "${RANKS[leader]}"
	[ "$(leader_host)" != 5 ]
	compare
}

count_logged() { cat "$H"/*/log/engine0.log* | grep -acE "$1"; }
has_logged() { [ "$(count_logged "$2")" -ge "$1" ]; }

# Two engines still wait for the leader's word when the pool gets another leader.
orphan_a_reclaim() {
	local leader version
	steered_site 3
	create_pool -P rd_fac:1,svc_rf:1,self_heal:rebuild tank
	leader=$(leader_host)
	dmg pool drain tank --ranks "${RANKS[leader]}" --target-idx 0
	version=$(pool_field .version)
	touch "$KNOBS/$((version + 1))" "$KNOBS/$((version + 2))"
	wait_until 120 has_logged 2 '/Reclaim.* wait for global dtx'
	cut_power "$leader"
	rm "$KNOBS"/[0-9]*
}

@test "a reclaim ends if it loses its leader before the scan" {
	orphan_a_reclaim
	wait_until 120 has_logged 2 '/Reclaim.* Finalized rebuild'
	[ "$(count_logged 'abort orphaned rpt')" = 2 ]
	run -1 grep -r 'exited unexpectedly\|unknown layout' "$H"/[1-3]/log
}

@test "without corrections, that reclaim stays" {
	UNCORRECTED=1 orphan_a_reclaim
	wait_until 120 has_logged 20 'rgt not found' # ten reports of each engine
	[ "$(count_logged '/Reclaim.* Finalized rebuild')" = 0 ]
}
