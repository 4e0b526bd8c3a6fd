// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { onTestFinished, vi } from "vitest";
import { tempDir } from "./temp-dir.ts";
import { injectThreadFault, type ThreadFault } from "./unreliable-atomics.ts";

/** For the running test: injects the fault into this thread and into new workers of this name. */
export function withThreadFault(fault: ThreadFault, thread: string): void {
  const folder = tempDir();
  const real = pathToFileURL(join(process.env["TEST_THREADS"] ?? "", `${thread}.js`));
  writeFileSync(join(folder, "package.json"), '{"type":"module"}');
  writeFileSync(
    join(folder, `${thread}.js`),
    `import { injectThreadFault } from ${JSON.stringify(new URL("unreliable-atomics.ts", import.meta.url))};
     injectThreadFault(${JSON.stringify(fault)}, 1);
     await import(${JSON.stringify(real)});`,
  );
  vi.stubEnv("TEST_THREADS", folder);
  const restore = injectThreadFault(fault, 2);
  onTestFinished(() => {
    restore();
    vi.unstubAllEnvs();
  });
}
