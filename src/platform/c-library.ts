// SPDX-License-Identifier: Apache-2.0

import { withoutWarnings } from "../base/without-warnings.ts";

/**
 * Calls C functions. The module is experimental: undefined with `--no-experimental-ffi`.
 * `dlopen(null, …)` opens the C library, whatever its name.
 */
export function foreignFunctions(): typeof import("node:ffi") | undefined {
  return withoutWarnings(() => process.getBuiltinModule("node:ffi"));
}
