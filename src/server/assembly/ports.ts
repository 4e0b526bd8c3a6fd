// SPDX-License-Identifier: Apache-2.0

import { isIP } from "node:net";
import { join } from "node:path";
import { type Logger, silentLogger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type Acceptor,
  ClientPorts,
  ClientThreads,
  type ClientUrls,
  ConnectionGate,
  type ConnectionLimit,
  connectionLimit,
  PortGroup,
  type Served,
  withReservedPorts,
} from "../clients/index.ts";
import type { TlsConfig } from "../config/index.ts";
import { isSecure, type MemberUrl, type ServerConfig } from "../config/index.ts";
import { PeerClient } from "../peers/index.ts";
import { outgoingTls, RenewedIdentity, selfSigned } from "../tls/index.ts";
import { logListeners, logTls } from "./logs/start-log.ts";
import { memoryBudget } from "./memory-budget.ts";

const CALLER = "assembly/ports.ts";

/** Serves connections of this thread, and requests that other threads pass on. */
export interface ClientServer extends Served, Acceptor {}

/** The ports of a member. Connections wait until the member can serve them. */
export class Ports {
  readonly peers = new ConnectionGate();
  /** For requests to other members. */
  readonly client: PeerClient;
  readonly #clients: ClientPorts;
  readonly #peers: PortGroup;
  readonly #config: ServerConfig;
  readonly #logger: Logger;
  readonly #security: PortSecurity;
  readonly #limit: ConnectionLimit;
  #threads: ClientThreads | undefined;
  /** The certificates that the threads show, if they do. */
  #threadIdentity: RenewedIdentity | undefined;
  #threadUrls: readonly string[] = [];

  private constructor(config: ServerConfig, logger: Logger, security: PortSecurity) {
    const { clients, peers } = security;
    this.#config = config;
    this.#logger = logger;
    this.#security = security;
    this.#limit = connectionLimit(logger);
    this.#clients = new ClientPorts(clients, this.#limit, logger);
    this.#peers = new PortGroup("peer", peers, this.peers, logger);
    const localAddress = config.bindsPeerAddress ? announcedAddress(config) : undefined;
    this.client = new PeerClient({
      tls: outgoingTls(peers, logger),
      readTimeoutMs: config.raftReadTimeoutMs,
      electionTimeoutMs: config.electionTimeoutMs,
      localAddress,
    });
  }

  /** Takes all ports; rejects with a `ListenError`, and has none then. */
  static async open(config: ServerConfig, logger: Logger): Promise<Ports> {
    const security = await portSecurity(config, logger);
    const ports = new Ports(config, logger, security);
    try {
      logListeners("peer", config.listenPeerUrls, logger);
      logTls("peer", config.listenPeerUrls, security.peers, logger);
      await ports.#listenToPeers();
      logListeners("client", config.listenClientUrls, logger);
      await ports.#listenToClients();
      return ports;
    } catch (error) {
      await ports.close();
      throw error;
    }
  }

  async #listenToPeers(): Promise<void> {
    try {
      await this.#peers.listen(this.#config.listenPeerUrls, this.#config.reusePort);
    } catch (error) {
      const fields = { error: errorText(error) };
      this.#logger.log("error", CALLER, "creating peer listener failed", fields);
      throw error;
    }
  }

  async #listenToClients(): Promise<void> {
    const config = this.#config;
    const urls: ClientUrls = {
      clients: config.listenClientUrls,
      http: config.listenClientHttpUrls,
      metrics: config.listenMetricsUrls,
    };
    const count = memoryBudget(config).clientThreads;
    if (count === 0) return this.#clients.listen(urls, config.reusePort);
    // Threads cannot share a unix socket.
    await this.#clients.listen(
      only(urls, (url) => url.socketPath !== undefined),
      config.reusePort,
    );
    const tcp = only(urls, (url) => url.socketPath === undefined);
    const { clients: tls } = this.#security;
    await withReservedPorts(tcp, config.reusePort, async (reserved) => {
      this.#threads = await ClientThreads.start({
        count,
        config,
        tls,
        urls: reserved,
        connectionsMax: this.#limit.connectionsMax,
        logger: this.#logger,
      });
      this.#threadUrls = reserved.clients.map(({ text }) => text);
    });
    if (tcp.clients.some(isSecure)) this.#threadIdentity = new RenewedIdentity(tls, silentLogger);
  }

  /** The URLs for clients, with the real ports. */
  get clientUrls(): string[] {
    return [...this.#threadUrls, ...this.#clients.urls];
  }

  get peerUrls(): string[] {
    return this.#peers.urls;
  }

  /** When the ports' certificates expire, in Unix milliseconds. */
  get certificateEnds(): ReadonlyMap<string, number> {
    const ends = new Map([...this.#clients.certificateEnds, ...this.#peers.certificateEnds]);
    const threads = this.#threadIdentity?.current.notAfterMs;
    return threads === undefined ? ends : ends.set("client", threads);
  }

  /** Reports on `/readyz` why clients are not served yet. */
  reportWaiting(reason: string): void {
    this.#clients.reportWaiting(reason);
    this.#threads?.reportWaiting(reason);
  }

  serveClients(served: ClientServer): void {
    this.#clients.serve(served);
    this.#threads?.serve(served);
  }

  limitStreams(streamsMax: number): void {
    this.#threads?.limitStreams(streamsMax);
  }

  collectGarbage(): void {
    this.#threads?.collectGarbage();
  }

  /** Accepts nothing more; resolves when every connection is closed. */
  async stop(): Promise<void> {
    await Promise.all([this.#clients.stop(), this.#threads?.stop(), this.#peers.stop()]);
  }

  /** Resolves when clients' calls have ended. */
  async drain(): Promise<void> {
    await this.#threads?.drain();
  }

  /** Closes all connections at once. */
  async close(): Promise<void> {
    await Promise.all([this.#clients.close(), this.#threads?.close(), this.#peers.close()]);
  }
}

function only(urls: ClientUrls, fits: (url: MemberUrl) => boolean): ClientUrls {
  return {
    clients: urls.clients.filter(fits),
    http: urls.http.filter(fits),
    metrics: urls.metrics.filter(fits),
  };
}

/** For requests to the members before this one runs. */
export function configuredPeerClient(config: ServerConfig): PeerClient {
  const localAddress = config.bindsPeerAddress ? announcedAddress(config) : undefined;
  return new PeerClient({ tls: outgoingTls(config.peerTls, silentLogger), localAddress });
}

/** The first announced IP address; undefined if only names are announced. */
function announcedAddress({ advertisePeerUrls }: ServerConfig): string | undefined {
  return advertisePeerUrls.map(({ hostname }) => hostname).find((host) => isIP(host) !== 0);
}

/** The TLS settings of the ports, with existing certificates. */
interface PortSecurity {
  readonly clients: TlsConfig;
  readonly peers: TlsConfig;
}

/** Creates self-signed certificates where `--auto-tls` asks for them. */
async function portSecurity(config: ServerConfig, logger: Logger): Promise<PortSecurity> {
  const { clientTls, peerTls } = config;
  const clientUrls = [...config.listenClientUrls, ...config.advertiseClientUrls];
  const peerUrls = [...config.listenPeerUrls, ...config.advertisePeerUrls];
  return {
    clients: await withCertificate("client", clientTls, clientUrls, config, logger),
    peers: await withCertificate("peer", peerTls, peerUrls, config, logger),
  };
}

async function withCertificate(
  name: "client" | "peer",
  tls: TlsConfig,
  urls: readonly MemberUrl[],
  { dataDir }: ServerConfig,
  logger: Logger,
): Promise<TlsConfig> {
  if (!tls.isAuto) return tls;
  if (tls.certFile !== "") {
    const message = `ignoring ${name} auto TLS since certs given`;
    logger.log("warn", CALLER, message, {});
    return { ...tls, isAuto: false };
  }
  const paths = await selfSigned({
    directory: join(dataDir, "fixtures", name),
    hosts: urls.flatMap(({ hostname }) => (hostname === "" ? [] : [hostname])),
    validityYears: tls.autoValidityYears,
    nowMs: Date.now(),
    logger,
  });
  return { ...tls, ...paths };
}
