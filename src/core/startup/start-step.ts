// SPDX-License-Identifier: Apache-2.0
//
// The order of a start: which local repair is tried when, and when the peers are asked instead.
//
// For example, a member with `--rejoin` has a damaged page while one of its two peers is down:
//
//   askPeers none -> open -> rebuild -> askPeers reported -> open -> rebuild -> correct -> open tolerant
//
// It first hears that its ID is still valid. The open fails, and neither the rows nor the WAL can rebuild the
// store. The peers could replace it, but are no quorum. So the member checks the whole store, tries to
// correct one bit, and then serves with the page, at which reads fail. `startupStep` decides within `askPeers`.

import type { StartMarkers } from "./startup-view.ts";

/** What a start has learned of the data: nothing, that it may be corrupt, or that it cannot be opened. */
export type KnownCorruption = "none" | "reported" | "proven";

/** Why the data could not be opened. */
export interface DataFault {
  /** `wal`: the WAL is corrupt, or does not fit the store. The others concern the store. */
  readonly kind: "wal" | "missing" | "damaged" | "contradicted";
  /** The damaged page, if it is known. */
  readonly page?: number | undefined;
}

/** `tolerant` accepts a corrupt store if the pages that lead to its rows are intact. */
export type OpenAttempt = "first" | "rebuilt" | "tolerant";

/** The result of the last step, unless that has opened the member. */
export type StartOutcome<Fault extends DataFault> =
  | { readonly kind: "began" | "rebuilt" | "corrected" }
  /** The peers neither replace this member's data, nor create a cluster with it. */
  | { readonly kind: "mayResume" }
  | { readonly kind: "notOpened"; readonly attempt: OpenAttempt; readonly fault: Fault }
  | { readonly kind: "notRebuilt" | "notCorrected"; readonly fault: Fault };

export interface StartView<Fault extends DataFault> {
  /** `forced`: with `--force-new-cluster`. `alone`: without `--rejoin`. */
  readonly mode: "rejoin" | "alone" | "forced";
  readonly files: StartMarkers & {
    /** Whether the operator has agreed to replace keys that no checksum shows to be wrong. */
    readonly isDiscarded: boolean;
  };
  readonly hasWal: boolean;
  /** That of the last step `askPeers`. */
  readonly corruption: KnownCorruption;
  readonly last: StartOutcome<Fault>;
}

export type StartStep<Fault extends DataFault> =
  /** Waits until `startupStep` lets the member bootstrap, join or resume. */
  | { readonly kind: "askPeers"; readonly corruption: KnownCorruption; readonly fault?: Fault }
  /** Bootstraps or joins as the flags say. */
  | { readonly kind: "create" }
  | {
      readonly kind: "open";
      readonly attempt: OpenAttempt;
      /** Whether peers may still replace the data, so that a reported corruption needs no check. */
      readonly mayRejoin: boolean;
      /** The fault that a `tolerant` attempt accepts. */
      readonly fault?: Fault;
    }
  /** Rebuilds the derived tables from the rows, or the store from the WAL. */
  | { readonly kind: "rebuild"; readonly fault: Fault }
  | { readonly kind: "correct"; readonly page: number; readonly fault: Fault }
  | { readonly kind: "refuse"; readonly marker: keyof StartMarkers }
  | { readonly kind: "fail"; readonly fault: Fault };

export function nextStartStep<Fault extends DataFault>(view: StartView<Fault>): StartStep<Fault> {
  const { mode, last } = view;
  const mayRejoin = mode === "rejoin" && view.corruption === "none";
  switch (last.kind) {
    case "began":
      return mode === "rejoin" ? { kind: "askPeers", corruption: "none" } : resume(view, mayRejoin);
    case "mayResume":
    case "corrected":
      return resume(view, mayRejoin);
    case "rebuilt":
      return { kind: "open", attempt: "rebuilt", mayRejoin };
    case "notOpened": {
      const { attempt, fault } = last;
      if (attempt !== "first" || fault.kind === "wal") return giveUp(view, fault);
      if (fault.kind !== "contradicted") return { kind: "rebuild", fault };
      // The majority may be copies of one wrong store, and this member's WAL may have the wrong keys too.
      return view.files.isDiscarded ? withoutRebuild(view, fault, mayRejoin) : tolerate(fault);
    }
    case "notRebuilt":
      return withoutRebuild(view, last.fault, mayRejoin);
    case "notCorrected":
      return tolerate(last.fault);
  }
}

function resume<Fault extends DataFault>(
  { mode, files, hasWal }: StartView<Fault>,
  mayRejoin: boolean,
): StartStep<Fault> {
  const marker = (["lostEntries", "diverged", "outdated"] as const).find(
    (name) => files[name] !== undefined,
  );
  if (mode !== "forced" && marker !== undefined) return { kind: "refuse", marker };
  // With `--rejoin` this marker stays until the member serves: the removal of its ID may be in flight.
  if (mode === "alone" && files.rejoining !== undefined)
    return { kind: "refuse", marker: "rejoining" };
  return hasWal ? { kind: "open", attempt: "first", mayRejoin } : { kind: "create" };
}

/** A copy from the peers is better than a corrected bit, and than a store that stays corrupt. */
function withoutRebuild<Fault extends DataFault>(
  view: StartView<Fault>,
  fault: Fault,
  mayRejoin: boolean,
): StartStep<Fault> {
  if (mayRejoin || fault.kind === "missing") return giveUp(view, fault);
  return fault.page === undefined ? tolerate(fault) : { kind: "correct", page: fault.page, fault };
}

/** Nothing can repair the store now, and each read is verified. */
function tolerate<Fault extends DataFault>(fault: Fault): StartStep<Fault> {
  return { kind: "open", attempt: "tolerant", mayRejoin: false, fault };
}

function giveUp<Fault extends DataFault>(
  { mode, corruption }: StartView<Fault>,
  fault: Fault,
): StartStep<Fault> {
  if (mode !== "rejoin" || corruption === "proven") return { kind: "fail", fault };
  // With an intact WAL the member has forgotten no vote, and may run while it cannot rejoin.
  const mayRun =
    corruption === "none" && (fault.kind === "damaged" || fault.kind === "contradicted");
  return { kind: "askPeers", corruption: mayRun ? "reported" : "proven", fault };
}
