// SPDX-License-Identifier: Apache-2.0
// The README's picture of an undo. Its commands run against a real member, on a pseudo-terminal.

import { execFile, spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import xterm from "@xterm/headless";
import { expect, onTestFinished, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { pictureOf } from "./picture.ts";

const BIN = join(import.meta.dirname, "../../../bin");
const COLUMNS = 84;
const VALUES = { currency: "EUR", db: "postgres://10.0.0.7/shop" };
/** Each command, and the comment above it. */
const STEPS = [
  ["The mistake", "etcdx ctl del --prefix /shop/"],
  ["Find it", "etcdx ctl history --prefix /shop/"],
  ["Undo it", "etcdx ctl undo --prefix /shop/ --to 3 --deleted --yes"],
  ["The keys are back", "etcdx ctl get /shop/db"],
] as const;
/** Times differ between runs, so the picture has a fixed one. */
const TIME = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g;

const hasScript = spawnSync("script", ["--version"], { encoding: "utf8" }).stdout?.includes(
  "util-linux",
);

async function onTerminal(command: string, endpoint: string, home: string): Promise<string> {
  const PATH = [BIN, process.env["PATH"]].join(delimiter);
  const env = { PATH, HOME: home, TERM: "xterm", ETCDCTL_ENDPOINTS: endpoint };
  const words = ["-qec", `stty cols ${COLUMNS} rows 40; ${command}`, "/dev/null"];
  const { stdout } = await promisify(execFile)("script", words, { env });
  return stdout.replace(TIME, "2027-01-31 23:41:09");
}

test.runIf(orLeftOut(hasScript === true, "the program script of util-linux is missing"))(
  "a delete is found and undone",
  async () => {
    const server = await ServerProcess.start(etcdxCommand(), {});
    onTestFinished(() => server.dispose());
    const home = tempDir();
    const run = (command: string) => onTerminal(command, server.endpoint, home);
    for (const [key, value] of Object.entries(VALUES))
      await run(`etcdx ctl put /shop/${key} ${value}`);
    const outputs: string[] = [];
    for (const [comment, command] of STEPS) {
      outputs.push(
        `\x1b[36m# ${comment}\x1b[m\r\n$ \x1b[1m${command}\x1b[m\r\n${await run(command)}`,
      );
    }
    const text = outputs.join("\r\n").trimEnd();
    expect(text.endsWith(`/shop/db\r\n${VALUES.db}`), text).toBe(true);

    const size = { cols: COLUMNS, rows: text.split("\n").length };
    const terminal = new xterm.Terminal({ ...size, allowProposedApi: true });
    await new Promise<void>((resolve) => terminal.write(text, resolve));
    await expect(pictureOf(terminal, "etcdx ctl undo")).toMatchFileSnapshot("screens/undo.svg");
  },
);
