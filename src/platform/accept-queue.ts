// SPDX-License-Identifier: Apache-2.0
//
// Node accepts one connection for each listener in one iteration of the event loop. A busy member with
// iterations of 100 ms would accept ten a second, and leave the others in the kernel's queue (ADR 82).

import { constants } from "node:fs";
import type { Server } from "node:net";
import { foreignFunctions } from "./c-library.ts";

/** Linux's SOCK_NONBLOCK and SOCK_CLOEXEC. */
const FLAGS = constants.O_NONBLOCK | 0o2000000;

let accept: ((listener: number) => number) | undefined;

function bindAccept(): (listener: number) => number {
  try {
    const ffi = process.platform === "linux" ? foreignFunctions() : undefined;
    const library = ffi?.dlopen(null, {
      accept4: { arguments: ["int32", "pointer", "pointer", "int32"], return: "int32" },
    });
    return (listener) => library?.functions.accept4(listener, null, null, FLAGS) ?? -1;
  } catch {
    return () => -1;
  }
}

/**
 * Accepts one more connection without waiting, and returns its descriptor. Undefined if none is queued,
 * after an error, and without Linux or `node:ffi`: Node then tries in the next iteration.
 */
export function acceptQueued(server: Server): number | undefined {
  accept ??= bindAccept();
  const descriptor = accept((server as { _handle?: { fd?: number } })._handle?.fd ?? -1);
  return descriptor < 0 ? undefined : descriptor;
}
