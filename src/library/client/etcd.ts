// SPDX-License-Identifier: Apache-2.0

import { types } from "node:util";
import { Client, parseEndpoint } from "../../client/index.ts";
import {
  aCount,
  aDuration,
  anything,
  aString,
  checkObject,
  describe,
  isObject,
  orNull,
  rule,
} from "./arguments.ts";
import { Auth } from "./auth.ts";
import { Calls, type Limits } from "./calls.ts";
import { Keys } from "./keys.ts";
import { Lease } from "./leases.ts";
import { Maintenance } from "./maintenance.ts";
import { TRANSPORT, type TransportOptions, transportOptions } from "./transport.ts";

/** PEM, as text or bytes: the content of a file, not its name. */
type Pem = string | Uint8Array;

/** Options of a client. */
export interface EtcdOptions extends TransportOptions {
  /** Calls run as this user, even if `tls` has a client certificate. */
  readonly user?: string | undefined;
  /** The password of `user`. */
  readonly password?: string | undefined;
  /** Enables TLS for endpoints without a scheme; `https://` endpoints always use it, and `http://` is an error. */
  readonly tls?: EtcdTls | undefined;
  /** Timeout of a call in milliseconds. Default: 5000. */
  readonly timeoutMs?: number | undefined;
  /**
   * An endpoint that owes a response and sends nothing for this many milliseconds is taken out of
   * rotation and redialled. Default: 3000.
   */
  readonly silenceTimeoutMs?: number | undefined;
  /** Maximum request size in bytes; see the server's `--max-request-bytes`. Default: 2 MiB. */
  readonly sendBytesMax?: number | undefined;
  /** Maximum response size in bytes. Default: 2 GiB. */
  readonly receiveBytesMax?: number | undefined;
}

/** TLS settings. Each is PEM as a string or bytes: the content of a file, not its path. */
export interface EtcdTls {
  /** CA certificates that verify the servers. Default: the system's trust store. */
  readonly authorities?: Pem | undefined;
  /** Client certificate for mutual TLS. */
  readonly certificate?: Pem | undefined;
  /** Private key of the client certificate. */
  readonly key?: Pem | undefined;
}

/** A running server or cluster, such as the result of `startEtcd()`. */
export interface EtcdServer {
  /** The endpoints to connect to. */
  readonly clientUrls: readonly string[];
}

const TIMEOUT_MS = 5000;

const OPTIONS = {
  user: orNull(aString),
  password: orNull(aString),
  tls: anything,
  timeoutMs: aDuration,
  silenceTimeoutMs: rule("a positive number", (value) => typeof value === "number" && value > 0),
  sendBytesMax: aCount,
  receiveBytesMax: aCount,
  ...TRANSPORT,
};
const aPem = rule(
  "the content of a PEM file",
  (value) =>
    (typeof value === "string" || types.isUint8Array(value)) &&
    Buffer.from(value).includes("-----BEGIN "),
);
const TLS = { authorities: aPem, certificate: aPem, key: aPem };

/** A client of an etcd cluster. It has all methods of `Keys`. */
export class Etcd extends Keys implements AsyncDisposable {
  /** The low-level client, for any gRPC method: `etcd.client.call(KVService.range, { … })`. */
  readonly client: Client;
  /** Users, roles and permissions. */
  readonly auth: Auth;
  /** Members, status, compaction, defragmentation and snapshots. */
  readonly maintenance: Maintenance;

  /**
   * Connects with the first call.
   * @param to endpoints of one cluster (`host:port` or URLs), or a running server. Without any
   * argument, `localhost:2379`; `undefined` is an error
   * @throws {TypeError} for an invalid endpoint or option
   */
  constructor(to?: string | readonly string[] | EtcdServer, options: EtcdOptions = {}) {
    // An unset variable must not select the cluster on this machine.
    const calls = connect(arguments.length === 0 ? "localhost:2379" : to, options);
    super(calls, new Uint8Array());
    this.client = calls.client;
    this.auth = new Auth(calls);
    this.maintenance = new Maintenance(calls, (endpoint) => connect(endpoint, options));
  }

  /**
   * Grants a lease and keeps it alive. Its keys are deleted `ttl` seconds after the last renewal.
   */
  lease(ttl: number, limits?: Limits): Promise<Lease> {
    return Lease.grant(this.calls, ttl, limits);
  }

  /** Cancels all calls and watches, stops renewing leases, and closes the connections. */
  close(): void {
    this.client.close();
  }

  /** Calls `close`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }
}

function connect(to: unknown, options: EtcdOptions): Calls {
  const endpoints = endpointsOf(to);
  checkObject("the client's options", options, OPTIONS);
  const { silenceTimeoutMs, sendBytesMax, receiveBytesMax } = options;
  const client = new Client({
    endpoints,
    ...(silenceTimeoutMs && { silenceTimeoutMs }),
    ...(sendBytesMax && { sendBytesMax }),
    ...(receiveBytesMax && { receiveBytesMax }),
    ...loginOptions(options),
    ...tlsOptions(options),
    ...transportOptions(options, { ...options, endpoints }),
  });
  return new Calls(client, options.timeoutMs ?? TIMEOUT_MS);
}

function endpointsOf(to: unknown): readonly string[] {
  const urls: unknown = isObject(to) && "clientUrls" in to ? to["clientUrls"] : to;
  const endpoints: unknown = typeof urls === "string" ? urls.split(",") : urls;
  if (!Array.isArray(endpoints) || endpoints.some((endpoint) => typeof endpoint !== "string")) {
    throw new TypeError(`endpoints must be strings or a running server, not ${describe(to)}`);
  }
  for (const endpoint of endpoints) {
    const { problem } = parseEndpoint(endpoint);
    if (problem !== undefined) throw new TypeError(`${JSON.stringify(endpoint)}: ${problem}`);
  }
  return endpoints;
}

/** An empty user, as from an unset environment variable, is none. */
function loginOptions({ user, password }: EtcdOptions) {
  if (user) return { login: { username: user, password: password ?? "" } };
  if (password) throw new TypeError("`password` needs a `user`");
  return {};
}

function tlsOptions({ tls }: EtcdOptions) {
  if (tls === undefined) return {};
  checkObject("`tls`", tls, TLS);
  if ((tls.certificate === undefined) !== (tls.key === undefined)) {
    throw new TypeError("`tls` needs both `certificate` and `key`, or neither");
  }
  const pem = (name: keyof EtcdTls) => {
    const text = tls[name];
    return text === undefined ? {} : { [name]: Buffer.from(text) };
  };
  return { tls: { ...pem("authorities"), ...pem("certificate"), ...pem("key") } };
}
