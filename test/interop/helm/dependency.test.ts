// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The values that a parent chart passes, and what the README and the notes say.

import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { ETCDX_VERSION } from "../../../src/api/versions.ts";
import { plannedDiskBytes } from "../../../src/base/space.ts";
import { blocksOf } from "../../integration/docs/pages.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import {
  CHART,
  hasHelm,
  type Manifest,
  packagedChart,
  README,
  render,
  renderNotes,
} from "./helm.ts";

const GIB = 2 ** 30;
const valuesIn = (file: string) => parse(readFileSync(join(CHART, file), "utf8"));
const PRODUCTION = valuesIn("values-production.yaml");
const GLOBAL = {
  imageRegistry: "mirror:5000",
  imagePullSecrets: ["a", { name: "b" }],
  storageClass: "fast",
};
const imagesIn = (all: Manifest[]) => JSON.stringify(all).match(/(?<="image":")[^"]+/g);
const plannedSize = (quotaGib: number) => `${plannedDiskBytes(quotaGib * GIB) / GIB}Gi`;

test("the README has every value with its default", () => {
  const rows = README.slice(README.indexOf("## Values")).matchAll(/^\| (`.*?) \|(.*?)\|/gm);
  const listed = new Map(
    [...rows].flatMap(([, names = "", value = ""]) =>
      names
        .split(", ")
        .map((name) => [name.slice(1, -1), parse(value.replaceAll("`", ""))] as const),
    ),
  );
  const entries = (values: object, prefix = ""): [string, unknown][] =>
    Object.entries(values).flatMap(([key, value]) => {
      const name = prefix + key;
      if (/^(""|\[\]|\{\})$/.test(JSON.stringify(value))) return [[name, null]];
      return typeof value === "object" && !listed.has(name)
        ? entries(value, `${name}.`)
        : [[name, value]];
    });
  expect(listed).toEqual(new Map(entries(valuesIn("values.yaml"))));
});

describe.runIf(orLeftOut(hasHelm(), "helm is missing"))("as a dependency, the chart", () => {
  test.each([
    [{ nameOverride: "kv" }, "db-kv", "kv"],
    [{ nameOverride: "db" }, "db", "db"],
    [{ nameOverride: "1" }, "db-1", "1"],
    [{ nameOverride: "kv", fullnameOverride: "a".repeat(52) }, "a".repeat(52), "a".repeat(52)],
    [{ fullnameOverride: "db-etcd" }, "db-etcd", "etcdx"],
  ])("with %j is named %s, and selects %s", async (values, name, label) => {
    const of = await render({ ...PRODUCTION, ...values });
    for (const { metadata } of of()) expect(metadata.name).toMatch(new RegExp(`^${name}(-|$)`));
    const [{ metadata, spec }] = of("StatefulSet");
    expect([metadata.name, spec.selector.matchLabels["app.kubernetes.io/name"]]).toEqual([
      name,
      label,
    ]);
  });

  test.each(["true", "null"])("keeps the name %s as text everywhere", async (name) => {
    const textOf = async (fullnameOverride: string) =>
      JSON.stringify((await render({ ...PRODUCTION, fullnameOverride }))()).replace(
        /"[0-9a-f]{16}"/g,
        "HASH",
      );
    expect(await textOf(name)).toBe((await textOf("other-name")).replaceAll("other-name", name));
  });

  test("adds common labels and annotations as text, but not to selectors or claims", async () => {
    const given = { number: 20270131, true: false, empty: "" };
    const labels = { number: "20270131", true: "false", empty: "" };
    const note = 'a: "b"\n# {{ é }}\n';
    const of = await render({
      ...PRODUCTION,
      commonLabels: given,
      commonAnnotations: { ...given, note },
    });
    const plain = (await render(PRODUCTION))();
    for (const [at, { metadata, spec }] of of().entries()) {
      expect(metadata.labels).toEqual({ ...plain[at].metadata.labels, ...labels });
      expect(metadata.annotations).toMatchObject({ ...labels, note });
      if (spec?.template) expect(spec.template.metadata.labels).toMatchObject(labels);
      const fixed = (whole: Manifest) => ({ ...whole, template: whole?.template?.spec });
      expect(fixed(spec)).toEqual(fixed(plain[at].spec));
    }
  });

  test("prefers an object's own labels and annotations", async () => {
    const [common, own, text] = [{ a: "common" }, { a: 0 }, { a: "0" }];
    const of = await render({
      commonLabels: common,
      commonAnnotations: { ...common, "etcdx/template": "other" },
      podLabels: own,
      service: { type: "LoadBalancer", labels: own, annotations: own },
      storage: { annotations: own },
      backups: { annotations: { b: true } },
    });
    const [headless, client] = of("Service");
    expect([headless.spec.type, headless.metadata.labels.a]).toEqual([undefined, "common"]);
    expect(client).toMatchObject({
      metadata: { labels: text, annotations: text },
      spec: { type: "LoadBalancer" },
    });
    const [{ metadata, spec }] = of("StatefulSet");
    expect(metadata.annotations["etcdx/template"]).toBe(of("ConfigMap")[0].data.template);
    expect(spec.template.metadata.labels).toMatchObject(text);
    const type = { apiVersion: "v1", kind: "PersistentVolumeClaim" };
    expect(spec.volumeClaimTemplates).toMatchObject([
      { ...type, metadata: { name: "backups", annotations: { b: "true" } } },
      { ...type, metadata: { name: "data", annotations: text } },
    ]);
  });

  const digest = `sha256:${"0".repeat(64)}`;
  test.each([
    [{ image: { registry: "own/", tag: "1" } }, "own/etcdx:1"],
    [{ image: { tag: "1", digest } }, `etcdx@${digest}`],
    [{ image: { registry: "own", tag: "1" }, useGlobalValues: true }, "own/etcdx:1"],
    [
      { image: { registry: "own", tag: "1" }, useGlobalValues: true, global: GLOBAL },
      "mirror:5000/etcdx:1",
    ],
  ])("with %j runs %s", async (values, image) => {
    expect(imagesIn((await render(values))())).toEqual([image, image, image]);
  });

  test.each([
    ["ghcr.io/a/x", {}, "ghcr.io/a/x"],
    ["ghcr.io/a/x", { registry: "own" }, "own/a/x"],
    ["localhost:5000/x", { registry: "own/path/" }, "own/path/x"],
    ["localhost/x", { registry: "own" }, "own/x"],
    ["a/x", { registry: "own" }, "own/a/x"],
    ["ghcr.io/a/x", { repository: "other.io/b" }, "other.io/b"],
    ["ghcr.io/a/x", { repository: "etcdx" }, "etcdx"],
    ["ghcr.io/a/x", { registry: "cache", repository: "ghcr.io/b/x" }, "cache/ghcr.io/b/x"],
    ["ghcr.io/a/x", { registry: "cache/ghcr.io" }, "cache/ghcr.io/a/x"],
    ["ghcr.io/a/x", { registry: "own", repository: "ghcr.io/a/x" }, "own/ghcr.io/a/x"],
  ])("packaged for %s, with the image %j runs %s", async (published, image, expected) => {
    const of = await render({ image: { ...image, tag: "1" } }, packagedChart(published));
    expect(imagesIn(of())).toEqual(Array(3).fill(`${expected}:1`));
  });

  test("embedded twice, needs two names", async () => {
    const parent = tempDir();
    const aliases = ["a", "b"].map((alias) => ({ name: "etcdx", alias, version: "0.x" }));
    const chart = { apiVersion: "v2", name: "p", version: "1.0.0", dependencies: aliases };
    writeFileSync(join(parent, "Chart.yaml"), JSON.stringify(chart));
    cpSync(CHART, join(parent, "charts/etcdx"), { recursive: true });
    await expect(render({}, parent)).rejects.toThrow("two embedded charts are both named");
    expect((await render({ b: { nameOverride: "events" } }, parent))("StatefulSet")).toHaveLength(
      2,
    );
  });

  test("opens an unprotected Service to the outside only if a value allows it", async () => {
    const open = { networkPolicy: { enabled: false }, service: { type: "NodePort" } };
    await expect(render(open)).rejects.toThrow("set service.allowUnprotected");
    for (const more of [
      { auth: { rootPasswordSecret: "root" } },
      { service: { ...open.service, allowUnprotected: true } },
    ]) {
      const types = (await render({ ...open, ...more }))("Service").map(({ spec }) => spec.type);
      expect(types).toContain("NodePort");
    }
  });

  test("packaged, gives import-values the repository of the parent's own values", async () => {
    const parent = tempDir();
    const dependency =
      "{ name: etcdx, version: 0.x, import-values: [{ child: image, parent: own }] }";
    writeFileSync(
      join(parent, "Chart.yaml"),
      `apiVersion: v2\nname: p\nversion: 1.0.0\ndependencies: [${dependency}]`,
    );
    writeFileSync(join(parent, "values.yaml"), "etcdx: { image: { repository: ghcr.io/a/x } }");
    cpSync(packagedChart("ghcr.io/a/x"), join(parent, "charts/etcdx.tgz"));
    mkdirSync(join(parent, "templates"));
    writeFileSync(
      join(parent, "templates/own.yaml"),
      "kind: Own\nimage: {{ .Values.own.repository }}",
    );
    expect(imagesIn((await render({}, parent))("Own"))).toEqual(["ghcr.io/a/x"]);
  });

  test("packaged, takes the registry of the README's parent, and differs only in the image", async () => {
    const [chart, parent] = [packagedChart("ghcr.io/a/x"), tempDir()];
    const [dependencies, values] = README.match(/(?<=```yaml\n)[^`]+/g) ?? [];
    writeFileSync(
      join(parent, "Chart.yaml"),
      `apiVersion: v2\nname: p\nversion: 1.0.0\n${dependencies}`,
    );
    cpSync(chart, join(parent, "charts/etcdx.tgz"));
    const images = imagesIn((await render(parse(values ?? ""), parent))());
    expect(images).toEqual(Array(3).fill(`registry.example.com/a/x:${ETCDX_VERSION}`));
    const unpacked = await render({ ...PRODUCTION, image: { repository: "ghcr.io/a/x" } });
    expect((await render(PRODUCTION, chart))()).toEqual(unpacked());
  });

  test.each([
    ["Restore a release", "kubernetes.md", /--timeline/],
    [
      "Rehearse a restore with a second release",
      "reference/kubernetes.md",
      /--timeline|LoadBalancer|production/,
    ],
  ])(
    "leaves out what the procedure %j must not take from saved values",
    async (title, page, unwanted) => {
      const own = { a: "production" };
      const saved = {
        restore: { from: "s3://my-backups/etcd", history: "1a2b.1.3c4d" },
        service: { type: "LoadBalancer", labels: own, annotations: own },
      };
      const install = blocksOf(page, title).find(({ text }) => text.includes("helm install"));
      const flags = install?.text.replace('"$TO"', "latest").match(/--set \S+/g) ?? [];
      const of = await render(
        saved,
        CHART,
        flags.map((flag) => flag.replace(" ", "=")),
      );
      expect(JSON.stringify((await render(saved))())).toMatch(unwanted);
      expect(JSON.stringify(of())).not.toMatch(unwanted);
    },
  );

  test("ignores global values with a warning, until they are turned on", async () => {
    const own = { image: { pullSecrets: [{ name: "b" }] }, backups: { className: "slow" } };
    const [off, on] = [
      { ...own, global: GLOBAL },
      { ...own, global: GLOBAL, useGlobalValues: true },
    ];
    expect((await render(off))()).toEqual((await render(own))());
    expect((await renderNotes(off)).match(/(?<=global\.)\w+(?= is ignored)/g)).toEqual(
      Object.keys(GLOBAL),
    );
    for (const values of [own, on]) expect(await renderNotes(values)).not.toContain("ignored");
    const of = await render(on);
    for (const { spec } of [...of("StatefulSet"), ...of("Deployment")])
      expect(spec.template.spec.imagePullSecrets).toEqual([{ name: "b" }, { name: "a" }]);
    const claims: Manifest[] = of("StatefulSet")[0].spec.volumeClaimTemplates;
    expect(claims.map(({ spec }) => spec.storageClassName)).toEqual(["slow", "fast"]);
  });

  test('takes the storage class "-" for none', async () => {
    const of = await render({ global: { storageClass: "-" }, useGlobalValues: true });
    const claims: Manifest[] = of("StatefulSet")[0].spec.volumeClaimTemplates;
    expect(claims.map(({ spec }) => spec.storageClassName)).toEqual(["", ""]);
  });

  test.each([
    [{ fullnameOverride: "a".repeat(53) }, /53 characters.*shorten fullnameOverride/],
    [{ nameOverride: "a".repeat(50) }, /53 characters.*shorten nameOverride/],
    [{ fullnameOverride: "a: b" }, /change fullnameOverride/],
    [{ nameOverride: "a-" }, /change nameOverride/],
    [{ commonLabels: { "app.kubernetes.io/component": "a" } }, /remove commonLabels/],
    [{ service: { labels: { "app.kubernetes.io/name": "a" } } }, /remove service.labels/],
    [{ image: { digest: "latest" } }, /digest/],
    [{ replicaCount: 3, unknown: 1 }, /replicaCount.*use members/],
    [{ persistence: { size: "1Gi" } }, /persistence.*use storage/],
    [{ auth: { rbac: { create: false } } }, /rbac.*use auth.rootPasswordSecret/],
  ])("rejects %j", async (values, error) => {
    await expect(render(values)).rejects.toMatchObject({ stderr: expect.stringMatching(error) });
  });

  const quota = (value: unknown) => ({ flags: { "quota-backend-bytes": value } });
  test.each<[string | null, object, number | undefined]>([
    ["8Gi", {}, 2],
    [plannedSize(2), {}, undefined],
    [`${plannedDiskBytes(2 * GIB) - 1}`, quota(0), 2],
    ["8.5G", { flags: null }, 2],
    ["9e9", {}, 2],
    ["+.5Ti", {}, undefined],
    ["1E", {}, undefined],
    ["1e999", {}, undefined],
    ["large", quota("NaN"), undefined],
    ["", {}, undefined],
    [null, quota(true), undefined],
    ["8192Mi", quota(GIB), undefined],
    ["20Gi", quota(8 * GIB), 8],
    ["20Gi", quota(`${8 * GIB}`), 8],
    ["20Gi", { env: [{ name: "ETCD_QUOTA_BACKEND_BYTES", value: `${8 * GIB}` }] }, 8],
    ["100Mi", quota(-1), undefined],
  ])("compares a volume of %s with the plan for %j", async (size, values, quotaGib) => {
    const notes = await renderNotes({ ...values, storage: { size } });
    expect(/a full quota can need (\w+)/.exec(notes)?.[1]).toBe(quotaGib && plannedSize(quotaGib));
  });
});
