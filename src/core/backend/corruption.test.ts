// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { CallChannel } from "../../platform/call-channel.ts";
import { CorruptionError, corruptionIn, corruptPage, inValue } from "./corruption.ts";

test("a key in the message does not decide about the place", () => {
  const error = new CorruptionError('the index lacks "a large value: page 7: "');
  expect([error.page, error.isInValue]).toEqual([undefined, false]);
});

test("the place arrives in another thread", async () => {
  const handlers = {
    read: async () =>
      inValue(() => {
        throw corruptPage(7, "does not match its checksum").inTable("key");
      }),
  };
  const near = new CallChannel<typeof handlers>((call) => far.receive(structuredClone(call)), {});
  const far: CallChannel<object> = new CallChannel(
    (response) => near.receive(structuredClone(response)),
    handlers,
  );
  const found = await near.call("read").catch(corruptionIn);
  expect(found).toMatchObject({ table: "key", page: 7, isInValue: true });
});
