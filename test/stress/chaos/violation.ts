// SPDX-License-Identifier: Apache-2.0

import { within } from "../../../src/client/deadline.ts";

/** A broken promise; ends the run. */
export class Violation extends Error {
  override readonly name = "Violation";
}

/** The result of `work`. Work that hangs is a violation too. */
export async function requireEnd<T>(what: string, limitMs: number, work: Promise<T>): Promise<T> {
  const ended = await within(limitMs, {}, Promise.all([work]));
  if (ended === undefined) throw new Violation(`${what} did not end within ${limitMs} ms`);
  return ended[0];
}
