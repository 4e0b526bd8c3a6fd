// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { claimFolder, writeClientFiles } from "./dev-folder.ts";
import { DevMember } from "./dev-member.ts";

const pem = (name: string): string => `-----BEGIN CERTIFICATE-----\n${name}\n`;

/** The folder after a run, without the folders of these members. */
function usedFolder(deleted: readonly string[]) {
  const folder = tempDir();
  const members = DevMember.all(folder, 2379);
  for (const { name, certFile } of members) {
    mkdirSync(dirname(certFile), { recursive: true });
    writeFileSync(certFile, pem(name));
  }
  const urls = members.map(({ url }) => url);
  writeClientFiles(folder, urls, Buffer.from(members.map(({ name }) => pem(name)).join("")));
  for (const name of deleted) rmSync(join(folder, name), { recursive: true });
  return { caFile: join(folder, "ca.pem"), claim: () => claimFolder(folder, members) };
}

test.for([[], ["n2"], ["n1", "n2", "n3"]])(
  "ca.pem stays its own without members: %#",
  (deleted) => {
    expect(usedFolder(deleted).claim).not.toThrow();
  },
);

test.for([["a"], ["a", "b", "c"], ["n1", "n2", "n3", "a"]])(
  "a ca.pem that someone has changed is left alone: %#",
  (names) => {
    const { caFile, claim } = usedFolder(["n2"]);
    writeFileSync(caFile, names.map(pem).join(""));
    expect(claim).toThrow("ca.pem was not created by etcdx dev");
  },
);
