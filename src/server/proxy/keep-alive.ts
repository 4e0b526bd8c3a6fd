// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import {
  type CallOptions,
  type Client,
  type DuplexStream,
  RpcError,
  within,
} from "../../client/index.ts";
import { wantsLeader } from "../grpc/gate.ts";
import { malformedMessage } from "../grpc/malformed.ts";
import type { Method, StreamCall, StreamListener } from "../h2/index.ts";
import { optionsFor } from "./caller.ts";
import { fail, type ProxyDependencies, Relay } from "./pass-on.ts";

const { path, request: requests, response: responses } = LeaseService.leaseKeepAlive;
/** Unanswered renewals of a stream; beyond it the client has to wait. */
const UNANSWERED_MAX = 1000;
/** Prevents a busy loop. The attempts have no limit: they go on while the proxy has a healthy member. */
const REOPEN_PAUSE_MS = 100;

export function keepAlive(dependencies: ProxyDependencies): Method {
  return { kind: "stream", handler: (call) => new ClientRenewals(call, dependencies) };
}

/**
 * One `LeaseKeepAlive` stream of a client. It outlasts the streams to the members, because several
 * client libraries never open it again. Each new one begins with the unanswered renewals.
 */
class ClientRenewals implements StreamListener {
  readonly #call: StreamCall;
  readonly #relay: Relay;
  readonly #stop = new AbortController();
  /** Lease IDs, in the order of the requests. A member may respond in another. */
  readonly #unanswered: bigint[] = [];
  #upstream: DuplexStream | undefined;
  #wasServed = false;
  /** Ends the call after the last response: the client has sent its last valid message. */
  #end: (() => void) | undefined;

  constructor(call: StreamCall, dependencies: ProxyDependencies) {
    this.#call = call;
    this.#relay = new Relay(call);
    this.#run(dependencies).catch((error: unknown) => fail(call, error));
  }

  async #run({ link, clock }: ProxyDependencies): Promise<void> {
    const options = optionsFor(this.#call, clock, this.#stop.signal);
    for (let attempt = 0; !this.#stop.signal.aborted; attempt++) {
      await link.with((client) => this.#forward(client, options, attempt));
      await within(REOPEN_PAUSE_MS, options);
    }
  }

  /** Resolves when the stream to a member has ended; rejects if a new one would fail too. */
  async #forward(client: Client, options: CallOptions, attempt: number): Promise<void> {
    // The client may know another proxy, which has a member.
    if (attempt > 0 && !client.hasHealthyEndpoint)
      throw new RpcError(GrpcCode.unavailable, "etcdx: this proxy reaches no healthy member");
    try {
      const stream = await client.resumableStream(path, options);
      this.#upstream = stream;
      for (const ID of this.#unanswered) stream.write(requests.encode({ ID }));
      await this.#relay.run(stream, (message) => this.#answered(responses.decode(message).ID));
    } catch (error) {
      // A renewal fails without a leader even if its client has not asked for that. A client that has
      // sent its last one gets the error, since its stream is of no further use.
      const isLeaderless =
        error instanceof RpcError && error.details === rpcErrors.noLeader.message;
      if (isLeaderless && !wantsLeader(this.#call) && this.#end === undefined) return;
      if (!client.mayResume(error, { attempt, wasServed: this.#wasServed })) throw error;
    } finally {
      this.#upstream = undefined;
    }
  }

  #answered(id: bigint): void {
    this.#wasServed = true;
    const at = this.#unanswered.indexOf(id);
    if (at >= 0) this.#unanswered.splice(at, 1);
    if (this.#unanswered.length === UNANSWERED_MAX - 1) this.#call.resume();
    this.#endIfDone();
  }

  #endIfDone(): void {
    if (this.#end === undefined || this.#unanswered.length > 0) return;
    this.#end();
    this.#stop.abort();
  }

  onMessage(message: Uint8Array): void {
    if (this.#end !== undefined) return;
    let ID: bigint;
    try {
      ({ ID } = requests.decode(message));
    } catch (error) {
      const refusal = malformedMessage(error);
      return this.onUnreadable(refusal.code, refusal.message);
    }
    if (this.#unanswered.push(ID) >= UNANSWERED_MAX) this.#call.pause();
    this.#upstream?.write(requests.encode({ ID }));
  }

  onHalfClose(): void {
    this.#end ??= () => this.#call.end();
    this.#endIfDone();
  }

  onUnreadable(code: number, message: string): void {
    this.#end ??= () => this.#call.fail(code, message);
    this.#endIfDone();
  }

  onCancel(): void {
    this.#stop.abort();
    this.#relay.drained();
  }

  onDrain(): void {
    this.#relay.drained();
  }
}
