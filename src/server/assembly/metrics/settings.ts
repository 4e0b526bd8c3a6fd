// SPDX-License-Identifier: Apache-2.0

import { durationText } from "../../../base/duration-text.ts";
import type { AutoCompactionConfig, ServerConfig } from "../../config/index.ts";
import type { MetricRegistry } from "../../observe/index.ts";

/** The settings that `etcdx doctor` compares between members. Anybody can read them, so none is secret. */
export function collectSettings(
  metrics: MetricRegistry,
  live: { readonly current: ServerConfig },
): void {
  metrics.collectEach("etcdx_setting_info", (emit) => {
    const config = live.current;
    const { reserve, prefixes, isEnforced } = config.quotaRules;
    const settings = {
      "heartbeat-interval": config.heartbeatIntervalMs,
      "election-timeout": config.electionTimeoutMs,
      "max-request-bytes": config.maxRequestBytes,
      "max-txn-ops": config.maxTxnOps,
      "auto-compaction": compactionText(config.autoCompaction),
      "quota-reserve": reserve && ("share" in reserve ? `${reserve.share * 100}%` : reserve.bytes),
      "prefix-quotas": prefixes.map(({ text }) => text).join(),
      "quota-mode": isEnforced ? "enforce" : "log",
    };
    for (const [name, value] of Object.entries(settings)) emit(1, name, `${value || "off"}`);
  });
}

function compactionText(config: AutoCompactionConfig): string {
  if (config.mode === "periodic") return durationText(config.periodMs);
  return config.mode === "revision" ? `${config.retention} revisions` : "off";
}
