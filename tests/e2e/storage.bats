#!/usr/bin/env bats
# Formatting that must be refused or must go on after an interruption.
load lib

setup() { new_host; }
teardown() {
	local m
	for m in ${MOUNTS:-}; do umount "$m" 2>/dev/null; done
	for m in ${LOOPS:-}; do losetup --detach "$m"; done
	end_host
}

needs_root() { [ "$(id -u)" = 0 ] || skip "needs root"; }

class_ram() { config_set "s/class: dir/class: ram\n    scm_size: 4/"; }

add_bdev() { # CLASS LIST [SIZE]
	printf '  - class: %s\n    bdev_list: [%s]\n%s' "$1" "$2" "${3:+    bdev_size: $3
}" >>"$H/conf/server.yml"
	config_set '/disable_hugepages/d'
}

format_fails() { # TEXT
	run dmg storage format
	[ "$status" = 1 ]
	[[ $output == *"$1"* ]] || { echo "missing \"$1\" in: $output"; return 1; }
	[ ! -e "$H/scm0/superblock" ]
}

# start_as_service [COMMAND...]: as systemd starts it, with this shell as the manager.
start_as_service() {
	mkdir -p "$H/service"
	install /dev/stdin "$H/service/daos_server" <<-END
		#!/bin/sh
		SYSTEMD_EXEC_PID=\$\$ exec $* "$BIN/daos_server" "\$@"
	END
	BIN=$H/service start_server
}

@test "ram: a service with its own mount namespace formats no ramdisk that would end with it" {
	needs_root
	class_ram
	MOUNTS="$H/scm0 $H/scm0"
	start_as_service unshare --mount
	format_fails 'its own mount namespace'
	[[ $output == *PrivateTmp* ]]
	run dmg storage format --force --dry-run
	[[ $output == *'its own mount namespace'* ]]
	stop_server

	# The site's own ramdisk stays, unless a format mounts it anew.
	mount -t tmpfs -o size=4g tmpfs "$H/scm0"
	start_as_service unshare --mount
	dmg storage format --wait
	run dmg storage format --force -l 127.0.0.1
	[[ $status = 1 && $output == *'its own mount namespace'* ]]
	stop_server

	start_as_service
	dmg storage format --force -l 127.0.0.1 --wait
	stop_server
	# A container that a service runs.
	start_as_service env SYSTEMD_EXEC_PID=$$ unshare --mount
	dmg storage format --force -l 127.0.0.1 --wait
}

@test "ram: the refusal names the drain first if a restart would erase what a ramdisk holds" {
	needs_root
	class_ram
	start_as_service unshare --mount
	format_fails 'its own mount namespace'
	[[ $output != *drain* ]]
	# As an earlier release has left it.
	# shellcheck disable=SC2016
	nsenter --target "$SERVER_PID" --mount sh -ec 'mkdir -p "$1"; mount -t tmpfs -o size=4g tmpfs "$1"; touch "$1/superblock"' - "$H/scm0"
	run dmg storage format --force -l 127.0.0.1
	[[ $status = 1 && $(tr -s ' \n' ' ' <<<"$output") == *'a restart erases the pools'*'First drain'*'restart the service'* ]]
}

@test "ram: a tmpfs of the configured size is mounted, and mounted again after a restart of the server" {
	needs_root
	class_ram
	start_server
	dmg storage format
	await_ranks 1
	[ "$(findmnt -n -o FSTYPE,SIZE --bytes "$H/scm0" | tr -s ' ')" = "tmpfs 4294967296" ]
	findmnt -n -o OPTIONS "$H/scm0" | grep -q noatime
	stop_server KILL || true
	start_server
	await_ranks 1
}

@test "ram: the check, the bundle and the format say that a reboot erases the drives, and succeed" {
	local notice="a reboot erases the host's pools"
	class_ram
	add_bdev file "$H/aio0" 1
	run "$BIN/daos_server" config check -o "$H/conf/server.yml"
	[[ $status = 0 && $output == *"notice: engines: $notice"*"class dir"* ]]
	run "$BIN/daos_server" bundle create "$H/ca" --key ec:P-256 --servers 127.0.0.1 --template "$H/conf/server.yml"
	[[ $status = 0 && $output == *"$notice"*server-template-md-on-ssd.yml* ]]
	run "$BIN/daos_server" bundle create "$H/ca" --force --servers 127.0.0.1 --template "$TOP/packaging/examples/server-template-md-on-ssd.yml"
	[[ $status = 0 && $output != *"$notice"* ]]
	needs_root
	start_server
	run dmg storage format --dry-run
	[[ $status = 0 && $output == *"warning: $notice"* ]]
	dmg --json storage format --wait >"$H/out" 2>&1
	jq -r '.response.warnings[]' "$H/out" | grep "$notice"
	jq -e '.status == 0 and (del(.response.warnings) | tostring | contains("erases") | not)' "$H/out"
}

@test "ram: without root it is refused with what to do" {
	local as_user=()
	class_ram
	if [ "$(id -u)" = 0 ]; then
		command -v runuser >/dev/null || skip "needs runuser"
		chmod 0755 "$H"; chown -R nobody "$H"
		as_user=(runuser -u nobody --)
	fi
	"${as_user[@]}" env HOME=/ "$BIN/daos_server" start -o "$H/conf/server.yml" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$!
	wait_until 20 server_listening
	if server_alive; then
		run dmg storage format
		[ "$status" = 1 ]
	else
		output=$(cat "$H/log/server.out")
	fi
	[[ $output == *root* ]]
}

@test "dir: a directory with foreign files is not taken" {
	echo precious >"$H/scm0/letter.txt"
	start_server
	run dmg storage format
	[ "$(cat "$H/scm0/letter.txt")" = precious ]
}

@test "formatted already: a second format says so and keeps the data" {
	start_server --auto-format
	await_ranks 1
	uuid=$(grep ^uuid "$H/scm0/superblock")
	dmg system stop
	run dmg_json storage format
	[ "$status" = 1 ]
	[[ $output == *"code = 509"* ]]
	[ "$(grep ^uuid "$H/scm0/superblock")" = "$uuid" ]
}

@test "file device: created with its size, mode and listed in daos_nvme.conf" {
	add_bdev file "$H/aio0" 1
	start_server
	run dmg storage format -v
	[ "$status" = 0 ]
	[[ $output == *"$H/aio0 CTL_SUCCESS"* ]]
	[ "$(stat -c '%s %a' "$H/aio0")" = "1073741824 660" ]
	[ "$(jq -r '.subsystems[0].config[] | select(.method == "bdev_aio_create") | .params.filename' "$H/scm0/daos_nvme.conf")" = "$H/aio0" ]
	await_ranks 1
}

@test "what needs no rights is not asked of the helper" {
	config_line "helper_log_file: $H/log/helper.log"
	config_set '/disable_hugepages/d'
	add_bdev file "$H/aio0" 1
	start_server
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	dmg storage scan -v
	dmg storage scan -n
	dmg storage query usage
	dmg storage query list-devices --health
	[ ! -e "$H/log/helper.log" ] || ! grep -q ' request ' "$H/log/helper.log"
}

@test "file device: no space is told per device, no superblock is written" {
	needs_root
	mkdir "$H/small"
	mount -t tmpfs -o size=16m tmpfs "$H/small"
	MOUNTS=$H/small
	add_bdev file "$H/small/aio0" 1
	start_server
	format_fails "$H/small/aio0"
}

@test "file device: read-only file system" {
	needs_root
	mkdir "$H/ro"
	mount -t tmpfs -o ro tmpfs "$H/ro"
	MOUNTS=$H/ro
	add_bdev file "$H/ro/aio0" 1
	start_server
	format_fails "$H/ro/aio0"
}

@test "block device: missing, then present" {
	needs_root
	truncate -s 1G "$H/disk"
	add_bdev kdev "$H/nosuchdev"
	start_server
	format_fails "$H/nosuchdev"
	stop_server
	loop=$(losetup --find --show "$H/disk" 2>/dev/null) || skip "no loop devices"
	config_set "s|$H/nosuchdev|$loop|"
	start_server
	run dmg storage format -v
	losetup -d "$loop" || true
	[ "$status" = 0 ]
	[[ $output == *"$loop CTL_SUCCESS"* || $output == *"$loop "*CTL_SUCCESS* ]]
}

# attach OPTION...: sets LOOP to a new loop device on $H/disk.
attach() {
	needs_root
	truncate -s 2G "$H/disk"
	LOOP=$(losetup --find --show "$@" "$H/disk" 2>/dev/null) || skip "no loop devices"
	LOOPS+=" $LOOP"
}

@test "block device: a file system or a partition on it is kept, unless the format is forced" {
	attach
	add_bdev kdev "$LOOP"
	start_server
	# A table with one partition, which has no signature.
	printf '\x83\0\0\0\0\x08\0\0\0\x08' | dd of="$LOOP" bs=1 seek=450 conv=fsync status=none
	printf '\x55\xaa' | dd of="$LOOP" bs=1 seek=510 conv=fsync status=none
	format_fails "$LOOP holds data that is not DAOS's: partition table of type dos, partition 1"
	wipefs --quiet --all "$LOOP"
	mkfs.ext4 -qF -E nodiscard -L archive "$LOOP"
	format_fails "$LOOP holds data that is not DAOS's: ext4, label archive"
	[[ $output == *"dmg storage format --force -l"* && $(blkid -p "$LOOP") == *archive* ]]
	dmg storage format --force --wait
}

@test "block device: loop devices on one file are refused only if they overlap" {
	attach --sizelimit 1G
	first=$LOOP
	attach --offset 1023M
	add_bdev kdev "$first, $LOOP"
	start_server
	format_fails "are the same device, or share a part of one"
	stop_server
	overlapping=$LOOP
	attach --offset 1G
	config_set "s|$overlapping]|$LOOP]|"
	start_server
	dmg storage format --wait
}

@test "killed during the format, the next run formats" {
	add_bdev file "$H/aio0" 1
	for delay in 0 0.002 0.005 0.01 0.02 0.04; do
		start_server
		dmg storage format >/dev/null 2>&1 &
		client=$!
		read -r -t "$delay" <> <(:) || true
		stop_server KILL || true
		wait "$client" || true
	done
	start_server
	[ -e "$H/scm0/superblock" ] || dmg storage format
	await_ranks 1
	[ "$(dmg_json system query | jq '.response.members | length')" = 1 ]
}

@test "a dry run shows what is there and what a format would do, and changes nothing" {
	add_bdev file "$H/aio0" 1
	start_server
	run dmg storage format --dry-run
	[ "$status" = 0 ]
	[[ $output == *"engine 0: found on $H/aio0: nothing"* ]]
	[[ $output == *"engine 0: format $H/aio0 as a file of 1.0 GiB"* ]]
	[ ! -e "$H/aio0" ]
	[ ! -e "$H/scm0/.daos_format" ]
	dmg storage format
	await_ranks 1
	run dmg storage format --dry-run
	[ "$status" = 1 ] # as the format of a running system
	[[ $output == *"rank 0 of system daos_server"* ]]
	[[ $output == *"nothing to do"*"running system"* ]]
}
