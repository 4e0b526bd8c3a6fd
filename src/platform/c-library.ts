// SPDX-License-Identifier: Apache-2.0

/** Calls C functions; undefined before Node 26. `dlopen(null, …)` opens the C library, whatever its name. */
export function foreignFunctions(): typeof import("node:ffi") | undefined {
  // Node warns about experimental modules, which is irrelevant in a server's log.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule?.("node:ffi");
  } finally {
    process.emitWarning = emitWarning;
  }
}
