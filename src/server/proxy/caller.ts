// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { CallOptions } from "../../client/index.ts";
import type { CallInfo } from "../h2/index.ts";

/** The metadata of a caller for the cluster: its identity, and whether it requires a leader. */
const PASSED_ON = ["token", "authorization", "hasleader", "client-api-version"] as const;
/** The characters allowed in metadata. */
const PRINTABLE = /^[\x20-\x7e]+$/;

/** Cached results of one caller are never given to another. */
export interface Caller {
  /** Equal for calls that the cluster cannot tell apart. */
  readonly key: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export function callerOf({ metadata }: CallInfo): Caller {
  const fields = PASSED_ON.flatMap((name) => {
    const value = metadata.get(name) ?? "";
    return PRINTABLE.test(value) ? [[name, value] as const] : [];
  });
  return callerWith(Object.fromEntries(fields));
}

export function callerWith(metadata: Caller["metadata"]): Caller {
  const fields = Object.entries(metadata);
  return { key: fields.map(([name, value]) => `${name}=${value}\n`).join(""), metadata };
}

/** Whether the caller names no user and has no conditions: all such callers get the same responses. */
export function isAnybody(metadata: Caller["metadata"] = {}): boolean {
  return Object.keys(metadata).every((name) => name === "client-api-version");
}

/** The options of a forwarded call: same caller, same deadline. */
export function optionsFor(call: CallInfo, clock: Clock, signal: AbortSignal): CallOptions {
  const { metadata } = callerOf(call);
  if (call.deadlineMs === undefined) return { metadata, signal };
  const deadlineMs = clock.unixMs() + call.deadlineMs - clock.monotonicMs();
  return { metadata, signal, deadlineMs };
}
