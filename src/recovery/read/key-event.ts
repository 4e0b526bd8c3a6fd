// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";

/** One change of one key, from a watch, a snapshot or an archive. Plain data, to pass between threads. */
export interface KeyEvent {
  /** For a delete, only the key and the revision are set. */
  readonly kv: KeyValue;
  readonly isDeleted: boolean;
  /** Only on request; undefined if the key did not exist. */
  readonly previous?: KeyValue | undefined;
  /** Only from an archive: when a member applied the change, in milliseconds since 1970. */
  readonly timeMs?: number;
  /** Whether that member had been away, so that the change may be much older than `timeMs`. */
  readonly isLate?: boolean;
}
