// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// The order of a role's permissions, compared with etcd. It decides which permission a later grant
// replaces. Only under the name `etcd` does our server accept a grant that would have no effect.

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { calledEtcd, etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

const genuine = genuineCommand();

const TYPES = [0, 1, 2] as const;
type Grant = readonly [key: string, rangeEnd: string, type: (typeof TYPES)[number]];

describe("the permissions of a role", () => {
  const servers: ServerProcess[] = [];
  const random = new SeededRandom(1);
  const pick = <T>(from: readonly T[]): T => from[random.intBelow(from.length)] as T;

  beforeAll(async () => {
    for (const command of [genuine, calledEtcd(etcdxCommand())]) {
      if (command === undefined) throw new Error("the program is not built: npm run build");
      servers.push(await ServerProcess.start(command, {}));
    }
  });
  afterAll(() => Promise.all(servers.map((server) => server.dispose())));

  /** Creates the role on etcd and on etcdx, and returns both lists. */
  function granted(name: string, grants: readonly Grant[]): Promise<string[][]> {
    return Promise.all(
      servers.map(async ({ endpoint }) => {
        const client = new GrpcClient(endpoint);
        await client.unary(AuthService.roleAdd, { name });
        for (const [key, end, permType] of grants) {
          const perm = { key: Buffer.from(key), rangeEnd: Buffer.from(end), permType };
          await client.unary(AuthService.roleGrantPermission, { name, perm });
        }
        const { perm } = await client.unary(AuthService.roleGet, { role: name });
        client.close();
        return perm.map((p) => `${Buffer.from(p.key)} ${Buffer.from(p.rangeEnd)} ${p.permType}`);
      }),
    );
  }

  test.for([1, 2, 3, 4, 5])("equal etcd's up to twelve, with shared keys (%i)", async (round) => {
    const grant = (): Grant => [pick(["a", "b", "c"]), pick(["", "x", "y"]), pick(TYPES)];
    const [theirs, ours] = await granted(`short ${round}`, Array.from({ length: 12 }, grant));
    expect(ours).toEqual(theirs);
  });

  test("equal etcd's in a long list of distinct keys", async () => {
    const grant = (): Grant => [`k${random.intBelow(80)}`, "z", pick(TYPES)];
    const [theirs, ours] = await granted("distinct", Array.from({ length: 120 }, grant));
    expect(theirs?.length).toBeGreaterThan(50);
    expect(ours).toEqual(theirs);
  });

  test("equal etcd's in a long list with shared keys", async () => {
    const grant = (_: unknown, at: number): Grant => [pick(["a", "b", "c"]), `z${10 + at}`, 2];
    const [theirs, ours] = await granted("shared", Array.from({ length: 40 }, grant));
    expect(ours).toEqual(theirs);
  });
});
