// SPDX-License-Identifier: Apache-2.0

import { AuthService, ClusterService, KVService } from "../../api/gen/etcdserverpb.ts";
import { type ByteText, decodeBytes } from "../../base/byte-text.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { folderCut } from "../../base/folder-sizes.ts";
import { behind, prefixEnd, prefixRange } from "../../base/key-range.ts";
import type { CallOptions, Client } from "../../client/index.ts";
import type { Call } from "../command.ts";
import type { Candidate } from "../completion/complete.ts";
import { openSession, withClient } from "../connect.ts";
import { ContextStore } from "../contexts/context-store.ts";
import { CONTEXT } from "../flags/client-config.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** A shell waits, and offers nothing if the cluster is slower. */
const ANSWER_MS = 1000;
const NAMES_MAX = 200;
const PAGE_KEYS = 100;
const CHANGES_MAX = 20;

type Lookup = (client: Client, typed: ByteText, options: CallOptions) => Promise<ByteText[]>;

/** How to find the possible words for an argument, by its name in the command. */
const LOOKUPS: ReadonlyMap<string, Lookup> = new Map([
  ["key", keyNames],
  ["prefix", keyNames],
  ["range_end", keyNames],
  ["end", keyNames],
  ["member", memberNames],
  ["transferee-member-id", memberNames],
  [
    "user",
    async (client, _, options) => (await client.call(AuthService.userList, {}, options)).users,
  ],
  [
    "role",
    async (client, _, options) => (await client.call(AuthService.roleList, {}, options)).roles,
  ],
]);

/**
 * A terminal without input and output, since a completion must not prompt for a password or print
 * into the command line.
 */
const NOBODY: Terminal = {
  out: () => {},
  error: () => {},
  read: () => undefined,
  line: () => undefined,
  input: async function* () {},
  errorColumns: () => undefined,
  outIsTerminal: () => false,
  inIsTerminal: () => false,
};

// A shell would read other characters as something else than a part of the word.
const PLAIN_WORD = /^[\p{L}\p{M}\p{N}_./:@%+,=-]+$/u;

/**
 * The names in the cluster that begin with the typed text; undefined if the argument is no name.
 * Keys are offered like paths: one level at a time, folders with their slash.
 */
export async function storedNames(
  call: Call,
  argument: string,
  typed: ByteText,
): Promise<ByteText[] | undefined> {
  const look = LOOKUPS.get(argument);
  if (look === undefined && argument !== CONTEXT) return undefined;
  const callOptions = { deadlineMs: Date.now() + ANSWER_MS, repeatable: true };
  try {
    if (look === undefined) {
      const start = typed.replace(/^--context=/, "");
      return new ContextStore(call.environment).names().filter((name) => name.startsWith(start));
    }
    const { options } = await openSession({ ...call, terminal: NOBODY });
    const names = await withClient({ ...options, dialTimeoutMs: ANSWER_MS }, (client) =>
      look(client, typed, callOptions),
    );
    return names.filter((name) => name.startsWith(typed) && PLAIN_WORD.test(name));
  } catch {
    return [];
  }
}

/** The IDs of the newest changes in the revisions that a watch can read at little cost. */
export async function recentChanges(given: Call, typed: string): Promise<Candidate[]> {
  const call = { ...given, terminal: NOBODY };
  try {
    for (const flag of ["dial-timeout", "command-timeout"])
      call.values.assign(flag, `${ANSWER_MS}ms`);
    const changes = await (await import("../keys/change-candidates.ts")).changeCandidates(call);
    return changes
      .filter(({ text }) => text.startsWith(typed.replace(/^--change=/, "")))
      .slice(0, CHANGES_MAX);
  } catch {
    return [];
  }
}

async function memberNames(client: Client, _: ByteText, options: CallOptions): Promise<ByteText[]> {
  const { members } = await client.call(ClusterService.memberList, {}, options);
  return members.map(({ ID, name }) => name || ID.toString(16));
}

async function keyNames(
  client: Client,
  typed: ByteText,
  options: CallOptions,
): Promise<ByteText[]> {
  const folder = Buffer.from(typed.slice(0, typed.lastIndexOf("/") + 1)).length;
  const names: Uint8Array[] = [];
  const range = { ...prefixRange(typed), limit: PAGE_KEYS, keysOnly: true, serializable: true };
  let isMore = true;
  while (isMore && names.length < NAMES_MAX) {
    const { kvs, more } = await client.call(KVService.range, range, options);
    for (const { key } of kvs) {
      if (Buffer.compare(key, range.key) < 0) continue;
      const cut = folderCut(key, folder);
      const name = key.subarray(0, cut);
      names.push(name);
      range.key = cut === undefined ? behind(key) : prefixEnd(name);
    }
    isMore = more;
  }
  // A shell inserts the common prefix of all offered names. So that it does not insert too much,
  // the offer includes the omitted name that differs earliest from the others.
  const [first = EMPTY_BYTES, last = EMPTY_BYTES] = [names[0], names.at(-1)];
  for (
    let at = Buffer.byteLength(typed);
    isMore && at < first.length && first[at] === last[at];
    at++
  ) {
    const request = { ...range, key: prefixEnd(first.subarray(0, at + 1)), limit: 1 };
    const [other] = (await client.call(KVService.range, request, options)).kvs;
    if (other === undefined) continue;
    names.push(other.key.subarray(0, folderCut(other.key, folder)));
    break;
  }
  return names.map(decodeBytes);
}
