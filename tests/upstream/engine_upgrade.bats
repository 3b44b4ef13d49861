#!/usr/bin/env bats
# The steps of docs/upgrade.md for new servers and a new engine, under fio. It needs:
#   PREVIOUS_BIN   the directory with daos_server, daos_hwprobe and daos_server_corrections.so of release 0.7.0
#   NEW_ENGINE     a daos_engine of another version than 2.8.0
#   QUALIFICATION  the result of this build's daos_qualify for that engine
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

problems() { dmg_json system health | jq -r '[.response.problems[]?.id] | unique | join(" ")'; }
has_problems() { [ "$(problems)" = "$1" ]; }
install_release() { cp --remove-destination "$1"/{daos_server,daos_hwprobe,daos_server_corrections.so} "$PROGRAMS"; }

runs_new_engine() { [ "/proc/$(engine_pids)/exe" -ef "$NEW_ENGINE" ]; }

@test "a system of release 0.7.0 moves to this release and a qualified engine, and ends corrected" {
	local box
	[[ -n ${PREVIOUS_BIN:-} && -n ${NEW_ENGINE:-} && -n ${QUALIFICATION:-} ]] ||
		skip 'needs PREVIOUS_BIN, NEW_ENGINE and QUALIFICATION'
	export DAOS_DTX_BATCHED_ULT_MAX=0
	new_site 3 upstream
	install_release "$PREVIOUS_BIN"
	each_host config_line 'crt_timeout: 15'
	start_site ours
	start_agent
	create_pool -P rd_fac:1 tank
	for box in RP_2G1 EC_2P1G1; do
		new_box $box
		mount_box $box
	done
	write_until_stopped >"$H/writers.out" 2>&1 3>&- &
	LOAD_PID=$!
	wait_until 200 test -s "$H/round"

	install_release "$BIN"
	reexec_all
	wait_until 60 has_problems ENGINE_UNCORRECTED
	install -m 0644 "$QUALIFICATION" "$H/conf/engine_qualification.json"
	each_host config_line "engine_qualification: $H/conf/engine_qualification.json"
	reexec_all
	wait_until 60 has_problems 'ENGINE_UNCORRECTED QUALIFICATION_IGNORED'
	ln -sf "$NEW_ENGINE" "$PROGRAMS/daos_engine"
	wait_until 60 has_problems ENGINE_UNCORRECTED
	run -1 dmg system health
	[[ $output == *'dmg system rolling-restart'* ]]
	dmg system rolling-restart

	wait_until 120 dmg system health
	each_host runs_new_engine
	[ "$(grep -h '^defect ' "$H"/*/run/.daos_engine0.corrections | grep -c ': active$')" = $((3 * 18)) ]
	touch "$H/stop"
	wait "$LOAD_PID"
	echo "fio has written and verified $(<"$H/round") rounds" | note
	containers_are_consistent
	lose_rank "$(rank_of 3)"
	for box in "${BOXES[@]}"; do
		umount "$H/$box"
		mount_box "$box"
	done
	run_fio "$(<"$H/round")" --verify_only
}
