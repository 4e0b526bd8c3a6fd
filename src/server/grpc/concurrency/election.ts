// SPDX-License-Identifier: Apache-2.0

import { KVService, type ResponseHeader } from "../../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import {
  type CampaignRequest,
  type CampaignResponse,
  ElectionService,
  type LeaderKey,
  LeaderRequest,
  LeaderResponse,
  type ProclaimRequest,
  type ProclaimResponse,
  type ResignResponse,
} from "../../../api/gen/v3electionpb.ts";
import { createdAt, firstIn, leaders, untilFirst } from "../../../api/key-queue.ts";
import type { StreamCall, StreamListener } from "../../h2/index.ts";
import type { Methods, UnaryMethods } from "../service.ts";
import { singleRequest } from "../single-request.ts";
import { CallFailure } from "./call-failure.ts";
import { CallerKeys } from "./caller-keys.ts";
import { type Cleanup, type Coordination, endsByStop, forCaller, refusal } from "./for-caller.ts";
import { inQueue } from "./queue-place.ts";

type Header = ResponseHeader | undefined;

/** `v3electionpb.Election`, where `observe` is a stream. */
export function electionMethods(needs: Coordination): UnaryMethods {
  return new Map([
    forCaller(needs, ElectionService.campaign, campaign),
    forCaller(needs, ElectionService.proclaim, proclaim),
    forCaller(needs, ElectionService.leader, async (keys, { name }) => {
      const { header, kvs } = await keys.ask(KVService.range, firstIn(name));
      const [kv] = kvs;
      if (kv === undefined) throw refusal("election: no leader");
      return { header, kv };
    }),
    forCaller(needs, ElectionService.resign, (keys, { leader }) => resign(keys, leader)),
  ]);
}

export function electionStreams(needs: Coordination): Methods {
  const handler = (call: StreamCall): StreamListener => observe(needs, call);
  return new Map([[ElectionService.observe.path, { kind: "stream", handler }]]);
}

async function campaign(
  keys: CallerKeys,
  { name, lease: given, value }: CampaignRequest,
  cleanup: Cleanup,
): Promise<CampaignResponse> {
  const lease = await keys.leaseOr(given);
  return inQueue(keys, cleanup, { name, lease, value }, async (joined) => {
    const { key, revision: rev, header, isFirst } = joined;
    const leader = { name, key, rev, lease };
    if (isFirst) return { header, leader };
    await untilFirst(keys, name, rev);
    // A candidate whose key was deleted while it waited would lead beside the next one.
    const { kvs } = await keys.ask(KVService.range, { key });
    if (kvs[0]?.createRevision !== rev) throw refusal("election: not leader");
    return { header, leader };
  });
}

async function proclaim(
  keys: CallerKeys,
  { leader, value }: ProclaimRequest,
): Promise<ProclaimResponse> {
  if (leader === undefined) throw missingLeader();
  const { key, rev } = leader;
  const lease = await keys.leaseOr(leader.lease);
  const { succeeded, header } = await keys.ask(KVService.txn, {
    compare: [createdAt(key, rev)],
    success: [{ requestPut: { key, value, lease } }],
  });
  if (!succeeded) throw refusal("election: not leader");
  return { header };
}

async function resign(keys: CallerKeys, leader: LeaderKey | undefined): Promise<ResignResponse> {
  if (leader === undefined) throw missingLeader();
  const { key, rev } = leader;
  const { header } = await keys.ask(KVService.txn, {
    compare: [createdAt(key, rev)],
    success: [{ requestDeleteRange: { key } }],
  });
  return { header };
}

function missingLeader(): Error {
  return refusal('"leader" field must be provided');
}

/** Reports the current leader and its value, and every later change. */
function observe(needs: Coordination, call: StreamCall): StreamListener {
  const keys = new CallerKeys(needs.calls, call);
  let name: Uint8Array = Buffer.alloc(0);
  let room: PromiseWithResolvers<void> | undefined;
  const send = async (header: Header, kv: KeyValue): Promise<void> => {
    if (call.write(LeaderResponse.encode({ header, kv }))) return;
    room = Promise.withResolvers();
    await room.promise;
  };
  const follow = async (): Promise<void> => {
    for await (const { header, kv } of leaders(keys, name)) await send(header, kv);
  };
  return singleRequest(call, {
    read: (message) => {
      name = Buffer.from(LeaderRequest.decode(message).name);
    },
    begin: () => {
      follow().catch((error: unknown) => {
        if (!(error instanceof CallFailure)) throw error;
        if (endsByStop(needs, error)) return call.fail(error.code, error.message);
        // As in etcd, whatever other reason it has.
        call.end();
      });
    },
    onCancel: () => {
      keys.giveUp();
      room?.resolve();
    },
    onDrain: () => room?.resolve(),
  });
}
