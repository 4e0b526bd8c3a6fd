// SPDX-License-Identifier: Apache-2.0

import { nearestWord } from "../../base/nearest-word.ts";
import { featureGates } from "./feature-gates.ts";
import { flagTable } from "./flag-table.ts";
import { successorOf } from "./removed-flags.ts";
import { cipherNames } from "./tls-config.ts";

const keys = flagTable.flatMap(({ yaml }) => (yaml === undefined ? [] : [yaml]));

/** All names of flags and all words that are values. */
const words: readonly string[] = [
  ...flagTable.flatMap(({ name, values }) => [`-${name}`, ...values]),
  ...featureGates.map(({ name }) => name),
  "debug",
  "info",
  "warn",
  "error",
  "panic",
  "fatal",
  "json",
  "console",
  "zap",
  "periodic",
  "revision",
  "simple",
  "TLS1.2",
  "TLS1.3",
  ...cipherNames,
];

/** The errors of Go and etcd for an address without a scheme, such as `10.0.0.1:2379`. */
const BARE_ADDRESS =
  /(?:parse "|must be http, https, unix, or unixs: )((?:\[[\da-f:]+\]|[\w.-]+):\d+)(?:"|$)/i;

/**
 * What was probably meant where a refusal names a wrong word: the nearest known one, or a URL for an
 * address; undefined where nothing is near.
 */
export function hintFor(refusal: string): string | undefined {
  const address = BARE_ADDRESS.exec(refusal)?.[1];
  if (address !== undefined) return `http://${address}`;
  // The errors about the values of our own flags say what is valid.
  if (flagTable.some(({ name, isOwn }) => isOwn && new RegExp(`^(--)?${name}[ :]`).test(refusal)))
    return undefined;
  const successor = successorOf(/-(experimental-[\w-]+)$/.exec(refusal)?.[1] ?? "");
  if (successor !== undefined) return successor;
  for (const [, quoted, last] of refusal.matchAll(/"([^"]+)"|: ([\w-]+)$/g)) {
    const word = quoted ?? last ?? "";
    // A word with a dash was meant as a flag.
    const known = word.startsWith("-") ? words.filter((each) => each.startsWith("-")) : words;
    const nearest = words.includes(word) ? undefined : nearestWord(word, known);
    if (nearest !== undefined) return nearest.replace(/^-/, "--");
  }
  return undefined;
}

/** An unknown key of the configuration file, with the one that was probably meant. */
export function keyWithHint(key: string): string {
  const successor = successorOf(key);
  if (successor !== undefined) return `${key} (replaced by ${successor})`;
  // A flag such as --cert-file has its key in a section.
  const nearest = flagTable.find(({ name }) => name === key)?.yaml ?? nearestWord(key, keys);
  return nearest === undefined ? key : `${key} (did you mean ${nearest}?)`;
}
