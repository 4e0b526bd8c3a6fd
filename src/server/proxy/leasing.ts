// SPDX-License-Identifier: Apache-2.0

import {
  Compare_CompareTarget as CompareTarget,
  KVService,
  type RangeRequest,
  type TxnRequest,
  type TxnResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString } from "../../base/binary-string.ts";
import { type CallOptions, RpcError } from "../../client/index.ts";
import { isAnybody } from "./caller.ts";
import type { KvWrite } from "./kv-writes.ts";
import { isOfOneKey, leasedAnswer, partOf } from "./leased-answer.ts";
import { LeasedWrites } from "./leased-writes.ts";
import { createdAt, type LeasingDependencies, LeasingSession } from "./leasing-session.ts";
import type { OwnedKeys } from "./owned-keys.ts";
import type { KeyRange } from "./range-cache.ts";

/**
 * Linearizable reads from memory, as in etcd's proxy and together with such proxies. For every key
 * that a proxy serves, it has a leasing key in the cluster: the same name under a prefix. A client that
 * writes a key through a proxy does so in a transaction that demands that there is no leasing key, or
 * that it is the writer's own. If another proxy has one, the writer sets it to `REVOKE` and waits
 * until its owner has deleted it, or the owner's lease has expired.
 */
export class Leasing {
  readonly #dependencies: LeasingDependencies;
  readonly #session: LeasingSession;
  readonly #writes: LeasedWrites;

  constructor(dependencies: LeasingDependencies) {
    this.#dependencies = dependencies;
    this.#session = new LeasingSession(dependencies);
    this.#writes = new LeasedWrites(dependencies);
  }

  /** Has the cluster judge every read, until it lets everybody read again. */
  rightsChanged(): void {
    this.#session.restart("users or roles have changed");
  }

  /** Gives the owned keys to others. */
  close(): Promise<void> {
    return this.#session.close();
  }

  /** The response to a read, if it is in memory. */
  known(request: RangeRequest, metadata: CallOptions["metadata"]): Uint8Array | undefined {
    if (!isAnybody(metadata) || !isOfOneKey(request)) return undefined;
    const answer = this.#session.current?.keys.read(binaryString(request.key));
    return answer && partOf(answer, request);
  }

  /**
   * Reads a key, and owns it from then on if possible. Undefined if leasing is not for this read.
   * @throws {RpcError} with the status of the cluster
   */
  async read(request: RangeRequest, options: CallOptions): Promise<Uint8Array | undefined> {
    const { current } = this.#session;
    if (current === undefined || request.serializable) return undefined;
    if (!isAnybody(options.metadata) || !isOfOneKey(request)) return undefined;
    const { key } = request;
    const { keys, leaseId } = current;
    const acquired = keys.mayAcquire(binaryString(key))
      ? await this.#acquire(key, keys, leaseId, options)
      : undefined;
    return partOf(acquired ?? (await this.#ask(key, keys, options)), request);
  }

  /** Undefined if the cluster rejects: perhaps it only has no space for the leasing key. */
  async #acquire(
    key: Uint8Array,
    keys: OwnedKeys,
    lease: bigint,
    options: CallOptions,
  ): Promise<Uint8Array | undefined> {
    const { data, leases } = this.#dependencies;
    const read = { requestRange: { key: data.key(key) } };
    const leasingKey = leases.key(key);
    const request = {
      compare: [
        createdAt({ key: leasingKey }, 0),
        { key: data.key(key), target: CompareTarget.LEASE, lease: 0n },
      ],
      success: [read, { requestPut: { key: leasingKey, lease } }],
      failure: [read],
    };
    const response = await this.#txn(request, options).catch((error: unknown) => {
      const { message: lost } = rpcErrors.leaseNotFound;
      if (error instanceof RpcError && error.details === lost) this.#session.restart(lost);
      return undefined;
    });
    const name = binaryString(key);
    if (response?.succeeded === true) keys.acquired(name, response.header?.revision ?? 0);
    else keys.rest(name);
    return response && leasedAnswer(key, response, 0, data, keys);
  }

  async #ask(key: Uint8Array, keys: OwnedKeys, options: CallOptions): Promise<Uint8Array> {
    const { data } = this.#dependencies;
    const success = [{ requestRange: { key: data.key(key) } }];
    return leasedAnswer(key, await this.#txn({ success }, options), 0, data, keys);
  }

  #txn(request: Init<TxnRequest>, options: CallOptions): Promise<TxnResponse> {
    return this.#dependencies.link.with((client) => client.call(KVService.txn, request, options));
  }

  /**
   * Writes as soon as no other proxy serves the keys from memory.
   * @param request with the namespace's prefix
   * @param written the keys that it may write, without that prefix
   * @throws {RpcError} with the status of the cluster
   */
  async write<Request, Response>(
    write: KvWrite<Request, Response>,
    request: Request,
    written: readonly KeyRange[],
    options: CallOptions,
  ): Promise<Uint8Array> {
    const keys = (): OwnedKeys | undefined =>
      isAnybody(options.metadata) ? this.#session.current?.keys : undefined;
    const operation = write.operation(request);
    const { header, responses } = await this.#writes.write(operation, written, keys, options);
    const result = responses[0] && write.result(responses[0]);
    return write.method.response.encode({ ...result, header } as Init<Response>);
  }
}
