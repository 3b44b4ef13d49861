#!/usr/bin/env bats
# The blocks of "Upgrade the engines" in docs/upgrade.md. RELEASES names a directory with an installation of DAOS for each
# of 2.8.0, 2.8.1 and 2.8.2, as RELEASES/2.8.0/bin/daos_engine. The clients are those of UPSTREAM_BIN throughout.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

setup() { [ -n "${RELEASES:-}" ] || skip 'needs RELEASES'; }

# ---- packages ----

link_release() { ln -sfn "$RELEASES/$1" "$H/daos"; }
use_own_installation() {
	link_release "$1"
	config_line "engine_path: $H/daos/bin/daos_engine"
	config_set "s|\[LD_LIBRARY_PATH, |[|; s|env_vars: \[|&'LD_LIBRARY_PATH=$H/daos/lib64:$H/daos/lib64/daos_srv:${LD_LIBRARY_PATH:-/usr/lib}', |"
}

# upgradable_site HOSTS RELEASE: logging_site calls start_site when it has written the configurations.
upgradable_site() {
	local first=$2
	eval "plain_$(declare -f start_site)"
	start_site() { each_host use_own_installation "$first" && plain_start_site "$@"; }
	modelled_site "$1"
}

# Upstream's package replaces the files and stops the server, and our triggers start it again.
dnf() {
	on "$host" link_release "${3#daos-server-}" &&
		on "$host" stop_server &&
		start_host ours "$host"
}
systemctl() { on "$host" server_alive; }
clush() {
	local host status=0
	for host in $3; do
		[ -n "${HOSTS[host]:-}" ] && eval "$4" || status=1
	done
	return $status
}

step() { block upgrade "upgrade-the-engines.$1"; }
# install_on HOSTS RELEASE
install_on() { servers=$1 release=$2 step 2; }
all_hosts() { seq -s ' ' "$N_HOSTS"; }

runs_release() { [ "/proc/$(engine_pids)/exe" -ef "$RELEASES/$1/bin/daos_engine" ]; }
has_no_engine() { [ -z "$(engine_pids)" ]; }
stays_stopped() { wait_until 200 logged 'stays stopped' && wait_until 60 has_no_engine; }
map_version() { pool_field .version; }
is_calm() { ! says 'POWER_ON_WAIT\|^\[ERROR' health && [ -z "$(dmg_json system maintenance list | jq '.response.reservations[]?')" ]; }

# The package of the clients does that where they share a host with a server.
restart_agent() {
	kill "$AGENT_PID"
	wait "$AGENT_PID"
	AGENT_PID=
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
}

# move_to RELEASE
move_to() {
	local before
	before=$(map_version)
	step 1
	install_on "$(all_hosts)" "$1"
	restart_agent
	each_host stays_stopped
	step 3
	each_host runs_release "$1"
	wait_until 200 is_calm
	[ "$(map_version)" = "$before" ]
	echo "the engines run $1" | note
}

# ---- data ----

start_fio() {
	local box
	for box in RP_2G1 EC_2P1G1; do
		new_box $box
		mount_box $box
	done
	start_job
}
has_round() { [ "$(<"$H/round")" -ge "$1" ]; }
# The round that was interrupted has ended, and so has a whole one.
fio_goes_on() { wait_until 400 has_round $(($(<"$H/round") + 2)); }
stop_fio() {
	touch "$H/stop"
	wait "$LOAD_PID"
	LOAD_PID=
	echo "fio has written and verified $(<"$H/round") rounds" | note
}

# With the default properties of the running release.
add_containers() {
	local class
	for class in RP_2G1 EC_2P1G1; do
		fill tank "$class-$1" $class --dir-oclass RP_2G1
		ADDED+=("$class-$1")
		BOXES+=("$class-$1")
	done
}

has_every_byte() {
	local box
	for box in RP_2G1 EC_2P1G1; do
		umount "$H/$box"
		mount_box $box
	done
	run_fio "$(<"$H/round")" --verify_only
	for box in "${ADDED[@]}"; do
		is_intact "tank/$box"
	done
}

# lose_host I: returns when the pool has rebuilt its data.
lose_host() {
	cut_power "$1"
	wait_until 600 is_rebuilt tank "$N_TARGETS"
}

@test "a system goes from 2.8.0 to 2.8.1 to 2.8.2 and back one step under fio, and then survives the loss of a host" {
	local stage=0 next
	upgradable_site 4 2.8.0
	start_fio
	add_containers $stage
	for next in 2.8.1 2.8.2 2.8.1; do
		move_to $next
		fio_goes_on
		add_containers $((++stage))
	done
	stop_fio
	await_pass vos "$(epoch)" # from here on, only the parity has the overwrites
	containers_are_consistent
	lose_host 4
	has_every_byte
	containers_are_consistent
}

@test "a host stays off and returns with the old release, and each step is interrupted or repeated" {
	local before
	upgradable_site 4 2.8.0
	start_fio
	add_containers old
	before=$(map_version)

	step 1
	shut_down 4
	run ! step 1
	install_on '1 2' 2.8.1
	reboot_host 3
	on 3 stays_stopped
	run ! step 3
	[[ $output == *'different releases'* ]]
	all_joined 0
	install_on '1 2 3' 2.8.1
	run ! step 3
	wait_until 200 all_joined 3

	start_host ours 4
	on 4 wait_until 200 logged 'was started with 2.8.1'
	expect 'was started with 2.8.1' health
	run ! step 3
	all_joined 3
	install_on 4 2.8.1
	step 3
	step 3
	each_host runs_release 2.8.1
	fio_goes_on
	wait_until 200 is_calm
	[ "$(map_version)" = "$before" ]

	add_containers new
	stop_fio
	lose_host 3
	has_every_byte
	containers_are_consistent
}

# 2.8.0 creates a container on a new target only when it has data for it, and later releases no longer do that in a rebuild.
@test "the stop waits for an extension and passes a host in a hold, and closed containers then survive the loss of a host" {
	local n before
	TARGETS=1 POOL_HOSTS=3 upgradable_site 4 2.8.0
	head -c 64k /dev/urandom >"$H/value"
	for n in {1..16}; do
		fill tank "box$n" RP_2G1 --dir-oclass RP_2G1
		BOXES+=("box$n")
	done
	before=$(map_version)
	dmg pool extend tank --ranks "$(rank_of 4)"
	run ! step 1
	[[ $output == *'is moving data'* ]]
	wait_until 600 has_moved $((before + 1)) 0
	wait_until 300 dmg system stop --upgrade --dry-run

	dmg system maintenance enter "$(address 3)"
	shut_down 3
	step 1
	install_on '1 2 4' 2.8.1
	step 3
	start_host ours 3
	run ! dmg system maintenance exit "$(address 3)"
	install_on 3 2.8.1
	dmg system maintenance exit "$(address 3)"
	wait_until 200 is_calm
	[ "$(pool_field .disabled_targets)" = 0 ]

	lose_host 2
	containers_are_consistent
}

# overwrite CONTAINER...: a part of eight stripes in each. Returns when aggregation has passed.
overwrite() {
	local box stripe
	for box; do
		for stripe in {0..7}; do
			dd if=/dev/urandom of="$H/$box/value" bs=4k count=1 seek=$((stripe * 256)) conv=notrunc status=none
		done
	done
	await_pass vos "$(epoch)"
}
inconsistent_objects() { daos container check tank "$1" | sed -n 's/^inconsistent: //p'; }
# A new file has no checksum.
forget_write_times() {
	local file=$H/meta/daos_control/engine0/superblock
	grep -v '^# write_times' "$file" >"$file.new" && mv "$file.new" "$file"
}

@test "after 2.8.2, an older engine keeps the parity with corrections, and is refused without, because it would not" {
	local box host
	TARGETS=1 upgradable_site 3 2.8.2
	BOXES=(corrected plain)
	for box in "${BOXES[@]}"; do
		fill tank "$box" EC_2P1G1 --dir-oclass RP_2G1
		mount_box "$box"
	done
	overwrite corrected plain
	move_to 2.8.1
	overwrite corrected
	containers_are_consistent

	step 1
	each_host config_line 'disable_engine_corrections: true'
	install_on "$(all_hosts)" 2.8.1
	run ! step 3
	[[ $output == *'would write wrong parity'* ]]
	all_joined 0

	each_host stop_server
	each_host forget_write_times
	for host in 1 2 3; do
		start_host ours $host
	done
	wait_until 240 all_joined 3
	overwrite plain
	[ "$(inconsistent_objects plain)" = 1 ]
}

@test "the upgrade passes a host in a degrade, which then gets its data back" {
	local box
	TARGETS=1 upgradable_site 4 2.8.1
	add_containers old
	dmg system maintenance enter --degrade "$(address 4)"
	add_containers degraded
	step 1
	install_on "$(all_hosts)" 2.8.2
	step 3
	dmg system maintenance exit "$(address 4)"
	wait_until 200 is_calm
	[ "$(pool_field .disabled_targets)" = 0 ]

	lose_host 3
	for box in "${ADDED[@]}"; do
		is_intact "tank/$box"
	done
}
