// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type * as X509 from "@peculiar/x509";

/**
 * The library that writes certificates. It is loaded on first use, since that takes longer than a whole
 * `etcdctl get`. The build puts it into a file of its own.
 */
export function x509Library(): typeof X509 {
  const load = createRequire(import.meta.url);
  const bundled = fileURLToPath(new URL("x509.cjs", import.meta.url));
  if (existsSync(bundled)) return load(bundled);
  load("reflect-metadata");
  return load("@peculiar/x509");
}
