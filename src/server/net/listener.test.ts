// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { listenAddress } from "./listener.ts";

test.each([
  ["0.0.0.0", {}],
  ["::", {}],
  ["", {}],
  ["127.0.0.1", { host: "127.0.0.1" }],
  ["::1", { host: "::1" }],
  ["localhost", { host: "127.0.0.1" }],
])("who listens on %j gives Node %j", async (host, options) => {
  expect(await listenAddress(host)).toEqual(options);
});
