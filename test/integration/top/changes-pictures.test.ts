// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The screen Changes, with a recorded history of Kubernetes and its audit log. The README shows one picture.

import { expect, onTestFinished, test, vi } from "vitest";
import { bytesOf } from "../../../src/base/binary-string.ts";
import { AuditIndex } from "../../../src/recovery/changes/audit-index.ts";
import { ClusterHistory } from "../../../src/recovery/history/cluster-history.ts";
import { RevisionTimes } from "../../../src/recovery/history/revision-times.ts";
import type { Size } from "../../../src/top/row.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { loadRecording } from "../../corpus/recording.ts";
import { writesOf } from "../../corpus/score.ts";
import { FakeCluster, HISTORY } from "./fake-cluster.ts";
import { wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

const RECORDING = loadRecording("kubernetes-6");
const WRITES = writesOf(RECORDING, "archive")
  .flat()
  .filter(({ revision }) => revision <= 2042);
const TIMES = new Map(WRITES.map(({ revision, timeMs }) => [revision, timeMs]));

/** A cluster whose history is the recording. */
function mockHistory(): void {
  const history = ClusterHistory.prototype;
  const spies = [
    vi
      .spyOn(RevisionTimes.prototype, "of")
      .mockImplementation(async (revisions) => revisions.map((each) => TIMES.get(each) ?? 0)),
    vi.spyOn(history, "watchLimit").mockResolvedValue(Infinity),
    vi.spyOn(history, "mayWatch").mockResolvedValue(true),
    vi.spyOn(history, "oldest").mockResolvedValue(0),
    vi.spyOn(history, "read").mockResolvedValue({ current: WRITES.at(-1)?.revision } as never),
    vi.spyOn(history, "changes").mockImplementation(async function* () {
      yield WRITES.map(({ name, revision, before, after }) => ({
        kv: after ?? { key: bytesOf(name), modRevision: revision },
        previous: before,
        isDeleted: after === undefined,
      })) as never;
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

async function readAudit(): Promise<AuditIndex> {
  const index = new AuditIndex();
  const file = index.beginFile();
  // Each recorded command has impersonated a user of its own, which gets the name of a role here.
  const roleOf = (name: string): string => {
    const { actor, text = "" } = RECORDING.commands.find(({ user }) => user === name) ?? {};
    return actor === "gitops" || text.startsWith("helm") ? "deploy-bot" : "oncall";
  };
  for (const line of RECORDING.audit ?? []) {
    const { impersonatedUser, ...event } = JSON.parse(line);
    const user = impersonatedUser ? { username: roleOf(impersonatedUser.username) } : event.user;
    file.add(JSON.stringify({ ...event, user }));
  }
  file.end();
  return index;
}

async function show(size: Size): Promise<TerminalScreen> {
  mockHistory();
  vi.stubEnv("TZ", "UTC");
  vi.useFakeTimers({ toFake: ["Date"], now: WRITES.at(-1)?.timeMs ?? 0 });
  onTestFinished(() => void vi.useRealTimers().unstubAllEnvs());
  const top = new Top({
    state: wellCluster(),
    round: () => Promise.resolve(),
    allowsChanges: true,
    screens: (changed) =>
      furtherScreens(new FakeCluster({}).access(changed), { ...HISTORY, readAudit }),
  });
  const screen = new TerminalScreen(top, size);
  onTestFinished(() => screen.close());
  await screen.play("7", ", kubectl");
  return screen;
}

test.each([
  { columns: 80, rows: 24 },
  { columns: 120, rows: 24 },
])("the list and a difference at $columns columns", async (size) => {
  const screen = await show(size);
  await screen.play("jjjjjjj", "  image: app:bad");
  await screen.settle();
  await expect(screen.picture()).toMatchFileSnapshot(
    `screens/changes-${size.columns}x${size.rows}.svg`,
  );
});

test("the data of a Secret is shown only on request", async () => {
  const screen = await show({ columns: 80, rows: 160 });
  await screen.play("/created secret app10\r", "1 change with");
  const hidden = await screen.play("\r", "x show");
  expect(hidden).toContain("hidden");
  expect(await screen.play("x", "x hide")).not.toContain("hidden");
});
