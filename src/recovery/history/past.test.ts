// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { FakeServer } from "../../../test/integration/golden/fake-server.ts";
import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Call } from "../../cli/command.ts";
import { Client } from "../../client/index.ts";
import { warnOfEarlyProgress } from "./past.ts";

test("a status that only serves a warning is requested once", async () => {
  const server = await FakeServer.start();
  onTestFinished(() => server.stop());
  const client = new Client({ endpoints: [server.endpoint] });
  onTestFinished(() => client.close());
  const unavailable = { code: GrpcCode.unavailable, details: "no upstream" };
  server.answer(MaintenanceService.status, unavailable, { version: "3.7.5" });
  expect(await warnOfEarlyProgress({} as Call, client, { repeatable: true })).toBe(false);
  expect(server.take()).toHaveLength(1);
});
