// SPDX-License-Identifier: Apache-2.0
"use strict";

// Node's compile cache is made before a file runs, so it lacks every function that is compiled at its
// first call. This cache is made after a successful command, and has them.
//
// A file is a stamp of Node and the bundle, and then the code twice. V8 checks only the length of the
// source, and runs damaged code. Comparing two copies takes a tenth of the time that Node needs to load a
// module with a checksum.

const fs = require("node:fs");
const { createRequire } = require("node:module");
const { pathToFileURL } = require("node:url");
const { Script } = require("node:vm");

/** Many times the size of the code. A larger file is not ours. */
const FILE_BYTES_MAX = 16 << 20;

/**
 * Loads a CommonJS bundle with the code in the file `cache`, if that is usable. `keep` renews an
 * unusable file when the process exits with 0.
 */
function requireCached(bundle, cache) {
  const { ino, size, ctimeMs } = fs.statSync(bundle);
  const stamp = Buffer.from(`${process.version} ${process.arch} ${ino} ${size} ${ctimeMs}\n`);
  const cachedData = readCode(cache, stamp);
  // A script cannot import by itself.
  const source = fs.readFileSync(bundle, "utf8").replaceAll('import("', '$import("');
  const wrapped = `(function(module,require,__filename,$import){${source}\n})`;
  const script = new Script(wrapped, { filename: bundle, cachedData });
  const load = (name) => import(new URL(name, pathToFileURL(bundle)).href);
  const loaded = { exports: {} };
  script.runInThisContext()(loaded, createRequire(bundle), bundle, load);
  const keep = () => {
    if (cachedData !== undefined && !script.cachedDataRejected) return;
    process.once("exit", (exitCode) => exitCode === 0 && writeCode(cache, stamp, script));
  };
  return { program: loaded.exports, keep };
}

function readCode(cache, stamp) {
  try {
    const stat = fs.lstatSync(cache, { throwIfNoEntry: false });
    if (!stat?.isFile() || stat.uid !== process.getuid() || stat.size > FILE_BYTES_MAX) return;
    const stored = fs.readFileSync(cache);
    const middle = (stamp.length + stored.length) / 2;
    const code = stored.subarray(stamp.length, middle);
    const isOurs = stamp.equals(stored.subarray(0, stamp.length));
    if (isOurs && code.length > 0 && code.equals(stored.subarray(middle))) return code;
  } catch {
    // An unreadable cache is like none.
  }
}

function writeCode(cache, stamp, script) {
  // Killed writers leave only this one file. If one renames another's unfinished file, its copies differ.
  const part = `${cache}.part`;
  try {
    fs.rmSync(part, { force: true });
    const descriptor = fs.openSync(part, "wx", 0o600);
    const code = script.createCachedData();
    fs.writeFileSync(descriptor, Buffer.concat([stamp, code, code]));
    fs.renameSync(part, cache);
  } catch {
    // A full or read-only disk, or another writer: the next start compiles again.
  }
}

module.exports = { requireCached };
