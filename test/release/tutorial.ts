// SPDX-License-Identifier: Apache-2.0
//
// Follows docs/tutorial.md in two terminals of tmux. A block `sh terminal=N` is typed into that terminal,
// and a block `text` must then appear in it. The keys that the prose names are pressed here.

import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { type Block, blocksOf } from "../integration/docs/pages.ts";
import { freePort, freeSeries } from "../support/harness/free-port.ts";
import { tempDir } from "../support/harness/temp-dir.ts";

const WAIT = { timeout: 180_000, interval: 250 };
const PROMPT = /bash\S*[$#]\n*$/;

class Terminal {
  readonly #socket = join(tempDir(), "tmux");
  #commands = 0;

  constructor(directory: string, variables: readonly string[]) {
    const shell = [
      "/usr/bin/env",
      "-i",
      "TERM=screen",
      "LANG=C.UTF-8",
      ...variables,
      "/bin/bash",
      "--norc",
    ];
    this.#tmux("new-session", "-d", "-x", "100", "-y", "30", "-c", directory, ...shell);
    onTestFinished(() => void this.#tmux("kill-server"));
  }

  #tmux(...words: string[]): string {
    return execFileSync("tmux", ["-S", this.#socket, "-f", "/dev/null", ...words], {
      encoding: "utf8",
    });
  }

  /** The screen, and the lines that have scrolled off. */
  text(): string {
    return this.#tmux("capture-pane", "-p", "-J", "-S", "-").replace(/ +$/gm, "");
  }

  press(key: string): void {
    this.#tmux("send-keys", key);
  }

  type(line: string): void {
    this.#tmux("send-keys", "-l", `${line}\n`);
  }

  async shows(text: string | RegExp): Promise<void> {
    await expect.poll(() => this.text(), WAIT).toMatch(text);
  }

  /** Presses Ctrl-C until the prompt is back. A loop continues if its command was already exiting. */
  async interrupt(): Promise<void> {
    const text = (): string => {
      const shown = this.text();
      if (!PROMPT.test(shown)) this.press("C-c");
      return shown;
    };
    await expect.poll(text, { ...WAIT, interval: 2000 }).toMatch(PROMPT);
  }

  /** Types a line, and waits until it has ended with the exit code 0. */
  async run(line: string): Promise<void> {
    const mark = `command ${++this.#commands} exited with `;
    this.type(`${line}; echo "${mark}$?"`);
    await this.shows(new RegExp(`${mark}\\d`));
    expect(this.text(), line).toContain(`${mark}0`);
  }
}

/** Waits for two more writes of the loop, which ends at the first one that fails. */
function keepsWriting(terminal: Terminal): Promise<void> {
  const last = [...terminal.text().matchAll(/^write (\d+)$/gm)].at(-1)?.[1] ?? 0;
  return terminal.shows(`write ${Number(last) + 2}\n`);
}

/** @param programs the `bin` of an unpacked release tarball, which is the path apart from `readlink` */
export async function followTutorial(programs: string): Promise<void> {
  const [home, directory] = [tempDir(), tempDir()];
  mkdirSync(join(home, "bin"));
  symlinkSync("/usr/bin/readlink", join(home, "bin/readlink"));
  const [series, client, peer] = [await freeSeries(), await freePort(), await freePort()];
  const url = `http://localhost:${client}`;
  const variables = [
    ...[`HOME=${home}`, `PATH=${programs}:${home}/bin`],
    ...[`ETCD_LISTEN_CLIENT_URLS=${url}`, `ETCD_ADVERTISE_CLIENT_URLS=${url}`],
    ...[`ETCD_LISTEN_PEER_URLS=http://localhost:${peer}`],
    ...["ETCDCTL_DIAL_TIMEOUT=60s", "ETCDCTL_COMMAND_TIMEOUT=60s"],
  ];
  const [first, second] = [new Terminal(directory, variables), new Terminal(directory, variables)];
  await second.run("! command -v node");

  let current = first;
  const follow = async (blocks: readonly Block[]): Promise<void> => {
    for (const { mark, text } of blocks) {
      const lines = text
        .replace(":2379", `:${client}`)
        .replace("dev ./try", `dev ./try --port=${series}`)
        .trim();
      if (mark !== "text") current = mark === "sh terminal=1" ? first : second;
      if (mark === "text") await current.shows(lines.replace(/…$/, ""));
      else if (current === first) first.type(lines);
      else {
        for (const line of lines.split("\n")) {
          if (line.includes(" watch ")) second.type(line);
          else await second.run(line);
        }
      }
    }
  };
  const section = (heading: string): Block[] => blocksOf("tutorial.md", heading);
  const killOrStart = async (question: RegExp): Promise<void> => {
    first.press("x");
    await first.shows(question);
    first.press("y");
  };

  await follow([...section("Start three members"), ...section("Write and watch")]);
  second.press("C-c");
  await second.shows(PROMPT);
  await first.shows(/^ [ >] n\d +leader/m);
  const leader = Number(/^ [ >] n(\d) +leader/m.exec(first.text())?.[1]);
  for (let row = 1; row < leader; row++) first.press("Down");
  await first.shows(`> n${leader} `);
  const [loop, ...degraded] = section("Kill the leader");
  second.type(`${loop?.text}`.trim().replace(":12379", `:${leader === 1 ? 2 : 1}${series}`));
  await keepsWriting(second);
  await killOrStart(/Kill n\d\?/);
  await first.shows(new RegExp(`^ [ >] n(?!${leader})\\d +leader`, "m"));
  current = first;
  await follow(degraded);
  await keepsWriting(second);
  await second.interrupt();
  await killOrStart(/Start n\d\?/);
  await first.shows("HEALTHY");
  const [save, ...restore] = section("Restore a backup");
  await follow([...section("Undo a delete"), ...(save === undefined ? [] : [save])]);
  first.press("q");
  await first.shows(PROMPT);
  await follow(restore);
  first.press("C-c");
  await first.shows(PROMPT);
}
