// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Our server runs on a data directory of genuine etcd with authentication enabled, and returns it.

import { join } from "node:path";
import { test } from "vitest";
import { expectRefusal } from "../../integration/conformance/subjects/refusal.ts";
import { Store } from "../../integration/conformance/subjects/store.ts";
import {
  cheapHashes,
  READWRITE,
  refusedAuth,
  Users,
} from "../../integration/conformance/subjects/users.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

const genuine = genuineCommand();
const ours = etcdxCommand();

/** Runs a server on a directory, and stops it as an administrator would. */
async function on(
  command: ServerCommand | undefined,
  dataDir: string,
  work: (users: Users) => Promise<void>,
): Promise<void> {
  if (command === undefined) throw new Error("this server is not here");
  const store = await Store.open({ command, dataDir, args: cheapHashes });
  try {
    await work(new Users(store));
    await store.server.kill("SIGTERM");
  } finally {
    await store.close();
  }
}

async function expectRights(users: Users, name: string, key: string): Promise<void> {
  await users.logIn(name);
  await users.put(name, key);
  await expectRefusal(users.put(name, "other"), refusedAuth.denied);
}

test("users log in at whoever serves the directory", async () => {
  const dataDir = tempDir();
  const returned = join(tempDir(), "returned");
  await on(genuine, dataDir, async (users) => {
    await users.enable();
    await users.addWith("theirs", [READWRITE, "k"]);
  });
  await on(ours, dataDir, async (users) => {
    await expectRights(users, "theirs", "k");
    await users.logIn("root");
    await users.addWith("ours", [READWRITE, "l"]);
  });
  const exported = await runEtcdx(["util", "export", "--data-dir", dataDir, "--to", returned]);
  if (exported.status !== 0) throw new Error(exported.stderr);
  await on(genuine, returned, async (users) => {
    await expectRights(users, "theirs", "k");
    await expectRights(users, "ours", "l");
  });
});
