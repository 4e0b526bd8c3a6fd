// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { errorText } from "../../../base/error-text.ts";
import { readSmallFile, writeSmallFile } from "../../../base/small-file.ts";
import { type Evidence, evidenceShape, newEvidence } from "../../../core/observer/index.ts";
import type { Opened } from "../base.ts";

const CALLER = "observer/evidence-file.ts";

/** Keeps the evidence across restarts. Backups matter more, so no failure here stops the observer. */
export class EvidenceFile {
  current: Evidence;
  readonly #opened: Opened;
  readonly #path: string;

  constructor(opened: Opened) {
    const { disk, paths, clock } = opened;
    this.#opened = opened;
    this.#path = join(paths.member, "observer-evidence");
    this.current = newEvidence(clock.unixMs());
    if (disk.stat(this.#path) === undefined) return;
    this.#try("failed to read the observer's evidence; counting from zero", () => {
      this.current = evidenceShape(JSON.parse(readSmallFile(disk, this.#path)), "evidence");
    });
  }

  save(changes: Partial<Evidence> = {}): void {
    this.current = { ...this.current, ...changes };
    this.#try("failed to save the observer's evidence", () =>
      writeSmallFile(this.#opened.disk, this.#path, `${JSON.stringify(this.current)}\n`),
    );
  }

  #try(failure: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      const fields = { path: this.#path, error: errorText(error) };
      this.#opened.logger.log("warn", CALLER, failure, fields);
    }
  }
}
