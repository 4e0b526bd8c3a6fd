// SPDX-License-Identifier: Apache-2.0

import { randomUUID } from "node:crypto";
import { basename, dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Disk } from "../base/contracts/disk.ts";
import { errorText } from "../base/error-text.ts";
import { Client } from "../client/index.ts";
import { type CreationView, creationStep } from "../core/scaling/index.ts";
import { startEtcd } from "../library/embed.ts";
import { backupsAmong, dataPaths } from "../member/index.ts";
import { restoredMembers, restoreSnapshot } from "../offline/restore.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { localData } from "../server/bootstrap/index.ts";
import type { Release } from "./release.ts";
import { enableAuth, rootLogin } from "./root-user.ts";

const PAUSE_MS = 2000;

export interface PrepareOptions {
  readonly release: Pick<Release, "settings" | "write" | "volumes">;
  /** The name and peer URL of pod 0. */
  readonly name: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  /** Each is empty if it does not apply. */
  readonly backupDir: string;
  readonly snapshot: string;
  readonly passwordFile: string;
  readonly bumpRevision: number;
  readonly log: (text: string) => void;
}

/** Gives pod 0 a data directory if the installation has no cluster yet. Safe to kill at any time. */
export async function prepareVolume(options: PrepareOptions): Promise<void> {
  const { release, dataDir, log } = options;
  const disk = new NodeDisk();
  if (hasData(disk, dataDir)) return log("the volume has data: nothing is created or restored");
  const stagingOf = (token: string): string => `${dataDir}.new-${token}`;
  for (let logged = ""; ; ) {
    const settings = await release.settings();
    const local = localView(disk, options, basename(stagingOf("")));
    const volumes = await release.volumes();
    const step = creationStep({ ...local, volumes, created: settings.created });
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
      const version = await release.write(settings.version, { attempt: token });
      for (const old of local.staged) disk.removeTree(stagingOf(old));
      await build(disk, stagingOf(token), token, options);
      disk.syncDirectory(dirname(dataDir));
      await release.write(version, { created: token });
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
  { dataDir, backupDir, snapshot }: PrepareOptions,
  stagingPrefix: string,
): Pick<CreationView, "staged" | "hasBackups" | "snapshot"> {
  return {
    staged: disk
      .list(dirname(dataDir))
      .filter((name) => name.startsWith(stagingPrefix))
      .map((name) => name.slice(stagingPrefix.length)),
    hasBackups: backupDir !== "" && backupsAmong(disk.list(backupDir)).length > 0,
    snapshot: snapshot === "" ? "none" : disk.stat(snapshot) ? "present" : "missing",
  };
}

/** Builds a cluster of one member, which listens only on loopback until authentication is on. */
async function build(
  disk: Disk,
  dataDir: string,
  token: string,
  { name, peerUrl, snapshot, bumpRevision, passwordFile, log }: PrepareOptions,
): Promise<void> {
  const login = rootLogin(passwordFile);
  const initialCluster = `${name}=${peerUrl}`;
  if (snapshot !== "") {
    log(`restoring ${snapshot}`);
    const request = {
      snapshot,
      dataDir,
      walDir: "",
      name,
      initialCluster,
      token,
      bumpRevision,
      advertisePeerUrls: peerUrl,
      skipsHashCheck: false,
      keepsHistory: true,
      format: "etcdx",
      salt: "restored",
    } as const;
    const hooks = { report: () => {}, note: () => {}, signal: new AbortController().signal };
    await restoreSnapshot(disk, request, await restoredMembers(request), hooks);
  }
  const member = await startEtcd([
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${initialCluster}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster-token=${token}`,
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
      snapshot === "" ? "" : "; the password must be the one that root has in the snapshot";
    throw new Error(`cannot set up the root user: ${errorText(cause)}${hint}`, { cause });
  } finally {
    client.close();
    await member.stop();
  }
}
