// SPDX-License-Identifier: Apache-2.0

import { counter, gauge, histogram, summary } from "./metric-spec.ts";

const call = ["grpc_type", "grpc_service", "grpc_method"] as const;
const handlingBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/**
 * Metrics of the libraries in etcd: the gRPC server, the process, the metrics handler. Those that
 * only a Node server has are named `etcdx_`.
 */
export const runtimeMetrics = {
  etcdx_audit_records_total: counter("Lines accepted for the audit log."),
  etcdx_audit_dropped_records_total: counter("Lines dropped because the audit buffer was full."),
  etcdx_audit_rejected_requests_total: counter(
    "Requests rejected because the audit log could not be written.",
  ),
  etcdx_server_log_dropped_lines_total: counter("Server log lines that an output did not accept."),
  etcdx_audit_failing: gauge("1 while writes to the audit log fail or stall, else 0."),
  etcdx_archive_failing: gauge("1 while this member fails to write or upload the archive, else 0."),
  etcdx_archive_gaps_total: counter("Times that this member's archive had to start a new chain."),
  etcdx_archive_lag_seconds: gauge("Age of the oldest applied entry that is not archived yet."),
  etcdx_archive_unprotected: gauge("1 while no backup follows a gap or deleted files, else 0."),
  etcdx_archive_gap_seconds: gauge(
    "The Unix time of the backup that follows these revisions, which the directory cannot restore.",
    ["revisions"],
  ),
  etcdx_backup_failing: gauge("1 while this member fails to save, keep or upload backups, else 0."),
  etcdx_backup_failures_total: counter("Failed attempts to save, upload or delete a backup."),
  etcdx_backup_interval_seconds: gauge("Time between scheduled backups; 0 without them."),
  etcdx_backup_lag_seconds: gauge("For how long etcdx backup has not been up to date."),
  etcdx_backup_restorable_seconds: gauge(
    "The Unix time up to which the directory of etcdx backup has all writes; 0 until that is known.",
  ),
  etcdx_backup_revision: gauge("The last revision that etcdx backup has received."),
  etcdx_backup_timeline_ambiguous: gauge(
    "1 if a restore of the latest state would be refused, or would use another timeline, else 0.",
  ),
  etcdx_bucket_interval_seconds: gauge("Time between uploads to --backup-to; 0 without a bucket."),
  etcdx_bucket_lag_seconds: gauge(
    "Age of the oldest applied entry that the bucket cannot restore.",
  ),
  etcdx_certificate_not_after_seconds: gauge(
    "Unix time at which the certificate of a port expires; port is client or peer.",
    ["port"],
  ),
  etcdx_compaction_backlog_rows: gauge(
    "Estimate of the rows that are compacted but not yet removed.",
  ),
  etcdx_index_backlog_bytes: gauge("Bytes of the key index that are not written to the store yet."),
  etcdx_quota_waiting_writes: gauge(
    "Writes that wait at the quota for a compaction to free space.",
  ),
  etcdx_quota_reserve_bytes: gauge("The part of the quota that --quota-reserve keeps; 0 for none."),
  etcdx_quota_exceeded_requests_total: counter(
    "Writes in the reserve or over a prefix quota, by rule; action is rejected or logged.",
    ["rule", "action"],
  ),
  etcdx_prefix_used_bytes: gauge(
    "Stored bytes, history included, of the 20 prefixes that are closest to their quotas.",
    ["prefix"],
  ),
  etcdx_prefix_quota_bytes: gauge("The quotas of the prefixes in etcdx_prefix_used_bytes.", [
    "prefix",
  ]),
  etcdx_build_info: gauge("Always 1; the labels have the release of etcdx.", ["version", "commit"]),
  etcdx_setting_info: gauge("Always 1; a setting that should be the same on all members.", [
    "name",
    "value",
  ]),
  etcdx_store_file_bytes: gauge("Size of the store's file, with the key index and free pages."),
  etcdx_store_file_bound_bytes: gauge(
    "Size within which the member keeps etcd_mvcc_db_total_size_in_bytes.",
  ),
  etcdx_corruption_detected_seconds: gauge(
    "Unix time at which this member last found corruption in one of its files; absent if never.",
    ["member", "file"],
  ),
  etcdx_last_rejoin_seconds: gauge(
    "Unix time at which this member last joined under a new ID, after losing its data; 0 if never.",
  ),
  etcdx_scrub_overdue_seconds: gauge(
    "By how much the current scrub of the store has exceeded --scrub-interval.",
  ),
  etcdx_store_corrupt: gauge(
    "1 while the member serves with a store in which it has found corruption or an unreadable page.",
  ),
  etcdx_last_scrub_seconds: gauge(
    "Unix time at which the last scrub of the store ended; 0 if none has since the start.",
  ),
  etcdx_store_checksums_complete: gauge("1 if every page of the store has a checksum, else 0."),
  etcdx_disk_used_bytes: gauge("Bytes in use on the disk of the data directory."),
  etcdx_disk_limit_bytes: gauge("Usable bytes on the disk of the data directory."),
  etcdx_disk_shortage: gauge(
    "1 while a full disk makes this member raise NOSPACE; a compaction can end the kind store, but not disk.",
    ["kind"],
  ),
  etcdx_event_loop_delay_seconds: summary(
    "Delay of the event loop in the last whole window of at least a minute, by quantile.",
  ),
  etcdx_main_thread_busy_ratio: gauge(
    "Share of the last minute in which the main thread was busy.",
  ),
  etcdx_advised_client_threads: gauge(
    "Client threads that would help this member, whose main thread stays busy; else 0.",
  ),
  etcdx_rate_limited_requests_total: counter(
    "Requests over a rate limit, by the rule's user or address; action is rejected, delayed or logged.",
    ["rule", "action"],
  ),
  etcdx_redirecting_clients: gauge(
    "1 while this member redirects its clients for this reason, else 0.",
    ["reason"],
  ),
  etcdx_redirected_calls_total: counter(
    "Calls that this member has rejected so that their clients use another member.",
    ["reason"],
  ),
  etcdx_observer_lag_seconds: gauge("For how long this observer has not been up to date."),
  etcdx_observer_restorable_seconds: gauge(
    "The Unix time up to which the backup directory has all writes; 0 until that is known.",
  ),
  etcdx_observer_comparisons_total: counter(
    "Compactions by the result of their comparison with the voters: equal, different or not_made.",
    ["result"],
  ),
  etcdx_observer_equal_seconds: gauge(
    "The time from the first start or the last difference to the last equal comparison.",
  ),
  etcdx_observer_equal_revisions: gauge(
    "Revisions that this observer has computed and found equal, since the last difference.",
  ),
  etcdx_observer_last_equal_revision: gauge(
    "The revision of the last comparison; 0 unless it was equal.",
  ),
  etcdx_observer_last_equal_seconds: gauge(
    "The Unix time of the last comparison; 0 unless it was equal.",
  ),
  etcdx_observer_last_v2_write_seconds: gauge(
    "The Unix time at which this observer last discarded a write of API v2; 0 for never.",
  ),
  etcdx_observer_odd_voter: gauge("1 for a voter that differs from the others.", ["member"]),
  etcdx_observer_problem: gauge("1 while this observer has this problem, else 0.", ["kind"]),
  etcdx_observer_peak_bytes: gauge("The most memory and disk that it has used.", ["resource"]),
  etcdx_oversized_revision_cancellations_total: counter(
    "Watchers that were canceled because the events of one revision exceed the memory limit.",
  ),
  etcdx_last_backup_seconds: gauge(
    "Unix time of the last good backup that this member knows of; 0 for none.",
  ),
  etcdx_log_write_seconds: gauge(
    "Age of the WAL write in progress, in seconds; 0 if there is none.",
  ),
  etcdx_stall_seconds: gauge(
    "For how long the WAL, the store or apply has been stalled, in seconds; 0 if none is.",
  ),
  etcdx_wal_backlog_bytes: gauge("Memory of the appends that wait for the WAL."),
  etcdx_wal_backlog_limit_bytes: gauge(
    "The WAL backlog at which this member stops applying entries early; 0 without --early-apply.",
  ),
  etcdx_connected_peers: gauge("Other members with Raft streams in both directions."),
  etcdx_early_elections_total: counter(
    "Times that this member did not wait for the election timeout, because the leader's process was gone.",
  ),
  etcdx_repeated_writes_total: counter(
    "Writes that this member proposed again, because they were lost with a leader.",
  ),
  etcdx_voters: gauge("Voting members that this member knows, itself included."),
  etcdx_memory_limit_bytes: gauge("Memory for which this member sizes its buffers."),
  etcdx_memory_owned_bytes: gauge("The parts of etcdx_memory_used_bytes, by owner.", ["owner"]),
  etcdx_memory_used_bytes: gauge(
    "Resident memory of the process, without mapped files; 0 if unknown.",
  ),
  grpc_server_started_total: counter("RPCs started.", call),
  grpc_server_handled_total: counter("RPCs completed, by status code.", [...call, "grpc_code"]),
  grpc_server_msg_received_total: counter("Messages received in RPCs.", call),
  grpc_server_msg_sent_total: counter("Messages sent in RPCs.", call),
  grpc_server_handling_seconds: histogram("Time spent on RPCs.", handlingBounds, call),
  process_cpu_seconds_total: counter("CPU time of the process, user and system, in seconds."),
  process_max_fds: gauge("File descriptors that the process may open."),
  process_network_receive_bytes_total: counter("Bytes received in the network namespace."),
  process_network_transmit_bytes_total: counter("Bytes sent in the network namespace."),
  process_open_fds: gauge("File descriptors that the process has open."),
  process_resident_memory_bytes: gauge("Memory of the process that is in RAM, in bytes."),
  process_start_time_seconds: gauge("Unix time at which the process began, in seconds."),
  process_virtual_memory_bytes: gauge("Address space of the process, in bytes."),
  process_virtual_memory_max_bytes: gauge("Address space that the process may use, in bytes."),
  promhttp_metric_handler_requests_in_flight: gauge("Scrapes in progress."),
  promhttp_metric_handler_requests_total: counter("Scrapes served, by HTTP status.", ["code"]),
} as const;
