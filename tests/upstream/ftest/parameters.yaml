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

# Pools that are sized for drives, reduced to fit a ramdisk.
control/engine_auto_restart: &small_pool
  pool: {size: 1G}
control/engine_auto_restart_advanced: *small_pool
control/engine_auto_restart_disabled: *small_pool
recovery/check_start_corner_case: *small_pool
recovery/ms_membership: *small_pool
recovery/pool_list_consolidation: *small_pool
recovery/pool_membership: *small_pool
server/daos_server_restart: *small_pool
server/replay: *small_pool
control/dmg_pool_query_test: &small_tiers
  pool: {scm_size: 1000000000, nvme_size: 0}
control/dmg_storage_query: *small_tiers
pool/create_query: *small_tiers
