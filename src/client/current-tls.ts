// SPDX-License-Identifier: Apache-2.0

import { readFileSync, statSync } from "node:fs";
import type { TlsOptions } from "./endpoint.ts";

/** The options with what their files have now, so that a new connection uses renewed certificates. */
export function currentTls(tls: TlsOptions): TlsOptions {
  const files = Object.entries(tls.paths ?? {}).flatMap(([name, path]) =>
    // A pipe, as in `--key <(command)`, can be read only once.
    statSync(path, { throwIfNoEntry: false })?.isFile() ? [[name, readFileSync(path)]] : [],
  );
  return { ...tls, ...Object.fromEntries(files) };
}
