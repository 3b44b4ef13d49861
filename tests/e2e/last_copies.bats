#!/usr/bin/env bats
# No step erases the excluded ranks of a pool that has exceeded its rd_fac. tests/upstream/closed_containers.bats has real data.
bats_require_minimum_version 1.5.0
# shellcheck source=scripted_pool.bash
. "$BATS_TEST_DIRNAME/scripted_pool.bash"

DRIVE=00000101-1111-2222-3333-000000000101
REFUSAL='pool tank has excluded more than its rd_fac allows, so rank 3 may have the only copy'
WAYS='--keep-data*dmg pool acknowledge tank*set-attr mgmt.acknowledge:'
NOTICE='erases the ranks, and nobody has confirmed that their exclusion has closed no container in these pools: tank*daos_inspect containers tank*--keep-data'

site() { new_hosts 4 1 && scripted_site 2.8.1 "$1" 0,1,2,3; }
exclude_last() { targets_are DOWN && map_is 0,1,2 3 true; }
has_rebuilt() { targets_are DOWN_OUT && map_is 0,1,2 3; }
is_reported() { [ -n "$(problem "$1" summary)" ]; }
has_event() { dmg system events --count all | grep -e "$1"; }
fail_drive() {
	on 4 replace SmdDevs "{\"devices\": [{\"uuid\": \"$DRIVE\", \"tgt_ids\": [0], \"ctrlr\": {\"dev_state\": \"NORMAL\"}}]}"
	dmg storage set nvme-faulty -l "$NET.4" --uuid $DRIVE --force
	on 4 replace SmdDevs "{\"devices\": [{\"uuid\": \"$DRIVE\", \"tgt_ids\": [0], \"ctrlr\": {\"dev_state\": \"EVICTED\"}}]}"
	on 4 replace SmdPools "{\"pools\": [{\"uuid\": \"$UUID\"}]}"
}
# drain_last: puts host 4 into a drained maintenance.
drain_last() {
	dmg system maintenance enter "$NET.4" --drain 3>&- &
	wait_until 60 was_sent PoolDrain
	has_rebuilt
	wait $!
}
# returns COMMAND...: the pool takes the ranks back as soon as it is asked.
returns() {
	dmg "$@" >"$H/out" 2>&1 3>&- &
	wait_until 60 was_sent PoolReintegrate
	targets_are UP_IN
	map_is 0,1,2,3 ''
	wait $!
}

@test "a reintegration and a format are refused from the exclusion on, until either dmg acknowledges it" {
	site 0
	exclude_last
	ends 1 "$REFUSAL*$WAYS$UUID" pool reintegrate tank --ranks 3
	has_rebuilt
	for option in --dry-run --wait; do
		ends 1 "$REFUSAL*$WAYS" pool reintegrate tank --ranks 3 $option
		ends 1 "$REFUSAL*$WAYS" system reintegrate --ranks 3 $option
		ends 1 "nothing was erased: $REFUSAL*$WAYS" storage format --replace -l "$NET.4" --engine-idx 0 $option
	done
	[ "$(dmg_json pool reintegrate tank --ranks 3 | jq -r .cause)" = not-safe ]
	run ! mgmt PoolReintegrate '{"id": "tank", "rank": 3}'
	[ "$(n_calls PoolReintegrate)" = 0 ]

	ends 1 'needs a pool as its value' system set-attr mgmt.acknowledge:tank,site:north
	run -1 dmg system set-attr mgmt.acknowledge:pond
	dmg system set-attr mgmt.acknowledge:tank
	[[ $(dmg system get-attr) != *acknowledge* ]]
	wait_until 20 has_event 'system_set_attr: acknowledge tank'
	dmg storage format --replace -l "$NET.4" --engine-idx 0 --dry-run
	dmg pool reintegrate tank --ranks 3
	was_sent PoolReintegrate
}

@test "an extension is refused too, because it would change the layouts" {
	new_hosts 5 1
	scripted_site 2.8.1 0 0,1,2,3
	exclude_last
	has_rebuilt
	ends 1 "$REFUSAL*an extension would lose*$WAYS" pool extend tank --ranks 4
	ends 1 "$REFUSAL" system extend --ranks 4 --dry-run
	[ "$(n_calls PoolExtend)" = 0 ]
	dmg pool acknowledge tank
	dmg pool extend tank --ranks 4
	was_sent PoolExtend
}

has_logged_silence() { grep -q 'pool_drain.*DER_AGAIN' "$H"/*/log/server.out; }

@test "a drain is refused while the pool would move nothing" {
	local refusal='tank has reintegration:no_data_sync, so a drain moves nothing, and rank 3 may have the only copy*dmg system health'
	site 1
	properties_are 1 1
	ends 1 "$refusal" pool drain tank --ranks 3
	ends 1 "$refusal" system drain --ranks 3 --dry-run
	ends 1 "$refusal" system drain --ranks 3
	says PoolGetProp '{"status": -1011}'
	dmg pool drain tank --ranks 3 3>&- &
	wait_until 60 has_logged_silence
	[ "$(n_calls PoolDrain)" = 0 ]
	properties_are 1 0
	wait $!
	was_sent PoolDrain
	dmg system drain --ranks 3 --dry-run
}

@test "an exclusion that no leader has seen counts as a failure" {
	site 0
	has_rebuilt
	ends 1 "$REFUSAL*$WAYS" pool reintegrate tank --ranks 3
	dmg pool acknowledge tank
	dmg pool reintegrate tank --ranks 3
	was_sent PoolReintegrate
}

@test "an acknowledgement right after the exclusion counts, also without a rebuild" {
	site 0
	exclude_last
	dmg pool acknowledge tank
	dmg pool reintegrate tank --ranks 3
	was_sent PoolReintegrate
}

@test "the data can be kept, and a pool without containers needs nothing" {
	site 0
	exclude_last
	wait_until 30 is_reported POOL_RD_FAC_EXCEEDED
	has_rebuilt
	ends 0 'tank 3 OK' pool reintegrate tank --keep-data --dry-run
	properties_are 0 1
	dmg pool reintegrate tank --ranks 3
	ends 1 "$REFUSAL" storage format --replace -l "$NET.4" --engine-idx 0 --dry-run

	properties_are 0 0
	says ListContainers '{}'
	dmg storage format --replace -l "$NET.4" --engine-idx 0 --dry-run
	dmg system reintegrate --ranks 3
	[ "$(n_calls PoolReintegrate)" = 2 ]
}

@test "a drive is replaced only after the acknowledgement" {
	site 0
	fail_drive
	exclude_last
	ends 1 "nothing was replaced: $REFUSAL*Keep the data of a faulty drive*$WAYS" storage replace nvme -l "$NET.4" --old-uuid $DRIVE --new-uuid $DRIVE
	[ "$(n_calls ReplaceStorage)" = 0 ]
	dmg pool acknowledge tank
	dmg storage replace nvme -l "$NET.4" --old-uuid $DRIVE --new-uuid $DRIVE
	was_sent ReplaceStorage
}

@test "a host that has lost its superblock keeps its pools until the acknowledgement" {
	site 0
	exclude_last
	wait_until 30 is_reported POOL_RD_FAC_EXCEEDED
	has_rebuilt
	on 4 stop_server
	rm "$H/4/scm0/superblock"
	mkdir "$H/4/scm0/$UUID"
	on 4 start_server
	on 4 wait_until 20 await_format
	for option in --dry-run --wait; do
		ends 1 "$REFUSAL*$WAYS" storage format --replace -l "$NET.4" $option
	done
	[ -d "$H/4/scm0/$UUID" ]
	dmg pool acknowledge tank
	dmg storage format --replace -l "$NET.4" --dry-run
}

@test "within the rd_fac every step goes on with the same notice" {
	site 1
	exclude_last
	wait_until 30 is_reported CONTAINERS_UNCHECKED
	has_rebuilt
	ends 0 "$NOTICE" storage format --replace -l "$NET.4" --engine-idx 0 --dry-run
	ends 0 "$NOTICE" pool reintegrate "${UUID//-/}" --ranks 3 --dry-run
	ends 0 "$NOTICE" system reintegrate --ranks 3
	fail_drive
	ends 0 "$NOTICE" storage replace nvme -l "$NET.4" --old-uuid $DRIVE --new-uuid $DRIVE
	was_sent ReplaceStorage
}

@test "a rank that is not rebuilt stays as it is while another is down" {
	new_hosts 5 1
	scripted_site 2.8.1 1 0,1,2,3,4
	targets_are DOWN
	map_is 0,1,2,4 3 true
	dmg system stop --force --ranks 4
	ends 1 'pool tank also lacks ranks 4*rank 3 may have the only copy*bring back' pool reintegrate tank --ranks 3
	dmg system start --wait --ranks 4
	dmg pool reintegrate tank --ranks 3
}

@test "a maintenance whose rank has failed in its drain ends only after the acknowledgement" {
	site 0
	drain_last
	exclude_last
	ends 1 "stay in maintenance: $REFUSAL*add --force*$WAYS" system maintenance exit "$NET.4"
	reservations_are state drained
	[ "$(n_calls PoolReintegrate)" = 0 ]
	has_rebuilt
	dmg pool acknowledge tank
	returns system maintenance exit "$NET.4"
	unreserved
}

@test "a forced end of that maintenance leaves the rank out of the pool" {
	site 0
	drain_last
	exclude_last
	wait_until 30 is_reported POOL_RD_FAC_EXCEEDED
	has_rebuilt
	dmg system maintenance exit "$NET.4" --force
	wait_until 60 unreserved
	grep "takes no target back: .*$REFUSAL" "$H/1/log/server.log"
	[ "$(n_calls PoolReintegrate)" = 0 ]
	ends 0 'tank 3 OK' pool reintegrate tank --keep-data --dry-run
}

@test "the end of a maintenance gives the notice if its rank has failed within the rd_fac" {
	site 1
	drain_last
	exclude_last
	wait_until 30 is_reported CONTAINERS_UNCHECKED
	has_rebuilt
	returns system maintenance exit "$NET.4"
	# shellcheck disable=SC2053 # it is a pattern
	[[ $(tr -s ' \n' ' ' <"$H/out") == *$NOTICE* ]]
}
