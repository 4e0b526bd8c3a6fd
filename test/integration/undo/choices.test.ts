// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// What an undo asks, what it refuses to destroy, and what it says about a result that will not last.

import { expect, test } from "vitest";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { runProgram } from "../../../src/cli/program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { message, protobufObject } from "../../../src/kubernetes/testing/sample-objects.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { connected } from "../backups/archived-member.ts";
import { MemoryTerminal } from "../commands/run-ctl.ts";

class Keyboard extends MemoryTerminal {
  override inIsTerminal(): boolean {
    return true;
  }
}

async function cluster() {
  const { clientUrl, etcd, values } = await connected();
  const environment = { ETCDX_CONFIG_DIR: tempDir(), ETCDCTL_ENDPOINTS: clientUrl };
  /** With answers, the command runs on a terminal. */
  const ctl = async (line: string, answers?: string) => {
    const terminal = answers === undefined ? new MemoryTerminal() : new Keyboard(answers);
    const program = ownProgram(ctlProgram, "etcdx ctl");
    const code = await runProgram(program, line.split(" "), { environment, terminal });
    return { code, stdout: terminal.stdout, stderr: terminal.stderr };
  };
  let seconds = Math.floor(Date.now() / 1000);
  /** Writes an object as the API server would for this field manager. */
  const apply = (path: string, kind: string, manager: string, more: object, metadata = {}) => {
    const managedFields = [{ manager, time: new Date(1000 * ++seconds).toISOString() }];
    const object = { apiVersion: "v1", kind, metadata: { uid: path, managedFields, ...metadata } };
    return etcd.put(`/registry/${path}`, JSON.stringify({ ...object, ...more }));
  };
  return { ctl, etcd, values, apply };
}

/** Two ConfigMaps, which revisions 4 and 5 change. The second edit records no author, so it may be of the same command. */
async function script() {
  const { ctl, etcd, values, apply } = await cluster();
  const config = (name: string, manager: string, data: string) =>
    apply(`configmaps/${name}/c`, "ConfigMap", manager, { data });
  for (const name of ["a", "b"]) await config(name, "kubectl-create", "old");
  // The edits set different fields, so they are two lines however close they are.
  const edits = [await config("a", "kubectl-patch", "new")];
  const removal = { apiVersion: "v1", kind: "ConfigMap", metadata: { uid: "configmaps/b/c" } };
  edits.push(
    await etcd.put(
      "/registry/configmaps/b/c",
      JSON.stringify({ ...removal, data: "new", more: 1 }),
    ),
  );
  const data = async () => (await values("/registry/")).match(/(?<="data":")\w+/g)?.join();
  return { ctl, edits, data };
}

test.each([
  { answers: "y\n", code: 0, data: "old,new" },
  { answers: "+2\ny\n", code: 0, data: "old,old" },
  { answers: "-1 +2\ny\n", code: 0, data: "new,old" },
  { answers: "-1\n+9\n2\n+1-2\nyes\n", code: 0, data: "old,old" },
  { answers: "+2\n\n", code: 1, data: "new,new" },
])("the answers $answers to the question leave $data", async ({ answers, ...wanted }) => {
  const { ctl, edits, data } = await script();
  const { code, stderr } = await ctl(`undo --change ${edits[0]}`, answers);
  expect(stderr).toMatch(
    /\[x\] 1 +4 .* kubectl-patch +a +changed .*\n\[ \] 2 +5 .*\(unknown\) +b /,
  );
  expect({ code, data: await data() }).toEqual(wanted);
});

test("a change right after a compaction is uncertain, since its command may have begun before", async () => {
  const { ctl, apply } = await cluster();
  const label = (name: string) =>
    apply(`configmaps/a/${name}`, "ConfigMap", "kubectl-create", { data: "new" });
  const [first, second] = [await label("first"), await label("second")];
  await ctl(`compaction ${first}`);
  expect(await ctl(`undo --change ${second} --yes`)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`the history lacks writes[^]*undo --revisions ${second}`),
  });
  expect((await ctl(`undo --change ${second}`, "y\n")).code).toBe(0);
});

test("without a terminal, an uncertain undo prints the command of each choice", async () => {
  const { ctl, edits, data } = await script();
  for (const flag of ["--yes", "--dry-run"]) {
    const { code, stderr } = await ctl(`undo --change ${edits[0]} ${flag}`);
    expect([code, await data()]).toEqual([1, "new,new"]);
    expect(stderr).toMatch(/as listed: etcdx undo --revisions 4\n.*: etcdx undo --revisions 4-5\n/);
  }
  expect((await ctl(`undo --change ${edits[0]} --dry-run`, "")).code).toBe(0);
  expect((await ctl(`undo --change ${edits[0]} --namespace a --yes`)).code).toBe(0);
  expect(await data()).toBe("old,new");
});

test("several IDs are reverted together", async () => {
  const { ctl, edits, data } = await script();
  expect((await ctl(`undo --change ${edits.join()} --yes`)).code).toBe(0);
  expect(await data()).toBe("old,old");
  expect((await ctl("undo --revisions 4-5,5 --dry-run")).code).toBe(0);
});

test("a conflict prints the command that resolves it", async () => {
  const { ctl, etcd, values } = await cluster();
  await etcd.put("/app/password", "old");
  await etcd.delete("/app/password");
  await etcd.put("/app/password", "generated");
  const { code, stderr } = await ctl("undo --change 3 --yes");
  expect(code).toBe(7);
  expect((await ctl(`${/run: etcdx ctl (.*)/.exec(stderr)?.[1]} --yes`)).code).toBe(0);
  expect(await values("/")).toBe("/app/password=old");
});

test("no form of undo deletes the owner of a bound claim, until its volume is retained", async () => {
  const { ctl, etcd, apply } = await cluster();
  const volume = (persistentVolumeReclaimPolicy: string) =>
    apply("persistentvolumes/v", "PersistentVolume", "kubectl-patch", {
      spec: { persistentVolumeReclaimPolicy },
    });
  const good = await volume("Delete");
  const key = "/registry/statefulsets/a/db";
  const created = await apply("statefulsets/a/db", "StatefulSet", "kubectl-create", {});
  const ownerReferences = [{ uid: "statefulsets/a/db", controller: true }];
  const spec = { volumeName: "v" };
  const manager = "kube-controller-manager";
  await apply(
    "persistentvolumeclaims/a/c",
    "PersistentVolumeClaim",
    manager,
    { spec },
    { ownerReferences },
  );
  for (const [words, code] of [
    [`--change ${created} --yes --force`, 7],
    [`--prefix ${key} --to ${good} --yes`, 7],
    [`${key} --force`, 1],
  ] as const)
    expect(await ctl(`undo ${words}`)).toMatchObject({
      code,
      stderr: expect.stringContaining("PersistentVolumeClaim a/c would be deleted"),
    });
  await volume("Retain");
  expect((await ctl(`undo --change ${created} --yes`)).code).toBe(0);
  expect(await etcd.get(key)).toBeUndefined();
});

const ARGO = {
  manager: "argocd-controller",
  marks: { annotations: { "argocd.argoproj.io/tracking-id": "shop:/ConfigMap:a/c" } },
  source: ["argoproj.io/applications/argocd/shop", "Application"],
  command: "`argocd app set shop --sync-policy none`",
} as const;
const FLUX = {
  manager: "kustomize-controller",
  marks: {
    labels: {
      "kustomize.toolkit.fluxcd.io/name": "shop",
      "kustomize.toolkit.fluxcd.io/namespace": "flux",
    },
  },
  source: ["kustomize.toolkit.fluxcd.io/kustomizations/flux/shop", "Kustomization"],
  command: "`flux suspend kustomization shop -n flux`",
} as const;

test.each([
  { ...ARGO, spec: { syncPolicy: { automated: {} } }, code: 7 },
  { ...ARGO, spec: undefined, code: 7 },
  { ...ARGO, spec: { syncPolicy: { automated: { enabled: false } } }, code: 0 },
  { ...ARGO, spec: {}, code: 0 },
  { ...FLUX, spec: {}, code: 7 },
  { ...FLUX, spec: { suspend: true }, code: 0 },
  { ...FLUX, manager: "kubectl-edit", spec: {}, code: 0 },
])("the undo of $manager with the source $spec exits with $code", async (sample) => {
  const { manager, marks, source, command, spec, code } = sample;
  const { ctl, apply, values } = await cluster();
  if (spec !== undefined) await apply(source[0], source[1], "kubectl-create", { spec });
  await apply("configmaps/a/c", "ConfigMap", manager, { data: "good" }, marks);
  const mistake = await apply("configmaps/a/c", "ConfigMap", manager, { data: "bad" }, marks);
  const preview = await ctl(`undo --prefix /registry/ --to ${mistake - 1} --dry-run`);
  expect((await ctl("undo /registry/configmaps/a/c --dry-run")).code).toBe(code);
  // Like a record of Helm, it has the manager, but no mark.
  const unmarked = await apply("secrets/a/record", "Secret", manager, {});
  const undone = await ctl(`undo --revisions ${mistake},${unmarked} --yes`);
  for (const outcome of [preview, undone])
    expect([outcome.code, outcome.stdout.includes(command)]).toEqual([code, code === 7]);
  expect(await values("/registry/configmaps/")).toContain('"data":"good"');
});

test("the undo of another program's write names that program, and exits with 7", async () => {
  const { ctl, apply, values } = await cluster();
  await apply("configmaps/a/c", "ConfigMap", "kubectl-create", { data: "good" });
  const mistake = await apply("configmaps/a/c", "ConfigMap", "fleetagent", { data: "bad" });
  expect(await ctl(`undo --revisions ${mistake} --yes`)).toMatchObject({
    code: 7,
    stderr: expect.stringContaining("fleetagent has made this change, and may make it again"),
  });
  expect(await values("/registry/configmaps/")).toContain('"data":"good"');
});

test("the undo of a new Service releases its node port and its address", async () => {
  const { ctl, etcd } = await cluster();
  const [bitmap, address] = [
    "/registry/ranges/servicenodeports",
    "/registry/ipaddresses/10.96.0.9",
  ];
  const ports = protobufObject("v1", "RangeAllocation", [2, "30000-32767"], [3, Uint8Array.of(3)]);
  await etcd.put(bitmap, ports);
  const spec = { parentRef: { namespace: "a", name: "web" } };
  await etcd.put(address, JSON.stringify({ kind: "IPAddress", metadata: { uid: "i" }, spec }));
  const service = message([1, message([5, 30001])], [18, "10.96.0.9"]);
  const created = await etcd.put(
    "/registry/services/specs/a/web",
    protobufObject("v1", "Service", [1, message([5, "u"])], [2, service]),
  );
  expect((await ctl(`undo --change ${created} --yes`)).code).toBe(0);
  expect((await ctl(`get ${bitmap} --decode k8s`)).stdout).toContain(`"data": "${btoa("\x01")}"`);
  expect(await etcd.get(address)).toBeUndefined();
});

test("the undo of one key checks and allocates a Service's port, and erases no volume", async () => {
  const { ctl, etcd, apply } = await cluster();
  const [bitmap, web] = ["/registry/ranges/servicenodeports", "/registry/services/specs/a/web"];
  const ports = protobufObject("v1", "RangeAllocation", [2, "30000-32767"], [3, Uint8Array.of(1)]);
  await etcd.put(bitmap, ports);
  const spec = { ports: [{ nodePort: 30001 }] };
  for (const name of ["web", "new"])
    await apply(`services/specs/a/${name}`, "Service", "kubectl", { spec });
  await etcd.delete(web);
  expect((await ctl(`undo ${web}`)).stderr).toContain("Service a/new has its node port 30001");
  await etcd.delete("/registry/services/specs/a/new");
  expect((await ctl(`undo ${web}`)).code).toBe(0);
  expect((await ctl(`get ${bitmap} --decode k8s`)).stdout).toContain(`"data": "${btoa("\x03")}"`);

  for (const persistentVolumeReclaimPolicy of ["Delete", "Retain"])
    await apply("persistentvolumes/v", "PersistentVolume", "kubectl-patch", {
      spec: { persistentVolumeReclaimPolicy, claimRef: { namespace: "a", name: "c", uid: "c" } },
      status: { phase: "Released" },
    });
  expect((await ctl("undo /registry/persistentvolumes/v --force")).code).toBe(1);
});
