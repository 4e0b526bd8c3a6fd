// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Three members switch to another certificate authority while clients write: the files are
// replaced, without any restart.

import { mkdtempSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import {
  type CertificateFiles,
  RenewableFiles,
  TestAuthority,
} from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const MEMBERS = 3;
const CLIENTS = 20;
/** Puts of one client over one connection before it reconnects. */
const PUTS_PER_CONNECTION = 10;
const PUT_GAP_MS = 40;
const UNAVAILABLE = 14;
/** More than a second, as members check their files at most once a second. */
const STEP_MS = 3000;

const key = new TextEncoder().encode("renewal");

function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
  });
}

/** The client library accepts no IP addresses when it verifies a certificate. */
function named(endpoint: string): string {
  return endpoint.replace("127.0.0.1", "localhost");
}

/** A client with the members' own files, as they are now. */
function connect(files: RenewableFiles, endpoint: string): GrpcClient {
  const [ca, ownKey, cert] = [files.caFile, files.keyFile, files.certFile].map((path) =>
    readFileSync(path),
  );
  return new GrpcClient(named(endpoint), credentials.createSsl(ca ?? null, ownKey, cert));
}

/** Replaces all files at once, as Kubernetes does: a member that sees half a change logs an error. */
function publish(link: string, member: CertificateFiles, ...trusted: TestAuthority[]): void {
  const folder = mkdtempSync(`${link}-`);
  const files = new RenewableFiles(folder);
  files.trust(...trusted);
  files.show(member);
  symlinkSync(folder, `${link}.new`);
  renameSync(`${link}.new`, link);
}

test("members change their certificate authority without a restart", async () => {
  const directory = tempDir();
  const [old, next] = [
    await TestAuthority.create("old", directory),
    await TestAuthority.create("next", directory),
  ];
  const [first, second] = [await old.issue("member"), await next.issue("member")];
  const link = join(directory, "current");
  const files = new RenewableFiles(link);
  publish(link, first, old);
  const ours = etcdxCommand();
  const commands = new Array<ServerCommand>(MEMBERS).fill(ours);
  const cluster = await TestCluster.start(commands, directory, { security: files });
  const members = cluster.processes;
  const failures = new Map<unknown, number>();
  let puts = 0;
  let isOver = false;
  const write = async (number: number): Promise<void> => {
    for (let round = number; !isOver; round++) {
      const client = connect(files, members[round % MEMBERS]?.endpoint ?? "");
      for (let count = 0; count < PUTS_PER_CONNECTION && !isOver; count++) {
        await client.unary(KVService.put, { key }).then(
          () => puts++,
          (error: { code?: number }) =>
            failures.set(error.code, (failures.get(error.code) ?? 0) + 1),
        );
        await pause(PUT_GAP_MS);
      }
      client.close();
    }
  };
  const writers = Array.from({ length: CLIENTS }, (_, number) => write(number));
  const steps = [
    () => publish(link, first, old, next),
    () => publish(link, second, old, next),
    () => publish(link, second, next),
  ];
  for (const step of steps) {
    await pause(STEP_MS);
    step();
  }
  await pause(STEP_MS);
  isOver = true;
  await Promise.all(writers);
  expect([...failures.keys()].filter((code) => code !== UNAVAILABLE)).toEqual([]);
  expect(puts).toBeGreaterThan(CLIENTS * steps.length);

  // Certificates of the old authority are refused now.
  const late = await old.issue("late");
  const [ca, ownKey, cert] = [files.caFile, late.keyFile, late.certFile].map((path) =>
    readFileSync(path),
  );
  for (const member of members) {
    const client = new GrpcClient(
      named(member.endpoint),
      credentials.createSsl(ca ?? null, ownKey, cert),
    );
    const put = client.unary(KVService.put, { key }, { deadlineMs: 2000 });
    await expect(put).rejects.toThrow();
    client.close();
    expect(member.log).not.toContain("cannot load the new certificates");
  }
  await cluster.dispose();
});
