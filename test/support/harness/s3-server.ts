// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import {
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

export const ACCESS_KEY = "TESTACCESSKEYID";
export const SECRET_KEY = "test-secret-access-key";
export const NO_RCLONE = "rclone, the S3 server of the tests, is not installed; see .ci/steps";

/** What happens to a request instead of being served. */
export type BucketFault = "hang" | "throttle" | "deny" | "lose response";

/** Undefined if it is neither in the path nor where `.ci/run` installs it. */
export function findRclone(): string | undefined {
  const cache = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
  return [join(cache, "etcdx-ci/rclone/bin/rclone"), "rclone"].find((program) =>
    spawnSync(program, ["serve", "s3", "--help"]).stdout?.includes("--auth-key"),
  );
}

/** With these, the SDK contacts nothing but this port of loopback, and reads no profile. */
export function s3Environment(port: number): Record<string, string> {
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ENDPOINT_URL_S3: "",
    AWS_ACCESS_KEY_ID: ACCESS_KEY,
    AWS_SECRET_ACCESS_KEY: SECRET_KEY,
    AWS_SESSION_TOKEN: "",
    AWS_PROFILE: "",
    AWS_CONFIG_FILE: "/dev/null",
    AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false",
    AWS_EC2_METADATA_DISABLED: "true",
  };
}

/** A real S3 server on loopback, behind a proxy that injects faults. Its objects are files. */
export class S3Server implements AsyncDisposable {
  /** Called for each request. */
  fault: (request: IncomingMessage) => BucketFault | undefined = () => undefined;
  /** The method and URL of each request. */
  readonly requests: string[] = [];
  readonly #directory: string;
  readonly #process: ChildProcess;
  readonly #proxy: Server;
  readonly #hanging = new Set<ServerResponse>();

  private constructor(directory: string, process: ChildProcess, port: number) {
    this.#directory = directory;
    this.#process = process;
    this.#proxy = createServer((from, to) => this.#serve(from, to, port));
  }

  /**
   * With `cacheMs`, the server notices files that a test places directly only after that time. Without it, each
   * request reads its directory many times, and a hundred objects are enough to slow it down to seconds.
   */
  static async start(directory: string, bucket = "bucket", cacheMs = 0): Promise<S3Server> {
    const program = findRclone();
    if (program === undefined) throw new Error(NO_RCLONE);
    mkdirSync(join(directory, bucket), { recursive: true });
    const flags = [`--auth-key=${ACCESS_KEY},${SECRET_KEY}`, "--addr=127.0.0.1:0", "--config="];
    const words = ["serve", "s3", ...flags, `--dir-cache-time=${cacheMs}ms`, directory];
    const child = spawn(program, words, { stdio: ["ignore", "ignore", "pipe"] });
    const port = await new Promise<number>((resolve, reject) => {
      child.once("exit", () => reject(new Error("rclone has exited")));
      createInterface(child.stderr).on("line", (line) => {
        const found = /http:\/\/127\.0\.0\.1:(\d+)/.exec(line)?.[1];
        if (found !== undefined) resolve(Number(found));
      });
    });
    const server = new S3Server(directory, child, port);
    await once(server.#proxy.listen(0, "127.0.0.1"), "listening");
    return server;
  }

  get environment(): Record<string, string> {
    return s3Environment((this.#proxy.address() as AddressInfo).port);
  }

  /** The file or directory of a URL below `s3://bucket`. */
  pathOf(url: string): string {
    return join(this.#directory, url.replace("s3://", ""));
  }

  /** The keys of the backups and segments below a URL, relative to it. */
  keys(url: string): string[] {
    try {
      const all = readdirSync(this.pathOf(url), { recursive: true, encoding: "utf8" });
      return all.filter((name) => name !== "archive" && !name.startsWith(".records")).sort();
    } catch {
      return [];
    }
  }

  /** Ends the faults, and resets the connections that hang. */
  heal(): void {
    this.fault = () => undefined;
    for (const response of this.#hanging) response.destroy();
    this.#hanging.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#proxy.close().closeAllConnections();
    if (this.#process.kill("SIGKILL")) await once(this.#process, "exit");
  }

  #serve(from: IncomingMessage, to: ServerResponse, port: number): void {
    const { method, url: path, headers } = from;
    this.requests.push(`${method} ${path}`);
    const fault = this.fault(from);
    if (fault === "hang") return void this.#hanging.add(to);
    if (fault === "throttle" || fault === "deny") {
      const [status, code] = fault === "deny" ? [403, "AccessDenied"] : [503, "SlowDown"];
      // Some servers quote the request.
      const body = `<Error><Code>${code}</Code><Message>${headers.authorization}</Message></Error>`;
      from.resume().once("end", () => to.writeHead(status).end(body));
      return;
    }
    const upstream = request({ host: "127.0.0.1", port, method, path, headers }, (response) => {
      if (fault === "lose response") response.resume().once("end", () => to.destroy());
      else response.pipe(to.writeHead(response.statusCode ?? 502, response.headers));
    });
    from.once("error", () => upstream.destroy()).pipe(upstream.once("error", () => to.destroy()));
  }
}
