// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { nextTimeline } from "../../core/archive/index.ts";
import { dataPaths } from "../../member/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { MemberTimeline, type MemberTimelineOptions } from "./member-timeline.ts";
import { type LogAtStart, TimelineFile } from "./timeline-file.ts";

const paths = dataPaths("/data", undefined);

/** A member's disk. A timeline's files end at the revision in `ends`, and the member has revision 10. */
function site() {
  const [disk, clock] = [new SimDisk(), new SimClock()];
  disk.makeDirectory(paths.member, 0o700);
  const ends = new Map<string, number>();
  const start = (log: Partial<LogAtStart>, options: Partial<MemberTimelineOptions> = {}) =>
    new MemberTimeline({
      file: new TimelineFile(disk, paths, {
        clusterId: 10n,
        term: 5,
        index: 1,
        revision: 1,
        unixMs: 0,
        forcedTag: undefined,
        ...log,
      }),
      ofPeers: async () => [],
      ofDirectory: async () => ["b.5.5", "a.1.7"],
      position: () => ({ index: 10, revision: 10 }),
      continuesDirectory: async (timeline) => (ends.get(timeline) ?? 0) <= 10,
      continuesBucket: undefined,
      firstRequestTag: async () => 0xff,
      changed: () => {},
      clock,
      timers: systemTimers,
      logger: silentLogger,
      ...options,
    });
  const checked = async (...given: Parameters<typeof start>) => {
    const timeline = start(...given);
    await timeline.check();
    return timeline.checked;
  };
  return { clock, ends, start, checked };
}

test("a bootstrap, a restore and a forced cluster each start a timeline, which a restart keeps", async () => {
  const { checked } = site();
  expect(await checked({})).toBe("a");
  expect([await checked({ term: 1 }), await checked({})]).toEqual(["a.1.ff", "a.1.ff"]);
  expect(await checked({ term: 1, revision: 7 })).toBe("a.2.ff");
  expect([await checked({ forcedTag: 3 }), await checked({})]).toEqual(["a.3.3", "a.3.3"]);
});

test("a member that has joined takes the ID of its peers, and waits only a while for one", async () => {
  const { clock, start, checked } = site();
  expect(await checked({ term: 0 }, { ofPeers: async () => ["a.1.5", "a.2.1"] })).toBe("a.2.1");
  const timeline = start({ term: 0 });
  await timeline.check();
  expect(timeline.checked).toBeUndefined();
  clock.advance(10_000);
  await timeline.check();
  expect(timeline.checked).toBe("a.1.7");
});

test("a disk that was rolled back twice continues neither of the abandoned timelines", async () => {
  const { ends, checked } = site();
  ends.set("a", 11).set(nextTimeline("a"), 12);
  expect(await checked({}, { continuesDirectory: async () => undefined })).toBeUndefined();
  expect(await checked({})).toBe(nextTimeline(nextTimeline("a")));
});

test("an unreachable bucket delays nothing, and its evidence counts when it arrives", async () => {
  let isReachable = false;
  const continuesBucket = async (timeline: string) =>
    isReachable ? timeline !== "a" : Promise.reject(new Error("down"));
  const timeline = site().start({}, { continuesBucket });
  await timeline.check();
  expect(timeline.checked).toBe("a");
  isReachable = true;
  await timeline.checkBucket();
  expect(timeline.checked).toBe(nextTimeline("a"));
});
