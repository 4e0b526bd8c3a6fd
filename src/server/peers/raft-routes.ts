// SPDX-License-Identifier: Apache-2.0

import type { IncomingMessage, ServerResponse } from "node:http";
import { ETCD_VERSION } from "../../api/versions.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { hostOf } from "../../base/host-port.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { decodeMessage, type Message } from "../../core/raft/index.ts";
import { allowOnly, type Http1Endpoint, isFixedHost, respondError } from "../http/index.ts";
import { isLinkMessage, plain, type StreamKind } from "./frames.ts";
import {
  addresseeOf,
  CLUSTER_ID_HEADER,
  hexId,
  type PeerRefusal,
  parseHexId,
  refusalOf,
  type Sender,
  senderOf,
  VERSION_HEADER,
} from "./headers.ts";
import { readWhole } from "./peer-request.ts";
import type { Transport } from "./transport.ts";

/** Maximum size of all messages that are read concurrently. */
const POSTED_BYTES_MAX = 512 * 1024 * 1024;
/** Their maximum number; further ones are rejected with a retryable error. */
const POSTS_MAX = 64;
/** What a message has in addition to its largest entry: a peer fills messages up to this size. */
const MESSAGE_BYTES_MIN = 8 * 1024 * 1024;
/** Rejected senders that the log names. */
const STRANGERS_MAX = 64;
const CALLER = "peers/raft-routes.ts";
const STREAM_PATH = /^\/raft\/stream\/([^/]*)\/([^/]*)$/;

export interface RaftRoutesOptions {
  readonly transport: Transport;
  readonly isRemoved: (id: bigint) => boolean;
  readonly receive: (message: Message) => void;
  /** Learns of each request, also of one that is rejected. */
  readonly called?: ((sender: Sender) => void) | undefined;
  /** The names under which streams are served without TLS; by default, all. */
  readonly ownHosts?: (() => readonly string[]) | undefined;
  readonly logger: Logger;
  /** The size of the largest request that the cluster accepts. */
  readonly requestBytesMax: number;
}

/** The paths for raft's messages, with etcd's checks in etcd's order. */
export class RaftRoutes {
  readonly #options: RaftRoutesOptions;
  #posts = 0;
  readonly #strangers = new Set<string>();

  readonly #messageBytesMax: number;
  readonly #postsMax: number;

  constructor(options: RaftRoutesOptions) {
    this.#options = options;
    const wanted = MESSAGE_BYTES_MIN + options.requestBytesMax;
    this.#messageBytesMax = Math.min(wanted, POSTED_BYTES_MAX);
    const fitting = Math.floor(POSTED_BYTES_MAX / this.#messageBytesMax);
    this.#postsMax = Math.min(POSTS_MAX, Math.max(1, fitting));
  }

  /** `/raft`: one message. */
  readonly post: Http1Endpoint = async (request, response) => {
    if (!this.admits("POST", request, response)) return;
    if (this.#posts >= this.#postsMax) {
      respondError(response, 503, "too many concurrent messages, try again");
      return;
    }
    this.#posts++;
    try {
      const body = await readWhole(request, this.#messageBytesMax);
      this.#take(body, request, response);
    } catch {
      respondError(response, 400, "error reading raft message");
    } finally {
      this.#posts--;
    }
  };

  #take(body: Buffer, { headers }: IncomingMessage, response: ServerResponse): void {
    let message: Message;
    try {
      message = decodeMessage(new WireReader(plain(body)));
    } catch {
      respondError(response, 400, "error unmarshalling raft message");
      return;
    }
    const { transport, isRemoved, receive } = this.#options;
    const { from, to, context } = message;
    const sender = isLinkMessage(message) ? senderOf(headers).id : undefined;
    if (sender !== undefined && transport.isPeer(sender) && context?.length) {
      transport.receiveRenewals(sender, context);
    } else if (!isRemoved(from) && to === transport.own.memberId) receive(message);
    else {
      respondError(response, 500, "error processing raft message");
      return;
    }
    response.statusCode = 204;
    response.end();
  }

  /** `/raft/stream/<kind>/<id>`: the sender wants to receive this member's messages. */
  readonly stream: Http1Endpoint = (request, response) => {
    response.setHeader(VERSION_HEADER, ETCD_VERSION);
    if (!this.admits("GET", request, response)) return;
    const { transport, isRemoved } = this.#options;
    const [, kind = "", from = ""] = STREAM_PATH.exec(request.url ?? "") ?? [];
    if (!isStreamKind(kind)) return respondError(response, 404, "invalid path");
    const id = parseHexId(from);
    if (id === undefined) return respondError(response, 404, "invalid from");
    if (isRemoved(id)) {
      this.#tellRemoved(id);
      return respondError(response, 410, "removed member");
    }
    if (!transport.isPeer(id)) return respondError(response, 404, "error sender not found");
    if (addresseeOf(request.headers) !== hexId(transport.own.memberId)) {
      this.#logWrongAddressee(id, addresseeOf(request.headers));
      return respondError(response, 412, "to field mismatch");
    }
    if (!this.#admitsHost(request, response)) return;
    response.writeHead(200);
    response.flushHeaders();
    transport.attach(id, kind, response);
  };

  /**
   * A stream has the values of all writes, and a web page whose name has come to resolve to this member
   * can request it without an `Origin` header. A peer that is rejected gets its messages as single requests.
   */
  #admitsHost(request: IncomingMessage, response: ServerResponse): boolean {
    const { ownHosts, logger } = this.#options;
    const host = hostOf(request.headers.host ?? "").toLowerCase();
    const isUnixSocket = request.socket.remoteAddress === undefined;
    if (!ownHosts || isUnixSocket || isFixedHost(host, request, ownHosts())) return true;
    const text = "rejected a stream for a host name that is in none of this member's peer URLs";
    const fix =
      "if a proxy sets that name, have it pass on the Host header, or use TLS between the peers";
    if (this.#isNew(`host ${host}`)) logger.log("warn", CALLER, text, { host, fix });
    respondError(response, 421, "etcdx: this host name is in none of the member's peer URLs");
    return false;
  }

  /** The common checks of all raft paths; sends the response if one fails. */
  admits(method: "GET" | "POST", request: IncomingMessage, response: ServerResponse): boolean {
    const { transport } = this.#options;
    if (!allowOnly(method, request, response)) return false;
    response.setHeader(CLUSTER_ID_HEADER, hexId(transport.own.clusterId));
    const refusal = refusalOf(request.headers, transport.own);
    const sender = senderOf(request.headers);
    this.#options.called?.(sender);
    if (refusal !== undefined) {
      this.#tellRefusal(request, sender, refusal);
      respondError(response, refusal.status, refusal.text);
      return false;
    }
    if (sender.id !== undefined && !this.#options.isRemoved(sender.id)) transport.heardFrom(sender);
    if (sender.id !== undefined && method === "POST")
      transport.onPost(sender.id, request, response);
    return true;
  }

  #tellRemoved(id: bigint): void {
    if (!this.#isNew(`removed ${id}`)) return;
    const { logger, transport } = this.#options;
    const own = hexId(transport.own.memberId);
    logger.log("warn", CALLER, "rejected stream from remote peer because it was removed", {
      "local-member-id": own,
      "remote-peer-id-stream-handler": own,
      "remote-peer-id-from": hexId(id),
    });
  }

  /** Entrypoint scripts wait for etcd's text: this member's data belongs to an earlier member. */
  #logWrongAddressee(id: bigint, addressee: string | undefined): void {
    if (!this.#isNew(`addressee ${id}`)) return;
    const { logger, transport } = this.#options;
    logger.log("warn", CALLER, "ignored streaming request; ID mismatch", {
      "local-member-id": hexId(transport.own.memberId),
      "remote-peer-id-header": addressee,
      "remote-peer-id-from": hexId(id),
      "cluster-id": hexId(transport.own.clusterId),
    });
  }

  #isNew(stranger: string): boolean {
    if (this.#strangers.has(stranger) || this.#strangers.size >= STRANGERS_MAX) return false;
    this.#strangers.add(stranger);
    return true;
  }

  /** Unknown senders retry indefinitely, so each is logged once. */
  #tellRefusal(
    { headers, socket }: IncomingMessage,
    { id, peerUrls }: Sender,
    refusal: PeerRefusal,
  ) {
    if (!this.#isNew(`${refusal.text} ${id}`)) return;
    this.#options.logger.log("warn", CALLER, `refused a member: ${refusal.text}`, {
      "remote-peer-id": id === undefined ? "" : hexId(id),
      "remote-peer-urls": peerUrls,
      "remote-address": socket.remoteAddress,
      "remote-peer-cluster-id": headers[CLUSTER_ID_HEADER.toLowerCase()],
      "remote-peer-server-version": headers[VERSION_HEADER.toLowerCase()],
      "local-member-cluster-id": hexId(this.#options.transport.own.clusterId),
    });
  }
}

function isStreamKind(text: string): text is StreamKind {
  return text === "message" || text === "msgapp";
}
