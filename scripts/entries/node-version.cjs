// SPDX-License-Identifier: Apache-2.0

// Loaded before anything else of the library, which would fail later and less clearly.
if (Number.parseInt(process.versions.node, 10) < 22) {
  throw new Error(`etcdx needs Node 22 or newer, and this is Node ${process.versions.node}`);
}
