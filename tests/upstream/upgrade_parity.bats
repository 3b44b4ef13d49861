#!/usr/bin/env bats
# The wrong parity after an upgrade that copies data, and the precaution of docs/pools.md.
# shellcheck disable=SC2034,SC2154 # mount_box and the manual's blocks read variables, and bats sets output
bats_require_minimum_version 1.5.0
# shellcheck source=from_2_6.bash
. "$BATS_TEST_DIRNAME/from_2_6.bash"

POOL=early

answers() { dmg_json pool query early | jq -e '.response.total_targets > 0' >/dev/null; }
await_aggregation() { wait_until 300 has_passed "$1" "$(epoch)" 3; }

# A pool of 2.6 with the first object layout, whose engine has aggregated since the move.
moved_pool() {
	TARGETS=1 new_site_2_6 3
	export NO_FORMAT=1
	DMG=$OLD_BIN/dmg
	with_2_6 start_servers upstream
	dmg storage format
	wait_until 90 all_joined 3
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
	dmg pool create --scm-size 256M --nvme-size 2G -P reclaim:time early
	EARLY_CLIENT=1 with_2_6 fill early box EC_2P1G1 --dir-oclass S1
	dmg system stop
	cut_power 1 2 3

	install_upstream 2.8
	DMG=$BUILD_DIR/bin/dmg
	each_host config_set 's/env_vars: \[/&DD_MASK=epc, D_LOG_FLUSH=DEBUG, /; s/log_mask: INFO/log_mask: "INFO,container=DEBUG"/'
	start_servers ours
	wait_until 120 answers
	await_aggregation ec
}

# Overwrites a part of eight stripes, and prints the result of the check once their parity is new.
overwrite_and_check() {
	local stripe
	mount_box box
	for stripe in {0..7}; do
		dd if=/dev/urandom of="$H/box/value" bs=4k count=1 seek=$((stripe * 256)) conv=notrunc status=none
	done
	umount "$H/box"
	await_aggregation vos
	daos container check early box >"$H/check"
	grep -E '^(checked|inconsistent):' "$H/check" | note
}

@test "without the precaution, overwrites after the upgrade get wrong parity" {
	moved_pool
	run -0 dmg pool upgrade early --wait=5m
	[[ $output == *'get wrong parity'* ]]
	overwrite_and_check
	grep -qx 'inconsistent: 1' "$H/check"
}

@test "with the steps of the manual, the parity is right" {
	local pool=early reclaim=time
	moved_pool
	block pools upgrade-a-pool-that-copies-data.1
	wait_until 120 answers
	overwrite_and_check
	grep -qx 'inconsistent: 0' "$H/check"
}
