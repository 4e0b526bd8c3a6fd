// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { TcpRelay } from "../../support/harness/tcp-relay.ts";
import { ROOT } from "./rules.ts";

export interface DoctorFinding {
  readonly severity: string;
  readonly summary: string;
  readonly command: string;
  readonly remedy: { readonly command: string } | null;
}

export interface Report {
  readonly status: string;
  readonly findings: readonly DoctorFinding[];
  readonly checks: readonly { readonly check: string; readonly status: string }[];
}

/** These repeat until they are interrupted, unless they get a count. */
const ENDLESS = /^(iostat|vmstat) .*/;

/** Runs `doctor`, and the commands that it prints, in a shell. */
export class Operator {
  /** The values of placeholders in commands, such as FILE. */
  readonly words: Record<string, string> = {};
  /** They are given besides the members' endpoints. */
  readonly otherEndpoints: string[] = [];
  readonly #direct: readonly string[];
  readonly #advertised: readonly TcpRelay[];
  #isOutside = false;

  /** Each member advertises a relay, which leads to its direct endpoint. */
  constructor(direct: readonly string[], advertised: readonly TcpRelay[]) {
    this.#direct = direct;
    this.#advertised = advertised;
  }

  /** Outside, the advertised URLs time out, and the members have other addresses. */
  moveTo(place: "inside" | "outside"): void {
    this.#isOutside = place === "outside";
    for (const relay of this.#advertised) this.#isOutside ? relay.blackHole() : relay.heal();
  }

  get endpointsFlag(): string {
    const own = this.#isOutside ? this.#direct : this.#advertised.map(({ endpoint }) => endpoint);
    return `--endpoints=${[...own, ...this.otherEndpoints]}`;
  }

  run(command: string): Promise<{ code: number; stdout: string; output: string }> {
    const filled = command.replace(/\b[A-Z_]+\b/g, (word) => this.words[word] ?? word);
    const PATH = [join(ROOT, "bin"), dirname(process.execPath), process.env["PATH"]].join(":");
    const words = ["-c", `exec ${filled.replace(ENDLESS, "$& 1")}`];
    return new Promise((resolve) => {
      const child = execFile("sh", words, { env: { ...process.env, PATH } }, (_, stdout, stderr) =>
        resolve({ code: child.exitCode ?? -1, stdout, output: `${filled}\n${stdout}${stderr}` }),
      );
      onTestFinished(() => void child.kill("SIGKILL"));
    });
  }

  /** Runs a command of `ctl` that the advice describes in words. */
  async ctl(words: string): Promise<void> {
    const { code, output } = await this.run(
      `etcdx ctl ${words} --command-timeout=1m --endpoints=${this.#direct[0]}`,
    );
    expect(code, output).toBe(0);
  }

  async doctor(): Promise<Report> {
    const { stdout, output } = await this.run(`etcdx doctor ${this.endpointsFlag} -w json`);
    if (stdout === "") throw new Error(output);
    return JSON.parse(stdout);
  }

  /** The warnings and critical findings. */
  async problems(): Promise<DoctorFinding[]> {
    const { findings, checks } = await this.doctor();
    // A report without any response has no findings either.
    expect(checks.map(({ status }) => status)).toContain("ok");
    return findings.filter(({ severity }) => severity !== "info");
  }

  /** Runs the remedy that `doctor` now offers for a finding. It must be this command of `etcdx`. */
  async remedy(pattern: string, expected: string): Promise<void> {
    const { findings } = await this.doctor();
    const command =
      findings.find(({ summary }) => new RegExp(pattern).test(summary))?.remedy?.command ?? "";
    expect(command, JSON.stringify(findings)).toMatch(new RegExp(`^etcdx (ctl )?${expected}`));
    const { code, output } = await this.run(command);
    expect(code, output).toBe(0);
  }
}
