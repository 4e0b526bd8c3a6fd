// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Runs the commands of unit files as systemd does.

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { ownProgram, ServiceProcess } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const ownUnit = join(import.meta.dirname, "../../../deploy/etcdx.service");
const debianUnit = "/lib/systemd/system/etcd.service";

/** All values of a setting in a unit, in order. */
function settings(unit: string, name: string): string[] {
  const lines = readFileSync(unit, "utf8").split("\n");
  return lines
    .filter((line) => line.startsWith(`${name}=`))
    .map((line) => line.slice(name.length + 1));
}

async function urls(form: (name: string, url: string) => string): Promise<[number, string[]]> {
  const [client, peer] = [await freePort(), await freePort()];
  const ports = Object.entries({
    "listen-client-urls": client,
    "advertise-client-urls": client,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
  });
  return [client, ports.map(([name, port]) => form(name, `http://127.0.0.1:${port}`))];
}

async function quotaOf(port: number): Promise<number> {
  const client = new GrpcClient(`127.0.0.1:${port}`);
  try {
    return (await client.unary(MaintenanceService.status, {})).dbSizeQuota;
  } finally {
    client.close();
  }
}

test("our unit starts a member, and its reload takes over what has changed in the file", async () => {
  const folder = tempDir();
  const path = join(folder, "etcdx.yml");
  const [port, peer] = [await freePort(), await freePort()];
  // The file that we ship, for a cluster of one on this machine.
  const file = readFileSync(join(import.meta.dirname, "../../../deploy/etcdx.yml"), "utf8")
    .replace(/^(initial-cluster: n1=[^,]*).*$/m, "$1")
    .replace(/,http:\/\/localhost:2379$/m, "")
    .replaceAll("10.0.0.1:2379", `127.0.0.1:${port}`)
    .replaceAll("10.0.0.1:2380", `127.0.0.1:${peer}`)
    .replaceAll("/var/lib/etcdx", folder);
  const configure = (...lines: readonly string[]): void =>
    writeFileSync(path, `${file}${lines.join("\n")}\n`);
  const commands = (name: string): string[][] =>
    settings(ownUnit, name).map((command) =>
      (command.match(/(?<=")[^"]+(?=")|[^ "]+/g) ?? []).flatMap((word) => {
        if (word === "/opt/etcdx/bin/etcdx") return ownProgram("etcdx");
        return word.replace("/etc/etcdx.yml", path);
      }),
    );
  configure("quota-backend-bytes: 100000000");
  const [start = []] = commands("ExecStart");
  const service = await ServiceProcess.start(start);
  expect(await quotaOf(port)).toBe(100_000_000);

  configure("quota-backend-bytes: 200000000", "log-level: warn", "snapshot-count: 7");
  for (const [program = "", ...words] of commands("ExecReload")) {
    const given = words.map((word) => word.replace("$MAINPID", String(service.pid)));
    execFileSync(program, given, { stdio: "pipe" });
  }
  await service.logged("only take effect after a restart");
  expect(service.log).toContain('"options":["snapshot-count"]');
  expect(await quotaOf(port)).toBe(200_000_000);

  expect(await service.stop()).toBe("SIGTERM");
  expect(await service.told()).toEqual({ text: "STOPPING=1", pid: service.pid });
  expect(service.log, "the level is that of the new file").not.toContain("shutting down");
});

test.runIf(orLeftOut(existsSync(debianUnit), "Debian's etcd-server is not installed"))(
  "Debian's unit starts a member as it is, with its places in the file of defaults",
  async () => {
    const folder = tempDir();
    const variables = settings(debianUnit, "Environment").map((text) =>
      text.replace("%H", hostname()).replace("/var/lib/etcd", folder),
    );
    const [, places] = await urls(
      (name, url) => `ETCD_${name.toUpperCase().replaceAll("-", "_")}=${url}`,
    );
    const environment = Object.fromEntries(
      [...variables, ...places].map((text) => [text.split("=")[0], text.replace(/^\w+=/, "")]),
    );
    const [command = ""] = settings(debianUnit, "ExecStart");
    expect(command).toBe("/usr/bin/etcd $DAEMON_ARGS");
    const service = await ServiceProcess.start(ownProgram("etcd"), { environment });
    expect(existsSync(join(folder, "default/member"))).toBe(true);
    expect(await service.stop()).toBe("SIGTERM");
  },
);
