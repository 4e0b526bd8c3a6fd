// SPDX-License-Identifier: Apache-2.0

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { globSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { freePort } from "../support/harness/free-port.ts";
import { tempDir } from "../support/harness/temp-dir.ts";

const python = process.env["INTEROP_PYTHON"] ?? "python3";
const [initdb] = globSync("/usr/lib/postgresql/*/bin/initdb");
/** PostgreSQL does not run as root, so root gets another user ID in a namespace. */
const AS_USER =
  process.getuid?.() === 0 ? ["unshare", "--map-user=65534", "--map-group=65534"] : [];
const PATRONI = [...AS_USER, python, "-m", "patroni"];

/** The shortest lease of a primary that Patroni accepts. */
export const TTL_SECONDS = 20;

export function hasPatroni(): boolean {
  return initdb !== undefined && spawnSync("env", [...PATRONI, "--version"]).status === 0;
}

/** A PostgreSQL server under Patroni, until the test has finished. Unless `listsMembers`, it uses only this endpoint. */
export async function startPatroni(name: string, endpoint: string, { listsMembers = false } = {}) {
  const directory = tempDir();
  const [api, database] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const config = {
    scope: "test",
    name,
    restapi: { listen: api, connect_address: api },
    etcd3: { host: endpoint, use_proxies: !listsMembers },
    watchdog: { mode: "off" },
    bootstrap: { dcs: { ttl: TTL_SECONDS, loop_wait: 1, retry_timeout: 5 } },
    postgresql: {
      listen: database,
      connect_address: database,
      bin_dir: dirname(initdb ?? ""),
      data_dir: join(directory, "data"),
      pgpass: join(directory, "pgpass"),
      authentication: { superuser: { username: "admin" }, replication: { username: "replica" } },
      parameters: { unix_socket_directories: directory },
    },
  };
  const file = join(directory, "patroni.yml");
  writeFileSync(file, JSON.stringify(config));
  const child = spawn("env", [...PATRONI, file], { stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log += text;
  });
  const exited = once(child, "exit");
  /** Also stops PostgreSQL, and gives up the role of the primary. */
  const stop = async (): Promise<void> => {
    child.kill("SIGTERM");
    await exited;
  };
  onTestFinished(stop);
  return {
    stop,
    log: () => log,
    is: async (role: "primary" | "replica") => (await fetch(`http://${api}/${role}`)).ok,
  };
}
