// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../base/crc32c.ts";
import { REMEMBERED_MAX } from "./limits.ts";
import { RedirectedConnection, type Verdict } from "./redirected-connection.ts";

interface Peer {
  /** `host:port`, which identifies the connection. */
  readonly peerAddress: string;
  /** grpc-go never sends this HTTP/2 setting, so a Go client's call with it has passed a proxy. */
  readonly disablesPush?: boolean | undefined;
}

interface Call extends Peer {
  readonly path: string;
  readonly deadlineMs: number | undefined;
}

/** What a member learns about its clients while it redirects them. */
export class RedirectedClients {
  readonly #connections = new Map<string, RedirectedConnection>();

  decide(call: Call, request: Uint8Array, nowMs: number): Verdict {
    const key = crc32c(request, crc32c(Buffer.from(call.path)));
    return this.#connectionOf(call).decide({ key, deadlineMs: call.deadlineMs, atMs: nowMs });
  }

  /** The client will open this stream again, at its next endpoint. */
  onStreamEnded(peer: Peer, nowMs: number): void {
    this.#connectionOf(peer).streams.onStreamEnded(nowMs);
  }

  /** How long a new keep-alive stream waits for its handler. */
  takeKeepAliveDelayMs(peer: Peer, nowMs: number): number {
    return this.#connectionOf(peer).streams.takeKeepAliveDelayMs(nowMs);
  }

  /** A proxy's connections count as one: they share a round robin, and an attempt can use any of them. */
  #connectionOf({ peerAddress, disablesPush }: Peer): RedirectedConnection {
    const name = disablesPush ? peerAddress.replace(/:\d+$/, "") : peerAddress;
    const known = this.#connections.get(name);
    if (known) return known;
    if (this.#connections.size >= REMEMBERED_MAX) this.#connections.clear();
    const connection = new RedirectedConnection();
    this.#connections.set(name, connection);
    return connection;
  }
}
