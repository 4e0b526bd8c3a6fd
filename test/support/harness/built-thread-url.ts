// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** Replaces `src/base/thread-url.ts` in tests with the output of `build-threads.ts`. */
export function threadUrl(name: string): URL {
  return pathToFileURL(join(process.env["TEST_THREADS"] ?? "", `${name}.js`));
}
