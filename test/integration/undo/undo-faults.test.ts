// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import type { Etcd } from "../../../src/library/client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { ownProgram } from "../../support/harness/service-process.ts";
import { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { archivedCluster, PATIENT } from "../backups/archived-cluster.ts";
import { restored } from "../backups/archived-member.ts";

const thorough = test.runIf(orLeftOut(isThorough, "faults of three members need THOROUGH=1"));
const KEYS = 100;
const VALUE = "v".repeat(1000);
/** More than the writes in flight, and less than all: some are done, and some not begun. */
const INTERRUPTED_AFTER_BYTES = 40_000;

/** Fills and deletes a prefix, and then writes one of its keys again. */
async function mistake({ client }: Etcd, prefix: string) {
  const options = { deadlineMs: Date.now() + 60_000 };
  const { ID: lease } = await client.call(LeaseService.leaseGrant, { TTL: 600 }, options);
  const keys = Array.from({ length: KEYS }, (_, at) => `${prefix}${at + KEYS}`);
  const puts = [
    ...keys.map((key) => ({ key, value: VALUE, lease })),
    { key: `${prefix}later`, value: "old" },
    { key: `${prefix}lock/${lease.toString(16)}`, lease },
  ];
  const success = puts.map((requestPut) => ({ requestPut }));
  const good = (await client.call(KVService.txn, { success }, options)).header?.revision ?? 0;
  const range = { key: prefix, rangeEnd: `${prefix}~` };
  await client.call(KVService.deleteRange, range, options);
  await client.call(KVService.put, { key: `${prefix}later`, value: "new" }, options);
  const state = async (other: Etcd) => {
    const reading = { deadlineMs: Date.now() + 60_000, repeatable: true };
    const { kvs } = await other.client.call(KVService.range, range, reading);
    return kvs.map(({ key, value, lease, version }) =>
      [Buffer.from(key), Buffer.from(value), lease, version].join(" "),
    );
  };
  // Version 1: however often the command is repeated, it writes each key once.
  const undone = [...keys.map((key) => `${key} ${VALUE} ${lease} 1`), `${prefix}later new 0 1`];
  return {
    good,
    last: good + 2,
    undo: `undo --prefix ${prefix} --to ${good} --yes`,
    state,
    undone,
  };
}

function start(line: string, endpoint: string) {
  const [program = "", ...words] = [...ownProgram("etcdx"), "ctl", ...line.split(" "), ...PATIENT];
  const child = spawn(program, [...words, `--endpoints=${endpoint}`], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let stderr = "";
  child.stderr.on("data", (bytes) => {
    stderr += bytes;
  });
  return { child, ended: once(child, "close").then(([code]) => ({ code, stderr })) };
}

thorough(
  "an interrupted undo is finished by repeating it",
  async () => {
    const { cluster, etcd, repeated, roles } = await archivedCluster();
    const [leader, survivor] = await roles();
    for (const [direction, fault] of [
      ["requests", "killed client"],
      ["responses", "killed client"],
      ["responses", "lost connection"],
      ["responses", "killed leader"],
    ] as const) {
      const { undo, state, undone } = await mistake(
        etcd(survivor),
        `/${direction}-${fault.replace(" ", "-")}/`,
      );
      using relay = await TcpRelay.open(cluster.endpoints[leader] ?? "");
      const reached = relay.dropAfter(INTERRUPTED_AFTER_BYTES, direction);
      const { child, ended } = start(undo, relay.endpoint);
      expect(await Promise.race([reached, ended])).toBeUndefined();
      if (fault === "killed client") child.kill("SIGKILL");
      if (fault === "killed leader") await cluster.kill(leader);
      relay[Symbol.dispose]();
      const advice = { code: 1, stderr: expect.stringContaining("repeat the command to finish") };
      expect(await ended).toMatchObject(fault === "killed client" ? { code: null } : advice);

      const { length } = await cluster.until("a read", () => state(etcd(survivor)));
      expect([length > 1, length < KEYS], `${fault}: ${length} keys`).toEqual([true, true]);
      await repeated(cluster.endpoints, undo);
      expect(await state(etcd(survivor)), fault).toEqual(undone);
    }
  },
  240_000,
);

thorough(
  "a signal ends an undo with the command that takes it back, and the loss of a member does not end it",
  async () => {
    const { cluster, etcd, roles } = await archivedCluster();
    const [leader, survivor] = await roles();
    const [lost = "", lasting = ""] = [leader, survivor].map((at) => cluster.endpoints[at]);
    const { undo, state, undone } = await mistake(etcd(survivor), "/app/");
    const deleted = await state(etcd(survivor));

    using relay = await TcpRelay.open(lost);
    const reached = relay.dropAfter(INTERRUPTED_AFTER_BYTES, "responses");
    const { child, ended } = start(undo, relay.endpoint);
    expect(await Promise.race([reached, ended])).toBeUndefined();
    child.kill("SIGINT");
    // The writes in flight are sent again, so that the command learns their revisions.
    void relay.dropAfter(Infinity, "responses");
    relay.reset();
    const { code, stderr } = await ended;
    expect([code, stderr]).toEqual([1, expect.stringContaining("interrupted")]);
    const { length } = await state(etcd(survivor));
    expect([length > 1, length < KEYS], `${length} keys`).toEqual([true, true]);
    const rollback = /To take this back: etcdx (undo --revisions \S+)/.exec(stderr)?.[1];
    expect(await start(`${rollback} --yes`, lasting).ended).toEqual({ code: 0, stderr: "" });
    expect(await state(etcd(survivor))).toEqual(deleted);

    // Each of the two endpoints gets half of the writes.
    const inFlight = relay.dropAfter(INTERRUPTED_AFTER_BYTES / 2, "responses");
    const whole = start(`${undo} --deleted`, `${relay.endpoint},${lasting}`).ended;
    expect(await Promise.race([inFlight, whole])).toBeUndefined();
    await cluster.kill(leader);
    relay[Symbol.dispose]();
    expect(await whole).toEqual({ code: 0, stderr: "" });
    expect(await state(etcd(survivor))).toEqual(undone);
  },
  240_000,
);

thorough(
  "with a silent leader among the endpoints, the others archive, and undo works",
  async () => {
    const { cluster, etcd, repeated, roles, backups, archived, signal } = await archivedCluster();
    const [silent, survivor] = await roles();
    await Promise.all([silent, survivor].map((at) => archived(at, 1)));
    signal(silent, "SIGSTOP");
    await cluster.until("a new leader", () => etcd(survivor).put("probe", "", { timeoutMs: 2000 }));
    const { good, last, undo, state, undone } = await mistake(etcd(survivor), "/app/");
    await repeated(
      cluster.endpoints.slice(survivor, survivor + 1),
      `compaction ${last} ${PATIENT.join(" ")}`,
    );
    await archived(survivor, last);

    // The silent member's archive is behind, which must not pass for an empty history.
    const endpoints = [silent, survivor].map((at) => cluster.endpoints[at] ?? "");
    const { ended } = start(`${undo} --from ${backups(silent)}`, endpoints.join());
    expect(await ended).toEqual({ code: 1, stderr: expect.stringContaining("another member's") });
    await repeated(endpoints, `${undo} --from ${backups(survivor)}`);
    expect(await state(etcd(survivor))).toEqual(undone);

    signal(silent, "SIGCONT");
    await archived(silent, last + KEYS);
    const member = await restored("--from", backups(silent), `--to=${good}`);
    expect(await state(member.etcd)).toHaveLength(KEYS + 2);
  },
  240_000,
);
