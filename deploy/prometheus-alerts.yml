# Prometheus alert rules. Scrape each cluster as one job with "etcd" in its name.
# Each runbook_url is a section of the manual. A published release has complete links; in a checkout,
# prefix each path with the address of your copy.
groups:
  - name: etcdx
    rules:
      # Also fires when no member responds.
      - alert: EtcdQuorumLost
        expr: count by (job) (up{job=~".*etcd.*"}) unless count by (job) (etcd_server_has_leader == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No member of {{ $labels.job }} has a leader, and writes fail"
          runbook_url: docs/alerts.md#etcdquorumlost
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down"
          runbook_url: docs/alerts.md#etcdmemberdown
      # A pod that is not scheduled is no target, so it is not down.
      - alert: EtcdMemberMissing
        expr: max by (job) (count by (job, instance) (etcd_network_known_peers{job=~".*etcd.*"})) > count by (job) (up)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has members that are not scraped"
          runbook_url: docs/alerts.md#etcdmembermissing
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0 and on (job) etcd_server_has_leader == 1 unless etcdx_observer_lag_seconds
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader, but other members have one"
          runbook_url: docs/alerts.md#etcdnoleader
      - alert: EtcdFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m]) > 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} saw more than four leader changes in 15 minutes"
          runbook_url: docs/alerts.md#etcdfrequentelections
      - alert: EtcdAlarm
        expr: max by (job, alarm_type) (etcd_debugging_server_alarms{job=~".*etcd.*"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has a {{ $labels.alarm_type }} alarm, and writes fail"
          runbook_url: docs/alerts.md#etcdalarm
      - alert: EtcdSlowFsync
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 of WAL fsync on {{ $labels.instance }} exceeds 100 ms"
          runbook_url: docs/alerts.md#etcdslowfsync
      - alert: EtcdMemberStalled
        expr: etcdx_log_write_seconds > 5 or etcdx_stall_seconds > 5 or etcdx_member_silent_seconds > 5
        labels: { severity: critical }
        annotations:
          summary: "The disk or the main thread of {{ $labels.instance }} is stalled"
          runbook_url: docs/alerts.md#etcdmemberstalled
      # Only --early-apply has a limit. Without the flag, a leader sends at most 8 MiB ahead.
      - alert: EtcdWalBacklog
        expr: etcdx_wal_backlog_bytes > clamp_max((etcdx_wal_backlog_limit_bytes > 0) / 2, 8 * 1024 * 1024)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The WAL of {{ $labels.instance }} is behind, so the quorum cannot use this member"
          runbook_url: docs/alerts.md#etcdwalbacklog
      # The reason can change while the fault lasts, which must not restart the wait.
      - alert: EtcdRedirectingClients
        expr: max without (reason) (etcdx_redirecting_clients) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot serve, and redirects its clients"
          runbook_url: docs/alerts.md#etcdredirectingclients
      # A member reports corruption for a day, also after its repair.
      - alert: EtcdCorruptionDetected
        expr: time() - etcdx_corruption_detected_seconds < 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} has found corruption in {{ $labels.file }}; check its disk"
          runbook_url: docs/alerts.md#etcdcorruptiondetected
      - alert: EtcdMemberRejoined
        expr: etcdx_last_rejoin_seconds > 0 and time() - etcdx_last_rejoin_seconds < 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost its data, and rejoined under a new ID; check its data directory"
          runbook_url: docs/alerts.md#etcdmemberrejoined
      - alert: EtcdStoreCorrupt
        expr: etcdx_store_corrupt == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} serves with a corrupt store that its peers cannot repair"
          runbook_url: docs/alerts.md#etcdstorecorrupt
      - alert: EtcdScrubOverdue
        expr: etcdx_scrub_overdue_seconds > 600
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not verified its store within --scrub-interval"
          runbook_url: docs/alerts.md#etcdscruboverdue
      - alert: EtcdEventLoopDelay
        expr: etcdx_event_loop_delay_seconds{quantile="1"} > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is repeatedly blocked for more than 500 ms"
          runbook_url: docs/alerts.md#etcdeventloopdelay
      - alert: EtcdQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"} / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its quota"
          runbook_url: docs/alerts.md#etcdquotanearlyfull
      - alert: EtcdStoreFileTooLarge
        expr: etcd_mvcc_db_total_size_in_bytes > etcdx_store_file_bound_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The store's file of {{ $labels.instance }} exceeds its bound"
          runbook_url: docs/alerts.md#etcdstorefiletoolarge
      - alert: EtcdDiskNearlyFull
        expr: etcdx_disk_used_bytes / (etcdx_disk_limit_bytes > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 80% full"
          runbook_url: docs/alerts.md#etcddisknearlyfull
      # The pages in use are the file without its free pages.
      - alert: EtcdNoSpaceForCopy
        expr: >-
          (etcdx_disk_limit_bytes > 0) - etcdx_disk_used_bytes
          < 1.1 * (etcdx_store_file_bytes - etcd_mvcc_db_total_size_in_bytes + etcd_mvcc_db_total_size_in_use_in_bytes)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no space for a second copy of its store, so it cannot defragment or catch up by a snapshot"
          runbook_url: docs/alerts.md#etcdnospaceforcopy
      - alert: EtcdPrefixQuotaNearlyFull
        expr: max by (job, prefix) (etcdx_prefix_used_bytes / etcdx_prefix_quota_bytes) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.prefix }} in {{ $labels.job }} uses more than 80% of its quota"
          runbook_url: docs/alerts.md#etcdprefixquotanearlyfull
      - alert: EtcdQuotaRejectsWrites
        expr: increase(etcdx_quota_exceeded_requests_total{action="rejected"}[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} rejects writes because of a quota: {{ $labels.rule }}"
          runbook_url: docs/alerts.md#etcdquotarejectswrites
      - alert: EtcdMemoryNearlyFull
        expr: etcdx_memory_used_bytes / etcdx_memory_limit_bytes > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 90% of its memory limit"
          runbook_url: docs/alerts.md#etcdmemorynearlyfull
      - alert: EtcdCertificateExpiring
        expr: etcdx_certificate_not_after_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} expires within 14 days"
          runbook_url: docs/alerts.md#etcdcertificateexpiring
      # Before the first backup, the age counts from the members' start.
      - alert: EtcdBackupTooOld
        expr: >-
          time() - (max by (job) (etcdx_last_backup_seconds > 0) or min by (job) (process_start_time_seconds))
          > 2 * max by (job) (etcdx_backup_interval_seconds > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has saved no backup for two intervals"
          runbook_url: docs/alerts.md#etcdbackuptooold
      - alert: EtcdBackupFailing
        expr: etcdx_backup_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails to save or upload backups"
          runbook_url: docs/alerts.md#etcdbackupfailing
      - alert: EtcdBackupTimelineAmbiguous
        expr: max by (job) (etcdx_backup_timeline_ambiguous) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A restore of the latest state of {{ $labels.job }} would be refused, or use another timeline"
          runbook_url: docs/alerts.md#etcdbackuptimelineambiguous
      - alert: EtcdArchiveFailing
        expr: etcdx_archive_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write or upload its archive"
          runbook_url: docs/alerts.md#etcdarchivefailing
      - alert: EtcdArchiveGap
        expr: >-
          etcdx_archive_unprotected == 1
          or time() - max without (revisions) (etcdx_archive_gap_seconds) < 3600
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.instance }} has a new gap"
          runbook_url: docs/alerts.md#etcdarchivegap
      - alert: EtcdBackupBehind
        expr: etcdx_backup_lag_seconds > 30 or time() - etcdx_backup_restorable_seconds > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The backups of {{ $labels.instance }} lack the recent writes"
          runbook_url: docs/alerts.md#etcdbackupbehind
      # A pod that is gone is no target, so it is not down.
      - alert: EtcdBackupStopped
        expr: count by (job) (last_over_time(etcdx_backup_revision[1d])) unless count by (job) (etcdx_backup_revision)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcdx backup of {{ $labels.job }} is not running"
          runbook_url: docs/alerts.md#etcdbackupstopped
      # Any member's upload is enough.
      - alert: EtcdBucketBehind
        expr: >-
          min by (job) (etcdx_bucket_lag_seconds and etcdx_bucket_interval_seconds > 0)
          > 2 * max by (job) (etcdx_bucket_interval_seconds) + 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The bucket of {{ $labels.job }} cannot restore the recent writes"
          runbook_url: docs/alerts.md#etcdbucketbehind
      - alert: EtcdAuditLogFailing
        expr: >-
          etcdx_audit_failing == 1
          or increase(etcdx_audit_dropped_records_total[10m]) > 0
          or increase(etcdx_audit_rejected_requests_total[10m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
          runbook_url: docs/alerts.md#etcdauditlogfailing
      - alert: EtcdObserverBehind
        expr: etcdx_observer_lag_seconds > 30 or time() - etcdx_observer_restorable_seconds > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The backups of the observer {{ $labels.instance }} lack the recent writes"
          runbook_url: docs/alerts.md#etcdobserverbehind
      - alert: EtcdObserverProblem
        expr: etcdx_observer_problem == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The observer {{ $labels.instance }} reports the problem {{ $labels.kind }}"
          runbook_url: docs/alerts.md#etcdobserverproblem
      - alert: EtcdObserverVotersDiffer
        expr: etcdx_observer_odd_voter == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} has other data than the other voters of {{ $labels.job }}"
          runbook_url: docs/alerts.md#etcdobservervotersdiffer
      - alert: EtcdObserverNotComparing
        expr: >-
          increase(etcdx_observer_comparisons_total{result="not_made"}[90m]) > 0
          unless ignoring (result) increase(etcdx_observer_comparisons_total{result!="not_made"}[90m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The observer {{ $labels.instance }} cannot compare its data with the voters'"
          runbook_url: docs/alerts.md#etcdobservernotcomparing
