// SPDX-License-Identifier: Apache-2.0

import type { ApplyResult } from "../../core/apply/index.ts";
import type { Operation, Result } from "../../core/audit/index.ts";

/** How a request has ended. */
export interface Outcome {
  readonly result: Result;
  /** The result of its entry, if this member has applied it while it waited. */
  readonly applied?: ApplyResult | undefined;
  readonly response?: Uint8Array | undefined;
}

/** What the log says about one request. It shares no memory with the request's message. */
export interface Subject {
  /** A `read` is recorded unless its client has left; `other` requests only if they are denied. */
  readonly kind: "write" | "read" | "other";
  /** Whether it is served even while it cannot be recorded. */
  readonly isEssential?: boolean;
  /** Replaces the caller. */
  readonly user?: string;
  /** The fields of each line, from `op` on. */
  lines(outcome: Outcome): readonly string[];
}

export function opField(op: Operation): string {
  return `,"op":"${op}"`;
}

/** A request with one line, whatever its outcome. */
export function oneLine(kind: Subject["kind"], op: Operation, fields = ""): Subject {
  const lines = [opField(op) + fields];
  return { kind, lines: () => lines };
}
