// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { startEtcd } from "../../../src/library/embed.ts";
import { runNode, userProject } from "./user-program.ts";

const body = `new Etcd(process.argv[2], { timeoutMs: 30000 }).put("k", "v").then(console.log);`;
const esm = `import { Etcd } from "etcdx/client"; ${body}`;
const cjs = `const { Etcd } = require("etcdx/client"); ${body}`;
const REQUIRE =
  'import { createRequire as $c } from "node:module"; const require = $c(import.meta.url);';

test.each([
  { source: esm, format: "cjs", banner: "", warns: false },
  { source: cjs, format: "cjs", banner: "", warns: false },
  { source: esm, format: "esm", banner: REQUIRE, warns: false },
  { source: esm, format: "esm", banner: "", warns: true },
] as const)(
  "the client runs in a bundle (%#): $format",
  async ({ source, format, banner, warns }) => {
    await using server = await startEtcd();
    const project = userProject({ "app.js": source });
    const outfile = join(project, format === "esm" ? "out.mjs" : "out.cjs");
    const entryPoints = [join(project, "app.js")];
    await build({
      entryPoints,
      outfile,
      format,
      bundle: true,
      platform: "node",
      banner: { js: banner },
    });
    const { stdout, stderr } = await runNode(project, outfile, server.clientUrls.join());
    expect(stdout).toBe("2\n");
    expect(stderr).toEqual(warns ? expect.stringContaining("uses its built-in transport") : "");
  },
);

test("`require` and `import` give the same classes", async () => {
  const same = `import("etcdx/client").then((m) => console.log(m.Etcd === require("etcdx").Etcd));`;
  expect((await runNode(userProject({ "a.cjs": same }), "a.cjs")).stdout).toBe("true\n");
});

test("a server starts in a program that is given on the command line", async () => {
  const program = `import { startEtcd } from "etcdx/embed"; import { Etcd } from "etcdx/client";
    const server = await startEtcd();
    console.log(await new Etcd(server, { timeoutMs: 30000 }).put("k", "v"));
    await server.stop();`;
  const { stdout } = await runNode(userProject({}), "--input-type=module", "-e", program);
  expect(stdout).toBe("2\n");
});
