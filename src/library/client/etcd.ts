// SPDX-License-Identifier: Apache-2.0

import { types } from "node:util";
import { Client, parseEndpoint } from "../../client/index.ts";
import {
  aCount,
  aDuration,
  advisory,
  anything,
  aString,
  checkProperties,
  describe,
  isObject,
  numeric,
  optional,
  orNull,
  rule,
  warn,
} from "./arguments.ts";
import { Auth } from "./auth.ts";
import { Calls, type Limits } from "./calls.ts";
import { Keys } from "./keys.ts";
import { Lease } from "./leases.ts";
import { Maintenance } from "./maintenance.ts";
import { asksFor } from "./options.ts";
import { type TransportOptions, transportOptions } from "./transport.ts";

/** PEM, as text or bytes: the content of a file, not its name. */
type Pem = string | Uint8Array;

/** Options of a client. An unknown option throws if it asks for a namespace or TLS, and otherwise warns. */
export interface EtcdOptions extends TransportOptions {
  /** Calls run as this user, even if `tls` has a client certificate. */
  readonly user?: string | undefined;
  /** The password of `user`. */
  readonly password?: string | undefined;
  /** Enables TLS for endpoints without a scheme; `https://` endpoints always use it. */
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
  password: advisory(orNull(aString)),
  tls: anything,
  timeoutMs: aDuration,
  silenceTimeoutMs: optional(
    numeric(rule("a positive number", (value) => typeof value === "number" && value > 0)),
  ),
  sendBytesMax: optional(aCount),
  receiveBytesMax: optional(aCount),
  transport: anything,
  grpc: anything,
};
const aPem = advisory(
  rule(
    "the content of a PEM file",
    (value) =>
      (typeof value === "string" || types.isUint8Array(value)) &&
      Buffer.from(value).includes("-----BEGIN "),
  ),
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
   * @param to endpoints of one cluster (`host:port` or URLs), or a running server. Default:
   * `localhost:2379`
   * @throws {TypeError} for an invalid endpoint or option
   */
  constructor(
    to: string | readonly string[] | EtcdServer = "localhost:2379",
    options: EtcdOptions = {},
  ) {
    const calls = connect(to, options);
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

function connect(to: string | readonly string[] | EtcdServer, given: EtcdOptions): Calls {
  const endpoints = endpointsOf(to);
  if (typeof given === "bigint") throw new TypeError("the client's options must be an object");
  const options = checkProperties("the client's options", given, OPTIONS, (property, object) => {
    // `grpc.credentials` replaces `tls`.
    const tls = given.tls ?? given.grpc?.credentials;
    const isEncrypted = endpoints.every((each) => parseEndpoint(each).security === "required");
    if (isEncrypted && object[property] === true && asksFor(["tls"])(property, object))
      return false;
    return (
      isPrefix(property, object) ||
      asksFor(["namespace", "tls"], OPTIONS)(property, { ...object, tls })
    );
  });
  const { silenceTimeoutMs, sendBytesMax, receiveBytesMax } = options;
  const client = new Client({
    endpoints,
    ...(silenceTimeoutMs && { silenceTimeoutMs }),
    ...(sendBytesMax && { sendBytesMax }),
    ...(receiveBytesMax && { receiveBytesMax }),
    ...loginOptions(options),
    ...tlsOptions(options, endpoints),
    ...transportOptions(options, { ...options, endpoints }),
  });
  return new Calls(client, options.timeoutMs ?? TIMEOUT_MS);
}

/** For a client, a prefix can only mean a namespace. */
function isPrefix(property: string, options: Record<string, unknown>): boolean {
  return property === "prefix" && Boolean(options[property]);
}

function endpointsOf(to: string | readonly string[] | EtcdServer): readonly string[] {
  const urls: unknown = isObject(to) && "clientUrls" in to ? to.clientUrls : to;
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
  if (password) warn("ignoring `password`, which needs a `user`");
  return {};
}

/** Node's `ca` is used, since ignoring it would trust all of the system's CAs, and 0.3.0 accepted it. */
function withCaAsAuthorities(tls: EtcdTls): EtcdTls {
  if (!isObject(tls) || tls["authorities"] !== undefined) return tls;
  const { ca, ...others } = tls;
  const files: unknown[] = [ca].flat();
  if (files.length === 0 || files.some((file) => aPem(file) !== undefined)) return tls;
  warn("`ca` in `tls` should be named `authorities`");
  return { ...others, authorities: files.map((file) => Buffer.from(file as Pem)).join("\n") };
}

function tlsOptions(options: EtcdOptions, [first = ""]: readonly string[]) {
  if (!options.tls) return {};
  const tls = checkProperties(
    "`tls`",
    withCaAsAuthorities(options.tls),
    TLS,
    asksFor(["authorities", "verification"], TLS),
  );
  if ((tls.certificate === undefined) !== (tls.key === undefined)) {
    warn("`tls` needs both `certificate` and `key`, or neither");
  }
  const pem = (name: keyof EtcdTls) => {
    const text = tls[name];
    return text === undefined ? {} : { [name]: Buffer.from(text) };
  };
  const files = { ...pem("authorities"), ...pem("certificate"), ...pem("key") };
  if (parseEndpoint(first).security === "none" && Object.keys(files).length > 0) {
    warn(`\`tls\` is given, but ${first} is not encrypted: use https://`);
  }
  return { tls: files };
}
