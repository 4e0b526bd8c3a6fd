// SPDX-License-Identifier: Apache-2.0
"use strict";

// Node's compile cache is made before a file runs, so it lacks every function that is compiled at its
// first call. This cache is made after a successful command, or once a member serves, and has them.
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
  const stamp = stampOf(`${ino} ${size} ${ctimeMs}`);
  const source = fs.readFileSync(bundle);
  const { program, script, isCached } = run(
    bundle,
    source,
    readCode(cache, stamp, process.getuid()),
  );
  const keep = () => {
    if (!isCached) process.once("exit", (code) => code === 0 && writeCode(cache, stamp, script));
  };
  return { program, keep };
}

/**
 * Like `requireCached`, but `save` renews the file at once. Without a file of the user's, the code may
 * be beside the bundle, as in the image. It is as trustworthy as the bundle if both have one owner.
 */
function requireMember(bundle, cache) {
  const source = fs.readFileSync(bundle);
  // The inodes of an image are not those that it was built with.
  const stamp = stampOf(`${source.length} ${require("node:zlib").crc32(source)}`);
  const code =
    (cache && readCode(cache, stamp, process.getuid())) ??
    readCode(bundle.replace(/\.cjs$/, ".code"), stamp, fs.statSync(bundle).uid);
  const { program, script, isCached } = run(bundle, source, code);
  const save = isCached || !cache ? undefined : () => writeCode(cache, stamp, script);
  return { program, save };
}

function stampOf(bundle) {
  return Buffer.from(`${process.version} ${process.arch} ${bundle}\n`);
}

function run(bundle, source, cachedData) {
  // A script cannot import by itself.
  const text = source.toString().replaceAll('import("', '$import("');
  const wrapped = `(function(module,require,__filename,$import){${text}\n})`;
  const script = new Script(wrapped, { filename: bundle, cachedData });
  const load = (name) => import(new URL(name, pathToFileURL(bundle)).href);
  const loaded = { exports: {} };
  script.runInThisContext()(loaded, createRequire(bundle), bundle, load);
  return { program: loaded.exports, script, isCached: script.cachedDataRejected === false };
}

function readCode(cache, stamp, owner) {
  try {
    const stat = fs.lstatSync(cache, { throwIfNoEntry: false });
    const isPrivate = stat?.isFile() && stat.uid === owner && (stat.mode & 0o022) === 0;
    if (!isPrivate || stat.size > FILE_BYTES_MAX) return;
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
    // Opened first, so that a read-only directory does not cost the time of making the code.
    const descriptor = fs.openSync(part, "wx", 0o600);
    try {
      const code = script.createCachedData();
      fs.writeFileSync(descriptor, Buffer.concat([stamp, code, code]));
    } finally {
      fs.closeSync(descriptor);
    }
    fs.renameSync(part, cache);
  } catch {
    // A full or read-only disk, or another writer: the next start compiles again.
  }
}

module.exports = { requireCached, requireMember };
