// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";

/** A bucket could not be read, which says nothing about its files. */
export class BucketFailure extends OperatingError {}

/** The bytes of a backup or segment are not those that were written. */
export class CorruptFile extends OperatingError {}
