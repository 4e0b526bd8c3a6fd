// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import { bytesOf } from "../../../base/binary-string.ts";
import { StoredObject } from "../../../kubernetes/stored-object.ts";
import { planObjects, type RelatedObjects, removesObject } from "../../undo/plan-objects.ts";
import { adoptionsAmong } from "../../undo/read-adoptions.ts";
import type { Change } from "../change.ts";
import { Grouper } from "../grouper.ts";
import { planChange } from "../plan-change.ts";
import { separateActions } from "../separate-actions.ts";

const RULES = { dropsExpiredLeases: false, includesLocks: false };
export const AROUND: RelatedObjects = {
  absent: new Set(),
  contents: new Map(),
  ownerless: new Set(),
  services: new Map(),
  volumes: new Map(),
  definitions: new Map(),
  adopted: new Map(),
};

/** A store whose writes are grouped. */
export class Store {
  readonly present = new Map<string, KeyValue>();
  readonly changes: Change[] = [];
  timeMs = 1;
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
      return { revision, name, before, after, timeMs };
    });
    if (change === undefined)
      this.grouper.add(writes.filter(({ before, after }) => before ?? after));
    else for (const write of writes) this.grouper.addTo(change, write);
  }

  /** The last levels of the keys of each part of the last change. */
  async parts(): Promise<string[]> {
    const [change, { present }] = [this.changes.at(-1) as Change, this];
    const parts = await separateActions(change, async function* (prefix) {
      for (const [name, { value }] of present) if (name.startsWith(prefix)) yield [name, value];
    });
    return parts.map((names) => names.map((name) => name.split("/").at(-1)).join());
  }

  plan(change = this.changes.at(-1), related: Partial<RelatedObjects> = {}) {
    const facts = {
      effects: change?.effects ?? new Map(),
      present: this.present,
      expiredLeases: new Set<bigint>(),
    };
    const steps = planChange(RULES, facts);
    const candidates = [...this.present].map(([name, { value, createRevision }]) => {
      const found = StoredObject.of(name, value);
      const object = found && { uid: found.metadata.uid, owners: found.owners };
      return { name, createRevision, object };
    });
    const removed = new Set(steps.filter(removesObject).map(({ name }) => name));
    const adopted = adoptionsAmong(candidates, removed);
    return planObjects(steps, { ...AROUND, adopted, ...related }, this.timeMs);
  }
}
