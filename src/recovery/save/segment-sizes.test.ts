// SPDX-License-Identifier: Apache-2.0

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { SegmentSizes } from "./segment-sizes.ts";

test.each([
  ["as written", 9, [9, 9], [true, true]],
  ["cut short before it is first seen", 9, [5, 5], [false, false]],
  ["of another process, and cut short later", undefined, [9, 5, 5], [true, false, false]],
  ["of another process, and empty", undefined, [0], [false]],
  ["copied back", 9, [5, 9], [false, true]],
  ["moved away after the listing", 9, [undefined], [true]],
])("a segment that is %s", (_, written, lengths, expected) => {
  const [sizes, disk, path] = [new SegmentSizes(), new NodeDisk(), join(tempDir(), "segment")];
  if (written !== undefined) sizes.wrote(path, written);
  const verdicts = lengths.map((length) => {
    if (length === undefined) rmSync(path, { force: true });
    else writeFileSync(path, Buffer.alloc(length));
    return sizes.uncut(disk, [{ path }]).length === 1;
  });
  expect(verdicts).toEqual(expected);
});
