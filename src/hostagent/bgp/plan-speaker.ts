import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../api/generated/network.ts';
import { systemNamespace } from '../../api/names.ts';
import { bgpPasswordsSecret } from '../../api/network/bgp.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { listAnnouncements, type Announcement, type AnnouncementInputs } from './list-announcements.ts';

export interface Session {
  readonly address: string;
  readonly asn: number;
  readonly password: string | undefined;
  readonly holdSeconds: number;
}

/** This member's BGP peers and announcements. */
export interface SpeakerSpec {
  readonly asn: number;
  readonly memberName: string;
  readonly peers: readonly (Session & { readonly networks: readonly string[] })[];
  readonly announcements: readonly (Announcement & { readonly network: string })[];
}

export interface SpeakerPlan {
  /** Absent if there are no peers. */
  readonly spec: SpeakerSpec | undefined;
  /** Each network's peers on this member, with the reason for any that gets no session. */
  readonly peersOf: ReadonlyMap<string, readonly { readonly address: string; readonly refusal?: string }[]>;
}

const defaultHoldSeconds = 90;

export function listPeers({ spec }: Network, memberName: string) {
  return (spec.bgp?.peers ?? []).filter(({ members }) => members?.includes(memberName) ?? true);
}

/**
 * Plans the member's single speaker, with one session per peer address. If networks conflict, the older one
 * wins, so that a working session is never broken.
 */
export function planSpeaker(
  speaking: readonly Network[],
  world: AnnouncementInputs,
  passwords: Readonly<Record<string, string>>,
): SpeakerPlan {
  const { memberName } = world;
  const rank = ({ metadata }: Network): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  const networks = speaking.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1));
  const [first] = networks;
  const asn = first?.spec.bgp?.asn ?? 0;
  const sessions = new Map<string, { readonly session: Session; readonly networks: string[] }>();

  function admit(
    { metadata: { name }, spec }: Network,
    peer: ReturnType<typeof listPeers>[number],
  ): string | undefined {
    if (spec.bgp?.asn !== asn)
      return `this member already uses AS ${asn}, for network ${first?.metadata.name ?? ''}`;
    const { passwordKey: key, holdSeconds = defaultHoldSeconds } = peer;
    const password = key === undefined ? undefined : readPassword(passwords, key);
    if (key !== undefined && password === undefined)
      return `the Secret ${bgpPasswordsSecret} in ${systemNamespace} needs the key ${key}, with 1 to 80 ASCII characters and no space`;
    const session = { address: canonicalIp(peer.address), asn: peer.asn, password, holdSeconds };
    const known = sessions.get(session.address) ?? { session, networks: [] };
    if (!isDeepStrictEqual(known.session, session))
      return `network ${known.networks[0] ?? ''} has this peer with another asn, password or holdSeconds`;
    known.networks.push(name);
    sessions.set(session.address, known);
    return undefined;
  }

  const peersOf = new Map(
    networks.map((network) => [
      network.metadata.name,
      listPeers(network, memberName).map((peer) => {
        const refusal = admit(network, peer);
        return { address: canonicalIp(peer.address), ...(refusal === undefined ? {} : { refusal }) };
      }),
    ]),
  );
  const peers = [...sessions.values()].map(({ session, networks: names }) => ({
    ...session,
    networks: names,
  }));
  const all = networks
    .filter(({ metadata }) => peers.some((peer) => peer.networks.includes(metadata.name)))
    .flatMap((network) =>
      listAnnouncements(network, world).map((one) => ({ ...one, network: network.metadata.name })),
    );
  const announcements = [...new Map(all.toReversed().map((one) => [one.prefix, one])).values()].toReversed();
  return { spec: peers.length === 0 ? undefined : { asn, memberName, peers, announcements }, peersOf };
}

function readPassword(passwords: Readonly<Record<string, string>>, key: string): string | undefined {
  const text = Buffer.from(Object.hasOwn(passwords, key) ? (passwords[key] ?? '') : '', 'base64')
    .toString()
    .trimEnd();
  return /^[!-~]{1,80}$/.test(text) ? text : undefined;
}
