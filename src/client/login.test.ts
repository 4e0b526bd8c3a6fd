// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KVService } from "../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../api/rpc-errors.ts";
import { RpcError } from "./errors.ts";
import { LoginKeeper } from "./login.ts";

const errorOf = ({ code, message }: { code: number; message: string }) =>
  new RpcError(code, message);

test.each([
  ["a server that ignores it gets a placeholder", false, [], "none"],
  ["etcd 3.4 gets no token", true, [], ""],
  ["a server that enables it meanwhile gets a real token", true, [undefined, "real"], "real"],
])("while authentication is disabled, %s", async (_, rejectsTokens, tokens, expected) => {
  const options = { endpoints: [], login: { username: "ann", password: "secret" } };
  const keeper = new LoginKeeper(options, true, {
    authenticate: async () => {
      const token = tokens.shift();
      if (token === undefined) throw errorOf(rpcErrors.authNotEnabled);
      return { token };
    },
    tryRead: async () => (rejectsTokens ? errorOf(rpcErrors.invalidAuthToken) : undefined),
  });
  await keeper.renew({});
  expect(keeper.tokenFor(KVService.put.path)).toBe(expected);
  expect(keeper.isDueFor(KVService.put.path)).toBe(expected === "");
});
