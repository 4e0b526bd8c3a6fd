// SPDX-License-Identifier: Apache-2.0
// Every RPC, with well-formed, damaged and random messages, to a leader, a follower and a learner.
// Any status is allowed; every member must survive and keep serving.

import { mkdtempSync, rmSync } from "node:fs";
import { type ClientHttp2Session, connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as api from "../../../src/api/gen/etcdserverpb.ts";
import { ActivityService } from "../../../src/api/gen/etcdx.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { message } from "../../../src/server/h2/testing/raw-client.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { mutate } from "./mutate.ts";
import { randomFields, randomMessage } from "./protobuf.ts";
import type { FuzzTarget, FuzzTargetFactory } from "./target.ts";

const IN_FLIGHT_MAX = 24;
/** Streams and locks need not end: they are canceled after this time. */
const CALL_MS_MAX = 200;
const MEMBERS = 3;
const USERS = ["root", "alice"] as const;
const { AuthService, ClusterService, KVService, MaintenanceService } = api;

const methods: readonly { readonly path: string; readonly request?: { typeName: string } }[] = [
  ...[KVService, api.WatchService, api.LeaseService, ClusterService, MaintenanceService]
    .map((service): object => service)
    .concat(AuthService, ElectionService, LockService, ActivityService)
    .flatMap((service) => Object.values(service)),
  ...["Check", "List", "Watch"].map((name) => ({ path: `/grpc.health.v1.Health/${name}` })),
];

/** If valid, these would change what is being tested: they get only messages that do not decode. */
const RECONFIGURING: ReadonlySet<string> = new Set(
  [AuthService.authDisable, MaintenanceService.alarm].map(({ path }) => path),
);
/** Field 1 with five bytes, of which one follows. */
const TRUNCATED = Uint8Array.of(0x0a, 5, 0x61);

class RoleTarget implements FuzzTarget {
  readonly name: string;
  readonly #cluster: TestCluster;
  readonly #sessions: readonly ClientHttp2Session[];
  /** The first is the empty one. */
  readonly #tokens: readonly string[];
  readonly #inFlight = new Set<Promise<void>>();

  constructor(name: string, cluster: TestCluster, tokens: readonly string[]) {
    this.name = name;
    this.#cluster = cluster;
    this.#tokens = ["", "invalid.1", ...tokens];
    // `finish` reports a member that has crashed, with its log.
    this.#sessions = cluster.endpoints.map((at) => connect(`http://${at}`).on("error", () => {}));
  }

  input(random: SeededRandom): Uint8Array {
    const which = random.intBelow(methods.length);
    const { path = "", request } = methods[which] ?? {};
    const isTyped = request !== undefined && random.chance(75);
    let body = isTyped ? randomMessage(request.typeName, random) : randomFields(random);
    if (random.chance(30)) body = mutate(body, random);
    if (random.chance(10)) body = Buffer.concat([body, TRUNCATED]);
    if (RECONFIGURING.has(path)) body = random.chance(50) ? TRUNCATED : Uint8Array.of(0x80);
    // Root gets furthest into the handlers.
    const caller = random.chance(50) ? 2 : random.intBelow(this.#tokens.length);
    return Buffer.concat([Uint8Array.of(which, caller), body]);
  }

  async check(input: Uint8Array): Promise<void> {
    const [which = 0, caller = 0] = input;
    const { path = "" } = methods[which] ?? {};
    for (const session of this.#sessions) {
      if (session.destroyed) await this.#explain(`connection lost at or before ${path}`);
      const call = this.#call(session, path, this.#tokens[caller] ?? "", input.subarray(2));
      this.#inFlight.add(call);
      call.then(
        () => this.#inFlight.delete(call),
        () => {},
      );
    }
    while (this.#inFlight.size >= IN_FLIGHT_MAX) await Promise.race(this.#inFlight);
  }

  #call(session: ClientHttp2Session, path: string, token: string, body: Uint8Array): Promise<void> {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    const signal = AbortSignal.timeout(CALL_MS_MAX);
    const stream = session.request({ ...headers, ...(token === "" ? {} : { token }) }, { signal });
    stream
      .on("error", () => {})
      .resume()
      .end(message(body));
    return new Promise((resolve) => stream.once("close", resolve));
  }

  async #explain(problem: string): Promise<never> {
    const { processes } = this.#cluster;
    await Promise.all(processes.map((member) => member.kill("SIGKILL")));
    throw new Error([problem, ...processes.map(({ log }) => log.slice(-3000))].join("\n---\n"));
  }

  async finish(): Promise<void> {
    await Promise.all(this.#inFlight);
    const token = this.#tokens[2];
    const options = token === undefined ? {} : { metadata: { token } };
    const key = Buffer.from("last");
    for (let at = 0; at < MEMBERS; at++) {
      await this.#cluster
        .ask(at, async (client) => {
          if (at < MEMBERS - 1) await client.unary(KVService.put, { key }, options);
          await client.unary(KVService.range, { key, serializable: true }, options);
        })
        .catch((error: unknown) => this.#explain(`member ${at} does not serve: ${error}`));
    }
  }

  close(): void {
    for (const session of this.#sessions) session.destroy();
  }
}

/** Returns the tokens of root and of a user without roles. */
function enableAuth(cluster: TestCluster): Promise<string[]> {
  return cluster.ask(0, async (client) => {
    for (const name of USERS) await client.unary(AuthService.userAdd, { name, password: name });
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
    const logins = USERS.map((name) =>
      client.unary(AuthService.authenticate, { name, password: name }),
    );
    return (await Promise.all(logins)).map(({ token }) => token);
  });
}

export function roleTarget(name: string, hasAuth: boolean, threads: number): FuzzTargetFactory {
  return async () => {
    const command = etcdxCommand();
    if (command === undefined) throw new Error("no server in this checkout");
    const directory = mkdtempSync(join(tmpdir(), "etcdx-fuzz-"));
    const args = [`--client-threads=${threads}`, "--bcrypt-cost=4", "--unsafe-no-fsync"];
    const cluster = await TestCluster.start([command, command], directory, {
      args: [...args, "--strict-reconfig-check=false"],
    });
    const dispose = async (): Promise<void> => {
      await cluster.dispose();
      rmSync(directory, { recursive: true, force: true });
    };
    try {
      const learner = await cluster.add(command, { isLearner: true });
      await cluster.until("the learner", () => cluster.status(learner));
      const target = new RoleTarget(name, cluster, hasAuth ? await enableAuth(cluster) : []);
      return { target, close: () => dispose().finally(() => target.close()) };
    } catch (error) {
      await dispose();
      throw error;
    }
  };
}
