// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Runs the commands in the manual, those of a page one after the other in an empty folder. The mark
// of a block says what it needs: `sh` a new member, `sh stopped` the directory of a stopped one,
// `sh alone` nothing, since it starts its own. Blocks for several machines, `sh on=…`, run in
// `procedures.test.ts`; those that no test can run are marked `sh example`.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, globSync, openSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { freeSeries } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { resolveServer } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { sampleOf } from "../../support/harness/thorough.ts";
import { blocksOf, root } from "./pages.ts";

const docs = join(root, "docs");
const bin = join(root, "bin");
const TIMEOUT_MS = 300_000;
/** Shorter than the test's limit, so that the failure shows where the script was. */
const SCRIPT_MS_MAX = 240_000;
/** Addresses that the manual uses for a member. */
const MEMBER = /(?<=\b)(?:10\.0\.0\.\d|localhost):2379\b/g;

type Mark = "" | " stopped" | " alone";

function pagesWith(mark: Mark): { readonly name: string; readonly script: string }[] {
  return globSync(["*.md", "reference/*.md"], { cwd: docs })
    .sort()
    .map((name) => ({ name, script: scriptOf(name, mark) }))
    .filter(({ script }) => script !== "");
}

function scriptOf(page: string, mark: Mark): string {
  const blocks = blocksOf(page).filter((block) => block.mark === `sh${mark}`);
  const script = blocks.map(({ text }) => text).join("");
  // The page must not save the backup itself: pasted during an incident, that would overwrite the good one.
  const needsBackup = page === "reference/changes.md" && mark === "";
  return needsBackup ? `etcdx ctl snapshot save backup.db\n${script}` : script;
}

const command = resolveServer("etcdx");
if (command === undefined) throw new Error("the program is not built: node scripts/build.ts");

async function writeKeys(server: ServerProcess): Promise<void> {
  const client = new GrpcClient(server.endpoint);
  for (const name of ["db", "web", "greeting", "host", "port"]) {
    const request = { key: Buffer.from(`/app/${name}`), value: Buffer.from("v") };
    await client.unary(KVService.put, request);
  }
  client.close();
}

interface Run {
  readonly shell: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** The data directory of a stopped member, which the manual calls `/var/lib/etcd`. */
  readonly stopped?: string;
}

/** Runs a script, and ends whatever it has left in the background. */
async function run(script: string, { shell, environment = {}, stopped }: Run): Promise<void> {
  const [file = "", ...words] = shell;
  const cwd = tempDir();
  if (stopped !== undefined) cpSync(stopped, join(cwd, "etcd"), { recursive: true });
  const errors = join(tempDir(), "errors");
  const child = spawn(file, [...words, "-e", "-x", "-c", script.replaceAll("/var/lib/", "")], {
    cwd,
    env: { ...process.env, PATH: [bin, process.env["PATH"]].join(delimiter), ...environment },
    // A file, since servers in the background would keep a pipe open.
    stdio: ["ignore", "ignore", openSync(errors, "w")],
    detached: true,
    timeout: SCRIPT_MS_MAX,
    killSignal: "SIGKILL",
  });
  const [status] = await once(child, "exit");
  try {
    process.kill(-(child.pid ?? 0), "SIGKILL");
  } catch {
    // Nothing was left.
  }
  const stderr = status === 0 ? "" : readFileSync(errors, "utf8");
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
}

const BASH = ["bash", "-o", "pipefail"];

test.each(sampleOf(pagesWith(""), 2))(
  "the commands of $name work",
  async ({ script }) => {
    const server = await ServerProcess.start(command, {});
    try {
      await writeKeys(server);
      const address = `127.0.0.1:${server.ports.client}`;
      const environment = { ETCDCTL_ENDPOINTS: address };
      await run(script.replaceAll(MEMBER, address), { shell: BASH, environment });
    } finally {
      await server.dispose();
    }
  },
  TIMEOUT_MS,
);

/** The steps of a new user, who starts the backup in another terminal, and reads an ID from a list. */
function firstUndo(): string {
  const [context, backup, mistake] = blocksOf("changes.md", "Set it up").map(({ text }) => text);
  const [list, , undo] = blocksOf("changes.md", "Revert a change").map(({ text }) => text.trim());
  return `${context}
    ${backup?.trim()} &
    until ls /var/lib/etcdx-backup/backups/*.db; do kill -0 $!; sleep 0.2; done
    ${mistake}
    change=$(${list} | awk '/deleted .demo.db and .demo.port/ { print $1 }')
    ${undo?.replace(/\d+-\d+$/, "$change")} --yes
    [ "$(etcdx ctl get /demo/port --print-value-only)" = 5432 ]`;
}

test(
  "a new user records a cluster, and reverts a change",
  async () => {
    const server = await ServerProcess.start(command, {});
    try {
      const script = firstUndo().replaceAll(MEMBER, `127.0.0.1:${server.ports.client}`);
      await run(script, { shell: BASH, environment: { ETCDX_CONFIG_DIR: tempDir() } });
    } finally {
      await server.dispose();
    }
  },
  TIMEOUT_MS,
);

test("the README's commands print what it shows", { timeout: TIMEOUT_MS }, async () => {
  const { text = "" } = blocksOf("../README.md").find(({ mark }) => mark === "console") ?? {};
  const commands = [...text.matchAll(/^\$ (.*)$/gm)].map(
    ([line, words]) => `echo '${line}'; ${words}`,
  );
  const output = join(tempDir(), "output");
  const server = await ServerProcess.start(command, {});
  try {
    const environment = { ETCDCTL_ENDPOINTS: `127.0.0.1:${server.ports.client}` };
    await run(`exec > ${output} 2>&1; set +x; ${commands.join("\n")}`, {
      shell: BASH,
      environment,
    });
  } finally {
    await server.dispose();
  }
  const withoutTimes = (lines: string) => lines.replace(/\d\d:\d\d:\d\d/g, "TIME");
  expect(commands).toHaveLength(5);
  expect(withoutTimes(readFileSync(output, "utf8"))).toBe(`+ set +x\n${withoutTimes(text)}`);
});

test.each(sampleOf(pagesWith(" stopped"), 2))(
  "the commands of $name work on the files of a stopped member",
  async ({ script }) => {
    const server = await ServerProcess.start(command, {});
    try {
      await writeKeys(server);
      await server.kill("SIGTERM");
      await run(script, { shell: BASH, stopped: server.dataDir });
    } finally {
      await server.dispose();
    }
  },
  TIMEOUT_MS,
);

/** Ports end in the same digits as in the manual: 2379, 12379 and so on belong together. */
async function ownPorts(script: string): Promise<string> {
  const ends = [String(await freeSeries()), String(await freeSeries())] as const;
  // In one pass, since the first of them may be 2380.
  return script.replace(/23(?:79|80)\b/g, (end) => (end === "2379" ? ends[0] : ends[1]));
}

test.each(sampleOf(pagesWith(" alone"), 2))(
  "the servers of $name start in any shell",
  async ({ script }) => run(await ownPorts(script), { shell: ["sh"] }),
  TIMEOUT_MS,
);
