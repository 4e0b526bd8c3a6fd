// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// The main functions of the client libraries of three languages: in plain text, over TLS with
// certificates, and as a user with permissions for the test's keys only.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Permission_Type } from "../../../src/api/gen/authpb.ts";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const here = import.meta.dirname;
const TIME_MS_MAX = 60_000;
/**
 * This release of the protobuf compiler generated the library's code, which requires the slower of
 * two runtimes.
 */
const pythonEnvironment = { ...process.env, PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION: "python" };
const python = process.env["INTEROP_PYTHON"] ?? "python3";
const hasPython =
  spawnSync(python, ["-c", "import etcd3"], { env: pythonEnvironment }).status === 0;

const clients = [
  {
    name: "Go",
    words: [join(here, "../bin/go-client")],
    isHere: existsSync(join(here, "../bin/go-client")),
    missing: "the Go client is not built",
  },
  {
    name: "Node",
    words: [process.execPath, join(here, "client.mjs")],
    isHere: true,
    missing: "",
  },
  {
    name: "Python",
    words: [python, join(here, "client.py")],
    isHere: hasPython,
    missing: "Python has no etcd3 module (INTEROP_PYTHON names another Python)",
  },
];

/** Adds a user with all permissions for the test's keys, and no others. */
async function addUser(endpoint: string, keys: string): Promise<void> {
  const client = new GrpcClient(endpoint);
  for (const name of ["root", "worker"]) {
    await client.unary(AuthService.userAdd, { name, password: `${name}-password` });
    await client.unary(AuthService.roleAdd, { name });
    await client.unary(AuthService.userGrantRole, { user: name, role: name });
  }
  // The Python library keeps its locks below the last one.
  for (const prefix of [keys, `/locks/${keys}`]) {
    const [key, rangeEnd] = [Buffer.from(prefix), Buffer.from(`${prefix.slice(0, -1)}0`)];
    const perm = { permType: Permission_Type.READWRITE, key, rangeEnd };
    await client.unary(AuthService.roleGrantPermission, { name: "worker", perm });
  }
  await client.unary(AuthService.authEnable, {});
  client.close();
}

for (const { name, words, isHere, missing } of clients) {
  test.runIf(orLeftOut(isHere, missing))(
    `${name}'s client does its jobs in every way`,
    async () => {
      const authority = await TestAuthority.create("authority", tempDir());
      const member = await authority.issue("member");
      const ports = { client: await freePort(), peer: await freePort() };
      const address = `127.0.0.1:${ports.client}`;
      const server = await ServerProcess.start(etcdxCommand(), {
        ports,
        args: [
          `--listen-client-urls=http://${address},https://${address}`,
          `--cert-file=${member.certFile}`,
          `--key-file=${member.keyFile}`,
          `--trusted-ca-file=${authority.caFile}`,
          "--bcrypt-cost=4",
        ],
      });
      const run = (...more: readonly string[]): string => {
        const [program = "", ...first] = words;
        const args = [...first, "--prefix=app/", ...more];
        const options = { encoding: "utf8", timeout: TIME_MS_MAX, env: pythonEnvironment } as const;
        const { stdout, stderr } = spawnSync(program, args, options);
        return stdout.trim() || stderr.trim();
      };
      const client = await authority.issue("client");
      const secured = [
        `--endpoint=localhost:${ports.client}`,
        `--cacert=${authority.caFile}`,
        `--cert=${client.certFile}`,
        `--key=${client.keyFile}`,
      ];
      const user = ["--user=worker", "--password=worker-password"];
      expect(run(`--endpoint=${address}`)).toBe("ok");
      expect(run(...secured)).toBe("ok");
      await addUser(server.endpoint, "app/");
      expect(run(...secured, ...user)).toBe("ok");
      await server.dispose();
    },
  );
}
