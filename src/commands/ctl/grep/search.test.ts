// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KeyValue } from "../../../api/gen/mvccpb.ts";
import { searchPair } from "./search.ts";

const ROUTE = "k8s\0\x0a\x0b\x0a\x02v9\x12\x05Route";

test.each([
  ["a nested message", `${ROUTE}\x12\x08\x12\x06\x0a\x04shop`, ['  "1": shop'], undefined],
  ["unknown bytes", `${ROUTE}\x12\x07\x12\x05\xffshop`, [], "undecoded"],
  ["a damaged object", "k8s\0\x0a\xff", [], "undecoded"],
  ["CBOR", "\xd9\xd9\xf7\xa2DkindFWidgetDspec\x81\xa1AaDshop", ["- a: shop"], undefined],
  ["damaged CBOR", "\xd9\xd9\xf7\xa2DkindFWidget", [], "undecoded"],
  ["other bytes", "\xff\x00", [], undefined],
])("%s is searched, or counts as unread", (_, value, lines, unread) => {
  const pair = KeyValue.create({ key: Buffer.from("/a"), value: Buffer.from(value, "latin1") });
  const found = searchPair(pair, {
    pattern: /shop/g,
    view: { showsSecrets: false, showsManagedFields: false },
    searchesKeys: true,
    searchesValues: true,
    isInverted: false,
    linesMax: Infinity,
    linesBefore: 0,
    linesAfter: 0,
  });
  expect([found.lines.map(({ text }) => text), found.unread]).toEqual([lines, unread]);
});
