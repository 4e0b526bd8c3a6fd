// SPDX-License-Identifier: Apache-2.0
//
// A client file is a JSON object whose keys are the names of connection flags.

import { dirname, resolve } from "node:path";
import { errorText } from "../../base/error-text.ts";
import { goQuote } from "../../base/go-quote.ts";
import { badArguments } from "../failures/exit-code.ts";
import { readJsonObject } from "../json-file.ts";
import { type Flag, type FlagValues, textFlag } from "./flag.ts";

export const CLIENT_CONFIG = "client-config";
export const clientConfigFlag: Flag = textFlag(
  "JSON file with endpoints and certificates, as written by etcdx init",
);

/** Relative to the file, so that its directory can be moved. */
const PATHS: readonly string[] = ["cacert", "cert", "key"];
const LOGIN: readonly string[] = ["user", "password"];
const KEYS: readonly string[] = [
  "endpoints",
  ...PATHS,
  ...LOGIN,
  "dial-timeout",
  "command-timeout",
];

/**
 * Sets the flags that have no value yet from the client file, if there is one.
 * @throws {CommandFailure} if the file is unusable
 */
export function applyClientConfig(values: FlagValues): void {
  const path = values.ownText(CLIENT_CONFIG);
  if (path === "") return;
  // The file's password belongs to the file's user.
  const overridden = values.changed("user") ? LOGIN : [];
  for (const [name, text] of readSettings(path)) {
    if (values.changed(name) || overridden.includes(name)) continue;
    const parsed = values.assign(name, PATHS.includes(name) ? resolve(dirname(path), text) : text);
    if (!parsed.ok) throw badArguments(`${path}: ${name}: ${parsed.error}`);
  }
}

function readSettings(path: string): [name: string, text: string][] {
  let settings: Readonly<Record<string, unknown>>;
  try {
    settings = readJsonObject(path);
  } catch (error) {
    throw badArguments(`--${CLIENT_CONFIG}: ${errorText(error)}`);
  }
  return Object.entries(settings).map(([name, value]) => {
    if (!KEYS.includes(name)) {
      throw badArguments(`${path}: unknown key ${goQuote(name)}; the keys are ${KEYS.join(", ")}`);
    }
    const items: unknown[] = name === "endpoints" && Array.isArray(value) ? value : [value];
    if (items.length === 0 || !items.every((item) => typeof item === "string" && item !== "")) {
      const kind = name === "endpoints" ? "a list of addresses" : "a string";
      throw badArguments(`${path}: ${name} must be ${kind}, and not empty`);
    }
    return [name, items.join()];
  });
}
