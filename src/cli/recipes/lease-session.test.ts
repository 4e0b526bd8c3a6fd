// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Client } from "../../client/index.ts";
import { campaign } from "../../commands/ctl/elect/election.ts";
import { acquireLock } from "../../commands/ctl/lock/lock-recipe.ts";

const JOINS = {
  lock: (client: Client, signal: AbortSignal) => acquireLock(client, 7n, Buffer.from("a"), signal),
  elect: (client: Client, signal: AbortSignal) =>
    campaign(client, 7n, { name: "a", proposal: "b" }, signal),
};

test.each(Object.entries(JOINS))(
  "%s revokes its lease only if it is interrupted while it creates its key",
  async (_, join) => {
    const revokes: unknown[] = [];
    const call = async ({ path }: { path: string }, request: unknown) => {
      if (path.endsWith("LeaseRevoke")) revokes.push(request);
      throw new Error(path);
    };
    const client = { call } as unknown as Client;
    await expect(join(client, new AbortController().signal)).rejects.toThrow("Txn");
    expect(revokes).toEqual([]);
    await expect(join(client, AbortSignal.abort())).rejects.toThrow("Txn");
    expect(revokes).toEqual([{ ID: 7n }]);
  },
);
