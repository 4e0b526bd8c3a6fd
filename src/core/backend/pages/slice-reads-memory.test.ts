// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { queryObjects } from "node:v8";
import { expect, test } from "vitest";
import { descriptorBytes } from "./leaves.ts";
import { SliceReads } from "./slice-reads.ts";

test("the reads of a store do not keep its creator alive, which holds the previous store", () => {
  class Creator {
    create(): SliceReads {
      return new SliceReads(descriptorBytes(-1, "unused"), () => expect.unreachable());
    }
  }
  const reads = new Creator().create();
  expect([queryObjects(Creator), reads]).toEqual([0, expect.any(SliceReads)]);
});
