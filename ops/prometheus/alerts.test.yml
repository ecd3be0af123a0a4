# Unit tests of alerts.yml. Each check lists all alerts that fire at that time.
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: a problem fires while it lasts, unless it is an election
    interval: 15s
    input_series:
      - {series: 'precinto_problems{instance="a", code="cut-off", severity="critical"}', values: 0x4 1x12 0x8}
      - {series: 'precinto_problems{instance="b", code="backup-overdue", severity="warning"}', values: 0x4 1x12 0x8}
      - {series: 'precinto_problems{instance="c", code="no-leader", severity="critical"}', values: 0x11 1 0x12}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 1m, exp_samples: []}
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="PrecintoCriticalProblem", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoProblem", instance="b"}', value: 1}
      - {expr: *firing, eval_time: 5m, exp_samples: []}
  - name: a first increment is not missed
    interval: 1m
    input_series:
      - {series: 'precinto_transactions_total{instance="from-zero", outcome="void"}', values: 0x20 1x20}
      - {series: 'precinto_transactions_total{instance="new-series", outcome="void"}', values: _x21 1x20}
      - {series: 'precinto_transactions_total{instance="restarted", outcome="void"}', values: 1x40}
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
          - {labels: '{alertname="PrecintoServerErrors", instance="new-series"}', value: 1}
          - {labels: '{alertname="PrecintoServerErrors", instance="known-series"}', value: 1}
      - {expr: *firing, eval_time: 33m, exp_samples: []}
  - name: unhealthy values fire, and healthy values do not
    interval: 1m
    input_series:
      - {series: 'up{instance="a", job="precinto"}', values: 1x20 0x20}
      - {series: 'precinto_clock_offset_seconds{instance="a"}', values: 0.5x20 2x20}
      - {series: 'precinto_raft_follower_lag{instance="a"}', values: 1000x20 1001x20}
      - {series: 'precinto_storage_write_stalled{instance="a"}', values: 0x20 1x20}
      - {series: 'precinto_raft_leader_changes_total{instance="a"}', values: 0x20 1+1x20}
      - {series: 'precinto_witnessed_time_seconds{instance="a"}', values: 0x16 1000x24}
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
          - {labels: '{alertname="PrecintoClockDrifts", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoFollowerBehind", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoWriteStall", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoElections", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoNotWitnessed", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoSlowDisk", instance="a"}', value: 1}
  - name: an expired certificate is critical until it is replaced
    interval: 1m
    input_series:
      - {series: 'precinto_tls_certificate_expiry_seconds{instance="a"}', values: 300x9 9000000x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="PrecintoCertificateExpired", instance="a"}', value: 1}
      - {expr: *firing, eval_time: 11m, exp_samples: []}
  - name: slow developments fire after an hour
    interval: 1m
    input_series:
      - {series: 'precinto_disk_free_bytes{instance="a"}', values: 100000-100x150}
      - {series: 'precinto_disk_free_bytes{instance="healthy"}', values: 100000-1x150}
    promql_expr_test:
      - {expr: *firing, eval_time: 55m, exp_samples: []}
      - expr: *firing
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="PrecintoDiskFillsUp", instance="a"}', value: 1}
  - name: a model's warning and its uncovered training records fire after ten minutes
    interval: 1m
    input_series:
      - {series: 'precinto_model_warning{instance="a", code="worse-than-card"}', values: 0x4 1x15}
      - {series: 'precinto_model_training_records{instance="a", state="all"}', values: 100x20}
      - {series: 'precinto_model_training_records{instance="a", state="uncovered"}', values: 4x4 5x15}
      - {series: 'precinto_model_training_records{instance="none", state="all"}', values: 0x20}
      - {series: 'precinto_model_training_records{instance="none", state="uncovered"}', values: 0x20}
    promql_expr_test:
      - {expr: *firing, eval_time: 13m, exp_samples: []}
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="PrecintoModelWarning", instance="a"}', value: 1}
          - {labels: '{alertname="PrecintoModelDataUncovered", instance="a"}', value: 1}
