// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { BackupConfig } from "../../recovery/files/index.ts";
import type { BackupStatus } from "../../recovery/save/index.ts";
import type { MetricRegistry } from "./metrics.ts";

interface Sources {
  readonly metrics: MetricRegistry;
  readonly config: { readonly backups?: BackupConfig | undefined };
  readonly clock: Clock;
  readonly backupStatus: BackupStatus;
}

export function collectBackups({ metrics, config, clock, backupStatus }: Sources): void {
  metrics.collect("etcdx_last_backup_seconds", () => backupStatus.latestMs / 1000);
  metrics.collect("etcdx_backup_interval_seconds", () => (config.backups?.intervalMs ?? 0) / 1000);
  metrics.collect("etcdx_backup_failing", () => Number(backupStatus.isFailing));
  metrics.collect("etcdx_backup_failures_total", () => backupStatus.allFailures);
  metrics.collect("etcdx_backup_timeline_ambiguous", () =>
    Number(backupStatus.isAmbiguous.directory || backupStatus.isAmbiguous.bucket),
  );
  metrics.collect("etcdx_bucket_lag_seconds", () => (backupStatus.bucketLag?.ms ?? 0) / 1000);
  metrics.collect("etcdx_bucket_interval_seconds", () => {
    const { bucket = "", intervalMs = 0, archiveIntervalMs = intervalMs } = config.backups ?? {};
    return bucket === "" ? 0 : archiveIntervalMs / 1000;
  });
  metrics.collect("etcdx_archive_failing", () => Number(backupStatus.isArchiveFailing));
  metrics.collect("etcdx_archive_gaps_total", () => backupStatus.archive.gaps);
  metrics.collect("etcdx_archive_lag_seconds", () => {
    const nowMs = clock.unixMs();
    const { archive, lacksSnapshot, snapshot } = backupStatus;
    const sinceMs = Math.min(
      archive.waitingSinceMs ?? nowMs,
      lacksSnapshot ? snapshot.unixMs : nowMs,
    );
    return Math.max(nowMs - sinceMs, 0) / 1000;
  });
  metrics.collect("etcdx_archive_unprotected", () => Number(backupStatus.isUnprotected));
  metrics.collectEach("etcdx_archive_gap_seconds", (emit) => {
    for (const { firstRevision, lastRevision, unixMs } of backupStatus.gaps)
      emit(unixMs / 1000, `${firstRevision}-${lastRevision}`);
  });
}
