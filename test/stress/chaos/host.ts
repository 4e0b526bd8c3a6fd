// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { SmallDisk } from "../../support/harness/small-disk.ts";
import { MemoryLimit } from "./memory-limit.ts";
import type { FaultKind } from "./plan.ts";

const CLOCK = pathToFileURL(join(import.meta.dirname, "shifted-clock.ts")).href;

/** What a member has of its machine: a disk, memory and a clock, each of which can fail it. */
export class Host {
  hasLostDisk = false;
  readonly directory: string;
  readonly name: string;
  /** Undefined where no fault needs it, or this machine does not allow it. */
  disk: SmallDisk | undefined;
  memory: MemoryLimit | undefined;
  /** Faults that this machine does not allow, with the reasons. */
  readonly impossible = new Map<FaultKind, string>();
  readonly #clockFile: string;
  #aheadMs = 0;

  private constructor(directory: string, name: string) {
    this.directory = join(directory, name);
    this.name = name;
    this.#clockFile = join(directory, `${name}.clock`);
    mkdirSync(this.directory);
    this.setClock(0);
  }

  /** Prepares what these faults need. */
  static async open(directory: string, name: string, kinds: readonly FaultKind[]): Promise<Host> {
    const host = new Host(directory, name);
    const prepare = async (needs: readonly FaultKind[], work: () => unknown): Promise<void> => {
      const needed = kinds.filter((kind) => needs.includes(kind));
      try {
        if (needed.length > 0) await work();
      } catch (error) {
        for (const kind of needed) host.impossible.set(kind, String(error));
      }
    };
    await prepare(
      [
        "disk stands still",
        "slow disk",
        "full disk",
        "full archive disk",
        "power failure",
        "power failure with a lost disk",
      ],
      async () => {
        host.disk = await SmallDisk.mount(host.directory);
      },
    );
    await prepare(["little memory"], () => {
      host.memory = new MemoryLimit(`etcdx-chaos-${process.pid}-${name}`);
    });
    return host;
  }

  /** The server's command on this host. Only a program of Node lets its clock be shifted. */
  command({ name, words }: ServerCommand): ServerCommand {
    const [program = "", ...rest] = words;
    const clock = `${CLOCK}?${encodeURIComponent(this.#clockFile)}`;
    const own = program === process.execPath ? [program, "--import", clock, ...rest] : words;
    return { name, words: this.memory?.within(own) ?? own };
  }

  /** Sets the wall clock of the member's program off by so much. */
  setClock(offsetMs: number): void {
    writeFileSync(this.#clockFile, `${this.#aheadMs + offsetMs}`);
  }

  /** Moves that clock forward for good. */
  advanceClock(byMs: number): void {
    this.#aheadMs += byMs;
    this.setClock(0);
  }

  /** Deletes the data directory and the backups. */
  loseDisk(): void {
    this.hasLostDisk = true;
    for (const name of ["data", "backups"])
      rmSync(join(this.directory, name), { recursive: true, force: true });
  }

  /** Copies the data to a place that stays when the disk is gone. */
  async keep(): Promise<void> {
    const words = ["--archive", "--sparse=always", this.directory, `${this.directory}.kept`];
    await promisify(execFile)("cp", words);
  }

  /** Once the member has ended. */
  async close(): Promise<void> {
    await this.memory?.whenEmpty();
    this.memory?.remove();
    await this.disk?.unmount();
  }
}
