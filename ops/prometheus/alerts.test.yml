# Unit tests of alerts.yml. Each check lists all alerts that fire at that time.
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: one alarm fires its alert for ten minutes
    interval: 1m
    input_series:
      - {series: 'precinto_alarms_total{instance="contradiction", kind="contradiction"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="split", kind="split"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="block", kind="block"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="stalled", kind="stalled"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="vault", kind="vault"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="snapshot", kind="snapshot"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="history", kind="history"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="record", kind="record"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="quota", kind="quota"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="reading", kind="reading"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="two-blocks", kind="two-blocks"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="no-snapshot", kind="no-snapshot"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="raft-message", kind="raft-message"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="bad-checkpoint", kind="bad-checkpoint"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="checkpoint-within-block", kind="checkpoint-within-block"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="malformed-gossip", kind="malformed-gossip"}', values: 0x20 1x20}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: *firing
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="PrecintoHistoryContradicted", instance="contradiction"}', value: 1}
          - {labels: '{alertname="PrecintoHistoryContradicted", instance="split"}', value: 1}
          - {labels: '{alertname="PrecintoBlockRefused", instance="block"}', value: 1}
          - {labels: '{alertname="PrecintoBlockRefused", instance="stalled"}', value: 1}
          - {labels: '{alertname="PrecintoVaultDamaged", instance="vault"}', value: 1}
          - {labels: '{alertname="PrecintoSnapshotRefused", instance="snapshot"}', value: 1}
          - {labels: '{alertname="PrecintoHistoryRefused", instance="history"}', value: 1}
          - {labels: '{alertname="PrecintoRecordRefused", instance="record"}', value: 1}
          - {labels: '{alertname="PrecintoQuotaReached", instance="quota"}', value: 1}
          - {labels: '{alertname="PrecintoAccessReport", instance="reading"}', value: 1}
          - {labels: '{alertname="PrecintoTwoBlocks", instance="two-blocks"}', value: 1}
          - {labels: '{alertname="PrecintoSnapshotFailed", instance="no-snapshot"}', value: 1}
          - {labels: '{alertname="PrecintoPeerMessageDropped", instance="raft-message"}', value: 1}
          - {labels: '{alertname="PrecintoPeerMessageDropped", instance="bad-checkpoint"}', value: 1}
          - {labels: '{alertname="PrecintoPeerMessageDropped", instance="checkpoint-within-block"}', value: 1}
          - {labels: '{alertname="PrecintoPeerMessageDropped", instance="malformed-gossip"}', value: 1}
      - {expr: *firing, eval_time: 33m, exp_samples: []}
  - name: a first increment is not missed
    interval: 1m
    input_series:
      - {series: 'precinto_transactions_total{instance="from-zero", outcome="void"}', values: 0x20 1x20}
      - {series: 'precinto_transactions_total{instance="new-series", outcome="void"}', values: _x21 1x20}
      - {series: 'precinto_alarms_total{instance="new-series", kind="vault"}', values: _x21 1x20}
      - {series: 'precinto_transactions_total{instance="restarted", outcome="void"}', values: 1x40}
      - {series: 'precinto_alarms_total{instance="restarted", kind="vault"}', values: 1x40}
      - {series: 'process_start_time_seconds{instance="restarted"}', values: 0x20 1250x20}
      - {series: 'precinto_http_requests_total{instance="new-series", status="500"}', values: _x21 1x20}
      - {series: 'precinto_http_requests_total{instance="known-series", status="500"}', values: 1x20 2x20}
    promql_expr_test:
      - {expr: *firing, eval_time: 20m, exp_samples: []}
      - expr: *firing
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="PrecintoVoidTransactions", instance="from-zero"}', value: 1}
          - {labels: '{alertname="PrecintoVoidTransactions", instance="new-series"}', value: 1}
          - {labels: '{alertname="PrecintoVoidTransactions", instance="restarted"}', value: 1}
          - {labels: '{alertname="PrecintoVaultDamaged", instance="new-series"}', value: 1}
          - {labels: '{alertname="PrecintoVaultDamaged", instance="restarted"}', value: 1}
          - {labels: '{alertname="PrecintoServerErrors", instance="new-series"}', value: 1}
          - {labels: '{alertname="PrecintoServerErrors", instance="known-series"}', value: 1}
      - {expr: *firing, eval_time: 33m, exp_samples: []}
  - name: a gap in the scrapes does not repeat an old alarm
    interval: 1m
    input_series:
      - {series: 'precinto_alarms_total{instance="a", kind="vault"}', values: 0 1x20 _x15 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 38m, exp_samples: []}
  - name: unhealthy values fire, and healthy values do not
    interval: 1m
    input_series:
      - {series: 'up{instance="a", job="precinto"}', values: 1x20 0x20}
      - {series: 'precinto_raft_leader{instance="a"}', values: 2x20 0x20}
      - {series: 'precinto_misconduct{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_alarms_total{instance="a", kind="missing-module"}', values: 0x20 30+30x20}
      - {series: 'precinto_seal_stuck{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_disk_full{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_clock_off{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_clock_offset_seconds{instance="a"}', values: 0.5x20 2x20}
      - {series: 'precinto_peer_connected{instance="a"}', values: 1x10 0x2 1x6 0x20}
      - {series: 'precinto_raft_lag{instance="a"}', values: 64x20 65x20}
      - {series: 'precinto_raft_follower_lag{instance="a"}', values: 1000x20 1001x20}
      - {series: 'precinto_storage_write_stalled{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_raft_leader_changes_total{instance="a"}', values: 0x20 1+1x20}
      - {series: 'precinto_vault_defects{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_witnessed_time_seconds{instance="a"}', values: 0x16 1000x24}
      - {series: 'precinto_tls_reload_failed{instance="a"}', values: 0x10 1x2 0x6 1x20}
      - {series: 'precinto_tls_certificate_expiry_seconds{instance="a"}', values: 1211400x40}
      - {series: 'precinto_log_write_seconds_bucket{instance="a", le="0.01"}', values: 0+100x20 2000x20}
      - {series: 'precinto_log_write_seconds_bucket{instance="a", le="1"}', values: 0+100x40}
      - {series: 'precinto_log_write_seconds_bucket{instance="a", le="+Inf"}', values: 0+100x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 16m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: []}
      - expr: *firing
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="PrecintoDown", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoNoLeader", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoMisconduct", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoModuleMissing", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoSealStuck", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoDiskFull", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoClockOff", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoClockDrifts", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoPeerDisconnected", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoExecutionBehind", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoFollowerBehind", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoWriteStall", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoElections", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoVaultDamaged", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoNotWitnessed", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoCertificateUnusable", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoCertificateExpires", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoSlowDisk", instance="a"}', value: 1}
  - name: a witness that never cosigned raises an alert, unlike a short outage or no witness
    interval: 1m
    input_series:
      - {series: 'precinto_witnessed_time_seconds{instance="a"}', values: 0x20}
      - {series: 'precinto_witnesses_missing{instance="a"}', values: 1x20}
      - {series: 'precinto_witnesses_missing{instance="b"}', values: 1x3 0x8 1x8}
      - {series: 'precinto_witnessed_time_seconds{instance="c"}', values: 0x20}
      - {series: 'precinto_witnesses_missing{instance="c"}', values: 0x20}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="PrecintoWitnessMissing", instance="a"}', value: 1}
  - name: an expired certificate is critical until it is replaced
    interval: 1m
    input_series:
      - {series: 'precinto_tls_certificate_expiry_seconds{instance="a"}', values: 300x9 9000000x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="PrecintoCertificateExpires", instance="a"}', value: 1}
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="PrecintoCertificateExpires", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoCertificateExpired", instance="a"}', value: 1}
      - {expr: *firing, eval_time: 11m, exp_samples: []}
  - name: slow developments fire after an hour
    interval: 1m
    input_series:
      - {series: 'precinto_disk_free_bytes{instance="a"}', values: 100000-100x150}
      - {series: 'precinto_disk_free_bytes{instance="healthy"}', values: 100000-1x150}
      - {series: 'precinto_outstanding_time_seconds{instance="a"}', values: 1x150}
      - {series: 'precinto_outstanding_time_seconds{instance="healthy"}', values: 0x150}
      - {series: 'precinto_history_missing_blocks{instance="a"}', values: 500x150}
      - {series: 'precinto_history_replayed_height{instance="a"}', values: 7x150}
      - {series: 'precinto_history_missing_blocks{instance="healthy"}', values: 500x150}
      - {series: 'precinto_history_replayed_height{instance="healthy"}', values: 0+1x150}
      - {series: 'precinto_identity_days_left{instance="a"}', values: 29x150}
      - {series: 'precinto_identity_days_left{instance="healthy"}', values: 31x150}
    promql_expr_test:
      - {expr: *firing, eval_time: 55m, exp_samples: []}
      - expr: *firing
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="PrecintoDiskFillsUp", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoRecordsOutstanding", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoKeyExpires", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoHistoryIncomplete", instance="a"}', value: 1}
