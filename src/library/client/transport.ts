// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import { type ClientOptions, type GrpcOptions, grpcTransport } from "../../client/index.ts";
import { anArray, check, checkProperties, isObject, rule } from "./arguments.ts";

/** How calls reach the cluster. Failover, retries and login are the same on both transports. */
export interface TransportOptions {
  /** `"grpc-js"` (the default), or `"builtin"` for the lowest CPU cost per call. */
  readonly transport?: "grpc-js" | "builtin" | undefined;
  /** Channel options, credentials and interceptors of `@grpc/grpc-js`. */
  readonly grpc?: GrpcOptions | undefined;
}

const aTransport = rule('"grpc-js" or "builtin"', (value) =>
  [undefined, "grpc-js", "builtin"].includes(value as string),
);
const GRPC = {
  channelOptions: rule("an object", isObject),
  credentials: rule("ChannelCredentials", (value) => isObject(value) && "_isSecure" in value),
  interceptors: anArray,
};

let hasWarned = false;

/**
 * The client options that select the transport.
 * @throws {TypeError} for options that the transport would ignore
 */
export function transportOptions(
  { transport, grpc }: TransportOptions,
  { endpoints, tls }: Pick<ClientOptions, "endpoints"> & { readonly tls?: object | undefined },
): Pick<ClientOptions, "dialer" | "tls"> {
  check("`transport`", transport, aTransport);
  checkProperties("`grpc`", grpc, GRPC);
  if (transport === "builtin") {
    if (grpc === undefined) return {};
    throw new TypeError('`grpc` options need the transport "grpc-js"');
  }
  if (grpc?.credentials !== undefined) {
    if (tls !== undefined) throw new TypeError("give either `tls` or `grpc.credentials`");
    const isSecure = grpc.credentials._isSecure();
    const other = endpoints.find((url) => (isSecure ? /^http:/i : /^(https|unixs):/i).test(url));
    if (other !== undefined) throw new TypeError(`\`grpc.credentials\` contradict ${other}`);
    return { dialer: grpcTransport(grpc), ...(isSecure && { tls: {} }) };
  }
  try {
    return { dialer: grpcTransport(grpc) };
  } catch (error) {
    if (transport !== undefined || grpc !== undefined) throw error;
    // grpc-js does not load from an ES module bundle that defines no `require`.
    const advice = 'Mark etcdx as external, or pass transport: "builtin".';
    const text = `etcdx uses its built-in transport: grpc-js did not load (${errorText(error)}).`;
    if (!hasWarned) process.emitWarning(`${text} ${advice}`);
    hasWarned = true;
    return {};
  }
}
