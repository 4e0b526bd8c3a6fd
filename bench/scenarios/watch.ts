// SPDX-License-Identifier: Apache-2.0

import { WatchService } from "../../src/api/gen/etcdserverpb.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { StreamConnection } from "../../test/support/harness/stream-connection.ts";
import { keyAt, preload, type Row } from "../rows.ts";
import { burst, burstPlan } from "./burst.ts";
import { messageOf } from "./preload.ts";
import type { Bout, Scenario, Size } from "./scenario.ts";
import { countEvents } from "./watch-message.ts";

const streams = 10;

/** A client with ten watch streams on one connection. */
class WatchClient {
  readonly #connection: StreamConnection;
  readonly #failed: Promise<never>;
  #created = 0;
  #reached: () => void = () => {};

  private constructor(connection: StreamConnection, failed: Promise<never>) {
    this.#connection = connection;
    this.#failed = failed;
  }

  /** Creates a watcher for each key, distributed over the streams. */
  static async open(port: number, keys: readonly Uint8Array[]): Promise<WatchClient> {
    const failure = Promise.withResolvers<never>();
    // Pending waits see the rejection; without any, it must not count as unhandled.
    failure.promise.catch(() => {});
    const connection = await StreamConnection.open(port, failure.reject);
    const client = new WatchClient(connection, failure.promise);
    const opened = Array.from({ length: streams }, () =>
      connection.stream(WatchService.watch.path, (bytes, start, end) =>
        client.#onMessage(bytes, start, end),
      ),
    );
    for (const [at, key] of keys.entries()) {
      opened[at % streams]?.send(messageOf(WatchService.watch, { createRequest: { key } }));
    }
    await client.#until(() => client.#created >= keys.length);
    return client;
  }

  close(): void {
    this.#connection.close();
  }

  async #until(isReached: () => boolean): Promise<void> {
    while (!isReached()) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#reached = resolve;
      await Promise.race([promise, this.#failed]);
    }
  }

  #onMessage(bytes: Buffer, start: number, end: number): void {
    if (countEvents(bytes, start, end) === 0) this.#created += 1;
    this.#reached();
  }
}

const putRow: Row = {
  name: "put/100x10",
  operation: preload,
  shape: { connections: 100, inFlight: 10 },
};

/** Ten thousand watchers that the writes do not affect. */
export const watchMany: Scenario = {
  name: "watch-many",
  asked: { "put 100×10 over the same without watchers": "≥ 0.9 of its own" },
  async open(command: ServerCommand, { parentDir, seconds, watchers }: Size): Promise<Bout> {
    const server = await ServerProcess.start(command, { parentDir });
    const plan = burstPlan(seconds);
    return {
      async round() {
        const without = await burst(server, putRow, plan);
        const keys = Array.from({ length: watchers }, (_, at) => keyAt(at + 1));
        const client = await WatchClient.open(server.ports.client, keys);
        const { requestsPerSecond: value } = await burst(server, putRow, plan);
        client.close();
        const ratio = value / without.requestsPerSecond;
        return [
          { row: "put 100×10 beside 10,000 watchers", value, unit: "/s", wants: "more" },
          {
            row: "put 100×10 over the same without watchers",
            value: ratio,
            unit: "×",
            wants: "more",
          },
        ];
      },
      dispose: () => server.dispose(),
    };
  },
};
