// SPDX-License-Identifier: Apache-2.0

import { afterAll, beforeAll, beforeEach } from "vitest";
import {
  type CompactionResponse,
  type DeleteRangeResponse,
  KVService,
  type PutResponse,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
} from "../../../../src/api/gen/etcdserverpb.ts";
import type { Init } from "../../../../src/api/message-codec.ts";
import { GrpcClient } from "../../../support/harness/grpc-client.ts";
import type { ServerCommand } from "../../../support/harness/server-command.ts";
import { type ServerOptions, ServerProcess } from "../../../support/harness/server-process.ts";
import {
  type Bytes,
  type DeleteOptions,
  deleteRequest,
  everything,
  type Pair,
  type PutOptions,
  pair,
  putRequest,
  type RangeOptions,
  rangeRequest,
} from "./requests.ts";
import { subjectCommand } from "./subject.ts";

/** A client of one member, with short key-value calls that accept text. */
export class MemberCalls {
  readonly client: GrpcClient;

  constructor(endpoint: string) {
    this.client = new GrpcClient(endpoint);
  }

  range(key: Bytes, options: RangeOptions = {}): Promise<RangeResponse> {
    return this.client.unary(KVService.range, rangeRequest(key, options));
  }

  put(key: Bytes, value: Bytes = "v", options: PutOptions = {}): Promise<PutResponse> {
    return this.client.unary(KVService.put, putRequest(key, value, options));
  }

  del(key: Bytes, options: DeleteOptions = {}): Promise<DeleteRangeResponse> {
    return this.client.unary(KVService.deleteRange, deleteRequest(key, options));
  }

  txn(request: Init<TxnRequest>): Promise<TxnResponse> {
    return this.client.unary(KVService.txn, request);
  }

  compact(revision: number, physical = false): Promise<CompactionResponse> {
    return this.client.unary(KVService.compact, { revision, physical });
  }

  /** Puts each key with its own name as value; returns the revisions. */
  async putAll(...keys: readonly string[]): Promise<number[]> {
    const revisions: number[] = [];
    for (const key of keys) {
      const answer = await this.put(key, key);
      revisions.push(answer.header?.revision ?? Number.NaN);
    }
    return revisions;
  }

  async get(key: Bytes): Promise<Pair | undefined> {
    return pair((await this.range(key)).kvs[0]);
  }

  async revision(): Promise<number> {
    return (await this.range("none")).header?.revision ?? Number.NaN;
  }
}

/** A server with one client. */
export class Store extends MemberCalls {
  readonly server: ServerProcess;

  private constructor(server: ServerProcess) {
    super(server.endpoint);
    this.server = server;
  }

  /** Starts the tested server, or the one in `command`. */
  static async open(
    options: ServerOptions & { readonly command?: ServerCommand } = {},
  ): Promise<Store> {
    return new Store(await ServerProcess.start(options.command ?? subjectCommand(), options));
  }

  async close(): Promise<void> {
    this.client.close();
    await this.server.dispose();
  }
}

/** One server for all cases of a group; all keys are deleted before each case. */
export function sharedStore(options: ServerOptions = {}): () => Store {
  let store: Store | undefined;
  beforeAll(async () => {
    store = await Store.open(options);
  });
  beforeEach(async () => {
    await store?.del("\0", everything);
  });
  afterAll(() => store?.close());
  return () => {
    if (store === undefined) throw new Error("the server of this group did not start");
    return store;
  };
}

/** Runs `body` on a new server. */
export async function withFreshStore(
  body: (store: Store) => Promise<void>,
  options: ServerOptions = {},
): Promise<void> {
  const store = await Store.open(options);
  try {
    await body(store);
  } finally {
    await store.close();
  }
}
