// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../base/crc32c.ts";
import { DEADLINE_STEP_MS, REMEMBERED_MAX } from "./limits.ts";
import { RedirectedConnection, type Verdict } from "./redirected-connection.ts";
import { type Attempt, Sample } from "./sample.ts";
import { StreamWait } from "./stream-wait.ts";

interface Call {
  readonly path: string;
  /** `host:port`, which identifies the connection. */
  readonly peerAddress: string;
  readonly deadlineMs: number | undefined;
}

const hostOf = (address: string): string => address.replace(/:\d+$/, "");

const nameOf = (address: string, { key, deadlineMs = 0 }: Attempt): string =>
  `${hostOf(address)} ${key} ${Math.floor(deadlineMs / DEADLINE_STEP_MS)}`;

/** What a member learns about its clients while it redirects them. */
export class RedirectedClients {
  readonly #connections = new Map<string, RedirectedConnection>();
  readonly #calls = new Map<string, Sample>();
  readonly #hosts = new Map<string, StreamWait>();

  decide({ path, peerAddress, deadlineMs }: Call, request: Uint8Array, nowMs: number): Verdict {
    const attempt = { key: crc32c(request, crc32c(Buffer.from(path))), deadlineMs, atMs: nowMs };
    const name = nameOf(peerAddress, attempt);
    // A new connection may be a proxy's, whose one round robin also places the streams of its others.
    // A call waits for those only once: otherwise its returns would be too far apart to admit it.
    const isNewCall = this.#calls.get(name)?.hasLeft(nowMs) ?? true;
    const isNew = isNewCall && !this.#connections.has(peerAddress);
    const { keepsReturning } = this.#follow(name, attempt);
    const streams = isNew ? this.#hosts.get(hostOf(peerAddress)) : undefined;
    return this.#connectionOf(peerAddress).decide(attempt, keepsReturning, streams);
  }

  /** The client will open this stream again, at its next endpoint. */
  onStreamEnded(peerAddress: string, nowMs: number): void {
    this.#connectionOf(peerAddress).streams.onStreamEnded(nowMs);
    const host = hostOf(peerAddress);
    (this.#hosts.get(host) ?? remember(this.#hosts, host, new StreamWait())).onStreamEnded(nowMs);
  }

  /** A proxy such as nginx sends each attempt on another connection, so each call is followed by its host too. */
  #follow(name: string, attempt: Attempt): Sample {
    const call = this.#calls.get(name);
    if (!call || call.hasLeft(attempt.atMs))
      return remember(this.#calls, name, new Sample(attempt));
    call.follow(attempt);
    return call;
  }

  #connectionOf(address: string): RedirectedConnection {
    const connections = this.#connections;
    return connections.get(address) ?? remember(connections, address, new RedirectedConnection());
  }
}

function remember<Value>(map: Map<string, Value>, key: string, value: Value): Value {
  if (map.size >= REMEMBERED_MAX) map.clear();
  map.set(key, value);
  return value;
}
