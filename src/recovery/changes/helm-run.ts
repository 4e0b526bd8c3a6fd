// SPDX-License-Identifier: Apache-2.0

import type { Change } from "./change.ts";
import { HELM, HELM_RELEASE, type ObjectWrite, UNKNOWN } from "./object-write.ts";

/** Helm can wait this long for its objects, before it completes its record of the release. */
const WAIT_MS_MAX = 30 * 60_000;

/** What the writes of an action show about a run of Helm, which can pause for minutes. */
export class HelmRun {
  /** The name of its release, with the namespace. */
  #release: string | undefined;
  /** The key of the record that Helm has yet to complete. */
  #pending: string | undefined;
  /** The key of the record that Helm has written last, unless it has deleted that. */
  #record: string | undefined;
  /** The key of the hook that Helm has created last. */
  #hook: string | undefined;
  /** Whether an encrypted object, which may be a hook, has been written since the record. */
  #mayHaveHiddenHook = false;
  /** Whose record it has deleted. An uninstall does that last; an undo first, and waits for nothing. */
  #deletedRelease: string | undefined;
  /** The namespaces in which only the mark of an object has shown a write to be its own. */
  readonly #visited = new Set<string>();

  get isPending(): boolean {
    return this.#pending !== undefined;
  }

  awaitsHook(key: string): boolean {
    return this.isPending && this.#hook === key;
  }

  /** Whether it has yet to complete its record. An uninstall begins with a write of an older one. */
  isUnfinished(change: Change): boolean {
    return this.isPending || this.#hasOlderRecord(change) || this.#mayBeInHiddenHook(change);
  }

  /** A delete may have the mark of another release: an upgrade also deletes an object that has moved there. */
  excludes(write: ObjectWrite): boolean {
    const own = this.#release;
    // Helm marks each object that it edits.
    const isPlainEdit = write.author === UNKNOWN && write.action === "changed" && write.object;
    if (own !== undefined && isPlainEdit && releaseOf(write) !== own) return true;
    if (write.author !== HELM) return this.#visited.has(write.namespace) && !isHook(write);
    return own !== undefined && ((releaseOf(write) ?? own) !== own || preparesInstall(write));
  }

  /** Whether a write without an author, such as a delete, is of an object of its release. */
  claims(write: ObjectWrite): boolean {
    const own = this.#release;
    const isAnonymous = write.action === "deleted" || write.author === UNKNOWN;
    return isAnonymous && own !== undefined && releaseOf(write) === own;
  }

  /** Whether Helm has written an object of its release, which shows that the run has not ended. */
  hasMarked(write: ObjectWrite): boolean {
    const own = this.#release;
    const isObject = write.author === HELM && !write.isHelmRelease;
    return isObject && own !== undefined && releaseOf(write) === own;
  }

  /** Each run begins with a new record, and a release has one run at a time. */
  isSupersededBy(write: ObjectWrite): boolean {
    const isStart = write.isHelmRelease && write.action === "created" && write.author === HELM;
    return isStart && releaseOf(write) === this.#release;
  }

  mayResumeAfter(pauseMs: number): boolean {
    return this.isPending && pauseMs <= WAIT_MS_MAX;
  }

  /** A write of its record may have completed the run. What follows shows whether it goes on. */
  follow(change: Change, write: ObjectWrite): void {
    const { name, action, namespace } = write;
    if (change.author !== HELM) return;
    if (this.claims(write) && namespace !== "" && !change.places.has(namespace))
      this.#visited.add(namespace);
    this.#mayHaveHiddenHook = !write.isHelmRelease && (this.#mayHaveHiddenHook || !write.object);
    if (write.isHelmRelease) {
      if (action === "deleted") this.#deletedRelease = releaseOf(write);
      else this.#release ??= releaseOf(write);
      this.#record = action === "deleted" ? undefined : name;
      if (action === "created") this.#pending = name;
      else if (name === this.#pending) this.#pending = undefined;
    } else if (isHookStart(write)) {
      this.#pending ??= this.#record;
      this.#hook = name;
    } else if (this.#followsHiddenHook(change, write)) {
      // So its last write of the new record was for an encrypted hook.
      this.#pending ??= this.#record;
    } else if (action === "deleted" && this.#hasOlderRecord(change)) {
      // An uninstall creates no record, and can wait until its objects are gone.
      this.#pending ??= this.#record;
    }
  }

  /** A run that has ended can be followed by the first write of the next, or after Ctrl-C by its own last. */
  #followsHiddenHook(change: Change, write: ObjectWrite): boolean {
    return this.#mayBeInHiddenHook(change) && this.hasMarked(write);
  }

  #mayBeInHiddenHook({ effects }: Change): boolean {
    return this.#mayHaveHiddenHook && effects.get(this.#record ?? "")?.existed === false;
  }

  #hasOlderRecord({ effects }: Change): boolean {
    const mayBeUndo = this.#deletedRelease === this.#release;
    return !mayBeUndo && effects.get(this.#record ?? "")?.existed === true;
  }
}

/** Undefined for an object without Helm's mark, such as a hook or an encrypted one. */
function releaseOf({ label, namespace, object }: ObjectWrite): string | undefined {
  const recorded = HELM_RELEASE.exec(label)?.[1];
  if (recorded !== undefined) return `${namespace}/${recorded}`;
  const { annotations = {} } = object?.metadata ?? {};
  const name = annotations["meta.helm.sh/release-name"];
  return name && `${annotations["meta.helm.sh/release-namespace"]}/${name}`;
}

/** Helm creates the namespace and the definitions of a release before its record, and without its mark. */
function preparesInstall(write: ObjectWrite): boolean {
  const isUnmarked = releaseOf(write) === undefined && !isHookStart(write);
  const isClusterWide = write.namespace === "" || write.kind === "Namespace";
  return write.action === "created" && isClusterWide && isUnmarked;
}

function isHook({ object }: ObjectWrite): boolean {
  return "helm.sh/hook" in (object?.metadata.annotations ?? {});
}

function isHookStart(write: ObjectWrite): boolean {
  return write.author === HELM && write.action === "created" && isHook(write);
}
