// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:http2";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { type CertificateFiles, TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const [a, b, v] = ["a", "b", "v"].map((each) => Buffer.from(each).toString("base64"));
let server: ServerProcess;

async function start(...args: string[]): Promise<ServerProcess> {
  const command = etcdxCommand();
  return ServerProcess.start(command, { args });
}

beforeAll(async () => {
  server = await start("--bcrypt-cost=4");
});
afterAll(() => server.dispose());

function post(path: string, body: unknown, headers: Record<string, string> = {}) {
  const sent = { method: "POST", body: JSON.stringify(body), headers };
  return fetch(`${server.url}/v3/${path}`, sent);
}

/** Returns the lines of a streamed answer, one by one. */
async function linesOf(path: string, body: unknown): Promise<() => Promise<unknown>> {
  const leaving = new AbortController();
  onTestFinished(() => leaving.abort());
  const answer = await fetch(`${server.url}/v3/${path}`, {
    ...{ method: "POST", body: JSON.stringify(body), signal: leaving.signal },
  });
  const input = Readable.fromWeb(answer.body as never).on("error", () => {});
  const lines = createInterface({ input })[Symbol.asyncIterator]();
  return async () => JSON.parse(String((await lines.next()).value));
}

test("a watch over one request tells each event at once", async () => {
  const next = await linesOf("watch", { create_request: { key: a } });
  expect(await next()).toMatchObject({ result: { created: true } });
  for (const value of [v, b]) {
    await post("kv/put", { key: a, value });
    expect(await next()).toMatchObject({ result: { events: [{ kv: { key: a, value } }] } });
  }
});

test("invalid JSON after valid requests gets an error after their answers", async () => {
  for (const path of ["lease/keepalive", "watch"]) {
    const good = path === "watch" ? { create_request: { key: a } } : { ID: 5 };
    const body = `${JSON.stringify(good).repeat(3)}}`;
    const answer = await fetch(`${server.url}/v3/${path}`, { method: "POST", body });
    const lines = (await answer.text()).trim().split("\n");
    expect(lines.map((line) => Object.keys(JSON.parse(line))[0])).toEqual([
      ...["result", "result", "result", "error"],
    ]);
  }
});

test("an answer of many megabytes comes whole", async () => {
  const keys = Array.from({ length: 30 }, (_, at) => Buffer.from(`large${at}`).toString("base64"));
  const value = (at: number): string => Buffer.alloc(300_000, 97 + (at % 26)).toString("base64");
  for (const [at, key] of keys.entries()) await post("kv/put", { key, value: value(at) });
  const range = { key: Buffer.from("large").toString("base64"), range_end: "bGFyZ2Y=" };
  const answer = await post("kv/range", range);
  const { kvs, count } = (await answer.json()) as {
    kvs: { key: string; value: string }[];
    count: string;
  };
  expect(count).toBe("30");
  const isWhole = kvs.every((pair) => pair.value === value(keys.indexOf(pair.key)));
  expect([kvs.length, isWhole]).toEqual([30, true]);
});

test("a WebSocket takes requests and gives answers one by one", async () => {
  const socket = new WebSocket(`${server.url.replace("http", "ws")}/v3/watch`);
  onTestFinished(() => socket.terminate());
  await once(socket, "open");
  for (const key of [a, b]) {
    const answered = once(socket, "message");
    socket.send(JSON.stringify({ create_request: { key } }));
    expect(JSON.parse(String((await answered)[0]))).toMatchObject({ result: { created: true } });
  }
  const told = once(socket, "message");
  await post("kv/put", { key: b, value: v });
  expect(JSON.parse(String((await told)[0])).result).toMatchObject({ watch_id: "1" });
});

test("without the gateway there is nothing below its paths", async () => {
  const plain = await start("--enable-grpc-gateway=false");
  const answer = await fetch(`${plain.url}/v3/kv/range`, { method: "POST", body: "{}" });
  await plain.dispose();
  expect([answer.status, await answer.text()]).toEqual([404, "404 page not found\n"]);
});

test("whoever calls is its own token or certificate, and nothing else", async () => {
  const directory = tempDir();
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const authority = await TestAuthority.create("ca", directory);
  const { certFile, keyFile } = await authority.issue("server");
  const port = await freePort();
  const ports = { client: await freePort(), peer: await freePort() };
  const urls = `http://127.0.0.1:${ports.client},https://127.0.0.1:${port}`;
  const tls = [
    "--cert-file",
    certFile,
    "--key-file",
    keyFile,
    "--trusted-ca-file",
    authority.caFile,
  ];
  const command = etcdxCommand();
  const secured = await ServerProcess.start(command, {
    ports,
    args: ["--bcrypt-cost=4", "--client-cert-auth", ...tls, "--listen-client-urls", urls],
  });
  onTestFinished(() => secured.dispose());
  const askPlain = async (path: string, body: unknown): Promise<void> => {
    const sent = { method: "POST", body: JSON.stringify(body) };
    expect((await fetch(`${secured.url}/v3/${path}`, sent)).status).toBe(200);
  };
  for (const name of ["root", "alice"]) await askPlain("auth/user/add", { name, password: name });
  await askPlain("auth/role/add", { name: "a" });
  await askPlain("auth/role/grant", { name: "a", perm: { permType: "READWRITE", key: a } });
  await askPlain("auth/user/grant", { user: "alice", role: "a" });
  await askPlain("auth/user/grant", { user: "root", role: "root" });
  await askPlain("auth/enable", {});

  const as = (files: CertificateFiles) => async (key: string | undefined, token?: string) => {
    const [cert, key_] = [readFileSync(files.certFile), readFileSync(files.keyFile)];
    const ca = readFileSync(authority.caFile);
    const session = connect(`https://127.0.0.1:${port}`, { ca, cert, key: key_ });
    const headers = { ":method": "POST", ":path": "/v3/kv/put" };
    const own = token === undefined ? {} : { authorization: token };
    const stream = session.request({ ...headers, ...own });
    const answered = once(stream, "response");
    stream.end(JSON.stringify({ key }));
    await text(stream);
    session.close();
    return (await answered)[0][":status"];
  };
  const alice = as(await authority.issue("alice"));
  expect([await alice(a), await alice(b), await alice(a, "none")]).toEqual([200, 403, 401]);
  expect(await as(await authority.issue("mallory"))(a)).toBe(403);
});

test("a web page of another origin can neither read nor write, unless --cors names it", async () => {
  const [key, origin] = [Buffer.from("from a page").toString("base64"), "https://site.example"];
  const rejected = await post("kv/put", { key }, { origin });
  expect([rejected.status, await rejected.text()]).toEqual([
    403,
    expect.stringContaining(`--cors=${origin}:443`),
  ]);
  expect(await (await post("kv/range", { key })).json()).not.toHaveProperty("kvs");
  const socket = new WebSocket(`ws://${server.endpoint}/v3/watch`, { origin });
  expect(String((await once(socket, "error"))[0])).toContain("403");
  const rebound = `site.example:${server.ports.client}`;
  const headers = { host: rebound, origin: `http://${rebound}` };
  const call = request(`${server.url}/v3/kv/put`, { method: "POST", headers }).end("{}");
  expect((await once(call, "response"))[0].resume().statusCode).toBe(403);
  expect((await post("kv/put", { key }, { origin: server.url })).status).toBe(200);

  const open = await start(`--cors=${origin}:443`);
  onTestFinished(() => open.dispose());
  const allowed = await fetch(`${open.url}/version`, { headers: { origin } });
  expect(allowed.headers.get("access-control-allow-origin")).toBe(origin);
});

test("the command line is served and logged without its credentials", async () => {
  const backups = [`--backup-dir=${tempDir()}`, "--backup-command=TOKEN=secret-1 true"];
  const member = await start("--enable-pprof", ...backups, "-discovery-password", "secret-2");
  onTestFinished(() => member.dispose());
  for (const path of ["vars", "pprof/cmdline"]) {
    const page = await (await fetch(`${member.url}/debug/${path}`)).text();
    expect(page).toContain("--backup-command=***");
    expect(page + member.log).not.toContain("secret-");
  }
});

test("a grant that would leave the permission to write is rejected", async () => {
  await post("auth/role/add", { name: "narrowed" });
  const grant = async (perm: object) =>
    (await post("auth/role/grant", { name: "narrowed", perm })).text();
  await grant({ permType: "READ", key: a });
  await grant({ permType: "READWRITE", key: a, range_end: b });
  expect(await grant({ permType: "READ", key: a, range_end: b })).toContain("revoke-permission");
  await post("auth/role/revoke", { role: "narrowed", key: a, range_end: b });
  await grant({ permType: "READ", key: a, range_end: b });
  const { perm } = (await (await post("auth/role/get", { role: "narrowed" })).json()) as {
    perm: object;
  };
  expect(perm).toEqual([{ key: a }, { key: a, range_end: b }]);
});
