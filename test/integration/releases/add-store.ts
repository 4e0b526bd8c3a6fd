// SPDX-License-Identifier: Apache-2.0
//
// `add-store.ts VERSION DIRECTORY` adds to `stores/` a data directory that this built checkout of a release
// has written. The member is stopped once and then killed, so its index lacks the last rows.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { contentsOf, writeHistory, writeRest } from "./store-contents.ts";

const [version = "", checkout = ""] = process.argv.slice(2);
const command = { name: version, words: [process.execPath, join(checkout, "bin/etcdx"), "server"] };
const dataDir = mkdtempSync(join(tmpdir(), "etcdx-store-"));
const options = { dataDir, args: ["--snapshot-count=50"] };
const target = join(import.meta.dirname, "stores", version);

async function run(use: (client: GrpcClient) => Promise<void>, end: NodeJS.Signals): Promise<void> {
  const server = await ServerProcess.start(command, options);
  const client = new GrpcClient(server.endpoint);
  try {
    await use(client);
  } finally {
    client.close();
    await server.kill(end);
  }
}

await run(writeHistory, "SIGTERM");
await run(async (client) => {
  await writeRest(client, version);
  writeFileSync(
    `${target}.json`,
    `${JSON.stringify(await contentsOf(client, version), null, 2)}\n`,
  );
}, "SIGKILL");
const files = ["--exclude=*.tmp", "--exclude=member/lock*", "member"];
execFileSync("tar", ["-czSf", `${target}.tar.gz`, "-C", dataDir, ...files]);
rmSync(dataDir, { recursive: true });
