// SPDX-License-Identifier: Apache-2.0

import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { ETCD_VERSION } from "../../../src/api/versions.ts";
import { requireFreshBuild } from "./fresh-build.ts";

/** The command that starts a server under test, without flags. */
export interface ServerCommand {
  readonly name: string;
  readonly words: readonly string[];
  readonly isShipped?: boolean;
  /** The shipped settings then omit the client threads that `shippedFlags` adds for tests. */
  readonly hasDefaultThreads?: boolean;
}

const root = join(import.meta.dirname, "../../..");

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function findInPath(program: string): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders.map((folder) => join(folder, program)).find(isExecutable);
}

/** Our own server, built from the current sources of this checkout. `TEST_CALLED_ETCD=1` starts it as `etcd`. */
export function etcdxCommand(): ServerCommand {
  requireFreshBuild();
  const command = { name: "etcdx", words: [process.execPath, join(root, "bin/etcdx"), "server"] };
  return process.env["TEST_CALLED_ETCD"] === "1" ? calledEtcd(command) : command;
}

/** Our own server with the settings that we ship, see `shippedFlags`; others stay as they are. */
export function asShipped(command: ServerCommand): ServerCommand {
  return { ...command, isShipped: command.name === "etcdx" };
}

/** Our own server under etcd's name, which makes it exactly that program; others stay as they are. */
export function calledEtcd({ name, words }: ServerCommand): ServerCommand {
  const own = words.map((word) => word.replace(/\bbin\/etcdx$/, "bin/etcd"));
  return { name, words: own.filter((word) => word !== "server") };
}

/** Genuine etcd 3.7, if `npm run interop:build` has built it. */
export function genuineCommand(): ServerCommand | undefined {
  const program = join(root, "test/interop/bin/etcd");
  return isExecutable(program) ? { name: `etcd ${ETCD_VERSION}`, words: [program] } : undefined;
}

/** Recent releases of genuine etcd 3.5 and 3.6, if `npm run interop:build -- --older` has built them. */
export function olderCommands(): readonly ServerCommand[] {
  return builtCommands(["3.5", "3.6"]);
}

/** The first releases of genuine etcd 3.5 and 3.6, which lack every later fix, if they are built. */
export function oldestCommands(): readonly ServerCommand[] {
  return builtCommands(["3.5.0", "3.6.0"]);
}

/** Every built release of genuine etcd that can run in one cluster with etcdx. */
export function peerCommands(): readonly ServerCommand[] {
  return [oldestCommands(), olderCommands(), genuineCommand() ?? []].flat();
}

function builtCommands(versions: readonly string[]): readonly ServerCommand[] {
  return versions.flatMap((version) => {
    const program = join(root, `test/interop/bin/etcd-${version}`);
    return isExecutable(program) ? [{ name: `etcd ${version}`, words: [program] }] : [];
  });
}

/** The distribution's own etcd (3.4 on Debian 12), if it is installed. */
export function distributionCommand(): ServerCommand | undefined {
  const program = findInPath("etcd");
  return program === undefined ? undefined : { name: "etcd (distribution)", words: [program] };
}

/**
 * Resolves `etcdx`, `etcd`, `distribution` or a whole command line. Undefined if a named server is
 * not on this machine.
 */
export function resolveServer(text: string): ServerCommand | undefined {
  if (text === "etcdx") return etcdxCommand();
  if (text === "etcd") return genuineCommand();
  if (text === "distribution") return distributionCommand();
  const words = text.split(" ").filter((word) => word !== "");
  return { name: words[0] ?? text, words };
}
