// SPDX-License-Identifier: Apache-2.0

import { WireWriter } from "../../../src/base/wire-writer.ts";

/** Wraps an encoded transaction in so many others, each as the only operation of `success`. */
export function nestedIn(levels: number, innermost: Uint8Array): Uint8Array {
  const writer = new WireWriter();
  const starts = Array.from({ length: 2 * levels }, (_, at) => {
    writer.uint32(at % 2 === 0 ? 0x12 : 0x22);
    return writer.open();
  });
  writer.raw(innermost);
  for (const start of starts.reverse()) writer.close(start);
  return writer.copy();
}
