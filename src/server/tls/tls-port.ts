// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type SecureContext, type Server, type TLSSocket } from "node:tls";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import type { TlsConfig } from "../config/index.ts";
import { peerAddressOf } from "../net/index.ts";
import {
  commonNameOf,
  demandsCertificate,
  type HandshakeError,
  handshakeProblem,
  refusalOfCaller,
} from "./caller-check.ts";
import { REJECTION_NOTICE } from "./remote-alert.ts";
import type { RenewedIdentity } from "./renewed-identity.ts";

const CALLER = "tls/tls-port.ts";
/** The first byte of a handshake. */
const HANDSHAKE = 0x16;
/** As in etcd, the time limit for the handshake, and for its first byte. */
const HANDSHAKE_MS_MAX = 10_000;
/**
 * Handshakes that start in one turn of the event loop. Each needs a millisecond or two of CPU time:
 * many at once would block all connected clients.
 */
const BEGUN_PER_TURN = 4;
/** Connections that wait for their handshake; further ones are closed. */
const WAITING_MAX = 8192;
/** The same cause is logged again only after this time. */
const TELL_AGAIN_MS = 10 * 60_000;
const CAUSES_MAX = 100;
const TICKET_KEYS_BYTES = 48;
/** How long a rejected peer has to read the notice. */
const NOTICE_MS_MAX = 1000;

const PLAIN_ANSWER =
  "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";

/** The names in the certificates of connected clients. */
const commonNames = new WeakMap<Socket, string>();

/** The common name of a client whose certificate was required and verified. */
export function certificateNameOf(socket: Socket): string | undefined {
  return commonNames.get(socket);
}

export interface TlsPortOptions {
  /** The port's purpose, for the log. */
  readonly name: "client" | "peer";
  readonly tls: TlsConfig;
  readonly identity: RenewedIdentity;
  /** Also accepts plain text: `http://` and `https://` share the port. */
  readonly takesPlainText: boolean;
  /** Receives each accepted connection. */
  readonly accepted: (socket: Socket) => void;
  readonly logger: Logger;
}

/** Secures connections, a few at a time, and passes on those that the rules allow. */
export class TlsPort {
  readonly #options: TlsPortOptions;
  readonly #server: Server;
  #waiting: Socket[] = [];
  #isDue = false;
  readonly #toldMs = new Map<string, number>();
  /** The remote addresses of sockets. A closed socket no longer has its own. */
  readonly #addresses = new WeakMap<object, string>();

  constructor(options: TlsPortOptions) {
    this.#options = options;
    const demands = demandsCertificate(options.tls);
    this.#server = createServer({
      requestCert: demands,
      // A client without a certificate gets an alert that tells it so.
      rejectUnauthorized: demands,
      ALPNProtocols: ["h2", "http/1.1"],
      handshakeTimeout: HANDSHAKE_MS_MAX,
      allowHalfOpen: true,
    });
    this.#server.on("secureConnection", (socket) => {
      this.#secured(socket).catch((error: unknown) => this.#reject(socket, errorText(error)));
    });
    // Node closes connections that OpenSSL has refused before anybody can look again. Of all events,
    // only this one has the socket before that.
    this.#server.on("keylog", (_line, socket) => Reflect.set(socket, "_rejectUnauthorized", false));
    this.#server.on("tlsClientError", (error: HandshakeError, socket) => {
      this.#reject(socket, handshakeProblem(error, socket));
    });
  }

  /** Takes a newly opened connection. */
  accept(socket: Socket): void {
    const drop = (): void => void socket.destroy();
    const timer = setTimeout(drop, HANDSHAKE_MS_MAX);
    timer.unref();
    const leave = (): void => {
      clearTimeout(timer);
      socket.off("data", begun).off("end", drop).off("close", leave);
    };
    const begun = (first: Buffer): void => {
      leave();
      socket.pause();
      socket.unshift(first);
      if (first[0] === HANDSHAKE) this.#queue(socket);
      else if (this.#options.takesPlainText) {
        socket.off("error", drop);
        this.#options.accepted(socket);
      } else {
        this.#tell(socket, "plain text on a TLS port: the client must use https://");
        socket.end(PLAIN_ANSWER);
      }
    };
    socket.on("error", drop).on("end", drop).on("close", leave).on("data", begun);
  }

  #queue(socket: Socket): void {
    if (this.#waiting.length >= WAITING_MAX) return void socket.destroy();
    this.#waiting.push(socket);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    setImmediate(() => {
      this.#isDue = false;
      const open = this.#waiting.filter((socket) => !socket.destroyed);
      this.#waiting = open.slice(BEGUN_PER_TURN);
      for (const socket of open.slice(0, BEGUN_PER_TURN)) this.#begin(socket);
      if (this.#waiting.length > 0) this.#schedule();
    });
  }

  #begin(socket: Socket): void {
    this.#addresses.set(socket, peerAddressOf(socket));
    // A client that closes its side ends its handshake; once secured it may still read.
    socket.allowHalfOpen = false;
    const { context, sessions } = this.#options.identity.current;
    useContext(this.#server, context);
    sessions.check(() => this.#server.setTicketKeys(randomBytes(TICKET_KEYS_BYTES)));
    this.#server.emit("connection", socket);
  }

  async #secured(socket: TLSSocket): Promise<void> {
    const { tls, identity, accepted } = this.#options;
    socket.allowHalfOpen = true;
    const drop = (): void => void socket.destroy();
    socket.on("error", drop).pause();
    const refusal = await refusalOfCaller(socket, tls, identity.current);
    if (refusal !== undefined) return this.#rejectCertificate(socket, refusal);
    if (socket.destroyed) return;
    const certificate = socket.getPeerX509Certificate();
    if (tls.clientCertAuth && certificate !== undefined) {
      commonNames.set(socket, commonNameOf(certificate));
    }
    socket.off("error", drop);
    accepted(socket);
  }

  #rejectCertificate(socket: TLSSocket, cause: string): void {
    if (this.#options.name !== "peer") return this.#reject(socket, cause);
    this.#tell(socket, cause);
    // The request is discarded: closing with unread data would reset the connection.
    socket.resume().end(REJECTION_NOTICE);
    const timer = setTimeout(() => socket.destroy(), NOTICE_MS_MAX).unref();
    socket.once("close", () => clearTimeout(timer));
  }

  #reject(socket: Socket, cause: string): void {
    this.#tell(socket, cause);
    socket.destroy();
  }

  #tell(socket: Socket, cause: string): void {
    const nowMs = performance.now();
    const toldMs = this.#toldMs.get(cause) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - toldMs < TELL_AGAIN_MS) return;
    const [oldest] = this.#toldMs.keys();
    if (oldest !== undefined && this.#toldMs.size >= CAUSES_MAX) this.#toldMs.delete(oldest);
    this.#toldMs.delete(cause);
    this.#toldMs.set(cause, nowMs);
    const { name, logger } = this.#options;
    logger.log("warn", CALLER, `rejected connection on ${name} endpoint`, {
      "remote-addr": this.#addresses.get(securedBy(socket)) ?? peerAddressOf(socket),
      error: cause,
      note: "logged once per cause",
    });
  }
}

/** The plain socket below a TLS socket, for which Node has no public property; otherwise the socket. */
function securedBy(socket: Socket): object {
  const below: unknown = Reflect.get(socket, "_parent");
  return typeof below === "object" && below !== null ? below : socket;
}

/**
 * Sets the context for the next handshakes. `setSecureContext` creates one from options, but
 * without the option to trust only an intermediate CA.
 */
function useContext(server: Server, context: SecureContext): void {
  Reflect.set(server, "_sharedCreds", context);
}
