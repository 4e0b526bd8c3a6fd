// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import type { ServerConfig } from "../../config/index.ts";

const CALLER = "assembly/logs/quota-log.ts";
/** etcd's recommended maximum, and the tested size in docs/reference/tuning.md. A larger quota only causes a warning. */
const QUOTA_BYTES_SUGGESTED_MAX = { etcd: 8 * 2 ** 30, etcdx: 20e9 };

/** Logs the quota. `bytes` is the effective one, below zero for none. */
export function logQuota(
  logger: Logger,
  bytes: number,
  { quotaBackendBytes, isCalledEtcd }: Pick<ServerConfig, "quotaBackendBytes" | "isCalledEtcd">,
): void {
  const fields = { "quota-name": "v3-applier", "quota-size-bytes": bytes };
  if (bytes < 0) {
    logger.log("info", CALLER, "disabled backend quota", fields);
    return;
  }
  const sized = { ...fields, "quota-size": siBytes(bytes) };
  const bytesMax = QUOTA_BYTES_SUGGESTED_MAX[isCalledEtcd ? "etcd" : "etcdx"];
  if (bytes > bytesMax) {
    logger.log("warn", CALLER, "quota exceeds the maximum value", {
      ...sized,
      "quota-maximum-size-bytes": bytesMax,
      "quota-maximum-size": siBytes(bytesMax),
    });
  }
  const suffix = quotaBackendBytes === 0 ? " with default value" : "";
  logger.log("info", CALLER, `enabled backend quota${suffix}`, sized);
}
