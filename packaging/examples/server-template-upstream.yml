# A template for `daos_server bundle create --template`: upstream's engine on a ramdisk, for a first trial.
# A reboot erases its data. For production, use server-template-md-on-ssd.yml.
# The bundle adds the replicas and the certificates. Each host adds the interface that leads to the first replica.
provider: ofi+tcp
disable_hugepages: true
disable_vmd: true
system_ram_reserved: 2
control_log_file: /var/log/daos/daos_server.log
engine_path: /usr/bin/daos_engine
engines:
- targets: 1
  nr_xs_helpers: 0
  first_core: 0
  fabric_iface_port: 31416
  log_file: /var/log/daos/daos_engine.0.log
  storage:
  - class: ram
    scm_size: 4
    scm_mount: /mnt/daos
