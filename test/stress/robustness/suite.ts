// SPDX-License-Identifier: Apache-2.0

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  createWriteStream,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ETCD_VERSION } from "../../../src/api/versions.ts";
import { shippedFlags } from "../../support/harness/shipped-flags.ts";
import { SuiteLog } from "./suite-log.ts";

const MODULE = "go.etcd.io/etcd/tests/v3@v3.7.4";
/** It is not published, and the suite does not need it. */
const ABSENT = "go.etcd.io/etcd/cache/v3";
const OWN_TESTS = ["own_failpoints_test.go", "versions_test.go"];
const READ_ERRORS = `
	if px := ep.proxy; px != nil {
		go func() {
			for {
				select {
				case <-px.Error():
				case <-px.Done():
					return
				}
			}
		}()
	}
`;
const SUCCESS_COUNTER = `package model
import "sync/atomic"
var Successes atomic.Int64
`;
const AWAIT_HEALTH = `
		for end := time.Now().Add(15 * time.Second); err == nil && resp.Status != healthpb.HealthCheckResponse_SERVING && time.Now().Before(end); {
			time.Sleep(100 * time.Millisecond)
			resp, err = cli.Check(ctx, &healthpb.HealthCheckRequest{})
		}`;
const root = join(import.meta.dirname, "../../..");
const folder = join(import.meta.dirname, "build");
const source = join(folder, "tests");
const programs = join(folder, "bin");

function go(cwd: string, ...words: readonly string[]): string {
  const env = { ...process.env, GOTOOLCHAIN: "local", GOFLAGS: "-mod=mod" };
  return execFileSync("go", words, {
    cwd,
    env,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "pipe"],
  });
}

function edit(name: string, found: RegExp | string, replacement: string): void {
  const path = join(source, name);
  const text = readFileSync(path, "utf8");
  const edited = text.replace(found, replacement);
  if (edited === text) throw new Error(`${MODULE}: ${name} has changed`);
  writeFileSync(path, edited);
}

/** Builds our server with failpoints, and the suite from Go's module together with our own tests. */
export function buildSuite(isShipped: boolean): void {
  execFileSync(process.execPath, ["scripts/build.ts", "--failpoints"], { cwd: root });
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(programs, { recursive: true });
  symlinkSync(join(import.meta.dirname, "etcd"), join(programs, "etcd"));
  for (const name of ["etcdctl", "etcdutl"]) {
    symlinkSync(join(root, "test/stress/failpoints/build/bin", name), join(programs, name));
  }
  const absent = join(folder, "cache");
  mkdirSync(absent, { recursive: true });
  const { Dir: published } = JSON.parse(go(root, "mod", "download", "-json", MODULE));
  // Modules are read-only.
  execFileSync("cp", ["-r", "--no-preserve=mode", published, source]);
  writeFileSync(join(absent, "go.mod"), `module ${ABSENT}\n`);
  // Within etcd's repository other folders take the place of published modules.
  edit("go.mod", /^replace \([^)]*\)$|^toolchain .*$/gm, "");
  go(source, "mod", "edit", `-replace=${ABSENT}=${absent}`);
  // With the modules of `npm run interop:build`, Go need not compile them again.
  go(source, "mod", "edit", `-require=go.etcd.io/etcd/server/v3@v${ETCD_VERSION}`);
  // A member's proxy accepts nothing more once 16 errors wait, and nobody reads them.
  edit("framework/e2e/etcd_process.go", "\tif ep.lazyfs != nil {", `${READ_ERRORS}$&`);
  // With few requests a follower that is cut off gets all of them on other ways; a leader falls behind.
  edit("robustness/failpoint/network.go", "rand.Int()%len(clus.Procs)", "clus.WaitLeader(t)");
  // etcd always reports SERVING. A member that redirects its clients does so only when it has caught up.
  if (isShipped || process.env["ETCD_REDIRECT_CLIENTS"] === "true")
    edit("robustness/failpoint/failpoint.go", /:= cli\.Check\(.*$/m, `$&${AWAIT_HEALTH}`);
  // A search that takes longer does not end in five minutes either.
  edit("robustness/main_test.go", "5*time.Minute", "time.Minute");
  // The suite requires a rate of requests in the second before the fault. A slow machine gets the time
  // that it needs for the same number.
  writeFileSync(join(source, "robustness/model/successes.go"), SUCCESS_COUNTER);
  edit("robustness/model/history.go", /^func .* appendSuccessful\(.*$/m, "$&\nSuccesses.Add(1)");
  edit(
    "robustness/main_test.go",
    /time\.Sleep(\(randomizeTime\(WaitBeforeFailpoint.*)\)$/m,
    "awaitRequests$1, s.Profile)",
  );
  edit(
    "robustness/traffic/traffic.go",
    "if beforeFailpointStats.QPS() <",
    "if float64(beforeFailpointStats.Successes) <",
  );
  for (const name of OWN_TESTS) {
    copyFileSync(join(import.meta.dirname, name), join(source, "robustness", name));
  }
  go(source, "test", "-c", "-trimpath", "-o", join(folder, "suite.test"), "./robustness");
}

/** Runs the tests that match Go's `pattern` but not `skipped`, and reports each name as it begins. */
export async function runSuite(
  pattern: string,
  skipped: string,
  isShipped: boolean,
  begins: (name: string) => void,
): Promise<SuiteLog> {
  const temporary = join(folder, "tmp");
  mkdirSync(temporary, { recursive: true });
  // For the script `etcd`. The suite drops most variables, and cuts the others at their first "=".
  writeFileSync(join(folder, "shipped-flags"), isShipped ? shippedFlags(temporary).join(" ") : "");
  const program = join(folder, "suite.test");
  const servers = [
    `--bin-dir=${programs}`,
    `--bin-last-release=${join(import.meta.dirname, "etcd-3.6")}`,
  ];
  const words = [
    "-test.v",
    "-test.timeout=2h",
    `-test.run=${pattern}`,
    `-test.skip=${skipped}`,
    ...servers,
  ];
  const suite = spawn(program, words, {
    cwd: join(source, "robustness"),
    env: {
      ...process.env,
      // The members' own log.
      EXPECT_DEBUG: "1",
      TMPDIR: temporary,
      RESULTS_DIR: join(folder, "results"),
    },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const log = new SuiteLog();
  const file = createWriteStream(join(folder, "suite.log"), { flags: "a" });
  let lacksFlags = false;
  for await (const line of createInterface({ input: suite.stdout })) {
    file.write(`${line}\n`);
    if (isShipped && line.includes('"client-threads":0')) lacksFlags = true;
    const begun = log.line(line);
    if (begun !== undefined) begins(begun);
  }
  if (suite.exitCode === null && suite.signalCode === null) await once(suite, "exit");
  file.end();
  rmSync(temporary, { recursive: true, force: true });
  if (lacksFlags) throw new Error("a member ran without the shipped flags");
  return log;
}
