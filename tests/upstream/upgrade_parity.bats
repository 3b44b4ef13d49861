#!/usr/bin/env bats
# The upgrade of pools of DAOS 2.6 with and without corrections: wrong parity, files that cannot be
# shortened, and an unreadable container.
# shellcheck disable=SC2034 # mount_box and the manual's block read variables
bats_require_minimum_version 1.5.0
# shellcheck source=from_2_6.bash
. "$BATS_TEST_DIRNAME/from_2_6.bash"

# The pools `old-*` have the first object layout, and so has the container new-plain/mixed. Each case sets POOLS.
answers() { dmg_json pool list | jq -e "[.response.pools[] | select(.total_targets > 0)] | length == ${#POOLS[@]}" >/dev/null; }
await_aggregation() { wait_until 300 has_passed "$1" "$(epoch)" $(((2 * ${#POOLS[@]} + 1) * N_HOSTS)); }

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
		EARLY_CLIENT=$is_old with_2_6 fill "$pool" wide SX --dir-oclass SX
		mkdir -p "$H/more"
		tee "$H"/more/{1..7} <"$H/value" >/dev/null
		EARLY_CLIENT=$is_old with_2_6 daos filesystem copy --src "$H/more" --dst "daos://$pool/wide"
	done
	EARLY_CLIENT=1 with_2_6 fill new-plain mixed SX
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

# The pools in which a file with a group on each target cannot be shortened. The files then get their bytes back.
# It takes several, because both layouts of an object can be the same.
unshortened() {
	local POOL file
	for POOL in "${POOLS[@]}"; do
		mount_box wide
		for file in "$H"/wide/{value,more/{1..7}}; do
			truncate -c -s 5 "$file"
			[ "$(stat -c %s "$file")" = 5 ] || echo "$POOL"
			dd if="$H/value" of="$file" bs=1M conv=notrunc status=none
		done
		umount "$H/wide"
		wait "${DFUSE_PIDS[-1]}"
	done | uniq | xargs | tee >(sed 's/^/unshortened: /' | note)
}

move_from_2_6() {
	TARGETS=1 new_site_2_6 3
	populate
	install_upstream 2.8
	DMG=$BUILD_DIR/bin/dmg
	each_host config_set 's/env_vars: \[/&DD_MASK=epc, D_LOG_FLUSH=DEBUG, D_LOG_FILE_APPEND_PID=1, /'
	each_host config_set 's/log_mask: INFO/log_mask: "INFO,container=DEBUG"/'
	start_servers ours
	wait_until 120 answers
}

restart() {
	restart_with_corrections "$1"
	wait_until 120 answers
}

# append_until_failure DIR: counts the acknowledged blocks in $H/acknowledged.
append_until_failure() {
	local n=0
	while dd if="$H/value" of="$1/log" bs=4k count=1 skip=$((n % 2048)) seek=$n conv=notrunc status=none; do
		echo $((++n)) >>"$H/acknowledged"
	done
}
has_appended() { [ "$(wc -l <"$H/acknowledged")" -ge 20 ]; }

# upgrade_under_writer POOL
upgrade_under_writer() {
	local pool=$1 POOL=$1 writer n
	mount_box box
	: >"$H/acknowledged"
	append_until_failure "$H/box" 3>&- &
	writer=$!
	wait_until 60 has_appended
	run -0 block pools upgrade-a-pool.2
	[[ $output != *parity* ]]
	[ "$(dmg_json pool query "$pool" | jq .response.pool_layout_ver)" = 4 ]
	wait $writer
	umount "$H/box"
	wait "${DFUSE_PIDS[-1]}" || true # it has lost its handles
	n=$(wc -l <"$H/acknowledged")
	echo "$pool: $n blocks were acknowledged" | note
	mount_box box
	cmp -n $((n * 4096)) "$H/box/log" <(while cat "$H/value"; do :; done)
	umount "$H/box"
	wait "${DFUSE_PIDS[-1]}"
}

@test "corrected engines upgrade under a writer and without a restart, and the pools stay right without the corrections" {
	local pool
	POOLS=(old-plain new-plain)
	move_from_2_6
	await_aggregation ec
	[[ $(dmg system health) == *'[NOTE] POOL_OLD_LAYOUT'*'need no upgrade'* ]]
	for pool in "${POOLS[@]}"; do
		upgrade_under_writer "$pool"
	done
	is_intact new-plain/mixed
	daos container get-prop old-plain box | grep 'obj_version) *1'
	daos container get-prop new-plain box | grep 'obj_version) *2'
	overwrite "${POOLS[@]}"
	[ -z "$(damaged)$(unshortened)" ]

	restart no
	await_aggregation ec
	overwrite "${POOLS[@]}"
	[ -z "$(damaged)$(unshortened)" ]
	for pool in "${POOLS[@]}"; do
		is_intact "$pool/wide"
	done
	is_intact new-plain/mixed
}

@test "uncorrected engines get wrong parity unless they follow the precautions, and a copy undoes truncations" {
	needs_defect parity-after-restart
	local pool
	POOLS=(old-plain new-plain old-safe new-safe)
	move_from_2_6 # once with corrections, for the headers of 2.6
	restart no
	await_aggregation ec

	run -1 dmg pool upgrade old-plain
	[[ $output == *'would copy its data'* ]]
	dmg pool upgrade old-plain --force --wait
	run -0 dmg pool upgrade new-plain --wait
	[[ $output == *'can get wrong parity'* ]]
	overwrite old-plain new-plain
	[ "$(damaged)" = old-plain:1 ]

	for pool in old-safe new-safe; do
		dmg pool set-prop "$pool" reclaim:disabled
		dmg pool upgrade "$pool" --force --wait
	done
	await_garbage_collection
	restart no
	for pool in old-safe new-safe; do
		dmg pool set-prop "$pool" reclaim:time
	done
	await_aggregation ec
	overwrite new-plain old-safe new-safe
	[ "$(damaged)" = 'old-plain:1 new-plain:1' ]
	[ "$(unshortened)" = 'old-plain old-safe' ]
}
