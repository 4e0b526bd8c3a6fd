// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { bytesOf } from "../../../base/binary-string.ts";
import { StoredObject } from "../../../kubernetes/stored-object.ts";
import { planKeys, presentVersion } from "../../revert/plan-keys.ts";
import { rulesOfChange } from "../../revert/prepare-change-undo.ts";
import { candidatesOf, dependentsAmong, removesObject } from "../../undo/dependents.ts";
import { planObjects, type RelatedObjects } from "../../undo/plan-objects.ts";
import type { Change } from "../change.ts";
import { Grouper } from "../grouper.ts";
import { isCertain, partsAround } from "../parts.ts";

const RULES = {
  dropsExpiredLeases: false,
  includesLocks: false,
  revertKeyCommand: (name: string, revision: number) => `revert ${name} to ${revision}`,
};
export const AROUND: RelatedObjects = {
  absent: new Set(),
  contents: new Map(),
  ownerless: new Set(),
  services: new Map(),
  volumes: new Map(),
  definitions: new Map(),
  dependents: new Map(),
};

export const jsonObject = (apiVersion: string, kind: string, name: string, more: object = {}) =>
  Buffer.from(JSON.stringify({ apiVersion, kind, metadata: { name, uid: name }, ...more }));

/** An object in the namespace shop, by its key. */
export function inShop(kind: string, name: string, metadata: object = {}, more: object = {}) {
  const value = jsonObject("v1", kind, name, {
    metadata: { uid: kind + name, ...metadata },
    ...more,
  });
  return { [`/registry/${kind.toLowerCase()}s/shop/${name}`]: value };
}

/** Deletes the keys of these pairs. */
export const without = (pairs: object) =>
  Object.fromEntries(Object.keys(pairs).map((key) => [key, undefined]));

/** A store whose writes are grouped. */
export class Store {
  readonly present = new Map<string, KeyValue>();
  readonly changes: Change[] = [];
  timeMs = 1;
  /** Whether the writes have times, as in an archive. */
  hasTimes = true;
  #revision = 1;
  readonly grouper = new Grouper({
    keepsValues: () => true,
    onChange: (change) => this.changes.push(change),
  });

  /** One transaction. Undefined deletes a key. */
  write(
    values: Readonly<Record<string, Uint8Array | undefined>>,
    pauseMs = 60_000,
    change?: Change,
  ): void {
    const [revision, timeMs] = [++this.#revision, this.timeMs + pauseMs];
    this.timeMs = timeMs;
    const writes = Object.entries(values).map(([name, value]) => {
      const before = this.present.get(name);
      const { createRevision = revision, version = 0 } = before ?? {};
      const after = value && {
        key: bytesOf(name),
        value,
        createRevision,
        modRevision: revision,
        version: version + 1,
        lease: 0n,
      };
      if (after === undefined) this.present.delete(name);
      else this.present.set(name, after);
      return { revision, name, before, after, timeMs: this.hasTimes ? timeMs : 0 };
    });
    if (change === undefined)
      this.grouper.add(writes.filter(({ before, after }) => before ?? after));
    else for (const write of writes) this.grouper.addTo(change, write);
  }

  /** What the undo of a change offers: the last levels of each part's keys, with a + for a neighbour's. */
  offer(change = this.changes.at(-1) as Change): { parts: string[]; isCertain: boolean } {
    const listed = this.changes.filter(({ isRoutine }) => !isRoutine);
    const parts = partsAround([change], listed, () => true);
    const texts = parts.map(({ isNamed, effects }) => {
      const labels = [...effects.keys()].map((name) => name.split("/").at(-1));
      return `${isNamed ? "" : "+"}${labels.join()}`;
    });
    return { parts: texts, isCertain: isCertain(parts) };
  }

  plan(change = this.changes.at(-1), related: Partial<RelatedObjects> = {}) {
    const facts = {
      effects: change?.effects ?? new Map(),
      present: new Map([...this.present].map(([name, kv]) => [name, presentVersion(name, kv)])),
      expiredLeases: new Set<bigint>(),
    };
    const steps = planKeys(rulesOfChange(RULES), facts);
    const removed = new Set(steps.filter(removesObject).map(({ name }) => name));
    const dependents = dependentsAmong(candidatesOf(this.present), removed);
    const volumes = new Map(
      [...this.present].flatMap(([name, { value }]) => {
        const object = StoredObject.of(name, value);
        return object?.kind.startsWith("PersistentVolume") ? [[name, object] as const] : [];
      }),
    );
    return planObjects(steps, { ...AROUND, dependents, volumes, ...related }, this.timeMs);
  }
}
