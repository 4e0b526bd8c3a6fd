// SPDX-License-Identifier: Apache-2.0

import {
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { malformedMessage } from "../grpc/malformed.ts";
import type { Method, StreamCall, StreamListener } from "../h2/index.ts";
import { type Caller, callerOf, callerWith } from "./caller.ts";
import { CallerWatches } from "./caller-watches.ts";
import type { ClusterLink } from "./cluster-link.ts";
import type { Namespace } from "./namespace.ts";
import { fail } from "./pass-on.ts";
import type { Receiver, WatchClient } from "./watch-feed.ts";

const { path, request: requests, response: responses } = WatchService.watch;
const NO_WATCH_ID = -1n;
/** Per stream. */
const WATCHES_MAX = 200_000;
const RANGE_BYTES_MAX = 64 * 1024 * 1024;
/** How long others wait for a client that accepts no data; etcd's proxy drops it then, */
const PATIENCE_MS = 50;
/** and how often for one that accepts some. */
const WAITS_MAX = 20;

export interface WatchDependencies {
  readonly link: ClusterLink;
  readonly namespace: Namespace | undefined;
}

/** The watches of all clients. Equal watches of one caller share one watch of the cluster. */
export class WatchProxy {
  readonly #dependencies: WatchDependencies;
  readonly #callers = new Map<string, CallerWatches>();
  #sharedEvents = 0;

  constructor(dependencies: WatchDependencies) {
    this.#dependencies = dependencies;
  }

  methods(): Map<string, Method> {
    const handler = (call: StreamCall): StreamListener =>
      new ClientWatches(call, this.#dependencies.namespace, (caller) => this.#watchesOf(caller));
    return new Map([[path, { kind: "stream", handler }]]);
  }

  /** A watch of the proxy's own; returns a function that cancels it. */
  follow(
    client: WatchClient,
    request: WatchCreateRequest,
    caller: Caller = callerWith({}),
  ): () => void {
    const watches = this.#watchesOf(caller);
    const receiver = { client, watchId: 0n, next: 0 };
    watches.add(receiver, request);
    return () => watches.remove(receiver);
  }

  /** Watches that share another's watch of the cluster. */
  get shared(): number {
    let shared = 0;
    for (const watches of this.#callers.values()) shared += watches.shared;
    return shared;
  }

  /** Events sent to them. */
  get sharedEvents(): number {
    let events = this.#sharedEvents;
    for (const watches of this.#callers.values()) events += watches.sharedEvents;
    return events;
  }

  #watchesOf(caller: Caller): CallerWatches {
    const known = this.#callers.get(caller.key);
    if (known !== undefined) return known;
    const watches = new CallerWatches({
      link: this.#dependencies.link,
      caller,
      onIdle: () => {
        if (this.#callers.get(caller.key) === watches) this.#callers.delete(caller.key);
        this.#sharedEvents += watches.sharedEvents;
      },
    });
    this.#callers.set(caller.key, watches);
    return watches;
  }
}

interface OwnReceiver extends Receiver {
  readonly watches: CallerWatches;
  readonly rangeBytes: number;
}

/** One stream of one client. */
class ClientWatches implements StreamListener, WatchClient {
  readonly #call: StreamCall;
  readonly #caller: Caller;
  readonly #namespace: Namespace | undefined;
  readonly #watchesOf: (caller: Caller) => CallerWatches;
  readonly #receivers = new Map<bigint, OwnReceiver>();
  #rangeBytes = 0;
  #nextId = 0n;
  #room = Promise.withResolvers<void>();
  #isFull = false;
  /** It has accepted no data for a while: others no longer wait for it until it does. */
  #isLate = false;

  constructor(
    call: StreamCall,
    namespace: Namespace | undefined,
    watchesOf: (caller: Caller) => CallerWatches,
  ) {
    this.#call = call;
    this.#caller = callerOf(call);
    this.#namespace = namespace;
    this.#watchesOf = watchesOf;
  }

  onMessage(message: Uint8Array): void {
    let request: WatchRequest;
    try {
      request = requests.decode(Uint8Array.from(message));
    } catch (error) {
      const refusal = malformedMessage(error);
      this.#close();
      return this.#call.fail(refusal.code, refusal.message);
    }
    // Like etcd's proxy, ignores progress requests: other watches may be further behind.
    if (request.createRequest !== undefined) this.#create(request.createRequest);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
  }

  /** A client that has closed its side still gets events. */
  onHalfClose(): void {}

  onCancel(): void {
    this.#close();
  }

  onDrain(): void {
    this.#isFull = false;
    this.#isLate = false;
    this.#room.resolve();
  }

  write(message: Uint8Array): boolean {
    const bytes = this.#namespace === undefined ? message : this.#shown(message, this.#namespace);
    if (!this.#call.write(bytes) && !this.#isFull) {
      this.#isFull = true;
      this.#room = Promise.withResolvers();
    }
    return !this.#isFull;
  }

  async untilRoom(): Promise<void> {
    if (!this.#isFull || this.#isLate || this.#call.ended) return;
    let before = Number.POSITIVE_INFINITY;
    for (let waits = 0; waits < WAITS_MAX && this.#call.bufferedBytes < before; waits++) {
      before = this.#call.bufferedBytes;
      const timer = Promise.withResolvers<void>();
      const timeout = setTimeout(timer.resolve, PATIENCE_MS);
      await Promise.race([this.#room.promise, timer.promise]);
      clearTimeout(timeout);
      if (!this.#isFull || this.#call.ended) return;
    }
    this.#isLate = true;
  }

  fail(error: unknown): void {
    this.#close();
    fail(this.#call, error);
  }

  #shown(message: Uint8Array, namespace: Namespace): Uint8Array {
    const response = responses.decode(message);
    const events = response.events.map((event) => ({
      ...event,
      kv: namespace.pair(event.kv),
      prevKv: namespace.pair(event.prevKv),
    }));
    return responses.encode({ ...response, events });
  }

  #create(request: WatchCreateRequest): void {
    const rangeBytes = request.key.length + request.rangeEnd.length;
    if (this.#receivers.has(request.watchId) && request.watchId !== 0n) {
      return this.#refuse("mvcc: duplicate watch ID provided on the WatchStream");
    }
    if (this.#receivers.size >= WATCHES_MAX || this.#rangeBytes + rangeBytes > RANGE_BYTES_MAX) {
      return this.#refuse("etcdserver: too many watchers on the stream");
    }
    const watches = this.#watchesOf(this.#caller);
    const watchId = request.watchId === 0n ? this.#freeId() : request.watchId;
    const receiver = { client: this, watchId, next: 0, watches, rangeBytes };
    this.#receivers.set(watchId, receiver);
    this.#rangeBytes += rangeBytes;
    watches.add(receiver, this.#namespace?.span(request) ?? request);
  }

  #freeId(): bigint {
    while (this.#receivers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(cancelReason: string): void {
    const { header = {} } = this.#watchesOf(this.#caller);
    this.#answer({ header, watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  #cancel(watchId: bigint): void {
    const receiver = this.#receivers.get(watchId);
    if (receiver === undefined) return;
    this.ended(receiver);
    receiver.watches.remove(receiver);
    this.#answer({ header: receiver.watches.header ?? {}, watchId, canceled: true });
  }

  ended({ watchId }: Receiver): void {
    this.#rangeBytes -= this.#receivers.get(watchId)?.rangeBytes ?? 0;
    this.#receivers.delete(watchId);
  }

  #answer(response: Init<WatchResponse>): void {
    this.#call.write(responses.encode(response));
  }

  #close(): void {
    this.#room.resolve();
    for (const receiver of this.#receivers.values()) receiver.watches.remove(receiver);
    this.#receivers.clear();
  }
}
