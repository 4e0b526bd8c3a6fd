// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
// The README's picture. Its commands run on a pseudo-terminal, against the store of a real API server.

import { execFile } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import xterm from "@xterm/headless";
import { expect, onTestFinished, test } from "vitest";
import { pictureOf } from "../../integration/top/picture.ts";
import {
  hasKubeApiserver,
  KubeApiserver,
  type KubeList,
} from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const BIN = join(import.meta.dirname, "../../../bin");
const COLUMNS = 120;
const DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments";

function web(image: string, replicas: number) {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image }] } };
  return {
    metadata: { name: "web" },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

async function onTerminal(command: string, endpoint: string, home: string): Promise<string> {
  const PATH = [BIN, process.env["PATH"]].join(delimiter);
  const env = { PATH, HOME: home, TERM: "xterm", ETCDCTL_ENDPOINTS: endpoint };
  const words = ["-qec", `stty cols ${COLUMNS} rows 40; ${command}`, "/dev/null"];
  return (await promisify(execFile)("script", words, { env })).stdout;
}

/** Times, revisions, counts and the UID differ between runs, so the picture has fixed ones. */
function withFixedNumbers(text: string): string {
  const revisions = [...new Set(text.match(/(?<=^|--change |--revisions |Change )\d+\b/gm))].sort(
    (a, b) => +a - +b,
  );
  const times = ["15:04:31", "15:02:57", "14:41:08"];
  return text
    .replace(/\d{4}-\d\d-\d\dT[\d:]+Z/, "2026-03-09T14:41:08Z")
    .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/, "c13d8ece-2d44-44a9-9333-cda94f5cf6d4")
    .replace(/(?<=^|--change |--revisions |Change )(\d+)( {2,})?/gm, (_, revision, gap) =>
      `${301 + revisions.indexOf(revision)}`.padEnd(gap ? "CHANGE  ".length : 0),
    )
    .replace(/\d\d:\d\d:\d\d/g, (time) => times.shift() ?? time)
    .replace(/\d+ routine writes/, "204 routine writes");
}

test.runIf(orLeftOut(hasKubeApiserver(), "kube-apiserver is missing"))(
  "a wrong image is found and reverted, and a later edit stays",
  async () => {
    const [server, home] = [await ServerProcess.start(etcdxCommand()), tempDir()];
    onTestFinished(() => server.dispose());
    const api = await KubeApiserver.start([server.endpoint], home);
    onTestFinished(() => api.stop());
    await expect
      .poll(() =>
        api.succeeds("POST", `${DEPLOYMENTS}?fieldManager=kubectl-create`, web("web:1.4", 2), 5000),
      )
      .toBe(true);
    await api.call("PUT", `${DEPLOYMENTS}/web?fieldManager=kubectl-set`, web("web:1.5-broken", 2));
    await api.call("PUT", `${DEPLOYMENTS}/web?fieldManager=kubectl-edit`, web("web:1.5-broken", 6));

    const shown = async (command: string) =>
      `$ \x1b[1m${command}\x1b[m\r\n${await onTerminal(command, server.endpoint, home)}`;
    const list = await shown("etcdx changes --namespace default");
    const [, id] = /^(\d+) .*kubectl-set/m.exec(list) ?? [];
    const text = withFixedNumbers(
      `${list}\r\n${await shown(`etcdx undo --change ${id} --yes`)}`,
    ).trimEnd();
    expect((await api.call<KubeList>("GET", DEPLOYMENTS)).items).toMatchObject([web("web:1.4", 6)]);

    const size = { cols: COLUMNS, rows: text.split("\n").length };
    const terminal = new xterm.Terminal({ ...size, allowProposedApi: true });
    await new Promise<void>((resolve) => terminal.write(text, resolve));
    expect(terminal.buffer.active.baseY, "a line wraps, so the first has scrolled away").toBe(0);
    await expect(pictureOf(terminal, "etcdx changes")).toMatchFileSnapshot(
      "../../integration/top/screens/changes.svg",
    );
  },
);
