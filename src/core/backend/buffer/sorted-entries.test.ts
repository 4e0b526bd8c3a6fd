// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { NumberList } from "./number-list.ts";
import { OperationLog } from "./operation-log.ts";
import { SortedEntries } from "./sorted-entries.ts";

test.each([255, 256, 257, 512])("descending keys after %i ascending ones share blocks", (first) => {
  const log = new OperationLog();
  const operations = new NumberList(Float64Array);
  const entries = new SortedEntries(log, operations);
  const add = (key: string): void => {
    operations.push(log.appendDelete(0, Buffer.from(key)));
    entries.add(operations.length - 1);
  };
  for (let at = 0; at < first; at++) add(`a${1000 + at}`);
  for (let at = 0; at < 1000; at++) add(`b${9999 - at}`);
  expect(entries.blockCount).toBeLessThan(operations.length / 100);
});
