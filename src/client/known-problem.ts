// SPDX-License-Identifier: Apache-2.0

import { escapeForTerminal } from "../base/terminal-text.ts";

/** An error in plain words. */
export interface Problem {
  readonly cause: string;
  readonly remedy: string;
}

/** `cause` and `remedy` contain `$1` where they name what the pattern has found. */
type Row = readonly [pattern: RegExp, cause: string, remedy: string];

const rows: readonly Row[] = [
  [
    /dial tcp (\S+): connect: connection refused/,
    "nothing is listening on $1",
    "start the server, or set --endpoints to its client URL",
  ],
  [
    /address (\S+): missing port in address/,
    "$1 has no port",
    "add the port to --endpoints, usually :2379",
  ],
  [
    /address (\S+): too many colons in address/,
    "$1 is not HOST:PORT",
    "put an IPv6 address in brackets, as in [::1]:2379",
  ],
  [
    /(?:address |lookup tcp\/)(\S+): (?:invalid|unknown) port/,
    "$1 is not a port",
    "write each of --endpoints as HOST:PORT, http://HOST:PORT or https://HOST:PORT",
  ],
  [/dial tcp: missing address/, "an endpoint is empty", "check the commas in --endpoints"],
  [/lookup (\S+): no such host/, "cannot resolve $1", "check its spelling in --endpoints"],
  [
    /server preface: (?:EOF|http2: frame too large)/,
    "the server requires TLS",
    "use an https:// endpoint, and set --cacert to the server's CA; if you did, the server does " +
      "not accept the client certificate",
  ],
  [
    // etcd just closes the connection.
    /does not look like a TLS handshake|handshake failed: EOF/,
    "the server does not use TLS",
    "use an http:// endpoint, or omit --cacert",
  ],
  [/certificate has expired/, "the server's certificate has expired", "renew it"],
  [
    /relies on legacy Common Name/,
    "the server's certificate has no subject alternative names (SANs)",
    "reissue it with them",
  ],
  [
    /x509: .*(?:, not|wanted to match|none matched|validate certificate for) ([^\s"]+)/,
    "the server's certificate is not valid for $1",
    "connect by one of its names, or reissue it",
  ],
  [
    /signed by unknown authority/,
    "the server's certificate is signed by an unknown CA",
    "set --cacert to that CA",
  ],
  [
    /remote error: tls: (?:unknown certificate|(?:expired|revoked|unsupported) certificate)/,
    "the server does not accept the client certificate",
    "use one that is valid, and from a CA that it trusts",
  ],
  [
    /remote error: tls: (?:certificate required|.* certificate|.* authority|handshake failure)/,
    "the server requires a client certificate from a CA that it trusts",
    "set --cert and --key",
  ],
  [/user name is empty/, "authentication is enabled", "log in with --user NAME"],
  [
    /invalid user ID or password/,
    "wrong user name or password",
    "try again with --user NAME, which prompts for the password",
  ],
  [
    /etcdserver: permission denied/,
    "the user's roles do not allow this",
    "list them with `user get NAME`, extend one with `role grant-permission`; without --user, the " +
      "user is the common name of the client's certificate",
  ],
  [
    /etcdserver: no leader|request timed out, possibly/,
    "the cluster has no leader",
    "make sure that a quorum of its members is running and connected (see `endpoint status`)",
  ],
  [
    /not supported for learner/,
    "this member is a learner",
    "use the endpoint of a voting member, or run `member promote`",
  ],
  [
    /database space exceeded/,
    "the database has reached its quota",
    "delete unneeded keys, then run `compaction --physical latest` and `alarm disarm` (members of Go " +
      "etcd need a `defrag` before that); or raise --quota-backend-bytes",
  ],
  [
    /has been compacted/,
    "this revision has been compacted",
    "`history KEY` shows the oldest one available",
  ],
  [
    /request is too large|larger than max/,
    "the request is too large",
    "split it, or raise --max-request-bytes on the server and on this command",
  ],
];

/** What an error means and what to do about it; undefined if its text is sufficient. */
export function knownProblem(text: string): Problem | undefined {
  for (const [pattern, cause, remedy] of rows) {
    const found = pattern.exec(text);
    if (found === null) continue;
    return { cause: escapeForTerminal(cause.replace("$1", () => found[1] ?? "")), remedy };
  }
  return undefined;
}
