#!/usr/bin/env bats
# A server without root, and the privileged helper that works for it.
load lib
load md_on_ssd

setup() {
	[ "$(id -u)" = 0 ] || skip "needs root to install the helper"
	command -v setpriv >/dev/null || skip "needs setpriv"
	new_host
	config_set "s/class: dir/class: ram\n    scm_size: 4/"
	install_programs 4750
	[ "$(findmnt -n -o OPTIONS -T "$H" | grep -c nosuid)" = 0 ] || skip "the test directory is mounted nosuid"
}
teardown() {
	[ -n "${H:-}" ] || return 0
	end_metadata_device
	end_host
	umount "$H/scm0" 2>/dev/null || true
}

# install_programs MODE: a directory of their own, the helper root's with that mode, the rest nobody's.
install_programs() {
	mkdir -p "$H/bin"
	cp "$BIN"/{daos_server,daos_engine,daos_hwprobe} "$H/bin/"
	chmod 0755 "$H"
	chown -R nobody:nogroup "$H"
	rm -rf "$H/scm0"
	install -o root -g nogroup -m "$1" "$BIN/daos_server_helper" "$H/bin/"
}

# Replaces the shell it runs in, so that $! of a background one is the program.
become_nobody() { exec setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME=/ "$@"; }
as_nobody() { (become_nobody "$@"); }

start_as_nobody() {
	: >"$H/log/server.out"
	become_nobody "$H/bin/daos_server" start -o "$H/conf/server.yml" >"$H/log/server.out" 2>&1 3>&- &
	SERVER_PID=$!
	wait_until 20 server_listening
	server_alive || { cat "$H/log/server.out" >&2; return 1; }
}

# without_iommu COMMAND…: where the kernel shows none.
without_iommu() {
	unshare --mount -- sh -c 'test ! -e /sys/class/iommu || mount -t tmpfs none /sys/class/iommu; exec "$@"' sh "$@"
}

@test "a ramdisk is mounted, formatted and found again by a server without root" {
	ln -s . "$H/here"
	config_set "s|$H/scm0|$H//here/log/../scm0/|"
	start_as_nobody
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	[ "$(findmnt -n -o FSTYPE "$H/scm0")" = tmpfs ]
	[ "$(stat -c %U "$H/scm0")" = nobody ]
	stop_server
	start_as_nobody
	await_ranks 1
}

@test "a metadata device that only the helper can read is formatted, and found after a boot" {
	use_metadata_device
	chown root "$H" "$H/conf" "$H/conf/server.yml" # a blank device needs root's word
	chmod 1777 "$H"
	start_as_nobody
	wait_until 20 await_format
	run dmg storage format --dry-run
	[[ $status == 0 && $output == *"this destroys any data on $LOOP"* && $output != *denied* ]]
	dmg storage format
	await_ranks 1
	stop_server
	unmount_storage
	as_nobody "$H/bin/daos_server" ms status -o "$H/conf/server.yml"
}

# as_root_for_nobody ARGUMENT...: afterwards, the server's user still owns all of the storage.
as_root_for_nobody() {
	"$BIN/daos_server" "$@" -o "$H/conf/server.yml"
	find "$H/scm0" ! '(' -user nobody -group nogroup ')' -ls >"$H/foreign"
	cat "$H/foreign"
	[ ! -s "$H/foreign" ]
}

@test "what root writes with the offline commands belongs to the server's user" {
	start_as_nobody
	wait_until 20 await_format
	dmg storage format
	await_ranks 1
	dmg system set-attr note:kept
	dmg system backup "$H/backup"
	stop_server

	as_root_for_nobody ms status
	as_root_for_nobody ms recover --force
	as_root_for_nobody forget-system --force
	rm -r "$H"/scm0/control_raft*
	as_root_for_nobody ms rebuild --force
	rm -r "$H"/scm0/control_raft*
	as_root_for_nobody ms restore --force -p "$H/backup"
	as_root_for_nobody ms export

	start_as_nobody
	await_ranks 1
	[[ $(dmg system get-attr note) == *kept* ]]
}

@test "a format is refused while the helper of a crashed server still runs" {
	export CRASHES_EXPECTED=1
	ulimit -c 0
	mkdir "$H/real"
	mv "$H/bin/daos_server_helper" "$H/real/"
	mkfifo -m 0666 "$H/release"
	install /dev/stdin "$H/bin/daos_server_helper" <<-END
		#!/bin/sh
		[ -e "$H/hold" ] || exec "$H/real/daos_server_helper"
		echo \$\$ >"$H/held"
		read -r _ <"$H/release"
	END
	start_as_nobody
	wait_until 20 await_format
	touch "$H/hold"
	dmg storage format >/dev/null 2>&1 3>&- &
	wait_until 20 test -s "$H/held"
	EXTRA_PIDS=$(cat "$H/held")
	rm "$H/hold"
	kill -SEGV "$SERVER_PID"
	wait_until 60 grep -q 'it recovered' "$H/log/server.log"
	run dmg storage format
	[[ $output == *"still running (pid $EXTRA_PIDS)"* ]]
	echo >"$H/release"
	wait_until 20 test ! -e "/proc/$EXTRA_PIDS"
	EXTRA_PIDS=
	dmg storage format
	await_ranks 1
}

@test "a helper without its rights is named, with what to do" {
	install_programs 0755
	start_as_nobody
	wait_until 20 await_format
	run dmg storage format
	[ "$status" = 1 ]
	[[ $output == *"does not have root permissions"* ]]
	[ ! -e "$H/scm0" ]
}

@test "it is installed for root and one group" {
	DESTDIR=$H/root meson install -C "$BUILD_DIR" --no-rebuild --quiet --tags runtime
	helper=$(find "$H/root" -name daos_server_helper -type f)
	[ "$(stat -c '%a %U' "$helper")" = "4750 root" ]
	[ "$(readlink "$(dirname "$helper")/daos_firmware_helper")" = daos_server_helper ]
}

@test "with its set-user-id bit it loads nothing that lies beside it" {
	# the test program loads as the helper does, and finds a module beside itself
	cp "$BUILD_DIR"/tests/unit/{unit_device_module,daos_helper_spdk-*.so} "$H/bin/"
	as_nobody "$H/bin/unit_device_module"
	chown root "$H/bin/unit_device_module"
	chmod 4755 "$H/bin/unit_device_module"
	run as_nobody "$H/bin/unit_device_module"
	echo "$output"
	[ "$status" != 0 ]
	[[ $output == *"FAILED"*"a_module_beside_the_program_is_loaded_once"* ]]
}

@test "only daos_server is answered" {
	run "$H/bin/daos_server_helper" <<<'{"Method":"Ping","Payload":{}}'
	[ "$status" = 1 ]
	[[ $output == *"may only be invoked by: daos_server"* ]]
}

@test "who is not in its group cannot run it" {
	run runuser -u daemon -- "$H/bin/daos_server_helper" # setpriv would keep root's rights until it runs it
	[ "$status" != 0 ]
	[[ $output == *"Permission denied"* ]]
}

@test "nvme and scm commands work without root" {
	run as_nobody "$H/bin/daos_server" scm scan --ignore-config
	[ "$status" = 0 ]
	[[ $output == *"Scanning locally-attached PMem storage..."* ]]
	run as_nobody "$H/bin/daos_server" nvme scan --ignore-config --skip-prep
	[ "$status" = 0 ]
	[[ $output == *"Scan locally-attached NVMe storage..."* ]]
}

@test "a start without root tells at once all that drives need" {
	config_set "s/class: ram/class: dir/; /scm_size/d; s/disable_hugepages: true/disable_vfio: true/"
	printf '  - class: nvme\n    bdev_list: ["0000:ff:1f.7"]\n' >>"$H/conf/server.yml"
	run without_iommu setpriv --reuid=nobody --regid=nogroup --clear-groups \
		"$H/bin/daos_server" start -o "$H/conf/server.yml"
	echo "$output"
	[ "$status" = 1 ]
	[[ $output == *"set disable_vfio: false"* ]]
	[[ $output == *"intel_iommu=on"* ]]
}

@test "an address without a drive is named" {
	# with a /run of its own it has no hugepages to give back
	run unshare --mount -- sh -c 'mount -t tmpfs none /run; exec "$@"' sh \
		"$BIN/daos_server" nvme reset 0000:ff:1f.7 --ignore-config
	[ "$status" = 1 ]
	[[ $output == *"NOTICE: there is no drive at 0000:ff:1f.7"* ]]
}

@test "commands that cannot be are refused by their number" {
	local no_config="--ignore-config"
	compgen -G "/sys/bus/nd/devices/nmem*" && skip "this machine has persistent memory"
	run "$BIN/daos_server" scm prepare -J -f $no_config
	[[ $output == *"code = 211"* ]]
	run "$BIN/daos_server" nvme prepare -J --disable-vfio -u nobody $no_config
	[[ $output == *"code = 310"* ]]
	run without_iommu "$BIN/daos_server" nvme prepare -J -u nobody $no_config
	[[ $output == *"code = 311"* ]]
	run "$BIN/daos_server" nvme prepare -J -o "$H/conf/server.yml"
	[[ $output == *"code = 107"* ]]
	printf 'provider: ofi+tcp\ndisable_vfio: true\n' >"$H/conf/uio.yml"
	run as_nobody "$H/bin/daos_server" nvme scan -J -o "$H/conf/uio.yml"
	[[ $output == *"nvme scan backend: nvme prep before scan failed, "*"code = 310"* ]]
	run "$BIN/daos_server" scm reset $no_config <<<no
	[ "$status" = 1 ]
	[[ $output == *"consent not given"* ]]
}
