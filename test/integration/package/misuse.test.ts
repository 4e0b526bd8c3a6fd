// SPDX-License-Identifier: Apache-2.0

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type Attempt, Etcd, FullError, QuotaExceededError } from "../../../src/library/client.ts";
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

test.each<[string, () => unknown]>([
  ["not a string", () => etcd.getAll(js("app/"))],
  ["not a string", () => etcd.count(js("app/"))],
  ["not Array", () => etcd.watch(js(["a", "b"]))],
  ["not Buffer", () => etcd.entries(js(Buffer.from("a"))).next()],
  ["`prefx`", () => etcd.getAll(js({ prefx: "a" }))],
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

const NAMESPACE = [{ namespace: "n/" }, { key_prefix: "n/" }];
const CONDITIONAL = [{ revision: 0 }, { exists: false }, { ifVersion: 1 }, { dryRun: true }];
const EXPIRING = [{ ttl: 5 }, { leaseId: 7n }, { expiresIn: 5 }];
const WRITE = [...CONDITIONAL, ...EXPIRING];
const NUMBERS = ["3"];
const NARROWER = [{ prefix: "b" }, { to: "b" }];
const WAIT = [
  ...NAMESPACE,
  ...NUMBERS,
  { timeout: 0 },
  { wait: false },
  { timeoutMS: 0 },
  { lease: 7n },
];
const work = (): void => {};
const all = { prefix: "a" };
const endpoint = (): string => server.clientUrls[0] ?? "";

/** Each method with the options whose effect it would lose. All but the last three reject a bigint. */
const METHODS: Record<string, [(options: never) => unknown, unknown[]]> = {
  put: [
    (o) => etcd.put("a", 1, o),
    [...NAMESPACE, ...WRITE, ...NUMBERS, { laese: 7n }, new Date()],
  ],
  get: [(o) => etcd.get("a", o), [...NAMESPACE, ...NUMBERS, { rev: 1 }, { recursive: true }]],
  getAll: [(o) => etcd.getAll(all, o), [...NAMESPACE, ...NUMBERS, ...NARROWER, { limit: 1 }]],
  entries: [(o) => etcd.entries(all, o).next(), [...NAMESPACE, ...NUMBERS, ...NARROWER]],
  count: [(o) => etcd.count(all, o), [...NAMESPACE, ...NUMBERS, ...NARROWER]],
  delete: [(o) => etcd.delete("a", o), [...NAMESPACE, ...NUMBERS, ...CONDITIONAL]],
  deleteAll: [
    (o) => etcd.deleteAll(all, o),
    [...NAMESPACE, ...CONDITIONAL, ...NARROWER, { limit: 1 }],
  ],
  transaction: [
    (o) => etcd.transaction({ do: [{ put: "a", value: 1 }] }, o),
    [...NAMESPACE, ...WRITE],
  ],
  transact: [(o) => etcd.transact((tx) => tx.put("a", 1), o), [...NAMESPACE, ...WRITE]],
  "tx.put": [(o) => etcd.transact((tx) => tx.put("a", 1, o)), [...WRITE, ...NUMBERS]],
  watch: [
    (o) => etcd.watch("a", o).close(),
    [...NAMESPACE, ...NUMBERS, { start_revision: 1 }, { noPut: true }],
  ],
  lock: [(o) => etcd.lock("l", work, o), WAIT],
  campaign: [(o) => etcd.election("e").campaign("v", work, o), WAIT],
  leader: [(o) => etcd.election("e").leader(o), []],
  observe: [
    (o) =>
      etcd
        .election("e")
        .observe(js(typeof o === "bigint" ? o : { signal: AbortSignal.abort() }))
        .next(),
    [],
  ],
  lease: [(o) => etcd.lease(5, o).then((lease) => lease.release()), []],
  enable: [(o) => etcd.auth.enable(o), WRITE],
  disable: [(o) => etcd.auth.disable(o), WRITE],
  addUser: [(o) => etcd.auth.addUser("u", {}, o), WRITE],
  removeUser: [(o) => etcd.auth.removeUser("none", o), WRITE],
  setPassword: [(o) => etcd.auth.setPassword("none", "p", o), WRITE],
  users: [(o) => etcd.auth.users(o), []],
  rolesOf: [(o) => etcd.auth.rolesOf("u", o), []],
  grant: [(o) => etcd.auth.grant("u", "r", o), WRITE],
  revoke: [(o) => etcd.auth.revoke("u", "r", o), WRITE],
  addRole: [(o) => etcd.auth.addRole("r", o), WRITE],
  removeRole: [(o) => etcd.auth.removeRole("r", o), WRITE],
  roles: [(o) => etcd.auth.roles(o), []],
  allow: [(o) => etcd.auth.allow("r", "read", "a", o), [...WRITE, ...NAMESPACE, { prefix: true }]],
  forbid: [(o) => etcd.auth.forbid("r", "a", o), [...WRITE, ...NAMESPACE, { prefix: true }]],
  members: [(o) => etcd.maintenance.members(o), []],
  status: [(o) => etcd.maintenance.status(endpoint(), o), []],
  compact: [(o) => etcd.maintenance.compact(1, o), CONDITIONAL],
  defragment: [(o) => etcd.maintenance.defragment(endpoint(), o), CONDITIONAL],
  snapshot: [
    async (o) => {
      for await (const _ of etcd.maintenance.snapshot(o));
    },
    [],
  ],
  constructor: [
    (o) => new Etcd("a:1", o).close(),
    [
      ...NAMESPACE,
      { prefix: "n/" },
      { credentials: {} },
      { ssl: true },
      { tsl: {} },
      { tls: { ca: "ca.crt" } },
      { tls: { cacert: PEM } },
      { grpc: { creds: {} } },
    ],
  ] as [(options: never) => unknown, unknown[]],
  election: [(o) => Reflect.apply(etcd.election, etcd, ["e", o]), NAMESPACE],
  "tx.get": [(o) => etcd.transact((tx) => Reflect.apply(tx.get, tx, ["a", o])), [{ revision: 1 }]],
  "tx.delete": [(o) => etcd.transact((tx) => Reflect.apply(tx.delete, tx, ["a", o])), CONDITIONAL],
};
const WITHOUT_OPTIONS = ["election", "tx.get", "tx.delete"];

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
  "%s rejects the options whose effect it would lose",
  async (name, [call, wrong]) => {
    vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => void vi.restoreAllMocks());
    const isRejected = async (options: unknown): Promise<boolean> =>
      (async () => call(js(options)))().then(
        () => false,
        (error) => error instanceof TypeError,
      );
    const { revision } = await etcd.getAll();
    const accepted: unknown[] = [];
    for (const options of WITHOUT_OPTIONS.includes(name) ? wrong : [...wrong, 7n])
      if (!(await isRejected(options))) accepted.push(options);
    expect([accepted, (await etcd.getAll()).revision]).toEqual([[], revision]);
    expect(await isRejected({ comment: "x", namespace: "", ttl: undefined, rev: null })).toBe(
      false,
    );
  },
);

test("methods work as callbacks of map, and with options that they share", async () => {
  vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => void vi.restoreAllMocks());
  const keys = ["m/1", "m/2"];
  await using lease = await etcd.lease(30);
  const shared = js({ lease, prefix: "m/", timeout: 5000 });
  for (const key of keys) await etcd.put(key, key, shared);
  const entries = await Promise.all(keys.map(js(etcd.get.bind(etcd))));
  expect(entries).toMatchObject(keys.map((text) => ({ text })));
  expect(await etcd.count(shared, shared)).toBe(2);
  expect(await Promise.all(Array.from(keys, js(etcd.get.bind(etcd))))).toEqual(entries);
  // Two concurrent `Array.fromAsync` pass these indexes.
  for (const at of [0, 0, 1, 1]) expect(await etcd.get(js(keys[at]), js(at))).toEqual(entries[at]);
  expect(await Promise.all(keys.map(js(etcd.delete.bind(etcd))))).toEqual([true, true]);
});

const channel = (channelOptions: object) => ({ grpc: { channelOptions: js(channelOptions) } });

test.each<[string, () => unknown]>([
  ["ignoring `hosts`, `username`", () => new Etcd(server, js({ hosts: [], username: "ann" }))],
  ["needs a `user`", () => new Etcd(server, { password: "secret" })],
  ["ignoring `ca`", () => new Etcd("a:1", js({ tls: { ca: PEM, authorities: PEM } }))],
  ["named `authorities`", () => new Etcd("a:1", js({ tls: { ca: PEM } }))],
  ["ignoring `ssl`", () => new Etcd("https://a:1", js({ ssl: true }))],
  ["content of a PEM file", () => new Etcd("a:1", { tls: { authorities: "ca.crt" } })],
  ["both `certificate` and `key`", () => new Etcd("a:1", { tls: { certificate: PEM } })],
  ["not encrypted", () => new Etcd("http://a:1", { tls: { authorities: PEM } })],
  ["`transport` should be", () => new Etcd(server, js({ transport: "grpc" }))],
  ["silenceTimeoutMs", () => new Etcd(server, channel({ "grpc.max_reconnect_backoff_ms": 9 }))],
  ["`timeoutMs` should be", () => etcd.put("a", 1, js({ timeoutMs: "30000" }))],
  ["with lease, timeoutMs, signal, not a number", () => etcd.put("a", 1, js(30))],
  ["ignoring `version`", () => etcd.put("a", 1, js({ version: "1.2.0" }))],
  ["ignoring `token`", () => etcd.lock("l", (lock) => etcd.put("a", 1, lock))],
  ["ignoring `limit`", () => etcd.count(js({ prefix: "a", limit: 1 }))],
  ["ignoring `label`", () => etcd.deleteAll(js({ prefix: "a", label: "all" }))],
  ["`lease` should be", () => etcd.put("a", 1, js({ lease: false }))],
  ["the TTL should be", async () => (await etcd.lease(js("30"))).release()],
  ["stored as {}", () => etcd.put("a", { error: new Error("lost") })],
])("works, with one warning (%#): %s", async (text, call) => {
  const warning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warning.mockRestore());
  await call();
  await call();
  expect(warning.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining(text)]);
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

test("the two names of an error are one class", () => {
  expect(QuotaExceededError).toBe(FullError);
});

test.each([null, ""])("the user %j is none", async (none) => {
  const anonymous = new Etcd(server, { user: js(none), password: js(none) });
  expect(await anonymous.get("absent")).toBeUndefined();
  anonymous.close();
});
