// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { DatagramSocket } from "../../test/support/harness/datagram-socket.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { notifyServiceManager } from "./service-manager.ts";

test.each(["path", "abstract"])(
  "systemd hears it from this process, on a socket with a name of the kind %s",
  async (kind) => {
    const path = join(tempDir(), "notify");
    const name = kind === "path" ? path : `@${path}`;
    const socket = new DatagramSocket(name);
    onTestFinished(() => socket.close());
    await notifyServiceManager("READY=1", { NOTIFY_SOCKET: name });
    expect(await socket.received()).toEqual({ text: "READY=1", pid: process.pid });
  },
);

/** A folder for `PATH`, whose `systemd-notify` writes its socket and arguments to the file `told`. */
function folderWithNotify(): string {
  const folder = tempDir();
  const script = `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >${folder}/told\n`;
  writeFileSync(join(folder, "systemd-notify"), script, { mode: 0o755 });
  return folder;
}

test("without a socket, systemd-notify is not started", async () => {
  const folder = folderWithNotify();
  await notifyServiceManager("READY=1", { PATH: folder });
  expect(readdirSync(folder)).toEqual(["systemd-notify"]);
});

test("where this process does not get through, systemd-notify is asked", async () => {
  const folder = folderWithNotify();
  const environment = { NOTIFY_SOCKET: join(folder, "gone"), PATH: folder };
  await notifyServiceManager("STOPPING=1", environment);
  expect(readFileSync(join(folder, "told"), "utf8")).toBe(`${folder}/gone STOPPING=1\n`);
});

test("a socket that nobody takes anything from is an error with its cause", async () => {
  const folder = tempDir();
  const environment = { NOTIFY_SOCKET: join(folder, "gone"), PATH: folder };
  await expect(notifyServiceManager("READY=1", environment)).rejects.toThrow(
    "and systemd-notify failed too: no such file or directory",
  );
});
