// SPDX-License-Identifier: Apache-2.0

import type { Program } from "./command.ts";
import { CLIENT_CONFIG, CONTEXT, clientConfigFlag, contextFlag } from "./flags/client-config.ts";
import { formats } from "./print/printer.ts";

/** A program under etcd's name. */
export function inCompatMode(program: Program): Program {
  return { ...program, isExact: true };
}

/** A program under our own name, with our additions. */
export function ownProgram(program: Program, name: string): Program {
  const { "write-out": output, ...others } = program.globalFlags;
  if (output === undefined) return { ...program, name };
  const choices = [...formats, "yaml"].sort();
  const summary = `output format: ${choices.slice(0, -1).join(", ")} or yaml`;
  const saved = { [CLIENT_CONFIG]: clientConfigFlag, [CONTEXT]: contextFlag };
  const file = "endpoints" in others ? saved : {};
  return {
    ...program,
    name,
    globalFlags: { ...others, "write-out": { ...output, summary, choices }, ...file },
  };
}
