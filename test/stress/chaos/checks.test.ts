// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos
//
// Each check finds the violation that it is for, and accepts what is right.

import { describe, expect, test } from "vitest";
import { judgeHistory, type Operation } from "../../sim/checkers/linearizability.ts";
import { EventLog, type SeenChange } from "./event-log.ts";
import { LeaseBook } from "./leases.ts";
import { LockBook } from "./locks.ts";
import { RightsBook } from "./rights.ts";

const write = (value: string, invokedMs: number, returnedMs: number): Operation => ({
  ...{ text: `put ${value}`, value, invokedMs, returnedMs },
  effect: () => value,
});
const read = (observed: string | null, invokedMs: number, returnedMs: number): Operation => ({
  ...{ text: "get", value: null, invokedMs, returnedMs, observed },
  effect: (state) => state,
});

test("a read that misses an answered write is not linearizable", () => {
  expect(judgeHistory([write("1", 0, 1), read(null, 0.5, 3)])).toBe("linearizable");
  expect(judgeHistory([write("1", 0, 1), read(null, 2, 3)])).toBe("broken");
});

describe("watches", () => {
  const put = (key: string, revision: number, version = 1): SeenChange => {
    const created = revision - version + 1;
    return { type: "put", key, text: "v", revision, created, version };
  };
  const gone = (key: string, revision: number): SeenChange => {
    return { type: "delete", key, text: "", revision, created: 0, version: 0 };
  };
  const story = [put("a", 2), put("a", 3, 2), put("b", 4), gone("a", 5), put("a", 6)];
  /** What two watchers see, one after the other. */
  const see = (...watchers: readonly (readonly SeenChange[])[]): EventLog => {
    const log = new EventLog();
    const readers = watchers.map((_, at) => log.reader(`watcher ${at + 1}`));
    for (const [at, seen] of watchers.entries()) for (const each of seen) readers[at]?.saw(each);
    return log;
  };

  test("may see the whole story once", () => {
    const log = see(story, story);
    log.answered(4, "b", "v");
    log.checkAnswered();
    expect(log.seenByAll).toBe(6);
  });

  test.each(story.slice(0, -1).map((lost, at) => [`${lost.type} ${lost.key}`, at] as const))(
    "must not lose %s (change %i), nor see it twice",
    (_, at) => {
      const lost = story.toSpliced(at, 1);
      const twice = story.toSpliced(at, 0, story[at] as SeenChange);
      expect(() => see(story, lost)).toThrow(/others/);
      expect(() => see(story, twice)).toThrow(/others/);
    },
  );

  test("must not see two effects of one write", () => {
    const log = new EventLog();
    const reader = log.reader("watcher");
    log.expectOnce("a", "v");
    reader.saw(put("a", 2));
    expect(() => reader.saw(put("a", 3, 2))).toThrow("a write took effect twice: 3 put a v");
  });

  test("must not lose together what a writer was answered, or what a version counts", () => {
    const log = see([put("a", 2), put("c", 4)]);
    log.answered(3, "b", "v");
    expect(() => log.checkAnswered()).toThrow("no watcher saw the answered write: 3 put b v");
    expect(() => see([put("a", 2), put("a", 4, 3)])).toThrow("missed a change");
  });
});

test("a lease must not end early, nor be renewed after its end", () => {
  const book = new LeaseBook();
  book.prolonged("a", 1000, 3);
  book.prolonged("a", 2000, 3);
  book.ended("a", 5001);
  book.prolonged("b", 1000, 3);
  expect(() => book.ended("b", 3999)).toThrow("b ended 1 ms before its lease");
  book.prolonged("c", 1000, 3);
  book.ended("c", 4001);
  expect(() => book.prolonged("c", 3000, 3)).toThrow("c ended");
});

describe("a lock", () => {
  const held = (token: number) => {
    const end = new AbortController();
    return { token, signal: end.signal, release: () => end.abort() };
  };

  test("has one holder after the other", async () => {
    const book = new LockBook("lock");
    const first = held(1);
    await book.took("one", first);
    first.release();
    await book.took("two", held(2));
  });

  test("must not have two at the same time, nor an older token", async () => {
    const book = new LockBook("lock");
    await book.took("one", held(1));
    await expect(book.took("two", held(2))).rejects.toThrow("one and two hold lock");
    await expect(new LockBook("lock").took("one", held(0))).rejects.toThrow("holds lock with 0");
  });
});

test("a right ends with the answer that took it back", () => {
  const rights = new RightsBook();
  const early = rights.attempt("a write");
  expect(early).toThrow("a write was allowed without the right to it");
  rights.granting();
  early();
  const during = rights.attempt("a write");
  rights.revoked();
  during();
  expect(rights.attempt("a write")).toThrow("without the right");
});
