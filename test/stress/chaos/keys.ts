// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import type { Init, MethodDescriptor } from "../../../src/api/message-codec.ts";
import { type Etcd, KVService } from "../../../src/library/client.ts";
import {
  bytes,
  deleteRequest,
  putRequest,
  rangeRequest,
  text,
} from "../../integration/conformance/subjects/requests.ts";
import { type KeyCalls, loadSharedKeys } from "../../support/harness/shared-keys-load.ts";
import { repeat, type Stage } from "./stage.ts";

const CLIENTS_PER_MEMBER = 2;
const CALL_MS_MAX = 2_000;
const CALL_PAUSE_MS = 10;
/** After each part of the history its keys are checked, and others follow. */
const PART_MS = 4_000;
const PART_CALLS = 400;
const KEYS = 8;
const WRITES_PERCENT = 50;
const PULSE_MS = 50;
const PULSE_MS_MAX = 1_000;

function callsOf(stage: Stage, etcd: Etcd): KeyCalls {
  const call = async <Q, R>(method: MethodDescriptor<Q, R>, request: Init<Q>): Promise<R> => {
    await delay(CALL_PAUSE_MS);
    const deadlineMs = Date.now() + CALL_MS_MAX;
    const answer = await etcd.client.call(method, request, { deadlineMs });
    stage.tally.operations++;
    return answer;
  };
  return {
    range: (key, options) => call(KVService.range, rangeRequest(key, options)),
    del: (key, options) => call(KVService.deleteRange, deleteRequest(key, options)),
    txn: (request) => call(KVService.txn, request),
    put: async (key, value = "", options = {}) => {
      const written = [`${text(bytes(key))}`, `${text(bytes(value))}`] as const;
      stage.log.expectOnce(...written);
      const answer = await call(KVService.put, putRequest(key, value, options));
      stage.log.answered(answer.header?.revision ?? 0, ...written);
      return answer;
    },
  };
}

/** Clients of every member use the same keys; some order of their calls has to explain all answers. */
export async function shareKeys(stage: Stage): Promise<void> {
  const clients = Array.from({ length: CLIENTS_PER_MEMBER * stage.members }, (_, at) =>
    stage.connect(at % stage.members),
  );
  const all = clients.map((etcd) => ({ calls: callsOf(stage, etcd), writes: true }));
  const options = { keys: KEYS, writesPercent: WRITES_PERCENT };
  await repeat(stage, 0, async () => {
    const seed = stage.random.intBelow(2 ** 32);
    const signal = AbortSignal.any([stage.signal, AbortSignal.timeout(PART_MS)]);
    await loadSharedKeys(all, PART_CALLS, seed, { ...options, signal });
    await clients[0]?.deleteAll({ prefix: `load ${seed} ` });
  });
}

/** Writes through every member, which show how long the cluster takes none. */
export async function pulse(stage: Stage): Promise<void> {
  const beat = async (member: number): Promise<void> => {
    const etcd = stage.connect(member);
    const key = `pulse/${member}`;
    let beats = 0;
    await repeat(stage, PULSE_MS, async () => {
      const value = `${++beats}`;
      stage.log.expectOnce(key, value);
      const revision = await etcd.put(key, value, { timeoutMs: PULSE_MS_MAX });
      stage.log.answered(revision, key, value);
      stage.tally.wrote();
    });
  };
  await Promise.all(Array.from({ length: stage.members }, (_, member) => beat(member)));
}
