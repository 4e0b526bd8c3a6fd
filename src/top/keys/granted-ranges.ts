// SPDX-License-Identifier: Apache-2.0

import { Permission_Type } from "../../api/gen/authpb.ts";
import { AuthService } from "../../api/gen/etcdserverpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import { type Access, callOptions, type KeyRange } from "../access.ts";

/** The ranges that the user's roles may read, in key order. */
export async function grantedRanges({ call, username }: Access): Promise<readonly KeyRange[]> {
  if (username === undefined) return [];
  const options = callOptions();
  const { roles } = await call(AuthService.userGet, { name: username }, options);
  const ranges: KeyRange[] = [];
  for (const role of roles) {
    const { perm } = await call(AuthService.roleGet, { role }, options);
    for (const { permType, key, rangeEnd } of perm) {
      if (permType !== Permission_Type.WRITE) ranges.push({ key, rangeEnd });
    }
  }
  return ranges.sort((one, other) => compareBytes(one.key, other.key));
}
