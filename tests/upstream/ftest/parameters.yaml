# Parameters that the lab merges over a test's own, with the launcher's --extra_yaml. A null removes the test's value.
# The key remove_node removes the variants that match its regular expression.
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
pool/create_query: &small_tier
  pool: {scm_size: 1000000000, nvme_size: 0}
control/dmg_telemetry_io_latency:
  <<: *small_tier
  ior: {transfer_sizes: [64K, 128K, 256K, 512K, 1M, 2M, 4M, 8M]}  # smaller ones exceed a fixed timeout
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
osa/offline_extend:
  pool: {scm_size: 600000000, nvme_size: 0}
  ior:
    ior_test_sequence: [[600000000, 0, 500000, 5000000]]
  mdtest: {num_of_files_dirs: 10}
osa/online_drain:  # offline_drain needs eight targets in each engine
  pool: {scm_size: 600000000, nvme_size: 0}
  container: {oclass: RP_2G2}
  ior:
    dfs_oclass: RP_2G2
    ior_test_sequence: [[600000000, 0, 40000, 16000000, PASS]]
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

# Tests that kill engines. Each request to a dead engine would take a minute.
rebuild/cascading_failures:
  server_config: &short_timeout {crt_timeout: 10}
  container: {object_qty: 20, record_qty: 10}
rebuild/with_ior:
  server_config: *short_timeout
  pool: {scm_size: 600000000}
  ior: {client_processes: {ppn: 2}, block_size: 16M}

# Erasure coding on six engines instead of up to twelve. That leaves out the wider classes.
erasurecode/offline_rebuild_single: &six_engines
  server_config: *short_timeout
  hosts:
    servers:
      remove_node: (8|12)_server
      6_server: {test_servers: "server-[1-3]"}  # repeated for the runner's estimate of memory
  pool: {size: 3G}
erasurecode/offline_rebuild:
  <<: *six_engines
  ior:
    client_processes: {np: 2}
    chunk_block_transfer_sizes: [[32M, 16M, 8M], [32M, 1M, 2K]]
    objectclass: {dfs_oclass_list: [[EC_2P1G1, 6], [EC_2P2G1, 6]]}  # only a class with P2 is read after the second loss
erasurecode/restart:
  hosts: {test_servers: 3}
  pool: {size: 2G}
  ior:
    client_processes: {np: 2}
    repetitions: 1
    block_transfer_sizes: [[10000000, 400000]]
    objectclass: {dfs_oclass_list: [[EC_2P1GX, 4], [EC_2P2GX, 4], [EC_4P1GX, 6], [EC_4P2GX, 6]]}

# Tests on hosts with drives. The key lab is for the runner: the tiers of each engine, and its ramdisk.
# A pool's metadata is all in memory, at least 128 MiB a target. Its data tier costs only what is written.
control/dmg_storage_query:
  lab: &md_on_ssd
    drives: [{roles: [wal, meta], count: 1}, {roles: [data], count: 2}]
  pool: {scm_size: 256M}
control/dmg_pool_query_test:
  lab: *md_on_ssd
  pool: {scm_size: 1GB}
  exp_vals: {scm: {total_mdonssd: 1006632960}}  # each of 4 targets is rounded up to 16 MiB
  ior: {block_size: 128M}
telemetry/pool_space_metrics:
  lab: *md_on_ssd
  hosts: {test_servers: 1}
  pool_scm: {scm_size: 512M}
  pool_scm_nvme: {size: null, scm_size: 512M, nvme_size: 16G}
pool/list_verbose:
  lab: {<<: *md_on_ssd, ramdisk_gib: 8}
  pool_basic_1: {scm_size: 1073741824}
  pool_basic_2: {scm_size: 1073741824}
  # The file must fill a tenth of a target, and a target's data tier has at least 1 GiB.
  pool_both: {scm_size: 1073741824, nvme_size: 8600000000}
  pool_scm_only: {scm_size: 7600000000}
  ior: {block_size: 104M}
pool/target_query:
  lab: &one_drive {drives: [{roles: [wal, meta, data], count: 1}]}
  pool: {scm_size: 256M}
  ior: {block_size: 256M}  # a smaller file may miss one of the 20 targets
pool/verify_space:
  lab: {<<: *md_on_ssd, ramdisk_gib: 5}
  # The test reads df in whole GiB, so each step takes one from the ramdisk.
  pool_rank_0: &one_gib {size: null, scm_size: 1GiB, nvme_size: 20G}
  pool_rank_1_a: &third {size: null, scm_size: 256MiB, nvme_size: 20G}
  pool_rank_1_b: *third
  pool_rank_1_c: *third
  pool_rank_1_2: *one_gib
  pool_rank_0_1_2: *one_gib
  ior: {flags: -w -i 1 -k -E -D 1}  # writes for 1 s; the sizes are fixed, and add up to 250 GB
nvme/fault:
  lab: *one_drive  # after the fault of any drive but the engine's own, it resets an LED by PCI address
  hosts: {test_servers: 3}
  pool: {size: null, scm_size: 256M, nvme_size: 4G}
  ior: {client_processes: {np: 2}}
  faulttests: {pool_capacity: 5}

# These tests are written for PMem with drives. The ramdisk takes the place of PMem, and the drives have no roles.
deployment/disk_failure:  # with roles, it would set the engine's own drive faulty
  lab: &data_drives {drives: [{count: 2}]}
  server_config: {engines_per_host: 1, engines: {0: {targets: 2}, 1: {targets: 2}}}
  pool: {size: null, scm_size: 128M, nvme_size: 8G}
  ior:
    repetitions: 2
    ior_test_sequence: [[0, 0, 40000, 40000000, PASS]]
pool/create_all_hw:
  lab: {drives: [{count: 1}]}
  hosts: {test_servers: 1}
  server_config:
    engines_per_host: 1
    engines:
      0:
        env_vars: [DAOS_MD_CAP=128]
        storage: {0: {class: ram, scm_list: null, scm_size: 4}}
  test_recycle_pools_hw: {pool_count: 2}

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
