// SPDX-License-Identifier: Apache-2.0

/** An invalid database file. The message names file, page and error. */
export class BoltError extends Error {
  override readonly name = "BoltError";
  readonly file: string;
  /** The corrupt page; undefined if the error concerns the whole file. */
  readonly page: number | undefined;
  readonly problem: string;

  constructor(file: string, page: number | undefined, problem: string, options?: ErrorOptions) {
    super(`bolt: ${file}: ${page === undefined ? "" : `page ${page}: `}${problem}`, options);
    this.file = file;
    this.page = page;
    this.problem = problem;
  }
}
