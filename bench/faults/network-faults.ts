// SPDX-License-Identifier: Apache-2.0
// All members are on the loopback device of the trial's network namespace. Each has its own group
// ID, by which nftables tells who has opened a connection.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterMember } from "../../test/support/harness/cluster.ts";
import { run } from "../../test/support/harness/system.ts";
import { TcpRelay } from "../../test/support/harness/tcp-relay.ts";
import { EITHER_ROLE, evidence, FAULTY, type Fault, faultyProcess, wrapCommand } from "./fault.ts";

const FIRST_GROUP_ID = 61_000;
const LINK_DELAY_MS = 300;
/** Less than an append with one put of the load, and more than a heartbeat or a stream's request. */
const PACKET_BYTES_MAX = 1000;

/** Selects peer connections by the positions of the member that opens them and of the other one. */
type Links = (from: number, to: number) => boolean;

export function createFirewall(): void {
  run("setpriv", "--version");
  run(
    "nft",
    `table ip bench {
      chain marks { type filter hook output priority -150; }
      chain relays { type nat hook output priority -100; }
      chain drops { type filter hook input priority 0; }
    }`,
  );
}

/** Gives each member its group ID. Returns the connections as nftables expressions. */
export function identifyLinks(members: readonly ClusterMember[], links: Links) {
  return members.flatMap((member, from) => {
    const group = FIRST_GROUP_ID + from;
    wrapCommand(member, "setpriv", `--regid=${group}`, "--clear-groups");
    return members
      .map(({ ports: { peer: port } }, to) => ({
        from,
        to,
        port,
        match: `skgid ${group} tcp dport ${port}`,
      }))
      .filter(({ to }) => from !== to && links(from, to));
  });
}

/** `packets` is an nftables expression that selects among those of the links. */
function partition(fault: Omit<Fault, "prepare">, links: Links, packets = ""): Fault {
  return {
    ...fault,
    prepare() {
      createFirewall();
      return {
        beforeStart(members) {
          for (const { match } of identifyLinks(members, links)) {
            run("nft", `add rule ip bench marks ${match} ct mark set 1`);
          }
        },
        async apply(_, ms) {
          run("nft", `add rule ip bench drops ct mark 1 ${packets} counter drop`);
          await delay(ms);
          const rules = run("nft", "list chain ip bench drops");
          run("nft", "flush chain ip bench drops");
          const dropped = Number(/packets (\d+)/.exec(rules)?.[1]);
          return evidence(dropped > 0, `${dropped} packets dropped`);
        },
      };
    },
  };
}

const slowLink: Fault = {
  name: "slow-link",
  text: `TCP relays delay the member's peer traffic by ${LINK_DELAY_MS} ms in each direction.`,
  targets: EITHER_ROLE,
  prepare() {
    createFirewall();
    const relays: TcpRelay[] = [];
    return {
      async beforeStart(members) {
        const links = identifyLinks(members, (from, to) => from === FAULTY || to === FAULTY);
        for (const { port, match } of links) {
          const relay = await TcpRelay.open(`127.0.0.1:${port}`);
          relays.push(relay);
          run("nft", `add rule ip bench relays ${match} redirect to :${relay.port}`);
        }
      },
      async apply(_, ms) {
        for (const relay of relays) relay.delayMs = LINK_DELAY_MS;
        await delay(ms);
        for (const relay of relays) relay.delayMs = 0;
        const bytes = relays.reduce((sum, { delayedBytes }) => sum + delayedBytes, 0);
        return evidence(bytes > 0, `${Math.ceil(bytes / 1000)} kB delayed`);
      },
    };
  },
};

/** Resolves every name to 127.0.0.1, and to no other kind of record (RFC 1035, section 4.1). */
function dnsResponse(query: Buffer): Buffer {
  const typeAt = query.indexOf(0, 12) + 1;
  const isAddress = query.readUInt16BE(typeAt) === 1;
  const header = [0x81, 0x80, 0, 1, 0, isAddress ? 1 : 0, 0, 0, 0, 0];
  const record = isAddress ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1] : [];
  const question = query.subarray(12, typeAt + 4);
  return Buffer.from([...query.subarray(0, 2), ...header, ...question, ...record]);
}

const deadDns: Fault = {
  name: "dead-dns",
  text: "Peer URLs have host names, and the DNS server stops responding. The member is killed, so that the others keep resolving its name.",
  targets: ["follower"],
  async prepare({ directory }) {
    const configuration = join(directory, "resolv.conf");
    writeFileSync(configuration, "nameserver 127.0.0.1\n");
    run("mount", "--bind", configuration, "/etc/resolv.conf");
    let isDead = false;
    let ignored = 0;
    const server = createSocket("udp4", (query, { port, address }) => {
      if (isDead) ignored++;
      else server.send(dnsResponse(query), port, address);
    });
    await once(server.bind(53, "127.0.0.1"), "listening");
    return {
      beforeStart(members) {
        for (const member of members) {
          Object.assign(member, { peerUrl: `http://${member.name}.test:${member.ports.peer}` });
        }
      },
      async apply(cluster, ms) {
        isDead = true;
        await Promise.all([delay(ms), faultyProcess(cluster).kill("SIGKILL")]);
        isDead = false;
        return evidence(ignored > 0, `${ignored} queries ignored`);
      },
    };
  },
};

export const networkFaults: readonly Fault[] = [
  deadDns,
  slowLink,
  partition(
    {
      name: "partition",
      text: "A firewall drops all packets between the member and its peers. Clients still reach it.",
      targets: EITHER_ROLE,
    },
    (from, to) => from === FAULTY || to === FAULTY,
  ),
  partition(
    {
      name: "one-way-partition",
      text: "A firewall drops all packets of connections to the member's peer port. The connections that the member opens still work.",
      targets: EITHER_ROLE,
    },
    (_, to) => to === FAULTY,
  ),
  partition(
    {
      name: "partial-partition",
      text: "A firewall drops all packets between the member and the leader. Both still reach the third member.",
      targets: ["follower"],
    },
    (from, to) => [from, to].every((at) => at === FAULTY || at === FAULTY + 1),
  ),
  partition(
    {
      name: "large-packet-loss",
      text: `A firewall drops packets above ${PACKET_BYTES_MAX.toLocaleString("en-US")} bytes between the member and its peers, as a wrong MTU does. Heartbeats pass, and appends do not.`,
      targets: ["follower"],
    },
    (from, to) => from === FAULTY || to === FAULTY,
    `meta length gt ${PACKET_BYTES_MAX}`,
  ),
];
