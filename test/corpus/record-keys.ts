// SPDX-License-Identifier: Apache-2.0
//
// Real Patroni with edits of its configuration, beside the writes that APISIX's Admin API makes.

import { execFile, spawn } from "node:child_process";
import { globSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { freePort } from "../support/harness/free-port.ts";
import type { Stage } from "./record-kubernetes.ts";
import type { Command } from "./recording.ts";
import { stopping, until } from "./watched-etcd.ts";

const ROUNDS = 6;
const PAUSE_MS = { usual: 4000, long: 23_000 };
const CONFIG_KEY = "/service/pg/config";
/** PostgreSQL does not run as root, so root gets another user ID in a namespace. */
const AS_USER =
  process.getuid?.() === 0 ? ["unshare", "--map-user=65534", "--map-group=65534"] : [];

const run = promisify(execFile);

export async function recordKeys(stage: Stage): Promise<Command[]> {
  const { etcd, random } = stage;
  const commands: Command[] = [];
  const note = async (text: string, revisions: number[], actor: Command["actor"] = "person") => {
    console.log(text);
    commands.push({ text, actor, revisions });
    await sleep(random.chance(15) ? PAUSE_MS.long : PAUSE_MS.usual);
  };
  const admin = async (method: "put" | "deleterange", paths: readonly string[]) => {
    const revisions: number[] = [];
    for (const path of paths) {
      const value = btoa(JSON.stringify({ id: path, update_time: Math.floor(Date.now() / 1000) }));
      const key = btoa(`/apisix/${path}`);
      revisions.push(await etcd.call(method, method === "put" ? { key, value } : { key }));
    }
    return revisions;
  };
  const patroni = await startPatroni(stage);
  await note(
    "apisix init_etcd",
    await admin("put", ["routes/", "upstreams/", "routes/site"]),
    "setup",
  );
  const bootstrap = etcd.writes.map(({ revision }) => revision);
  commands.push({ text: "patroni bootstrap", actor: "setup", revisions: bootstrap });
  for (let round = 0; round < ROUNDS; round++) {
    const routes = [1, 2, 3].map((at) => `routes/${round}${at}`);
    await note(`create upstream ${round}`, await admin("put", [`upstreams/${round}`]));
    await note(`create ${routes.join(" ")}`, await admin("put", routes));
    const before = await etcd.revision();
    await patroni.edit(`ttl=${31 + round}`);
    const edit = () => etcd.writes.find((it) => it.revision > before && it.key === CONFIG_KEY);
    await until("the edit", async () => edit() !== undefined);
    await note(`patronictl edit-config -s ttl=${31 + round}`, [edit()?.revision ?? 0]);
    await note("edit upstream 0", await admin("put", ["upstreams/0"]));
    await note(`edit ${routes[0]}`, await admin("put", routes.slice(0, 1)));
    const deleted = routes.slice(round % 2 === 0 ? 0 : 2);
    await note(`delete ${deleted.join(" ")}`, await admin("deleterange", deleted));
    // One script makes a new upstream and points a route to it. Some also remove the old one.
    const moved = await admin("put", [`upstreams/${round}b`, "routes/site"]);
    const pruned = await admin("deleterange", round % 2 === 1 ? [`upstreams/${round - 1}b`] : []);
    await note(`move routes/site to upstreams/${round}b`, [...moved, ...pruned]);
  }
  return commands;
}

/** Its database gets writes all the time, so Patroni keeps writing its key `status`. */
async function startPatroni({ etcd, directory, stack }: Stage) {
  const programs = dirname(globSync("/usr/lib/postgresql/*/bin/initdb")[0] ?? "");
  const [api, port] = [`127.0.0.1:${await freePort()}`, await freePort()];
  const config = {
    scope: "pg",
    name: "pg1",
    restapi: { listen: api, connect_address: api },
    etcd3: { host: new URL(etcd.url).host },
    watchdog: { mode: "off" },
    bootstrap: { dcs: { ttl: 30, loop_wait: 5, retry_timeout: 5 } },
    postgresql: {
      listen: `127.0.0.1:${port}`,
      connect_address: `127.0.0.1:${port}`,
      bin_dir: programs,
      data_dir: join(directory, "data"),
      pgpass: join(directory, "pgpass"),
      authentication: { superuser: { username: "admin" }, replication: { username: "replica" } },
      parameters: { unix_socket_directories: directory },
    },
  };
  const file = join(directory, "patroni.yml");
  writeFileSync(file, JSON.stringify(config));
  stack.use(stopping(spawn("env", [...AS_USER, "patroni", file], { stdio: "ignore" }), "SIGTERM"));
  await until("Patroni", async () => (await fetch(`http://${api}/primary`)).ok);
  const login = ["-h", "127.0.0.1", "-p", `${port}`, "-U", "admin", "postgres"];
  const writer = spawn(join(programs, "psql"), login, { stdio: ["pipe", "ignore", "ignore"] });
  writer.stdin.end("create table t (a int);\ninsert into t values (1) \\watch 2\n");
  stack.use(stopping(writer, "SIGKILL"));
  return {
    edit: (setting: string) =>
      run("patronictl", ["-c", file, "edit-config", "--force", "-s", setting]),
  };
}
