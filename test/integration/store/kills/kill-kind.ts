// SPDX-License-Identifier: Apache-2.0

import { spawn } from "node:child_process";
import { join } from "node:path";
import type { ServerCommand } from "../../../support/harness/server-command.ts";

const program = join(import.meta.dirname, "../../../../bin/etcdx");

/** The real server. */
export const ownServer: ServerCommand = {
  name: "etcdx",
  words: [process.execPath, program, "server"],
};

/**
 * The moment of a kill: before anything was written, during the work, or after everything was in
 * place.
 */
export type Moment = "before" | "between" | "after";

/** The real program while it runs. */
export interface Working {
  /** Sends SIGKILL; resolves when the process has exited. */
  kill(): Promise<void>;
  /** Resolves when the work is done and the process has exited; rejects if it fails. */
  finish(): Promise<void>;
}

/** A kind of work on files that is interrupted by kills. */
export interface KillKind {
  readonly name: string;
  /** Restores the files to their state before the work. */
  reset(): void;
  /** Starts the program; resolves when its work begins. */
  begin(): Promise<Working>;
  /** Checks the files after a kill. Throws if they are in no permitted state. */
  examine(): Promise<Moment>;
  /** Lets the next run finish; throws unless the result equals that of an undisturbed run. */
  complete(): Promise<void>;
}

/** Starts the offline program; resolves when it has written its first line. */
export async function beginUtil(words: readonly string[]): Promise<Working> {
  const child = spawn(process.execPath, [program, "util", ...words], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const begun = Promise.withResolvers<void>();
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log += text;
    begun.resolve();
  });
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  void ended.then(() => begun.resolve());
  await begun.promise;
  return {
    kill: async () => {
      child.kill("SIGKILL");
      await ended;
    },
    finish: async () => {
      const code = await ended;
      if (code !== 0) throw new Error(`${words.join(" ")} ended with ${code}: ${log}`);
    },
  };
}
