// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../../base/binary-string.ts";
import type { Call } from "../../../cli/command.ts";
import { differenceText } from "../../../cli/values/difference-text.ts";
import type { KeyVersion } from "../../../recovery/history/versions.ts";

/**
 * The memory for each key's last value, with which the next is compared. Beyond it, the oldest are
 * dropped.
 */
const KEPT_BYTES_MAX = 32 << 20;

/** Reads the value that a key had before a version; undefined if that is not known. */
export type ReadEarlier = (version: KeyVersion) => Promise<Uint8Array | undefined>;

/** Shows what each version in a history has changed. */
export class VersionDifferences {
  readonly #call: Call;
  readonly #last = new Map<string, Uint8Array>();
  #keptBytes = 0;

  constructor(call: Call) {
    this.#call = call;
  }

  /** The lines for the next version; none for a deletion. */
  async textOf(next: KeyVersion, readEarlier?: ReadEarlier): Promise<string> {
    const { key, value: after, version } = next;
    const name = binaryString(key);
    const kept = this.#take(name);
    if (after === undefined) return "";
    // The value may be part of a larger buffer.
    this.#last.set(name, Uint8Array.from(after));
    this.#keptBytes += name.length + after.length;
    for (const oldest of this.#last.keys()) {
      if (this.#keptBytes <= KEPT_BYTES_MAX) break;
      this.#take(oldest);
    }
    const before = version === 1 ? undefined : (kept ?? (await readEarlier?.(next)));
    const note = version > 1 && before === undefined ? "    @ the whole value\n" : "";
    return note + differenceText(this.#call, { key, before, after });
  }

  #take(name: string): Uint8Array | undefined {
    const value = this.#last.get(name);
    if (value !== undefined) this.#keptBytes -= name.length + value.length;
    this.#last.delete(name);
    return value;
  }
}
