// SPDX-License-Identifier: Apache-2.0

import { createReadStream, statSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { ShapeError } from "../base/json-shape.ts";
import { fileText } from "../base/text-encoding.ts";
import { type Facts, factsShape } from "./diagnosis/index.ts";

/** A bundle of five members has about 20 kB. */
const BUNDLE_BYTES_MAX = 4 * 1024 * 1024;

/** Only the fields of the format, whatever else the object has. */
export function bundleText(facts: Facts): string {
  return `${JSON.stringify(factsShape(facts, "bundle"), undefined, 2)}\n`;
}

/** Bundles of 0.4.0 have only the alarms of members, and those of 0.5.0 a timeout only as text. */
function completed(facts: Facts): Facts {
  const alarms =
    facts.alarms ??
    facts.members.flatMap(({ id, alarms }) => alarms.map((name) => ({ memberId: id, name })));
  const endpoints = facts.endpoints?.map((one) =>
    one.problem === "timed out" ? { ...one, failure: "timeout" as const } : one,
  );
  return { ...facts, alarms, endpoints };
}

/** @throws with the cause if the file cannot be read, or is no bundle */
export async function readBundle(path: string): Promise<Facts> {
  const bytes = await buffer(createReadStream(path, { end: BUNDLE_BYTES_MAX }));
  const wrong = (cause: string): Error =>
    new Error(`${path} is not a file of this release's \`etcdx doctor --bundle\`: ${cause}`);
  if (bytes.length > BUNDLE_BYTES_MAX) throw wrong("it is larger than 4 MiB");
  try {
    return completed(factsShape(JSON.parse(fileText(bytes)), "bundle"));
  } catch (error) {
    // The parser's message would quote the file, which may be one with secrets.
    throw wrong(error instanceof ShapeError ? error.message : "it is not valid JSON");
  }
}

/** How the file of each flag begins. */
const BEGINNINGS = { bundle: '{\n  "format": ', html: "<!doctype html>" } as const;

/**
 * A slip such as `--bundle backup.db` for `--from backup.db` must not cost that file.
 * @throws if the path has a file with contents that this flag has not written
 */
export async function rejectOtherFile(flag: keyof typeof BEGINNINGS, path: string): Promise<void> {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isFile() !== true || found.size === 0) return;
  const beginning = BEGINNINGS[flag];
  const bytes = await buffer(createReadStream(path, { end: beginning.length - 1 }));
  if (bytes.toString() === beginning) return;
  throw new Error(`${path} exists, and is no file of doctor --${flag}; name a new file`);
}
