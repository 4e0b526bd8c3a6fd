// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import {
  DowngradeRequest_DowngradeAction as Action,
  type DowngradeResponse,
  MaintenanceService,
  type StatusResponse,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { expectRefusal, refusal } from "../subjects/refusal.ts";
import { type MemberCalls, sharedStore } from "../subjects/store.ts";
import { describeCases, describeLongCases } from "../subjects/subject.ts";

const wrongTarget = refusal("INVALID_ARGUMENT", "etcdserver: invalid downgrade target version");
const wrongFormat = refusal(
  "INVALID_ARGUMENT",
  "etcdserver: wrong downgrade target version format",
);
const underWay = refusal(
  "FAILED_PRECONDITION",
  "etcdserver: cluster has a downgrade job in progress",
);

function downgrade(calls: MemberCalls, action: number, version = ""): Promise<DowngradeResponse> {
  return calls.client.unary(MaintenanceService.downgrade, { action, version });
}

function status(calls: MemberCalls): Promise<StatusResponse> {
  return calls.client.unary(MaintenanceService.status, {});
}

describeCases("versions", () => {
  const store = sharedStore();

  test("S-427 a cluster can go back to the minor version before its own", async () => {
    for (const version of ["3.6", "3.6.0", "3.6.17"]) {
      expect(await downgrade(store(), Action.VALIDATE, version)).toMatchObject({ version: "3.7" });
    }
  });

  test("S-428 and to no other one", async () => {
    for (const version of ["3.5", "3.7", "3.7.5", "3.8", "4.0", "2.6"]) {
      await expectRefusal(downgrade(store(), Action.VALIDATE, version), wrongTarget);
      await expectRefusal(downgrade(store(), Action.ENABLE, version), wrongTarget);
    }
  });

  test("S-429 a version is two or three numbers", async () => {
    for (const version of ["abc", "", "3", "3.6.x", "v3.6", "3.6.0.1"]) {
      await expectRefusal(downgrade(store(), Action.VALIDATE, version), wrongFormat);
      await expectRefusal(downgrade(store(), Action.ENABLE, version), wrongFormat);
    }
  });

  test("S-432 canceling succeeds also where no downgrade is under way", async () => {
    expect(await downgrade(store(), Action.CANCEL)).toMatchObject({ version: "3.7" });
  });

  test("S-433 there is nothing else to do about a downgrade", async () => {
    const unknown = refusal("UNKNOWN", "etcdserver: unknown method");
    await expectRefusal(downgrade(store(), 3, "3.6"), unknown);
  });
});

describeLongCases("versions that move", () => {
  const shared = sharedCluster(3, { absent: [2] });
  const settle = (clusterVersion: string, ...members: readonly number[]): Promise<boolean> =>
    shared().cluster.until(`version ${clusterVersion}`, async () => {
      const all = await Promise.all(members.map((at) => shared().cluster.versions(at)));
      const isThere = all.every(
        ({ etcdcluster, storage }) =>
          etcdcluster === clusterVersion &&
          (storage === clusterVersion || clusterVersion === "3.0.0"),
      );
      return isThere || undefined;
    });

  /** A member's answer to servers that want to join. */
  const isDowngrading = async (at: number): Promise<string> => {
    const { peer } = shared().cluster.member(at).ports;
    return (await fetch(`http://127.0.0.1:${peer}/downgrade/enabled`)).text();
  };

  test("S-434 the version is decided when all members have told theirs", async () => {
    await settle("3.0.0", 0, 1);
    await shared().cluster.run(2);
    await settle("3.7.0", 0, 1, 2);
  });

  test("S-430 a downgrade takes cluster and stores to the version before", async () => {
    await downgrade(shared().at(0), Action.ENABLE, "3.6");
    await settle("3.6.0", 0, 1, 2);
    await expectRefusal(downgrade(shared().at(1), Action.ENABLE, "3.5"), underWay);
    for (const at of [0, 1, 2]) {
      const { downgradeInfo, storageVersion } = await status(shared().at(at));
      expect(downgradeInfo).toEqual({ enabled: true, targetVersion: "3.6.0" });
      expect(storageVersion).toBe("3.6.0");
      expect(await isDowngrading(at)).toBe("true");
    }
  });

  test("S-431 a downgrade that is canceled is taken back", async () => {
    expect(await downgrade(shared().at(1), Action.CANCEL)).toMatchObject({ version: "3.6" });
    expect((await status(shared().at(1))).downgradeInfo).toEqual({
      enabled: false,
      targetVersion: "",
    });
    expect(await isDowngrading(2)).toBe("false");
    await settle("3.7.0", 0, 1, 2);
  });
});
