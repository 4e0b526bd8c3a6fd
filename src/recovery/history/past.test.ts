// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { FakeServer } from "../../../test/integration/commands/fake-server.ts";
import { MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { Client } from "../../client/index.ts";
import { quietMsOf } from "./past.ts";

test("a status that only shows the release is requested once", async () => {
  const server = await FakeServer.start();
  onTestFinished(() => server.stop());
  const client = new Client({ endpoints: [server.endpoint] });
  onTestFinished(() => client.close());
  const unavailable = { code: GrpcCode.unavailable, details: "no upstream" };
  server.answer(MaintenanceService.status, unavailable, { version: "3.7.5" });
  expect(await quietMsOf(client, {})).toBe(0);
  expect(server.take()).toHaveLength(1);
});
