// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { KVService, LeaseService, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import type { MethodDescriptor } from "../../../src/api/message-codec.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import type { Method } from "../../../src/server/h2/index.ts";
import { type Served, serve } from "../../../src/server/h2/testing/served-endpoint.ts";
import { GrpcClient } from "./grpc-client.ts";
import type { SeededRandom } from "./seeded-random.ts";

export interface LineFaults {
  /** Every request, answer and event takes up to this long: answers and events overtake each other. */
  readonly msMax: number;
  /** So many transactions fail, and are executed only later. */
  readonly lostPercent: number;
}

/** Forwards keys, watches and leases to a member. */
export async function slowLine(
  member: string,
  { msMax, lostPercent }: LineFaults,
  random: SeededRandom,
): Promise<Served> {
  const client = new GrpcClient(member);
  onTestFinished(() => client.close());
  const pause = (): Promise<void> => delay(random.intBelow(msMax + 1));

  const unary = <Q, R>(method: MethodDescriptor<Q, R>): [string, Method] => [
    method.path,
    {
      kind: "unary",
      handler: (call, message) => {
        const request = method.request.decode(Uint8Array.from(message));
        const forward = async (): Promise<void> => {
          const isLost = method.path === KVService.txn.path && random.chance(lostPercent);
          if (isLost) call.fail(GrpcCode.unavailable, "the line is faulty");
          for (let pauses = isLost ? 5 : 1; pauses > 0; pauses--) await pause();
          const answer = await client.unary(method, request as never);
          await pause();
          if (!isLost) call.respond(method.response.encode(answer as never));
        };
        forward().catch(({ code, details }) => {
          if (!call.ended) call.fail(code, details);
        });
      },
    },
  ];

  const dialog = <Q, R>(method: MethodDescriptor<Q, R>): [string, Method] => [
    method.path,
    {
      kind: "stream",
      handler: (call) => {
        const stream = client.bidi(method);
        let last = Promise.resolve();
        stream.on("data", (answer) => {
          last = last.then(pause).then(() => void call.write(method.response.encode(answer)));
        });
        stream.on("error", ({ code, details }: { code: number; details: string }) => {
          if (!call.ended) call.fail(code, details);
        });
        return {
          onMessage: (message) =>
            void stream.write(method.request.decode(Uint8Array.from(message)) as never),
          onHalfClose: () => stream.end(),
          onCancel: () => stream.cancel(),
        };
      },
    },
  ];

  return serve(
    Object.fromEntries([
      unary(KVService.range),
      unary(KVService.put),
      unary(KVService.deleteRange),
      unary(KVService.txn),
      unary(LeaseService.leaseGrant),
      unary(LeaseService.leaseRevoke),
      dialog(LeaseService.leaseKeepAlive),
      dialog(WatchService.watch),
    ]),
  );
}
