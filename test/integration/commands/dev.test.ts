// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// How `etcdx dev` handles faults during its start. The manual's page about clusters tests a normal one.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { issueCertificate, newKey } from "../../../src/platform/tls/certificates.ts";
import { freeSeries } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const program = join(import.meta.dirname, "../../../bin/etcdx");

function dev(...words: string[]) {
  // A member that saw this variable would refuse to start, since it has the flag too.
  const env = { ...process.env, ETCD_NAME: "real" };
  const run = spawnSync(process.execPath, [program, "dev", ...words], { encoding: "utf8", env });
  return [run.status, run.stdout, run.stderr] as const;
}

async function occupy(port: number): Promise<void> {
  const blocker = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void blocker.close());
  await once(blocker, "listening");
}

test("it names the member whose port is taken, and where its log is", async () => {
  const port = await freeSeries();
  const taken = 20_000 + port;
  await occupy(taken);
  const folder = tempDir();
  const [status, , stderr] = dev(folder, `--port=${port}`);
  expect(status).toBe(1);
  expect(stderr).toMatch(new RegExp(`^Error: n2 does not run: .*${taken}.*in use`));
  expect(stderr).toContain(join(folder, "n2.log"));
});

test("it names a member that has exited while the first one waits for a quorum", async () => {
  const port = await freeSeries();
  await Promise.all([occupy(20_001 + port), occupy(30_001 + port)]);
  const [status, , stderr] = dev(tempDir(), `--port=${port}`);
  expect(status).toBe(1);
  expect(stderr).toMatch(/^Error: n[23] does not run: .*in use/);
}, 120_000);

const expiring = () =>
  issueCertificate({
    subject: { O: "etcd" },
    key: newKey(),
    usage: ["serverAuth"],
    hosts: ["127.0.0.1"],
    notBefore: new Date(),
    notAfter: new Date(Date.now() + 3_600_000),
  });

test.each([
  ["are still empty", async () => ""],
  ["the members renew", expiring],
])(
  "it waits for certificate files that %s",
  async (_, oldText) => {
    const [folder, text] = [tempDir(), await oldText()];
    writeFileSync(join(folder, ".etcdx-dev"), "");
    const certFiles = ["n1", "n2", "n3"].map((name) => {
      const directory = join(folder, name, "fixtures/client");
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, "cert.pem"), text);
      return join(directory, "cert.pem");
    });
    const words = [program, "dev", folder, `--port=${await freeSeries()}`];
    const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] });
    const exited = once(child, "exit");
    for await (const line of createInterface(child.stdout)) {
      if (line.startsWith("for other programs:")) child.kill("SIGTERM");
    }
    expect(await exited).toEqual([0, null]);
    const certificates = certFiles.map((file) => readFileSync(file, "utf8")).join("");
    expect(readFileSync(join(folder, "ca.pem"), "utf8")).toBe(certificates);
  },
  120_000,
);

test("it refuses what it does not understand", () => {
  expect(dev("--port=x")).toEqual([1, "", "Error: --port=x: name a number from 1 to 9998\n"]);
  expect(dev("a", "b")).toEqual([1, "", "Error: name one folder at most\n"]);
  expect(dev("--prot=1")[2]).toBe(
    "Error: unknown flag: --prot\nDid you mean --port?\nRun 'etcdx dev --help' for usage.\n",
  );
});

test.each(["ca.pem", "env", "n2.log"])("it leaves a file %s of another origin alone", (name) => {
  const folder = tempDir();
  writeFileSync(join(folder, name), "mine");
  expect(dev(folder)[2]).toContain(`${name} was not created by etcdx dev`);
  expect(readdirSync(folder)).toEqual([name]);
  expect(readFileSync(join(folder, name), "utf8")).toBe("mine");
});

test("it names the port of an existing cluster, which cannot move", () => {
  const folder = tempDir();
  const endpoints = [1, 2, 3].map((at) => `https://127.0.0.1:${at}4000`);
  writeFileSync(join(folder, "env"), `export ETCDCTL_ENDPOINTS=${endpoints} ETCDCTL_CACERT=ca\n`);
  mkdirSync(join(folder, "n1/fixtures/client"), { recursive: true });
  writeFileSync(join(folder, "n1/fixtures/client/cert.pem"), "");
  expect(dev(folder)).toEqual([1, "", expect.stringContaining("set --port=4000")]);
});
