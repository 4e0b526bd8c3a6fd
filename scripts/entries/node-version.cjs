// SPDX-License-Identifier: Apache-2.0

// Loaded before anything else of the library, which would fail later and less clearly.
// Bun reports a version of Node that says little about what it can run.
if (process.versions.bun === undefined && Number.parseInt(process.versions.node, 10) < 26) {
  throw new Error(`etcdx needs Node 26 or newer, and this is Node ${process.versions.node}`);
}
