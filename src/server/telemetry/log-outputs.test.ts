// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { execFileSync } from "node:child_process";
import { closeSync, constants, openSync, readFileSync, readSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { BUFFER_BYTES_MAX } from "./descriptor-output.ts";
import { LogOutputError, LogOutputs } from "./log-outputs.ts";

const silent = { write: () => {} };
const noStreams = { stdout: silent, stderr: silent };
const LINE_BYTES = 10_000;
const lineOf = (at: number): string => `${String(at).padEnd(LINE_BYTES - 1)}\n`;

function write({ sinks }: LogOutputs, line: string, level: "info" | "fatal" = "info"): void {
  for (const sink of sinks) sink(line, level);
}

function open(path: string, flags: string | number): number {
  const fd = openSync(path, flags);
  onTestFinished(() => closeSync(fd));
  return fd;
}

test("files are appended to, and complete after a close; all outputs get each line", async () => {
  const path = join(tempDir(), "etcd.log");
  let err = "";
  const streams = { ...noStreams, stderr: { write: (text: string) => (err += text) } };
  const lines = ["é\nstack\n", ...Array.from({ length: 100 }, (_, at) => lineOf(at))];
  for (let run = 0; run < 2; run++) {
    const outputs = await LogOutputs.open(["stderr", path, "/dev/null"], streams);
    for (const line of lines) write(outputs, line);
    outputs.close();
    expect(outputs.dropped).toBe(0);
  }
  const expected = lines.join("").repeat(2);
  expect([readFileSync(path, "utf8") === expected, err === expected]).toEqual([true, true]);
});

test("the process that writes a file does not run the modules that NODE_OPTIONS preloads", async () => {
  const path = join(tempDir(), "etcd.log");
  vi.stubEnv("NODE_OPTIONS", "--import=data:text/javascript,process.exit(1)");
  onTestFinished(() => void vi.unstubAllEnvs());
  const outputs = await LogOutputs.open([path], noStreams);
  write(outputs, "a\n");
  outputs.close();
  await expect.poll(() => readFileSync(path, "utf8")).toBe("a\n");
});

test("an output that cannot be opened is named with its cause", async () => {
  const opening = LogOutputs.open([join(tempDir(), "missing", "etcd.log")], noStreams);
  await expect(opening).rejects.toThrow(LogOutputError);
  await expect(opening).rejects.toMatchObject({ cause: { message: "no such file or directory" } });
});

// These two are left out on systems without /proc and /dev/full.
test.runIf(process.platform === "linux")(
  "a link to a descriptor, and a stream on another volume than the data, reach their file",
  async () => {
    const [path, link] = [join(tempDir(), "etcd.log"), join(tempDir(), "link")];
    const fd = open(path, "a");
    symlinkSync(`/dev/fd/${fd}`, link);
    const streams = { ...noStreams, stderr: { ...silent, fd }, dataDir: "/proc/missing" };
    const outputs = await LogOutputs.open([link, "stderr"], streams);
    write(outputs, "a\n");
    outputs.close();
    expect(readFileSync(path, "utf8")).toBe("a\na\n");
  },
);

test.runIf(process.platform === "linux")("lines that a full disk rejects are counted", async () => {
  const outputs = await LogOutputs.open(["/dev/full"], noStreams);
  write(outputs, "a\n");
  outputs.close();
  expect(outputs.dropped).toBe(1);
});

test("a backlog of short lines reaches its file, although no later line is logged", async () => {
  const path = join(tempDir(), "pipe");
  execFileSync("mkfifo", [path]);
  const fd = open(path, constants.O_RDWR | constants.O_NONBLOCK);
  const outputs = await LogOutputs.open([path], noStreams);
  onTestFinished(() => outputs.close());
  // The child confirms these in more writes than its socket can hold unread.
  const [line, count] = [`${"x".repeat(199)}\n`, 20_000];
  for (let at = 0; at < count; at++) write(outputs, line);
  let bytes = 0;
  const buffer = Buffer.alloc(1024 * 1024);
  const bytesRead = (): number => (bytes += readSync(fd, buffer));
  await expect.poll(bytesRead, { interval: 1 }).toBe(count * line.length);
});

test("a lost line is counted, although no later line is logged", async () => {
  const outputs = await LogOutputs.open(["/dev/full"], noStreams);
  onTestFinished(() => outputs.close());
  write(outputs, "lost\n");
  await expect.poll(() => outputs.dropped).toBe(1);
});

test.each(["stream", "file"])(
  "with an unread pipe as the %s, each line arrives whole and in order, or is counted",
  async (kind) => {
    const path = join(tempDir(), "pipe");
    execFileSync("mkfifo", [path]);
    const fd = open(path, constants.O_RDWR | constants.O_NONBLOCK);
    const streams = { ...noStreams, stderr: { ...silent, fd } };
    const outputs = await LogOutputs.open([kind === "file" ? path : "stderr"], streams);
    onTestFinished(() => outputs.close());
    const count = Math.ceil((2 * BUFFER_BYTES_MAX) / LINE_BYTES);
    for (let at = 0; at < count; at++) write(outputs, lineOf(at));
    write(outputs, lineOf(count), "fatal");
    expect(outputs.dropped).toBeGreaterThan(count / 4);
    let text = "";
    const buffer = Buffer.alloc(1024 * 1024);
    const hasLastLine = (): boolean => {
      text += buffer.toString("utf8", 0, readSync(fd, buffer));
      return text.endsWith(lineOf(count));
    };
    await expect.poll(hasLastLine, { interval: 1 }).toBe(true);
    const numbers = text.trimEnd().split("\n").map(Number);
    expect(numbers.length + outputs.dropped).toBe(count + 1);
    expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
    expect(text.length).toBe(numbers.length * LINE_BYTES);
  },
);
