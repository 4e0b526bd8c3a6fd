// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { AuthService } from "../api/gen/etcdserverpb.ts";
import type { CallOptions, Client } from "../client/index.ts";

const ROOT = "root";
const CALL_MS_MAX = 10_000;

export interface RootLogin {
  readonly username: string;
  readonly password: string;
}

export const bounded = (): CallOptions => ({ deadlineMs: Date.now() + CALL_MS_MAX });

/** Undefined without a file. A final line break, as editors and `echo` write, is not part of it. */
export function rootLogin(passwordFile: string): RootLogin | undefined {
  if (passwordFile === "") return undefined;
  const password = readFileSync(passwordFile, "utf8").replace(/\r?\n$/, "");
  if (password === "") throw new Error(`the root password in ${passwordFile} is empty`);
  return { username: ROOT, password };
}

/** Returns whether authentication was off. Can be repeated after a failure at any step. */
export async function enableAuth(client: Client, { password }: RootLogin): Promise<boolean> {
  if ((await client.call(AuthService.authStatus, {}, bounded())).enabled) return false;
  const { users } = await client.call(AuthService.userList, {}, bounded());
  const user = { name: ROOT, password };
  if (users.includes(ROOT)) await client.call(AuthService.userChangePassword, user, bounded());
  else await client.call(AuthService.userAdd, user, bounded());
  const { roles } = await client.call(AuthService.roleList, {}, bounded());
  if (!roles.includes(ROOT)) await client.call(AuthService.roleAdd, { name: ROOT }, bounded());
  await client.call(AuthService.userGrantRole, { user: ROOT, role: ROOT }, bounded());
  await client.call(AuthService.authEnable, {}, bounded());
  return true;
}
