# Prometheus alert rules for the DAOS control plane. monitoring.md describes them.
# Use one scrape job for each DAOS system.
groups:
- name: daos
  rules:
  # The scrape state of DAOS servers: the targets of the job "daos", and all others that have ever
  # answered as a server. The rule refers to itself so that it remembers targets that are down.
  - record: daos:server:up
    expr: up{job="daos"} or (up and on (job, instance) (daos_server_info or daos:server:up))

  - alert: DaosServerDown
    expr: daos:server:up == 0
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: DAOS server {{ $labels.instance }} does not answer scrapes.
      description: Check the host, and run systemctl status daos_server on it.

  # By the time of the crash: a server that crashes before its first scrape has no counter that rises.
  - alert: DaosServerCrashed
    expr: daos_server_last_crash_timestamp_seconds > 0 and time() - daos_server_last_crash_timestamp_seconds < 3600
    labels:
      severity: warning
    annotations:
      summary: DAOS server {{ $labels.instance }} crashed or hung, and has recovered.
      description: Run dmg system health for the cause and the core file.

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

  - alert: DaosReplicaWithoutLeader
    expr: daos_mgmt_has_leader == 0 and on (job) (daos_mgmt_is_leader == 1)
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: Replica {{ $labels.instance }} is not in contact with the leader.
      description: Run dmg system health, and check the network between the replicas.

  - alert: DaosQuorumAtRisk
    expr: >-
      max by (job) (daos_mgmt_voters_active <= daos_mgmt_quorum_size and daos_mgmt_voters_active < daos_mgmt_voters)
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: The management service of {{ $labels.job }} loses its quorum if one more replica fails.
      description: Run dmg system health to find the replicas that are down.

  - alert: DaosFrequentElections
    expr: max by (job) (changes(daos_mgmt_term[15m])) > 4
    labels:
      severity: warning
    annotations:
      summary: The management service of {{ $labels.job }} had {{ $value }} elections in 15 minutes.
      description: Check the load, the storage and the network of the replicas.

  - alert: DaosSlowCommits
    expr: >-
      histogram_quantile(0.99, sum by (job, le) (rate(daos_mgmt_commit_duration_seconds_bucket[5m]))) > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Commits of {{ $labels.job }} take up to {{ $value | humanizeDuration }}.
      description: Check the storage of the system database and the network between the replicas.

  - alert: DaosCommitFailures
    expr: sum by (job) (increase(daos_mgmt_commit_failures_total[15m])) > 5
    labels:
      severity: warning
    annotations:
      summary: Changes to the system database of {{ $labels.job }} fail.
      description: Read the leader's log. The file system of the system database may be full.

  # The timestamp is 0 for a minute after each start. A replica without a leader saves nothing.
  - alert: DaosBackupOld
    expr: >-
      time() - daos_mgmt_last_backup_timestamp_seconds > 2 * (daos_mgmt_backup_interval_seconds > 0) + 120
      and daos_mgmt_has_leader == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Replica {{ $labels.instance }} has no recent backup of the system database.
      description: Run dmg system health, and check the directory of the backups on that host.

  # The range bridges a change of leader. The alert ends two minutes after the rank is back.
  - alert: DaosRankFailed
    expr: >-
      max by (job, rank, address)
      (max_over_time(daos_system_rank_not_joined{state=~"errored|excluded|unresponsive"}[2m]))
    labels:
      severity: warning
    annotations:
      summary: Rank {{ $labels.rank }} on {{ $labels.address }} has failed.
      description: Run dmg system query -v --ranks {{ $labels.rank }} for the reason.

  - alert: DaosHealthError
    expr: max by (job, check) (daos_health_problems{severity="ERROR"}) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: Health check {{ $labels.check }} of {{ $labels.job }} reports an error.
      description: Run dmg system health for the hosts, ranks or pools concerned, and the fix.

  # Certificates have their own alerts, which name the host and need no leader.
  - alert: DaosHealthWarning
    expr: max by (job, check) (daos_health_problems{severity="WARN", check!="CERT_EXPIRING"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Health check {{ $labels.check }} of {{ $labels.job }} reports a warning.
      description: Run dmg system health for the hosts, ranks or pools concerned, and the fix.

  - alert: DaosHealthUnknown
    expr: daos_mgmt_is_leader == 1 unless on (job) daos_health_status
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The leader of {{ $labels.job }} exports no health checks and no pools.
      description: Run dmg system health.

  - alert: DaosPoolFillingUp
    expr: >-
      predict_linear(daos:pool_free_bytes:max[6h], 24 * 3600) < 0
      and daos:pool_free_bytes:max < 0.4 * max by (job, pool, label, tier) (daos_pool_size_bytes)
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: Tier {{ $labels.tier }} of pool {{ $labels.label }} will be full within a day.
      description: Delete data, or add ranks with dmg pool extend.

  # One series for each tier of a pool, whichever server is the leader.
  - record: daos:pool_free_bytes:max
    expr: max by (job, pool, label, tier) (daos_pool_free_bytes)

  - alert: DaosCertificateExpiring
    expr: daos_certificate_expiry_timestamp_seconds - time() < 30 * 86400 >= 7 * 86400
    labels:
      severity: warning
    annotations:
      summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
      description: Renew it with daos_server cert renew or at your CA, then send SIGHUP to the server.

  - alert: DaosCertificateExpiryImminent
    expr: daos_certificate_expiry_timestamp_seconds - time() < 7 * 86400
    labels:
      severity: critical
    annotations:
      summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within a week, or has expired.
      description: Renew it with daos_server cert renew or at your CA, then send SIGHUP to the server.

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
