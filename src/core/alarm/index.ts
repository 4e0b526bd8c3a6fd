// SPDX-License-Identifier: Apache-2.0
/**
 * Alarms: problems of one member that the whole cluster knows. NOSPACE means that a member's store
 * exceeds its quota, CORRUPT that its data differ from the others'.
 *
 * An alarm is a member and a type; its row in the table `alarm` is the encoded `AlarmMember` as key
 * with an empty value, the same on every member. Any ID is accepted, even if there is no such
 * member: 0 stands for the cluster. Alarms stay until they are disarmed, also after restarts and
 * when their cause is gone.
 *
 * Invariants: a pair of member and type occurs once; the set in memory equals the rows.
 *
 * Not here: which requests an alarm forbids and when one is raised (`core/apply`), and proposing it
 * (`server`).
 */
export { type Alarm, AlarmSet } from "./alarm-set.ts";
