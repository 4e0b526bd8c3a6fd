// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

/**
 * The output of every kind of answer in every format, compared with reviewed files: one for each
 * command, the input above its output, and formats with the same output together. If the genuine
 * etcdctl is built, it gets the same answers from the same fake server, and must send the same
 * requests and print the same bytes.
 *
 * After an intended change: `GOLDEN=write vitest run test/integration/commands/output.test.ts`, then check the
 * diff.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findCommand } from "../../../src/cli/command-tree.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { sampleOf } from "../../support/harness/thorough.ts";
import { FakeServer } from "./fake-server.ts";
import type { OutputCase } from "./output-case.ts";
import { outputCases } from "./output-cases.ts";
import { type Outcome, runCtl, runExactCtl, runOther } from "./run-ctl.ts";

const folder = join(import.meta.dirname, "output");
const etcdctl = join(import.meta.dirname, "../../interop/bin/etcdctl");
const writes = process.env["GOLDEN"] === "write";
const genuine = orLeftOut(existsSync(etcdctl), "genuine etcd is not built: npm run interop:build");

function mask(text: string, server: FakeServer): string {
  const withoutTimes = text
    .replaceAll(server.endpoint, "127.0.0.1:2379")
    .replace(/"ts":"[^"]*"/g, '"ts":"TIME"')
    .replace(/etcd-endpoints:\/\/0x[0-9a-f]+/g, "etcd-endpoints://0x0")
    // Go's text form of a message has one or two spaces, depending on the build.
    .replace(/\b(\w+:\d+) {2}(?=\w+:)/g, "$1 ")
    .replace(/\[\] \[\] 0x[0-9a-f]+/g, "[] [] 0x0")
    .replace(/LocalAddr: '127\.0\.0\.1:\d+'/g, "LocalAddr: 'LOCAL'")
    .replace(/(took = |"took":"|"Took" : |\x82 +)[0-9.]+(?:[mn]?s|Âµs)\b/g, "$1TOOK");
  // The length of ports and times affects the borders of a table.
  return withoutTimes.includes("\xe2\x94\x8c")
    ? withoutTimes.replace(/ +/g, " ").replace(/(?:\xe2\x94\x80)+/g, "\xe2\x94\x80")
    : withoutTimes;
}

function record({ code, stdout, stderr }: Outcome, server: FakeServer): string {
  const errors = stderr === "" ? "" : `--- stderr\n${mask(stderr, server)}`;
  return `exit ${code}\n${mask(stdout, server)}${errors}`;
}

/** Under the name `etcdx`, these require a leader, so that they can move to another member. */
const WRITES = /\/(?:Put|DeleteRange|LeaseGrant|LeaseRevoke)$/;

function requests(server: FakeServer): string[] {
  const texts = server.take().map(({ path, request, metadata }) => {
    const hasLeader = WRITES.test(path) ? undefined : metadata["hasleader"];
    const leader = hasLeader === undefined ? "" : ` hasleader=${hasLeader}`;
    return `${path} ${Buffer.from(request).toString("hex")}${leader}`;
  });
  return [...new Set(texts)];
}

let server: FakeServer;

beforeAll(async () => {
  server = await FakeServer.start();
});

afterAll(() => server.stop());

const FORMATS = ["simple", "fields", "json", "protobuf", "table"];
const everyFormat = FORMATS.flatMap((format) => [`-w ${format}`, `-w ${format} --hex`]);

/** One run of a case: its command line and its input. */
interface Run {
  readonly title: string;
  readonly item: OutputCase;
  readonly words: readonly string[];
}

function runsOf(item: OutputCase): Run[] {
  return (item.variants ?? everyFormat).map((flags) => ({
    title: `${item.name} ${flags}`,
    item,
    words: [...item.words, ...flags.split(" ")],
  }));
}

function start({ item, words }: Run, program = runCtl): Promise<Outcome> {
  item.prepare(server);
  const line = [...words, "--endpoints", server.endpoint];
  const options = item.stdin === undefined ? {} : { stdin: item.stdin };
  return program(line, options);
}

/** A case with the outputs of all its runs, as its file holds it. */
async function sectionOf(item: OutputCase): Promise<string> {
  const flagsOf = new Map<string, string[]>();
  for (const run of runsOf(item)) {
    const output = record(await start(run), server);
    const flags = run.title.slice(item.name.length + 1);
    flagsOf.set(output, [...(flagsOf.get(output) ?? []), flags]);
  }
  const outputs = [...flagsOf].map(([output, flags]) => `--- ${flags.join(", ")}\n${output}\n`);
  return `=== ${item.name}: ${JSON.stringify(item.words)}\n${outputs.join("")}`;
}

const commandOf = ({ words }: OutputCase): string =>
  findCommand(ctlProgram, words).command?.words.join("-") ?? "";
const commands = Map.groupBy(outputCases, commandOf);

test.each([...commands])("our client program prints what %s.txt holds", async (name, items) => {
  const sections: string[] = [];
  for (const item of items) sections.push(await sectionOf(item));
  const path = join(folder, `${name}.txt`);
  if (writes) writeFileSync(path, sections.join("\n"), "latin1");
  expect(sections.join("\n")).toBe(readFileSync(path, "latin1"));
});

test("every file of outputs has a command", () => {
  const files = [...commands.keys()].map((name) => `${name}.txt`);
  expect(readdirSync(folder).sort()).toEqual(files.sort());
});

describe.runIf(genuine)("the genuine etcdctl asks and prints the same", () => {
  test.each(sampleOf(outputCases.flatMap(runsOf), 12))("$title", async (run) => {
    server.take();
    const ours = record(await start(run), server);
    const asked = requests(server);
    const theirs = record(await start(run, (...line) => runOther([etcdctl], ...line)), server);
    expect(asked).toEqual(requests(server));
    if (theirs === ours) return;
    // Only the log lines differ, which the name `etcdctl` has too.
    expect(theirs).toBe(record(await start(run, runExactCtl), server));
    const attempts = /^(?:\{"level":"warn"|127\.0\.0\.1:2379: rpc error).*\n/gm;
    expect(ours.replace(attempts, "")).toBe(theirs.replace(attempts, ""));
  });
});
