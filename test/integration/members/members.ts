// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { segmentName } from "../../../src/core/wal/format.ts";
import { listRecords } from "../../../src/core/wal/testing/list-records.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { type ServerOptions, ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

/** Our server as a separate process. */
export function ownServer(): ServerCommand {
  const command = etcdxCommand();
  if (command === undefined) throw new Error("this checkout has no server");
  return command;
}

/** Our server with a failing disk: `operation:path-part:after:code`. */
export function faultyServer(fault: string): ServerCommand {
  const program = join(import.meta.dirname, "faulty-server.ts");
  return { name: `etcdx with ${fault}`, words: [process.execPath, program, fault] };
}

/** Our server, which cannot read pages with the text `BAD-SECTOR` while `switchFile` exists. */
export function badSectorServer(switchFile: string): ServerCommand {
  const command = ownServer();
  const hook = `${new URL("bad-sector.ts", import.meta.url)}?${encodeURIComponent(switchFile)}`;
  return { ...command, words: ["env", `NODE_OPTIONS=--import=${hook}`, ...command.words] };
}

/** Our server with log segments of this size. */
export function smallLogServer(segmentBytes: number): ServerCommand {
  const program = join(import.meta.dirname, "small-log-server.ts");
  const words = [process.execPath, program, String(segmentBytes)];
  return { name: "etcdx with small segments", words };
}

/** A server in `dataDir` that runs until the test has finished. */
export async function startIn(
  dataDir: string,
  options: ServerOptions & { readonly command?: ServerCommand } = {},
): Promise<ServerProcess> {
  const server = await ServerProcess.start(options.command ?? ownServer(), { ...options, dataDir });
  onTestFinished(() => server.dispose());
  return server;
}

/** A path for a new data directory, in a directory that is removed afterwards. */
export function freshDataDir(): string {
  return join(tempDir(), "data");
}

export function clientOf(server: ServerProcess): GrpcClient {
  const client = new GrpcClient(server.endpoint);
  onTestFinished(() => client.close());
  return client;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

export async function put(client: GrpcClient, key: string, value = key): Promise<void> {
  await client.unary(KVService.put, { key: bytes(key), value: bytes(value) });
}

export async function putMany(client: GrpcClient, prefix: string, count: number): Promise<void> {
  const keys = Array.from({ length: count }, (_, at) => `${prefix}${at}`);
  await Promise.all(keys.map((key) => put(client, key)));
}

/** All stored keys. */
export async function storedKeys(client: GrpcClient): Promise<Set<string>> {
  const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), keysOnly: true };
  const { kvs } = await client.unary(KVService.range, everything);
  return new Set(kvs.map((kv) => new TextDecoder().decode(kv.key)));
}

export interface Written {
  /** Keys whose put succeeded. */
  readonly acknowledged: readonly string[];
  /** The errors of the failed puts. */
  readonly failures: readonly string[];
}

/** Puts keys in `lanes` concurrent sequences, each until a put fails. */
export async function writeUntilFailure(client: GrpcClient, lanes: number): Promise<Written> {
  const acknowledged: string[] = [];
  const failures: string[] = [];
  const lane = async (name: number): Promise<void> => {
    for (let count = 0; ; count++) {
      const key = `lane${name}/${count}`;
      try {
        await put(client, key);
      } catch (error) {
        failures.push(String(error));
        return;
      }
      acknowledged.push(key);
    }
  };
  await Promise.all(Array.from({ length: lanes }, (_, name) => lane(name)));
  return { acknowledged, failures };
}

export const walDirectory = (dataDir: string): string => join(dataDir, "member/wal");
export const storeFile = (dataDir: string): string =>
  join(dataDir, "member/snap/store.lmdb/data.mdb");

/** The last segment of a log and the offset of its last record. */
export function lastRecordOf(dataDir: string): { path: string; offset: number } {
  const record = listRecords(new NodeDisk(), walDirectory(dataDir)).at(-1);
  if (record === undefined) throw new Error("the log has no record");
  return { path: record.file, offset: record.offset };
}

/** Every file of a directory with its content, to check that nothing has changed. */
export function filesOf(directory: string): Map<string, string> {
  const names = readdirSync(directory).sort();
  return new Map(names.map((name) => [name, readFileSync(join(directory, name), "hex")]));
}

/** Numbers the only WAL file as a purge would have left it, so that no store is rebuilt from it. */
export function pretendPurge(dataDir: string): void {
  const name = (sequence: number): string => join(walDirectory(dataDir), segmentName(sequence, 0));
  renameSync(name(0), name(1));
}
