// SPDX-License-Identifier: Apache-2.0

import { KVService, RangeResponse } from "../../../api/gen/etcdserverpb.ts";
import {
  createdAt,
  joinQueue,
  leaders,
  type Participant,
  untilFirst,
} from "../../../api/key-queue.ts";
import { type ByteText, encodeText } from "../../../base/byte-text.ts";
import { ClientKeys, LostWatcher } from "../../../cli/recipes/client-keys.ts";
import { revokingIfStopped } from "../../../cli/recipes/lease-session.ts";
import { type Client, RpcError } from "../../../client/index.ts";

/**
 * Campaigns and waits for the election. A stopped candidate withdraws.
 * @throws {RpcError}
 */
export async function campaign(
  client: Client,
  lease: bigint,
  candidate: { readonly name: ByteText; readonly proposal: ByteText },
  signal: AbortSignal,
): Promise<Participant> {
  const keys = new ClientKeys(client, signal);
  const name = encodeText(candidate.name);
  const joining = joinQueue(keys, name, lease, encodeText(candidate.proposal));
  const joined = await revokingIfStopped(client, lease, signal, joining);
  try {
    await untilFirst(keys, name, joined.revision);
  } catch (error) {
    if (signal.aborted) await resign(client, joined);
    throw error;
  }
  return joined;
}

/** Resigns, if this candidate is still the leader. */
export async function resign(client: Client, { key, revision }: Participant): Promise<void> {
  const request = {
    compare: [createdAt(key, revision)],
    success: [{ requestDeleteRange: { key } }],
  };
  await client.call(KVService.txn, request, { repeatable: true });
}

/** The leader's key, for every new leader or proposal, until the signal or the cluster ends it. */
export async function* observe(
  client: Client,
  name: ByteText,
  signal: AbortSignal,
): AsyncGenerator<RangeResponse> {
  try {
    for await (const { header, kv } of leaders(new ClientKeys(client, signal), encodeText(name))) {
      yield RangeResponse.create({ header, kvs: [kv] });
    }
  } catch (error) {
    if (!(error instanceof RpcError || error instanceof LostWatcher)) throw error;
  }
}
