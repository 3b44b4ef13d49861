#!/usr/bin/env bats
# Changes of a pool that would damage data are refused for both dmg programs, and the way on leads to right data.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# refused TEXT ARGUMENT...
refused() {
	local program
	for program in "$DMG" "$UPSTREAM_BIN/dmg"; do
		DMG=$program run -1 dmg "${@:2}"
		echo "$output"
		[[ $(tr -s ' \n' ' ' <<<"$output") == *$1* ]]
	done
}

@test "a further rank on a pool's host waits until the targets are back" {
	needs_defect further-rank
	ENGINES=2 TARGETS=1 logging_site 3
	ranks=$(for host in 1 2 3; do rank_of $host | head -n 1; done | paste -sd ,)
	further=$(rank_of 1 | tail -n 1) out=$(rank_of 3 | head -n 1)
	create_pool -P rd_fac:1 --ranks "$ranks" tank
	new_box RP_2GX
	start_writers RP_2GX
	dmg pool exclude tank --ranks "$out" --wait
	refused 'has targets out, and already has the hosts of' pool extend tank --ranks "$further"
	run -1 dmg system extend --ranks "$further" --dry-run
	dmg pool reintegrate tank --ranks "$out" --wait
	dmg pool extend tank --ranks "$further" --wait
	stop_writers
	read_all
}

@test "no data moves between an upgrade of the servers and the restart that corrects the engines" {
	UNCORRECTED=1 TARGETS=1 modelled_site 3
	new_box RP_2GX
	start_writers RP_2GX
	each_host config_set /^disable_engine_corrections/d
	reexec_all
	refused 'moves no data until a restart has corrected*dmg system stop' pool drain tank --ranks 2
	run -1 dmg system maintenance enter "$(address 3)" --drain
	[[ $output == *STOP_ENGINES_UNCORRECTED*'dmg system rolling-restart'* ]]
	stop_writers
	dmg system rolling-restart
	start_writers RP_2GX
	dmg pool drain tank --ranks 2 --wait
	stop_writers
	read_all
}
