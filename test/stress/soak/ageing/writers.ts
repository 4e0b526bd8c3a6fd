// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import type { Etcd } from "../../../../src/library/client/etcd.ts";
import type { KubeApiserver, KubeObject } from "../../../support/harness/kube-apiserver.ts";

const NAMESPACE = "/api/v1/namespaces/default";
/** A write that has timed out must not be applied after the next one to its slot, a minute later. */
const SLOTS = 300;
const GAP_MS = 200;
const FILLER = "x".repeat(4000);

/** Numbered slots that each hold a number; 0 if they were never written. */
export interface Slots {
  readonly name: string;
  read(slot: number): Promise<number>;
  write(slot: number, count: number, isNew: boolean): Promise<unknown>;
}

export function etcdSlots(etcd: Etcd, prefix: string): Slots {
  return {
    name: prefix,
    read: async (slot) => Number.parseInt((await etcd.get(`${prefix}${slot}`))?.text ?? "0", 10),
    write: (slot, count) => etcd.put(`${prefix}${slot}`, `${count}${FILLER}`),
  };
}

/** ConfigMaps. Each write also creates an event, which expires with its lease. */
export function kubeSlots(api: KubeApiserver, prefix: string): Slots {
  const path = `${NAMESPACE}/configmaps`;
  return {
    name: `${path}/${prefix}`,
    read: (slot) =>
      api.call<KubeObject>("GET", `${path}/${prefix}${slot}`).then(
        ({ data }) => Number(data?.["count"]),
        (error: Error) => (error.message.includes(": 404 ") ? 0 : Promise.reject(error)),
      ),
    write: async (slot, count, isNew) => {
      const name = `${prefix}${slot}`;
      const involvedObject = { kind: "ConfigMap", namespace: "default", name };
      const event = { metadata: { generateName: name }, involvedObject };
      await api.call("POST", `${NAMESPACE}/events`, event);
      const body = { metadata: { name }, data: { count: String(count), filler: FILLER } };
      await api.call(isNew ? "POST" : "PUT", isNew ? path : `${path}/${name}`, body);
    },
  };
}

/**
 * Writes its slots in turn, so that the store does not grow. It reads each one first, and so verifies
 * every acknowledged write before it is overwritten.
 */
export class Writer {
  acknowledged = 0;
  failed = 0;
  longestPauseMs = 0;
  readonly problems: string[] = [];
  readonly #slots: Slots;
  /** By slot, the last number that was acknowledged or read. */
  readonly #known: number[] = new Array(SLOTS).fill(0);

  constructor(slots: Slots) {
    this.#slots = slots;
  }

  async run(signal: AbortSignal): Promise<void> {
    let lastMs = performance.now();
    for (let count = 1; !signal.aborted; count++) {
      const slot = count % SLOTS;
      try {
        const before = await this.#check(slot);
        await this.#slots.write(slot, count, before === 0);
        this.#known[slot] = count;
        this.acknowledged++;
        this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - lastMs);
        lastMs = performance.now();
      } catch {
        this.failed++;
      }
      await delay(GAP_MS);
    }
    this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - lastMs);
  }

  async checkAll(): Promise<void> {
    for (let slot = 0; slot < SLOTS; slot++) await this.#check(slot);
  }

  async #check(slot: number): Promise<number> {
    const [found, known = 0] = [await this.#slots.read(slot), this.#known[slot]];
    if (!(found >= known)) {
      this.problems.push(`${this.#slots.name}${slot} has write ${found}, but had write ${known}`);
    }
    this.#known[slot] = found;
    return found;
  }
}
