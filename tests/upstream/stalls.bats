#!/usr/bin/env bats
# Prints how long clients stall during a reboot, with the default crt_timeout. It judges no time, only the data.
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# reboot_under_clients HOST TREATMENT: one client does nothing from before the maintenance until the host is off.
reboot_under_clients() {
	local paused
	rm -f "$H"/copies/*.steps
	start_writers busy "$H/mounted"
	exec_client write 0 paused 3>&- >"$H/paused.out" &
	paused=$!
	wait_until 120 has_steps paused 6
	kill -USR1 $paused
	dmg system maintenance enter "$(address "$1")" "$2"
	shut_down "$1"
	await_steps 50
	kill -USR1 $paused
	wait_until 400 has_steps paused $(($(steps_in paused) + 12))
	start_host ours "$1"
	dmg system maintenance exit "$(address "$1")"
	await_steps 50
	echo "host $1, $2" | note
	stop_writers
	kill $paused
	wait $paused
	note <"$H/paused.out"
}

# reboot_hosts TREATMENT: first a host that does not lead the pool, then the one that does.
reboot_hosts() {
	local offset
	CRT_TIMEOUT_S=60 modelled_site 4
	new_box RP_2G1 busy
	new_box RP_2G1 paused
	new_box RP_2G1 mounted
	mount_box mounted
	for offset in 1 0; do
		reboot_under_clients "$(host_of $((($(pool_field .svc_ldr) + offset) % 4)))" "$1"
	done
	read_all
}

@test "stalls with --drain" {
	reboot_hosts --drain
}

@test "stalls with --degrade" {
	reboot_hosts --degrade
}
