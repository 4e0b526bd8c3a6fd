// SPDX-License-Identifier: Apache-2.0

import { withoutWarnings } from "../base/without-warnings.ts";

/** Calls C functions; undefined before Node 26. `dlopen(null, …)` opens the C library, whatever its name. */
export function foreignFunctions(): typeof import("node:ffi") | undefined {
  return withoutWarnings(() => process.getBuiltinModule?.("node:ffi"));
}
