// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import { addressOf } from "../../../platform/name-resolver.ts";
import { type SrvRecords, srvRecords } from "../../../platform/srv-records.ts";
import type { MemberUrl } from "../../config/index.ts";

const CALLER = "discovery/dns-members.ts";
const SKIPPED = "skipped an SRV target that does not resolve";
const COUNTED = "an SRV target does not resolve; it still counts as a voter";
const FIX = "publish the target's address, or remove its SRV record";

/** Resolver functions, replaced in tests. */
export interface NameService {
  readonly records: (name: string) => Promise<SrvRecords>;
  /** The address of a host. */
  readonly address: (host: string) => Promise<string>;
}

const system: NameService = {
  records: (name) => srvRecords(name),
  address: addressOf,
};

export interface OwnMember {
  readonly name: string;
  readonly advertisePeerUrls: readonly MemberUrl[];
  /** etcd skips targets that do not resolve. */
  readonly isCalledEtcd?: boolean;
}

/**
 * The members found in a domain's records, in the form of `--initial-cluster`. This member is found
 * by its address; the others are numbered, since the records have no names.
 */
export async function dnsMembers(
  { domain, serviceName }: { readonly domain: string; readonly serviceName: string },
  own: OwnMember,
  logger: Logger,
  names: NameService = system,
): Promise<string> {
  const resolved = (host: string) => names.address(host).catch(() => undefined);
  const ownUrls = new Map<string, MemberUrl>();
  for (const url of own.advertisePeerUrls) {
    ownUrls.set(`${(await resolved(url.hostname)) ?? url.hostname}:${url.port}`, url);
  }
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  const parts: string[] = [];
  const failures: string[] = [];
  let number = 0;
  for (const [scheme, service] of [
    ["https", `etcd-server-ssl${suffix}`],
    ["http", `etcd-server${suffix}`],
  ] as const) {
    const record = `_${service}._tcp.${domain}`;
    const found = await names.records(record).catch((error: { code?: string }) => {
      failures.push(
        `error querying DNS SRV records for _${service} lookup ${record}: ${error.code}`,
      );
      return [];
    });
    const targets = found.map(async ({ name, port }) => {
      const host = name.replace(/\.$/, "");
      return { host, port, address: await resolved(host) };
    });
    for (const { host, port, address } of await Promise.all(targets)) {
      const url = ownUrls.get(`${address ?? host}:${port}`);
      if (address === undefined && url === undefined) {
        const isSkipped = own.isCalledEtcd === true;
        logger.log("warn", CALLER, isSkipped ? SKIPPED : COUNTED, { record, host, fix: FIX });
        if (isSkipped) continue;
      }
      // With a record of the other scheme, the member would advertise an address that it does not
      // serve.
      if (url !== undefined && url.scheme !== scheme) continue;
      parts.push(`${url === undefined ? number++ : own.name}=${scheme}://${host}:${port}`);
    }
  }
  logger.log("info", CALLER, "got bootstrap from DNS for etcd-server", { domain, members: parts });
  if (parts.length === 0) {
    throw new Error(`error setting up initial cluster: ${failures.join("\n") || "no records"}`);
  }
  if (parts.some((part) => part.startsWith(`${own.name}=`))) return parts.join(",");
  throw new Error(
    `cannot find local etcd member "${own.name}" in SRV records: none resolves to an address ` +
      "of --initial-advertise-peer-urls",
  );
}
