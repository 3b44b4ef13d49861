# Parameters that the lab merges over a test's own, with the launcher's --extra_yaml.
all:
  server_config:
    disable_hugepages: true
    disable_vmd: true
    system_ram_reserved: 1
  # The harness's defaults, stated so that the timeout factor applies to them.
  server_manager:
    storage_format_timeout: 64
  daos_server:
    pattern_timeout: 40

# Pools and files that are sized for drives, reduced to fit a ramdisk.
control/engine_auto_restart_disabled: &small_pool
  pool: {size: 1G}
pool/autotest: {pool: {size: 3G}}
rebuild/auto_recovery_policy: *small_pool
recovery/check_start_corner_case: *small_pool
recovery/ms_membership: *small_pool
recovery/pool_list_consolidation: *small_pool
recovery/pool_membership:
  <<: *small_pool
  ior: {block_size: 64M}
server/daos_server_restart: *small_pool
server/replay: &small_files
  <<: *small_pool
  ior: {block_size: 8M}
  ior_write: {"<<": {block_size: 8M}}  # avocado makes a node of a merge key
  ior_read: {"<<": {block_size: 8M}}
telemetry/wal_metrics: *small_files
control/dmg_pool_query_test: &small_tier
  pool: {scm_size: 1000000000, nvme_size: 0}
control/dmg_storage_query: *small_tier
control/dmg_telemetry_io_latency:
  <<: *small_tier
  ior: {transfer_sizes: [64K, 128K, 256K, 512K, 1M, 2M, 4M, 8M]}  # smaller ones exceed a fixed timeout
pool/create_query: *small_tier
server/cpu_usage:
  <<: *small_tier
  ior: {block_size: 256M}
telemetry/telemetry_pool_metrics:
  <<: *small_tier
  ior: {block_size: 67108864}
container/per_server_fault_domain:
  <<: *small_pool
  ior: {block_size: 16M}
osa/offline_reintegration:
  pool: {scm_size: 600000000, nvme_size: 0}
  container: {oclass: RP_3G1}
  ior:
    iorflags: {dfs_oclass: RP_3G1}
    ior_test_sequence: [[600000000, 0, 500000, 5000000]]  # a list in a child node would only be appended
  mdtest: {dfs_oclass: RP_3G1, dfs_dir_oclass: RP_3G1, num_of_files_dirs: 10}
  loop_test: {iterations: 1}
pool/eviction_metrics:
  pool: {default: {size: 256M}}
  mdtest: {ppn: 1}

# Tests that fill all storage, or repeat for an hour, on fewer hosts or fewer times.
pool/create: {hosts: {test_servers: 1}}
pool/create_all_vm:
  hosts: {test_servers: 1}
  test_recycle_pools_vm: {pool_count: 3}
  # The server must reserve what host/daos_engine gives to a pool service.
  server_config: {engines: {0: {env_vars: [DAOS_MD_CAP=128]}}}
server/daos_server_dump: {hosts: {test_servers: 1}}
pool/management_race: {boundary_test: {num_pools: 4, test_loop: 10}}

# These tests clear an exclusion after 2 s, and expect that the restarted engine has not asked to join by then.
control/engine_auto_restart: &slow_engines
  <<: *small_pool
  server_config:
    engines:
      0: &slow_start {env_vars: [LAB_START_DELAY_S=5]}
      1: *slow_start
control/engine_auto_restart_advanced: *slow_engines

harness/config:
  setup: {mgmt_svc_replicas_suffix: .lab.test}
