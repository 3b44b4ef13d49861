# Cases for promtool test rules: every alert fires on its cause, and none on a healthy system.
rule_files: [../../packaging/monitoring/daos-alerts.yml]
evaluation_interval: 1m
tests:
- name: a healthy system, with one election, and a dead target that is not a DAOS server
  interval: 1m
  input_series:
  - {series: 'up{job="daos",instance="a"}', values: 1x30}
  - {series: 'up{job="daos",instance="b"}', values: 1x30}
  - {series: 'up{job="daos_agent",instance="c"}', values: 0x30}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="a"}', values: 1x9 0x20}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="b"}', values: 0x10 1x19}
  - {series: 'daos_health_status{job="daos"}', values: 0x30}
  - {series: 'daos_mgmt_term{job="daos",instance="a"}', values: 1x9 2x20}
  - {series: 'daos_mgmt_voters{job="daos",instance="b"}', values: 1x30}
  - {series: 'daos_mgmt_voters_active{job="daos",instance="b"}', values: 1x30}
  - {series: 'daos_mgmt_quorum_size{job="daos",instance="b"}', values: 1x30}
  - {series: 'daos_system_rank_not_joined{job="daos",rank="1",state="stopped"}', values: 1x30}
  - {series: 'daos_health_problems{job="daos",check="POOL_UNCHECKED",severity="WARN"}', values: 0x10 1 0x18}
  - {series: 'daos_rpc_requests_total{job="daos",instance="a",result="NotLeader"}', values: 0+60x30}
  - {series: 'daos_certificate_expiry_timestamp_seconds{job="daos",instance="a"}', values: 2678400x30}
  promql_expr_test:
  - {expr: 'max_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

- name: backups have stopped on a; b has restarted; they are off on c
  interval: 1m
  input_series:
  - {series: 'daos_mgmt_has_leader{job="daos",instance="a"}', values: 1x60}
  - {series: 'daos_mgmt_backup_interval_seconds{job="daos",instance="a"}', values: 600x60}
  - {series: 'daos_mgmt_last_backup_timestamp_seconds{job="daos",instance="a"}', values: 1x60}
  - {series: 'daos_mgmt_has_leader{job="daos",instance="b"}', values: 1x60}
  - {series: 'daos_mgmt_backup_interval_seconds{job="daos",instance="b"}', values: 600x60}
  - {series: 'daos_mgmt_last_backup_timestamp_seconds{job="daos",instance="b"}', values: 0+60x37 0 0 0 2460+60x19}
  - {series: 'daos_mgmt_has_leader{job="daos",instance="c"}', values: 1x60}
  - {series: 'daos_mgmt_backup_interval_seconds{job="daos",instance="c"}', values: 0x60}
  - {series: 'daos_mgmt_last_backup_timestamp_seconds{job="daos",instance="c"}', values: 0x60}
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DaosBackupOld"})', eval_time: 20m, exp_samples: []}
  - expr: count by (instance) (ALERTS{alertname="DaosBackupOld",alertstate="firing"})
    eval_time: 40m
    exp_samples: [{labels: '{instance="a"}', value: 1}]

- name: a crash is reported for an hour
  interval: 1m
  input_series:
  - {series: 'daos_server_last_crash_timestamp_seconds{job="daos",instance="a"}', values: 0x4 300x70}
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DaosServerCrashed"})', eval_time: 4m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DaosServerCrashed",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
  - {expr: 'count(ALERTS{alertname="DaosServerCrashed"})', eval_time: 70m, exp_samples: []}

- name: all replicas are down, in a job of another name, while another system has a leader
  interval: 1m
  input_series:
  - {series: 'up{job="lab",instance="a"}', values: 1 1 0x60}
  - {series: 'daos_server_info{job="lab",instance="a"}', values: 1 1 stale}
  - {series: 'daos_mgmt_is_leader{job="lab",instance="a"}', values: 1 1 stale}
  - {series: 'up{job="daos",instance="b"}', values: 1x60}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="b"}', values: 1x60}
  - {series: 'daos_health_status{job="daos",instance="b"}', values: 0x60}
  promql_expr_test:
  - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
    eval_time: 60m
    exp_samples:
    - {labels: '{alertname="DaosNoLeader",job="lab"}', value: 1}
    - {labels: '{alertname="DaosServerDown",job="lab"}', value: 1}

- name: all servers were down when Prometheus started
  interval: 1m
  input_series:
  - {series: 'up{job="daos",instance="a"}', values: 0x5}
  promql_expr_test:
  - expr: count(ALERTS{alertname="DaosNoLeader",alertstate="firing"})
    eval_time: 1m
    exp_samples: [{labels: '{}', value: 1}]

- name: quorum is lost, and one replica is left
  interval: 1m
  input_series:
  - {series: 'up{job="daos",instance="a"}', values: 1x5}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="a"}', values: 0x5}
  - {series: 'daos_mgmt_has_leader{job="daos",instance="a"}', values: 0x5}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 5m
    exp_samples: [{labels: '{alertname="DaosNoLeader"}', value: 1}]

- name: a failed rank stays one alert while the leader and its state change
  interval: 1m
  input_series:
  - {series: 'daos_system_rank_not_joined{job="daos",instance="a",rank="7",address="h:1",state="errored"}', values: 1 1 stale}
  - {series: 'daos_system_rank_not_joined{job="daos",instance="b",rank="7",address="h:1",state="excluded"}', values: _ _ _ 1 stale}
  alert_rule_test:
  - alertname: DaosRankFailed
    eval_time: 2m
    exp_alerts: &rank
    - exp_labels: {job: daos, rank: '7', address: 'h:1', severity: warning}
      exp_annotations:
        summary: Rank 7 on h:1 has failed.
        description: Run dmg system query -v --ranks 7 for the reason.
        runbook_url: docs/repair.md#bring-back-a-failed-rank
  - {alertname: DaosRankFailed, eval_time: 3m, exp_alerts: *rank}
  - {alertname: DaosRankFailed, eval_time: 6m, exp_alerts: []}

- name: a maintenance is one alert that names its host; a second host that fails is not hidden
  interval: 1m
  input_series:
  - {series: 'up{job="daos",instance="c"}', values: 1 1 0x28}
  - {series: 'daos_server_info{job="daos",instance="c",address="c:1"}', values: 1 1 stale}
  - {series: 'up{job="daos",instance="d"}', values: 1x19 0x10}
  - {series: 'daos_server_info{job="daos",instance="d",address="d:1"}', values: 1x19 stale}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="a"}', values: 1x30}
  - {series: 'daos_health_status{job="daos",instance="a"}', values: 1x30}
  - {series: 'daos_mgmt_voters{job="daos",instance="a"}', values: 3x19 5x10}
  - {series: 'daos_mgmt_voters_active{job="daos",instance="a"}', values: 2x19 3x10}
  - {series: 'daos_mgmt_quorum_size{job="daos",instance="a"}', values: 2x19 3x10}
  - {series: 'daos_mgmt_replica_active{job="daos",instance="a",replica="c:1"}', values: 0x30}
  - {series: 'daos_mgmt_replica_active{job="daos",instance="a",replica="d:1"}', values: 1x19 0x10}
  - {series: 'daos_system_host_in_maintenance{job="daos",instance="a",address="c:1"}', values: 1x30}
  - {series: 'daos_system_rank_not_joined{job="daos",instance="a",rank="2",address="c:1",state="excluded"}', values: 1x30}
  - {series: 'daos_health_problems{job="daos",instance="a",check="HOST_MAINTENANCE",severity="WARN"}', values: 1x30}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="HOST_MAINTENANCE",hosts="c:1",ranks="2"}', values: 1x30}
  - {series: 'daos_health_problems{job="daos",instance="a",check="SERVER_UNREACHABLE",severity="WARN"}', values: 1x30}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="SERVER_UNREACHABLE",hosts="c:1",cause="HOST_MAINTENANCE"}', values: 1x30}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="SERVER_UNREACHABLE",hosts="d:1"}', values: _x20 1x10}
  - {series: 'daos_health_problems{job="daos",instance="a",check="POOL_HELD",severity="WARN"}', values: 1x30}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_HELD",label="tank",cause="HOST_MAINTENANCE"}', values: 1x30}
  - {series: 'daos_health_problems{job="daos",instance="a",check="POOL_REBUILDING",severity="WARN"}', values: 1x30}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_REBUILDING",label="tank"}', values: 1x30}
  alert_rule_test:
  - alertname: DaosHealthWarning
    eval_time: 15m
    exp_alerts:
    - exp_labels: {job: daos, check: HOST_MAINTENANCE, severity: warning}
      exp_annotations:
        summary: Health check HOST_MAINTENANCE of daos fails, hosts c:1, ranks 2.
        description: Run dmg system health for the cause and the fix.
        runbook_url: docs/reference/checks.md#host_maintenance
  promql_expr_test:
  - {expr: 'count(ALERTS)', eval_time: 15m, exp_samples: [{labels: '{}', value: 1}]}
  - expr: count by (alertname, check, instance) (ALERTS{alertstate="firing"})
    eval_time: 30m
    exp_samples:
    - {labels: '{alertname="DaosHealthWarning",check="HOST_MAINTENANCE"}', value: 1}
    - {labels: '{alertname="DaosHealthWarning",check="SERVER_UNREACHABLE"}', value: 1}
    - {labels: '{alertname="DaosServerDown",instance="d"}', value: 1}
    - {labels: '{alertname="DaosQuorumAtRisk"}', value: 1}

- name: an error is reported although it has a cause, and names its first pools
  interval: 1m
  input_series:
  - {series: 'daos_health_problems{job="daos",instance="a",check="POOL_UNAVAILABLE",severity="ERROR"}', values: 7x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p1",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p2",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p3",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p4",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p5",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p6",cause="RANK_NOT_JOINED"}', values: 1x5}
  - {series: 'daos_health_problem_subjects{job="daos",instance="a",check="POOL_UNAVAILABLE",label="p7",cause="RANK_NOT_JOINED"}', values: 1x5}
  alert_rule_test:
  - alertname: DaosHealthError
    eval_time: 2m
    exp_alerts:
    - exp_labels: {job: daos, check: POOL_UNAVAILABLE, severity: critical}
      exp_annotations:
        summary: Health check POOL_UNAVAILABLE of daos fails, pool p1, pool p2, pool p3, pool p4, pool p5, and more.
        description: Run dmg system health for the cause and the fix.
        runbook_url: docs/reference/checks.md#pool_unavailable

- name: drives; "old" has old errors and an engine that restarts, and "mute" reports only zeros
  interval: 1m
  input_series:
  - {series: 'engine_nvme_commands_media_errs{job="daos",instance="a",rank="0",device="old"}', values: 0 4x99 0 4x19}
  - {series: 'engine_nvme_reliability_avail_spare{job="daos",instance="a",rank="0",device="old"}', values: 100x120}
  - {series: 'engine_nvme_reliability_avail_spare_threshold{job="daos",instance="a",rank="0",device="old"}', values: 99x120}
  - {series: 'engine_nvme_reliability_avail_spare{job="daos",instance="a",rank="0",device="mute"}', values: 0x120}
  - {series: 'engine_nvme_reliability_avail_spare_threshold{job="daos",instance="a",rank="0",device="mute"}', values: 0x120}
  - {series: 'engine_nvme_vendor_wear_leveling_cnt_norm{job="daos",instance="a",rank="0",device="mute"}', values: 0x120}
  - {series: 'engine_nvme_commands_media_errs{job="daos",instance="a",rank="0",device="media"}', values: 4x99 5x20}
  - {series: 'engine_nvme_commands_write_errs{job="daos",instance="a",rank="0",device="write"}', values: 0x99 1x20}
  - {series: 'engine_nvme_reliability_avail_spare{job="daos",instance="a",rank="0",device="spare"}', values: 20x120}
  - {series: 'engine_nvme_reliability_avail_spare_threshold{job="daos",instance="a",rank="0",device="spare"}', values: 10x120}
  - {series: 'engine_nvme_vendor_wear_leveling_cnt_norm{job="daos",instance="a",rank="0",device="cycles"}', values: 9x120}
  - {series: 'engine_nvme_read_only_warn{job="daos",instance="a",rank="0",device="failing"}', values: 1x120}
  - {series: 'engine_nvme_reliability_reliability_warn{job="daos",instance="a",rank="0",device="failing"}', values: 1x120}
  - {series: 'engine_nvme_temp_warn{job="daos",instance="a",rank="0",device="hot"}', values: 1x120}
  promql_expr_test:
  - expr: count by (alertname, device) (max_over_time(ALERTS{alertstate="firing"}[2h]))
    eval_time: 2h
    exp_samples:
    - {labels: '{alertname="DaosDriveErrors",device="media"}', value: 1}
    - {labels: '{alertname="DaosDriveErrors",device="write"}', value: 1}
    - {labels: '{alertname="DaosDriveWorn",device="spare"}', value: 1}
    - {labels: '{alertname="DaosDriveWorn",device="cycles"}', value: 1}
    - {labels: '{alertname="DaosDriveFailing",device="failing"}', value: 1}
    - {labels: '{alertname="DaosDriveHot",device="hot"}', value: 1}

- name: the other alerts
  interval: 1m
  input_series:
  - {series: 'daos_mgmt_is_leader{job="daos",instance="a"}', values: 1x90}
  - {series: 'daos_mgmt_has_leader{job="daos",instance="b"}', values: 0x90}
  - {series: 'daos_mgmt_voters{job="daos",instance="a"}', values: 3x90}
  - {series: 'daos_mgmt_voters_active{job="daos",instance="a"}', values: 2x90}
  - {series: 'daos_mgmt_quorum_size{job="daos",instance="a"}', values: 2x90}
  - {series: 'daos_mgmt_term{job="daos",instance="a"}', values: 1+1x90}
  - {series: 'daos_mgmt_commit_duration_seconds_bucket{job="daos",le="0.5"}', values: 0+9x90}
  - {series: 'daos_mgmt_commit_duration_seconds_bucket{job="daos",le="1"}', values: 0+10x90}
  - {series: 'daos_mgmt_commit_duration_seconds_bucket{job="daos",le="+Inf"}', values: 0+10x90}
  - {series: 'daos_mgmt_commit_failures_total{job="daos"}', values: 0+1x90}
  - {series: 'daos_health_problems{job="daos",check="POOL_FULL",severity="ERROR"}', values: 1x90}
  - {series: 'daos_health_problems{job="daos",check="CLOCK_SKEW",severity="WARN"}', values: 1x90}
  - {series: 'daos_health_problems{job="daos",check="CERT_EXPIRING",severity="WARN"}', values: 1x90}
  - {series: 'daos_pool_used_ratio{job="daos",pool="p",label="tank",tier="scm"}', values: 0.7+0.001x90}
  - {series: 'daos_pool_free_bytes{job="daos",pool="p",label="tank",tier="scm"}', values: 300-1x90}
  - {series: 'daos_certificate_expiry_timestamp_seconds{job="daos",certificate="ca"}', values: 2000000x90}
  - {series: 'daos_certificate_expiry_timestamp_seconds{job="daos",certificate="server"}', values: 60x90}
  - {series: 'daos_rpc_requests_total{job="daos",instance="a",result="OK"}', values: 0+40x90}
  - {series: 'daos_rpc_requests_total{job="daos",instance="a",result="DeadlineExceeded"}', values: 0+10x90}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 90m
    exp_samples:
    - {labels: '{alertname="DaosReplicaWithoutLeader"}', value: 1}
    - {labels: '{alertname="DaosQuorumAtRisk"}', value: 1}
    - {labels: '{alertname="DaosFrequentElections"}', value: 1}
    - {labels: '{alertname="DaosSlowCommits"}', value: 1}
    - {labels: '{alertname="DaosCommitFailures"}', value: 1}
    - {labels: '{alertname="DaosHealthError"}', value: 1}
    - {labels: '{alertname="DaosHealthWarning"}', value: 1}
    - {labels: '{alertname="DaosHealthUnknown"}', value: 1}
    - {labels: '{alertname="DaosPoolFillingUp"}', value: 1}
    - {labels: '{alertname="DaosCertificateExpiring"}', value: 1}
    - {labels: '{alertname="DaosCertificateExpiryImminent"}', value: 1}
    - {labels: '{alertname="DaosRpcFailures"}', value: 1}

- name: mutes silence the alerts of their subjects for 30 minutes, and no others
  interval: 1m
  input_series:
  - {series: 'up{job="daos",instance="b"}', values: 0x60}
  - {series: 'daos_server_info{job="daos",instance="b",address="b:1"}', values: 1x60}
  - {series: 'daos_mgmt_is_leader{job="daos",instance="a"}', values: 1x60}
  - {series: 'daos_health_status{job="daos"}', values: 0x60}
  - {series: 'daos_mgmt_voters{job="daos"}', values: 3x60}
  - {series: 'daos_mgmt_voters_active{job="daos"}', values: 2x60}
  - {series: 'daos_mgmt_quorum_size{job="daos"}', values: 2x60}
  - {series: 'daos_mgmt_replica_active{job="daos",replica="b:1"}', values: 0x60}
  - {series: 'daos_mgmt_has_leader{job="daos",instance="b"}', values: 0x60}
  - {series: 'daos_server_last_crash_timestamp_seconds{job="daos",instance="b"}', values: 1x60}
  - {series: 'daos_certificate_expiry_timestamp_seconds{job="daos",instance="b"}', values: 1000000x60}
  - {series: 'daos_system_rank_not_joined{job="daos",rank="1",address="b:1",state="errored"}', values: 1x60}
  - {series: 'daos_system_rank_not_joined{job="daos",rank="2",address="b:1",state="errored"}', values: 1x60}
  - {series: 'daos_health_muted_subjects{job="daos",address="b:1",check="SERVER_UNREACHABLE"}', values: 1x30}
  - {series: 'daos_health_muted_subjects{job="daos",address="b:1",check="REPLICA_DOWN"}', values: 1x30}
  - {series: 'daos_health_muted_subjects{job="daos",address="b:1",check="SERVER_CRASHED"}', values: 1x30}
  - {series: 'daos_health_muted_subjects{job="daos",address="b:1",check="CERT_EXPIRING"}', values: 1x30}
  - {series: 'daos_health_muted_subjects{job="daos",address="b:1",check="RANK_NOT_JOINED",rank="1"}', values: 1x30}
  promql_expr_test:
  - expr: count by (alertname, rank) (ALERTS)
    eval_time: 30m
    exp_samples: [{labels: '{alertname="DaosRankFailed",rank="2"}', value: 1}]
  - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{}', value: 7}]}

- name: a pool keeps health's figure through a change of leader and a hold, until it is destroyed
  interval: 1m
  input_series:
  - {series: 'up{job="daos"}', values: 1x60}
  - {series: 'daos_health_status{job="daos"}', values: 0x9 stale _ 0x50}
  - {series: 'daos_pool_state{job="daos",pool="u"}', values: 1x9 stale _ 1x30 stale}
  - {series: 'daos_pool_used_ratio{job="daos",pool="u"}', values: 0.98x9 stale}
  - {series: 'daos_pool_free_bytes{job="daos",pool="u"}', values: 50x9 stale}
  promql_expr_test:
  - {expr: 'sum(daos:pool_used_ratio:max)', eval_time: 40m, exp_samples: [{labels: '{}', value: 0.98}]}
  - {expr: 'sum(daos:pool_free_bytes:max)', eval_time: 40m, exp_samples: [{labels: '{}', value: 50}]}
  - {expr: 'daos:pool_used_ratio:max or daos:pool_free_bytes:max', eval_time: 50m, exp_samples: []}

- name: a rank reads slowly, until the system is idle
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h0",rank="0",size="1MB"}', values: 0+6000x30 180000x20}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h0",rank="0",size="1MB"}', values: 0+5400000x30 162000000x20}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h1",rank="1",size="1MB"}', values: 0+6000x30 180000x20}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h1",rank="1",size="1MB"}', values: 0+6000000x30 180000000x20}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+6300x30 189000x20}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+50400000x30 1512000000x20}
  alert_rule_test:
  - alertname: DaosRankSlow
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, job: daos, instance: h2, rank: "2"}
      exp_annotations:
        summary: Rank 2 on h2 takes 8 times as long as its peers.
        description: Check the drives, the fabric link and the processors of its host.
        runbook_url: docs/monitoring.md#slow-ranks
  - {alertname: DaosRankSlow, eval_time: 10m, exp_alerts: []}
  - {alertname: DaosRankSlow, eval_time: 36m, exp_alerts: []}

- name: a slow replica is named, and not the rank that waits for it
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+5400000x30}
  - {series: 'engine_io_latency_tgt_update_samples{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_tgt_update_sum{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+300000x30}
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+360000x30}
  - {series: 'engine_io_latency_tgt_update_samples{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_tgt_update_sum{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+300000x30}
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+360000x30}
  - {series: 'engine_io_latency_tgt_update_samples{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_tgt_update_sum{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+5400000x30}
  promql_expr_test:
  - {expr: 'count by (rank) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{rank="2"}', value: 1}]}

- name: a rank is slow in writes without replicas
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h0",rank="0",size="1MB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h0",rank="0",size="1MB"}', values: 0+600000x30}
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h1",rank="1",size="1MB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h1",rank="1",size="1MB"}', values: 0+600000x30}
  - {series: 'engine_io_latency_update_samples{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+600x30}
  - {series: 'engine_io_latency_update_sum{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+5400000x30}
  promql_expr_test:
  - {expr: 'count by (rank) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{rank="2"}', value: 1}]}

- name: a rank is slow because it has more requests
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+3000000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+3000000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+7200x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+64800000x30}
  promql_expr_test:
  - {expr: 'count by (rank) (daos:rank:slow)', eval_time: 30m, exp_samples: [{labels: '{rank="2"}', value: 1}]}
  - {expr: 'max_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}

- name: a rank is slow because it has more bytes
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+3000000x30}
  - {series: 'engine_pool_xferred_fetch{job="daos",rank="0"}', values: 0+0x30}
  - {series: 'engine_pool_xferred_update{job="daos",rank="0"}', values: 0+1000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+3000000x30}
  - {series: 'engine_pool_xferred_fetch{job="daos",rank="1"}', values: 0+0x30}
  - {series: 'engine_pool_xferred_update{job="daos",rank="1"}', values: 0+1000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+54000000x30}
  - {series: 'engine_pool_xferred_fetch{job="daos",rank="2"}', values: 0+0x30}
  - {series: 'engine_pool_xferred_update{job="daos",rank="2"}', values: 0+5000x30}
  promql_expr_test:
  - {expr: 'count by (rank) (daos:rank:slow)', eval_time: 30m, exp_samples: [{labels: '{rank="2"}', value: 1}]}
  - {expr: 'max_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}

- name: larger requests, rare requests and fast requests make no rank slow
  interval: 1m
  input_series:
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h0",rank="0",size="4KB"}', values: 0+300000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+600x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h1",rank="1",size="4KB"}', values: 0+300000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+30x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="4KB"}', values: 0+2700000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+60x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="1MB"}', values: 0+540000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h0",rank="0",size="256B"}', values: 0+600x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h0",rank="0",size="256B"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h1",rank="1",size="256B"}', values: 0+600x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h1",rank="1",size="256B"}', values: 0+6000x30}
  - {series: 'engine_io_latency_fetch_samples{job="daos",instance="h2",rank="2",size="256B"}', values: 0+600x30}
  - {series: 'engine_io_latency_fetch_sum{job="daos",instance="h2",rank="2",size="256B"}', values: 0+540000x30}
  promql_expr_test:
  - {expr: 'count by (rank) (daos:rank:slow)', eval_time: 30m, exp_samples: []}
  - {expr: 'max_over_time(ALERTS[30m])', eval_time: 30m, exp_samples: []}
