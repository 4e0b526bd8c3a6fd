// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import {
  type ClientOptions,
  type GrpcOptions,
  grpcTransport,
  parseEndpoint,
  SEND_BYTES_MAX_DEFAULT,
} from "../../client/index.ts";
import { anArray, anything, checkObject, isObject, rule } from "./arguments.ts";

/** How calls reach the cluster. Failover, retries and login are the same on both transports. */
export interface TransportOptions {
  /** `"grpc-js"` (the default), or `"builtin"` for the lowest CPU cost per call. */
  readonly transport?: "grpc-js" | "builtin" | undefined;
  /** Channel options, credentials and interceptors of `@grpc/grpc-js`. */
  readonly grpc?: GrpcOptions | undefined;
}

export const TRANSPORT = {
  transport: rule('"grpc-js" or "builtin"', (value) => value === "grpc-js" || value === "builtin"),
  grpc: anything,
};
const GRPC = {
  channelOptions: rule("an object", isObject),
  credentials: rule("ChannelCredentials", (value) => isObject(value) && "_isSecure" in value),
  interceptors: anArray,
};

/** The client does these jobs itself, above grpc-js. */
const REPLACED: Readonly<Record<string, string>> = {
  "grpc.initial_reconnect_backoff_ms":
    "the client redials after 250 ms to 3 s; `silenceTimeoutMs` sets when it leaves an endpoint",
  "grpc.max_reconnect_backoff_ms":
    "the client redials after 250 ms to 3 s; `silenceTimeoutMs` sets when it leaves an endpoint",
  "grpc.dns_min_time_between_resolutions_ms": "the client resolves a name for each new connection",
  "grpc.lb_policy_name": "list the endpoints of all members for round-robin balancing",
};

type OtherOptions = Pick<ClientOptions, "endpoints"> & {
  readonly tls?: object | undefined;
  readonly sendBytesMax?: number | undefined;
  readonly receiveBytesMax?: number | undefined;
};

let hasWarned = false;

/**
 * The client options that select the transport.
 * @throws {TypeError} for options that the transport would ignore
 */
export function transportOptions(
  { transport, grpc }: TransportOptions,
  others: OtherOptions,
): Pick<ClientOptions, "dialer" | "tls" | "sendBytesMax" | "ignoresProxy"> {
  const { endpoints, tls } = others;
  const plain = endpoints.find((endpoint) => parseEndpoint(endpoint).security === "none");
  if (tls !== undefined && plain !== undefined) {
    throw new TypeError(`\`tls\` is given, but ${plain} is not encrypted: use https://`);
  }
  if (grpc !== undefined) checkObject("`grpc`", grpc, GRPC);
  if (transport === "builtin") {
    if (grpc === undefined) return {};
    throw new TypeError('`grpc` options need the transport "grpc-js"');
  }
  const settings = channelSettings(grpc?.channelOptions ?? {}, others);
  if (grpc?.credentials !== undefined) {
    if (tls !== undefined) throw new TypeError("give either `tls` or `grpc.credentials`");
    const isSecure = grpc.credentials._isSecure();
    const other = endpoints.find((url) => (isSecure ? /^http:/i : /^(https|unixs):/i).test(url));
    if (other !== undefined) throw new TypeError(`\`grpc.credentials\` contradict ${other}`);
    return { ...settings, dialer: grpcTransport(grpc), ...(isSecure && { tls: {} }) };
  }
  try {
    return { ...settings, dialer: grpcTransport(grpc) };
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

/** The client options for channel options that grpc-js alone cannot honour. */
function channelSettings(
  channel: NonNullable<GrpcOptions["channelOptions"]>,
  { sendBytesMax, receiveBytesMax }: OtherOptions,
): Pick<ClientOptions, "sendBytesMax" | "ignoresProxy"> {
  for (const [name, remedy] of Object.entries(REPLACED)) {
    if (channel[name] !== undefined) throw new TypeError(`remove \`${name}\`: ${remedy}`);
  }
  const proxy = channel["grpc.enable_http_proxy"] === 0 ? { ignoresProxy: true } : {};
  const length = channel["grpc.max_send_message_length"] ?? 0;
  const bytesMax = length === -1 ? Infinity : length;
  // grpc-js enforces a lower limit.
  if (bytesMax <= (sendBytesMax || SEND_BYTES_MAX_DEFAULT)) return proxy;
  if (!sendBytesMax && bytesMax <= (receiveBytesMax || Infinity))
    return { ...proxy, sendBytesMax: bytesMax };
  throw new TypeError(
    "`grpc.max_send_message_length` is above `sendBytesMax` or `receiveBytesMax`",
  );
}
