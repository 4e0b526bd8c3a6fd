// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// An operator tries etcdx, rolls back to etcd by hand, which leaves our store behind, and tries again.

import { createHash } from "node:crypto";
import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { AuthService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { type Ports, ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand() as ServerCommand;
const SNAPSHOTS = ["--snapshot-count=5"];
const many = (prefix: string) => Array.from({ length: 12 }, (_, at) => `${prefix}${at + 10}`);

class Directory {
  readonly dataDir = tempDir();
  readonly snap = join(this.dataDir, "member/snap");
  readonly #backup = tempDir();
  #ports: Ports | undefined;

  /** Runs the program, writes the keys, and returns all keys and roles. `role:` adds a role. */
  async run(program: ServerCommand, writes: readonly string[] = [], args: readonly string[] = []) {
    this.#ports ??= { client: await freePort(), peer: await freePort() };
    const options = { dataDir: this.dataDir, ports: this.#ports, args };
    const server = await ServerProcess.start(program, options);
    const client = new GrpcClient(server.endpoint);
    onTestFinished(() => server.dispose());
    for (const name of writes) {
      if (name.startsWith("role:")) await client.unary(AuthService.roleAdd, { name });
      else await client.unary(KVService.put, { key: Buffer.from(name) });
    }
    const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
    const { kvs } = await client.unary(KVService.range, all);
    const { roles } = await client.unary(AuthService.roleList, {});
    client.close();
    await server.kill("SIGTERM");
    return [...kvs.map(({ key }) => Buffer.from(key).toString()), ...roles];
  }

  save(): void {
    cpSync(this.dataDir, this.#backup, { recursive: true });
  }

  /** Copies the saved directory over the current one. */
  copyBack(): void {
    rmSync(join(this.dataDir, "member/wal"), { recursive: true });
    cpSync(this.#backup, this.dataDir, { recursive: true });
  }

  renameBack(): void {
    renameSync(join(this.snap, "db.imported"), join(this.snap, "db"));
  }

  files(): string[] {
    return readdirSync(this.snap, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      const content = entry.isFile() ? readFileSync(path) : "";
      return `${path} ${createHash("sha256").update(content).digest("hex")}`;
    });
  }
}

describe("a second takeover", () => {
  test.each([
    ["keys", ["trial1", "trial2"], ["after1", "after2", "after3"]],
    ["roles only", ["role:trial"], ["role:after"]],
  ])("after a rollback by copy keeps what etcd acknowledged: %s", async (_, trial, after) => {
    const directory = new Directory();
    await directory.run(etcd, ["before"]);
    directory.save();
    await directory.run(etcdx, trial);
    directory.copyBack();
    const acknowledged = await directory.run(etcd, after);
    const exported = await runEtcdx([
      "util",
      "export",
      `--data-dir=${directory.dataDir}`,
      `--to=${tempDir()}/to`,
    ]);
    expect(exported.stderr).toContain("has both a database of Go etcd");
    expect(await directory.run(etcdx)).toEqual(acknowledged);
    expect(readdirSync(directory.snap)).toContain("store.lmdb.stale");
  });

  test("uses the database if etcd has taken a snapshot since", async () => {
    const directory = new Directory();
    await directory.run(etcd, ["before"]);
    await directory.run(etcdx, ["trial"]);
    directory.renameBack();
    await directory.run(etcd, many("after"), SNAPSHOTS);
    expect(await directory.run(etcdx)).toEqual([...many("after"), "before", "trial"]);
  });

  test("continues if both are of the same history", async () => {
    const directory = new Directory();
    await directory.run(etcd, many("before"), SNAPSHOTS);
    await directory.run(etcdx, ["trial", "role:trial"]);
    directory.renameBack();
    const acknowledged = await directory.run(etcd, ["after"]);
    expect(await directory.run(etcdx)).toEqual(acknowledged);
  });

  test("keeps the store if the database is from before its snapshot", async () => {
    const directory = new Directory();
    await directory.run(etcd, ["before"]);
    const acknowledged = await directory.run(etcdx, many("trial"), SNAPSHOTS);
    directory.renameBack();
    expect(await directory.run(etcdx)).toEqual(acknowledged);
  });

  test("changes nothing if the WAL cannot tell two histories apart", async () => {
    const directory = new Directory();
    await directory.run(etcd, many("before"), SNAPSHOTS);
    directory.save();
    // A repeated election would give one history another term, which tells them apart.
    const oneElection = ["--election-timeout=10000"];
    await directory.run(etcdx, ["trial"], oneElection);
    directory.copyBack();
    const acknowledged = await directory.run(etcd, many("after"), oneElection);
    const before = directory.files();
    await expect(directory.run(etcdx)).rejects.toThrow(
      /hold different data .* Nothing was changed/,
    );
    expect(directory.files()).toEqual(before);
    renameSync(join(directory.snap, "store.lmdb"), join(tempDir(), "store.lmdb"));
    expect(await directory.run(etcdx)).toEqual(acknowledged);
  });
});
