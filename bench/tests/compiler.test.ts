// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { lossesIn } from "../compiler.ts";

const code = (name: string, address: string) => `0x1f <JSFunction ${name}(sfi = ${address})>`;
const bailout = (kind: string, text: string) =>
  `[bailout (kind: deopt-${kind}, reason: wrong map): begin. deoptimizing ${text}, 0x2 <Code MAGLEV>]`;

test("discarded compilations and eager deoptimizations are counted for each function", () => {
  const trace = [
    bailout("eager", code("", "0xb")),
    `[aborted optimizing ${code("#run ", "0xa")} (target TURBOFAN_JS) because: Maps became deprecated]`,
    bailout("eager", code("#run ", "0xa")),
    bailout("lazy", code("#run ", "0xa")),
    `[completed compiling ${code("#run ", "0xa")} (target MAGLEV)]`,
    bailout("eager", code("#run ", "0xc")),
  ];
  expect(lossesIn(trace.join("\n"))).toEqual([
    { name: "#run", count: 2 },
    { name: "(anonymous)", count: 1 },
    { name: "#run", count: 1 },
  ]);
});
