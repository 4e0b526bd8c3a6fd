// SPDX-License-Identifier: Apache-2.0

import { Permission, Permission_Type } from "../../../src/api/gen/authpb.ts";
import { prefixEnd } from "../../../src/base/key-range.ts";

const { READ, READWRITE } = Permission_Type;

function permission(permType: Permission_Type, prefix: string): Permission {
  const key = Buffer.from(prefix);
  return Permission.create({ permType, key, rangeEnd: prefixEnd(key) });
}

export const sampleRoles = {
  deployer: [permission(READWRITE, "shop/config/")],
  kubernetes: [permission(READWRITE, "/registry/")],
  root: [],
  service: [
    permission(READ, "shop/config/"),
    permission(READWRITE, "live/"),
    permission(READWRITE, "locks/"),
  ],
  viewer: [permission(READ, "shop/")],
};

export const sampleUsers = {
  alice: ["deployer", "viewer"],
  backup: ["root"],
  checkout: ["service"],
  ci: ["deployer"],
  grafana: ["viewer"],
  "kube-apiserver": ["kubernetes"],
  root: ["root"],
};
