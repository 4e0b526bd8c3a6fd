// SPDX-License-Identifier: Apache-2.0
//
// What `--from`, `--at`, `--to` and `--timeline` select.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { isHangupIgnored } from "../../platform/signals.ts";
import { ENCRYPTED_SUFFIX, isEncrypted, newestBackup } from "../../recovery/read/backups.ts";
import { readCatalog } from "../../recovery/read/catalog.ts";
import {
  type ChosenTimeline,
  chooseTimeline,
  conflictError,
  conflictIn,
} from "../../recovery/read/choose-timeline.ts";
import { plainSnapshot } from "../../recovery/read/decryption.ts";
import type { Target } from "../../recovery/read/target.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { FlagValues } from "../flags/flag.ts";
import { pointInTime } from "../flags/point-in-time.ts";
import { wantedTimeline } from "../flags/recovery-flags.ts";

const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export interface ChosenBackup {
  readonly catalog: ChosenTimeline;
  /** Undefined with a target: the replay chooses its backup. */
  readonly path: string | undefined;
  /** What `--to` or `--at` meant when the command began. */
  readonly point: Target;
}

/** Undefined without `--from`. */
export async function chosenBackup(
  values: FlagValues,
  target?: Target,
): Promise<ChosenBackup | undefined> {
  const [location, at] = [values.ownText("from"), values.ownText("at")];
  const wanted = wantedTimeline(values);
  if (location === "") {
    if (at === "") return undefined;
    throw badArguments("--at needs --from with a directory");
  }
  const unixMs = at === "" ? Number.POSITIVE_INFINITY : pointInTime("at", at);
  const point: Target = target ?? (at === "" ? { kind: "latest" } : { kind: "time", unixMs });
  const all = await readCatalog(new NodeDisk(), location);
  const catalog = chooseTimeline(all, point, wanted);
  const path = target ? undefined : backupAt(catalog, unixMs);
  return { catalog, path, point };
}

/** The path of the newest backup that was begun by a time. */
export function backupAt(catalog: ChosenTimeline, unixMs: number): string {
  const conflict = conflictIn(catalog);
  if (conflict !== undefined) throw conflictError(catalog, conflict.paths);
  const advice = "name the file to restore, or set --at";
  return newestBackup(catalog.backups, catalog.location, unixMs, advice);
}

/** Passes the path of a plain snapshot; if needed, a copy that exists for the duration of the work. */
export async function withLocalSnapshot<T>(
  path: string,
  identities: readonly string[],
  work: (path: string) => Promise<T>,
) {
  if (!isBucketUrl(path) && !isEncrypted(path) && identities.length === 0) return work(path);
  const [disk, directory] = [new NodeDisk(), mkdtempSync(join(tmpdir(), "etcdx-snapshot-"))];
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  const interrupt = (signal: NodeJS.Signals): void => {
    remove();
    process.kill(process.pid, signal);
  };
  for (const signal of STOP_SIGNALS) {
    if (signal !== "SIGHUP" || !isHangupIgnored()) process.once(signal, interrupt);
  }
  try {
    const copy = join(directory, basename(path, ENCRYPTED_SUFFIX));
    return await work(await plainSnapshot(disk, path, identities, copy));
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, interrupt);
    remove();
  }
}
