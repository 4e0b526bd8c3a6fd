// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { repeat, type Stage } from "./stage.ts";
import { Violation } from "./violation.ts";

/** A user, and its only role, which are there already. */
export const GUEST = "guest";
/** Every change of rights has all clients log in again. */
const RIGHT_MS_MAX = 4_000;

/** When a user may do something for sure, and when for sure not. */
export class RightsBook {
  /** Counts the times of which it is certain that nothing is allowed; undefined in between. */
  #denial: number | undefined = 1;
  #denials = 1;

  /** The right is about to be granted. */
  granting(): void {
    this.#denial = undefined;
  }

  /** That the right was taken back was answered. */
  revoked(): void {
    this.#denial = ++this.#denials;
  }

  /** Called before an attempt; call the result when it succeeded. */
  attempt(what: string): () => void {
    const denial = this.#denial;
    return () => {
      if (denial === undefined || denial !== this.#denial) return;
      throw new Violation(`${what} was allowed without the right to it`);
    };
  }
}

/** A guest tries every member's door while rights come and go. */
export async function tryDoors(stage: Stage): Promise<void> {
  let room = { name: "room/0/", rights: new RightsBook() };
  const guests = Array.from({ length: stage.members }, async (_, member) => {
    const etcd = stage.connect(member, GUEST);
    await repeat(stage, 20, async () => {
      const { name, rights } = room;
      const wrote = rights.attempt(`${GUEST}'s write to ${name}`);
      const read = rights.attempt(`${GUEST}'s read of ${name}`);
      await Promise.all([
        etcd.put(`${name}${member}`, "was here").then(wrote),
        etcd.get(`${name}${member}`).then(read),
      ]);
      stage.tally.operations += 2;
    });
  });
  const root = stage.connect();
  let rooms = 0;
  // What had no answer may come true later, so every right is about a room of its own.
  const lend = repeat(stage, 0, async () => {
    const rights = new RightsBook();
    room = { name: `room/${++rooms}/`, rights };
    const keys = { prefix: room.name };
    await delay(stage.random.intBelow(RIGHT_MS_MAX));
    rights.granting();
    await root.auth.allow(GUEST, "readwrite", keys);
    await delay(stage.random.intBelow(RIGHT_MS_MAX));
    await root.auth.forbid(GUEST, keys);
    rights.revoked();
    await delay(stage.random.intBelow(RIGHT_MS_MAX));
  });
  await Promise.all([...guests, lend]);
}
