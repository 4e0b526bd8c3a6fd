// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { parseHosts, withFallback } from "./name-resolver.ts";

const never = (): Promise<string> => new Promise(() => {});
const timers = {
  after: (_ms: number, run: () => void) => {
    const handle = setImmediate(run);
    return () => clearImmediate(handle);
  },
};

test("a name resolves while the system's resolver is blocked, with one lookup per name", async () => {
  const asked: string[] = [];
  const system = (name: string): Promise<string> => {
    asked.push(name);
    return never();
  };
  const find = withFallback(
    system,
    async (name) => (name === "live" ? "10.0.0.1" : never()),
    timers,
  );
  for (const dead of ["dead1", "dead2", "dead1", "dead2"]) find(dead).catch(() => {});
  expect([await find("live"), await find("live")]).toEqual(["10.0.0.1", "10.0.0.1"]);
  expect(asked).toEqual(["dead1", "dead2", "live"]);
});

test("a prompt result of the system is final, and is not cached", async () => {
  let calls = 0;
  const system = async (): Promise<string> => {
    if (++calls === 1) throw new Error("ENOTFOUND");
    return "system";
  };
  const find = withFallback(system, async () => "direct", timers);
  await expect(find("a")).rejects.toThrow("ENOTFOUND");
  expect(await find("a")).toBe("system");
});

test("a name that only the slow system knows still resolves", async () => {
  const slow = Promise.withResolvers<string>();
  const direct = async (): Promise<string> => {
    setImmediate(() => slow.resolve("by mDNS"));
    throw new Error("ENOTFOUND");
  };
  expect(await withFallback(() => slow.promise, direct, timers)("a.local")).toBe("by mDNS");
});

test("a hosts file may have comments, tabs and CRLF", () => {
  expect(parseHosts("# all\r\n10.0.0.1\tA.test a # b\r\nnonsense\n::1 six")).toEqual([
    { address: "10.0.0.1", names: ["a.test", "a"] },
    { address: "::1", names: ["six"] },
  ]);
});
