// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type Datagram, DatagramSocket } from "./datagram-socket.ts";
import { tempDir } from "./temp-dir.ts";

const root = join(import.meta.dirname, "../../..");

/** The command that starts one of our programs, such as `etcd`, from this checkout. */
export function ownProgram(name: string): readonly string[] {
  return [process.execPath, join(root, "bin", name)];
}

export interface ServiceOptions {
  /** The whole environment of the process; nothing is inherited from the tests. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly folder?: string;
}

/** A process started like a systemd service: without a terminal, with a notification socket. */
export class ServiceProcess {
  readonly #child: ChildProcess;
  readonly #manager: DatagramSocket;
  readonly #logListeners = new Set<() => void>();
  #log = "";

  private constructor(words: readonly string[], options: ServiceOptions) {
    const socket = join(tempDir(), "notify");
    this.#manager = new DatagramSocket(socket);
    const [program = "", ...flags] = words;
    this.#child = spawn(program, flags, {
      cwd: options.folder,
      detached: true,
      env: { ...options.environment, NOTIFY_SOCKET: socket },
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding("utf8").on("data", (text: string) => {
        this.#log += text;
        for (const listener of this.#logListeners) listener();
      });
    }
  }

  /** Starts a service and waits until its main process reports that it is ready. */
  static async start(
    words: readonly string[],
    options: ServiceOptions = {},
  ): Promise<ServiceProcess> {
    const service = new ServiceProcess(words, options);
    onTestFinished(() => service.#dispose());
    const ended = once(service.#child, "close").then(() => {
      throw new Error(`the service ended: ${service.log}`);
    });
    const told = service.told().catch((cause: unknown) => {
      throw new Error(`the service did not get ready: ${service.log}`, { cause });
    });
    const { text, pid } = await Promise.race([told, ended]);
    // By default systemd accepts notifications only from the main process.
    if (text === "READY=1" && pid === service.pid) return service;
    throw new Error(`process ${pid} says ${text}, and ${service.pid} should say that it is ready`);
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  get log(): string {
    return this.#log;
  }

  /** The next notification of the service. */
  told(): Promise<Datagram> {
    return this.#manager.received();
  }

  async logged(text: string): Promise<void> {
    const found = Promise.withResolvers<void>();
    const look = (): void => {
      if (this.#log.includes(text)) found.resolve();
    };
    this.#logListeners.add(look);
    look();
    await found.promise.finally(() => this.#logListeners.delete(look));
  }

  /** Stops the service as systemd does; returns the signal that ended it. */
  async stop(): Promise<unknown> {
    const closed = once(this.#child, "close");
    this.#child.kill("SIGTERM");
    const [, signal] = await closed;
    return signal;
  }

  async #dispose(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const closed = once(this.#child, "close");
      this.#child.kill("SIGKILL");
      await closed;
    }
    this.#manager.close();
  }
}
