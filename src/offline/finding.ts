// SPDX-License-Identifier: Apache-2.0

/** The severity of a finding: a member handles a warning by itself, an error needs action. */
export type Severity = "warning" | "error";

/** A problem in a member's files: place, cause and remedy. */
export interface FileFinding {
  readonly severity: Severity;
  /** Path of the file or directory. */
  readonly file: string;
  /** Byte offset in it. */
  readonly offset?: number | undefined;
  /** The number of the record there, from 1. */
  readonly record?: number | undefined;
  readonly problem: string;
  readonly remedy: string;
}

/** After this many findings, further ones are only counted. */
export const FINDINGS_MAX = 200;

/** Collects findings in the order in which they are made. */
export class Findings {
  readonly #list: FileFinding[] = [];
  #errors = 0;
  #warnings = 0;

  get list(): readonly FileFinding[] {
    return this.#list;
  }
  get errors(): number {
    return this.#errors;
  }
  get warnings(): number {
    return this.#warnings;
  }

  add(finding: FileFinding): void {
    if (finding.severity === "error") this.#errors++;
    else this.#warnings++;
    if (this.#list.length < FINDINGS_MAX) this.#list.push(finding);
  }

  error(file: string, problem: string, remedy: string): void {
    this.add({ severity: "error", file, problem, remedy });
  }

  warning(file: string, problem: string, remedy: string): void {
    this.add({ severity: "warning", file, problem, remedy });
  }
}

/** `<file> at offset <n> (record <n>)`, as far as known. */
export function findingPosition({ file, offset, record }: FileFinding): string {
  const at = offset === undefined ? "" : ` at offset ${offset}`;
  return `${file}${at}${record === undefined ? "" : ` (record ${record})`}`;
}

/** The remedy for files with permanently lost data. */
export const REMEDY_RESTORE =
  "restore the whole data directory from one copy or a snapshot, or remove the member and add it " +
  "again with an empty data directory";

/** The remedy for an intact store without a matching log. */
export const REMEDY_RESCUE =
  `${REMEDY_RESTORE}, or start a new cluster from this store with \`snapshot restore <store> ` +
  "--skip-hash-check`";

/** The remedy for corruption in our store. */
export function remedyFor(error: {
  readonly isDerived: boolean;
  readonly isMismatch: boolean;
}): string {
  if (!error.isDerived)
    return `${REMEDY_RESTORE}; if neither is possible, run \`util recover --salvage\``;
  if (error.isMismatch) {
    return (
      "the index or the row may be the wrong one: replace the member, or run `util defrag " +
      "--rebuild-index`, which keeps the row, and put the key's right value"
    );
  }
  return "run `util defrag --rebuild-index`, which rebuilds it from the rows, and check the disk";
}
