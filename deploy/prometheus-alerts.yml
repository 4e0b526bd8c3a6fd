# Prometheus alert rules for members that are scraped as the job "etcd". See docs/monitoring.md.
groups:
  - name: etcdx
    rules:
      - alert: EtcdMemberDown
        expr: up{job="etcd"} == 0
        for: 3m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is down" }
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has no leader; the quorum may be lost" }
      - alert: EtcdFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 3
        labels: { severity: warning }
        annotations: { summary: "More than three leader changes in 15 minutes" }
      - alert: EtcdAlarm
        expr: etcd_debugging_server_alarms > 0
        labels: { severity: critical }
        annotations: { summary: "A NOSPACE or CORRUPT alarm is active, and writes fail" }
      - alert: EtcdSlowFsync
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The p99 of WAL fsync on {{ $labels.instance }} exceeds 100 ms" }
      - alert: EtcdMemberStalled
        expr: etcdx_log_write_seconds > 5 or etcdx_member_silent_seconds > 5
        labels: { severity: critical }
        annotations: { summary: "The disk or the main thread of {{ $labels.instance }} is stalled" }
      - alert: EtcdEventLoopDelay
        expr: etcdx_event_loop_delay_seconds{quantile="1"} > 0.5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} was blocked for more than 500 ms" }
      - alert: EtcdQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} uses more than 80% of its quota" }
      - alert: EtcdDiskNearlyFull
        expr: etcdx_disk_used_bytes / etcdx_disk_limit_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.instance }} is more than 80% full" }
      - alert: EtcdCertificateExpiring
        expr: etcdx_certificate_not_after_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations: { summary: "A certificate of {{ $labels.instance }} expires within 14 days" }
      # The threshold is twice the default --backup-interval. Remove the rule without --backup-dir.
      - alert: EtcdBackupTooOld
        expr: time() - max by (job) (etcdx_last_backup_seconds) > 2 * 3600
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "No backup was saved in two hours" }
      - alert: EtcdBackupFailing
        expr: etcdx_backup_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} fails to save or upload backups" }
