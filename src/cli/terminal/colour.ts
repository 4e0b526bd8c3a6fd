// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../command.ts";

const CODES = { red: 31, green: 32, yellow: 33, cyan: 36 } as const;
export type Colour = keyof typeof CODES;

/** The text in a colour, unless the terminal has none or the user wants none. */
export function inColour(colour: Colour, text: string, environment: Call["environment"]): string {
  const { TERM: kind = "dumb", NO_COLOR: noColour = "" } = environment;
  return kind === "dumb" || noColour !== "" ? text : `\x1b[${CODES[colour]}m${text}\x1b[39m`;
}
