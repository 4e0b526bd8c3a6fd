// SPDX-License-Identifier: Apache-2.0

import { type IncomingMessage, request } from "node:http";
import { request as secureRequest } from "node:https";
import type { SecureContextOptions } from "node:tls";
import { isSecureUrl } from "../../base/secure-url.ts";
import { addressOfUrl } from "../../base/url-address.ts";

/**
 * `running`: a member of the cluster responds. `unknown`: the port accepts connections, but demands a
 * certificate or stays silent, as a frozen member does. `absent`: anything else.
 */
export type PeerPresence = "running" | "unknown" | "absent";

/** A peer certificate and its key, in PEM; both are missing if the user named none. */
export type PeerCredentials = Pick<SecureContextOptions, "cert" | "key">;

/** What is at a member's peer URLs. Without a cluster ID, any running member counts. */
export async function probePeer(
  urls: readonly string[],
  clusterId: bigint | undefined,
  limitMs: number,
  credentials: PeerCredentials,
): Promise<PeerPresence> {
  const all = await Promise.all(urls.map((url) => probeUrl(url, clusterId, limitMs, credentials)));
  return (["running", "unknown"] as const).find((each) => all.includes(each)) ?? "absent";
}

function probeUrl(
  url: string,
  clusterId: bigint | undefined,
  limitMs: number,
  credentials: PeerCredentials,
): Promise<PeerPresence> {
  const address = addressOfUrl(url);
  if (address === undefined) return Promise.resolve("absent");
  const options = {
    ...address,
    path: "/members",
    agent: false,
    signal: AbortSignal.timeout(limitMs),
  };
  // Nothing secret is sent, and this command has no CA to verify against.
  const sent = isSecureUrl(url)
    ? secureRequest({ ...options, ...credentials, rejectUnauthorized: false })
    : request(options);
  return new Promise((resolve) => {
    let isConnected = false;
    sent.once("socket", (socket) =>
      socket.once("connect", () => {
        isConnected = true;
      }),
    );
    sent.on("error", () => resolve(isConnected ? "unknown" : "absent"));
    sent.once("response", (response) => {
      resolve(presenceOf(response, clusterId));
      sent.destroy();
    });
    sent.end();
  });
}

function presenceOf({ headers }: IncomingMessage, clusterId: bigint | undefined): PeerPresence {
  // A member that waits with --rejoin has no usable data.
  if (headers["x-etcdx-startup"] !== undefined) return "absent";
  const reported = headers["x-etcd-cluster-id"];
  if (reported === undefined) return "unknown";
  return clusterId === undefined || reported === clusterId.toString(16) ? "running" : "absent";
}
