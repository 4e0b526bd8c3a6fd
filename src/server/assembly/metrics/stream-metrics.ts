// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import type { StreamObserver } from "../../grpc/index.ts";
import type { SendingObserver } from "../../replica/index.ts";
import type { MetricRegistry } from "../../telemetry/index.ts";

const CALLER = "assembly/metrics/stream-metrics.ts";
const FULL_LOG_INTERVAL_MS = 60_000;

/** Observers of watch streams and lease renewals. */
export interface StreamObservers {
  readonly watch: Omit<StreamObserver, "readFailed">;
  readonly watchEvents: SendingObserver;
  readonly keepAliveReceiveFailed: () => void;
}

/**
 * Histograms of sending on watch streams, and failures of streams. etcd times every response with
 * events by itself; here those of one batch are timed together, and each counts with its share.
 */
export function streamMetrics(
  registry: MetricRegistry,
  clock: Clock,
  logger: Logger,
): StreamObservers {
  const loop = "etcd_debugging_server_watch_send_loop_";
  const responses = registry.histogram(`${loop}watch_stream_duration_seconds`);
  const perEvent = registry.histogram(`${loop}watch_stream_duration_per_event_seconds`);
  const control = registry.histogram(`${loop}control_stream_duration_seconds`);
  const progress = registry.histogram(`${loop}progress_duration_seconds`);
  const failures = registry.labeledCounter("etcd_network_server_stream_failures_total");
  const oversized = registry.counter("etcdx_oversized_revision_cancellations_total");
  let loggedRevision = 0;
  let loggedFullMs = Number.NEGATIVE_INFINITY;
  const nowMs = (): number => clock.monotonicMs();
  return {
    watch: {
      nowMs,
      controlSent: (tookMs) => control.observe(tookMs / 1000),
      progressed: (tookMs) => progress.observe(tookMs / 1000),
      receiveFailed: () => failures.child("receive", "watch").inc(),
      tooManyWatchers: (watcherCount, peerAddress) => {
        if (nowMs() - loggedFullMs < FULL_LOG_INTERVAL_MS) return;
        loggedFullMs = nowMs();
        const message =
          "rejected a watcher: too many watchers; fix the client that does not cancel its watches, or raise --memory-limit";
        const fields = { "watchers-on-stream": watcherCount, "remote-addr": peerAddress ?? "" };
        logger.log("warn", CALLER, message, fields);
      },
      revisionTooLarge: (revision, bytesMax, peerAddress) => {
        oversized.inc();
        // One revision may cancel thousands of watchers.
        if (revision === loggedRevision) return;
        loggedRevision = revision;
        const message =
          "canceled a watcher: the events of one revision exceed the limit; raise --memory-limit, or write less at once";
        logger.log("warn", CALLER, message, {
          revision,
          "limit-bytes": bytesMax,
          "remote-addr": peerAddress ?? "",
        });
      },
    },
    watchEvents: {
      nowMs,
      sent: (tookMs, responseCount, eventCount) => {
        responses.observeMany(tookMs / 1000 / responseCount, responseCount);
        perEvent.observeMany(tookMs / 1000 / Math.max(eventCount, 1), responseCount);
      },
    },
    keepAliveReceiveFailed: () => failures.child("receive", "lease-keepalive").inc(),
  };
}
