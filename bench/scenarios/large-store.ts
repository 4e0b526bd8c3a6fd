// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import { runProgram } from "../run-program.ts";
import { toolOf } from "../servers.ts";
import { writeSnapshot } from "../snapshot-file.ts";
import { fileBytesOf } from "./file-bytes.ts";
import { LONG_CALL, millisOf, startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

const KEYS_FACTOR = 10;
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

export const largeStore: Scenario = {
  name: "large-store",
  text: "A snapshot of a million keys is restored. Its member is started, killed and started again, and saves a snapshot while ten clients write.",
  seconds: 27,
  async round(context) {
    const { command, directory } = context;
    const keys = context.keys * KEYS_FACTOR;
    const [snapshot, dataDir] = [join(directory, "snapshot.db"), join(directory, "data")];
    writeSnapshot(snapshot, keys);
    const util = toolOf(command, "util");
    const restore = await runProgram([
      ...util,
      "snapshot",
      "restore",
      snapshot,
      `--data-dir=${dataDir}`,
    ]);
    // etcdx builds its index during the restore, and etcd at the start, so only the sum is comparable.
    const restoredMs = performance.now();
    const first = await startMember(context, { dataDir });
    const firstReadMs = restore.millis + performance.now() - restoredMs;
    await first.server.kill("SIGKILL");

    const startMs = performance.now();
    const { server, client } = await startMember(context, { dataDir });
    const restartMs = performance.now() - startMs;
    const memory = anonymousMegabytes(server.pid);
    const { count } = await client.unary(KVService.range, { ...ALL, countOnly: true }, LONG_CALL);
    if (count !== keys) throw new Error(`${count} of ${keys} keys were restored`);
    const fileBytes = await fileBytesOf(server.url);
    const pageMs = await millisOf(() => client.unary(KVService.range, { ...ALL, limit: 500 }));

    const save = ["snapshot", "save", join(directory, "saved.db"), `--endpoints=${server.url}`];
    const saved = runProgram([...toolOf(command, "ctl"), ...save]);
    const puts = await putsUntil(server, keys, saved);
    return [
      { row: "snapshot restore and start, until the first read, ms", value: firstReadMs },
      { row: "snapshot restore: peak resident memory, MB", value: restore.residentMegabytes },
      { row: "restart until the first linearizable read, ms", value: restartMs },
      { row: "store file, MiB", value: fileBytes / 2 ** 20 },
      { row: "anonymous memory after the restart, MiB", value: memory },
      { row: "the first 500 of all keys, ms", value: pageMs },
      { row: "snapshot save, ms", value: (await saved).millis },
      { row: "put p99 during the save, ms", value: puts.p99Micros / 1000 },
    ];
  },
};
