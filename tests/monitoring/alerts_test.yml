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
  - {alertname: DaosRankFailed, eval_time: 3m, exp_alerts: *rank}
  - {alertname: DaosRankFailed, eval_time: 6m, exp_alerts: []}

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
  - {series: 'daos_pool_size_bytes{job="daos",pool="p",label="tank",tier="scm"}', values: 1000x90}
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
