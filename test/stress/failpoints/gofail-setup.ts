// SPDX-License-Identifier: Apache-2.0

/** What the thread that serves gofail's protocol is told. */
export interface GofailSetup {
  readonly memory: SharedArrayBuffer;
  readonly address: string;
  /** As in GOFAIL_FAILPOINTS. */
  readonly settings: string;
  /** Where it says how its start went. */
  readonly heard: Int32Array;
}

export const Heard = { nothing: 0, success: 1, failure: 2 } as const;
