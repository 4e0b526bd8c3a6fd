// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { openSession } from "../connect.ts";
import { CommandReporter } from "../failures/command-reporter.ts";
import { ownProgram } from "../own-program.ts";
import { processTerminal } from "../terminal/terminal.ts";
import { FlagValues } from "./flag.ts";
import { globalFlags } from "./global-flags.ts";

type Texts = Readonly<Record<string, string>>;

function file(content: string | Uint8Array): string {
  const path = join(tempDir(), "client.json");
  writeFileSync(path, content);
  return path;
}

async function optionsOf(flags: Texts, environment: Texts = {}) {
  const base = { name: "", summary: "", groups: [], commands: [], globalFlags };
  const program = ownProgram(base, "etcdx ctl");
  const values = new FlagValues(program.globalFlags);
  for (const [name, text] of Object.entries(flags)) values.assign(name, text);
  const call = { values, program, environment, positional: [], words: [], countAtDash: -1 };
  const terminal = processTerminal();
  const reporter = new CommandReporter(terminal, values);
  return (await openSession({ ...call, terminal, reporter })).options;
}

test("flags override the file, and variables only a file that a variable names", async () => {
  const path = file('{"endpoints": ["a:1", "b:1"], "user": "app", "password": "p"}');
  const other = { ETCDCTL_ENDPOINTS: "c:1" };
  const found = [
    await optionsOf({}, { ETCDCTL_CLIENT_CONFIG: path }),
    await optionsOf({}, { ETCDCTL_CLIENT_CONFIG: path, ETCDCTL_ENDPOINTS: "b:1" }),
    await optionsOf({ "client-config": path }, other),
    await optionsOf({ "client-config": path, endpoints: "d:1", user: "root:q" }),
  ];
  expect(found.map(({ endpoints }) => endpoints.join())).toEqual([
    "a:1,b:1",
    "b:1",
    "a:1,b:1",
    "d:1",
  ]);
  expect(Object.values(found[0]?.login ?? {})).toEqual(["app", "p"]);
  expect(Object.values(found[3]?.login ?? {})).toEqual(["root", "q"]);
});

test.each(["utf8", "utf16le"] as const)("a file in %s may have a byte order mark", async (form) => {
  const path = file(Buffer.from('\uFEFF{"endpoints": "a:1"}\r\n', form));
  expect((await optionsOf({ "client-config": path })).endpoints).toEqual(["a:1"]);
});

test.each([
  ['{"password": secret}', /client.json is not valid JSON(?!.*secret)/],
  ["", /not valid JSON$/],
  ['{"cacert": "C:\\pki\\ca.pem"}', /not valid JSON \(line 1 column \d+\)$/],
  ["[]", /must contain a JSON object/],
  ['{"endpoint": "a"}', /unknown key "endpoint"; the keys are endpoints/],
  ['{"endpoints": []}', /endpoints must be a list/],
  ['{"dial-timeout": "soon"}', /dial-timeout: .*invalid duration/],
  ['{"cacert": "ca.pem"}', /open \/.*etcdx-test-\w+\/ca.pem: no such file/],
])("the file %s is rejected", async (text, message) => {
  await expect(optionsOf({ "client-config": file(text) })).rejects.toThrow(message);
});
