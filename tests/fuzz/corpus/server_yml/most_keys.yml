name: s
port: 10001
control_addr: 10.0.0.1
transport_config: {allow_insecure: false, client_cert_dir: /c, ca_cert: /a, cert: /b, key: /k, disable_static_rsa: true}
mgmt_svc_replicas: ["h[1-3]:10001"]
provider: ofi+tcp,ofi+verbs
crt_timeout: 30
disable_srx: true
fabric_auth_key: "1:2"
bdev_exclude: ["0000:01:00.0"]
disable_hotplug: false
nr_hugepages: 4096
system_ram_reserved: 16
allow_thp: true
control_log_mask: DEBUG
control_log_file: /l/c
helper_log_file: /l/h
firmware_helper_log_file: /l/f
fault_path: /rack=r/node=n
telemetry_port: 9191
core_dump_filter: 0x13
client_env_vars: [A=b]
socket_dir: /run/d
engine_auto_restart_min_delay: 5
engine_path: /e
engine_qualification: /q
engine_ready_timeout: 60
ms_backup_dir: /backup
ms_backup_interval: 60
ms_backup_keep: 3
power_on_wait: 10
support_config: {file_transfer_exec: /x}
control_metadata: {path: /md, device: /dev/x, allow_spdk_conf_override: true}
engines:
- targets: 8
  nr_xs_helpers: 2
  first_core: 1
  modules: vos
  log_mask: ERR,vos=DEBUG
  log_file: /l/e
  fabric_iface: ib0,ib1
  fabric_iface_port: 31416
  secondary_provider_endpoints: [1]
  bypass_health_chk: true
  env_vars: [DD_MASK=mgmt, DD_SUBSYS=vos, DAOS_MD_CAP=1024, ABT_THREAD_STACKSIZE=32768]
  env_pass_through: [B]
  spdk_rpc_server: {enable: true, sock_addr: /s}
  bdev_auto_faulty: {enable: true, max_io_errs: 1, max_csum_errs: 2}
  spdk_iobuf: {small_pool_count: 8192, large_pool_count: 1024}
  storage:
  - {class: ram, scm_mount: /m, scm_size: 8, scm_hugepages_disabled: true}
  - {class: file, bdev_list: [/f, /g], bdev_size: 4, bdev_roles: [wal]}
  - {class: file, bdev_list: [/h], bdev_size: 4, bdev_roles: [meta, data]}
