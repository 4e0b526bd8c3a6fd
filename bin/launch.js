// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const path = require("node:path");
const { enableCompileCache } = require("./compile-cache.js");

const names = ["etcdx", "etcd", "etcdctl", "etcdutl"];
/** Last words of the commands in `probe.cjs`. Each has a file in the code cache. */
const probeWords = ["health", "get", "put", "del"];
let isFinished = false;

/** The program that was called: by the name of a link, else by the file behind it. */
function programName() {
  const called = [process.argv[1], require.main?.filename]
    .filter((file) => file !== undefined)
    .map((file) => path.basename(file).replace(/\.(?:exe|js)$/, ""));
  return called.find((name) => names.includes(name)) ?? "etcdx";
}

/** Undefined unless the words start a member. It is restarted often, and then every write may wait for it. */
function loadMember(name, words, cache) {
  const flags =
    name === "etcd" ? words : name === "etcdx" && words[0] === "server" && words.slice(1);
  const bundle = path.join(__dirname, "..", "dist", "member.cjs");
  if (!flags || !(flags[0] ?? "-").startsWith("-") || !fs.existsSync(bundle)) return undefined;
  const isCached = !process.env.NODE_DISABLE_COMPILE_CACHE && !process.sourceMapsEnabled;
  const { program, save } = isCached
    ? require("./code-cache.js").requireMember(bundle, cache && path.join(cache, "member.code"))
    : { program: require(bundle) };
  return { main: () => program.runMember(name, flags, save) };
}

/** The built program; in a checkout that was not built, the sources. */
function loadMain(name, words, cache) {
  const probe = path.join(__dirname, "..", "dist", "probe.cjs");
  const word = probeWords.find((each) => words.includes(each));
  if (word !== undefined && fs.existsSync(probe)) {
    // A run that only prints help has compiled little that the command needs.
    const isHelp = words.includes("--help") || words.includes("-h");
    // Node applies source maps only to the files that it loads itself.
    const isCached = cache !== undefined && !isHelp && !process.sourceMapsEnabled;
    const { program, keep } = isCached
      ? require("./code-cache.js").requireCached(probe, path.join(cache, `${word}.code`))
      : { program: require(probe) };
    if (program.isProbe(name, words)) {
      keep?.();
      return program;
    }
  }
  const built = path.join(__dirname, "..", "dist", "main.cjs");
  if (fs.existsSync(built)) return require(built);
  return import("../src/main.ts");
}

/**
 * The system ends process 1 by no signal that it does not catch, and a container's program is
 * process 1. Does nothing once the program catches the signal itself.
 */
function endAsProcessOne() {
  for (const [signal, number] of Object.entries({ SIGTERM: 15, SIGINT: 2 })) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + number);
    });
  }
}

/**
 * Node exits with 0 when nothing is left to wait for, even if a promise has not settled. A command
 * that finishes calls `process.exit`, so reaching that point means that its work was not done.
 */
function failIfUnfinished(name) {
  process.once("beforeExit", () => {
    process.once("exit", () => {
      if (isFinished) return;
      process.exitCode = 1;
      const text = `${name} stopped before its work was finished, and its result is unknown`;
      fs.writeSync(2, `Error: ${text}. This is a bug: please report it with the command line.\n`);
    });
  });
}

/**
 * Scripts find a server with `pidof etcd` or `pgrep -f ^etcd`. If the launcher could not start Node under
 * that name, a title replaces Node's path in `ps`. The program's own path always stays in the command
 * line, since other scripts match that.
 */
function nameProcess(name) {
  if (process.platform !== "linux") return;
  try {
    const [node, ...words] = fs.readFileSync("/proc/self/cmdline", "utf8").split("\0").slice(0, -1);
    // A title cannot be longer than the command line that it overwrites.
    const fits = node !== name && name.length <= node.length;
    // A command reads arguments that are not UTF-8 from this file later.
    if (fits && !words.some((word) => word.includes("\ufffd"))) {
      process.title = [name, ...words].join(" ");
    }
    // A title sets this to its own first 15 bytes.
    fs.writeFileSync("/proc/self/comm", name);
  } catch {
    // Without /proc there is no `ps` either.
  }
}

/** The shell lines of the launcher report that SIGHUP was ignored, as under `nohup`. */
function keepIgnoringHangups() {
  if (process.env.ETCDX_NOHUP === undefined) return;
  delete process.env.ETCDX_NOHUP;
  process.on("SIGHUP", function ignoreHangup() {});
}

async function launch() {
  keepIgnoringHangups();
  if (process.pid === 1) endAsProcessOne();
  const cache = enableCompileCache();
  const name = programName();
  nameProcess(name);
  failIfUnfinished(name);
  const words = process.argv.slice(2);
  const { main } = loadMember(name, words, cache) ?? (await loadMain(name, words, cache));
  const code = await main(name, words);
  isFinished = true;
  process.exit(code);
}

launch();
