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
import {
  createdAt,
  firstIn,
  joinQueue,
  leaders,
  untilFirst,
} from "../../../concurrency/key-queue.ts";
import type { LocalCalls, StreamCall, StreamListener } from "../../h2/index.ts";
import type { Methods, UnaryMethods } from "../service.ts";
import { singleRequest } from "../single-request.ts";
import { CallFailure, GIVEN_UP } from "./call-failure.ts";
import { CallerKeys } from "./caller-keys.ts";
import { forCaller, refusal } from "./for-caller.ts";

type Header = ResponseHeader | undefined;

/** `v3electionpb.Election`, where `observe` is a stream. */
export function electionMethods(calls: LocalCalls): UnaryMethods {
  return new Map([
    forCaller(calls, ElectionService.campaign, campaign),
    forCaller(calls, ElectionService.proclaim, (keys, request) => proclaim(keys, request)),
    forCaller(calls, ElectionService.leader, async (keys, { name }) => {
      const { header, kvs } = await keys.ask(KVService.range, firstIn(name));
      const [kv] = kvs;
      if (kv === undefined) throw refusal("election: no leader");
      return { header, kv };
    }),
    forCaller(calls, ElectionService.resign, (keys, { leader }) => resign(keys, leader)),
  ]);
}

export function electionStreams(calls: LocalCalls): Methods {
  const handler = (call: StreamCall): StreamListener => observe(calls, call);
  return new Map([[ElectionService.observe.path, { kind: "stream", handler }]]);
}

async function campaign(
  keys: CallerKeys,
  { name, lease: given, value }: CampaignRequest,
  afterwards: () => CallerKeys,
): Promise<CampaignResponse> {
  const lease = await keys.leaseOr(given);
  // A call must not end while it is unknown whether it has created a key that has to be deleted.
  const joined = await joinQueue(afterwards(), name, lease, value);
  const { key, revision: rev, header } = joined;
  const leader = { name, key, rev, lease };
  try {
    // The lease has a key from an earlier call.
    if (Buffer.compare(joined.value, value) !== 0) await proclaim(keys, { leader, value });
    await untilFirst(keys, name, rev);
  } catch (error) {
    if (error === GIVEN_UP) await resign(afterwards(), leader);
    throw error;
  }
  return { header, leader };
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
function observe(calls: LocalCalls, call: StreamCall): StreamListener {
  const keys = new CallerKeys(calls, call);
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
        // As in etcd, whatever the reason.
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
