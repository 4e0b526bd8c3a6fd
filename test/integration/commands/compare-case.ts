// SPDX-License-Identifier: Apache-2.0

/** One command line for both programs; `@` stands for the server's address. */
export interface CompareCase {
  readonly line: readonly string[];
  readonly stdin?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Help and usage have different texts: only the output before them must be equal. */
  readonly usage?: boolean;
  /** Omits the flag with the server's address. */
  readonly bare?: boolean;
}

/** Splits a line into words; `~` stands for a space within a word. */
export const at = (line: string, more: Omit<CompareCase, "line"> = {}): CompareCase => ({
  line: line.split(" ").map((word) => (word === "''" ? "" : word.replaceAll("~", " "))),
  ...more,
});
