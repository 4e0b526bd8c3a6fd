// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// The order of permissions with equal keys decides which one a later grant replaces. It comes from Go's
// unstable sort, so it is compared with each supported etcd.

import { expect, onTestFinished, test } from "vitest";
import { Permission } from "../../../src/api/gen/authpb.ts";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { AuthStore } from "../../../src/core/auth/index.ts";
import { openMemoryBackend } from "../../../src/core/backend/index.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { genuineCommand, olderCommands } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

const GRANTS = 60;
/** Few keys make unbalanced partitions, which take the sort's other paths. */
const KEY_COUNTS = [2, 2, 3, 3, 4, 4, 6, 9, 15, 30];

const textOf = ({ key, rangeEnd, permType }: Permission): string =>
  `${Buffer.from(key)} ${Buffer.from(rangeEnd)} ${permType}`;

test.each([olderCommands(), genuineCommand() ?? []].flat())(
  "a role has the order of $name after each grant",
  async (etcd) => {
    const server = await ServerProcess.start(etcd, { args: ["--unsafe-no-fsync"] });
    const client = new GrpcClient(server.endpoint);
    onTestFinished(() => {
      client.close();
      return server.dispose();
    });
    const [{ roles }, random] = [new AuthStore(openMemoryBackend()), new SeededRandom(1)];
    for (const [at, keyCount] of KEY_COUNTS.entries()) {
      const name = `role${at}`;
      roles.add(name);
      await client.unary(AuthService.roleAdd, { name });
      for (let count = 0; count < GRANTS; count++) {
        const key = Buffer.from(`k${random.intBelow(keyCount)}`);
        const rangeEnd = Buffer.from(`z${random.intBelow(GRANTS)}`);
        const request = { name, perm: Permission.create({ key, rangeEnd, permType: count % 2 }) };
        roles.grantPermission(request);
        await client.unary(AuthService.roleGrantPermission, request);
        const { perm } = await client.unary(AuthService.roleGet, { role: name });
        expect(roles.permissionsOf(name)?.map(textOf)).toEqual(perm.map(textOf));
      }
    }
  },
);
