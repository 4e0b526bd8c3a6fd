// SPDX-License-Identifier: Apache-2.0

import type { DeleteRangeResponse, RangeResponse } from "../../../src/api/gen/etcdserverpb.ts";
import { type Bytes, op, valuesOf, when } from "../../integration/conformance/subjects/requests.ts";
import type { MemberCalls } from "../../integration/conformance/subjects/store.ts";
import {
  KeyOperations,
  type KeyState,
  type Operation,
} from "../../sim/checkers/linearizability.ts";
import { SeededRandom } from "./seeded-random.ts";

/** A client's calls about keys. */
export type KeyCalls = Pick<MemberCalls, "range" | "put" | "del" | "txn">;

/** A client, and whether it also writes. */
export interface LoadClient {
  readonly calls: KeyCalls;
  readonly writes: boolean;
}

export interface SharedKeysOptions {
  /** By default few enough to meet, and enough to find some that nobody has taken from their owner. */
  readonly keys?: number;
  readonly writesPercent?: number;
  /** Ends the load before all calls are done. */
  readonly signal?: AbortSignal;
}

type Answer = Pick<Operation, "observed">;
type Work = Omit<Operation, "invokedMs" | "returnedMs"> & { readonly run: () => Promise<Answer> };

/**
 * Clients that use the same keys at the same time. Fails if no order of their calls explains
 * every answer. Calls may fail. Each seed has its own keys.
 */
export async function loadSharedKeys(
  clients: readonly LoadClient[],
  calls: number,
  seed: number,
  { keys = 50, writesPercent = 10, signal }: SharedKeysOptions = {},
): Promise<void> {
  const history = new KeyOperations();
  let writes = 0;
  const use = async ({ calls: client, writes: isWriter }: LoadClient, at: number) => {
    const random = new SeededRandom(seed + at);
    const seen = new Map<string, KeyState>();
    for (let call = 0; call < calls && signal?.aborted !== true; call++) {
      const key = `load ${seed} ${random.intBelow(keys)}`;
      const isWrite = isWriter && random.chance(writesPercent);
      const { run, ...work }: Work = isWrite
        ? writeOf(client, key, `${++writes}`, seen.get(key) ?? null, random.intBelow(3))
        : read(client, key);
      const operation: Operation = {
        ...work,
        invokedMs: performance.now(),
        returnedMs: Number.POSITIVE_INFINITY,
      };
      history.add(key, operation);
      // A call that fails may still be executed, at any later time.
      const { observed } = await run().catch((): Answer => ({}));
      if (observed === undefined) continue;
      operation.returnedMs = performance.now();
      operation.observed = observed;
      seen.set(key, observed);
    }
  };
  await Promise.all(clients.map(use));
  const undecided = history.check();
  if (undecided > 0) throw new Error("the history is too long to be judged");
}

const only = (answer: Pick<RangeResponse, "kvs"> | undefined): KeyState =>
  valuesOf(answer)[0] ?? null;

function read(client: KeyCalls, key: Bytes): Work {
  return {
    text: "get",
    value: null,
    effect: (state) => state,
    run: async () => ({ observed: only(await client.range(key)) }),
  };
}

function writeOf(client: KeyCalls, key: string, value: string, last: KeyState, kind: number): Work {
  if (kind === 0) {
    const before = ({ prevKvs }: DeleteRangeResponse): KeyState => only({ kvs: prevKvs });
    return {
      text: "delete",
      value: undefined,
      effect: () => null,
      run: async () => ({ observed: before(await client.del(key, { prevKv: true })) }),
    };
  }
  if (kind === 1 || last === null) {
    return {
      text: `put ${value}`,
      value,
      effect: () => value,
      run: async () => {
        const { prevKv } = await client.put(key, value, { prevKv: true });
        return { observed: only({ kvs: prevKv === undefined ? [] : [prevKv] }) };
      },
    };
  }
  return {
    text: `put ${value} in place of ${last}`,
    value,
    expected: last,
    effect: (state) => (state === last ? value : state),
    run: async () => {
      const { succeeded, responses } = await client.txn({
        compare: [when.value(key, "=", last)],
        success: [op.put(key, value)],
        failure: [op.range(key)],
      });
      return { observed: succeeded ? last : only(responses[0]?.responseRange) };
    },
  };
}
