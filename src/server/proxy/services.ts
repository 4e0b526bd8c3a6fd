// SPDX-License-Identifier: Apache-2.0

import {
  AuthService,
  ClusterService,
  LeaseService,
  MaintenanceService,
  MemberListResponse,
} from "../../api/gen/etcdserverpb.ts";
import { ElectionService } from "../../api/gen/v3electionpb.ts";
import { LockService } from "../../api/gen/v3lockpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Method } from "../h2/index.ts";
import { keepAlive } from "./keep-alive.ts";
import { emptying, type KvDependencies } from "./kv.ts";
import type { Namespace } from "./namespace.ts";
import { namespacedLocks } from "./namespaced-locks.ts";
import { answer, type ProxyDependencies, passOn, passOnStream } from "./pass-on.ts";

/** A proxy in the member list. */
export interface AnnouncedProxy {
  readonly name: string;
  readonly url: string;
}

export interface ServiceDependencies extends KvDependencies {
  /** Whether locks and elections are in the namespace. In etcd they are not. */
  readonly prefixesLocks: boolean;
  /** The proxies to list instead of the members; empty to ask the cluster. */
  readonly announced: () => readonly AnnouncedProxy[];
}

/** Leases, members, maintenance, users, elections and locks, which are forwarded to the cluster. */
export function passedOn(dependencies: ServiceDependencies): Map<string, Method> {
  const services = [
    LeaseService,
    ClusterService,
    MaintenanceService,
    AuthService,
    ElectionService,
    LockService,
  ];
  const paths = services.flatMap((service) => Object.values(service).map(({ path }) => path));
  const changed = (): void => dependencies.leasing?.rightsChanged();
  const { memberList, memberPromote } = ClusterService;
  const { leaseKeepAlive, leaseRevoke, leaseTimeToLive } = LeaseService;
  return new Map<string, Method>([
    ...paths.map((path) => [path, passOn(dependencies, path)] as const),
    ...changesOfRights.map((path) => [path, emptying(dependencies, path, changed)] as const),
    // Revoking deletes its keys.
    [leaseRevoke.path, emptying(dependencies, leaseRevoke.path)],
    [leaseKeepAlive.path, keepAlive(dependencies)],
    ...(dependencies.namespace === undefined
      ? []
      : [[leaseTimeToLive.path, ownKeysOfLease(dependencies, dependencies.namespace)] as const]),
    [memberList.path, memberListOf(dependencies)],
    [memberPromote.path, promotesNobody],
    [
      MaintenanceService.snapshot.path,
      passOnStream(dependencies, MaintenanceService.snapshot.path),
    ],
    [ElectionService.observe.path, passOnStream(dependencies, ElectionService.observe.path)],
    ...(dependencies.namespace !== undefined && dependencies.prefixesLocks
      ? namespacedLocks(dependencies, dependencies.namespace)
      : []),
  ]);
}

const readers: ReadonlySet<string> = new Set([
  AuthService.authenticate.path,
  AuthService.authStatus.path,
  AuthService.userGet.path,
  AuthService.userList.path,
  AuthService.roleGet.path,
  AuthService.roleList.path,
]);

const changesOfRights = Object.values(AuthService)
  .map(({ path }) => path)
  .filter((path) => !readers.has(path));

/** etcd's proxy does not forward promotions, and rejects them with this text. */
const promotesNobody: Method = {
  kind: "unary",
  handler: (call) => call.fail(GrpcCode.unknown, "not implemented"),
};

function memberListOf(dependencies: ServiceDependencies): Method {
  const { path } = ClusterService.memberList;
  const fromCluster = passOn(dependencies, path);
  return {
    kind: "unary",
    handler: (call, message) => {
      const announced = dependencies.announced();
      if (announced.length === 0 && fromCluster.kind === "unary") {
        return fromCluster.handler(call, message);
      }
      const members = announced.map(({ name, url }) => ({ name, clientURLs: [url] }));
      call.respond(MemberListResponse.encode({ members }));
    },
  };
}

/** A lease may have keys outside the namespace, which must not be shown. */
function ownKeysOfLease({ link, clock }: ProxyDependencies, namespace: Namespace): Method {
  const { path, response } = LeaseService.leaseTimeToLive;
  return {
    kind: "unary",
    handler: (call, message) => {
      const request = Uint8Array.from(message);
      answer(call, clock, async (options) => {
        const found = response.decode(await link.call(path, request, options));
        const keys = found.keys.filter((key) => namespace.has(key));
        return response.encode({ ...found, keys: keys.map((key) => namespace.shown(key)) });
      });
    },
  };
}
