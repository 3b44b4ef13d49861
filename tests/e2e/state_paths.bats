#!/usr/bin/env bats
# The paths that must persist: in memory, read-only, hung, or no longer the storage that was formatted.
bats_require_minimum_version 1.5.0
load lib
load disks

setup() {
	need_disks
	MOUNTS=()
}
teardown() {
	local dir
	thaw_disks
	[ -z "${H:-}" ] || each_host stop_server
	for dir in "${MOUNTS[@]}"; do
		! mountpoint -q "$dir" || umount --lazy "$dir"
	done
	end_hosts_on_disks
}

# mount_at DIR OPTION…
mount_at() {
	mkdir -p "$1"
	mount "${@:2}" "$1"
	MOUNTS=("$1" "${MOUNTS[@]}")
}
in_memory() { mount_at "$1" -t tmpfs none; }
# Host I gets MD-on-SSD, with the directories meta and drives.
use_md_on_ssd() {
	mkdir -p "$H/$1"/{meta,drives}
	MOUNTS+=("$H/$1/scm0")
	on "$1" config_set 's/class: dir/class: ram\n    scm_size: 4/; /disable_hugepages/d'
	on "$1" config_line "control_metadata: {path: $H/$1/meta}"
	echo "  - {class: file, bdev_list: [$H/$1/drives/0], bdev_size: 1, bdev_roles: [wal, meta, data]}" >>"$H/$1/conf/server.yml"
}
check() { "$BIN/daos_server" config check -o "$H/1/conf/server.yml" "$@"; }
is_healthy() { normal_build dmg system health --refresh >/dev/null; }
start_system() {
	each_host start_server
	dmg storage format --wait
	wait_until 30 is_healthy
}
rank_of() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\").rank"; }
# reports ID RANKS TEXT
reports() {
	dmg_json system health --refresh 2>/dev/null | jq -e --arg id "$1" --arg ranks "$2" --arg text "$3" \
		'any(.response.problems[]; .id == $id and .ranks == $ranks and (.summary | contains($text)))' >/dev/null
}
# conditions ARGUMENT…: the summaries of those of a dmg system command, which must succeed.
conditions() { dmg_json system "$@" >"$H/answer" && jq -r '.response.conditions[]?.summary' "$H/answer"; }

@test "config check finds memory under each path that must persist, however the path gets there" {
	new_hosts 1 1
	run -0 check
	[[ $output != *"in memory"* ]]
	in_memory "$H/tmpfs"
	mount_at "$H/ramfs" -t ramfs none
	mkdir "$H"/{lower,upper,work} "$H"/tmpfs/{upper,work,target}
	mount_at "$H/stateless" -t overlay none -o "lowerdir=$H/lower,upperdir=$H/tmpfs/upper,workdir=$H/tmpfs/work"
	mount_at "$H/overlay" -t overlay none -o "lowerdir=$H/lower,upperdir=$H/upper,workdir=$H/work"
	ln -s "$H/tmpfs/target" "$H/link"
	for path in "$H"/{tmpfs/not/yet,ramfs,stateless/new,link}; do
		on 1 config_set "s|scm_mount: .*|scm_mount: $path|"
		run -0 check
		[[ $output == *"scm_mount: $path is in memory on this host, so a reboot erases the host's pools"* ]]
	done
	on 1 config_set "s|scm_mount: .*|scm_mount: $H/overlay/new|"
	run -0 check
	[[ $output != *"in memory"* ]]

	on 1 config_set "s|scm_mount: .*|scm_mount: $H/tmpfs/scm|"
	use_md_on_ssd 1
	run -0 check
	[[ $output != *"in memory"* ]]
	in_memory "$H/1/meta"
	in_memory "$H/1/drives"
	on 1 config_line "ms_backup_dir: $H/tmpfs/backups"
	run -0 check
	for text in "control_metadata.path: $H/1/meta" "bdev_list: $H/1/drives/0" "ms_backup_dir: $H/tmpfs/backups"; do
		[[ $output == *"$text is in memory"* ]]
	done
	on 1 config_set "s|^control_metadata: .*|control_metadata: {path: $H/1/meta, device: /dev/absent}|"
	run -0 check
	[[ $output != *"$H/1/meta is in memory"* && $output != *"/dev/absent is in memory"* ]]
}

@test "config check finds memory behind a loop device" {
	new_hosts 1 1
	in_memory "$H/tmpfs"
	for dir in tmpfs 1; do
		truncate -s 16M "$H/$dir/image"
		mkfs.ext4 -q "$H/$dir/image"
		mount_at "$H/on-$dir" -o loop "$H/$dir/image"
	done
	on 1 config_set "s|scm_mount: .*|scm_mount: $H/on-tmpfs/scm|"
	run -0 check
	[[ $output == *"$H/on-tmpfs/scm is in memory"* ]]
	on 1 config_set "s|scm_mount: .*|scm_mount: $H/on-1/scm|"
	run -0 check
	[[ $output != *"in memory"* ]]
}

@test "a host with a read-only disk can be drained, and the format of its engine is refused at once" {
	new_hosts 2 1
	mkdir "$H/2/logs"
	mount_at "$H/2/logs" --bind "$H/2/logs"
	on 2 config_set "s|^  log_file: .*|  log_file: $H/2/logs/engine.log|"
	start_system
	mount_at "$H/2/logs" --bind -o ro "$H/2/logs"
	wait_until 30 reports CONFIG_INVALID "" Read-only
	run -1 dmg system maintenance enter "$NET.2"
	[[ $output == *STOP_CANNOT_START*--drain*--force* ]]
	dmg system maintenance enter "$NET.2" --drain --dry-run

	mount_at "$H/2/scm0" --bind -o ro "$H/2/scm0"
	for option in --dry-run --wait; do
		run -1 dmg storage format --replace -l "$NET.2" --engine-idx 0 $option
		[[ $output == *"$H/2/scm0 is read-only"* ]]
	done
	[ -n "$(on 2 engine_pids)" ]
}

@test "a format refuses control_metadata in memory beside a drive that is not, also with force" {
	new_hosts 1 1
	use_md_on_ssd 1
	in_memory "$H/1/meta"
	text="control_metadata.path $H/1/meta is in memory, but drive $H/1/drives/0 is not"
	run -1 check --with-hardware
	[[ $output == *"$text"* ]]
	each_host start_server
	for option in --verbose --dry-run --force; do
		run -1 dmg storage format $option
		[[ $output == *"$text"*"control_metadata.device"* && ! -e $H/1/drives/0 ]]
	done
	umount "$H/1/meta"
	in_memory "$H/1/meta/daos_control"
	run -1 dmg storage format
	[[ $output == *"$text"* ]]
	umount "$H/1/meta/daos_control"
	rmdir "$H/1/meta/daos_control"
	dmg storage format --wait
}

@test "the format, health and maintenance warn of a host with control_metadata and drives in memory" {
	new_hosts 2 1
	use_md_on_ssd 2
	in_memory "$H/2/meta"
	in_memory "$H/2/drives"
	text="in memory: control_metadata.path ($H/2/meta)"
	each_host start_server
	run -0 dmg storage format --dry-run
	[[ $output == *"$text"* ]]
	run -0 dmg storage format --wait
	[[ $output == *"$text"* ]]
	wait_until 30 reports STORAGE_VOLATILE "$(rank_of 2)" "$text"
	wait_until 30 dmg system health --ignore STORAGE_VOLATILE
	[[ $(conditions ok-to-stop "$NET.2") == *"$text"* ]]
	[[ $(conditions maintenance enter "$NET.2") == *"$text"* ]]
	dmg system maintenance exit "$NET.2"
}

# As the root of a network boot: the upper directory is in memory, and no path leads to it.
on_hidden_overlay() {
	in_memory "$H/early"
	mkdir -p "$H/image" "$H"/early/{upper,work}
	mount_at "$1" -t overlay none -o "lowerdir=$H/image,upperdir=$H/early/upper,workdir=$H/early/work"
	umount --lazy "$H/early"
}

@test "an overlay whose upper directory is hidden does not count as a disk" {
	new_hosts 1 1
	use_md_on_ssd 1
	on_hidden_overlay "$H/1/meta"
	on_hidden_overlay "$H/backups"
	on 1 config_line "ms_backup_dir: $H/backups"
	run -0 check
	[[ $output == *"cannot tell whether $H/1/meta persists"* && $output == *"cannot tell whether $H/backups persists"* ]]
	mkdir "$H/early/upper" # another directory of that name, on a disk
	text="cannot tell whether this storage persists: control_metadata.path ($H/1/meta, on an overlay"
	each_host start_server
	run -1 dmg storage format
	[[ $output == *"$H/1/meta is on an overlay that may be in memory, but drive $H/1/drives/0 is not"* ]]
	on_hidden_overlay "$H/1/drives"
	run -0 dmg storage format --wait
	[[ $output == *"$text"* ]]
	wait_until 30 reports STORAGE_VOLATILE 0 "$text"
	wait_until 30 reports BACKUP_MISSING "" "may be in memory"
}

@test "a host with nothing but memory is healthy, and maintenance warns as it does for class ram" {
	new_hosts 2 1
	in_memory "$H/2/scm0"
	start_system
	dmg pool create --scm-size 32MB --ranks "$(rank_of 2)" tank
	[[ $(conditions maintenance enter --allow-unavailable "$NET.2") == *"in memory: scm_mount ($H/2/scm0)"* ]]
}

@test "health warns of backups in memory" {
	new_hosts 1 1
	in_memory "$H/1/state"
	STATE_DIRECTORY=$H/1/state on 1 start_server --auto-format
	wait_until 30 reports BACKUP_MISSING "" "in memory"
}

@test "a rank is affected by each of its paths that hangs or turns read-only" {
	new_hosts 2 1
	use_md_on_ssd 2
	new_disk sick "$H/2/meta"
	new_image "$DISKS/drives.img" 2G
	mount_at "$H/2/drives" -o loop "$DISKS/drives.img"
	rm "$DISKS/drives.img" # as in mount_platter
	start_system
	rank=$(rank_of 2)
	freeze "$H/2/meta"
	wait_until 60 reports STORAGE_FAILED "" "hangs under control_metadata"
	wait_until 20 reports RANK_UNRESPONSIVE "$rank" ""
	thaw_disks
	wait_until 60 is_healthy

	mount -o remount,abort,errors=remount-ro "$H/2/drives"
	wait_until 20 reports STORAGE_FAILED "$rank" "bdev_list ($H/2/drives/0) has failed"
	mount -o remount,abort,errors=remount-ro "$H/2/meta"
	wait_until 20 reports STORAGE_FAILED "$rank" "control_metadata.path ($H/2/meta) has failed"
	run -1 "$BIN/daos_server" config check --with-hardware -o "$H/2/conf/server.yml"
	[[ $output == *"error: control_metadata.path: "*"cannot be written"* ]]
	run -1 dmg system rolling-restart --force
	[[ $output == *"STOP_STORAGE_FAILED: rank $rank could not start again until control_metadata.path"* ]]
	dmg system rolling-restart --dry-run --ranks "$(rank_of 1)"
	run -1 dmg system maintenance enter "$NET.2"
	[[ $output == *STOP_CANNOT_START*"rank $rank could not start again until control_metadata.path"* ]]
	run -0 dmg system maintenance enter "$NET.2" --force
	[[ $output == *"Rank $rank cannot start again until control_metadata.path"* ]]
	wait_until 20 reports STORAGE_FAILED "$rank" "control_metadata.path"
}

@test "read-only logs and backups are reported, but not a log that is mounted into a read-only directory" {
	new_hosts 1 1
	mkdir "$H"/1/{logs,backups,image}
	touch "$H/1/logs/helper" "$H/1/image/log" "$H/1/real.log"
	for dir in "$H"/1/{logs,backups,image}; do
		mount_at "$dir" --bind "$dir"
	done
	mount --bind "$H/1/real.log" "$H/1/image/log"
	mount -o remount,bind,ro "$H/1/image"
	on 1 config_set "s|^control_log_file: .*|control_log_file: $H/1/image/log|"
	on 1 config_line "helper_log_file: $H/1/logs/helper"
	on 1 config_line "ms_backup_dir: $H/1/backups"
	start_system
	for dir in "$H"/1/{logs,backups}; do
		wait_until 20 mount -o remount,bind,ro "$dir"
	done
	wait_until 30 reports STORAGE_FAILED "" "is read-only under helper_log_file ($H/1/logs), ms_backup_dir ($H/1/backups)"
}

@test "storage that is covered, replaced by a copy or emptied is reported until it is back" {
	new_hosts 1 1
	start_system
	replaced() { reports STORAGE_FAILED 0 "scm_mount ($H/1/scm0) is no longer the storage that was formatted"; }
	mkdir "$H/blank"
	cp -a "$H/1/scm0" "$H/copy"
	for other in blank copy; do
		mount_at "$H/1/scm0" --bind "$H/$other"
		wait_until 20 replaced
		reports REPLICA_DOWN "" "unmounted, covered or emptied"
		wait_until 20 umount "$H/1/scm0"
		wait_until 30 is_healthy
	done
	mv "$H/1/scm0/superblock" "$H"
	wait_until 20 replaced
	mv "$H/superblock" "$H/1/scm0"
	wait_until 30 is_healthy
}

@test "control_metadata that is unmounted is reported, and config check knows it after the stop" {
	new_hosts 2 1
	use_md_on_ssd 2
	new_disk meta "$H/2/meta"
	start_system
	umount --lazy "$H/2/meta"
	wait_until 20 reports STORAGE_FAILED "$(rank_of 2)" "control_metadata.path ($H/2/meta) is no longer the storage"
	on 2 stop_server
	run -1 "$BIN/daos_server" config check --with-hardware -o "$H/2/conf/server.yml"
	[[ $output == *"which is not mounted"* ]]
}
