import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { WORKERS_MAX } from "./test/support/harness/free-port.ts";
import { LeftOutReporter } from "./test/support/harness/left-out-reporter.ts";
import { ProgressReporter } from "./test/support/harness/progress-reporter.ts";
import { TAGS } from "./test/support/harness/tags.ts";
import { isThorough } from "./test/support/harness/thorough.ts";

const isQuick = process.env["TEST_SELECTION"] === "quick" && !isThorough;
const FRESH_BUILD = "test/support/harness/fresh-build.ts";
const KUBEADM = "test/kubernetes/kubeadm.test.ts";
const ON_NODE = {
  testTimeout: 900_000,
  hookTimeout: 600_000,
  expect: { poll: { timeout: 240_000, interval: 2000 } },
};

const testsIn = (folder: string): string => `test/${folder}/**/*.test.ts`;
const project = (name: string, test: object) => ({
  extends: true as const,
  test: { name, ...test },
});

export default defineConfig({
  resolve: {
    alias: [
      {
        find: /^.*\/base\/thread-url\.ts$/,
        replacement: join(import.meta.dirname, "test/support/harness/built-thread-url.ts"),
      },
    ],
  },
  test: {
    tags: TAGS,
    // A project says what its tests need. Their tags say when they run.
    projects: [
      project("lint", { include: [testsIn("lint")] }),
      project("unit", { include: ["src/**/*.test.ts", testsIn("support")] }),
      // With all cases, one model takes minutes of CPU time.
      project("sim", { include: [testsIn("sim")], ...(isThorough && { testTimeout: 600_000 }) }),
      project("integration", {
        include: [testsIn("integration"), "bench/tests/*.test.ts"],
        globalSetup: [FRESH_BUILD],
      }),
      project("stress", {
        include: [testsIn("stress")],
        globalSetup: [FRESH_BUILD],
      }),
      project("interop", {
        include: [testsIn("interop")],
        globalSetup: [FRESH_BUILD, "test/interop/require-programs.ts"],
        env: { THOROUGH: "1" },
      }),
      // These two need the node of `npm run kubelet`.
      project("kubernetes", { include: [testsIn("kubernetes")], exclude: [KUBEADM], ...ON_NODE }),
      // It stops the API server, so it runs after the others.
      project("kubeadm", { include: [KUBEADM], sequence: { groupOrder: 1 }, ...ON_NODE }),
      // Packing rebuilds `dist`, so this runs alone, after all others.
      project("installed", {
        include: [testsIn("installed")],
        // Packing and installing take a minute on an idle machine.
        hookTimeout: 600_000,
        globalSetup: [FRESH_BUILD],
        sequence: { groupOrder: 1 },
      }),
      // The files that `npm run release` has built for the checkout's version.
      project("release", { include: [testsIn("release")], sequence: { groupOrder: 1 } }),
    ],
    globalSetup: ["test/support/harness/build-threads.ts"],
    setupFiles: [
      "test/support/harness/own-directories.ts",
      "test/support/harness/alternate-threads.ts",
      "test/support/harness/property-seed.ts",
    ],
    // What hangs fails; what is slow on a busy machine does not.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 60_000 } },
    pool: "forks",
    maxWorkers: Math.min(availableParallelism(), WORKERS_MAX),
    // A process per worker and not per file: 250 starts, and as many readings of the same modules, are
    // a third of the whole run. Tests leave nothing behind that another could see.
    isolate: false,
    // These lines come at the end, all together.
    onConsoleLog: (text) => !text.startsWith("left out: "),
    reporters: [
      ...(isQuick ? ["minimal" as const, new ProgressReporter()] : ["default" as const]),
      new LeftOutReporter(),
    ],
    coverage: {
      include: ["src/**/*.ts"],
      exclude: ["src/api/gen", "**/testing"],
      reporter: ["text-summary", "html", "lcov"],
    },
  },
});
