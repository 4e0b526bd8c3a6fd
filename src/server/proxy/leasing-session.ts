// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import {
  type Compare,
  Compare_CompareTarget as CompareTarget,
  KVService,
  WatchCreateRequest,
  WatchService,
} from "../../api/gen/etcdserverpb.ts";
import { type Event, Event_EventType as EventType } from "../../api/gen/mvccpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { RpcError } from "../../client/index.ts";
import type { ClusterLink } from "./cluster-link.ts";
import type { Namespace } from "./namespace.ts";
import { OwnLease } from "./own-lease.ts";
import { OwnedKeys } from "./owned-keys.ts";
import type { WatchProxy } from "./watch.ts";
import type { WatchClient } from "./watch-feed.ts";

const CALLER = "proxy/leasing-session.ts";
/** As in etcd's proxy: others wait this long for the keys of a proxy that has died. */
const TTL_SECONDS = 60;
const RETRY_MS = 1000;
/** How often the session makes sure that anonymous callers may read, and so its responses may be shown. */
const CHECK_MS = 1000;
const CALL_MS_MAX = 5000;
/** How the cluster rejects a read: authentication is on, or its data is corrupt. */
const REFUSALS: ReadonlySet<number> = new Set([
  GrpcCode.invalidArgument,
  GrpcCode.permissionDenied,
  GrpcCode.dataLoss,
]);
/** The value with which a proxy asks for a leasing key's end. */
export const REVOKED = Buffer.from("REVOKE");

export interface LeasingDependencies {
  readonly link: ClusterLink;
  readonly clock: Clock;
  readonly watch: WatchProxy;
  /** Maps keys to those in the cluster, */
  readonly data: Namespace;
  /** and to their leasing keys. */
  readonly leases: Namespace;
  readonly logger: Logger;
}

/** The lease of the leasing keys, and what is owned through them. After a loss there is a new one. */
export class LeasingSession {
  readonly #dependencies: LeasingDependencies;
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  #end = new AbortController();
  /** Why there was no session before; empty after one. */
  #problem = "";
  #current: { readonly keys: OwnedKeys; readonly leaseId: bigint } | undefined;

  constructor(dependencies: LeasingDependencies) {
    this.#dependencies = dependencies;
    this.#done = this.#run();
  }

  /** Undefined while there is no session: everything then comes from the cluster. */
  get current(): { readonly keys: OwnedKeys; readonly leaseId: bigint } | undefined {
    return this.#current;
  }

  /** Forgets everything that is owned. */
  restart(reason: string): void {
    this.#end.abort(reason);
  }

  /** Gives the owned keys to others. */
  async close(): Promise<void> {
    this.#stop.abort();
    this.#end.abort();
    await this.#done;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const end = new AbortController();
      this.#end = end;
      const reason = await this.#serve(end).catch((error: unknown) =>
        typeof end.signal.reason === "string" ? end.signal.reason : errorText(error),
      );
      if (signal.aborted) return;
      const text = "no leasing session; all reads go to the cluster";
      if (reason !== this.#problem) this.#dependencies.logger.log("warn", CALLER, text, { reason });
      this.#problem = reason;
      await delay(RETRY_MS, undefined, { signal }).catch(() => {});
    }
  }

  /** Resolves with the reason for the session's end. */
  async #serve(end: AbortController): Promise<string> {
    const { link, clock, logger } = this.#dependencies;
    const { signal } = end;
    const lease = await OwnLease.grant({ link, clock, ttlSeconds: TTL_SECONDS, signal });
    const keys = new OwnedKeys({
      term: lease.term,
      revision: lease.revision,
      nowMs: () => clock.monotonicMs(),
      follow: (key, revision) => this.#follow(keys, key, revision),
      release: (key, createRevision) => void this.#release(key, createRevision, signal),
    });
    const watch = this.#watchLeases(keys, lease);
    this.#current = { keys, leaseId: lease.id };
    this.#problem = "";
    logger.log("info", CALLER, "leasing session is ready", { "lease-ttl": TTL_SECONDS });
    try {
      return await Promise.race([
        lease.untilOver().then(() => "the lease has expired"),
        this.#untilRefused(keys, signal),
        watch.ended.then(() => "the watch on the leasing keys has ended"),
      ]);
    } finally {
      this.#current = undefined;
      end.abort();
      watch.cancel();
      keys.close();
      await lease.revoke();
    }
  }

  #watchLeases(keys: OwnedKeys, lease: OwnLease): { ended: Promise<void>; cancel: () => void } {
    const all = { key: new Uint8Array(0), rangeEnd: Uint8Array.of(0) };
    const request = { ...this.#dependencies.leases.span(all), startRevision: lease.revision + 1 };
    const ended = Promise.withResolvers<void>();
    const take = ({ type, kv }: Event): void => {
      if (kv === undefined) return;
      const key = binaryString(this.#dependencies.leases.shown(kv.key));
      const { modRevision: revision, createRevision, value } = kv;
      const isRevoked = REVOKED.equals(value);
      if (type === EventType.DELETE) keys.take({ key, revision, change: "deleted" });
      else if (kv.lease === lease.id) {
        keys.take({ key, revision, change: { createRevision, isRevoked } });
      }
    };
    const client = listener(take, () => ended.resolve());
    const cancel = this.#dependencies.watch.follow(client, WatchCreateRequest.create(request));
    return { ended: ended.promise, cancel };
  }

  /** Watches for writes by clients that do not use leasing. */
  #follow(keys: OwnedKeys, key: string, createRevision: number): () => void {
    const take = ({ kv }: Event): void => keys.changed(key, kv?.modRevision ?? 0);
    const request = {
      key: this.#dependencies.data.key(bytesOf(key)),
      startRevision: createRevision + 1,
    };
    const client = listener(take, () => keys.leave({ key, createRevision }));
    return this.#dependencies.watch.follow(client, WatchCreateRequest.create(request));
  }

  /** Deletes a leasing key, so that others may write. */
  async #release(name: string, createRevision: number, signal: AbortSignal): Promise<void> {
    const key = this.#dependencies.leases.key(bytesOf(name));
    const request = {
      compare: [createdAt({ key }, createRevision)],
      success: [{ requestDeleteRange: { key } }],
    };
    while (!signal.aborted) {
      const options = { deadlineMs: Date.now() + CALL_MS_MAX, signal };
      const isDone = await this.#dependencies.link
        .with((client) => client.call(KVService.txn, request, options))
        .then(
          () => true,
          () => false,
        );
      if (isDone) return;
      await delay(RETRY_MS, undefined, { signal }).catch(() => {});
    }
  }

  /** What is owned may be shown to everybody as long as the cluster would do so. */
  async #untilRefused(keys: OwnedKeys, signal: AbortSignal): Promise<string> {
    const request = { key: this.#dependencies.leases.key(new Uint8Array(0)), keysOnly: true };
    for (;;) {
      await delay(CHECK_MS, undefined, { signal });
      if (keys.size === 0) continue;
      const options = { deadlineMs: Date.now() + CALL_MS_MAX, signal };
      try {
        await this.#dependencies.link.with((client) =>
          client.call(KVService.range, request, options),
        );
      } catch (error) {
        if (error instanceof RpcError && REFUSALS.has(error.code)) return error.details;
      }
    }
  }
}

/** A compare that holds if a key was created at this revision; 0 if it does not exist. */
export function createdAt(range: Init<Compare>, createRevision: number): Init<Compare> {
  return { ...range, target: CompareTarget.CREATE, createRevision };
}

export function listener(take: (event: Event) => void, ended: () => void): WatchClient {
  return {
    write: (message) => {
      for (const event of WatchService.watch.response.decode(message).events) take(event);
      return true;
    },
    untilRoom: async () => {},
    ended,
    fail: ended,
  };
}
