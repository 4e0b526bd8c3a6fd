// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { afterEach, beforeEach, expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { useSrvRecords } from "../../support/harness/srv-records.ts";
import { FakeServer } from "./fake-server.ts";
import { runCtl } from "./run-ctl.ts";

const record = useSrvRecords();
let server: FakeServer;
beforeEach(async () => {
  server = await FakeServer.start();
  server.answer(KVService.range, {});
});
afterEach(() => server.stop());

const portOf = ({ endpoint }: FakeServer): number => Number(endpoint.split(":").at(-1));

test("--discovery-srv and --discovery-srv-name find the endpoints", async () => {
  record("_etcd-client._tcp.etcd.example", portOf(server));
  record("_etcd-client-blue._tcp.etcd.example", portOf(server));
  const words = ["get", "a", "--discovery-srv=etcd.example"];
  expect((await runCtl(words)).code).toBe(0);
  expect((await runCtl([...words, "--discovery-srv-name=blue"])).code).toBe(0);
  const { stderr } = await runCtl([...words, "--discovery-srv-name=red"]);
  expect(stderr).toBe(
    "Error: dns lookup errors: lookup _etcd-client-ssl-red._tcp.etcd.example: no such host and " +
      "lookup _etcd-client-red._tcp.etcd.example: no such host\n",
  );
});

test("without insecure endpoints those of --endpoints remain", async () => {
  record("_etcd-client._tcp.etcd.example", 9);
  const flags = ["--discovery-srv=etcd.example", "--insecure-discovery=false"];
  expect(await runCtl(["get", "a", ...flags, "--endpoints", server.endpoint])).toEqual({
    ...{ code: 0, stdout: "" },
    stderr: 'ignoring discovered insecure endpoint "http://localhost:9"\n',
  });
});
