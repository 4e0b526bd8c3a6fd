// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../src/library/client.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { HISTORY } from "./fake-cluster.ts";
import { storedObject } from "./kubernetes-object.ts";
import { wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

async function start() {
  const server = await startEtcd();
  const connect = () => new Client({ endpoints: [...server.clientUrls] });
  const client = connect();
  const call = client.call.bind(client);
  const access = { call, members: () => [{ name: "n1", call }], connect, username: undefined };
  const top = new Top({
    state: wellCluster(),
    round: () => Promise.resolve(),
    screens: (changed) => furtherScreens({ ...access, changed }, HISTORY),
    allowsChanges: true,
  });
  const screen = new TerminalScreen(top, { columns: 80, rows: 24 });
  onTestFinished(async () => {
    screen.close();
    client.close();
    await server.stop();
  });
  const play = screen.play.bind(screen);
  const put = (key: string, value: string) =>
    call(KVService.put, { key: Buffer.from(key), value: Buffer.from(value) });
  const remove = (key: string) => call(KVService.deleteRange, { key: Buffer.from(key) });
  const get = async (key: string) => {
    const { kvs } = await call(KVService.range, { key: Buffer.from(key) });
    return kvs[0] && Buffer.from(kvs[0].value).toString();
  };
  return { call, play, put, remove, get };
}

test("the versions of a key show what each changed, and one comes back", async () => {
  const { play, put, remove, get } = await start();
  for (const level of ["info", "debug"]) await put("config", `{"log":"${level}","port":1}`);
  await remove("config");
  await put("config", "off");
  await play("2", "> config");
  expect(await play("h", "+ off")).toMatch(/> \d\d:\d\d:\d\d +5 {2}version 1, 3 B +│ \+ off/);
  await play("j", " 4  deleted");
  const third = await play("j", '+   "log": "debug",');
  expect(third).toContain('-   "log": "info",');
  await play("r", "Give config its value of revision 3 back?");
  await play("y", "restored config to revision 3");
  expect(await get("config")).toBe('{"log":"debug","port":1}');
});

test("a folder shows its latest changes, also where the history was compacted", async () => {
  const { call, play, put, remove, get } = await start();
  await put("app/old", "1");
  await put("app/level", "info");
  await call(KVService.compact, { revision: 3 });
  await put("app/level", "debug");
  await put("other", "2");
  await remove("app/old");
  await play("2", "> app/");
  const text = await play("h", "- 1");
  expect(text).toMatch(/> \d\d:\d\d:\d\d +6 {2}- old +│ - 1\n.* 4 {2}~ level +│\n/);
  expect(text).toContain("revisions before 3 were compacted");
  expect(await play("j", "+ debug")).toContain("- info");
  await play("k", "- 1");
  await play("r", "Give app/old its value of revision 5 back?");
  await play("n", "app/");
  await put("app/old", "3");
  await play("\x1b", "> app/");
  await play("h", "+ 3");
  await play("jr", "Delete app/old?");
  await play("y", "restored app/old to revision 6");
  expect(await get("app/old")).toBeUndefined();
});

test("bringing back a deletion destroys nothing that an undo would leave", async () => {
  const { play, put, remove, get } = await start();
  const key = "/registry/secrets/shop/key";
  const metadata = { uid: "u", annotations: { "helm.sh/resource-policy": "keep" } };
  const kept = JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata });
  await put(key, "old");
  await remove(key);
  await put(key, kept);
  await play("2", "> /");
  await play("h", "what each changed");
  await play("jr", `Delete ${key}?`);
  await play("y", "not changed: Helm would keep it");
  expect(await get(key)).toBe(kept);
});

test("an object that comes back names the program that will write it again", async () => {
  const { play, put } = await start();
  const key = "/registry/configmaps/shop/c";
  for (const time of ["2027-01-01T00:00:00Z", "2027-01-02T00:00:00Z"]) {
    const metadata = { uid: "u", managedFields: [{ manager: "kustomize-controller", time }] };
    await put(key, JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata }));
  }
  await play("2", "> /");
  await play("h", "what each changed");
  await play("jr", `Give ${key} its value`);
  await play("y", "restored, but Flux manages ConfigMap shop/c");
});

test("a search selects a key that is newer than the list", async () => {
  const { play, put } = await start();
  await put("alpha", "1");
  await play("2", "> alpha");
  await put("omega", "2");
  await play("/omega\r", "> omega");
  await play("d", "Delete omega?");
});

test("a change far down in a long value is in sight, and a long change scrolls", async () => {
  const { play, put } = await start();
  const lines = Array.from({ length: 100 }, (_, at) => `line ${at}`);
  await put("config", lines.join("\n"));
  await put("config", lines.with(80, "changed").join("\n"));
  await play("2", "> config");
  expect(await play("h", "+ changed")).toMatch(/@ 77 unchanged lines.*- line 80/s);
  expect(await play("j", "more rows")).toContain("J scroll down");
  expect(await play("J".repeat(20), "+ line 99")).not.toContain("more rows");
  await play("K".repeat(20), "+ line 0");
});

test("the history of a Secret hides its data until x is pressed", async () => {
  const { call, play } = await start();
  for (const password of ["first", "second"]) {
    const value = storedObject({ kind: "Secret", apiVersion: "v1", data: { password } });
    await call(KVService.put, { key: Buffer.from("db"), value });
  }
  await play("2", "> db");
  await play("h", "+   password: (hidden, changed)");
  await play("x", "+   password: second");
});
