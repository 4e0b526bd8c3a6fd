// SPDX-License-Identifier: Apache-2.0
//
// `/health` and `/metrics` of `etcdx backup`.

import { createServer } from "node:http";
import type { Clock } from "../../base/contracts/clock.ts";
import type { BackupConfig } from "../../recovery/files/index.ts";
import type { Recorder } from "../../recovery/record/index.ts";
import { CHECK_MS, HEALTHY_LAG_MS } from "../../recovery/record/index.ts";
import { BackupStatus } from "../../recovery/save/index.ts";
import { respond, respondError } from "../../server/http/index.ts";
import { type Listener, listen } from "../../server/net/index.ts";
import {
  collectBackups,
  collectProcessMetrics,
  METRICS_CONTENT_TYPE,
  MetricRegistry,
} from "../../server/telemetry/index.ts";

interface Monitored {
  readonly recorder: Recorder;
  readonly config: BackupConfig;
  readonly clock: Clock;
}

/** Rejects with a `ListenError`. The caller closes the listeners. */
export function serveMonitoring(
  urls: readonly string[],
  monitored: Monitored,
): Promise<Listener[]> {
  const server = createServer(({ url = "" }, response) => {
    const [path] = url.split("?");
    if (path === "/metrics")
      return respond(response, 200, METRICS_CONTENT_TYPE, metrics(monitored));
    if (path !== "/health") return respondError(response, 404, "404 page not found");
    const report = health(monitored);
    respond(response, report.reason === "" ? 200 : 503, "application/json", JSON.stringify(report));
  });
  // Starts Node's timeouts for requests, as a `listen` of this server would.
  server.emit("listening");
  return Promise.all(
    urls.map((url) => listen({ url, onSocket: (socket) => server.emit("connection", socket) })),
  );
}

function metrics({ recorder: { recording }, config, clock }: Monitored): string {
  // A new timeline has another status, so the registry is made for each scrape.
  const metrics = new MetricRegistry();
  const backupStatus = recording?.status ?? new BackupStatus();
  collectBackups({ metrics, config: { backups: config }, clock, backupStatus });
  collectProcessMetrics(metrics, clock);
  const lagMs = Math.min(recording?.lagMs ?? Infinity, 1000 * process.uptime());
  metrics.collect("etcdx_backup_lag_seconds", () => Math.max(lagMs - CHECK_MS, 0) / 1000);
  metrics.collect("etcdx_backup_restorable_seconds", () => (recording?.restorableMs ?? 0) / 1000);
  metrics.collect("etcdx_backup_revision", () => recording?.log.revision ?? 0);
  return metrics.format();
}

function health(monitored: Monitored) {
  const { restorableMs = 0, status } = monitored.recorder.recording ?? {};
  const reason = problemOf(monitored) ?? "";
  return {
    health: String(reason === ""),
    reason,
    restorableTo: restorableMs === 0 ? null : new Date(restorableMs).toISOString(),
    gaps: (status?.gaps ?? []).map((gap) => `${gap.firstRevision}-${gap.lastRevision}`),
  };
}

function problemOf({ recorder: { recording, problem }, config, clock }: Monitored) {
  if (recording === undefined || recording.lagMs > HEALTHY_LAG_MS)
    return problem ?? "the watch is behind the cluster";
  const { status, restorableMs } = recording;
  if (status.keepsTooFew)
    return "the volume fails to hold --backup-keep backups: free space there, or lower that flag";
  if (status.lacksFiles)
    return "backups or segments have been deleted or cut short, and no backup follows yet";
  if (status.isFailing) return "backups fail to be saved or uploaded; see the log";
  if (status.isArchiveFailing) return "the archive fails to be written or uploaded; see the log";
  if (status.isUnprotected) return "the archive has a gap, and no backup follows it yet";
  if (status.backupIndex === 0) return "the first backup is not saved yet";
  const isRecent = clock.unixMs() - restorableMs < (config.archiveIntervalMs ?? 0) + HEALTHY_LAG_MS;
  return isRecent ? undefined : "the backup directory lacks the recent writes";
}
