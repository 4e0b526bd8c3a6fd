// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import type { Figure } from "../../report.ts";
import { millisOf } from "../members.ts";
import type { Scenario } from "../scenario.ts";
import { ALL, fill, filledMember, keyOf, repeat, requireCount } from "./data.ts";

const [SMALL_KEYS, SMALL_LISTS, LARGE_LISTS] = [10, 2000, 3];

export const oldRevision: Scenario = {
  name: "old-revision",
  text: "Lists at a revision after which each of 100,000 keys was written once more, and sorted lists.",
  seconds: 12,
  starts: 3,
  async round(context) {
    const { keys } = context;
    const { client, revision } = await filledMember(context);
    await fill(client, keys);
    const lists = async (
      row: string,
      count: number,
      request: object,
      pairs: number,
    ): Promise<Figure> => {
      const list = async () => {
        const { kvs } = await client.call(KVService.range, { ...ALL, ...request });
        requireCount(row, kvs.length, pairs);
      };
      return { row: `${row}, ms`, value: await millisOf(() => repeat(count, 1, list)) };
    };
    const few = { key: keyOf(0), rangeEnd: keyOf(SMALL_KEYS), revision };
    const newest = { sortTarget: 3, sortOrder: 2, limit: SMALL_KEYS };
    return [
      await lists("2,000 lists of 10 keys", context.isSmoke ? 1 : SMALL_LISTS, few, SMALL_KEYS),
      await lists("3 lists of all keys", LARGE_LISTS, { revision }, keys),
      await lists("the same without values", LARGE_LISTS, { revision, keysOnly: true }, keys),
      await lists("3 lists of the 10 newest keys", LARGE_LISTS, newest, SMALL_KEYS),
    ];
  },
};
