// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import { siBytes } from "../../../base/si-bytes.ts";

const CALLER = "assembly/logs/quota-log.ts";
/** etcd's recommended maximum; a larger quota only causes a warning. */
const QUOTA_BYTES_SUGGESTED_MAX = 8 * 1024 * 1024 * 1024;

/** Logs the quota. `bytes` is the effective one, below zero for none. */
export function logQuota(logger: Logger, bytes: number, configuredBytes: number): void {
  const fields = { "quota-name": "v3-applier", "quota-size-bytes": bytes };
  if (bytes < 0) {
    logger.log("info", CALLER, "disabled backend quota", fields);
    return;
  }
  const sized = { ...fields, "quota-size": siBytes(bytes) };
  if (bytes > QUOTA_BYTES_SUGGESTED_MAX) {
    logger.log("warn", CALLER, "quota exceeds the maximum value", {
      ...sized,
      "quota-maximum-size-bytes": QUOTA_BYTES_SUGGESTED_MAX,
      "quota-maximum-size": siBytes(QUOTA_BYTES_SUGGESTED_MAX),
    });
  }
  const suffix = configuredBytes === 0 ? " with default value" : "";
  logger.log("info", CALLER, `enabled backend quota${suffix}`, sized);
}
