// SPDX-License-Identifier: Apache-2.0
//
// Signs that a cluster is not suitable for an observer. A sign is no proof, so `--force` overrides it.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { prefixEnd } from "../../base/prefix-end.ts";
import { failureText } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import type { Cluster } from "./cluster.ts";

/** The keys that are read below each prefix, without their values. */
const KEYS_MAX = 100;
const PAGE = "docs/reference/observer.md#where-it-cannot-be-used";

interface Sign {
  readonly text: string;
  readonly prefixes?: readonly string[];
  /** Without it, any key below the prefixes counts. */
  readonly key?: RegExp;
  /** Matches a voter's `NAME PEER_URLS`. */
  readonly member?: RegExp;
  /** Whether the usual setup of this program is not affected, so that a warning is enough. */
  readonly isMild?: boolean;
}

const SIGNS: readonly Sign[] = [
  {
    text: "k3s or RKE2, which would promote the observer to a voter",
    prefixes: ["/bootstrap/", "k3s/", "rke2/"],
  },
  {
    text: "OpenShift, whose upgrades and scaling an observer can block",
    prefixes: ["/openshift.io/", "/kubernetes.io/namespaces/openshift"],
  },
  {
    text: "Talos, whose upgrades and scaling an observer can block",
    prefixes: ["talos:", "/registry/clusterrolebindings/system-bootstrap-node-bootstrapper"],
    member: /^talos-/,
  },
  {
    text: "Cluster API, which removes members that it does not know",
    member: /-control-plane-[a-z\d]{5} /,
  },
  {
    text: "a Helm chart or an operator, which may remove or promote the observer, or wait for it",
    member: /\.svc[.:]|-headless[.:]|-etcd-0 |^(\S+-0) \w+:\/\/\1\.[\w-]+:/,
  },
  {
    text: "Patroni, whose discovery by _etcd-server SRV records can fail beside an observer, unlike its setting hosts",
    prefixes: ["/service/", "/patroni/", "/pg/", "/db/"],
    key: /\/(initialize|leader|members\/[^/]+)$/,
    isMild: true,
  },
];

export async function suitability({ call, members }: Pick<Cluster, "call" | "members">) {
  const doubts: string[] = [];
  const warnings: string[] = [];
  let failure: unknown;
  /** Undefined if the revision is compacted. After any other error, nothing more is read. */
  const keysBelow = async (prefix: string, revision = 0): Promise<string[] | undefined> => {
    if (failure !== undefined) return undefined;
    const key = Buffer.from(prefix);
    const request = { key, rangeEnd: prefixEnd(key), revision, limit: KEYS_MAX, keysOnly: true };
    try {
      const { kvs } = await call(KVService.range, request);
      return kvs.map((pair) => Buffer.from(pair.key).toString());
    } catch (error) {
      const isCompacted =
        error instanceof RpcError && error.details === rpcErrors.compacted.message;
      if (!isCompacted) failure = error;
      return undefined;
    }
  };
  for (const { text, prefixes = [], key = /^/, member, isMild } of SIGNS) {
    const named = members.find(({ name, peerUrls }) => member?.test(`${name} ${peerUrls.join()}`));
    let sign = named && `the member ${named.name}`;
    for (const prefix of prefixes)
      if ((await keysBelow(prefix))?.some((each) => key.test(each))) sign = `the prefix ${prefix}`;
    if (sign) (isMild ? warnings : doubts).push(`${sign} suggests ${text}: see ${PAGE}`);
  }
  if (await keysBelow("\0", 1))
    warnings.push(
      "the cluster has never been compacted, and the observer compares its data only after a compaction: run etcdx ctl compaction once it has joined, or set --auto-compaction-retention on the voters",
    );
  if (failure !== undefined)
    warnings.push(
      `the keys were not checked for an unsuitable platform or for compactions (${failureText(failure)}): see ${PAGE}`,
    );
  return { doubts, warnings };
}
