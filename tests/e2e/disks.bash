# Disks that hang, fail, or lose what was not flushed.
# shellcheck shell=bash
#
# A disk is an ext4 on $DISKS/NAME, whose page cache stands for the drive's write cache. Its file systems are images on it.
# A cut shuts it down without a flush, which loses both caches at one instant. Writes are neither torn nor reordered.
# The mounts, and with them the loop devices, go with the test's mount namespace.

declare -gA DISK_DIRS=() THAWERS=()

# Skips the test where it cannot have disks. The teardown must call thaw_disks first, and end_disks last.
need_disks() {
	local dir=$BATS_TEST_TMPDIR/disks
	mkdir -p "$dir"
	command -v mkfs.ext4 >/dev/null || skip "needs mkfs.ext4"
	mount -t tmpfs -o size=4g none "$dir" 2>/dev/null || skip "needs root"
	DISKS=$dir
	mkdir "$DISKS/trial"
	new_image "$DISKS/trial.img" 16M
	mount -o loop "$DISKS/trial.img" "$DISKS/trial" || skip "needs loop devices"
	umount "$DISKS/trial"
}

loop_fs() { "$TOP/tests/lib/loop_fs" "$DISKS" "$@" 3>&-; }
new_image() { truncate -s "$2" "$1" && mkfs.ext4 -qF -b 4096 -N 1024 -J size=4 "$1"; }

# The options keep ext4 from flushing what nobody has asked it to.
mount_image() { mount -t ext4 -o loop,commit=3600,noinit_itable,noauto_da_alloc "$1" "$2"; }
# mount_platter IMAGE DIR: that image stands for a disk, so the loop device must not show that it is in memory.
mount_platter() { ln "$1" "$1.link" && mount_image "$1.link" "$2" && rm "$1.link"; }
mount_file_systems() {
	local dir i=0
	for dir in ${DISK_DIRS[$1]}; do
		mount_image "$DISKS/$1/$((i++))" "$dir"
	done
}
# A killed process keeps its files for a moment.
unmount_disk() {
	local dir
	for dir in ${DISK_DIRS[$1]} "$DISKS/$1"; do
		! grep -qF " $dir " /proc/self/mounts || wait_until 30 umount "$dir" 2>/dev/null
	done
}

# new_disk NAME DIR...: a blank disk with one file system on each DIR.
new_disk() {
	local name=$1 i
	shift
	mkdir -p "$DISKS/$name" "$@"
	DISK_DIRS[$name]=$*
	new_image "$DISKS/$name.img" 4G
	mount_platter "$DISKS/$name.img" "$DISKS/$name"
	for ((i = 0; i < $#; i++)); do
		new_image "$DISKS/$name/$i" 1G
	done
	sync -f "$DISKS/$name"
	mount_file_systems "$name"
}

# cut_disk NAME: suspend its users before, and kill them afterwards.
cut_disk() {
	echo unflushed >"$DISKS/$1/canary"
	loop_fs shutdown "$DISKS/$1"
}

# boot_disk NAME: mounts what the cut has left. Fails unless an unflushed file was lost.
boot_disk() {
	unmount_disk "$1"
	mount_platter "$DISKS/$1.img" "$DISKS/$1"
	[ ! -s "$DISKS/$1/canary" ]
	mount_file_systems "$1"
}

# freeze DIR: every write to that file system blocks.
freeze() {
	local owner=$BASHPID pid
	pid=$(loop_fs freeze "$1" "$owner")
	THAWERS[$1]=${pid:?}
}
# hang_disk NAME: the drive completes no write, but the page cache above it still takes some.
hang_disk() { freeze "$DISKS/$1"; }

thaw_disks() {
	[ ${#THAWERS[@]} = 0 ] || kill "${THAWERS[@]}" || true
	THAWERS=()
}

unmount_disks() {
	local name
	for name in "${!DISK_DIRS[@]}"; do
		unmount_disk "$name"
	done
	DISK_DIRS=()
}

end_disks() {
	unmount_disks
	[ -z "${DISKS:-}" ] || umount --lazy "$DISKS"
}

# A teardown for hosts whose directories are on disks.
end_hosts_on_disks() {
	local status=0
	thaw_disks
	if [ -n "${H:-}" ]; then
		each_host stop_server || status=1
		no_server_crashed || status=1
	fi
	end_disks
	end_hosts && return $status
}
