#!/usr/bin/env bats
# What the privileged helper refuses, and what a service user can still have it do.
# Every path is a scratch file, and /mnt is a tmpfs in the test's own mount namespace.
load lib

setup() {
	[ "$(id -u)" = 0 ] || skip "needs root to install the helper"
	unshare --mount true || skip "needs a mount namespace"
	unshare --mount sh -c 'mount -t tmpfs -o mode=755 scratch /mnt && touch /mnt/.scratch && exec sleep infinity' 3>&- &
	HOLDER=$!
	M=/proc/$HOLDER/root/mnt # the namespace's /mnt, seen from outside
	wait_until 10 test -e "$M/.scratch"
	mkdir -m 755 "$M"/{bin,own,system,system/empty}
	chown nobody "$M/own"
	echo precious >"$M/system/file"
	install -o root -g nogroup -m 4750 "$BIN/daos_server_helper" "$M/bin/"
	cp "$BASH" "$M/bin/daos_server" # sends requests that the real one never would
}

teardown() {
	[ -z "${HOLDER:-}" ] || kill "$HOLDER"
	[ -z "${LOOP:-}" ] || losetup -d "$LOOP"
}

inside() { nsenter --target "$HOLDER" --mount --root --wd "$@"; }

# ask METHOD MEMBERS: as user $AS (nobody), with $NAME as argv[0], after the command $FIRST.
ask() {
	inside setpriv --reuid="${AS:-nobody}" --regid=nogroup --clear-groups /mnt/bin/daos_server -c \
		"${FIRST:-:}; (exec -a ${NAME:-daos_server_helper} /mnt/bin/daos_server_helper); exit" \
		<<<"{\"Method\":\"$1\",\"Payload\":{$2}}"
}

# refused TEXT COMMAND...
refused() {
	run "${@:2}"
	echo "${*:2}: $output"
	[ "$status" = 1 ] && [[ $output == *"$1"* ]] && [ "$(cat "$M/system/file")" = precious ]
}

format_ram() { ask ScmFormat "\"Mountpoint\":\"$1\",\"Force\":true,\"OwnerUID\":1,\"Ramdisk\":{\"Size\":1}"; }
format_file() { ask BdevFormat "\"OwnerUID\":1,\"Properties\":{\"Class\":\"file\",\"DeviceList\":[\"$1\"],\"DeviceFileSize\":8192}"; }
write_config() { ask BdevWriteConfig "\"ConfigOutputPath\":\"$1\",\"OwnerUID\":1,\"TierProps\":[{\"Class\":\"nvme\",\"DeviceList\":[\"0000:ff:1f.7\"]}]"; }
# metadata METHOD ROOT [DEVICE [DATA]]
metadata() { ask "Metadata$1" "\"RootPath\":\"$2\",\"Device\":\"${3:-}\",\"DataPath\":\"${4:-$2/daos_control}\",\"OwnerUID\":1,\"EngineIdxs\":[0]"; }

@test "files are handled with the caller's rights and belong to the caller" {
	ln -s /mnt/system/file "$M/own/link"
	ln -s /mnt/system "$M/own/dir"
	for user in nobody root; do
		AS=$user refused refuses format_file /mnt/system/file
		AS=$user refused "symbolic link" format_file /mnt/own/link
		AS=$user refused "symbolic link" format_file /mnt/own/dir/new
		AS=$user refused refuses write_config /mnt/system/file
		AS=$user refused subdirectory metadata Format /mnt/sys "" /mnt/system
		AS=$user refused subdirectory metadata Format /mnt "" /mnt/system
		AS=$user refused "symbolic link" metadata Format /mnt/own/dir
	done
	refused "Permission denied" write_config /mnt/system/daos_nvme.conf
	refused refuses metadata Format /mnt/system
	chmod 600 "$M/system/file"
	refused "Permission denied" ask BdevReadConfig '"ConfigPath":"/mnt/system/file"'

	format_file /mnt/own/bdev
	write_config /mnt/own/daos_nvme.conf
	mkdir -m 755 "$M/daos"
	metadata Format /mnt/daos
	metadata Format /mnt/daos
	[ "$(stat -c %U "$M"/{own/bdev,own/daos_nvme.conf,daos/daos_control/engine0} | uniq)" = nobody ]
}

@test "only DAOS's directories are mounted over and unmounted" {
	ln -s /mnt/system "$M/own/dir"
	for dir in system system/empty system/new own/dir own/dir/empty daos/../system; do
		refused refuses format_ram "/mnt/$dir"
	done
	AS=root refused refuses format_ram /mnt/system
	refused refuses ask ScmMount '"Class":"ram","Target":"/mnt/system/empty"'
	inside mount -t tmpfs other /mnt/system/empty
	refused refuses ask ScmUnmount '"Target":"/mnt/system/empty"'
	refused refuses metadata Unmount /mnt/system/empty

	mkdir "$M/daos1"
	for dir in daos0 daos1 daos/2 scm own/a/b; do
		format_ram "/mnt/$dir"
		touch "$M/$dir/old"
		format_ram "/mnt/$dir"
		[ ! -e "$M/$dir/old" ]
		[ "$(stat -c %U "$M/$dir")" = nobody ]
		[[ $(inside findmnt -n -o OPTIONS "/mnt/$dir") == *nosuid,nodev* ]]
		ask ScmUnmount "\"Target\":\"/mnt/$dir\""
	done
}

@test "root's configuration can assign any directory, the user's cannot" {
	export DAOS_HELPER_SERVER_CONFIG=/mnt/server.yml
	echo 'engines: [{storage: [{class: ram, scm_mount: /mnt/system/scm/}]}]' >"$M/server.yml"
	chown nobody "$M/server.yml"
	refused refuses format_ram /mnt/system/scm
	chown root "$M/server.yml"
	refused refuses format_ram /mnt/system/scm2
	format_ram /mnt/system/scm

	# A link counts only where the user cannot replace it.
	ln -s /mnt/system "$M/own/link"
	ln -s system "$M/link"
	echo 'engines: [{storage: [{class: ram, scm_mount: /mnt/own/link/scm2}]}]' >"$M/server.yml"
	refused refuses format_ram /mnt/system/scm2
	sed -i 's|own/link|link|' "$M/server.yml"
	format_ram /mnt/system/scm2
}

@test "a device with other data is neither mounted nor formatted" {
	truncate -s 16M "$BATS_TEST_TMPDIR/disk"
	LOOP=$(losetup --find --show "$BATS_TEST_TMPDIR/disk") || skip "needs a loop device"
	mkfs.ext4 -q -d "$M/system" "$LOOP"
	mkdir "$M/meta"
	refused "not DAOS's" metadata Mount /mnt/meta "$LOOP"
	refused "not DAOS's" metadata Format /mnt/meta "$LOOP"
	refused "not a device" metadata Format /mnt/meta /mnt/system/file
	mkswap -q "$LOOP"
	refused "not DAOS's" metadata Format /mnt/meta "$LOOP"

	wipefs -qa "$LOOP" # raw data has no signature either
	refused "not DAOS's" metadata Format /mnt/meta "$LOOP"
	refused "only root change" metadata NeedsFormat /mnt/meta "$LOOP" # which a dry run asks

	echo "control_metadata: {path: /mnt/meta, device: $LOOP}" >"$M/server.yml"
	DAOS_HELPER_SERVER_CONFIG=/mnt/server.yml metadata Format /mnt/meta "$LOOP"
	metadata Mount /mnt/meta "$LOOP"
	chown root "$M/meta" # as earlier releases left it
	metadata Unmount /mnt/meta "$LOOP"
	[ "$(metadata NeedsFormat /mnt/meta "$LOOP" | jq .Payload)" = false ]
	metadata Mount /mnt/meta "$LOOP"
	[ "$(stat -c %U "$M/meta/daos_control/engine0")" = nobody ]
	metadata Format /mnt/meta "$LOOP"
}

@test "firmware needs the installed firmware name and an image that the caller can read" {
	local none='"DeviceAddrs":["0000:ff:1f.7"],"DeviceUIDs":["none"]'
	refused "unhandled method" ask NvmeFirmwareQuery "$none"
	NAME=daos_firmware_helper
	refused "has not installed" ask NvmeFirmwareQuery "$none"
	ln -s daos_server_helper "$M/bin/$NAME"
	refused "unhandled method" format_ram /mnt/daos0
	chmod 600 "$M/system/file"
	mkfifo "$M/own/fifo"
	for method in NvmeFirmwareUpdate ScmFirmwareUpdate; do
		refused "Permission denied" ask $method "$none"',"FirmwarePath":"/mnt/system/file"'
		refused "not a regular file" ask $method "$none"',"FirmwarePath":"/mnt/own/fifo"'
	done
}

@test "devices are not prepared for another user" {
	# Nothing real is in reach, should the request ever be accepted.
	inside sh -c 'mount -t tmpfs none /sys && mount -t tmpfs none /run && mount -t tmpfs none /dev &&
		mount --bind -o ro /proc/sys /proc/sys'
	refused "only root" ask BdevPrepare '"TargetUser":"daemon"'
}

@test "a server whose program was replaced on disk is still served" {
	chown nobody "$M/bin"
	FIRST="rm -f /mnt/bin/daos_server" ask Ping ""
}
