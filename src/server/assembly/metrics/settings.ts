// SPDX-License-Identifier: Apache-2.0

import { durationText } from "../../../base/duration-text.ts";
import { createSha256 } from "../../../platform/sha256.ts";
import type { AutoCompactionConfig, ServerConfig } from "../../config/index.ts";
import type { MetricRegistry } from "../../telemetry/index.ts";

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
      "prefix-quotas": rulesText(prefixes.map(({ text }) => text)),
      "quota-mode": isEnforced ? "enforce" : "log",
    };
    for (const [name, value] of Object.entries(settings)) emit(1, name, `${value || "off"}`);
  });
}

/** The rules themselves may be long, and name tenants. */
function rulesText(rules: readonly string[]): string {
  if (rules.length === 0) return "off";
  const digest = createSha256();
  digest.update(Buffer.from(rules.join()));
  return `${rules.length} with the hash ${Buffer.from(digest.finish()).toString("hex", 0, 6)}`;
}

function compactionText(config: AutoCompactionConfig): string {
  if (config.mode === "periodic") return durationText(config.periodMs);
  return config.mode === "revision" ? `${config.retention} revisions` : "off";
}
