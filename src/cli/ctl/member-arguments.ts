// SPDX-License-Identifier: Apache-2.0

import { parseMemberUrls } from "../../base/cluster-urls/index.ts";
import { parseGoInteger, strconvError } from "../../base/go-number.ts";
import type { Call } from "../command.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";

/**
 * The only argument of a command about an existing member.
 * @throws {CommandFailure}
 */
export function memberArgument({ positional }: Call): string {
  const [word] = positional;
  if (word !== undefined && positional.length === 1) return word;
  throw badArguments("member ID is not provided");
}

/** @throws {CommandFailure} for an invalid hexadecimal ID */
export function parseMemberId(word: string): bigint {
  const id = parseGoInteger(word, { signed: false, bits: 64, base: 16 });
  if (id.ok) return id.value;
  const reason = strconvError("ParseUint", word, id.reason);
  const text = `bad member ID arg (${reason}), expecting ID in Hex`;
  throw badArguments(text);
}

/** The comma-separated peer URLs, unchanged. */
export function givenUrls({ values }: Call): string {
  const urls = values.text("peer-urls");
  if (urls !== "") return urls;
  throw badArguments("member peer urls not provided");
}

/**
 * The URLs of a comma-separated list, checked before the request: a member with an unusable URL
 * would already count as a member.
 * @throws {CommandFailure} with the invalid URL and the reason
 */
export function checkedUrls(list: string): string[] {
  const urls = list.split(",");
  const parsed = parseMemberUrls(urls);
  if (!parsed.ok) throw new CommandFailure(ExitCode.error, parsed.error);
  return urls;
}
