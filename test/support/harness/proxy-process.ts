// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "./free-port.ts";
import { GrpcClient } from "./grpc-client.ts";
import type { ServerCommand } from "./server-command.ts";

const readyWaitMs = 30_000;
const probeGapMs = 20;

/** A gRPC proxy process for one member. */
export class ProxyProcess {
  /** `127.0.0.1:port`, for a gRPC client. */
  readonly endpoint: string;
  readonly #child: ChildProcess;
  #log = "";

  private constructor(words: readonly string[], endpoint: string) {
    this.endpoint = endpoint;
    const [program = "", ...flags] = words;
    this.#child = spawn(program, flags, { stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#log += text;
    });
  }

  /** Starts the proxy of a server's program and waits until it answers. */
  static async start(
    command: ServerCommand,
    member: string,
    args: readonly string[] = [],
    credentials?: ChannelCredentials,
  ): Promise<ProxyProcess> {
    const endpoint = `127.0.0.1:${await freePort()}`;
    const flags = [`--endpoints=${member}`, `--listen-addr=${endpoint}`];
    const announced = `--advertise-client-url=${endpoint}`;
    const words = [...command.words, "grpc-proxy", "start", ...flags, announced, ...args];
    const proxy = new ProxyProcess(words, endpoint);
    await proxy.#untilReady(credentials);
    return proxy;
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** Stops the process, or lets it go on. */
  signal(name: "SIGSTOP" | "SIGCONT"): void {
    this.#child.kill(name);
  }

  async close(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill(signal);
    await ended;
  }

  async #untilReady(credentials?: ChannelCredentials): Promise<void> {
    const client = new GrpcClient(this.endpoint, credentials, {
      "grpc.ssl_target_name_override": "localhost",
    });
    const key = new TextEncoder().encode("etcdx-ready-probe");
    try {
      for (const untilMs = Date.now() + readyWaitMs; ; await delay(probeGapMs)) {
        try {
          await client.unary(KVService.range, { key }, { deadlineMs: 1000 });
          return;
        } catch (error) {
          if (this.#child.exitCode === null && Date.now() < untilMs) continue;
          await this.close();
          throw new Error(`the proxy did not start: ${this.#log}`, { cause: error });
        }
      }
    } finally {
      client.close();
    }
  }
}
