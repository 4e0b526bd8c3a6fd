// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../test/support/harness/free-port.ts";
import { orLeftOut } from "../../../test/support/harness/left-out.ts";
import { type MemberUrl, parseMemberUrls } from "../config/index.ts";
import { listen } from "../net/index.ts";
import type { ClientUrls } from "./client-ports.ts";
import { withReservedPorts } from "./port-reservation.ts";

const isLinux = orLeftOut(process.platform === "linux", "only Linux has several client threads");

function urls(...texts: readonly string[]): readonly MemberUrl[] {
  const parsed = parseMemberUrls(texts);
  if (!parsed.ok) throw new Error(`invalid: ${texts}`);
  return parsed.urls;
}

const clientsAt = (...texts: readonly string[]): ClientUrls => ({
  clients: urls(...texts),
  http: [],
  metrics: [],
});

/** Listens as a client thread does. */
async function share({ clients: [url] }: ClientUrls): Promise<void> {
  const listener = await listen({ url: url?.text ?? "", reusePort: true, onSocket: () => {} });
  onTestFinished(() => listener.close());
}

/** Starts a second member while the threads of the first do not listen yet. */
async function overlapping(first: string, second: string, reusePort = false): Promise<string[]> {
  const outcome = (start: Promise<void>) => start.then(() => "listens", String);
  let late: Promise<string> | undefined;
  const early = await outcome(
    withReservedPorts(clientsAt(first), reusePort, async (reserved) => {
      late = outcome(withReservedPorts(clientsAt(second), reusePort, share));
      // Enough iterations for the second to finish, if nothing stops it.
      for (let count = 0; count < 50; count++) await new Promise(setImmediate);
      await share(reserved);
    }),
  );
  return [early, String(await late)].sort();
}

test.runIf(isLinux)("of two members that start on one port, exactly one listens", async () => {
  const url = `http://127.0.0.1:${await freePort()}`;
  expect(await overlapping(url, url)).toEqual([
    expect.stringContaining("already in use"),
    "listens",
  ]);
});

test.runIf(isLinux)("both listen on different addresses, or with --socket-reuse-port", async () => {
  const [port, other] = [await freePort(), `http://127.0.0.1:${await freePort()}`];
  const both = ["listens", "listens"];
  expect(await overlapping(`http://127.0.0.1:${port}`, `http://127.0.0.2:${port}`)).toEqual(both);
  expect(await overlapping(other, other, true)).toEqual(both);
});

test.each(["http", "metrics"])("the client address cannot be given for %s too", async (purpose) => {
  const url = `http://127.0.0.1:${await freePort()}`;
  const twice = { ...clientsAt(url), [purpose]: urls(url) };
  await expect(withReservedPorts(twice, false, share)).rejects.toThrow("already in use");
});

test("an address with two schemes gets one free port", async () => {
  const both = clientsAt("http://127.0.0.1:0", "https://127.0.0.1:0");
  const [plain, secure] = await withReservedPorts(both, false, async ({ clients }) => clients);
  expect(plain?.port).toBeGreaterThan(0);
  expect(secure?.port).toBe(plain?.port);
});
