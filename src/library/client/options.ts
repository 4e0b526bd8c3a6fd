// SPDX-License-Identifier: Apache-2.0
//
// One rule for the options of all calls: if ignoring an option would make the call wider,
// unconditional, permanent or insecure, the call throws. Any other unknown option only warns, since
// programs share one object between calls. Each call names the effects that it can lose, and one table
// has the names by which this library and other clients ask for them. The table is best effort.

import { types } from "node:util";
import { nearestWord } from "../../base/nearest-word.ts";
import {
  checkProperties,
  describe,
  isObject,
  LIMITS,
  type Misleads,
  type Rules,
} from "./arguments.ts";

interface Request {
  /** Separated by spaces, in lower case and without underscores. */
  readonly names: string;
  /** If this option is given too, it has the effect, and the other name is only redundant. */
  readonly option?: string;
  /** Whether a value asks for the effect. By default, any but false, 0 and "". */
  readonly asks?: (value: unknown, name: string) => boolean;
}

const REVISION = "revision rev modrevision createrevision version";

const EFFECTS = {
  namespace: { names: "namespace ns keyprefix rootprefix scope chroot" },
  /** A range where the call has one key. A prefix that is text belongs to another call's arguments. */
  range: {
    names: "prefix withprefix isprefix recursive fromkey rangeend",
    asks: (value, name) => (name === "rangeend" ? Boolean(value) : value === true),
  },
  /** The bounds of a range, where the options are expected. */
  bounds: { names: "prefix key keys range from to start end rangeend startswith" },
  limit: { names: "limit max maxcount offset" },
  /** Reading the past. */
  revision: { names: "revision rev atrevision version", option: "revision" },
  /** Watching from the past. */
  start: { names: "revision rev startrevision fromrevision since waitindex", option: "after" },
  filter: {
    names:
      "filter filters noput nodelete only minmodrevision maxmodrevision mincreaterevision maxcreaterevision",
  },
  previous: { names: "prevkv withprevkv withpreviouskv", option: "previous" },
  condition: {
    names: `${REVISION} if when unless condition conditions compare cas is isnot exists notexists ifexists ifnotexists ifabsent ifmatch ifnonematch ifvalue ifversion ifrevision expected expectedvalue expectedversion expectedrevision prevvalue previndex prevexist nx xx overwrite createonly dryrun`,
    // `exists: false` and `revision: 0` are conditions too.
    asks: (value, name) =>
      name === "overwrite"
        ? value === false
        : value !== false || /exist|^is|value|^if$|^when$/.test(name),
  },
  expiry: {
    names:
      "lease leaseid ttl ttlms ttlseconds leasettl ex px expire expires expiry expiration expiresin expiresat expireat maxage ephemeral",
    option: "lease",
  },
  /** A lock has a lease of its own. */
  lease: { names: "lease leaseid session" },
  /** Without a limit, a lock waits for ever. */
  wait: {
    names:
      "timeout timeoutseconds acquiretimeout deadline deadlinems wait waitms maxwait block blocking nowait nonblocking try trylock retries abortsignal",
    option: "timeoutMs",
    asks: (value, name) => value !== ["wait", "block", "blocking"].includes(name),
  },
  tls: {
    names:
      "credentials ssl secure https usetls usessl tlsoptions ssloptions ca cacert cafile authorities rootcertificate cert certfile certificate certchain privatekey",
    option: "tls",
  },
  /** Without its own CAs, a client trusts all those of the system. */
  authorities: {
    names: "ca cacert cafile authority rootcertificate rootcerts",
    option: "authorities",
  },
  verification: { names: "checkserveridentity crl" },
} satisfies Record<string, Request>;

export type Effect = keyof typeof EFFECTS;

const NAMES = new Map(
  Object.entries(EFFECTS).map(([effect, { names }]) => [effect, new Set(names.split(" "))]),
);

/** Misspelling one of these changes the result. */
const DECISIVE = ["lease", "revision", "after", "previous", "tls", "authorities"];

/** Whether an unknown property asks for one of the effects, or misspells an option that has one. */
export function asksFor(effects: readonly Effect[], rules: Rules = {}): Misleads {
  return (property, object) => {
    const [name, value] = [property.toLowerCase().replace(/[_-]/g, ""), object[property]];
    if (value === null) return false;
    // The version of a key is an integer; this is a program's, such as "1.2.0".
    if (name === "version" && typeof value === "string" && /\D/.test(value)) return false;
    const isOpen = (option: string): boolean => !(option in rules) || object[option] === undefined;
    const isAsked = (effect: Effect): boolean => {
      const { option, asks = Boolean }: Request = EFFECTS[effect];
      return (
        NAMES.get(effect)?.has(name) === true && asks(value, name) && (!option || isOpen(option))
      );
    };
    const decisive = effects.includes("wait") ? ["timeoutMs", "signal"] : DECISIVE;
    const open = decisive.filter((option) => option in rules && isOpen(option));
    return (
      effects.some(isAsked) || (nearestWord(property, open) !== undefined && name !== "timeout")
    );
  };
}

export interface CallRules {
  readonly rules: Rules;
  readonly effects: readonly Effect[];
  /** What a quantity in place of the options probably means, such as `{ revision }`. */
  readonly number?: string;
}

export const READ: CallRules = { rules: LIMITS, effects: [] };
export const WRITE: CallRules = { rules: LIMITS, effects: ["condition", "expiry"] };

/**
 * The known options of a call, checked and converted.
 * @param range the call's range, which may be the same object
 * @throws {TypeError} if ignoring something would change the result
 */
export function checkOptions<T>(options: T, call: CallRules, range?: unknown): T {
  const { rules, effects, number } = call;
  if (typeof options === "bigint" || (number !== undefined && isQuantity(options))) {
    const example = number === undefined ? "" : `, such as ${number}`;
    throw new TypeError(`the options must be an object${example}, not ${describe(options)}`);
  }
  const misleads = asksFor(effects, rules);
  // A range that is also the options, or has the same bounds, loses nothing.
  const isShared = (property: string, object: Record<string, unknown>): boolean =>
    effects.includes("bounds") &&
    isObject(range) &&
    /^(?:prefix|from|to|limit)$/.test(property) &&
    range[property] === object[property];
  return checkProperties(
    "the options",
    options,
    rules,
    (...found) => !isShared(...found) && misleads(...found),
  );
}

/**
 * Whether a value in place of the options may be a revision, a TTL, a lease ID or a limit. A number
 * only warns: `map` and `Array.from` pass their index there.
 */
function isQuantity(value: unknown): boolean {
  const isText =
    typeof value === "string" && /^(?:\d+\w{0,2}|[\da-f]{15,16}|[ep]x|[nx]x)$/i.test(value);
  return isText || types.isDate(value);
}

/**
 * For a method without options, whose callers may pass some all the same.
 * @throws {TypeError} if ignoring them would change the result
 */
export function rejectOptions(extra: unknown, { effects }: CallRules): void {
  if (!isObject(extra)) return;
  const wrong = Object.keys(extra).find(
    (name) => extra[name] !== undefined && asksFor(effects)(name, extra),
  );
  if (wrong !== undefined)
    throw new TypeError(`unknown property \`${wrong}\`; this method has no options`);
}
