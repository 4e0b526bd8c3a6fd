// SPDX-License-Identifier: Apache-2.0
//
// What `observe` asks of the cluster's client port.

import {
  type Member as ApiMember,
  ClusterService,
  MaintenanceService,
  type StatusResponse,
} from "../../api/gen/etcdserverpb.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import type { Call } from "../../cli/command.ts";
import { commandDeadline, durationMs, openSession } from "../../cli/connect.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import { Client, httpGet } from "../../client/index.ts";
import type { Member } from "../../core/membership/index.ts";
import { parseMetrics } from "../../doctor/facts/index.ts";
import { clientPolicy, commandLineFlags } from "./client-policy.ts";
import type { Setup } from "./setup-file.ts";

/** Options on which the members must agree. */
export const SHARED_OPTIONS = [
  "heartbeat-interval",
  "election-timeout",
  "max-learners",
  "max-request-bytes",
  "quota-backend-bytes",
];

export interface Cluster {
  readonly id: string;
  readonly status: StatusResponse;
  readonly members: readonly Member[];
  readonly call: Client["call"];
  readonly settings: Setup["settings"];
  /** False if the endpoint serves only gRPC. */
  readonly showsSettings: boolean;
  readonly readClientPolicy: () => Promise<Setup["clientPolicy"]>;
}

/** The text of an HTTP path; empty if the endpoint does not serve it. */
type Page = (path: string) => Promise<string>;

export function memberOf({ ID, name, peerURLs, clientURLs, isLearner }: ApiMember): Member {
  return { id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner };
}

/** Uses only the first voter that responds, so that checks and changes reach the same cluster. */
export async function withCluster<T>(call: Call, work: (cluster: Cluster) => Promise<T>) {
  const { options } = await openSession(call);
  const http = { tls: options.tls, timeoutMs: durationMs(call.values, "command-timeout") };
  const failures: string[] = [];
  for (const endpoint of options.endpoints) {
    const client = new Client({ ...options, endpoints: [endpoint] });
    const ask: Cluster["call"] = (method, request) =>
      client.call(method, request, { deadlineMs: commandDeadline(call.values) });
    const page: Page = async (path) =>
      (await httpGet(endpoint, path, http).catch(() => undefined))?.text ?? "";
    try {
      const found = await survey(ask).catch((error: unknown) => {
        failures.push(`${withoutCredentials(endpoint)}: ${failureAdvice(error)}`);
      });
      if (found)
        return await work({
          ...found,
          call: ask,
          ...(await configuration(found, page, http.timeoutMs)),
        });
    } finally {
      client.close();
    }
  }
  const text = "no voter responds: check --endpoints, the certificates, the user and the quorum";
  throw new Error([text, ...failures].join("\n  "));
}

async function survey(call: Cluster["call"]) {
  const status = await call(MaintenanceService.status, {});
  if (status.isLearner) throw new Error("it is a learner");
  const { header, members } = await call(ClusterService.memberList, { linearizable: true });
  if (!header?.clusterId) throw new Error("it is a gRPC proxy, which hides the members");
  return { id: header.clusterId.toString(16), status, members: members.map(memberOf) };
}

/** What the voter's command line, metrics and status show. A configuration file or a variable of etcd is not visible. */
async function configuration(
  { status, members }: Pick<Cluster, "status" | "members">,
  page: Page,
  timeoutMs: number,
) {
  const [variables, metricsText] = await Promise.all([page("/debug/vars"), page("/metrics")]);
  const { settings, quotaBytes } = parseMetrics(metricsText);
  const flags = commandLineFlags(variables);
  const known = [
    ...Array.from(flags, ([name, value]) => ({ name, value })),
    ...settings,
    { name: "quota-backend-bytes", value: String(quotaBytes ?? (status.dbSizeQuota || "")) },
  ].filter(({ value }) => /^-?\d+$/.test(value));
  const urls = members.find(({ id }) => id === status.header?.memberId)?.clientUrls ?? [];
  return {
    settings: SHARED_OPTIONS.flatMap(
      (option) => known.findLast(({ name }) => name === option) ?? [],
    ),
    showsSettings: variables.includes('"cmdline"'),
    readClientPolicy: () => clientPolicy(flags, urls, timeoutMs),
  };
}
