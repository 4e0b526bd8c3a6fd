// SPDX-License-Identifier: Apache-2.0
//
// The members of a new cluster meet in a running one: each writes its name and URLs under their
// common token, and waits until the number of members set for the token is reached.

import { readFileSync } from "node:fs";
import {
  KVService,
  type RangeResponse,
  RangeRequest_SortTarget as SortTarget,
} from "../../../api/gen/etcdserverpb.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { Client, type ClientOptions } from "../../../client/index.ts";
import type { DiscoveryConfig } from "../../config/index.ts";

const CALLER = "discovery/registry.ts";
const ROOT = "/_etcd/registry";
/** Interval between checks while members are missing. */
const LOOK_MS = 500;

type RegistryConfig = Extract<DiscoveryConfig, { readonly kind: "etcd" }>;

export interface RegisteredMember {
  readonly id: bigint;
  /** `name=url,name=url`, as in `--initial-cluster`. */
  readonly info: string;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Registers the member and, once all are there, resolves with a value for `--initial-cluster`. */
export async function registryMembers(
  config: RegistryConfig,
  own: RegisteredMember,
  logger: Logger,
): Promise<string> {
  const client = new Client(clientOptions(config));
  const about = { "discovery-token": config.token, "discovery-endpoints": config.endpoints };
  const members = `${ROOT}/${config.token}/members/`;
  const key = `${members}${own.id.toString(16)}`;
  const deadlineMs = (): number => Date.now() + config.requestTimeoutMs;
  const read = async (from: string, rangeEnd?: string): Promise<RangeResponse["kvs"]> => {
    const range = rangeEnd === undefined ? {} : { rangeEnd: encoder.encode(rangeEnd) };
    const request = { key: encoder.encode(from), ...range, sortTarget: SortTarget.CREATE };
    const options = { deadlineMs: deadlineMs(), repeatable: true } as const;
    return (await client.call(KVService.range, request, options)).kvs;
  };
  try {
    // As in etcd, the dial timeout also applies to the login.
    const { dialTimeoutMs } = config;
    await client.logIn(dialTimeoutMs > 0 ? { deadlineMs: Date.now() + dialTimeoutMs } : {});
    const size = sizeOf(await read(`${ROOT}/${config.token}/_config/size`));
    const isFirst = (await read(key)).length === 0;
    if (isFirst) {
      if ((await read(members, endOf(members))).length >= size) throw full();
      const put = { key: encoder.encode(key), value: encoder.encode(own.info) };
      await client.call(KVService.put, put, { deadlineMs: deadlineMs() });
      const fields = { ...about, memberKey: key, memberInfo: own.info };
      logger.log("info", CALLER, "register member itself successfully", fields);
    }
    for (let told = -1; ;) {
      const found = (await read(members, endOf(members))).slice(0, size);
      if (found.length === size) {
        // Others may have registered at the same time: the first ones belong to the cluster.
        if (!found.some((pair) => decoder.decode(pair.key) === key)) throw full();
        return found.map(({ value }) => decoder.decode(value)).join(",");
      }
      if (found.length !== told) {
        const fields = { ...about, "found-peers": found.length, needed: size - found.length };
        logger.log("info", CALLER, "waiting for peers from discovery service", fields);
      }
      told = found.length;
      await new Promise((resolve) => {
        setTimeout(resolve, LOOK_MS);
      });
    }
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    throw new Error(`failed to join discovery cluster (${text})`, { cause: error });
  } finally {
    client.close();
  }
}

function full(): Error {
  return new Error("discovery: cluster is full");
}

function sizeOf([pair]: RangeResponse["kvs"]): number {
  if (pair === undefined) throw new Error("discovery: size key not found");
  const size = Number(decoder.decode(pair.value));
  if (!Number.isInteger(size) || size <= 0) throw new Error("discovery: size key is bad");
  return size;
}

/** The first key after all keys with the prefix, which ends in a slash. */
function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}

function clientOptions(config: RegistryConfig): ClientOptions {
  const file = (path: string): Uint8Array | undefined =>
    path === "" ? undefined : readFileSync(path);
  const [authorities, certificate, key] = [config.caFile, config.certFile, config.keyFile].map(
    file,
  );
  const tls = {
    insecureSkipVerify: config.insecureSkipVerify,
    ...(authorities === undefined ? {} : { authorities }),
    ...(certificate === undefined ? {} : { certificate }),
    ...(key === undefined ? {} : { key }),
  };
  const [username = "", inline] = config.user.split(/:(.*)/s);
  return {
    endpoints: config.endpoints,
    keepaliveTimeMs: config.keepaliveTimeMs,
    keepaliveTimeoutMs: config.keepaliveTimeoutMs,
    ...(config.insecureTransport && authorities === undefined ? {} : { tls }),
    ...(username === "" ? {} : { login: { username, password: inline ?? config.password } }),
  };
}
