// SPDX-License-Identifier: Apache-2.0

import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { LogOutputError } from "./log-outputs.ts";
import { openServerLog } from "./server-log.ts";

const settings = { level: "debug", format: "json", outputs: ["systemd/journal"] } as const;

function streamsTo(journalPath: string) {
  const written = { stderr: "" };
  const streams = {
    stdout: { write: () => expect.unreachable() },
    stderr: { write: (line: string) => (written.stderr += line) },
    identifier: "etcd",
    journalPath,
  };
  return { written, streams };
}

/** A journal that returns the text of its first writer, once that writer has ended. */
async function startJournal() {
  const path = join(tempDir(), "stdout");
  const said = Promise.withResolvers<string>();
  const server: Server = createServer((socket) => said.resolve(text(socket)));
  await new Promise<void>((resolve) => server.listen(path, resolve));
  onTestFinished(() => void server.close());
  return { path, said: said.promise };
}

test("the journal gets who speaks, then each line with its priority", async () => {
  const { path, said } = await startJournal();
  const { written, streams } = streamsTo(path);
  const { logger, close } = await openServerLog(settings, streams, systemClock);
  logger.log("debug", "a.ts", "one");
  logger.log("warn", "a.ts", "two\nlines");
  logger.log("fatal", "a.ts", "three");
  close();
  const lines = (await said).split("\n");
  expect(lines.slice(0, 7)).toEqual(["etcd", "", "6", "1", "0", "0", "0"]);
  const logged = lines
    .slice(7, -1)
    .map((line) => [line.slice(0, 3), JSON.parse(line.slice(3)).msg]);
  expect(logged).toEqual([
    ["<7>", "one"],
    ["<4>", "two\nlines"],
    ["<2>", "three"],
  ]);
  expect(written.stderr).toBe("");
});

test("lines that the journal does not take any more go to standard error", async () => {
  const { path } = await startJournal();
  const { written, streams } = streamsTo(path);
  const { logger, close } = await openServerLog(settings, streams, systemClock);
  close();
  logger.log("info", "a.ts", "late");
  expect(written.stderr).toContain("late");
});

test("without a journal the log does not open", async () => {
  const { streams } = streamsTo(join(tempDir(), "gone"));
  const opening = openServerLog(settings, streams, systemClock);
  await expect(opening).rejects.toThrow(LogOutputError);
});
