// SPDX-License-Identifier: Apache-2.0
//
// The JSON of `member/restored`, and of the offers that restored members exchange. IDs are in hexadecimal.

import type { History, RestoredData, RestoreOffer } from "../core/startup/index.ts";

type Fields = Readonly<Record<string, unknown>>;

export function encodeRestored(record: RestoredData | RestoreOffer): string {
  return JSON.stringify(record, (_, value) =>
    typeof value === "bigint" ? value.toString(16) : value,
  );
}

/** Undefined if the text is invalid. */
export function decodeRestoredData(text: string | undefined): RestoredData | undefined {
  const fields = fieldsIn(text);
  const [common, written] = [commonIn(fields), historyIn(fields["written"])];
  const seenRevision = isRevision(fields["seenRevision"]) ? fields["seenRevision"] : undefined;
  return common && written && { ...common, written, seenRevision };
}

/** Undefined if the text is invalid. */
export function decodeRestoreOffer(text: string | undefined): RestoreOffer | undefined {
  const fields = fieldsIn(text);
  const [common, revision] = [commonIn(fields), fields["revision"]];
  return common && isRevision(revision) ? { ...common, revision } : undefined;
}

function fieldsIn(text = "{}"): Fields {
  try {
    return JSON.parse(text) ?? {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

function commonIn({ state, stateRevision, ticket, chosen: given }: Fields) {
  const chosen = historyIn(given);
  if (!isHex(state) || !isHex(ticket) || !isRevision(stateRevision)) return undefined;
  return given !== undefined && !chosen ? undefined : { state, stateRevision, ticket, chosen };
}

function historyIn(value: unknown): History | undefined {
  const { clusterId, revision, tickets } = (value ?? {}) as Fields;
  if (!isHex(clusterId) || !isRevision(revision)) return undefined;
  if (!Array.isArray(tickets) || !tickets.every(isHex)) return undefined;
  return { clusterId: BigInt(`0x${clusterId}`), revision, tickets };
}

const isHex = (value: unknown): value is string =>
  typeof value === "string" && /^[0-9a-f]{1,16}$/.test(value);

const isRevision = (value: unknown): value is number =>
  Number.isSafeInteger(value) && Number(value) >= 0;
