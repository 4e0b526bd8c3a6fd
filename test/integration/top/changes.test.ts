// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The screen Changes, from the list to a finished undo, in a terminal of tmux.

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { RecordedCluster } from "../../interop/backup/recorded-cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { Tmux } from "./drive/tmux.ts";

const ROOT = join(import.meta.dirname, "../../..");

test("a change is found in the archive, and the picked parts are reverted", {
  timeout: 180_000,
}, async () => {
  const recorded = await RecordedCluster.create([etcdxCommand()]);
  const value = (key: string) => recorded.ctl("get", key, "--print-value-only");
  for (const key of ["/app/db", "/app/port"]) await recorded.put(key, "good");
  await recorded.start();
  await recorded.put("/app/db", "wrong\x1b[2J");
  await recorded.put("/app/port", "wanted");
  await recorded.restorable();
  await recorded.compact();

  const tmux = new Tmux({ columns: 80, rows: 24 }, ROOT);
  onTestFinished(() => tmux.close());
  const flags = `${recorded.connection} --from ${recorded.backups} --allow-changes`;
  tmux.command(`bin/etcdx top ${flags}; echo "code $?"`);
  await tmux.until("HEALTHY");
  tmux.type("7");
  await tmux.until("changed /app/db and /app/port");
  await recorded.put("/late/key", "v");
  await tmux.until(/> .*created \/late\/key/);

  tmux.type("/app/port changed\r");
  await tmux.until(/1 change with app\/port changed.*- good\n \+ 000000 .* wrong\.\[2J\n/s);
  tmux.type("u");
  await tmux.until(/\[x\].*changed \/app\/db\n.*\[x\].*changed \/app\/port\n.*Plan: 2 to restore/s);
  tmux.type("jx");
  await tmux.until(/\[ \].*changed \/app\/port\n.*Plan: 1 to restore/s);
  tmux.type("w");
  await tmux.until("Write 1 key?");
  expect(await value("/app/db")).toContain("wrong");
  tmux.type("y");
  await tmux.until(/Done: 1 restored.*To take this back: etcdx undo --revisions \d+/s);
  expect([await value("/app/db"), await value("/app/port")]).toEqual(["good\n", "wanted\n"]);

  tmux.type("q");
  expect(await tmux.until("code 0")).toMatch(/^Done: 1 restored.*\nTo take this back/);
});
