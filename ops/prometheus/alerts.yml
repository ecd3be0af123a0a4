# Alert rules for a Precinto node. docs/operating/METRICS.md and docs/operating/OPERATIONS.md say what to do about each.
# prometheus.yml shows how to scrape the nodes; `promtool test rules alerts.test.yml` tests the rules.
groups:
  - name: precinto
    rules:
      # This series exists for ten minutes after an event. increase() alone misses an event before the first scrape
      # (second term), and one after a restart that brings the counter back to its old value (third term).
      - record: precinto:void_transactions:recent
        expr: >-
          increase(precinto_transactions_total{outcome="void"}[10m]) > 0
          or (precinto_transactions_total{outcome="void"} > 0 unless last_over_time(precinto_transactions_total{outcome="void"}[1d] offset 10m))
          or (precinto_transactions_total{outcome="void"} > 0 and on (job, instance) time() - process_start_time_seconds < 600)
      - alert: PrecintoDown
        expr: up{job="precinto"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not respond"}
      # The node keeps the list of its problems. The delay lets an election or a restart pass.
      - alert: PrecintoCriticalProblem
        expr: precinto_problems{severity="critical"} > 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has the problem {{ $labels.code }}: run precinto status"}
      - alert: PrecintoProblem
        expr: precinto_problems{severity="warning"} > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has the problem {{ $labels.code }}: run precinto status"}
      - alert: PrecintoDiskFillsUp
        expr: predict_linear(precinto_disk_free_bytes[6h], 4 * 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the disk will be full within four days"}
      - alert: PrecintoNotWitnessed
        expr: precinto_witnessed_time_seconds > 0 and time() - precinto_witnessed_time_seconds > 900
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: no external witness has cosigned for 15 minutes"}
      - alert: PrecintoClockDrifts
        expr: abs(quantile by (instance) (0.5, precinto_clock_offset_seconds)) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the clock is off by more than a second"}
      - alert: PrecintoFollowerBehind
        expr: precinto_raft_follower_lag > 1000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "node {{ $labels.node }} is more than 1,000 Raft entries behind the leader"}
      - alert: PrecintoSlowDisk
        expr: histogram_quantile(0.99, rate(precinto_log_write_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: p99 latency of synced Raft log writes is over 100 ms"}
      - alert: PrecintoWriteStall
        expr: precinto_storage_write_stalled == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the store {{ $labels.store }} stalls writes"}
      - alert: PrecintoVoidTransactions
        expr: precinto:void_transactions:recent
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the leader ordered invalid transactions"}
      - alert: PrecintoServerErrors
        expr: >-
          sum by (instance) (
            rate(precinto_http_requests_total{status="500"}[5m]) > 0
            or (precinto_http_requests_total{status="500"} unless last_over_time(precinto_http_requests_total{status="500"}[1d] offset 5m))
          )
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} returns HTTP 500 errors; see its log"}
      - alert: PrecintoElections
        expr: increase(precinto_raft_leader_changes_total[1h]) > 6
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the leader changes often"}
      - alert: PrecintoCertificateExpired
        expr: precinto_tls_certificate_expiry_seconds < time()
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: the TLS certificate has expired"}
      - alert: PrecintoModelWarning
        expr: precinto_model_warning == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a model in use has the warning {{ $labels.code }}; see `precinto model list`"}
      - alert: PrecintoModelDataUncovered
        expr: >-
          precinto_model_training_records{state="uncovered"}
          / ignoring (state) precinto_model_training_records{state="all"} >= 0.05
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a model in use was trained on records that may no longer be used; see `precinto model list`"}
