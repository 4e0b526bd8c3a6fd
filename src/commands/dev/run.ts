// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import { errorText } from "../../base/error-text.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import { shellWord } from "../../base/shell-word.ts";
import { parseDescribedFlags } from "../../cli/flags/described-flags.ts";
import { catchStopSignals } from "../../cli/terminal/stop-signals.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";
import { Client } from "../../client/index.ts";
import type { Banner } from "../../top/run.ts";
import { claimFolder, writeClientFiles } from "./dev-folder.ts";
import { DevMember } from "./dev-member.ts";
import { devHelp } from "./help.ts";
import { SAMPLE_PREFIX, SampleLoad } from "./sample-load.ts";

const PORT_MAX = 9998;
const READY_MS_MAX = 60_000;
const POLL_MS = 50;

/** Runs `etcdx dev`, and returns the exit code. */
export async function runDev(words: readonly string[]): Promise<number> {
  const terminal = processTerminal();
  try {
    const options = parse(words);
    const { help, folder } = options;
    if (help) terminal.out(await (await import("../../cli/help/oclif.ts")).oclifHelp(["dev"]));
    else if (folder === undefined) await inTemporaryFolder((path) => runCluster(path, options));
    else await runCluster(resolve(folder), options);
    return 0;
  } catch (error) {
    terminal.error(`Error: ${errorText(error)}\n`);
    return 1;
  }
}

function parse(words: readonly string[]) {
  const { values, positional } = parseDescribedFlags(
    "etcdx dev",
    words,
    Object.values(devHelp.flags),
  );
  const port = Number(values.text("port"));
  if (!Number.isInteger(port) || port < 1 || port > PORT_MAX) {
    throw new Error(`--port=${values.text("port")}: name a number from 1 to ${PORT_MAX}`);
  }
  if (positional.length > 1) throw new Error("name one folder at most");
  return {
    help: values.bool("help"),
    hasSample: values.bool("sample"),
    port,
    folder: positional[0],
  };
}

async function inTemporaryFolder(work: (path: string) => Promise<void>): Promise<void> {
  const path = mkdtempSync(join(tmpdir(), "etcdx-dev-"));
  try {
    await work(path);
  } finally {
    rmSync(path, { recursive: true, force: true });
  }
}

async function runCluster(
  folder: string,
  { port, hasSample }: ReturnType<typeof parse>,
): Promise<void> {
  const terminal = processTerminal();
  requireServerPlatform();
  const members = DevMember.all(folder, port);
  claimFolder(folder, members);
  const stop = catchStopSignals();
  let sample: SampleLoad | undefined;
  try {
    if (terminal.errorColumns() !== undefined) terminal.error(`Starting in ${folder}\n`);
    for (const member of members) member.start();
    const authorities = await certificates(members, stop.signal);
    for (const member of members) {
      await untilReady(member, authorities, stop.signal);
      terminal.out(`${member.name}  ${member.url}\n`);
    }
    const endpoints = members.map(({ url }) => url);
    const client = { endpoints, tls: { authorities } };
    const connect = `. ${shellWord(writeClientFiles(folder, endpoints, authorities))}`;
    terminal.out(`for other programs:  ${connect}\n`);
    sample = new SampleLoad(client);
    if (hasSample) sample.start();
    if (!terminal.outIsTerminal() || !terminal.inIsTerminal()) return await stop.received;
    const { runTop } = await import("../../top/run.ts");
    await runTop({
      client,
      isInteractive: true,
      allowsChanges: true,
      hasMouse: true,
      out: terminal.out,
      banner: bannerOf(connect, sample),
      power: (name) => powerOf(members.find((member) => member.name === name)),
    });
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    sample?.stop();
    await Promise.all(members.map((member) => member.stop()));
    stop.release();
  }
}

function bannerOf(connect: string, sample: SampleLoad): Banner {
  return {
    label: "To use this cluster in another shell:",
    text: connect,
    command: () =>
      sample.isRunning
        ? ["L", `stop the sample load on ${SAMPLE_PREFIX}`, () => sample.stop()]
        : ["L", "write sample keys and load", () => sample.start()],
  };
}

/** What the key `x` does to a member: kill it if it runs, otherwise start it. */
function powerOf(member: DevMember | undefined) {
  if (member === undefined) return undefined;
  const { name, isRunning } = member;
  const run = async (): Promise<string> => {
    if (isRunning) member.kill();
    else member.start();
    return isRunning ? `killed ${name}: x starts it again` : `started ${name}`;
  };
  return { question: `${isRunning ? "Kill" : "Start"} ${name}?`, run };
}

/** The certificates of all members, which each makes for itself. */
async function certificates(members: readonly DevMember[], signal: AbortSignal): Promise<Buffer> {
  while (!members.every((member) => member.certificate())) {
    for (const member of members) if (!member.isRunning) throw new Error(member.lastWords());
    await pause(POLL_MS, undefined, { signal });
  }
  return Buffer.from(members.map((member) => member.certificate()).join(""));
}

/** Waits until the member serves reads that need a leader. */
async function untilReady(
  member: DevMember,
  authorities: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  const client = new Client({ endpoints: [member.url], tls: { authorities } });
  const deadlineMs = Date.now() + READY_MS_MAX;
  const ended = new AbortController();
  const both = AbortSignal.any([signal, ended.signal]);
  const watch = setInterval(() => {
    if (!member.isRunning) ended.abort();
  }, POLL_MS);
  try {
    const options = { deadlineMs, signal: both, repeatable: true };
    await client.call(KVService.range, { key: "\0" }, options);
  } catch (error) {
    throw member.isRunning ? error : new Error(member.lastWords(), { cause: error });
  } finally {
    clearInterval(watch);
    client.close();
  }
}
