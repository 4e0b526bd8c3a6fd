// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../api/gen/mvccpb.ts";
import type { Client, ClientOptions } from "../client/index.ts";
import type { MemberAccess } from "../doctor/facts/index.ts";

/** The screens' access to the cluster, and their notification about new data. */
export interface Access {
  /** The name of the context that the connection comes from. */
  readonly context?: string | undefined;
  /** Calls any member that answers. */
  readonly call: Client["call"];
  readonly members: () => readonly MemberAccess[];
  /** A client of all reachable members, for a stream; the caller closes it. */
  readonly connect: (adjust?: (options: ClientOptions) => ClientOptions) => Client;
  /** The user of the calls; undefined without one, or with a token. */
  readonly username: string | undefined;
  readonly changed: () => void;
}

/** A listed key, without its value. */
export type KeyFacts = Pick<KeyValue, "key" | "version" | "modRevision">;

/** Keys from `key` to `rangeEnd`, which is excluded, in etcd's form. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export const OPEN_END: Uint8Array = Uint8Array.of(0);
export const ALL_KEYS: KeyRange = { key: Uint8Array.of(0), rangeEnd: OPEN_END };

export const CALL_MS = 10_000;

/** The options of a call to the cluster, which may take this long. */
export function callOptions(ms = CALL_MS): { readonly deadlineMs: number } {
  return { deadlineMs: Date.now() + ms };
}
