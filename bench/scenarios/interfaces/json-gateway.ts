// SPDX-License-Identifier: Apache-2.0

import { Agent, type IncomingMessage, request } from "node:http";
import { buffer } from "node:stream/consumers";
import { millisOf } from "../members.ts";
import type { Scenario } from "../scenario.ts";
import { ALL, filledMember, keyOf, occurrences, repeat, requireCount, valueAt } from "./data.ts";

const CALLERS = 16;
const WAIT_MS_MAX = 120_000;
const PAIR = '"mod_revision"';
const RANGE = { key: btoa(ALL.key), range_end: btoa(ALL.rangeEnd) };

export const jsonGateway: Scenario = {
  name: "json-gateway",
  text: "The JSON gateway of a member with 100,000 keys.",
  seconds: 12,
  starts: 3,
  async round(context) {
    const { keys, cleanup } = context;
    const { server } = await filledMember(context);
    const agent = cleanup.adopt(new Agent({ keepAlive: true }), (own) => own.destroy());
    const post = (path: string, body: object) =>
      new Promise<IncomingMessage>((resolve, reject) => {
        const options = { method: "POST", agent, signal: AbortSignal.timeout(WAIT_MS_MAX) };
        request(`${server.url}/v3/${path}`, options, resolve)
          .on("error", reject)
          .end(JSON.stringify(body));
      });
    const list = async () =>
      requireCount(
        "listed keys",
        occurrences(await buffer(await post("kv/range", RANGE)), PAIR),
        keys,
      );
    const watch = async () => {
      let [events, rest] = [0, Buffer.alloc(0)];
      for await (const chunk of await post("watch", {
        create_request: { ...RANGE, start_revision: 1 },
      })) {
        const bytes = Buffer.concat([rest, chunk]);
        events += occurrences(bytes, PAIR);
        rest = bytes.subarray(1 - PAIR.length);
        if (events >= keys) break;
      }
      requireCount("events", events, keys);
    };
    const put = async (at: number) => {
      const body = { key: btoa(keyOf(at)), value: valueAt(at).toString("base64") };
      requireCount(
        "revisions",
        occurrences(await buffer(await post("kv/put", body)), '"revision"'),
        1,
      );
    };
    return [
      { row: "a list of all keys, ms", value: await millisOf(list) },
      { row: "a watch of 100,000 past events, ms", value: await millisOf(watch) },
      { row: "5,000 puts, ms", value: await millisOf(() => repeat(keys / 20, CALLERS, put)) },
    ];
  },
};
