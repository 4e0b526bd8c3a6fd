// SPDX-License-Identifier: Apache-2.0
//
// Why another member is not reached, and what to do about it: the first question of every new
// cluster.

import { errorText } from "../../base/error-text.ts";
import { errorCode, systemText } from "../../base/system-error.ts";
import { remoteRejection } from "../tls/index.ts";

export interface UnreachedReason {
  readonly error: string;
  /** Undefined if there is no better advice than the error. */
  readonly fix: string | undefined;
}

/** A peer, or whatever responds at its URL, has rejected a request. */
export class PeerRefusedError extends Error {
  override readonly name = "PeerRefusedError";

  constructor(status: number | undefined, text: string) {
    super(`it responds with status ${status}: ${firstLine(text)}`);
  }
}

const LINE_CHARACTERS_MAX = 200;

function firstLine(text: string): string {
  return (text.trim().split("\n")[0] ?? "").slice(0, LINE_CHARACTERS_MAX);
}

const CHECK_MEMBER = "check that it runs, and the port in its peer URL";
const CHECK_NETWORK = "check the network and the firewalls between the members";
const CHECK_NAME = "check the name in its peer URL, and DNS";
const CHECK_CERTIFICATE = "check its certificate and --peer-trusted-ca-file of this member";
const CHECK_OWN_CERTIFICATE =
  "it does not accept this member's certificate; its log has the reason";
const NEEDS_HTTPS = "its port demands TLS: its peer URL must begin with https";

const FIXES: Readonly<Record<string, string>> = {
  ECONNREFUSED: CHECK_MEMBER,
  ENOTFOUND: CHECK_NAME,
  EAI_AGAIN: CHECK_NAME,
  EHOSTUNREACH: CHECK_NETWORK,
  ENETUNREACH: CHECK_NETWORK,
  ETIMEDOUT: CHECK_NETWORK,
  ECONNRESET:
    "its log may have the reason; if its port demands TLS, its peer URL begins with https",
  ERR_SOCKET_BAD_PORT: "correct its peer URL: etcdctl member update",
  ERR_TLS_CERT_ALTNAME_INVALID: "its certificate has to name the host of its peer URL",
};

/** Texts in errors and responses, from the most particular to the most general. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /cluster ID mismatch/,
    "it belongs to another cluster: compare --initial-cluster and --initial-cluster-token; data of " +
      "an earlier cluster must be moved away",
  ],
  [/not restored from the same snapshot/, "restore every member from the same file"],
  [/incompatible version/, "members may be one minor version apart"],
  [/sender not found/, "it does not know this member: etcdctl member add"],
  [
    /to field mismatch/,
    "another member responds there: correct its peer URL (etcdctl member update)",
  ],
  [/HTTP request to an HTTPS server/, NEEDS_HTTPS],
  [
    /responds with status/,
    "this is no port for members: its peer URL needs the port of --listen-peer-urls, without a " +
      "proxy before it",
  ],
  [
    /wrong version number|packet length too long|record layer failure/,
    "its port has no TLS: its peer URL must begin with http, or it needs --peer-cert-file",
  ],
  [/alert/, CHECK_OWN_CERTIFICATE],
  [/certificate|self-signed|CRL/i, CHECK_CERTIFICATE],
  [/no connection within/, CHECK_NETWORK],
  [
    /no response within/,
    "it accepts connections but does not respond: check that its peer URL has the port of " +
      "--listen-peer-urls, and that it is not stopped",
  ],
];

export function unreachedReason(thrown: unknown): UnreachedReason {
  const rejection = remoteRejection(thrown);
  if (rejection !== undefined) return { error: rejection, fix: CHECK_OWN_CERTIFICATE };
  const code = errorCode(thrown);
  const error = clearText(errorText(thrown), systemText(code));
  const hint = HINTS.find(([text]) => text.test(error))?.[1];
  return { error, fix: FIXES[code ?? ""] ?? hint };
}

/** Node's errors in the words of the system, and OpenSSL's without the place in its source. */
function clearText(text: string, system: string | undefined): string {
  const tls = /SSL routines:[^:]*:([^:]+):/.exec(text)?.[1];
  if (tls !== undefined) return `TLS: ${tls}`;
  if (system === undefined) return text;
  const places = [...text.matchAll(/connect \w+ ([^\s;]+)/g)].map(([, place]) => place);
  return places.length === 0 ? system : `dial ${places.join(", ")}: ${system}`;
}
