// SPDX-License-Identifier: Apache-2.0
// `npm run bench`. See bench/README.md.

import { hasGoLoad } from "./cluster/go-load.ts";

// Only the bursts have these flags.
const wantsBursts = process.argv.some((word) => /^--(rows|generator)\b/.test(word));
if (!wantsBursts && !hasGoLoad()) {
  console.error("The main benchmark needs Go: run npm run interop:build. Running bursts instead.");
}
await (wantsBursts || !hasGoLoad() ? import("./bursts.ts") : import("./cluster/main.ts"));
