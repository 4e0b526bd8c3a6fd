// SPDX-License-Identifier: Apache-2.0

import dns from "node:dns/promises";
import { syncBuiltinESMExports } from "node:module";
import { afterAll, beforeAll, vi } from "vitest";

/** SRV records by name, for all tests of a file, without a name server. */
export function useSrvRecords(): (name: string, ...ports: readonly number[]) => void {
  const records = new Map<string, Awaited<ReturnType<typeof dns.resolveSrv>>>();
  const resolveSrv = vi.spyOn(dns, "resolveSrv");
  beforeAll(() => {
    resolveSrv.mockImplementation(async (name) => {
      const found = records.get(name);
      if (found !== undefined) return found;
      throw Object.assign(new Error("no records"), { code: "ENOTFOUND" });
    });
    syncBuiltinESMExports();
  });
  afterAll(() => {
    resolveSrv.mockRestore();
    syncBuiltinESMExports();
  });
  return (name, ...ports) => {
    const rest = { name: "localhost.", priority: 0, weight: 0 };
    records.set(
      name,
      ports.map((port) => ({ ...rest, port })),
    );
  };
}
