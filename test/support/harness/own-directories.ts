// SPDX-License-Identifier: Apache-2.0
//
// Runs before each test file. Programs that tests start must neither use the contexts of whoever runs
// the tests, which may name a real cluster, nor write into that user's cache.

import { join } from "node:path";

const parent = join(import.meta.dirname, "../../../node_modules/.cache");
process.env["ETCDX_CONFIG_DIR"] = join(parent, "etcdx-test-config");
process.env["ETCDX_CACHE_DIR"] = join(parent, "etcdx-test-cache");
