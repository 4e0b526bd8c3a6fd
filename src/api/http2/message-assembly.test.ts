// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";

vi.mock("../../base/free-bytes.ts", { spy: true });

test("a message in the making that nobody will get gives its memory back at once", async () => {
  // Tests before this one may have loaded them without the spy.
  vi.resetModules();
  const { newBytes } = await import("../../base/free-bytes.ts");
  const { MessageAssembly } = await import("./message-assembly.ts");
  let held = 0;
  const assembly = new MessageAssembly({
    acceptsMessage: () => true,
    message: () => true,
    assemblyGrew: (bytes) => {
      held += bytes;
      return true;
    },
  });
  const bytes = Buffer.alloc(400_005);
  bytes.writeUInt32BE(500_000, 1);
  assembly.push(bytes, 0, bytes.length);
  expect(held).toBeGreaterThanOrEqual(400_000);
  assembly.discard();
  expect(held).toBe(0);
  expect(newBytes).toHaveReturnedTimes(1);
  expect(vi.mocked(newBytes).mock.results[0]?.value).toHaveLength(0);
});
