#!/usr/bin/env bats
# What config generate, config check and a scan make of the reference host's fabric, NUMA nodes and drives.
bats_require_minimum_version 1.5.0
load lib
load reference_host

teardown() { end_reference_host; }

GENERATE=(config generate --use-tmpfs-scm --scm-only)
check() { as_server daos_server config check --with-hardware; }

@test "config generate chooses verbs on InfiniBand, or UCX if the engine has it" {
	new_reference_host
	run -0 inside daos_server "${GENERATE[@]}"
	[[ $output == *"provider: ofi+verbs;ofi_rxm"* ]]
	# Upstream's helper would insist on ipmctl.
	[[ $(count helper pmem optional) = 1 && $(count helper pmem needed) = 0 ]]
	start_server
	run -0 dmg "${GENERATE[@]}"
	[[ $output == *"provider: ofi+verbs;ofi_rxm"* && $output != *hwloc* ]]
	inside install -D /dev/null /var/opt/lib64/mercury/libna_plugin_ucx.so
	run -0 dmg "${GENERATE[@]}"
	[[ $output == *"provider: ucx+dc_x"* ]]
}

@test "config check counts the physical cores of an engine's NUMA node" {
	new_reference_host snc
	configure '.engines[] += {targets: 12, nr_xs_helpers: 2}'
	run -0 check
	[[ $output != *hwloc* ]]
	configure '.engines[].nr_xs_helpers = 3'
	run -1 check
	[[ $output == *"needs 17 cores"*"NUMA node 2 has 16 physical cores"* ]]
}

@test "the check and config generate warn when hwloc numbers the nodes differently" {
	new_reference_host snc-interleaved
	warning='engine 1 is pinned to NUMA node 1, whose first core is 32, .* takes the cores of node 2'
	run -0 check
	[[ $output =~ $warning ]]
	run -0 inside daos_server "${GENERATE[@]}"
	[[ $output =~ $warning ]]
	start_server
	run -0 dmg "${GENERATE[@]}"
	[[ $output =~ $warning ]]
	stop_server
	configure 'del(.engines[].pinned_numa_node) | .engines[0].first_core = 0 | .engines[1].first_core = 32'
	run -0 check
	[[ $output != *hwloc* ]]
}

@test "a scan of stopped engines has the vendor's counters" {
	new_reference_host
	machine health "${DRIVES[1]}" wear_leveling_cnt_max 77
	machine health "${DRIVES[1]}" host_bytes_written 123456789012
	start_server
	run -0 dmg -j storage scan --nvme-health
	[[ $output == *'"wear_leveling_cnt_max": 77,'*'"host_bytes_written": 123456789012,'* ]]
}

@test "a drive with a counter of 64 bits can be scanned and formatted" {
	new_reference_host
	machine health "${DRIVES[1]}" media_errs 18446744073709551615
	start_server
	run -0 dmg -j storage scan --nvme-health
	[[ $output == *'"media_errs": 18446744073709551615,'* ]]
	format_host
}
