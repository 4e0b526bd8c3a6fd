// SPDX-License-Identifier: Apache-2.0

import { KVService, type RangeRequest } from "../../api/gen/etcdserverpb.ts";
import type { MethodDescriptor } from "../../api/message-codec.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString } from "../../base/binary-string.ts";
import type { CallOptions } from "../../client/index.ts";
import { malformedRequest } from "../grpc/malformed.ts";
import { refuse } from "../grpc/service.ts";
import type { Method, UnaryCall } from "../h2/index.ts";
import { callerOf } from "./caller.ts";
import { deleteWrite, type KvWrite, putWrite, txnWrite } from "./kv-writes.ts";
import type { Leasing } from "./leasing.ts";
import type { Namespace } from "./namespace.ts";
import type { Ordering } from "./ordering.ts";
import { answer, type ProxyDependencies } from "./pass-on.ts";
import type { KeyRange, RangeCache } from "./range-cache.ts";

/** Cache counters for metrics. */
export interface CacheCounts {
  hits: number;
  misses: number;
}

export interface KvDependencies extends ProxyDependencies {
  readonly cache: RangeCache;
  readonly counts: CacheCounts;
  readonly namespace: Namespace | undefined;
  /** Undefined if serializable reads may go back in time. */
  readonly ordering: Ordering | undefined;
  /** Undefined if linearizable reads always go to the cluster. */
  readonly leasing: Leasing | undefined;
}

/** The KV service, with a cache for responses of serializable ranges. */
export class KvProxy {
  readonly #dependencies: KvDependencies;

  constructor(dependencies: KvDependencies) {
    this.#dependencies = dependencies;
  }

  methods(): Map<string, Method> {
    const { range, rangeStream, put, deleteRange, txn, compact } = KVService;
    return new Map<string, Method>([
      [range.path, { kind: "unary", handler: (call, message) => this.#range(call, message) }],
      [rangeStream.path, refuseRangeStream],
      [put.path, this.#write(putWrite)],
      [deleteRange.path, this.#write(deleteWrite)],
      [txn.path, this.#write(txnWrite, (request) => request.compare)],
      [compact.path, emptying(this.#dependencies, compact.path)],
    ]);
  }

  #range(call: UnaryCall, message: Uint8Array): void {
    const { cache, counts, clock, namespace, ordering, leasing } = this.#dependencies;
    const method = KVService.range;
    const copy = Uint8Array.from(message);
    const request = decoded(call, method, copy);
    if (request === undefined || this.#lacksKey(call, request)) return;
    const name = nameOf(call, request);
    const leased = leasing?.known(request, callerOf(call).metadata);
    const cached = leased === undefined && request.serializable ? cache.get(name) : undefined;
    const known = leased ?? (cached && ordering?.isOlder(cached) !== true ? cached : undefined);
    if (known !== undefined) {
      counts.hits++;
      return call.respond(known);
    }
    if (request.serializable) counts.misses++;
    const serializable = request.serializable && ordering?.isNew !== true;
    const asked = { ...request, serializable };
    const isAsIs = namespace === undefined && serializable === request.serializable;
    const sent = isAsIs ? copy : method.request.encode(namespace?.span(asked) ?? asked);
    answer(call, clock, async (options) => {
      const current = await leasing?.read(request, options);
      if (current !== undefined) {
        ordering?.saw(current);
        return current;
      }
      const { moment } = cache;
      const bytes = await this.#send(method.path, sent, options, serializable);
      ordering?.saw(bytes);
      const shown =
        namespace === undefined
          ? bytes
          : method.response.encode(namespace.rangeAnswer(method.response.decode(bytes)));
      cache.keep(name, request, request.revision, shown, moment);
      return shown;
    });
  }

  /** @param compared further keys whose cached responses are dropped */
  #write<Request, Response>(
    write: KvWrite<Request, Response>,
    compared: (request: Request) => readonly KeyRange[] = () => [],
  ): Method {
    const { cache, clock, namespace, leasing, ordering } = this.#dependencies;
    const { method } = write;
    return {
      kind: "unary",
      handler: (call, message) => {
        const copy = Uint8Array.from(message);
        const request = decoded(call, method, copy);
        if (request === undefined) return;
        const written = write.written(request);
        if (method.path !== KVService.txn.path && this.#lacksKey(call, written[0])) return;
        const touched = [...compared(request), ...written];
        cache.drop(touched);
        const isRead = written.length === 0;
        const prefixed = namespace && write.prefixed(namespace, request);
        const sent = prefixed === undefined ? copy : method.request.encode(prefixed);
        answer(call, clock, async (options) => {
          try {
            const bytes =
              leasing === undefined || isRead
                ? await this.#send(method.path, sent, options, isRead)
                : await leasing.write(write, prefixed ?? request, written, options);
            ordering?.saw(bytes);
            if (namespace === undefined) return bytes;
            return method.response.encode(write.shown(namespace, method.response.decode(bytes)));
          } finally {
            // A read that was concurrent with the write may have returned the old state.
            cache.drop(touched);
          }
        });
      },
    };
  }

  /** @param mayBeOld whether a member may respond without asking the others */
  #send(
    path: string,
    message: Uint8Array,
    options: CallOptions,
    mayBeOld: boolean,
  ): Promise<Uint8Array> {
    const { link, ordering } = this.#dependencies;
    const ask = (): Promise<Uint8Array> => link.call(path, message, options);
    return mayBeOld && ordering !== undefined ? ordering.read(link.endpoints.length, ask) : ask();
  }

  /** With a prefix, the cluster would otherwise see a non-empty key. */
  #lacksKey(call: UnaryCall, range: KeyRange | undefined): boolean {
    if (this.#dependencies.namespace === undefined || range?.key.length !== 0) return false;
    refuse(call, rpcErrors.emptyKey);
    return true;
  }
}

const refuseRangeStream: Method = {
  kind: "stream",
  handler: (call) => {
    call.fail(GrpcCode.unimplemented, "RangeStream is not supported by the gRPC proxy");
    return { onMessage: () => {}, onHalfClose: () => {}, onCancel: () => {} };
  },
};

/** A method that invalidates the whole cache, and perhaps more. */
export function emptying(
  { link, clock, cache }: ProxyDependencies & Pick<KvDependencies, "cache">,
  path: string,
  further: () => void = () => {},
): Method {
  return {
    kind: "unary",
    handler: (call, message) => {
      const request = Uint8Array.from(message);
      answer(call, clock, (options) =>
        link.call(path, request, options).finally(() => {
          cache.clear();
          further();
        }),
      );
    },
  };
}

/** The request, or undefined if it did not decode and the call has failed. */
function decoded<Request>(
  call: UnaryCall,
  method: MethodDescriptor<Request, unknown>,
  message: Uint8Array,
): Request | undefined {
  try {
    return method.request.decode(message);
  } catch (error) {
    refuse(call, malformedRequest(error));
    return undefined;
  }
}

/** Caller and request; as in etcd, a linearizable read also serves later serializable ones. */
function nameOf(call: UnaryCall, request: RangeRequest): string {
  const bytes = KVService.range.request.encode({ ...request, serializable: true });
  return `${callerOf(call).key}\n${binaryString(bytes)}`;
}
