// SPDX-License-Identifier: Apache-2.0
// The JSON requests for both servers, in this order.

import { routes } from "../../../src/server/json-gateway/routes.ts";

export interface JsonRequest {
  readonly path: string;
  /** Sent unchanged. */
  readonly body: string;
  readonly method?: string;
  /** Name of the user whose token is sent, or an invalid token. */
  readonly as?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const [k, v] = [base64("k"), base64("v")];

function ask(path: string, body: unknown, more: Partial<JsonRequest> = {}): JsonRequest {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return { path: `/v3/${path}`, body: text, ...more };
}

/**
 * Not in the list, as they answer with several messages, block, or affect later requests; our
 * server also refuses a member without URLs before it looks up the member.
 */
const apart =
  /watch|keepalive|snapshot|observe|campaign|lock\/lock|downgrade|enable|compaction|member\/update|grant/;
const plainPaths = [...routes.keys()]
  .map((path) => path.slice(4))
  .filter((path) => !apart.test(path));

const brokenTexts = [
  "[]",
  "null",
  "5",
  '"x"',
  "tru",
  "{",
  '{"key"',
  '{"key":',
  '{"key":"Zm9v"',
  "{'key':1}",
  '{"key":"Zm9v",}',
  '{"key":"Zm9v" "a":1}',
  '{"key" 5}',
  '{"a":[1 2]}',
  '{"a":01}',
  '{"a":-}',
  '{"a":1.}',
  '{"a":1e}',
  '{"a":"\\x"}',
  '{"a":"\\u12x4"}',
  '{"a":"\n"}',
  '{"a":nul}',
  "}",
  "\u00e9",
  `${"[".repeat(10_001)}`,
];

const values = [
  "1",
  '"1"',
  '" 1"',
  '""',
  "1.5",
  "1e2",
  '"1e0"',
  "-1",
  "10.0",
  "null",
  "true",
  "[]",
];
const numbers = [...values, "9223372036854775807", "9223372036854775808", "99999999999999999999"];
const base64Texts = [
  "Zg",
  "Zg==",
  "Zg=",
  "Z",
  "Zm9v\\/w==",
  "_-8",
  "+/8",
  "_/8=",
  "%%",
  " Zg==",
  ...[
    "Zm9v\\n",
    "YmE=\\n",
    "YmE=\\r\\n\\r\\n",
    "Zm\\n9v",
    "Yg\\n==\\n\\n\\n",
    "Zm9v\\n\\n\\n\\n",
    "Z\\n",
  ],
];

const texts: readonly JsonRequest[] = [
  ...brokenTexts.map((text) => ask("kv/range", text)),
  ...numbers.map((text) => ask("kv/range", `{"key":"${k}","limit":${text}}`)),
  ...values.map((text) => ask("kv/range", `{"key":"${k}","serializable":${text}}`)),
  ...[...values, '"ASCEND"', '"NONSENSE"', "7"].map((text) =>
    ask("kv/range", `{"key":"${k}","sort_order":${text}}`),
  ),
  ...base64Texts.map((text) => ask("kv/range", `{"key":"${text}"}`)),
  ...values.map((text) => ask("auth/user/get", `{"name":${text}}`)),
  ask("kv/range", `{"key":"${k}"}} and more`),
  ask("kv/range", ` \n {"key":\n"%%"}`),
  ask("kv/range", `{"key":"${k}","key":"${k}"}`),
  ask("kv/range", `{"range_end":"${k}","rangeEnd":"${k}"}`),
  ask("kv/range", `{"k\\u0065y":"${k}","unknown":{"a":[1,{"b":null}]},"unknown":2}`),
  ask("kv/txn", { success: [{ request_put: { key: k }, requestRange: { key: k } }] }),
  ask("kv/txn", { success: [null] }),
  ask("kv/txn", { success: {} }),
  ask("kv/txn", { success: [{ request_put: 5 }] }),
  ask("lease/grant", { TTL: "1000", ID: "77" }),
  ask("lease/grant", { TTL: 1000, ID: -5 }),
];

const keys: readonly JsonRequest[] = [
  ask("kv/put", { key: k, value: v }),
  ask("kv/put", { key: k, value: base64("w"), prev_kv: true, lease: "77" }),
  ask("kv/put", { key: base64("k2"), value: "" }),
  ask("kv/put", { key: k, value: v, ignore_value: true }),
  ask("kv/put", { key: k, value: v, lease: 9 }),
  ask("kv/range", { key: k }),
  ask("kv/range", { key: k, range_end: "AA==", sort_order: "DESCEND", sort_target: "MOD" }),
  ask("kv/range", { key: k, rangeEnd: "AA==", countOnly: true }),
  ask("kv/range", { key: k, range_end: "AA==", limit: 1 }),
  ask("kv/range", { key: k, revision: 9999 }),
  ask("kv/txn", {
    compare: [{ key: k, result: "EQUAL", target: "VALUE", value: base64("w") }],
    success: [
      { request_range: { key: k } },
      { request_put: { key: base64("t"), value: v } },
      { request_delete_range: { key: base64("none") } },
      { request_txn: { success: [{ request_range: { key: base64("t") } }] } },
    ],
  }),
  ask("kv/txn", {
    compare: [{ key: k, target: "CREATE", create_revision: 0 }],
    failure: [{ request_put: { key: k, value: v } }],
  }),
  ask("kv/txn", { success: [{ request_put: { key: k } }, { request_put: { key: k } }] }),
  ask("kv/deleterange", { key: k, range_end: "AA==", prev_kv: true }),
  ask("kv/compaction", { revision: 3 }),
  ask("kv/compaction", { revision: 3 }),
  ask("kv/range", { key: k, revision: 2 }),
  ask("lease/timetolive", { ID: 77, keys: true }),
  ask("kv/lease/leases", {}),
  ask("lease/revoke", { ID: 77 }),
  ask("kv/lease/revoke", { ID: 77 }),
  ask("kv/lease/timetolive", { ID: 77 }),
  ask("election/leader", { name: k }),
  ask("election/campaign", { name: k, value: v, lease: -5 }),
  ask("election/leader", { name: k }),
  ask("election/proclaim", { value: v }),
  ask("lock/lock", { name: base64("l"), lease: -5 }),
  ask("lock/lock", { name: base64("l"), lease: 9 }),
  ask("lock/unlock", { key: base64("l/-5") }),
  ask("maintenance/alarm", { action: "ACTIVATE", alarm: "NOSPACE" }),
  ask("kv/put", { key: k }),
  ask("maintenance/alarm", {}),
  ask("maintenance/alarm", { action: "DEACTIVATE", alarm: "NOSPACE", memberID: 0 }),
  ask("maintenance/transfer-leadership", { targetID: 5 }),
  ask("cluster/member/remove", { ID: 5 }),
];

const http: readonly JsonRequest[] = [
  ...["GET", "PUT", "DELETE", "PATCH", "OPTIONS"].map((method) => ask("kv/range", "", { method })),
  ...["nope", "kv/range/", "kv", "", "kv/Range"].map((path) => ask(path, {})),
  { path: "/v3beta/kv/range", body: JSON.stringify({ key: k }) },
  { path: "/v3alpha/kv/range", body: "{}" },
  { path: "/v3/kv//range", body: "{}" },
  ...["zz", "1", "5S", "1n", "100000000S", "1000000000S"].map((timeout) =>
    ask("kv/range", { key: k }, { headers: { "Grpc-Timeout": timeout } }),
  ),
  ask("kv/range", { key: k }, { headers: { "Grpc-Metadata-Hasleader": "true" } }),
];

const users: readonly JsonRequest[] = [
  ask("auth/user/add", { name: "root", password: "r" }),
  ask("auth/user/add", { name: "root", password: "r" }),
  ask("auth/user/add", { name: "u", password: "u" }),
  ask("auth/role/add", { name: "r" }),
  ask("auth/role/grant", { name: "r", perm: { permType: "READWRITE", key: k, range_end: "AA==" } }),
  ask("auth/user/grant", { user: "u", role: "r" }),
  ask("auth/user/grant", { user: "root", role: "root" }),
  ask("auth/role/get", { role: "r" }),
  ask("auth/user/get", { name: "u" }),
  ask("auth/user/list", {}),
  ask("auth/role/list", {}),
  ask("auth/status", {}),
  ask("auth/enable", {}),
  ask("auth/authenticate", { name: "u", password: "wrong" }),
  ...["u", "root"].map((name) => ask("auth/authenticate", { name, password: name.charAt(0) })),
  ...["u", "root", "Bearer u", "none", undefined].flatMap((as) =>
    [
      ask("kv/range", { key: k }),
      ask("kv/range", { key: base64("a") }),
      ask("kv/put", { key: base64("a") }),
      ask("election/leader", { name: base64("a") }),
      ask("auth/user/list", {}),
      ask("auth/status", {}),
      ask("cluster/member/list", {}),
    ].map((request) => (as === undefined ? request : { ...request, as })),
  ),
  ask("auth/disable", {}, { as: "root" }),
];

/** As `curl -d` sends them, starting with the examples from etcd's page about its gateway. */
const form = { "Content-Type": "application/x-www-form-urlencoded" };
const curl: readonly JsonRequest[] = [
  ask("kv/put", '{"key": "Zm9v", "value": "YmFy"}', { headers: form }),
  ask("kv/range", '{"key": "Zm9v"}', { headers: form }),
  ask("kv/range", '{"key": "Zm9v", "range_end": "Zm9w"}', { headers: form }),
  ...[
    '{"target":"CREATE","key":"Zm9v","createRevision":"2"}',
    '{"version":"4","result":"EQUAL","target":"VERSION","key":"Zm9v"}',
  ].map((compare) => {
    const success = '[{"requestPut":{"key":"Zm9v","value":"YmFy"}}]';
    return ask("kv/txn", `{"compare":[${compare}],"success":${success}}`, { headers: form });
  }),
  ...["text/plain", "application/json; charset=latin1", "application/xml", "x", ""].map((type) =>
    ask("kv/range", { key: "Zm9v" }, { headers: { "Content-Type": type } }),
  ),
  ...["application/xml", "*/*", "application/grpc", "application/json+pretty"].map((Accept) =>
    ask("kv/range", { key: "Zm9v" }, { headers: { Accept } }),
  ),
  ask("kv/range?key=Zm9v", "{}"),
  ask("kv/range?pretty", { key: "Zm9v" }),
  ask("kv/range", "", { method: "HEAD" }),
];

export const requests: readonly JsonRequest[] = [
  ...curl,
  ...plainPaths.map((path) => ask(path, "")),
  ...plainPaths.map((path) => ask(path, { unknown: 1 })),
  ...texts,
  ...keys,
  ...http,
  ...users,
];
