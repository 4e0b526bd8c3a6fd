// SPDX-License-Identifier: Apache-2.0
//
// A run of Helm can pause for minutes, while it waits for a hook or for its objects. The writes of its
// release's records show whether it will go on, also if those are encrypted.
//
//   write                        state afterwards
//   create record v2             waiting       any pause may follow
//   change record v2             recorded      this may be the last write
//   create Job, a hook           waiting       it was not
//   change Deployment            waiting
//   change record v1             waiting       v1 is now superseded
//   change record v2             recorded      or `deployed`, if the record can be read

import { type Change, TOOLS } from "./change.ts";
import { HELM, type ObjectWrite, UNKNOWN } from "./object-write.ts";

/** Helm can wait this long for its objects, before it completes its record of the release. */
const WAIT_MS_MAX = 30 * 60_000;
/** The values of a record's label `status` while Helm runs. */
const UNFINISHED = /^(pending-|uninstalling$)/;

/** Records and hooks are named by their keys. */
type State =
  /** The action has written no record, or has deleted it. */
  | { readonly kind: "none" }
  /** Helm has yet to complete the record. */
  | { readonly kind: "waiting"; readonly record: string; readonly hook?: string }
  /** Helm has written its new record again, which it does at its end, but also before each hook. */
  | { readonly kind: "recorded"; readonly record: string }
  /** The record says that the run has ended. */
  | { readonly kind: "deployed"; readonly record: string }
  /** An encrypted object has followed a write of the new record, and may be a hook. */
  | { readonly kind: "mayBeInHook"; readonly record: string }
  /** Helm has changed an older record, which is how an uninstall begins. */
  | { readonly kind: "mayUninstall"; readonly record: string };

export class HelmRun {
  #state: State = { kind: "none" };
  /** The name of its release, with the namespace. */
  #release: string | undefined;
  /** Its field manager. A program that embeds Helm, such as Flux, writes under its own name. */
  #manager: string | undefined;
  /** The namespaces in which only the mark of an object has shown a write to be its own. */
  readonly #visited = new Set<string>();

  get isWaiting(): boolean {
    return this.#state.kind === "waiting";
  }

  get isUnfinished(): boolean {
    return ["waiting", "mayBeInHook", "mayUninstall"].includes(this.#state.kind);
  }

  awaitsHook(key: string): boolean {
    return this.#state.kind === "waiting" && this.#state.hook === key;
  }

  mayResumeAfter(pauseMs: number): boolean {
    return this.isWaiting && pauseMs <= WAIT_MS_MAX;
  }

  /** Whether a write that does not name Helm as its author is this run's nevertheless. */
  adopts(write: ObjectWrite): boolean {
    const { author, action, isHelmRecord, isHook } = write;
    if (this.#state.kind === "none" || this.#state.kind === "deployed") return false;
    if (isHelmRecord) return action === "deleted" && this.isUnfinished && this.#isOwn(write);
    if (this.#manager !== undefined) return author === this.#manager;
    // An encrypted record hides the manager, so the first program that writes the release's objects is taken.
    return (!TOOLS.test(author) || /helm/i.test(author)) && (isHook || this.#isOwn(write));
  }

  /** A delete may have the mark of another release: an upgrade also deletes an object that has moved there. */
  excludes(write: ObjectWrite): boolean {
    const { author, action, object, namespace, release = this.#release } = write;
    if (this.#state.kind === "deployed") return true;
    if (this.#release === undefined) return false;
    // Helm marks each object that it edits.
    if (author === UNKNOWN && action === "changed" && object && !this.#isOwn(write)) return true;
    if (author !== HELM) return this.#visited.has(namespace) && !write.isHook;
    return release !== this.#release || preparesInstall(write);
  }

  /** Whether a write without an author, such as a delete, is of an object of its release. */
  claims(write: ObjectWrite): boolean {
    return (write.action === "deleted" || write.author === UNKNOWN) && this.#isOwn(write);
  }

  /** Whether Helm has written an object of its release, which shows that the run has not ended. */
  hasMarked(write: ObjectWrite): boolean {
    return write.author === HELM && !write.isHelmRecord && this.#isOwn(write);
  }

  /** Each run begins with a new record, and a release has one run at a time. */
  isSupersededBy(write: ObjectWrite): boolean {
    const isStart = write.isHelmRecord && write.action === "created" && write.author === HELM;
    return isStart && this.#isOwn(write);
  }

  /** Notes a write that joins the run's change. */
  follow(change: Change, write: ObjectWrite): void {
    if (change.author !== HELM) return;
    if (this.claims(write) && write.namespace !== "" && !change.places.has(write.namespace))
      this.#visited.add(write.namespace);
    if (write.author === HELM) this.#manager ??= write.manager;
    change.program = this.#manager;
    if (write.isHelmRecord) this.#release ??= write.release;
    this.#state = write.isHelmRecord ? this.#afterRecord(change, write) : this.#afterObject(write);
  }

  #afterRecord({ effects }: Change, { name, action, object }: ObjectWrite): State {
    const state = this.#state;
    const isOther = state.kind !== "none" && state.record !== name;
    if (action === "deleted") return isOther ? state : { kind: "none" };
    const status = object?.metadata.labels?.["status"] ?? "";
    if (action === "created" || UNFINISHED.test(status)) return { kind: "waiting", record: name };
    if (state.kind === "waiting" && isOther) return state;
    if (effects.get(name)?.existed !== false) return { kind: "mayUninstall", record: name };
    return { kind: status === "deployed" ? "deployed" : "recorded", record: name };
  }

  #afterObject(write: ObjectWrite): State {
    const state = this.#state;
    if (state.kind === "none") return state;
    const { record } = state;
    if (isHookStart(write)) return { kind: "waiting", record, hook: write.name };
    switch (state.kind) {
      case "recorded":
        return write.object === undefined ? { kind: "mayBeInHook", record } : state;
      case "mayBeInHook":
        return this.hasMarked(write) ? { kind: "waiting", record } : state;
      case "mayUninstall":
        return write.action === "deleted" ? { kind: "waiting", record } : state;
      case "waiting":
      case "deployed":
        return state;
    }
  }

  #isOwn({ release }: ObjectWrite): boolean {
    return release !== undefined && release === this.#release;
  }
}

/** Helm creates the namespace and the definitions of a release before its record, and without its mark. */
function preparesInstall(write: ObjectWrite): boolean {
  const isUnmarked = write.release === undefined && !write.isHook;
  const isClusterWide = write.namespace === "" || write.kind === "Namespace";
  return write.action === "created" && isClusterWide && isUnmarked;
}

function isHookStart({ author, action, isHook }: ObjectWrite): boolean {
  return author === HELM && action === "created" && isHook;
}
