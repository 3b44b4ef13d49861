#!/usr/bin/env bats
# The corrections delay aggregation after a rebuild. That must not reach other pools on the same targets.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

used_mib() { dmg_json pool query "$1" | jq '.response.tier_stats[0] | (.total - .free) / 1048576 | floor'; }

# mounted_pool LABEL CLASS SIZE: with that size on each rank, and a container on $H/LABEL.
mounted_pool() {
	META_SIZE=$3 create_pool -P rd_fac:1,reclaim:time "$1"
	daos container create --type POSIX --file-oclass "$2" --dir-oclass RP_2G1 "$1" "$1"
	POOL=$1 mount_box "$1"
}

# Two ranks cannot hold what it writes to three.
crowd() {
	local n=0
	mounted_pool "$1" RP_2G1 128MiB
	while dd if="$H/data" of="$H/$1/$((++n))" bs=1M status=none; do
		[ $n -lt 200 ]
	done
	umount "$H/$1"
}

keeps_failing() { wait_until 600 says "POOL_REBUILD_FAILED.*$1.*again and again with DER_NOSPACE" health --verbose; }

# peak_use POOL: overwrites 32 MiB of it 40 times, at 8 MiB/s. Sets $peak.
peak_use() {
	local round used
	peak=0
	for ((round = 0; round < 40; round++)); do
		fio --name=j --filename="$H/$1/file" --size=32m --rw=write --bs=1m --rate=8m --ioengine=psync \
			--fallocate=none --invalidate=0 >"$H/writers.out"
		used=$(used_mib "$1")
		peak=$((used > peak ? used : peak))
	done
	echo "peak use of pool $1: $peak MiB" | note
}

@test "a healthy pool reclaims space while the rebuilds of two others fail" {
	local pool corrected
	# Pools on drives are so large that the retries of their rebuilds would take all of a small machine.
	LAYOUT=ramdisk CRT_TIMEOUT_S=60 modelled_site 3
	dmg pool destroy tank
	head -c 2M /dev/urandom >"$H/data"
	crowd first
	crowd second
	mounted_pool corrected EC_2P1GX 1100MiB
	dmg pool exclude first --ranks 2
	wait_until 600 says 'POOL_REBUILD.*first.*DER_NOSPACE' health --verbose # so that their retries alternate
	dmg pool exclude second --ranks 2
	keeps_failing first
	keeps_failing second
	peak_use corrected
	corrected=$peak
	umount "$H/corrected"
	dmg pool destroy --force --recursive corrected

	dmg system stop
	each_host stop_server
	each_host config_line 'disable_engine_corrections: true'
	start_site ours
	mounted_pool uncorrected EC_2P1GX 1100MiB
	keeps_failing first
	keeps_failing second
	peak_use uncorrected
	[ $((5 * corrected)) -le $((6 * peak)) ]

	# The remedy that health names.
	says 'destroying a container' health
	for pool in first second; do
		daos container destroy --force $pool $pool
	done
	for pool in first second; do
		wait_until 600 is_rebuilt $pool 1
	done
}
