// SPDX-License-Identifier: Apache-2.0

import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import type { StreamCall, StreamListener } from "../../h2/index.ts";
import type { ReplicaHandle } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { failing } from "../failed-work.ts";
import { wantsLeader } from "../gate.ts";
import { malformedMessage } from "../malformed.ts";
import { isGoClient } from "../redirect/go-client.ts";
import { responseHeader } from "../response-header.ts";
import { answersForLeases, type LeaderLeases } from "./leader-leases.ts";
import { type LeaseRenewals, NOT_PRIMARY } from "./lease-renewals.ts";

/** Concurrent renewals of one stream; further ones stay unread until some are answered. */
const RENEWALS_IN_FLIGHT_MAX = 256;
/** A stream that was sent away can return by chance. After so many returns, its client may have no other member. */
export const RETURNS_MAX = 2;
const STARVED: RpcError = {
  code: GrpcCode.unavailable,
  message: "etcdx: this member gets too little CPU time to renew leases in time",
};

export interface KeepAliveOptions {
  readonly replica: ReplicaHandle;
  readonly renewals: LeaseRenewals;
  readonly access: Access;
  /** The client sent an unreadable message. */
  readonly receiveFailed: () => void;
  /** Used while another member leads; unnecessary for a single member. */
  readonly leader?: LeaderLeases;
  readonly logger: Logger;
}

/** `etcdserverpb.Lease/LeaseKeepAlive`: streams of renewals, which do not go through the log. */
export class LeaseKeepAliveService {
  readonly #options: KeepAliveOptions;
  readonly #sessions = new Set<KeepAliveSession>();
  /** For each connection whose streams were last sent away: how many more of them will be. */
  #returnsLeft = new Map<string, number>();
  #stopped = false;

  constructor(options: KeepAliveOptions) {
    this.#options = options;
  }

  /** Opens a stream: the handler of the method. */
  readonly keepAlive = (call: StreamCall): StreamListener => {
    const session = new KeepAliveSession(call, {
      begin: this.#begin,
      closed: (done) => this.#sessions.delete(done),
      receiveFailed: this.#options.receiveFailed,
    });
    this.#sessions.add(session);
    if (this.#stopped) session.fail(rpcErrors.stopped);
    const returnsLeft = this.#returnsLeft.get(call.peerAddress) ?? 0;
    if (returnsLeft > 0) {
      this.#returnsLeft.set(call.peerAddress, returnsLeft - 1);
      session.fail(STARVED);
    }
    return session;
  };

  /**
   * Another member has taken over, since this one is starved. etcd's Go client keeps its stream however
   * late the responses are, but opens the next one at another endpoint, and tells its caller nothing.
   */
  sendGoClientsAway(): void {
    const sessions = [...this.#sessions].filter(({ call }) => isGoClient(call));
    this.#returnsLeft = new Map(sessions.map(({ call }) => [call.peerAddress, RETURNS_MAX]));
    for (const session of sessions) session.fail(STARVED);
  }

  /** The member lost its leader: streams that require one end, others stay. */
  onLeaderLost(): void {
    for (const session of [...this.#sessions]) {
      if (wantsLeader(session.call)) session.fail(rpcErrors.noLeader);
    }
  }

  /** The member stops: all streams end, and new ones are refused. */
  stop(): void {
    this.#stopped = true;
    for (const session of [...this.#sessions]) session.fail(rpcErrors.stopped);
  }

  readonly #begin = (session: KeepAliveSession, id: bigint): void => {
    const { replica, renewals, access, leader, logger } = this.#options;
    // The current revision: never report one at which the lease may already be revoked.
    const revision = replica.store.currentRevision;
    const renewed = (ttlSeconds: number): void => {
      session.answer(this.#response(id, revision, ttlSeconds));
    };
    const refusal = (): RpcError | undefined => access.renewal(session.call, id);
    const forward = (to: LeaderLeases): void => {
      const refused = refusal();
      if (refused !== undefined) return session.fail(refused);
      to.renew(id)
        .then((outcome) => {
          if (outcome.kind === "answer") renewed(outcome.answer);
          else session.fail(outcome.error);
        })
        .catch(failing(session.call, logger));
    };
    if (leader !== undefined && !answersForLeases(replica)) return forward(leader);
    renewals.renew(id, {
      get isOver() {
        return session.isOver;
      },
      refusal,
      renewed,
      // The leadership may have moved while the renewal waited.
      failed: (error) =>
        error === NOT_PRIMARY && leader !== undefined ? forward(leader) : session.fail(error),
    });
  };

  #response(id: bigint, revision: number, ttlSeconds: number): Uint8Array {
    const header = responseHeader(this.#options.replica, revision);
    return LeaseKeepAliveResponse.encode({ header, ID: id, TTL: ttlSeconds });
  }
}

interface SessionHost {
  begin(session: KeepAliveSession, id: bigint): void;
  closed(session: KeepAliveSession): void;
  receiveFailed(): void;
}

/** One stream of renewals. */
class KeepAliveSession implements StreamListener {
  readonly call: StreamCall;
  readonly #host: SessionHost;
  #inFlight = 0;
  #isDraining = false;
  /** To be done after the last answer: the client has sent its last valid message. */
  #ending: (() => void) | undefined;
  isOver = false;

  constructor(call: StreamCall, host: SessionHost) {
    this.call = call;
    this.#host = host;
  }

  onMessage(message: Uint8Array): void {
    if (this.isOver || this.#ending !== undefined) return;
    let id: bigint;
    try {
      id = LeaseKeepAliveRequest.decode(message).ID;
    } catch (error) {
      const { code, message } = malformedMessage(error);
      return this.onUnreadable(code, message);
    }
    this.#inFlight++;
    if (this.#inFlight === RENEWALS_IN_FLIGHT_MAX) this.call.pause();
    this.#host.begin(this, id);
  }

  onHalfClose(): void {
    this.#endBehindAnswers(() => this.#end());
  }

  onUnreadable(code: number, message: string): void {
    this.#host.receiveFailed();
    this.#endBehindAnswers(() => this.fail({ code, message }));
  }

  #endBehindAnswers(ending: () => void): void {
    this.#ending = ending;
    if (this.#inFlight === 0) ending();
  }

  onCancel(): void {
    this.#close();
  }

  onDrain(): void {
    this.#isDraining = false;
    this.#resume();
  }

  answer(response: Uint8Array): void {
    if (this.isOver) return;
    this.#inFlight--;
    if (!this.call.write(response)) {
      this.#isDraining = true;
      this.call.pause();
    }
    if (this.#inFlight === 0 && this.#ending !== undefined) this.#ending();
    else if (this.#inFlight === RENEWALS_IN_FLIGHT_MAX - 1) this.#resume();
  }

  fail({ code, message }: RpcError): void {
    if (this.isOver) return;
    this.#close();
    this.call.fail(code, message);
  }

  /** Continues reading, unless there is another reason to wait. */
  #resume(): void {
    if (this.isOver || this.#isDraining || this.#inFlight >= RENEWALS_IN_FLIGHT_MAX) return;
    this.call.resume();
  }

  #end(): void {
    if (this.isOver) return;
    this.#close();
    this.call.end();
  }

  #close(): void {
    this.isOver = true;
    this.#host.closed(this);
  }
}
