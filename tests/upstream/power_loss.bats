#!/usr/bin/env bats
# A power cut that loses what was not flushed, with the control metadata and the engine's drives on one disk.
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"
# shellcheck source=../e2e/disks.bash
. "$BATS_TEST_DIRNAME/../e2e/disks.bash"

teardown() {
	end_site
	[ -z "${DISKS:-}" ] || umount --lazy "$DISKS"
}

attach_drives() {
	local slot
	for slot in ssd0 ssd1; do
		attach_drive 1 "$slot" "$DISKS/host/$slot"
	done
}

# The engine never flushes a drive, so it needs drives that keep their cache. VOLATILE_CACHE=1 shows what happens with others.
lose_power() {
	kill -STOP "${HOSTS[1]}" "$(on 1 engine_pids)"
	[ -n "${VOLATILE_CACHE:-}" ] || sync "$DISKS"/host/ssd?
	cut_disk host
	cut_power 1
	xargs kill -KILL <"$H/drive_holders"
	rm "$H/drive_holders"
	boot_disk host
	attach_drives
}

@test "power loss: a pool, a file and an attribute survive" {
	new_site 1 upstream
	need_disks
	mount --make-shared "$DISKS" # or the host's next namespace would keep the disk mounted
	new_disk host "$H/1/meta"
	truncate -s 24G "$DISKS"/host/ssd{0,1}
	sync -f "$DISKS/host"
	attach_drives
	start_site ours
	create_pool -P rd_fac:0 tank
	start_agent
	fill tank box SX
	dmg system set-attr a:1
	lose_power
	stop_agent
	start_site ours
	start_agent
	is_intact tank/box
	[ "$(dmg_json system get-attr a | jq -r .response.attributes.a)" = 1 ]
}
