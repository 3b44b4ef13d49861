#!/usr/bin/env bats
# Power failures, holds and degraded stops with upstream's engine, as running and new clients see them.
# Each `daos` command is a new client.
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

pool_of() { create_pool -P "$2" --ranks "$(for host in "${@:3}"; do member "$host" rank; done | paste -sd,)" "$1"; }
has_policy() { [ "$(dmg_json pool get-prop "$1" self_heal | jq -r '.response[0].value')" = "$2" ]; }
reports() { [[ $(dmg system health) == *"$1"*"${2:-}"* ]]; }
has_refused() { grep -qs 'exclude ranks: DER_NO_PERM' "$H"/*/log/*engine*; }
# timed WHAT COMMAND...
timed() {
	local start=$SECONDS
	"${@:2}"
	echo "# $1: $((SECONDS - start)) s" >&3
}
start_six() {
	new_site_of 6
	each_host config_line 'crt_timeout: 10'
	[ -z "${1:-}" ] || each_host config_line "$1"
	start_site ours
	start_agent
}

@test "after a power failure late hosts are awaited; at the limit only a pool that tolerates it gives one up" {
	start_six 'power_on_wait: 100'
	pool_of tank rd_fac:1,svc_rf:1 1 2 3 4 5
	pool_of safe rd_fac:1,svc_rf:1 1 2 3 6
	pool_of bare rd_fac:0,svc_rf:1 1 2 3 4 5 6
	store tank coded --file-oclass EC_2P1G1 --dir-oclass RP_2G1
	store tank single --properties rd_fac:0 --file-oclass SX --dir-oclass S1
	store safe mirrored --file-oclass RP_2G2 --dir-oclass RP_2G1
	store bare box --file-oclass SX
	last=$(member 6 rank)
	cut_power 1 2 3 4 5 6
	for host in 1 2 3 4; do start_host ours $host; done
	wait_until 120 reports POWER_ON_WAIT
	wait_until 120 has_refused # the pools would have excluded both by now
	start_host ours 5

	wait_until 300 reports RANK_AWAITED
	wait_until 180 is_rebuilt safe "$last"
	is_intact safe mirrored
	is_intact tank coded
	is_intact tank single
	never_rebuilt tank
	start_host ours 6
	wait_until 180 unreserved
	is_intact bare box
	never_rebuilt bare
	has_policy bare 'exclude;rebuild'
}

@test "of two pools that lose two hosts, one rebuilds, and the one with rd_fac:1 waits for them" {
	start_six
	pool_of one rd_fac:1 1 2 3 4 5 6
	pool_of two rd_fac:2 1 2 3 4 5 6
	store one coded --file-oclass EC_2P1G2 --dir-oclass RP_2G1
	store two mirrored --file-oclass RP_3G2 --dir-oclass RP_3G1
	ranks=$(printf '%s\n' "$(member 5 rank)" "$(member 6 rank)" | sort -n | paste -sd,)
	cut_power 5 6
	timed 'the rebuild' wait_until 240 is_rebuilt two "$ranks"
	is_intact two mirrored
	wait_until 60 reports RANK_AWAITED
	start_host ours 5
	start_host ours 6
	wait_until 180 has_policy one 'exclude;rebuild'
	is_intact one coded
	never_rebuilt one
}

leader_has_changed() { [ "$(leader_host)" != "$1" ]; }

@test "writes go on when two hosts return from a power cut, one of them late and under a new leader" {
	start_six
	pool_of tank rd_fac:1 1 2 3 4 5 6
	store tank coded --file-oclass EC_2P1GX --dir-oclass RP_2G1
	daos container create tank box
	start_load tank box
	cut_power 5 6
	wait_until 120 reports RANK_AWAITED
	start_host ours 5
	wait_until 180 reports POWER_ON_WAIT
	leader=$(leader_host)
	dmg system replica transfer "$(address $((leader % 3 + 1)))"
	wait_until 60 leader_has_changed "$leader"
	wait_until 60 reports POWER_ON_WAIT
	start_host ours 6
	wait_until 180 unreserved
	timed 'the first write of a new client' store tank after --file-oclass RP_2GX --dir-oclass RP_2G1
	stop_load
	is_intact tank coded
	is_intact tank after
	never_rebuilt tank
}

@test "during a hold another pool takes new clients and rebuilds a failed rank" {
	start_six
	pool_of held rd_fac:0,svc_rf:1 1 2 3 6
	pool_of other rd_fac:1,svc_rf:1 1 2 3 4 5
	store held box --file-oclass SX
	store other mirrored --file-oclass RP_2G2 --dir-oclass RP_2G1
	timed enter dmg system maintenance enter "$(member 6 addr)" --force
	shut_down 6
	wait_until 120 has_refused
	timed 'a new client of the other pool' is_intact other mirrored
	# A rank that returns gets the pool's map, although the death of host 6 is still queued.
	dmg system maintenance enter "$(member 4 addr)"
	dmg system maintenance exit "$(member 4 addr)"
	is_intact other mirrored
	failed=$(member 5 rank)
	cut_power 5
	timed 'the rebuild of the other pool' wait_until 240 is_rebuilt other "$failed"
	is_intact other mirrored
	start_host ours 6
	timed exit dmg system maintenance exit "$(member 6 addr)"
	is_intact held box
	never_rebuilt held
	has_policy held 'exclude;rebuild'
}

@test "with --degrade a pool stays open, and is whole afterwards" {
	export DAOS_DTX_BATCHED_ULT_MAX=32
	start_six
	pool_of tank rd_fac:1,svc_rf:1 1 2 3 4 5 6
	store tank coded --file-oclass EC_2P1G1 --dir-oclass RP_2G1
	daos container create tank load
	start_load tank load
	# The engines do not commit synchronously, so a hold would cause stale reads.
	run dmg system maintenance enter "$(member 6 addr)" --allow-unavailable
	echo "$output"
	[ "$status" = 1 ]
	[[ $output == *--degrade* ]]
	host_is 6 joined
	wait_until 60 unreserved

	timed enter dmg system maintenance enter "$(member 6 addr)" --degrade
	shut_down 6
	timed 'a new client' is_intact tank coded
	store tank later --file-oclass RP_2G2 --dir-oclass RP_2G1
	[ "$(pool tank .rebuild.objects)" = 0 ]
	dmg system health || true
	start_host ours 6
	timed exit dmg system maintenance exit "$(member 6 addr)" &
	returning=$!
	wait_until 120 reports returning
	run dmg system maintenance enter "$(member 6 addr)" --force
	[[ $output == *'is being reintegrated'* ]]
	wait $returning
	stop_load
	lacks_rank tank ''
	has_policy tank 'exclude;rebuild'

	failed=$(member 5 rank)
	cut_power 5
	wait_until 240 is_rebuilt tank "$failed"
	is_intact tank coded
	is_intact tank later
}

@test "a hold and a degraded host outlast a reexec, and both end" {
	local i
	start_six
	pool_of held rd_fac:0,svc_rf:1 1 2 3 6
	pool_of tank rd_fac:1,svc_rf:1 1 2 3 4 5
	store held box --file-oclass SX
	store tank mirrored --file-oclass RP_2G2 --dir-oclass RP_2G1
	dmg system maintenance enter "$(member 5 addr)" --degrade
	dmg system maintenance enter "$(member 6 addr)" --force

	for i in 1 2 3 4 5 6; do
		server_command "$i" reexec
	done
	store tank later --file-oclass RP_2G2 --dir-oclass RP_2G1
	lacks_rank tank "$(member 5 rank)"
	[ "$(pool tank .rebuild.objects)" = 0 ]

	dmg system maintenance exit "$(member 6 addr)"
	dmg system maintenance exit "$(member 5 addr)"
	unreserved
	is_intact held box
	never_rebuilt held
	is_intact tank mirrored
	is_intact tank later
	lacks_rank tank ''
	has_policy held 'exclude;rebuild'
	has_policy tank 'exclude;rebuild'
}

@test "a rolling restart with --degrade fails no I/O" {
	new_site_of 3
	each_host config_line 'crt_timeout: 10'
	start_site ours
	start_agent
	pool_of tank rd_fac:1,svc_rf:1 1 2 3
	store tank coded --file-oclass EC_2P1G1 --dir-oclass RP_2G1
	daos container create tank load
	start_load tank load
	timed 'the restart' dmg system rolling-restart --degrade
	stop_load
	lacks_rank tank ''
	has_policy tank 'exclude;rebuild'
	is_intact tank coded
}

three_hosts_with_data() {
	new_site_of 3
	each_host config_line 'crt_timeout: 10'
	start_site ours
	start_agent
	pool_of tank rd_fac:1,svc_rf:1 1 2 3
	store tank mirrored --file-oclass RP_2GX --dir-oclass RP_2G1
}

@test "a host with a ramdisk is degraded, rebooted and replaced, and its data moves once" {
	LAYOUT=ramdisk three_hosts_with_data
	[[ $(dmg system ok-to-stop "$(address 3)" | xargs -d '\n' | tr -s ' ') == *'for a reboot add --drain'* ]]
	rank=$(member 3 rank)
	dmg system maintenance enter "$(address 3)" --degrade
	NO_FORMAT=1 reboot_host 3
	wait_until 60 reports "dmg storage format --replace -l $(address 3) --wait" "dmg system maintenance exit"
	run dmg system maintenance exit "$(address 3)"
	[[ $status = 1 && $output == *'format --replace'* ]]
	dmg storage format --replace -l "$(address 3)" --wait
	[ "$(member 3 rank) $(pool tank .rebuild.objects)" = "$rank 0" ]
	dmg system maintenance exit "$(address 3)"
	lacks_rank tank ''
	has_policy tank 'exclude;rebuild'
	wait_until 60 dmg system health

	dmg system maintenance enter "$(address 2)" --degrade
	is_intact tank mirrored
}

@test "a restore forgets --degrade, and health names the commands that start the rebuild" {
	three_hosts_with_data
	rank=$(member 3 rank)
	dmg system backup "$H/backup"
	dmg system maintenance enter "$(address 3)" --degrade
	stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours
	wait_until 120 reports "dmg pool set-prop tank 'self_heal:exclude;rebuild'" "dmg pool rebuild start tank"
	run dmg system maintenance exit "$(address 3)"
	[[ $status = 1 && $output == *'a rebuild that its self_heal delays'* ]]
	dmg pool set-prop tank 'self_heal:exclude;rebuild'
	dmg pool rebuild start tank
	wait_until 180 is_rebuilt tank "$rank"

	wait_until 60 dmg pool reintegrate tank --ranks "$rank"
	wait_until 60 reports POOL_REBUILDING
	run dmg system maintenance enter "$(address 3)" --allow-unavailable
	[[ $status = 1 && $output == *STOP_POOL_REBUILDING* ]]
	start_agent
	is_intact tank mirrored
}
