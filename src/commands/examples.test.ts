// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Program } from "../cli/command.ts";
import { allFlags, findCommand, subcommands } from "../cli/command-tree.ts";
import { parseFlags } from "../cli/flags/flag-parser.ts";
import { exampleLines, helpText } from "../cli/help/help.ts";
import { inCompatMode, ownProgram } from "../cli/own-program.ts";
import { ctlProgram } from "./ctl/index.ts";
import { gateway } from "./server/gateway.ts";
import { grpcProxy } from "./server/grpc-proxy.ts";
import { utilProgram } from "./util/index.ts";

const serverProgram = { ...utilProgram, commands: [...gateway, ...grpcProxy], globalFlags: {} };
const programs: readonly (readonly [string, Program])[] = [
  ["etcdx ctl", ctlProgram],
  ["etcdx util", utilProgram],
  ["etcdx server", serverProgram],
];

test.each(programs)("each help of %s has an example that runs this command", (name, program) => {
  const own = ownProgram(program, name);
  for (const command of own.commands) {
    const path = command.words.join(" ");
    expect(exampleLines(own, command)[0], path).toMatch(/^etcdx /);
    if (subcommands(own, command.words).length > 0) continue;
    for (const example of command.examples ?? []) {
      // Without what the shell reads itself.
      const words = example.split(/ [<>|] /)[0]?.split(" ") ?? [];
      const found = findCommand(own, words);
      expect(found.command, example).toBe(command);
      expect(parseFlags(found.rest, allFlags(own, command)), example).toMatchObject({ ok: true });
    }
  }
});

test("under etcd's names only what etcd's programs show has examples", () => {
  const exact = inCompatMode(ctlProgram);
  const shown = exact.commands.filter((one) => helpText(exact, one).includes("Examples:"));
  expect(shown.map(({ words }) => words.join(" "))).toEqual(["snapshot"]);
});
