#!/usr/bin/env bats
# The in-use check before a request goes to upstream's helper. SPDK's script skips some used drives by itself, so these cases
# examine the requests too. tests/vm/upstream.guest does the same with a real kernel and upstream's real helper.
bats_require_minimum_version 1.5.0
load lib
load reference_host

OUR_HELPER=/var/opt/libexec/daos_server_helper

teardown() { end_reference_host; }

host() {
	new_reference_host "$@"
	USED=${DRIVES[0]}
	FREE=${DRIVES[*]:1}
}
host_with_other_driver() {
	host
	machine bind "$USED" other
}
host_with_mounted_drive() {
	host system-disk
	inside sh -c 'mkfs.ext4 -qE lazy_journal_init /dev/nvme0n1 && mkdir /mnt/system && mount /dev/nvme0n1 /mnt/system && echo precious >/mnt/system/file'
}

nvme() { as_server daos_server nvme "$@" --ignore-config; }
nvme_as_root() { inside daos_server nvme "$@" --ignore-config; }
drivers_are() { [ "$(driver_of "$USED") $(driver_of "${DRIVES[1]}")" = "$*" ]; }

# The lists of each request that changes drivers, and of the last one.
all_lists() { entries helper request BdevPrepare | jq -r '.data | select(.TargetUser != "") | "\(.PCIAllowList)/\(.PCIBlockList)"'; }
lists() { all_lists | tail -n 1; }

@test "a prepare names only unused drives, with our helper in libexec and without it" {
	host_with_other_driver
	for helper in with without; do
		step $helper
		run -0 nvme_as_root prepare
		[[ $output == *"drive $USED stays with the kernel: it is in use by driver other"* ]]
		[ "$(lists)" = "$FREE/" ]
		drivers_are other vfio-pci
		inside rm -f $OUR_HELPER
	done
}

@test "a prepare without an unused drive names none, because an empty list means all" {
	host_with_other_driver
	run -1 nvme prepare "$USED"
	[ "$(lists)" = 0000:00:00.0/ ]
	drivers_are other nvme
}

@test "a reset blocks the drives in use" {
	host_with_other_driver
	run -0 nvme reset --pci-block-list 0000:83:00.0
	[ "$(lists)" = "/$USED 0000:83:00.0" ]

	nvme prepare
	run -0 inside sh -c 'exec 7<>/dev/vfio/21 && flock 7 && daos_server nvme reset --ignore-config; exit'
	[[ $output == *"${DRIVES[1]} stays with vfio-pci"* ]]
	drivers_are other vfio-pci
	nvme reset
	drivers_are other nvme
	no_violations
}

@test "nothing is sent if the check itself fails" {
	host
	printf '#!/bin/sh\nexit 3\n' | inside tee $OUR_HELPER
	run -1 nvme prepare
	[[ $output == *"InUseCheck of daos_server_helper ended without an answer"* ]]
	[ -z "$(all_lists)" ]
}

@test "the commands leave a mounted drive alone" {
	host_with_mounted_drive
	run -1 nvme prepare "$USED"
	[[ $output == *'is mounted at /mnt/system'* ]]
	drivers_are nvme nvme
	run -0 nvme prepare
	[[ $output == *'is mounted at /mnt/system'* && $(lists) == "$FREE/" ]]
	drivers_are nvme vfio-pci
	nvme scan
	run -1 grep -e "$USED.*/" -e '^/$' <(all_lists)
	inside test -b /dev/nvme0n1

	inside rm $OUR_HELPER
	run -1 nvme_as_root prepare "$USED"
	[[ $output == *'is mounted at /mnt/system'* ]]
	run -1 nvme prepare "${DRIVES[1]}"
	[[ $output == *'in libexec'* ]]
}

@test "a server neither binds nor formats a mounted drive" {
	host_with_mounted_drive
	start_server
	wait_until 60 await_format
	server_said "drive $USED stays with the kernel"
	run -1 dmg storage nvme-rebind -l 127.0.0.1 -a "$USED"
	[[ $output == *'is mounted at /mnt/system'* ]]
	run -1 dmg storage format --force
	[[ $output == *'is mounted at /mnt/system'* ]]
	stop_server
	run -1 grep -e "$USED.*/" -e '^/$' <(all_lists)
	run -1 grep "$USED" <(entries helper request BdevFormat)
	drivers_are nvme vfio-pci
	inside grep precious /mnt/system/file
}

# The label of a physical volume in the second sector, with its checksum, as libblkid looks for it.
add_lvm_label() {
	inside python3 - "$1" <<-'END'
		import struct, sys, zlib
		body = (struct.pack("<I", 32) + b"LVM2 001" + b"a" * 32).ljust(492, b"\0")
		checksum = zlib.crc32(body, 0xf597a6cf ^ 0xffffffff) ^ 0xffffffff
		open(sys.argv[1], "r+b", buffering=0).write(bytes(512) + b"LABELONE" + struct.pack("<QI", 1, checksum) + body)
	END
}

@test "persistent memory that is swap space or in a volume group is not erased" {
	host pmem
	no_swap=$(<"$H/lab/swaps")
	echo '/dev/pmem1 partition 1048572 0 -2' >>"$H/lab/swaps"
	run -1 as_server daos_server scm reset -f --ignore-config
	[[ $output == *'pmem1 is used for swap'* && $(count helper request ScmPrepare) == 0 ]]
	echo "$no_swap" >"$H/lab/swaps"

	add_lvm_label /dev/pmem0
	start_server
	wait_until 60 await_format
	run -1 dmg storage format --force
	[[ $output == *'signature of type LVM2_member'* && $(inside wipefs /dev/pmem0) == *LVM2_member* ]]
	inside wipefs -q --all /dev/pmem0
	dmg storage format --force
	[[ $(inside wipefs /dev/pmem0) == *ext4* ]]
}
