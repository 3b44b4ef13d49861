#!/usr/bin/env bats
# Our helper and its SPDK module with SPDK's real libraries, on emulated hardware: tests/lib/emulated_host/README.md.
# A gate holds all drives in a step, so a request that takes them one after another never gets all of them there.

load ../e2e/lib

# new_emulated_host DRIVER DRIVES [VMDS]
new_emulated_host() {
	local namespaces=(--mount --net --pid)
	H=$(mktemp -d "${TMPDIR:-/tmp}/daos-e2e.XXXXXX")
	setpriv --pdeathsig KILL unshare "${namespaces[@]}" --kill-child --mount-proc "$TOP/tests/lib/emulated_host/init" "$H" "$@" 3>&- &
	MACHINE_PID=$!
	wait_until 60 test -e "$H/addresses"
	mapfile -t DRIVES <"$H/addresses"
	ENTER=(nsenter --target "$(pgrep -P $MACHINE_PID)" "${namespaces[@]}" env -i PATH=/run/lab/bin:/usr/sbin:/usr/bin:/sbin:/bin OPENSSL_CONF=/dev/null)
}

teardown() {
	[ -n "${MACHINE_PID:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$H"/*.out "$H/record" >&2
	kill -KILL "$MACHINE_PID"
	wait 2>/dev/null || true
	rm -rf "$H"
}

inside() { "${ENTER[@]}" "$@"; }
dmg() { inside dmg -o /run/lab/control.yml "$@"; }
nvme() { inside daos_server nvme "$@" -o /run/lab/server.yml; }
scan() { inside daos_server nvme scan --ignore-config --skip-prep "$@"; }
driver_of() { basename "$(inside readlink "/sys/bus/pci/devices/$1/driver")"; }
count() { grep -c "^$1 " "$H/record" || true; }
counted() { [ "$(count "$1")" = "$2" ]; }
hold() { touch "$H/gates/$1"; }
release() { rm "$H/gates/$1"; }
server_said() { grep -q "$1" "$H/server.out"; }

# in_background COMMAND...: `finish` waits for it and has its status.
in_background() {
	"$@" >"$H/command.out" 2>&1 3>&- &
	COMMAND_PID=$!
}
finish() { wait "$COMMAND_PID"; }

# together STEP COUNT: that many are in the held step at once; then they go on.
together() {
	wait_until 60 counted "$1" "$2"
	release "$1"
}

start_emulated_server() {
	inside daos_server start -o /run/lab/server.yml >"$H/server.out" 2>&1 3>&- &
	wait_until 60 server_said 'format required'
}

mark_ends() {
	local block
	for block in 0 262143; do dd of="$H/drives/$1/media" bs=4096 seek=$block conv=notrunc status=none <<<precious; done
}
is_erased() { ! { head -c 1M "$H/drives/$1/media" && tail -c 1M "$H/drives/$1/media"; } | grep -qa precious; }

@test "a scan starts all drives together, once, and shuts none down" {
	new_emulated_host vfio-pci 24
	hold start
	in_background scan
	together start 24
	finish
	[ "$(grep -c EMULATED "$H/command.out")" = 24 ]
	counted start 24
	counted shutdown 0
	[ -z "$(inside ls /var/tmp)" ]
}

@test "a scan finds the drives behind VMDs, with their LEDs" {
	new_emulated_host vfio-pci 8 2
	scan --json >"$H/scan.out"
	[ "$(jq -r '.response[].pci_addr' "$H/scan.out")" = "$(cat "$H/addresses")" ]
	[ "$(jq -r '.response[:2][].led_state' "$H/scan.out" | xargs)" = 'QUICK_BLINK OFF' ]
}

@test "a drive that never becomes ready has its own result" {
	new_emulated_host vfio-pci 4
	touch "$H/drives/${DRIVES[1]}/dead"
	run scan
	[ "$status" = 1 ]
	[[ $output = *"SPDK cannot attach drive ${DRIVES[1]} (driver vfio-pci): its controller does not start"* ]]
	[[ $output != *'what else uses the drive'* ]]
	[ "$(grep -c EMULATED <<<"$output")" = 3 ]
}

@test "a drive that one request has is refused to another" {
	new_emulated_host vfio-pci 1
	hold start
	in_background scan
	wait_until 60 counted start 1
	run nvme scan --skip-prep
	[[ $status = 1 && $output = *"drive ${DRIVES[0]} is in use by process"* ]]
	release start
	finish
}

format_all() {
	local drive
	for drive in "${DRIVES[@]}"; do mark_ends "$drive"; done
	start_emulated_server
	hold shutdown
	in_background dmg storage format --verbose
	wait_until 60 counted shutdown 16
	"$@"
	release shutdown
	finish
	for drive in "${DRIVES[@]}"; do is_erased "$drive"; done
	counted shutdown 16
	counted queue 16
}

@test "a format shuts the drives of both engines down together, once, and the log shows the wait" {
	new_emulated_host vfio-pci 16
	format_all wait_until 60 server_said 'worked on BdevFormat for .*: waiting until 16 drives have shut down'
}

@test "a format shuts the drives of all tiers down together, and each keeps its role" {
	MD_ON_SSD=1 new_emulated_host vfio-pci 16
	format_all true
	[ "$(awk '/^0000:/ { print $1 }' "$H/command.out")" = "$(cat "$H/addresses")" ]
	[ "$(awk '/^0000:/ { print $3 }' "$H/command.out" | uniq | xargs)" = 'wal meta data wal meta data' ]
}

@test "a drive that fails in a format of all tiers fails only its engine" {
	local drive
	MD_ON_SSD=1 new_emulated_host vfio-pci 6
	for drive in "${DRIVES[@]}"; do mark_ends "$drive"; done
	start_emulated_server
	touch "$H/drives/${DRIVES[1]}/dead"
	run dmg storage format
	[[ $status = 1 && $output = *"SPDK cannot attach drive ${DRIVES[1]}"* ]]
	for drive in "${DRIVES[0]}" "${DRIVES[@]:2}"; do is_erased "$drive"; done
	[ "$(grep -ca precious "$H/drives/${DRIVES[1]}/media")" = 2 ]
	[ ! -e "$H/meta/daos_control/engine0/daos_nvme.conf" ]
	[ -e "$H/meta/daos_control/engine1/daos_nvme.conf" ]
}

@test "a format erases the drives behind VMDs, and names them to the engines" {
	new_emulated_host vfio-pci 16 4
	format_all true
	[ "$(cat "$H"/scm[01]/daos_nvme.conf | grep -o '5[d-f]0505:0[1-4]:00.0\|600505:0[1-4]:00.0')" = "$(cat "$H/addresses")" ]
}

update_firmware() { dmg firmware update -t nvme -p /run/lab/image -v; }
prepare_update() {
	echo -n NEW_____ >"$H/image"
	truncate -s 64K "$H/image"
	start_emulated_server
	hold commit
}

@test "a firmware update takes all 24 drives of a VMD together, without a time limit, and shuts each down once" {
	new_emulated_host vfio-pci 24 1
	prepare_update
	hold shutdown
	in_background update_firmware
	together commit 24
	together shutdown 24
	finish
	[ "$(grep -c Success "$H/command.out")" = 24 ]
	counted time-limit 0
	counted start 72 # also for the selection, and for the reset
	[ "$(dmg firmware query -t nvme -v | grep -c NEW_____)" = 24 ]
	counted shutdown 24
}

@test "the two ports of a drive get their firmware in turn" {
	new_emulated_host vfio-pci 4
	cp "$H/drives/${DRIVES[0]}/serial" "$H/drives/${DRIVES[1]}/serial"
	prepare_update
	in_background update_firmware
	together commit 3
	finish
	# The first port has been reset before the second commits.
	[ "$(grep -E "^(start ${DRIVES[0]}|commit ${DRIVES[1]})" "$H/record" | cut -d' ' -f1 | xargs)" = 'start start commit' ]
}

@test "a prepare and a reset change the drivers of all drives together" {
	new_emulated_host kernel 24
	hold unbind
	in_background nvme prepare
	together unbind 24
	finish
	[ "$(scan | grep -c EMULATED)" = 24 ]
	hold probe
	in_background nvme reset
	together probe 24
	finish
	[ "$(driver_of "${DRIVES[23]}")" = nvme ]
}

@test "a reset probes a dead drive once, and a drive that VFIO has not released again" {
	new_emulated_host vfio-pci 3
	touch "$H/drives/${DRIVES[0]}/dead" "$H/drives/${DRIVES[1]}/busy"
	run nvme reset
	[ "$(grep -c "^probe ${DRIVES[0]}" "$H/record")" = 1 ]
	[[ $status = 1 && $output = *"${DRIVES[0]} to driver nvme: the driver has not taken it"* ]]
	[ ! -e "$H/drives/${DRIVES[1]}/busy" ]
	[ "$(driver_of "${DRIVES[1]}") $(driver_of "${DRIVES[2]}")" = 'nvme nvme' ]
}

@test "the progress names the drive that keeps a request waiting" {
	new_emulated_host kernel 6
	nvme prepare
	nvme reset "${DRIVES[4]}"
	hold unbind
	in_background nvme prepare
	wait_until 60 grep -q 'devices done' "$H/command.out"
	release unbind
	finish
	grep -q "changing drivers, 5 of 6 devices done, waiting for ${DRIVES[4]}$" "$H/command.out"
}

@test "a prepare unbinds the drives behind all VMDs together, before the VMDs" {
	new_emulated_host kernel 16 4
	hold unbind
	in_background nvme prepare
	together unbind 16
	finish
	[ "$(scan | grep -c EMULATED)" = 16 ]
	nvme reset
	[ "$(driver_of 0000:5d:05.5) $(driver_of 10003:04:00.0)" = 'vmd nvme' ]
}

@test "a reset gives back the drives that an interrupted prepare has left behind a VMD" {
	new_emulated_host kernel 4 2
	inside sh -c 'cd /sys/bus/pci/devices/10000:02:00.0 && rm driver && mv nvme unbound'
	nvme reset
	[ "$(driver_of 10000:02:00.0)" = nvme ]
}

@test "a prepare waits for late drives, and the log says so" {
	new_emulated_host kernel 8 2
	inside sh -c 'echo connecting | tee /sys/class/nvme/nvme[16]/state'
	in_background nvme prepare
	wait_until 60 grep -q 'until the kernel has started 2 drives' "$H/command.out"
	counted unbind 0
	inside sh -c 'echo live | tee /sys/class/nvme/nvme[16]/state'
	finish
	[ "$(scan | grep -c EMULATED)" = 8 ]
}

# add_group NUMBER ADDRESS...
add_group() {
	local address
	for address in "${@:2}"; do
		inside mkdir -p "/sys/kernel/iommu_groups/$1/devices/$address" "/sys/bus/pci/devices/$address"
		inside ln -s "/sys/kernel/iommu_groups/$1" "/sys/bus/pci/devices/$address/iommu_group"
	done
}

@test "config check and a prepare name IOMMU groups that cannot be opened" {
	new_emulated_host kernel 6
	add_group 5 "${DRIVES[0]}" "${DRIVES[1]}" 0000:00:01.0
	add_group 6 "${DRIVES[2]}" "${DRIVES[3]}"
	add_group 7 "${DRIVES[4]}" 0000:90:00.0
	inside ln -s ../../drivers/pcieport /sys/bus/pci/devices/0000:00:01.0/driver
	inside ln -s ../../drivers/ahci /sys/bus/pci/devices/0000:90:00.0/driver
	run inside daos_server config check --with-hardware -o /run/lab/server.yml
	output=$(xargs -d '\n' <<<"$output" | tr -s ' ')
	[[ $output = *"engines 0 and 1 cannot both start: ${DRIVES[2]} and ${DRIVES[3]} are in IOMMU group 6"* ]]
	[[ $output = *"engine 1 may not start: SPDK cannot open ${DRIVES[4]}: its IOMMU group 7 also holds 0000:90:00.0"* ]]
	[[ $output != *'group 5'* ]]
	run nvme prepare
	[[ $status = 0 && $output = *'group 7 also holds 0000:90:00.0'* && $output != *'group '[56]* ]]
}
