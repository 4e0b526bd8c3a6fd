// SPDX-License-Identifier: Apache-2.0
// npm run flood -- [--members 1] [--connections 100] [--in-flight 1000] [--seconds 30] [--subject etcdx]

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { TestCluster } from "../../support/harness/cluster.ts";
import { resolveServer } from "../../support/harness/server-command.ts";
import { flood } from "./flood.ts";
import { judge } from "./judge.ts";

const { values } = parseArgs({
  options: {
    members: { type: "string", default: "1" },
    connections: { type: "string", default: "100" },
    "in-flight": { type: "string", default: "1000" },
    seconds: { type: "string", default: "30" },
    subject: { type: "string", default: "etcdx" },
  },
});
const command = resolveServer(values.subject);
if (command === undefined) throw new Error(`the server ${values.subject} is not here`);
const [members = 0, connections = 0, inFlight = 0, seconds = 0] = [
  ...[values.members, values.connections, values["in-flight"], values.seconds].map(Number),
];
if (!(members >= 1 && connections >= 1 && inFlight >= 1 && seconds > 0)) {
  throw new Error("--members, --connections, --in-flight and --seconds want numbers above 0");
}
const directory = mkdtempSync(join(tmpdir(), "etcdx-flood-"));
const cluster = await TestCluster.start(Array(members).fill(command), directory);
try {
  const report = await flood(cluster, { connections, inFlight, seconds, leases: 10 });
  const { lines, isPassed } = judge(report, 10);
  for (const line of lines) console.log(`flood: ${line}`);
  console.log(`flood: ${isPassed ? "passed" : "failed"}`);
  process.exitCode = isPassed ? 0 : 1;
} finally {
  await cluster.dispose();
  rmSync(directory, { recursive: true, force: true });
}
