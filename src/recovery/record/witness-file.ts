// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Event } from "../../api/gen/mvccpb.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import { RECENT_WITNESSES_MAX } from "./limits.ts";
import { type Witness, type WitnessResult, witnessOf } from "./witnesses.ts";

const FORMAT = 1;
const NAME = "witnesses";

interface State {
  /** From the last snapshot. */
  sample: Witness[];
  /** The first changes of the last revisions. */
  recent: Witness[];
  /** Whether a gap has followed the witnesses, and no snapshot has yet shown the same history. */
  isInDoubt: boolean;
  /** Whether the history may have had rows although there is no witness. */
  isUnknown: boolean;
}

/** The witnesses of a change log's history, in a file beside its WAL. See `witnesses.ts`. */
export class WitnessFile {
  /** Rises with each gap, so that a snapshot from before a gap does not end the doubt about it. */
  doubts = 0;
  readonly #disk: Disk;
  readonly #path: string;
  #state: State;
  #isSaved = true;

  /** @param isNew whether the log has only just begun, so that no backup depends on it */
  constructor(disk: Disk, directory: string, isNew: boolean) {
    this.#disk = disk;
    this.#path = join(directory, NAME);
    const blank = { sample: [], recent: [], isInDoubt: false, isUnknown: !isNew };
    this.#state = this.#read() ?? blank;
    this.#isSaved = !isNew;
  }

  get all(): Witness[] {
    return [...this.#state.recent, ...this.#state.sample];
  }

  /** Notes a revision of the log. What follows a gap may be of another history, and proves nothing. */
  add(revision: number, [first]: Iterable<Event>): void {
    const { recent, isInDoubt } = this.#state;
    if (isInDoubt || first?.kv === undefined || recent.at(-1)?.[0] === revision) return;
    if (recent.push(witnessOf(revision, 0, first.kv)) > RECENT_WITNESSES_MAX) recent.shift();
    this.#isSaved = false;
  }

  /** The log is about to skip revisions. Durable when this returns. */
  markUnconfirmed(): void {
    this.doubts++;
    this.#state.isInDoubt = true;
    this.#isSaved = false;
    this.save();
  }

  /** Why a snapshot must not become a backup of this history, if so. */
  objectionTo({ isSupported, differsAt }: WitnessResult): string | undefined {
    if (differsAt !== undefined) return `it has another change at revision ${differsAt}`;
    const { isInDoubt, isUnknown } = this.#state;
    const hadRows = isUnknown || this.all.length > 0;
    if (!isInDoubt || isSupported || !hadRows) return undefined;
    return "after a gap, it has none of the keys that would show the same history";
  }

  /** A snapshot from after the last gap has met no objection. */
  confirm(sample: Witness[]): void {
    this.#state = { sample, recent: this.#state.recent, isInDoubt: false, isUnknown: false };
    this.#isSaved = false;
    this.save();
  }

  save(): void {
    if (this.#isSaved) return;
    writeSmallFile(this.#disk, this.#path, JSON.stringify({ format: FORMAT, ...this.#state }));
    this.#isSaved = true;
  }

  /** Undefined if the file is missing or damaged. A gap then starts a timeline, which loses nothing. */
  #read(): State | undefined {
    try {
      const { format, sample, recent, isInDoubt, isUnknown } = JSON.parse(
        readSmallFile(this.#disk, this.#path),
      );
      if (format !== FORMAT) return undefined;
      return { sample: [...sample], recent: [...recent], isInDoubt, isUnknown };
    } catch {
      return undefined;
    }
  }
}
