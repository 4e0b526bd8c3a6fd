// SPDX-License-Identifier: Apache-2.0

import type { SecureContextOptions } from "node:tls";
import { isSecureUrl } from "../../../base/secure-url.ts";
import { addressOfUrl } from "../../../base/url-address.ts";
import { type HttpResponse, httpRequest } from "../../../platform/http-request.ts";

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

async function probeUrl(
  url: string,
  clusterId: bigint | undefined,
  limitMs: number,
  credentials: PeerCredentials,
): Promise<PeerPresence> {
  const address = addressOfUrl(url);
  if (address === undefined) return "absent";
  let isConnected = false;
  try {
    const response = await httpRequest({
      address,
      path: "/members",
      // Nothing secret is sent, and this command has no CA to verify against.
      tls: isSecureUrl(url) ? { ...credentials, rejectUnauthorized: false } : undefined,
      timeoutMs: limitMs,
      bodyBytesMax: 0,
      onConnect: () => {
        isConnected = true;
      },
    });
    return presenceOf(response, clusterId);
  } catch {
    return isConnected ? "unknown" : "absent";
  }
}

function presenceOf({ headers }: HttpResponse, clusterId: bigint | undefined): PeerPresence {
  // A member that waits with --rejoin has no usable data.
  if (headers["x-etcdx-startup"] !== undefined) return "absent";
  const reported = headers["x-etcd-cluster-id"];
  if (reported === undefined) return "unknown";
  return clusterId === undefined || reported === clusterId.toString(16) ? "running" : "absent";
}
