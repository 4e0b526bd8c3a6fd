// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { FrameSplitter } from "../../api/http2/frame-splitter.ts";
import {
  clientPreface,
  ErrorCode,
  FRAME_GOAWAY,
  FRAME_PING,
  FRAME_SETTINGS,
  FRAME_WINDOW_UPDATE,
  putUint32,
  WINDOW_BYTES_DEFAULT,
} from "../../api/http2/frames.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { HttpHandler } from "../net/index.ts";
import type { DeadlineWheel } from "./deadline-wheel.ts";
import { FrameHandler, type FrameHandlerDependencies } from "./frame-handler.ts";
import { HeaderBlocks } from "./header-blocks.ts";
import type { HeldBytes } from "./held-bytes.ts";
import { type Intake, Usage, type Waiting } from "./intake.ts";
import { type KeepaliveTarget, KeepaliveTimer } from "./keepalive-timer.ts";
import type { H2Limits, KeepaliveOptions } from "./limits.ts";
import type { MethodTable } from "./method-table.ts";
import { Output, type OutputShare } from "./output.ts";
import { ownSettings } from "./peer-settings.ts";
import { PingPolicy } from "./ping-policy.ts";
import type { Admission } from "./request-queue.ts";
import { Sender } from "./sender.ts";
import { SettingsRateLimiter } from "./settings-rate-limiter.ts";
import { StreamTable } from "./stream-table.ts";

/** The common parts of an endpoint's connections. */
export interface ConnectionShare {
  readonly methods: MethodTable;
  readonly limits: H2Limits;
  readonly keepalive: KeepaliveOptions;
  readonly clock: Clock;
  readonly wheel: DeadlineWheel;
  readonly output: OutputShare;
  readonly held: HeldBytes;
  readonly intake: Intake;
  /** Takes the place of `intake` for connections that have called `renewalPath`. */
  readonly renewalIntake: Intake;
  readonly renewalPath: string | undefined;
  readonly admission: Admission;
  streamOpened(): void;
  streamClosed(): void;
  certificateNameOf(socket: Socket): string | undefined;
  readonly http: HttpHandler | undefined;
  /** The client broke the protocol; the connection is being closed with this code. */
  protocolError(peerAddress: string, code: ErrorCode, reason: string): void;
  connectionClosed(connection: Connection): void;
}

/** The requests that a connection may make, gRPC or plain HTTP; others are refused. */
export type RequestKinds = "grpc" | "http" | "both";

const STREAM_ID_MAX = 0x7fff_ffff;
const GOAWAY_BYTES = 8;
/** Payloads of our own pings, which identify the client's answers. */
const keepalivePing = Buffer.from("etcdx ka", "latin1");
const drainPing = Buffer.from("etcdx dr", "latin1");

/** One HTTP/2 connection of a gRPC client: its socket, its greeting, and how it ends. */
export class Connection implements KeepaliveTarget, FrameHandlerDependencies, Waiting {
  readonly peerAddress: string;
  readonly certificateName: string | undefined;
  readonly limits: H2Limits;
  readonly output: Output;
  readonly sender: Sender;
  readonly streams: StreamTable;
  readonly headers: HeaderBlocks;
  readonly windowWork: SettingsRateLimiter;
  readonly pings: PingPolicy;
  /** Further input is ignored. */
  closing = false;
  readonly wheel: DeadlineWheel;
  readonly socket: Socket;
  readonly http: HttpHandler | undefined;
  readonly takesGrpc: boolean;
  readonly usage: Usage = new Usage();
  readonly admission: Admission;
  readonly #share: ConnectionShare;
  readonly #frames: FrameHandler;
  readonly #splitter: FrameSplitter;
  readonly #keepaliveTimer: KeepaliveTimer;
  #intake: Intake;
  #prefaceBytesSeen = 0;
  #draining = false;
  /** Input that has to wait; nothing more is read meanwhile. */
  #heldChunk: Buffer | undefined;
  #closeTimer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, share: ConnectionShare, peerAddress: string, kinds: RequestKinds) {
    const { limits, keepalive, clock } = share;
    this.socket = socket;
    this.http = kinds === "grpc" ? undefined : share.http;
    this.takesGrpc = kinds !== "http";
    this.#share = share;
    this.#intake = share.intake;
    this.peerAddress = peerAddress;
    this.certificateName = share.certificateNameOf(socket);
    this.limits = limits;
    this.wheel = share.wheel;
    this.admission = share.admission;
    this.headers = new HeaderBlocks(share.methods, limits, share.held);
    this.windowWork = new SettingsRateLimiter(limits);
    // With TLS, etcd serves gRPC through Go's HTTP server, which accepts any number of pings.
    this.pings = new PingPolicy(keepalive, socket instanceof TLSSocket);
    this.output = new Output(socket, share.output, () => socket.pause());
    this.sender = new Sender(this.output, this.pings, share.held);
    this.streams = new StreamTable(this.output, this.sender, share.held, this);
    this.#frames = new FrameHandler(this);
    this.#frames.nowMs = clock.monotonicMs();
    this.#splitter = new FrameSplitter(this.#frames);
    this.#keepaliveTimer = new KeepaliveTimer(this, clock, limits, keepalive);
  }

  /** Greets the client and starts reading; `firstBytes` were already read from the socket. */
  start(firstBytes: Buffer | undefined): void {
    const { limits } = this;
    this.output.frame(FRAME_SETTINGS, 0, 0, ownSettings(limits));
    const extra = limits.connectionWindowBytes - WINDOW_BYTES_DEFAULT;
    if (extra > 0) this.output.number(FRAME_WINDOW_UPDATE, 0, extra);
    const socket = this.socket;
    socket.on("data", (chunk: Buffer) => this.#received(chunk));
    socket.on("drain", () => this.#drained());
    socket.on("end", () => this.destroy());
    socket.on("error", () => this.destroy());
    socket.on("close", () => this.#closed());
    if (firstBytes !== undefined && firstBytes.length > 0) this.#received(firstBytes);
  }

  get lastHeardMs(): number {
    return this.#frames.nowMs;
  }

  get greeted(): boolean {
    return this.#frames.greeted;
  }

  #received(chunk: Buffer): void {
    if (this.closing) return;
    const nowMs = this.#share.clock.monotonicMs();
    this.#frames.nowMs = nowMs;
    if (this.#intake.admits(this, this.usage, chunk.length, nowMs)) return this.#take(chunk);
    this.#heldChunk = chunk;
    this.socket.pause();
  }

  takeHeld(): void {
    const chunk = this.#heldChunk;
    this.#heldChunk = undefined;
    if (this.closing || chunk === undefined) return;
    this.#take(chunk);
    this.#readOn();
  }

  /** Continues reading, unless there is another reason to wait. */
  #readOn(): void {
    if (!this.output.blocked && this.#heldChunk === undefined) this.socket.resume();
  }

  #take(chunk: Buffer): void {
    const held = this.output.hold();
    if (this.#prefaceBytesSeen === clientPreface.length) this.#splitter.push(chunk, 0);
    else this.#preface(chunk);
    if (held) this.output.flush();
  }

  #preface(chunk: Buffer): void {
    const seen = this.#prefaceBytesSeen;
    const part = chunk.subarray(0, clientPreface.length - seen);
    if (!part.equals(clientPreface.subarray(seen, seen + part.length))) {
      this.abort(ErrorCode.protocolError, "not the HTTP/2 preface");
      return;
    }
    this.#prefaceBytesSeen += part.length;
    if (chunk.length > part.length) this.#splitter.push(chunk, part.length);
  }

  nowMs(): number {
    return this.#share.clock.monotonicMs();
  }

  streamOpened(path: string): void {
    if (path === this.#share.renewalPath) this.#intake = this.#share.renewalIntake;
    this.#share.streamOpened();
  }

  streamClosed(left: number): void {
    this.#share.streamClosed();
    if (left === 0 && this.#frames.refusing) this.#end(true);
  }

  sendKeepalivePing(): void {
    this.output.frame(FRAME_PING, 0, 0, keepalivePing);
  }

  keepaliveFailed(): void {
    this.destroy();
  }

  pong(payload: Uint8Array): void {
    if (this.#draining && drainPing.equals(payload)) this.#finishDrain();
  }

  /** The socket has accepted everything: continue reading and sending. */
  #drained(): void {
    if (!this.output.blocked) return;
    this.output.blocked = false;
    const held = this.output.hold();
    this.sender.pump();
    if (held) this.output.flush();
    this.#readOn();
  }

  /**
   * Ends the connection gracefully: announces it, waits until the client must have seen that (it
   * answers a ping), then finishes existing calls and accepts no new ones.
   */
  drain(): void {
    if (this.#draining || this.closing) return;
    this.#draining = true;
    this.#goAway(STREAM_ID_MAX, ErrorCode.noError, "");
    this.output.frame(FRAME_PING, 0, 0, drainPing);
    this.#setCloseTimer(() => this.#finishDrain(), this.limits.drainPingTimeoutMs);
  }

  #finishDrain(): void {
    if (this.#frames.refusing || this.closing) return;
    clearTimeout(this.#closeTimer);
    this.#frames.refusing = true;
    this.#goAway(this.#frames.lastStreamId, ErrorCode.noError, "");
    if (this.streams.size === 0) this.#end(true);
  }

  /** Sends a GOAWAY with an error and stops reading. */
  abort(code: ErrorCode, reason: string): false {
    if (this.closing) return false;
    this.#share.protocolError(this.peerAddress, code, reason);
    this.#goAway(this.#frames.lastStreamId, code, reason);
    this.#end(false);
    return false;
  }

  #goAway(lastStreamId: number, code: ErrorCode, reason: string): void {
    const text = Buffer.from(reason, "latin1");
    const payload = Buffer.alloc(GOAWAY_BYTES + text.length);
    text.copy(payload, putUint32(payload, putUint32(payload, 0, lastStreamId), code));
    // A GOAWAY may be the last frame.
    this.output.flushDelayed();
    this.output.frame(FRAME_GOAWAY, 0, 0, payload);
  }

  /**
   * Closes after sending the rest, which the client may read at its own pace. Further input is read
   * and dropped: unread bytes would make TCP reset the connection.
   */
  #end(patient: boolean): void {
    if (this.closing) return;
    this.closing = true;
    this.output.flush();
    this.output.close();
    this.streams.cancelAll();
    const { closeTimeoutMs } = this.limits;
    clearTimeout(this.#closeTimer);
    if (!patient) this.#setCloseTimer(() => this.destroy(), closeTimeoutMs);
    this.socket.resume();
    this.socket.end(() => this.#setCloseTimer(() => this.destroy(), closeTimeoutMs));
  }

  #setCloseTimer(run: () => void, delayMs: number): void {
    clearTimeout(this.#closeTimer);
    if (this.socket.destroyed) return;
    this.#closeTimer = setTimeout(run, delayMs);
    this.#closeTimer.unref();
  }

  /** Closes at once. */
  destroy(): void {
    this.socket.destroy();
  }

  #closed(): void {
    this.closing = true;
    clearTimeout(this.#closeTimer);
    this.#keepaliveTimer.close();
    this.output.close();
    this.headers.discard();
    this.streams.cancelAll();
    this.streams.requests.endWideWindows();
    this.#share.connectionClosed(this);
  }
}
