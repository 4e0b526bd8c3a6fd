// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { useSrvRecords } from "../../support/harness/srv-records.ts";
import { startMember } from "./started-member.ts";

// There are none, and no name server is asked.
useSrvRecords();

test("--discovery-srv and --discovery-srv-name: which records name the members", async () => {
  const flags = ["--discovery-srv=etcd.example", "--discovery-srv-name=blue"];
  const refusal = await startMember(...flags).then(() => "started", String);
  for (const service of ["etcd-server-ssl-blue", "etcd-server-blue"]) {
    expect(refusal).toContain(
      `DNS SRV records for _${service} lookup _${service}._tcp.etcd.example`,
    );
  }
});

test("--discovery-fallback cannot be a proxy any more", async () => {
  const refused = startMember("--discovery-fallback=proxy");
  await expect(refused).rejects.toThrow("v2 proxy is deprecated");
});
