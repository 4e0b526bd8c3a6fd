// SPDX-License-Identifier: Apache-2.0
//
// Nothing happens at a failpoint. The bundler inlines functions that are empty or return their
// argument, so what is published has no trace of them; a test proves it. The build for tests
// (`scripts/build.ts --failpoints`) has `test/stress/failpoints/failpoint.ts` in the place of this module.

import type { Failpoint } from "./failpoint-names.ts";

/** The calling thread is at this place; with `isHere`, only if that is true. */
export function failpoint(_name: Failpoint, _isHere?: () => boolean): void {}

/** Whether a compaction commits the store before its next batch; `compactAfterCommitBatch` needs it. */
export function commitsBatch(waits: boolean): boolean {
  return waits;
}

/** A watch stream whose answers `beforeSendWatchResponse` can hold. */
export function heldWatch<Session>(session: Session): Session {
  return session;
}
