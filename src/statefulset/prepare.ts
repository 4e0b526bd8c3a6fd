// SPDX-License-Identifier: Apache-2.0

import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { basename, dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Disk } from "../base/contracts/disk.ts";
import { errorText } from "../base/error-text.ts";
import { Client } from "../client/index.ts";
import { decodeMember, type Member } from "../core/membership/index.ts";
import { type CreationView, creationStep } from "../core/scaling/index.ts";
import { startEtcd } from "../library/embed.ts";
import { dataPaths } from "../member/index.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { backupsAmong } from "../recovery/files/index.ts";
import { readCatalog } from "../recovery/read/catalog.ts";
import { checkStore, DataDirError, localData } from "../server/bootstrap/index.ts";
import type { Release } from "./release.ts";
import { enableAuth, rootLogin } from "./root-user.ts";

const PAUSE_MS = 2000;

export interface PrepareOptions {
  readonly release: Pick<Release, "settings" | "write" | "volumes">;
  /** The ordinal, name and peer URL of this pod. */
  readonly ordinal: number;
  readonly name: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  /** Each is empty if it does not apply. */
  readonly backupDir: string;
  readonly bucket: string;
  readonly snapshot: string;
  readonly passwordFile: string;
  /** `etcdx util snapshot restore` with its source; empty to create an empty cluster. */
  readonly restoreCommand: readonly string[];
  readonly log: (text: string) => void;
}

/**
 * Checks that the pod's data fits its configuration, and gives pod 0 a data directory if the
 * installation has no cluster yet. Safe to kill at any time.
 */
export async function prepareVolume(options: PrepareOptions): Promise<void> {
  const { release, dataDir, log } = options;
  const disk = new NodeDisk();
  checkScheme(disk, dataDir, options.peerUrl);
  if (options.ordinal !== 0) return;
  if (hasData(disk, dataDir)) return log("the volume has data: nothing is created or restored");
  const stagingOf = (token: string): string => `${dataDir}.new-${token}`;
  for (let logged = ""; ;) {
    const settings = await release.settings();
    const local = localView(disk, options, basename(stagingOf("")));
    const volumes = await release.volumes();
    const view = { ...local, volumes, created: settings.created };
    let step = creationStep(view);
    // Only a first start depends on the bucket.
    if (step.kind === "create" && view.snapshot === "none" && options.bucket !== "") {
      const { backups } = await readCatalog(disk, options.bucket);
      step = creationStep({ ...view, hasBackups: backups.length > 0 });
    }
    if (step.kind === "join") return log(`nothing is created or restored: ${step.reason}`);
    if (step.kind === "activate") {
      disk.removeTree(dataDir);
      disk.rename(stagingOf(step.token), dataDir);
      disk.syncDirectory(dirname(dataDir));
      return log("created the cluster");
    }
    if (step.kind === "create") {
      const token = randomUUID();
      // From here on, the record of an earlier attempt fails if it is still in flight.
      const record = await release.write(settings.record, { attempt: token });
      for (const old of local.staged) disk.removeTree(stagingOf(old));
      await build(stagingOf(token), token, options);
      disk.syncDirectory(dirname(dataDir));
      await release.write(record, { created: token });
    } else {
      if (step.reason !== logged) log(`waiting: ${step.reason}`);
      logged = step.reason;
      await delay(PAUSE_MS);
    }
  }
}

/** A server that only waited for its peers leaves a directory too, which may be replaced. */
function hasData(disk: Disk, dataDir: string): boolean {
  const paths = dataPaths(dataDir, undefined);
  // Saves opening the store at every start.
  if (disk.list(paths.wal).length > 0) return true;
  const { state, marker } = localData(disk, paths);
  const hasPrevious = disk.list(paths.member).some((name) => name.startsWith("previous"));
  return state !== "empty" || marker !== undefined || hasPrevious;
}

function localView(
  disk: Disk,
  { dataDir, backupDir, snapshot, restoreCommand }: PrepareOptions,
  stagingPrefix: string,
): Pick<CreationView, "staged" | "hasBackups" | "snapshot"> {
  const isMissing = snapshot !== "" && disk.stat(snapshot) === undefined;
  return {
    staged: disk
      .list(dirname(dataDir))
      .filter((name) => name.startsWith(stagingPrefix))
      .map((name) => name.slice(stagingPrefix.length)),
    hasBackups: backupDir !== "" && backupsAmong(disk.list(backupDir)).length > 0,
    snapshot: restoreCommand.length === 0 ? "none" : isMissing ? "missing" : "present",
  };
}

/** Builds a cluster of one member, which listens only on loopback until authentication is on. */
async function build(
  dataDir: string,
  token: string,
  { name, peerUrl, restoreCommand, passwordFile }: PrepareOptions,
): Promise<void> {
  const login = rootLogin(passwordFile);
  const memberFlags = [
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster-token=${token}`,
  ];
  const [program, ...words] = restoreCommand;
  if (program !== undefined) {
    const restore = spawn(program, [...words, ...memberFlags], { stdio: ["ignore", 1, 2] });
    const [code] = await once(restore, "exit");
    if (code !== 0) throw new Error("the restore has failed, so no cluster was created");
  }
  const member = await startEtcd([
    ...memberFlags,
    "--listen-peer-urls=http://127.0.0.1:0",
    "--listen-client-urls=http://127.0.0.1:0",
    "--advertise-client-urls=http://127.0.0.1:0",
    "--client-threads=0",
    "--log-level=error",
    // The server's own quota may be above the default.
    "--quota-backend-bytes=-1",
  ]);
  const client = new Client({ endpoints: member.clientUrls, ...(login && { login }) });
  try {
    if (login !== undefined) await enableAuth(client, login);
  } catch (cause) {
    const hint =
      program === undefined ? "" : "; the password must be the one that root has in the snapshot";
    throw new Error(`cannot set up the root user: ${errorText(cause)}${hint}`, { cause });
  } finally {
    client.close();
    await member.stop();
  }
}

/**
 * Throws if the cluster knows this pod by another scheme. The server would become ready, since it still
 * reaches its peers, but once all pods had the new scheme, none would reach another.
 */
function checkScheme(disk: Disk, dataDir: string, peerUrl: string): void {
  const members = storedMembers(disk, dataDir);
  const urls = members.flatMap(({ peerUrls }) => peerUrls);
  const withoutScheme = (url: string): string => url.replace(/^\w+:/, "");
  const stored = urls.find((url) => withoutScheme(url) === withoutScheme(peerUrl));
  if (members.length < 2 || stored === undefined || urls.includes(peerUrl)) return;
  throw new Error(
    `the other members connect to ${stored}, but this pod would listen on ${peerUrl}. TLS cannot be ` +
      "turned on or off: revert the tls values, and restore a backup into a new release",
  );
}

function storedMembers(disk: Disk, dataDir: string): Member[] {
  const members: Member[] = [];
  try {
    checkStore(disk, dataPaths(dataDir, undefined))?.forEach("members", (_, row) => {
      members.push(decodeMember(new TextDecoder().decode(row)));
    });
  } catch (error) {
    // The server reports or repairs a store that cannot be read.
    if (!(error instanceof DataDirError)) throw error;
  }
  return members;
}
