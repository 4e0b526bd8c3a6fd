// SPDX-License-Identifier: Apache-2.0

// Loaded before anything else of the library, which would fail later and less clearly.
// Bun reports a version of Node that says little about what it can run.
const [major, minor] = process.versions.node.split(".");
if (process.versions.bun === undefined && (major - 26 || minor - 15) < 0) {
  throw new Error(`etcdx needs Node 26.15 or newer, and this is Node ${process.versions.node}`);
}
