#!/usr/bin/env bats
# Our dmg judges systems that run upstream's engine or upstream's server.
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

@test "health and ok-to-stop with upstream's engine" {
	new_site 3 upstream
	start_site ours
	create_pool -P rd_fac:1,svc_rf:1 mirrored
	expect '^OK$' health
	expect '^Yes' ok-to-stop "$NET.3"
	expect 'STOP_POOL_REDUNDANCY.*2 fault domains would be down and the pool tolerates 1' ok-to-stop "$NET.[2-3]"

	rank=$(rank_of 3)
	dmg pool exclude mirrored --ranks "$rank"
	expect "POOL_DEGRADED.*2 of 6 targets are excluded.*dmg pool reintegrate mirrored --ranks $rank" health
	dmg pool reintegrate mirrored --ranks "$rank"
	expect POOL_REBUILDING health
	expect '^OK$' health

	dmg system stop --force --ranks "$rank"
	expect "RANK_NOT_JOINED (ranks $rank," health
	expect '^STOP_POOL' ok-to-stop "$NET.2"
}

@test "health of upstream's server before the format" {
	new_site 1 embedded
	NO_FORMAT=1 on 1 launch "$UPSTREAM_BIN"
	expect SYSTEM_UNFORMATTED health
}

@test "health and ok-to-stop with upstream's server" {
	new_site 3 embedded
	start_site upstream
	META_SIZE=64M create_pool --ranks "$(rank_of 1)" tank
	expect '^\[WARN\] SERVER_UNSUPPORTED' health
	dmg system health --ignore SERVER_UNSUPPORTED
	expect '^Yes' ok-to-stop "$NET.3"
	expect '^STOP_POOL_REDUNDANCY' ok-to-stop "$NET.1"
	cut_power 2 3
	expect MS_NO_QUORUM health
}

@test "after a restore, health names the missing and the unlisted pool of upstream's engine" {
	new_site 1 upstream
	start_site ours
	create_pool old
	dmg system backup "$H/backup"
	dmg pool destroy old
	new=$(create_pool --json new | jq -r .response.uuid)
	expect '^OK$' health
	stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours
	expect '^\[ERROR\] POOL_MISSING (pool old)' health
	expect "^\[WARN\] POOL_UNLISTED.*$new" health
	dmg pool destroy --force --recursive old
	[ -d "$H/1/scm0/$new" ]
}

@test "after a restore, pool import lists a pool of upstream's engine again" {
	new_site 3 upstream
	start_site ours
	create_pool --ranks 0 -P rd_fac:0 tank
	dmg system backup "$H/backup"
	dmg pool set-prop tank label:retired
	new=$(create_pool --json --ranks 1 -P rd_fac:0 tank | jq -r .response.uuid)
	start_agent
	fill tank box SX
	stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours

	expect "POOL_UNLISTED.*dmg pool import $new" health
	holder=$(for host in 1 2 3; do [ ! -d "$H/$host/scm0/$new" ] || address $host; done)
	for command in ok-to-stop 'maintenance enter --allow-unavailable' 'maintenance enter --degrade --force' 'maintenance enter --drain --force' remove; do
		# shellcheck disable=SC2086 # several words
		run -1 dmg system $command "$holder"
		[[ $output == *'store a pool that the system database does not list'* ]]
	done
	run -1 dmg system rolling-restart
	[[ $output == *'does not list'* && $output != *Restarting* ]]
	all_joined 3
	expect 'POOL_LABEL_MISMATCH (pool tank).* is retired' health
	old=$(sed -n 's/.*POOL_LABEL_MISMATCH.*dmg pool import //p' "$H/report")
	[ "$(dmg pool import "$new")" = "Pool $new is listed as tank" ]
	[ "$(dmg pool import "$old")" = "Pool $old is listed as retired" ]
	start_agent
	is_intact tank/box
	run ! dmg pool import 11111111-0000-4000-8000-000000000001
	[[ $output == *'do not serve this pool'* ]]

	size=$(dmg_json pool query tank | jq '.response.tier_stats[0].total')
	dmg pool extend tank --ranks 0
	dmg pool acknowledge retired
	dmg pool acknowledge tank
	expect '^OK$' health
	[ "$(dmg_json pool query tank | jq '.response.tier_stats[0].total')" = $((2 * size)) ]
	is_intact tank/box
}

@test "upstream's engine works with the rank numbers and the map version that a restore skips to" {
	new_site 3 upstream
	N_HOSTS=2 start_site ours
	dmg system backup "$H/backup"
	N_HOSTS=2 stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours
	[ "$(rank_of 3)" -gt 256 ]
	create_pool -P rd_fac:0 tank
	expect '^OK$' health
	start_agent
	head -c 8M /dev/urandom >"$H/value"
	timeout 120 "$UPSTREAM_BIN/daos" container create --type POSIX --file-oclass SX tank box
	timeout 120 "$UPSTREAM_BIN/daos" filesystem copy --src "$H/value" --dst daos://tank/box
	timeout 120 "$UPSTREAM_BIN/daos" filesystem copy --src daos://tank/box/value --dst "$H/read"
	cmp "$H/value" "$H/read"
}

# Sets uuid, and rank to that of host 3.
three_hosts_with_pool() {
	new_site 3 upstream
	start_site ours
	uuid=$(create_pool --json -P rd_fac:1,svc_rf:1 tank | jq -r .response.uuid)
	rank=$(rank_of 3)
	expect '^OK$' health
}
has_left_service() { dmg_json pool list --no-query | jq -e ".response.pools[0].svc_reps | index($1) == null" >/dev/null; }
is_disabled() { dmg_json pool query --health-only tank | jq -e ".response.disabled_ranks == [$1]" >/dev/null; }

@test "a rank that runs without a pool's storage is an error until it is repaired" {
	LAYOUT=ramdisk three_hosts_with_pool # with MD-on-SSD, these files are only a cache
	dmg system maintenance enter "$NET.3"
	dd if=/dev/zero of="$H/3/scm0/$uuid/vos-0" bs=1M count=1 conv=notrunc
	run -1 dmg system maintenance exit "$NET.3"
	[[ $output == *"no usable storage on rank $rank"* ]]
	expect "^.ERROR. POOL_SHARD_MISSING (pool tank, ranks $rank," health
	expect '^STOP_POOL_REDUNDANCY' ok-to-stop "$NET.2"

	dmg system stop --force --ranks "$rank"
	wait_until 180 is_disabled "$rank"
	rm -r "$H/3/scm0/$uuid"
	dmg system start --ranks "$rank"
	wait_until 60 all_joined 3
	wait_until 120 dmg system reintegrate --ranks "$rank"
	expect '^OK$' health

	rm -r "$H/3/scm0/$uuid"
	dmg system maintenance enter "$NET.3"
	run -1 dmg system maintenance exit "$NET.3"
	expect "^.ERROR. POOL_SHARD_MISSING (pool tank, ranks $rank," health
}

@test "a pool service replica that does not exist is an error until the pool has evicted its rank" {
	LAYOUT=ramdisk three_hosts_with_pool # with MD-on-SSD, rdb-pool is only a cache
	dmg system maintenance enter "$NET.3"
	rm "$H/3/scm0/$uuid/rdb-pool"
	dmg system start --ranks "$rank"
	expect "^.ERROR. POOL_REPLICA_MISSING (pool tank, ranks $rank," health
	expect '^STOP_POOL_SERVICE' ok-to-stop "$NET.2"

	dmg system maintenance enter "$NET.3" --drain
	dmg system maintenance exit "$NET.3"
	expect '^OK$' health
	[ -e "$H/3/scm0/$uuid/rdb-pool" ]
}

@test "a wiped rank is replaced only after the pool has taken it out of its service" {
	three_hosts_with_pool
	dmg pool set-prop tank self_heal:rebuild # as during a hold
	shut_down 3
	lose_storage 3
	dmg pool exclude tank --force --ranks "$rank"
	NO_FORMAT=1 start_host ours 3
	on 3 wait_until 60 logged 'format required'
	wait_until 180 rank_is "$rank" excluded # until then, the pool's query can go to that rank and time out
	run dmg storage format --replace -l "$(address 3)"
	on 3 wait_until 120 logged "rank $rank is still a service replica of pool tank"

	dmg pool set-prop tank 'self_heal:exclude;rebuild'
	wait_until 180 has_left_service "$rank"
	dmg storage format --replace -l "$(address 3)"
	wait_until 120 all_joined 3
	wait_until 120 dmg system reintegrate --ranks "$rank"
	wait_until 180 dmg system health --ignore CONTAINERS_UNCHECKED
	[ -e "$H/3/scm0/$uuid/rdb-pool" ]
}
