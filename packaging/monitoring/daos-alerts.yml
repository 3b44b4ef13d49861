# Prometheus alert rules for the DAOS control plane. docs/reference/metrics.md describes them.
# Use one scrape job for each DAOS system. Replace "docs/" in runbook_url by the address of your copy of the manual.
groups:
- name: daos
  rules:
  # The scrape state of DAOS servers: the targets of the job "daos", and all others that have ever
  # answered as a server. The rule refers to itself so that it remembers targets that are down.
  - record: daos:server:up
    expr: up{job="daos"} or (up and on (job, instance) (daos_server_info or daos:server:up))

  # The address of each server, also while it is down.
  - record: daos:server:address
    expr: >-
      max by (job, instance, address) (daos_server_info)
      or on (job, instance) (daos:server:address and on (job, instance) up)

  # What dmg system mute covers. The range bridges a change of leader.
  - record: daos:muted
    expr: max by (job, check, address, rank, pool) (max_over_time(daos_health_muted_subjects[2m]))

  # For a host in maintenance, DaosHealthWarning is the only alert.
  - alert: DaosServerDown
    expr: >-
      daos:server:up == 0
      unless on (job, instance) (daos:server:address and on (job, address) daos_system_host_in_maintenance)
      unless on (job, instance) (daos:server:address and on (job, address) daos:muted{check="SERVER_UNREACHABLE"})
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: DAOS server {{ $labels.instance }} does not answer scrapes.
      description: Check the host, and run systemctl status daos_server on it.
      runbook_url: docs/troubleshooting.md#dmg-cannot-reach-a-server

  # By the time of the crash: a server that crashes before its first scrape has no counter that rises.
  - alert: DaosServerCrashed
    expr: >-
      daos_server_last_crash_timestamp_seconds > 0 and time() - daos_server_last_crash_timestamp_seconds < 3600
      unless on (job, instance) (daos:server:address and on (job, address) daos:muted{check="SERVER_CRASHED"})
    labels:
      severity: warning
    annotations:
      summary: DAOS server {{ $labels.instance }} crashed or hung, and has recovered.
      description: Run dmg system health for the cause and the core file.
      runbook_url: docs/troubleshooting.md#a-server-crashes-or-hangs

  # Needs no sample from any replica, so it also fires when all of them are down.
  - alert: DaosNoLeader
    expr: group by (job) (daos:server:up) unless on (job) (daos_mgmt_is_leader == 1)
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The management service of {{ $labels.job }} has no leader.
      description: >-
        Quorum is lost, the replicas are down, or the system is not formatted. Alerts on ranks, pools
        and health checks cannot fire meanwhile. Run dmg system health.
      runbook_url: docs/troubleshooting.md#the-management-service-does-not-answer

  - alert: DaosReplicaWithoutLeader
    expr: >-
      daos_mgmt_has_leader == 0 and on (job) (daos_mgmt_is_leader == 1)
      unless on (job, instance) (daos:server:address and on (job, address) daos:muted{check=~"REPLICA_DOWN|REPLICA_LAGGING"})
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: Replica {{ $labels.instance }} is not in contact with the leader.
      description: Run dmg system health, and check the network between the replicas.
      runbook_url: docs/replicas.md#check-the-replicas

  - alert: DaosQuorumAtRisk
    expr: >-
      max by (job) (daos_mgmt_voters_active <= daos_mgmt_quorum_size and daos_mgmt_voters_active < daos_mgmt_voters)
      unless count by (job) (daos_mgmt_replica_active == 0) == count by (job) (daos_mgmt_replica_active == 0
      and on (job, replica) label_replace(daos_system_host_in_maintenance or daos:muted{check="REPLICA_DOWN"},
      "replica", "$1", "address", "(.*)"))
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: The management service of {{ $labels.job }} loses its quorum if one more replica fails.
      description: Run dmg system health to find the replicas that are down.
      runbook_url: docs/replicas.md#check-the-replicas

  - alert: DaosFrequentElections
    expr: max by (job) (changes(daos_mgmt_term[15m])) > 4
    labels:
      severity: warning
    annotations:
      summary: The management service of {{ $labels.job }} had {{ $value }} elections in 15 minutes.
      description: Check the load, the storage and the network of the replicas.
      runbook_url: docs/replicas.md#when-the-leader-fails

  - alert: DaosSlowCommits
    expr: >-
      histogram_quantile(0.99, sum by (job, le) (rate(daos_mgmt_commit_duration_seconds_bucket[5m]))) > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Commits of {{ $labels.job }} take up to {{ $value | humanizeDuration }}.
      description: Check the storage of the system database and the network between the replicas.
      runbook_url: docs/replicas.md#check-the-replicas

  - alert: DaosCommitFailures
    expr: sum by (job) (increase(daos_mgmt_commit_failures_total[15m])) > 5
    labels:
      severity: warning
    annotations:
      summary: Changes to the system database of {{ $labels.job }} fail.
      description: Read the leader's log. The file system of the system database may be full.
      runbook_url: docs/replicas.md#check-the-replicas

  # The timestamp is 0 for a minute after each start. A replica without a leader saves nothing.
  - alert: DaosBackupOld
    expr: >-
      time() - daos_mgmt_last_backup_timestamp_seconds > 2 * (daos_mgmt_backup_interval_seconds > 0) + 120
      and daos_mgmt_has_leader == 1
      unless on (job, instance) (daos:server:address and on (job, address) daos:muted{check="BACKUP_FAILED"})
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Replica {{ $labels.instance }} has no recent backup of the system database.
      description: Run dmg system health, and check the directory of the backups on that host.
      runbook_url: docs/backup.md#periodic-backups

  - record: daos:rank:failed
    expr: >-
      daos_system_rank_not_joined{state=~"errored|excluded|unresponsive"}
      unless on (job, address) daos_system_host_in_maintenance
      unless on (job, rank) daos:muted{check="RANK_NOT_JOINED"}

  # The range bridges a change of leader. The alert ends two minutes after the rank is back.
  - alert: DaosRankFailed
    expr: >-
      max by (job, rank, address) (max_over_time(daos:rank:failed[2m]))
      unless on (job, rank) daos:muted{check="RANK_NOT_JOINED"}
    labels:
      severity: warning
    annotations:
      summary: Rank {{ $labels.rank }} on {{ $labels.address }} has failed.
      description: Run dmg system query -v --ranks {{ $labels.rank }} for the reason.
      runbook_url: docs/repair.md#bring-back-a-failed-rank

  # One alert for each check, whose summary names the first subjects. As labels, they would restart "for" at each change.
  - alert: DaosHealthError
    expr: max by (job, check) (daos_health_problems{severity="ERROR"}) > 0
    for: 1m
    labels:
      severity: critical
    annotations: &health
      summary: >-
        Health check {{ $labels.check }} of {{ $labels.job }} fails
        {{- range $i, $p := printf "group by (hosts, ranks, label) (daos_health_problem_subjects{job=%q, check=%q})"
        $labels.job $labels.check | query | sortByLabel "label" }}
        {{- if lt $i 5 }}
        {{- with $p.Labels.label }}, pool {{ . }}{{ end }}
        {{- with $p.Labels.hosts }}, hosts {{ . }}{{ end }}
        {{- with $p.Labels.ranks }}, ranks {{ . }}{{ end }}
        {{- else if eq $i 5 }}, and more{{ end }}
        {{- end }}.
      description: Run dmg system health for the cause and the fix.
      runbook_url: docs/reference/checks.md#{{ $labels.check | toLower }}

  # Left out: certificates, whose own alerts need no leader; warnings that only follow from another problem; and the
  # rebuilds of a maintenance.
  - alert: DaosHealthWarning
    expr: >-
      max by (job, check) (daos_health_problems{severity="WARN", check!="CERT_EXPIRING"}) > 0
      unless on (job, check)
      (daos_health_problem_subjects{cause!=""} unless on (job, check) daos_health_problem_subjects{cause=""})
      unless on (job, check) (daos_health_problems{check="POOL_REBUILDING"} and on (job) daos_system_host_in_maintenance)
    for: 5m
    labels:
      severity: warning
    annotations: *health

  - alert: DaosHealthUnknown
    expr: daos_mgmt_is_leader == 1 unless on (job) daos_health_status
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The leader of {{ $labels.job }} exports no health checks and no pools.
      description: Run dmg system health.
      runbook_url: docs/health.md#check-the-system

  # The pools that exist. While no leader reports any, those that did.
  - record: daos:pool:listed
    expr: group by (job, pool) (daos_pool_state or (daos:pool:listed and on (job) up unless on (job) daos_health_status))

  # One series for each tier of a pool, whichever server is the leader. A pool does not report its space while one of
  # its ranks is down, so these keep its last value.
  - record: daos:pool_free_bytes:max
    expr: >-
      max by (job, pool, label, tier) (daos_pool_free_bytes)
      or on (job, pool) (daos:pool_free_bytes:max and on (job, pool) daos:pool:listed)

  # Health's figure.
  - record: daos:pool_used_ratio:max
    expr: >-
      max by (job, pool, label, tier) (daos_pool_used_ratio)
      or on (job, pool) (daos:pool_used_ratio:max and on (job, pool) daos:pool:listed)

  - alert: DaosPoolFillingUp
    expr: >-
      predict_linear(daos:pool_used_ratio:max[6h], 24 * 3600) > 1 and daos:pool_used_ratio:max > 0.6
      unless on (job, pool) daos:muted{check=~"POOL_NEARLY_FULL|POOL_FULL"}
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: Tier {{ $labels.tier }} of pool {{ $labels.label }} will be full within a day.
      description: Delete data, or add ranks with dmg pool extend.
      runbook_url: docs/pools.md#change-the-ranks-of-a-pool

  - alert: DaosCertificateExpiring
    expr: >-
      daos_certificate_expiry_timestamp_seconds - time() < 30 * 86400 >= 7 * 86400
      unless on (job, instance) (daos:server:address and on (job, address) daos:muted{check="CERT_EXPIRING"})
    labels:
      severity: warning
    annotations:
      summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
      description: Renew it with daos_server cert renew or at your CA, then send SIGHUP to the server.
      runbook_url: docs/certificates.md#renew

  - alert: DaosCertificateExpiryImminent
    expr: daos_certificate_expiry_timestamp_seconds - time() < 7 * 86400
    labels:
      severity: critical
    annotations:
      summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within a week, or has expired.
      description: Renew it with daos_server cert renew or at your CA, then send SIGHUP to the server.
      runbook_url: docs/certificates.md#renew

  # Only results that point at the server. Redirects and refused requests are normal.
  - alert: DaosRpcFailures
    expr: >-
      sum by (job, instance) (rate(daos_rpc_requests_total{result=~"DeadlineExceeded|Internal|ResourceExhausted"}[5m]))
      / sum by (job, instance) (rate(daos_rpc_requests_total[5m])) > 0.1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: '{{ $value | humanizePercentage }} of the calls to {{ $labels.instance }} time out or fail.'
      description: Run dmg system health, and read the server's log.
      runbook_url: docs/operations.md#logs

  # Upstream's engine reads these from the health log of each NVMe drive. They are 0 until it has done so.
  - alert: DaosDriveFailing
    expr: >-
      engine_nvme_reliability_reliability_warn == 1 or engine_nvme_read_only_warn == 1
      or engine_nvme_volatile_mem_warn == 1
    labels:
      severity: critical
    annotations:
      summary: Drive {{ $labels.device }} of rank {{ $labels.rank }} on {{ $labels.instance }} reports that it is failing.
      description: Replace it. dmg storage query list-devices --health shows its warnings.
      runbook_url: docs/repair.md#replace-a-drive

  # Media errors are counted for the life of the drive, so a restart of the engine would look like an increase.
  - alert: DaosDriveErrors
    expr: >-
      engine_nvme_commands_media_errs > max_over_time(engine_nvme_commands_media_errs[1d] offset 1h)
      or increase(engine_nvme_commands_read_errs[1h]) > 0 or increase(engine_nvme_commands_write_errs[1h]) > 0
      or increase(engine_nvme_commands_checksum_mismatch[1h]) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Drive {{ $labels.device }} of rank {{ $labels.rank }} on {{ $labels.instance }} has new errors.
      description: Run dmg storage query list-devices --health, and replace the drive if the errors go on.
      runbook_url: docs/repair.md#replace-a-drive

  - alert: DaosDriveWorn
    expr: >-
      engine_nvme_reliability_avail_spare_warn == 1
      or (engine_nvme_reliability_avail_spare > 0 < 100) <= engine_nvme_reliability_avail_spare_threshold + 10
      or engine_nvme_vendor_wear_leveling_cnt_norm > 0 <= 10
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Drive {{ $labels.device }} of rank {{ $labels.rank }} on {{ $labels.instance }} is nearly worn out.
      description: Plan its replacement. dmg storage query list-devices --health shows its spare blocks.
      runbook_url: docs/repair.md#replace-a-drive

  - alert: DaosDriveHot
    expr: engine_nvme_temp_warn == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Drive {{ $labels.device }} of rank {{ $labels.rank }} on {{ $labels.instance }} is outside its temperature range.
      description: Check the cooling of the host.
      runbook_url: docs/monitoring.md#drives

# These rules read many series, so they have their own group, and delay no other alert.
- name: daos-latency
  rules:
  # Upstream's engine keeps a count and a sum of microseconds for each operation, size and target. Only their rates are
  # current: the gauge is that of the last request, however old, and its mean covers the engine's whole run.
  - record: daos:rank_requests:rate5m
    expr: >-
      label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_fetch_samples[5m])) > 0, "op", "fetch", "", "")
      or label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_update_samples[5m])) > 0, "op", "update", "", "")
      or label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_tgt_update_samples[5m])) > 0, "op", "tgt_update", "", "")

  - record: daos:rank_request_microseconds:rate5m
    expr: >-
      label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_fetch_sum[5m])) > 0, "op", "fetch", "", "")
      or label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_update_sum[5m])) > 0, "op", "update", "", "")
      or label_replace(sum by (job, instance, rank, size) (rate(engine_io_latency_tgt_update_sum[5m])) > 0, "op", "tgt_update", "", "")

  # An update also waits for the other replicas, so a slow rank would taint its peers. Where there are replicas, only
  # their own writes count, which are tgt_update.
  - record: daos:rank_latency_microseconds:mean5m
    expr: >-
      daos:rank_request_microseconds:rate5m / (daos:rank_requests:rate5m >= 1)
      unless (daos:rank_requests:rate5m{op="update"} and on (job, size) daos:rank_requests:rate5m{op="tgt_update"})

  # Against the median of at least three ranks. That counts as 250 microseconds or more, because requests that need no
  # drive differ by large factors.
  - record: daos:rank_slowdown:ratio
    expr: >-
      daos:rank_latency_microseconds:mean5m / on (job, op, size) group_left ()
      (clamp_min(quantile by (job, op, size) (0.5, daos:rank_latency_microseconds:mean5m), 250)
      and count by (job, op, size) (daos:rank_latency_microseconds:mean5m) >= 3)

  - record: daos:rank:slow
    expr: max by (job, instance, rank) (daos:rank_slowdown:ratio) > 4

  - record: daos:rank_load:rate5m
    expr: >-
      label_replace(sum by (job, rank) (daos:rank_requests:rate5m), "unit", "requests", "", "")
      or label_replace(sum by (job, rank) (rate(engine_pool_xferred_fetch[5m]) + rate(engine_pool_xferred_update[5m])),
      "unit", "bytes", "", "")

  # Requests queue at the busiest rank, also if it is sound. So a rank counts only if one that is not slow has its load.
  - alert: DaosRankSlow
    expr: >-
      daos:rank:slow unless on (job, rank) (daos:rank_load:rate5m > on (job, unit) group_left ()
      1.1 * max by (job, unit) (daos:rank_load:rate5m unless on (job, rank) daos:rank:slow))
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Rank {{ $labels.rank }} on {{ $labels.instance }} takes {{ $value | printf "%.0f" }} times as long as its peers.
      description: Check the drives, the fabric link and the processors of its host.
      runbook_url: docs/monitoring.md#slow-ranks
