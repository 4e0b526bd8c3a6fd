// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkConfig } from "./check-config.ts";
import { loadServerConfig } from "./load.ts";
import { removedFlags, successorOf } from "./removed-flags.ts";

function check(argv: readonly string[], environment = {}, file = "", programName = "etcdx") {
  const words = file === "" ? argv : ["--config-file=f"];
  return checkConfig(words, environment, () => file, { programName });
}

const SAMPLES: Readonly<Record<string, readonly [flag: string, yaml: string]>> = {
  bool: ["true", "true"],
  duration: ["7s", "7000000000"],
  string: ["x:1", "x:1"],
};

test.each(removedFlags)("$name has the effect of its successor", ({ name, env, yaml, type }) => {
  const [text, inFile] = SAMPLES[type] ?? ["7", "7"];
  const successor = successorOf(name) ?? "";
  // Persisting checkpoints requires checkpoints.
  const gates = name.endsWith("persist") ? ["LeaseCheckpoint=true"] : [];
  const needed = gates.map((gate) => `--feature-gates=${gate}`);
  const current = successor.includes("=") ? [successor, ...gates].join() : `${successor}=${text}`;
  const { config } = check([current]);
  expect(config).toBeDefined();
  const inGates = gates.map((gate) => `feature-gates: ${gate}\n`).join("");
  for (const report of [
    check([`--${name}=${text}`, ...needed]),
    check(needed, { [env]: text }),
    check([], {}, `${inGates}${yaml}: ${inFile}`),
  ]) {
    expect(report.config).toEqual(config);
    expect(report.warnings.join()).toContain(`still works: use ${successor}`);
  }
});

test("a successor that is set wins, and the table names the source", () => {
  const old = { ETCD_EXPERIMENTAL_MAX_LEARNERS: "2", ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "1h" };
  const { rows, warnings } = check(["--max-learners=3"], old);
  expect(rows.filter(({ source }) => source !== "default")).toEqual([
    { name: "corrupt-check-time", value: "1h0m0s", source: "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME" },
    { name: "max-learners", value: "3", source: "flag" },
  ]);
  expect(warnings.join()).toContain("is ignored, because its successor is set");
});

test("under the name etcd they are unknown, and each message names the successor", () => {
  const gate = "--feature-gates=CompactHashCheck=true";
  const refused = loadServerConfig(["--experimental-compact-hash-check-enabled"], {}, () => "");
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(gate) });
  for (const { config, warnings } of [
    check([], { ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED: "true" }, "", "etcd"),
    check([], {}, "experimental-compact-hash-check-enabled: true", "etcd"),
  ]) {
    expect(config).toEqual(check([], {}, "", "etcd").config);
    expect(warnings.join()).toContain(gate);
  }
});

test("max-cluster-version may be unquoted in a file, and must be a known version", () => {
  expect(check([], {}, "max-cluster-version: 3.5").config?.clusterVersionMax).toBe("3.5.0");
  expect(check(["--max-cluster-version=3.4"]).problems.join()).toContain("must be one of 3.5");
});

test("an invalid variable or key prevents a start, as an invalid flag does", () => {
  for (const { problems } of [
    check(["--experimental-enable-lease-checkpoint-persist"]),
    check([], { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "240" }),
    check([], { ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT_PERSIST: "true" }),
    check([], {}, "experimental-watch-progress-notify-interval: soon"),
  ]) {
    expect(problems).toHaveLength(1);
  }
});
