// SPDX-License-Identifier: Apache-2.0
//
// The server program's other commands.

import type { Program } from "../../cli/command.ts";
import { rawArguments } from "../../cli/flags/raw-arguments.ts";
import { runProgram } from "../../cli/program.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";

/**
 * Runs `gateway` or `grpc-proxy`, of which only the one is loaded, and returns its exit code.
 * @param isEtcd whether it was called as a command of `etcd`, not of `etcdx server`
 */
export async function runServerProgram(
  words: readonly string[],
  isEtcd: boolean,
  terminal = processTerminal(),
): Promise<number> {
  const program: Program = {
    name: isEtcd ? "etcd" : "etcdx server",
    isExact: isEtcd,
    summary: "Proxies for a cluster",
    groups: [],
    commands:
      words[0] === "gateway"
        ? (await import("./gateway.ts")).gateway
        : (await import("./grpc-proxy.ts")).grpcProxy,
    globalFlags: {},
  };
  return runProgram(program, rawArguments(words), { environment: process.env, terminal });
}
