// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { ClusterService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import {
  type AttemptFailure,
  type CallOptions,
  Client,
  type ClientOptions,
  type ClientUse,
  type Connection,
  RpcError,
  type TlsOptions,
} from "../../client/index.ts";
import { commonNameOf } from "../tls/index.ts";

const CALLER = "proxy/cluster-link.ts";
/** Calls in progress or waiting for the cluster; further ones are rejected. */
const CALLS_MAX = 65_536;
/** A cluster that accepts no connection for this long counts as unreachable. */
const CONNECT_MS_MAX = 5000;
const REASON_MS_MAX = 1000;

export interface ClusterLinkOptions {
  readonly endpoints: readonly string[];
  readonly client: Omit<ClientOptions, "endpoints" | "tls" | "login" | "onAttemptFailure">;
  /** The file of the proxy's own certificate, for log lines. */
  readonly certFile: string;
  /** Reads the TLS files; throws if they are unusable. */
  readonly readTls: () => TlsOptions | undefined;
  /** How often the list of endpoints is updated from the members; 0 for never. */
  readonly syncIntervalMs: number;
  readonly logger: Logger;
}

/** A client, and the number of its current calls. */
interface Generation {
  readonly client: Client;
  readonly replaced: AbortController;
  calls: number;
}

/**
 * The proxy's connection to the cluster. Calls wait while no member is reachable, which is logged
 * once. New endpoints or certificates get a new client; the old one is closed after its last call.
 */
export class ClusterLink {
  readonly #options: ClusterLinkOptions;
  #endpoints: readonly string[];
  #tls: TlsOptions | undefined;
  #current: Generation;
  #calls = 0;
  #isClosed = false;
  readonly #closing = new AbortController();
  readonly #sync: NodeJS.Timeout | undefined;

  /** Throws if the endpoints or the TLS files are unusable. */
  constructor(options: ClusterLinkOptions) {
    this.#options = options;
    this.#endpoints = options.endpoints;
    this.#tls = this.#readTls();
    this.#current = this.#open();
    this.#watchOver().catch((error: unknown) => {
      const fields = { error: errorText(error) };
      options.logger.log("error", CALLER, "no longer watches over the connection", fields);
    });
    if (options.syncIntervalMs > 0) {
      const everyMs = timerDelay(options.syncIntervalMs);
      this.#sync = setInterval(() => void this.#syncEndpoints(), everyMs);
      this.#sync.unref();
    }
  }

  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  get tls(): TlsOptions | undefined {
    return this.#tls;
  }

  /**
   * Makes a call with an encoded request, once.
   * @throws {RpcError} with the status of the cluster
   */
  call(path: string, request: Uint8Array, options: CallOptions): Promise<Uint8Array> {
    const method = { path, request: encoded, response: encoded };
    return this.with((client) => client.call(method, request, options));
  }

  /**
   * Runs work on a connection for streams, as soon as there is one.
   * @throws {RpcError} with the status of the cluster
   */
  async stream(
    options: CallOptions,
    work: (connection: Connection) => Promise<void>,
  ): Promise<void> {
    await this.with(async (client) => work(await client.connected(options)));
  }

  /**
   * Does something with the current client, which stays open for it.
   * @param work its signal aborts when there is a newer client
   */
  async with<T>(work: (client: Client, replaced: AbortSignal) => Promise<T>): Promise<T> {
    const { signal } = this.#current.replaced;
    const { client, release } = this.acquire();
    try {
      return await work(client, signal);
    } finally {
      release();
    }
  }

  /** @throws {RpcError} if there are too many calls */
  acquire(): ClientUse {
    if (this.#calls >= CALLS_MAX) {
      const text = "etcdx: too many calls are waiting for the cluster: try again later";
      throw new RpcError(GrpcCode.resourceExhausted, text);
    }
    const generation = this.#current;
    this.#calls++;
    generation.calls++;
    const release = (): void => {
      this.#calls--;
      generation.calls--;
      if (generation !== this.#current && generation.calls === 0) generation.client.close();
    };
    return { client: generation.client, release };
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#sync);
    this.#closing.abort();
    this.#current.client.close();
  }

  #open(): Generation {
    const { client, logger } = this.#options;
    const onAttemptFailure = (failure: AttemptFailure): void =>
      logger.log("debug", CALLER, "call to the cluster failed", { ...failure });
    const options = {
      ...client,
      ...(logger.enabled("debug") ? { onAttemptFailure } : {}),
      endpoints: this.#endpoints,
      // Callers bring their own tokens.
      login: { token: "" },
      ...(this.#tls === undefined ? {} : { tls: this.#tls }),
    };
    return { client: new Client(options), replaced: new AbortController(), calls: 0 };
  }

  #replace(): void {
    const old = this.#current;
    this.#current = this.#open();
    old.replaced.abort();
    if (old.calls === 0) old.client.close();
  }

  /** Keeps a connection open, and logs when it is lost and restored. */
  async #watchOver(): Promise<void> {
    const { logger } = this.#options;
    const { signal } = this.#closing;
    let isAway = false;
    while (!this.#isClosed) {
      const { client } = this.#current;
      const deadlineMs = Date.now() + CONNECT_MS_MAX;
      const connection = await client.connected({ deadlineMs, signal }).catch(() => {});
      if (connection !== undefined) {
        if (isAway) logger.log("info", CALLER, "connected to the cluster again", {});
        isAway = false;
        while (connection.ready && !this.#isClosed) {
          await connection.stateChange(Number.POSITIVE_INFINITY);
        }
      } else if (!isAway && !this.#isClosed) {
        isAway = true;
        const text = "cannot reach any member of the cluster; calls will wait for one";
        const fields = { endpoints: this.#endpoints, error: await reasonOf(client) };
        logger.log("warn", CALLER, text, fields);
      }
      if (!this.#isClosed) this.#renewTls();
    }
  }

  /**
   * A certificate with a common name would give that user's permissions to callers without a token.
   */
  #readTls(): TlsOptions | undefined {
    const read = this.#options.readTls();
    // A connection must not read a certificate that has not been checked here.
    const tls = read && { ...read, paths: {} };
    if (tls?.certificate === undefined) return tls;
    const name = commonNameOf(new X509Certificate(tls.certificate));
    if (name === "") return tls;
    throw new Error(`cert has non empty Common Name (${name}): ${this.#options.certFile}`);
  }

  #renewTls(): void {
    try {
      const tls = this.#readTls();
      if (isDeepStrictEqual(tls, this.#tls)) return;
      this.#tls = tls;
      this.#replace();
    } catch (error) {
      const message = "cannot load the new certificates; keeping the old ones";
      this.#options.logger.log("error", CALLER, message, { error: errorText(error) });
    }
  }

  async #syncEndpoints(): Promise<void> {
    const options = { deadlineMs: Date.now() + CONNECT_MS_MAX };
    try {
      const { members } = await this.with((client) =>
        client.call(ClusterService.memberList, { linearizable: true }, options),
      );
      const known = members.filter(({ name, isLearner }) => name !== "" && !isLearner);
      const endpoints = known.flatMap(({ clientURLs }) => clientURLs).sort();
      if (endpoints.length === 0 || isDeepStrictEqual(endpoints, this.#endpoints)) return;
      this.#endpoints = endpoints;
      this.#options.logger.log("info", CALLER, "endpoints changed", { endpoints });
      this.#replace();
    } catch (error) {
      const fields = { error: errorText(error) };
      this.#options.logger.log("warn", CALLER, "Auto sync endpoints failed.", fields);
    }
  }
}

/** Messages that are passed on unchanged. */
const encoded = {
  encode: (message: Uint8Array) => message,
  decode: (message: Uint8Array) => message,
};

/** The error of a call that gives up immediately. */
async function reasonOf(client: Client): Promise<string> {
  const options = { deadlineMs: Date.now() + REASON_MS_MAX };
  const outcome = client.call(MaintenanceService.status, {}, options);
  return outcome.then(
    () => "",
    (error: unknown) => (error instanceof RpcError ? error.details : errorText(error)),
  );
}
