// SPDX-License-Identifier: Apache-2.0

import { ElectionService, type LeaderKey } from "../../api/gen/v3electionpb.ts";
import { LockService } from "../../api/gen/v3lockpb.ts";
import type { Method } from "../h2/index.ts";
import type { Namespace } from "./namespace.ts";
import { type ProxyDependencies, passOn, passOnStream } from "./pass-on.ts";

type Codec<T> = { decode(bytes: Uint8Array): T } & { encode(message: NoInfer<T>): Uint8Array };

/** Locks and elections are keys, so their names must stay within the namespace too. */
export function namespacedLocks(
  dependencies: ProxyDependencies,
  namespace: Namespace,
): [string, Method][] {
  const method = <Request, Response>(
    {
      path,
      request,
      response,
    }: { path: string; request: Codec<Request>; response: Codec<Response> },
    inward: (request: Request) => Request,
    outward = (answer: Response) => answer,
  ): [string, Method] => {
    const pass = path === ElectionService.observe.path ? passOnStream : passOn;
    const rewrite = {
      request: (bytes: Uint8Array) => request.encode(inward(request.decode(bytes))),
      response: (bytes: Uint8Array) => response.encode(outward(response.decode(bytes))),
    };
    return [path, pass(dependencies, path, rewrite)];
  };
  const withName = <T extends { name: Uint8Array }>(message: T): T => ({
    ...message,
    name: namespace.key(message.name),
  });
  const withLeader =
    (change: (key: Uint8Array) => Uint8Array) =>
    <T extends { leader?: LeaderKey | undefined }>({ leader, ...rest }: T) => ({
      ...rest,
      leader: leader && { ...leader, name: change(leader.name), key: change(leader.key) },
    });
  const prefixed = withLeader((key) => namespace.key(key));
  const { campaign, proclaim, resign, leader, observe } = ElectionService;
  return [
    method(LockService.lock, withName, (answer) => ({
      ...answer,
      key: namespace.shown(answer.key),
    })),
    method(LockService.unlock, (request) => ({ ...request, key: namespace.key(request.key) })),
    method(
      campaign,
      withName,
      withLeader((key) => namespace.shown(key)),
    ),
    method(proclaim, prefixed),
    method(resign, prefixed),
    ...[leader, observe].map((each) =>
      method(each, withName, (answer) => ({ ...answer, kv: namespace.pair(answer.kv) })),
    ),
  ];
}
