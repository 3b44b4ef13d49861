# A host with MD-on-SSD whose control metadata is on a loop device.
# shellcheck shell=bash

use_metadata_device() {
	truncate -s 1G "$H/disk"
	LOOP=$(losetup --find --show "$H/disk") || skip "needs a loop device"
	mkdir "$H/meta"
	chown --reference "$H" "$H/meta"
	config_set 's/class: dir/class: ram\n    scm_size: 4/; /disable_hugepages/d'
	config_line "control_metadata: {path: $H/meta, device: $LOOP}"
	echo "  - {class: file, bdev_list: [$H/bdev], bdev_size: 1, bdev_roles: [wal, meta, data]}" >>"$H/conf/server.yml"
}

# What a reboot does to a stopped server.
unmount_storage() {
	local dir
	for dir in "$H"/{scm0,meta}; do
		! mountpoint -q "$dir" || umount "$dir"
	done
}

end_metadata_device() {
	[ -n "${LOOP:-}" ] || return 0
	stop_server
	unmount_storage
	losetup --detach "$LOOP"
}
