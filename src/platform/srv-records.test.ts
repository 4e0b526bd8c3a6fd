// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { searched, searchedNames, searchRules } from "./srv-records.ts";

const pod = `
nameserver 10.96.0.10
search shop.svc.cluster.test  svc.cluster.test cluster.test.
options edns0 ndots:5
`;
const service = "_etcd-client._tcp.etcd.svc";

test("a short name is looked up in the search domains first, as Go does", () => {
  expect(searchedNames(service, searchRules(pod))).toEqual([
    `${service}.shop.svc.cluster.test`,
    `${service}.svc.cluster.test`,
    `${service}.cluster.test`,
    service,
  ]);
});

test("a name with enough dots is asked for as it is, then in the domains", () => {
  const rules = searchRules("domain a.test\r\nsearch b.test\r\n");
  expect(searchedNames(service, rules)).toEqual([service, `${service}.b.test`]);
  expect(searchedNames(`${service}.`, rules)).toEqual([`${service}.`]);
  expect(searchedNames(service, searchRules("nameserver 127.0.0.1"))).toEqual([service]);
});

test("a failing search domain does not end the search", async () => {
  const query = async (name: string): Promise<string> => {
    if (name !== service) throw Object.assign(new Error(name), { code: "ESERVFAIL" });
    return "found";
  };
  expect(await searched(service, query, searchRules(pod))).toBe("found");
  await expect(searched("other", query, searchRules(pod))).rejects.toThrow(/^other$/);
});
