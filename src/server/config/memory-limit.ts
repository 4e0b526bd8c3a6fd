// SPDX-License-Identifier: Apache-2.0

import { parseByteSize } from "./byte-size.ts";
import type { Settings } from "./settings.ts";

/** No member starts in less; a smaller value most likely lacks its unit. */
const LIMIT_BYTES_MIN = 64 * 1024 * 1024;

/** `--memory-limit` in bytes; 0 if the limit is that of the cgroup or the machine. */
export function readMemoryLimit(settings: Settings): number {
  return parseByteSize(settings.text("memory-limit")) ?? 0;
}

export function memoryLimitProblem(settings: Settings): string | undefined {
  const text = settings.text("memory-limit");
  const bytes = text === "" ? 0 : parseByteSize(text);
  if (bytes === 0 || (bytes !== undefined && bytes >= LIMIT_BYTES_MIN)) return undefined;
  return `--memory-limit must be a size of 64MiB or more, such as 512MiB or 2GiB (got ${JSON.stringify(text)})`;
}
