// SPDX-License-Identifier: Apache-2.0
//
// `node --import ".../shifted-clock.ts?FILE" program`: the program's wall clock is off by as many
// milliseconds as the file says, from the moment it says so. The monotonic clock stays, as it does
// when a real clock is set.

import { readFileSync } from "node:fs";

const LOOK_MS = 20;
const file = decodeURIComponent(new URL(import.meta.url).search.slice(1));
const now = Date.now;
let offsetMs = 0;

function look(): void {
  offsetMs = Number(readFileSync(file, "utf8"));
}

look();
setInterval(look, LOOK_MS).unref();
Date.now = () => now() + offsetMs;
globalThis.Date = new Proxy(Date, {
  apply: () => new Date().toString(),
  construct: (real, words) => Reflect.construct(real, words.length === 0 ? [Date.now()] : words),
});
