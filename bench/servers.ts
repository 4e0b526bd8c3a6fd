// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { resolveServer, type ServerCommand } from "../test/support/harness/server-command.ts";

function checkoutName(path: string): string {
  const { version } = JSON.parse(readFileSync(join(path, "package.json"), "utf8"));
  return `${version} (${basename(resolve(path))})`;
}

/** Resolves `etcdx`, `etcd`, a built checkout of etcdx or a program, each with optional flags. */
export function serverNamed(text: string): ServerCommand {
  const [first = "", ...flags] = text.trim().split(/\s+/);
  const launcher = resolve(first, "bin/etcdx");
  const command =
    first.includes("/") && existsSync(launcher)
      ? { name: checkoutName(first), words: [process.execPath, launcher, "server"] }
      : resolveServer(first);
  if (command === undefined) throw new Error(`${first} is not here: run npm run interop:build`);
  return { ...withFlags(command, ...flags), name: [command.name, ...flags].join(" ") };
}

export function withFlags(command: ServerCommand, ...flags: readonly string[]): ServerCommand {
  return { ...command, words: [...command.words, ...flags] };
}

/** True for any build of etcdx. */
export function isEtcdx({ words }: ServerCommand): boolean {
  return words.includes("server");
}

/** Like `asShipped` of the harness, for any build of etcdx, but with backups as rarely as shipped. */
export function shipped(command: ServerCommand): ServerCommand {
  if (!isEtcdx(command)) return command;
  const isChosen = command.words.some((word) => word.startsWith("--backup-interval"));
  return { ...(isChosen ? command : withFlags(command, "--backup-interval=1h")), isShipped: true };
}

/** The words that start the server's own etcdctl or etcdutl. */
export function toolOf(command: ServerCommand, tool: "ctl" | "util"): string[] {
  const { words } = command;
  if (isEtcdx(command)) return [...words.slice(0, words.indexOf("server")), tool];
  return [join(dirname(words[0] ?? ""), tool === "ctl" ? "etcdctl" : "etcdutl")];
}
