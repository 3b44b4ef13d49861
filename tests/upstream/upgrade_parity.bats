#!/usr/bin/env bats
# Both causes of wrong parity after a pool's upgrade, and the steps of docs/pools.md that avoid them.
# shellcheck disable=SC2034 # mount_box and the manual's block read variables
bats_require_minimum_version 1.5.0
# shellcheck source=from_2_6.bash
. "$BATS_TEST_DIRNAME/from_2_6.bash"

# The pools `old-*` have the first object layout. Only the pools `*-safe` follow the manual.
POOLS=(old-plain new-plain old-safe new-safe)

answers() { dmg_json pool list | jq -e '[.response.pools[] | select(.total_targets > 0)] | length == 4' >/dev/null; }
await_aggregation() { wait_until 300 has_passed "$1" "$(epoch)" $((${#POOLS[@]} * N_HOSTS)); }

populate() {
	local pool is_old label
	export NO_FORMAT=1
	DMG=$OLD_BIN/dmg
	with_2_6 start_servers upstream
	dmg storage format
	wait_until 90 all_joined 3
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
	for pool in "${POOLS[@]}"; do
		[[ $pool == old-* ]] && is_old=1 label=early || is_old=0 label=later
		dmg pool create --scm-size 128M --nvme-size 2G -P reclaim:time $label
		dmg pool set-prop $label "label:$pool"
		EARLY_CLIENT=$is_old with_2_6 fill "$pool" box EC_2P1G1 --dir-oclass S1
	done
	dmg system stop
	cut_power 1 2 3
}

# overwrite POOL...: a part of eight stripes in each. Returns once aggregation has passed.
overwrite() {
	local POOL stripe
	for POOL; do
		mount_box box
		for stripe in {0..7}; do
			dd if=/dev/urandom of="$H/box/value" bs=4k count=1 seek=$((stripe * 256)) conv=notrunc status=none
		done
		umount "$H/box"
		wait "${DFUSE_PIDS[-1]}"
	done
	await_aggregation vos
}

# The pools whose check finds wrong parity.
damaged() {
	local pool count
	for pool in "${POOLS[@]}"; do
		count=$(daos container check "$pool" box | sed -n 's/^inconsistent: //p')
		[ "$count" = 0 ] || echo "$pool:$count"
	done | xargs | tee >(sed 's/^/damaged: /' | note)
}

@test "a plain upgrade leads to wrong parity, before or after a restart; the manual's steps do not" {
	local pool reclaim=time
	TARGETS=1 new_site_2_6 3
	populate
	install_upstream 2.8
	DMG=$BUILD_DIR/bin/dmg
	each_host config_set 's/env_vars: \[/&DD_MASK=epc, D_LOG_FLUSH=DEBUG, D_LOG_FILE_APPEND_PID=1, /'
	each_host config_set 's/log_mask: INFO/log_mask: "INFO,container=DEBUG"/'
	start_servers ours
	wait_until 120 answers
	await_aggregation ec

	dmg pool upgrade old-plain --wait
	dmg pool upgrade new-plain --wait
	overwrite old-plain new-plain
	[ "$(damaged)" = old-plain:1 ]

	for pool in old-safe new-safe; do
		block pools upgrade-a-pool.2
		wait_until 120 answers
	done
	await_aggregation ec
	overwrite new-plain old-safe new-safe
	[ "$(damaged)" = 'old-plain:1 new-plain:1' ]
}
