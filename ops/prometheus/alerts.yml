# Alert rules for a Precinto node. docs/operating/METRICS.md and docs/operating/OPERATIONS.md say what to do about each.
# prometheus.yml shows how to scrape the nodes; `promtool test rules alerts.test.yml` tests the rules.
groups:
  - name: precinto
    rules:
      # These series exist for ten minutes after an event. increase() alone misses an event before the first scrape
      # (second term), and one after a restart that brings the counter back to its old value (third term).
      - record: precinto:alarms:recent
        expr: >-
          increase(precinto_alarms_total[10m]) > 0
          or (precinto_alarms_total > 0 unless last_over_time(precinto_alarms_total[1d] offset 10m))
          or (precinto_alarms_total > 0 and on (job, instance) time() - process_start_time_seconds < 600)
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
      - alert: PrecintoNoLeader
        expr: precinto_raft_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no leader: no majority of voters is reachable"}
      - alert: PrecintoHistoryContradicted
        expr: precinto:alarms:recent{kind=~"contradiction|split"}
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: members signed different histories; compare the evidence"}
      - alert: PrecintoMisconduct
        expr: precinto_misconduct > 0
        labels: {severity: critical}
        annotations: {summary: "node {{ $labels.node }} of {{ $labels.member }} has proven misconduct: see the evidence on {{ $labels.instance }}"}
      - alert: PrecintoSealStuck
        expr: precinto_seal_stuck == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: a change of signers is not sealed, which stops new proofs; see `precinto status`"}
      - alert: PrecintoHistoryRefused
        expr: precinto:alarms:recent{kind="history"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} failed to verify or store earlier blocks; see its log"}
      - alert: PrecintoHistoryIncomplete
        expr: >-
          precinto_history_missing_blocks > 0
          and changes(precinto_history_missing_blocks[30m]) == 0
          and changes(precinto_history_replayed_height[30m]) == 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} lacks earlier blocks, and no peer or archive supplies them"}
      - alert: PrecintoBlockRefused
        expr: precinto:alarms:recent{kind=~"block|stalled"}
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
      - alert: PrecintoWitnessMissing
        expr: precinto_witnesses_missing > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a configured witness does not cosign; see the log"}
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
        expr: precinto_vault_defects > 0 or precinto:alarms:recent{kind="vault"}
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: the vault is missing own records, is damaged or cannot be wiped; run precinto fsck"}
      - alert: PrecintoTwoBlocks
        expr: precinto:alarms:recent{kind="two-blocks"}
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: received two different blocks for one log position; check the evidence"}
      - alert: PrecintoPeerMessageDropped
        expr: precinto:alarms:recent{kind=~"raft-message|bad-checkpoint|checkpoint-within-block|malformed-gossip"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: dropped an invalid message ({{ $labels.kind }}); the log names the peer"}
      - alert: PrecintoSnapshotRefused
        expr: precinto:alarms:recent{kind="snapshot"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a peer offered an invalid snapshot; the log names the peer"}
      - alert: PrecintoSnapshotFailed
        expr: precinto:alarms:recent{kind="no-snapshot"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: failed to create the snapshot that a peer needs; see the log"}
      - alert: PrecintoRecordRefused
        expr: precinto:alarms:recent{kind="record"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: refused a partner's record; the log names the partner and the cause"}
      - alert: PrecintoQuotaReached
        expr: precinto:alarms:recent{kind="quota"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a member reached its hourly fetch limit; the log names the member"}
      - alert: PrecintoAccessReport
        expr: precinto:alarms:recent{kind="reading"}
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: a partner's access report is missing or shows unusually many reads"}
      - alert: PrecintoCertificateExpires
        expr: precinto_tls_certificate_expiry_seconds - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the TLS certificate expires within 14 days"}
      - alert: PrecintoCertificateExpired
        expr: precinto_tls_certificate_expiry_seconds < time()
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }}: the TLS certificate has expired"}
      - alert: PrecintoCertificateUnusable
        expr: precinto_tls_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }}: the TLS certificate or key on disk is unusable; see the log"}
