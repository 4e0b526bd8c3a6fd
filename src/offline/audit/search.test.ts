// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { type AuditFilter, searchAudit } from "./search.ts";

const line = (second: number, op: string, more = {}): string =>
  `${JSON.stringify({ time: new Date(1000 * second).toISOString(), member: "1", op, ...more })}\n`;

async function search(files: Readonly<Record<string, string>>, filter: AuditFilter = {}) {
  const directory = tempDir();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text.replaceAll(`${directory}/`, ""));
  const ops: string[] = [];
  for await (const { op } of searchAudit([join(directory, "log")], filter, {
    note: warn,
    reportIncomplete: warn,
  }))
    ops.push(op);
  return { ops, warnings };
}

test("a search warns of the time before the oldest record", async () => {
  const whole = { log: line(10, "audit.start") + line(20, "put") };
  const rotated = { "log.000007": line(10, "put"), log: line(20, "put") };
  for (const files of [whole, rotated]) {
    expect((await search(files, { sinceMs: 10_000 })).warnings).toEqual([]);
    expect((await search(files, { sinceMs: 9000 })).warnings.join()).toContain(
      "begin only at 1970-01-01T00:00:10",
    );
  }
  expect((await search(whole)).warnings).toEqual([]);
  expect((await search(rotated)).warnings.join()).toContain("earlier files were deleted");
});

test("a search warns of missing rotated files in its time", async () => {
  const files = {
    "log.000001": line(10, "audit.start"),
    "log.000003": line(30, "put"),
    ".log.rotated": "4\n",
    log: line(50, "put"),
  };
  expect((await search(files)).warnings).toEqual([
    expect.stringContaining("lacks the files between log.000001 and log.000003"),
    expect.stringContaining("lacks the files between log.000003 and log,"),
  ]);
  expect((await search(files, { sinceMs: 51_000 })).warnings).toEqual([]);
});

test.each(["", '{"time":"19'])("so it does if the current file is %j", async (log) => {
  const warned = async (files: Record<string, string>, filter?: AuditFilter) =>
    (await search({ ...files, log }, filter)).warnings.filter((text) => !text.includes("skipped"));
  const first = { "log.000001": line(10, "audit.start") };
  expect(await warned({ ...first, ".log.rotated": "1\n" })).toEqual([]);
  const lacking = { ...first, ".log.rotated": "2\n" };
  expect(await warned(lacking, { sinceMs: 99_000 })).toEqual([
    expect.stringMatching(
      /lacks the files between log.000001 and log, .* after 1970-01-01T00:00:10/,
    ),
  ]);
  expect(await warned(lacking, { untilMs: 9000 })).toEqual([]);
  for (const files of [{}, { ".log.rotated": "2\n" }, { "log.000002": "" }])
    expect(await warned(files)).toEqual([expect.stringContaining("log has no records: earlier")]);
});

test("a search for reads includes snapshots, and warns if reads were not recorded", async () => {
  const files = {
    log: line(1, "audit.start", { read_prefixes: ["/secrets/"] }) + line(2, "snapshot"),
  };
  const reads = (key: string) =>
    search(files, { keys: { key: Buffer.from(key) }, ops: ["get", "snapshot"] });
  expect(await reads("/secrets/a")).toEqual({ ops: ["snapshot"], warnings: [] });
  expect((await reads("/other")).warnings.join()).toContain("did not record all such reads");
});
