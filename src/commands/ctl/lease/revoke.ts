// SPDX-License-Identifier: Apache-2.0

import { LeaseService, type ResponseHeader } from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { openTimedSession, printAnswer, withClient } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { leaseArgument, orFail } from "./lease-arguments.ts";

export const leaseRevoke = command({
  words: ["lease", "revoke"],
  summary: "Revokes a lease and deletes its keys",
  examples: ["lease revoke 32695410dcc0ca06"],
  synopsis: "revoke <leaseID>",
  args: {
    leaseID: { name: "leaseID", required: true, description: "lease ID in hexadecimal" },
  },
  run,
});

async function run(call: Call): Promise<number> {
  const id = leaseArgument(call, "lease revoke command needs 1 argument");
  const session = await openTimedSession(call);
  const { deadlineMs } = session;
  const { header } = await withClient(session.options, (client) => {
    const options = { deadlineMs, repeatable: true };
    const answer = client.call(LeaseService.leaseRevoke, { ID: id }, options);
    return orFail(answer, ExitCode.error, (message) => `failed to revoke lease (${message})`);
  });
  if (session.format === "protobuf") {
    throw new CommandFailure(ExitCode.badFeature, unmarshalable(header));
  }
  printAnswer(call.terminal, session.format, session.printer.leaseRevoke, { id, header });
  return ExitCode.success;
}

/** etcdctl prints the answer like Go prints a struct, including a memory address. */
function unmarshalable(header: ResponseHeader | undefined): string {
  const fields = [
    ["cluster_id", header?.clusterId ?? 0n],
    ["member_id", header?.memberId ?? 0n],
    ["revision", header?.revision ?? 0],
    ["raft_term", header?.raftTerm ?? 0],
  ] as const;
  const text = fields
    .filter(([, value]) => Number(value) !== 0)
    .map(([name, value]) => `${name}:${value}`)
    .join(" ");
  const type = "*clientv3.LeaseRevokeResponse";
  return `marshal unsupported for type ${type} (&{{{} [] [] 0x0} ${text} [] 0})`;
}
