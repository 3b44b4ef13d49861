#!/usr/bin/env bats
# Routine work and failures with corrected engines, under writers that never pause. The loss of another host then shows
# whether the redundancy was whole.
# shellcheck disable=SC2119
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# busy_site HOSTS
busy_site() {
	modelled_site "$1"
	new_box RP_2G1
	new_box EC_2P1G1
	new_box EC_2P2G1
	new_box EC_2P1G1 mounted
	mount_box mounted
	PAUSE_S=${PAUSE_S:-0.2} start_writers RP_2G1 EC_2P1G1 EC_2P2G1 "$H/mounted"
	leader=$(pool_field .svc_ldr)
}

# survives_loss_of HOST
survives_loss_of() {
	local status=0
	await_steps 10
	await_pass ec "$(epoch)"
	containers_are_consistent || status=1
	moves $(($(pool_field .disabled_targets) + 2)) cut_power "$1"
	await_steps 10
	stop_writers || status=1
	read_all
	return $status
}

@test "a drive of the pool's leader fails and returns" {
	busy_site 5
	fail_and_return_drive "$(host_of "$leader")"
	[ "$(pool_field .svc_ldr)" = "$leader" ]
	survives_loss_of "$(host_of $(((leader + 1) % 5)))"
}

@test "the pool's leader is drained and returns" {
	busy_site 5
	moves 2 dmg system drain --ranks "$leader"
	new_box RP_2G1 later
	FILES=20 PAUSE_S=0 client write 40 later
	moves 0 dmg system reintegrate --ranks "$leader"
	[ "$(pool_field .svc_ldr)" = "$leader" ]
	survives_loss_of "$(host_of $(((leader + 1) % 5)))"
}

@test "a host fails" {
	busy_site 6
	moves 2 cut_power 6
	survives_loss_of 2
}

@test "all hosts lose power" {
	busy_site 5
	cut_power 1 2 3 4 5
	start_site ours
	survives_loss_of 2
}

# reboot_all [OPTION]
reboot_all() {
	local script step
	wait_until 60 dmg system health
	: >"$H/requests"
	"$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --timeout 300 "$@" \
		sh -c "echo {} >>'$H/requests'" 3>&- &
	script=$!
	for ((step = 1; step <= N_HOSTS; step++)); do # only this shell can reboot a host
		wait_until 900 is_requested $step $script
		kill -0 $script
		reboot_host "$(sed -n '$s/.*\.//p' "$H/requests")"
		echo "reboot $step" | note
	done
	wait $script
}
is_requested() { [ "$(wc -l <"$H/requests")" = "$1" ] || ! kill -0 "$2"; }

@test "reboot-hosts with holds" {
	busy_site 5
	reboot_all
	survives_loss_of 2
}

@test "reboot-hosts --drain" {
	busy_site 5
	reboot_all --drain
	survives_loss_of 2
}

@test "reboot-hosts --degrade" {
	busy_site 5
	reboot_all --degrade
	survives_loss_of 2
}

fix_of() { dmg_json system health | jq -r --arg id "$1" '.response.problems[]? | select(.id == $id) | .fix' || true; }
advises() { [[ $(fix_of "$1") == *"$2"* ]]; }

@test "a system without corrections gets them by a reexec and what health advises" {
	needs_defect stale-reads
	local host
	UNCORRECTED=1 busy_site 5
	each_host config_set /^disable_engine_corrections/d
	for host in 1 2 3 4 5; do
		server_command $host reexec
	done
	wait_until 120 advises ENGINE_UNCORRECTED 'dmg system rolling-restart --ranks 0-4'
	run -1 dmg system rolling-restart --ranks 0-4
	[[ $output == *'clients keep updating'* ]]
	advises ENGINE_UNCORRECTED 'dmg system rolling-restart --force'
	dmg system rolling-restart --force
	settles
	survives_loss_of 2
}

@test "upstream's server opens what corrected engines have rebuilt and aggregated" {
	modelled_site 4
	new_box EC_2P1G1
	FILES=12 start_writers "${BOXES[@]}"
	moves 2 dmg pool drain tank --ranks 3
	stop_writers
	await_pass vos "$(epoch)"
	stop_site
	N_HOSTS=3 export_site # the replicas
	for host in 1 2 3; do start_host upstream $host; done
	start_host upstream 4 'listening on'
	each_host wait_until 240 engine_is_up
	wait_until 120 all_joined 4
	start_agent
	containers_are_consistent
	dmg pool exclude tank --ranks 2
	read_all
}
