// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { afterAll, beforeAll, expect, test } from "vitest";
import { type Attempt, Client, Etcd } from "../../../src/library/client.ts";
import { type RunningEtcd, startCluster, startEtcd } from "../../../src/library/embed.ts";

let server: RunningEtcd;
let etcd: Etcd;

beforeAll(async () => {
  server = await startEtcd({ flags: ["--max-request-bytes=10000000"] });
  etcd = new Etcd(server, { timeoutMs: 30_000 });
});
afterAll(async () => {
  etcd.close();
  await server.stop();
});

/** What a JavaScript program can pass. */
const js = (value: unknown): never => value as never;
const PEM = "-----BEGIN CERTIFICATE-----";
const channel = (channelOptions: object) => ({ grpc: { channelOptions: js(channelOptions) } });

test.each<[string, () => unknown]>([
  ["not a string", () => etcd.getAll(js("app/"))],
  ["not a string", () => etcd.count(js("app/"))],
  ["not Array", () => etcd.watch(js(["a", "b"]))],
  ["not Buffer", () => etcd.entries(js(Buffer.from("a"))).next()],
  ["`prefx` in the range; did you mean `prefix`?", () => etcd.getAll(js({ prefx: "a" }))],
  ["`revision`", () => etcd.getAll(js({ prefix: "a", revision: 1 }))],
  ["`limit`", () => etcd.deleteAll(js({ prefix: "a", limit: 1 }))],
  ["`form`", () => etcd.deleteAll(js({ prefix: "a", form: "ab" }))],
  ["`too`", () => etcd.deleteAll(js({ prefix: "a", too: "ab" }))],
  ["`upTo`", () => etcd.deleteAll(js({ from: "a", upTo: "b" }))],
  ["`after` must be", () => etcd.watch("a", js({ after: "five" }))],
  ["`timeoutMs` must be", () => etcd.put("a", 1, js({ timeoutMs: "5s" }))],
  ["`limit` must be", () => etcd.getAll({ limit: -1 })],
  ["`prefix`", () => etcd.get("a", js({ prefix: true }))],
  ["`prefix`", () => etcd.delete("a", js({ prefix: true }))],
  ["`revision`", () => etcd.watch("a", js({ revision: 1 }))],
  ["`ttl`", () => etcd.put("a", 1, js({ ttl: 5 }))],
  ["`await` is missing", () => etcd.put("a", 1, js({ lease: Promise.resolve() }))],
  ["bigint ID, not 5", () => etcd.put("a", 1, js({ lease: 5 }))],
  ["an AbortSignal", () => etcd.put("a", 1, js({ signal: new AbortController() }))],
  ["not NaN", () => etcd.put("a", Number.NaN)],
  ["not Uint16Array", () => etcd.put("a", new Uint16Array(1))],
  ["not Error", () => etcd.put("a", new Error("lost"))],
  ["not Set", () => etcd.put("a", { tags: new Set([1]) })],
  ["`if`", () => etcd.transaction(js({ if: [], do: [{ put: "a", value: 1 }] }))],
  ["`when` must be", () => etcd.transaction(js({ when: { key: "a", is: 1 } }))],
  ["`version`", () => etcd.transaction(js({ when: [{ key: "a", exists: true, version: 1 }] }))],
  ["`ttl`", () => etcd.transaction(js({ do: [{ put: "a", value: 1, ttl: 5 }] }))],
  ["not a string", () => etcd.transaction(js({ do: [{ getAll: "a" }] }))],
  ["`ttl`", () => etcd.transact((tx) => tx.put("a", 1, js({ ttl: 5 })))],
  [
    "before the options",
    () =>
      etcd.lock(
        "a",
        js({ ttl: 5 }),
        js(() => {}),
      ),
  ],
  ["`await` is missing", () => etcd.lock("a", js(Promise.resolve()))],
  ["the TTL must be", () => etcd.lease(js(undefined))],
  ["the access must be", () => etcd.auth.allow("r", js("rw"), "a")],
  ["not a string", () => etcd.auth.addUser("ann", js("password"))],
  ["the revision must be", () => etcd.maintenance.compact(js(undefined))],
  ["endpoints must be", () => new Etcd(js({ hosts: "a:1" }))],
  ["`await` is missing", () => new Etcd(js(Promise.resolve(server)))],
  ["need the transport", () => new Etcd(server, { transport: "builtin", grpc: {} })],
  [
    "`suffix` in the range; expected prefix, from, to",
    () => etcd.deleteAll(js({ prefix: "a", suffix: ".tmp" })),
  ],
  ["`to` is undefined", () => etcd.deleteAll({ from: "a", to: undefined })],
  [
    "`from` is undefined",
    () => etcd.transaction({ do: [{ deleteAll: { prefix: "a", from: undefined } }] }),
  ],
  ["`to` is undefined", () => etcd.auth.allow("r", "read", { from: "a", to: undefined })],
  ["name a prefix", () => etcd.deleteAll({})],
  ["the prefix is empty", () => etcd.deleteAll({ prefix: "" })],
  ["the prefix is empty", () => etcd.transaction({ do: [{ deleteAll: { prefix: Buffer.of() } }] })],
  ["with lease, timeoutMs, signal, not 30", () => etcd.put("a", 1, js(30))],
  ["`onlyIfAbsent`", () => etcd.put("a", 1, js({ onlyIfAbsent: true }))],
  ["did you mean `timeoutMs`?", () => etcd.lock("l", js({ timeout: 0 }))],
  ["`timeoutMs` must be", () => etcd.put("a", 1, js({ timeoutMs: "30000" }))],
  ["bigint ID, not false", () => etcd.put("a", 1, js({ lease: false }))],
  ["not Error", () => etcd.put("a", { error: new Error("lost") })],
  ["the TTL must be", () => etcd.lease(js("30"))],
  ["not undefined", () => new Etcd(undefined)],
  ["needs a `user`", () => new Etcd(server, { password: "secret" })],
  ["`ca` in `tls`", () => new Etcd("a:1", js({ tls: { ca: PEM } }))],
  ["content of a PEM file", () => new Etcd("a:1", { tls: { authorities: "ca.crt" } })],
  ["both `certificate` and `key`", () => new Etcd("a:1", { tls: { certificate: PEM } })],
  ["http://b:1 is not encrypted", () => new Etcd("https://a:1,http://b:1", { tls: {} })],
  ["not encrypted", () => new Client({ endpoints: ["http://a:1"], tls: {} })],
  ["did you mean `endpoints`?", () => new Client(js({ endpoint: ["a:1"] }))],
  ["`transport` must be", () => new Etcd(server, js({ transport: "grpc" }))],
  ["`creds` in `grpc`", () => new Etcd(server, js({ grpc: { creds: {} } }))],
  ["silenceTimeoutMs", () => new Etcd(server, channel({ "grpc.max_reconnect_backoff_ms": 9 }))],
  ["`dataDir`", () => startEtcd(js({ dataDir: "data" }))],
  ["positive integer", () => startCluster(js({ size: 3 }))],
])("is a TypeError and writes nothing (%#): %s", async (text, misuse) => {
  const { revision } = await etcd.getAll();
  const error = await Promise.resolve()
    .then(misuse)
    .catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(TypeError);
  expect(String(error)).toContain(text);
  expect((await etcd.getAll()).revision).toBe(revision);
});

const work = (): void => {};
const all = { prefix: "a" };
const endpoint = (): string => server.clientUrls[0] ?? "";

/** Each method, called with valid arguments and these options. */
const METHODS: Record<string, (options: never) => unknown> = {
  put: (o) => etcd.put("a", 1, o),
  get: (o) => etcd.get("a", o),
  getAll: (o) => etcd.getAll(all, o),
  entries: (o) => etcd.entries(all, o).next(),
  count: (o) => etcd.count(all, o),
  delete: (o) => etcd.delete("a", o),
  deleteAll: (o) => etcd.deleteAll(all, o),
  transaction: (o) => etcd.transaction({ do: [{ put: "a", value: 1 }] }, o),
  transact: (o) => etcd.transact((tx) => tx.put("a", 1), o),
  "tx.put": (o) => etcd.transact((tx) => tx.put("a", 1, o)),
  "tx.get": (o) => etcd.transact((tx) => Reflect.apply(tx.get, tx, ["a", o])),
  "tx.delete": (o) => etcd.transact((tx) => Reflect.apply(tx.delete, tx, ["a", o])),
  watch: (o) => etcd.watch("a", o).close(),
  lock: (o) => etcd.lock("l", work, o),
  election: (o) => Reflect.apply(etcd.election, etcd, ["e", o]),
  campaign: (o) => etcd.election("e").campaign("v", work, o),
  leader: (o) => etcd.election("e").leader(o),
  observe: (o) => etcd.election("e").observe(o).next(),
  lease: (o) => etcd.lease(5, o),
  enable: (o) => etcd.auth.enable(o),
  disable: (o) => etcd.auth.disable(o),
  addUser: (o) => etcd.auth.addUser("u", {}, o),
  removeUser: (o) => etcd.auth.removeUser("none", o),
  setPassword: (o) => etcd.auth.setPassword("none", "p", o),
  users: (o) => etcd.auth.users(o),
  rolesOf: (o) => etcd.auth.rolesOf("u", o),
  grant: (o) => etcd.auth.grant("u", "r", o),
  revoke: (o) => etcd.auth.revoke("u", "r", o),
  addRole: (o) => etcd.auth.addRole("r", o),
  removeRole: (o) => etcd.auth.removeRole("r", o),
  roles: (o) => etcd.auth.roles(o),
  allow: (o) => etcd.auth.allow("r", "read", "a", o),
  forbid: (o) => etcd.auth.forbid("r", "a", o),
  members: (o) => etcd.maintenance.members(o),
  status: (o) => etcd.maintenance.status(endpoint(), o),
  compact: (o) => etcd.maintenance.compact(1, o),
  defragment: (o) => etcd.maintenance.defragment(endpoint(), o),
  snapshot: (o) => etcd.maintenance.snapshot(o).next(),
  constructor: (o: never) => new Etcd("a:1", o),
};

test("the table has every method", () => {
  const objects = [
    Object.getPrototypeOf(etcd),
    etcd,
    etcd.auth,
    etcd.maintenance,
    etcd.election("e"),
  ];
  const names = objects.flatMap((each) => Object.getOwnPropertyNames(Object.getPrototypeOf(each)));
  expect(names.filter((name) => !Object.hasOwn(METHODS, name))).toEqual(["namespace", "close"]);
});

test.each(Object.entries(METHODS))(
  "%s rejects unknown options and other types",
  async (_, call) => {
    const { revision } = await etcd.getAll();
    for (const options of [{ comment: "x" }, 30, 7n, "3", new Date(), AbortSignal.abort()]) {
      await expect((async () => call(js(options)))()).rejects.toThrow(TypeError);
    }
    expect((await etcd.getAll()).revision).toBe(revision);
  },
);

test("a property that is undefined is absent", async () => {
  await etcd.put("a", 1, js({ lease: undefined, ttl: undefined }));
  expect(await etcd.count({ prefix: "a", to: undefined })).toBe(1);
});

test("a signal of null is no signal", async () => {
  const options = { signal: js(null) };
  await using watch = etcd.watch("unsignaled", options);
  await watch.started;
  await etcd.transact((tx) => tx.put("unsignaled", 1), options);
  expect((await etcd.lock("l", () => etcd.get("unsignaled", options), options))?.text).toBe("1");
});

test("a lease can be given by its ID", async () => {
  await using lease = await etcd.lease(30);
  await etcd.put("leased", 1, { lease: lease.id });
  expect((await etcd.get("leased"))?.lease).toBe(lease.id);
});

test("a transaction stores values as they were at the call, and rejects late writes", async () => {
  const [order, bytes] = [{ state: "open" }, Buffer.from("old")];
  const kept = await etcd.transact((tx): Attempt => {
    tx.put("history", order);
    tx.put("bytes", bytes);
    order.state = "paid";
    bytes.write("new");
    return tx;
  });
  expect((await etcd.get("history"))?.json()).toEqual({ state: "open" });
  expect((await etcd.get("bytes"))?.text).toBe("old");
  expect(() => kept.put("late", 1)).toThrow("an `await` is missing");
});

test("a watch delivers nothing after its signal has aborted", async () => {
  const stop = new AbortController();
  const { revision } = await etcd.transaction({
    do: ["w/1", "w/2", "w/3"].map((put) => ({ put, value: "" })),
  });
  const seen: string[] = [];
  const reading = async (): Promise<void> => {
    const options = { after: revision - 1, signal: stop.signal };
    for await (const { key } of etcd.watch({ prefix: "w/" }, options)) {
      seen.push(key);
      stop.abort(new Error("enough"));
    }
  };
  await expect(reading()).rejects.toThrow("enough");
  expect(seen).toEqual(["w/1"]);
});

test("an entry converts to JSON without losing bytes, and is not stored as a value", async () => {
  const revision = await etcd.put("text", "é");
  await etcd.put("binary", Uint8Array.of(255));
  const [text, binary] = [await etcd.get("text"), await etcd.get("binary")];
  expect(JSON.parse(JSON.stringify([text, binary]))).toMatchObject([
    { key: "text", text: "é", revision, created: revision, version: 1, lease: "0" },
    { key: "binary", base64: "/w==" },
  ]);
  await expect(etcd.put("copy", js(text))).rejects.toThrow(TypeError);
});

test("requests may be as large as the server allows", async () => {
  const value = Buffer.alloc(3_000_000);
  await expect(etcd.put("large", value)).rejects.toThrow("larger than max");
  await using large = new Etcd(server, { sendBytesMax: 10_000_000, timeoutMs: 30_000 });
  await large.put("large", value);
  const options = channel({ "grpc.max_send_message_length": -1 });
  await using unlimited = new Etcd(server, { ...options, timeoutMs: 30_000 });
  await unlimited.put("large", value);
  expect(await large.delete("large")).toBe(true);
});

test.each([null, ""])("the user %j is none", async (none) => {
  const anonymous = new Etcd(server, { user: js(none), password: js(none) });
  expect(await anonymous.get("absent")).toBeUndefined();
  anonymous.close();
});
