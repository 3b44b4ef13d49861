#!/usr/bin/env bats
# dmg system extend with MD-on-SSD, under a writer that compares what it reads.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

ranks_of() { dmg_json pool query -e "$1" | jq -c .response.enabled_ranks; }
targets_are() { [ "$(dmg_json pool query-targets "$1" --rank "$2" | jq -r '[.response.Infos[].target_state] | unique | join(",")')" = "$3" ]; }
# free_on HOST: the bytes of its ramdisk, and of its drives.
free_on() {
	dmg_json storage query usage -l "$(address "$1")" | jq -r '.response.HostStorage[].storage |
		"\(.scm_namespaces[0].mount.avail_bytes) \([.nvme_devices[].smd_devices[].avail_bytes] | add)"'
}
# needed RANK TIER
needed() { jq ".response.space[] | select(.rank == $1 and .tier == \"$2\") | .needed_bytes" "$H/plan"; }

@test "system extend checks the space, and goes on with pools that have some ranks and still rebalance" {
	POOL_HOSTS=2 modelled_site 4
	new="$NET.[3-4]" third=$(rank_of 3) fourth=$(rank_of 4)
	create_pool -P rd_fac:0,svc_rf:0 --ranks "$(rank_of 1)" --mem-ratio 50% half
	# With `resident` on them, the new ranks cannot take `wide` beside the other pools.
	DATA_SIZE=20GiB create_pool -P rd_fac:0,svc_rf:0 --ranks "$third,$fourth" resident
	DATA_SIZE=22GiB create_pool -P rd_fac:0,svc_rf:0 --ranks "$(rank_of 2)" wide
	new_box RP_2GX
	fill half files SX
	start_writers RP_2GX

	run -1 dmg system extend --rank-hosts "$new"
	note <<<"$output"
	[[ $output == *'would fit together: --pools=half,tank'* ]]
	[ "$(ranks_of half)" = "[$(rank_of 1)]" ]
	dmg system extend --rank-hosts "$new" --pools wide --dry-run # alone it fits

	dmg_json system extend --rank-hosts "$new" --pools half,tank --dry-run >"$H/plan"
	read -r scm drives < <(free_on 4)
	dmg system extend --ranks "$third" --pools tank 2>&1 | grep dfuse
	targets_are tank "$third" up
	run -1 dmg system extend --rank-hosts "$new" --pools half,tank --wait=1s
	note <<<"$output"
	[[ $output == *'rebuild did not complete within 1s'* ]]
	dmg system extend --rank-hosts "$new" --pools half,tank --wait=10m | note
	for pool in half tank; do
		targets_are $pool "$third" up_in
		targets_are $pool "$fourth" up_in
	done

	# The plan is exact, except that the rank may not have got a replica of tank's service.
	read -r scm_after drives_after < <(free_on 4)
	spare="$(($(needed "$fourth" scm) - scm + scm_after)) $(($(needed "$fourth" data,meta,wal) - drives + drives_after))"
	note <<<"planned but not taken: $spare"
	[[ $spare = '0 0' || $spare = "$((128 << 20)) $((384 << 20))" ]]

	await_steps 100
	stop_writers
	read_all
	is_intact half/files
}
