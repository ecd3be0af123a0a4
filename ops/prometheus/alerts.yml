# Alert rules for a Precinto node; docs/METRICS.md says what to do about each.
# Scrape every node with its own instance label:
#   scrape_configs:
#     - job_name: precinto
#       scrape_interval: 15s
#       authorization: {credentials_file: /etc/prometheus/precinto-auditor.token}
#       static_configs: [{targets: ["127.0.0.1:8701"]}]
groups:
  - name: precinto
    rules:
      - alert: PrecintoDown
        expr: up{job="precinto"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not respond"}
      - alert: PrecintoNoLeader
        expr: precinto_raft_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no leader: no majority of voters is reachable"}
      - alert: PrecintoHistoryContradicted
        expr: increase(precinto_alarms_total{kind=~"contradiction|split"}[10m]) > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: members signed different histories; compare the evidence"}
      - alert: PrecintoMisconduct
        expr: precinto_misconduct > 0
        labels: {severity: critical}
        annotations: {summary: "node {{ $labels.node }} of {{ $labels.member }} has proven misconduct: see the evidence on {{ $labels.instance }}"}
      - alert: PrecintoBlockRefused
        expr: increase(precinto_alarms_total{kind=~"block|stalled"}[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a leader's block was refused; the leader's clock or software is faulty"}
      - alert: PrecintoModuleMissing
        expr: increase(precinto_alarms_total{kind="missing-module"}[2m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} executes no blocks: no peer supplies a contract module that it needs"}
      - alert: PrecintoDiskFull
        expr: precinto_disk_full == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} refuses writes: its disk is full"}
      - alert: PrecintoDiskFillsUp
        expr: predict_linear(precinto_disk_free_bytes[6h], 4 * 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the disk will be full within four days"}
      - alert: PrecintoNotWitnessed
        expr: precinto_witnessed_time_seconds > 0 and time() - precinto_witnessed_time_seconds > 900
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: no external witness has cosigned for 15 minutes"}
      - alert: PrecintoClockOff
        expr: precinto_clock_off == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: the clock is off by more than 10 seconds"}
      - alert: PrecintoClockDrifts
        expr: abs(quantile by (instance) (0.5, precinto_clock_offset_seconds)) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the clock is off by more than a second"}
      - alert: PrecintoPeerDisconnected
        expr: precinto_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is not connected to node {{ $labels.node }}"}
      - alert: PrecintoExecutionBehind
        expr: precinto_raft_lag > 64
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} executes blocks more slowly than the network commits them"}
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
        expr: increase(precinto_transactions_total{outcome="void"}[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the leader ordered invalid transactions"}
      - alert: PrecintoServerErrors
        expr: sum by (instance) (rate(precinto_http_requests_total{status="500"}[5m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} returns HTTP 500 errors; see its log"}
      - alert: PrecintoRecordsOutstanding
        expr: time() - (precinto_outstanding_time_seconds > 0) > 3600
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: records have been outstanding for over an hour (partner {{ $labels.partner }}, state {{ $labels.state }})"}
      - alert: PrecintoKeyExpires
        expr: precinto_identity_days_left < 30
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "key {{ $labels.key }} ({{ $labels.roles }}) expires in {{ $value | humanize }} days"}
      - alert: PrecintoElections
        expr: increase(precinto_raft_leader_changes_total[1h]) > 6
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the leader changes often"}
      - alert: PrecintoVaultDamaged
        expr: precinto_vault_defects > 0 or increase(precinto_alarms_total{kind="vault"}[10m]) > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: the vault is missing own records, is damaged or cannot be wiped; run precinto fsck"}
