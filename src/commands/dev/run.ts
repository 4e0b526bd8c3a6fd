// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import { errorText } from "../../base/error-text.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import { shellWord } from "../../base/shell-word.ts";
import { parseDescribedFlags } from "../../cli/flags/described-flags.ts";
import { type CommandHelp, manifestFlag } from "../../cli/help/manifest.ts";
import { catchStopSignals } from "../../cli/terminal/stop-signals.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";
import { Client } from "../../client/index.ts";
import { isReusable } from "../../platform/tls/reusable.ts";
import type { Banner } from "../../top/run.ts";
import { CLIENT_FILE } from "../init/client-file.ts";
import { claimFolder, writeClientFiles } from "./dev-folder.ts";
import { DevMember } from "./dev-member.ts";
import { SAMPLE_PREFIX, SampleLoad } from "./sample-load.ts";

const PORT = "clients use the ports 1PORT, 2PORT and 3PORT, and each peer port is one higher";

export const devHelp: CommandHelp = {
  id: "dev",
  summary: "Starts a local three-member cluster for development",
  description:
    "On a terminal it opens top, where x kills or restarts the selected member. Otherwise it " +
    "prints the endpoints and runs until it receives a signal.\n\n" +
    'Run ". DIRECTORY/env" to point other commands at the cluster, or pass them --client-config=DIRECTORY/client.json, which "etcdx ctl context add" can save. Files of another origin in DIRECTORY are ' +
    "never overwritten, and ETCD_* environment variables are ignored.",
  usage: ["dev [DIRECTORY] [flags]"],
  examples: ["etcdx dev --sample", "etcdx dev ./cluster --port=4000"],
  args: {
    directory: {
      name: "directory",
      description: "for data, logs and certificates; by default a temporary one, removed on exit",
    },
  },
  flags: {
    port: manifestFlag("port", "int", PORT, "2379"),
    sample: manifestFlag(
      "sample",
      "",
      "keep writing sample keys under /sample/, as L does in top",
      undefined,
    ),
  },
};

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
    const authorities = await untilReady(members, stop.signal);
    for (const { name, url } of members) terminal.out(`${name}  ${url}\n`);
    const endpoints = members.map(({ url }) => url);
    const client = { endpoints, tls: { authorities } };
    const connect = `. ${shellWord(writeClientFiles(folder, endpoints, authorities))}`;
    terminal.out(`for other programs:  ${connect}\n`);
    const save = `etcdx ctl context add dev --client-config=${shellWord(join(folder, CLIENT_FILE))}`;
    if (terminal.outIsTerminal()) terminal.out(`to save it as a context:  ${save}\n`);
    sample = new SampleLoad(client);
    if (hasSample) sample.start();
    if (!terminal.outIsTerminal() || !terminal.inIsTerminal()) return await stop.received;
    const { runTop } = await import("../../top/run.ts");
    const { commandLine } = await import("../../cli/keys/undo-query.ts");
    const cluster = `--client-config=${join(folder, CLIENT_FILE)}`;
    await runTop({
      history: {
        since: { kind: "revision", revision: 1 },
        command: (words, flags = [], prefix) => commandLine(words, [...flags, cluster], prefix),
      },
      client,
      isInteractive: true,
      allowsChanges: true,
      hasMouse: true,
      out: terminal.out,
      banner: { ...bannerOf(connect, sample), more: save },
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

/** Waits until all members serve reads that need a leader, and returns their certificates. */
async function untilReady(members: readonly DevMember[], stop: AbortSignal): Promise<Buffer> {
  const deadlineMs = Date.now() + READY_MS_MAX;
  const failed = new AbortController();
  const signal = AbortSignal.any([stop, failed.signal]);
  const exited = () => members.find((member) => !member.isRunning);
  const watch = setInterval(() => {
    if (exited() !== undefined || Date.now() > deadlineMs) failed.abort();
  }, POLL_MS);
  try {
    // Each member makes its own. Until then, its file can be missing, empty or about to be renewed.
    while (!members.every(({ certFile }) => isReusable(certFile, Date.now()))) {
      await pause(POLL_MS, undefined, { signal });
    }
    const authorities = Buffer.concat(members.map(({ certFile }) => readFileSync(certFile)));
    for (const { url } of members) {
      const client = new Client({ endpoints: [url], tls: { authorities } });
      const options = { deadlineMs, signal, repeatable: true };
      await client.call(KVService.range, { key: "\0" }, options).finally(() => client.close());
    }
    return authorities;
  } catch (cause) {
    const late = `the members are not ready after ${READY_MS_MAX / 1000} s; their logs say why`;
    const reason = exited()?.lastWords() ?? (Date.now() < deadlineMs ? errorText(cause) : late);
    throw new Error(reason, { cause });
  } finally {
    clearInterval(watch);
  }
}
