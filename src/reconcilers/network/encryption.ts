import { createHash } from 'node:crypto';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Network } from '../../api/generated/network.ts';
import { findWireGuardPort, listConfiguredTunnelEndpoints } from '../../api/network/encryption.ts';
import { hasTunnels } from '../../api/network/network.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';
import { findTunnelAddress } from './joined.ts';

export interface WireGuardPeersDeps {
  readonly listMembers: () => readonly Member[];
  readonly listNetworks: () => readonly Network[];
}

export interface EncryptionStatusDeps {
  readonly getCluster: () => Cluster | undefined;
}

/** The number of host addresses in 169.254.112.0/20, which no router forwards and no known metadata service uses. */
const addressCount = 4_094;

/** Publishes the members' WireGuard keys and addresses. Addresses are stable, as tunnels must work while musterd is down. */
export const wireGuardPeersStep: Step<Draft<Cluster>, WireGuardPeersDeps> = {
  run(draft, { listMembers, listNetworks }) {
    const held = new Map(draft.status.wireGuardPeers?.map(({ member, address }) => [member, address]));
    draft.status.wireGuardPeers = undefined;
    if (findWireGuardPort(draft) === undefined) return settled;
    const given = new Map(listConfiguredTunnelEndpoints(listNetworks()));
    const used = new Set(held.values());
    draft.status.wireGuardPeers = withoutWitnesses(listMembers())
      .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
      .map((member) => {
        const { name, uid = '' } = member.metadata;
        const address = held.get(name) ?? chooseAddress(uid, used);
        used.add(address);
        const endpoint = findTunnelAddress(member, given.get(name));
        return { member: name, address, endpoint, publicKey: member.status?.wireGuardKey };
      });
    return settled;
  },
};

/** Picks a free tunnel address, starting at a hash of the UID, so that a new member rarely gets a removed member's address. */
function chooseAddress(uid: string, used: ReadonlySet<string>): string {
  const first = createHash('sha256').update(uid).digest().readUInt32BE();
  for (let step = 0; step < addressCount; step += 1) {
    const host = 1 + ((first + step) % addressCount);
    const address = `169.254.${112 + (host >> 8)}.${host & 255}`;
    if (!used.has(address)) return address;
  }
  throw new Error(`tunnels can be encrypted for at most ${addressCount} members`);
}

/** Records the encryption in the network, whose default MTU follows it. */
export const encryptionStatusStep: Step<Draft<Network>, EncryptionStatusDeps> = {
  run(draft, { getCluster }) {
    const port = findWireGuardPort(getCluster());
    draft.status.wireGuardPort = hasTunnels(draft) ? port : undefined;
    // Admission refuses an OVN network with encryption, but one may have been created while encryption was being turned on.
    return port !== undefined && draft.spec.type === 'ovn'
      ? blocked('NotEncrypted', 'the Cluster has spec.tunnelEncryption, which OVN does not support', true)
      : settled;
  },
};
