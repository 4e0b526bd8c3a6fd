// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { siBytes } from "../../base/si-bytes.ts";
import type { Backend } from "../../core/backend/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { sizeFields } from "./logs/store-log.ts";

const CALLER = "assembly/start-defragment.ts";

/** Defragments the store at the start if that frees enough space. */
export async function defragmentAtStart(
  { bootstrapDefragBytes: threshold }: ServerConfig,
  backend: Backend,
  logger: Logger,
): Promise<void> {
  if (threshold === 0) return;
  const free = backend.sizeBytes() - backend.sizeInUseBytes();
  if (free < threshold) {
    logger.log("info", CALLER, "Skipping defragmentation", {
      ...sizeFields(backend),
      "bootstrap-defrag-threshold-bytes": threshold,
      "bootstrap-defrag-threshold": siBytes(threshold),
    });
    return;
  }
  logger.log("info", CALLER, "defragmenting", sizeFields(backend));
  await backend.defragment();
  logger.log("info", CALLER, "finished defragmenting directory", sizeFields(backend));
}
