// SPDX-License-Identifier: Apache-2.0

/** Node warns about experimental functions, which is irrelevant in a server's log. */
export function withoutWarnings<T>(run: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return run();
  } finally {
    process.emitWarning = emitWarning;
  }
}
