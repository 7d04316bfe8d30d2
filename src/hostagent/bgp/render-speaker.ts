import { createHash } from 'node:crypto';
import type { SpeakerSpec } from './plan-speaker.ts';

/** One part of bgpd's configuration that can be added and removed separately. Both commands start at the top level. */
export interface Setting {
  /** Changes whenever `put` does, without revealing a password. */
  readonly digest: string;
  readonly put: readonly string[];
  readonly take: readonly string[];
}

type Family = 'ipv4' | 'ipv6';

/**
 * The prefixes of one network with one next hop. They carry the group's tag, so that a peer gets only its
 * networks' prefixes.
 */
interface Group {
  readonly network: string;
  readonly family: Family;
  readonly nextHop: string | undefined;
  readonly tag: number;
}

/** Returns the settings in the order in which they can be applied. Adding or removing a prefix changes no session. */
export function renderSpeaker({ asn, memberName, peers, announcements }: SpeakerSpec): readonly Setting[] {
  const router = `router bgp ${asn}`;
  const groups = [
    ...new Map(announcements.map(groupOf).map((group) => [group.tag, group])).values(),
  ].toSorted((a, b) => a.tag - b.tag);
  const routerId = hash(memberName).subarray(0, 3).join('.');
  return [
    setting(['bgp route-map delay-timer 1', 'route-map nothing deny 1'], []),
    setting(
      [router, `bgp router-id 10.${routerId}`, 'no bgp default ipv4-unicast', 'no bgp network import-check'],
      [`no ${router}`],
    ),
    ...groups.map(({ tag }) =>
      setting([`route-map as-${tag} permit 1`, `set tag ${tag}`], [`no route-map as-${tag}`]),
    ),
    ...peers.flatMap(({ address, networks, ...session }) => {
      const map = `to-${address}`;
      // The session's local address cannot be the next hop for the other address family.
      const own = groups.filter(
        ({ network, family, nextHop }) =>
          networks.includes(network) && (nextHop !== undefined || family === familyOf(address)),
      );
      return [
        setting(
          [...own.flatMap((group, index) => permit(map, index + 1, group)), `route-map ${map} deny 65535`],
          [`no route-map ${map}`],
        ),
        setting(
          [router, ...describeSession({ address, ...session }, asn, map)],
          [router, `no neighbor ${address}`],
        ),
      ];
    }),
    ...announcements.map((one) => {
      const within = [router, `address-family ${familyOf(one.prefix)} unicast`];
      return setting(
        [...within, `network ${one.prefix} route-map as-${groupOf(one).tag}`],
        [...within, `no network ${one.prefix}`],
      );
    }),
  ];
}

function describeSession(
  { address, asn, holdSeconds, password }: Omit<SpeakerSpec['peers'][number], 'networks'>,
  ownAsn: number,
  map: string,
): readonly string[] {
  const say = (...lines: readonly string[]): readonly string[] =>
    lines.map((line) => `neighbor ${address} ${line}`);
  return [
    ...say(
      `remote-as ${asn}`,
      'shutdown',
      `timers ${Math.floor(holdSeconds / 3)} ${holdSeconds}`,
      'timers connect 5',
    ),
    ...say(
      ...(asn === ownAsn ? [] : ['ebgp-multihop']),
      ...(password === undefined ? [] : [`password ${password}`]),
    ),
    ...(['ipv4', 'ipv6'] as const).flatMap((family) => [
      `address-family ${family} unicast`,
      ...say('route-map nothing in', `route-map ${map} out`, 'activate'),
      'exit-address-family',
    ]),
    `no neighbor ${address} shutdown`,
  ];
}

function permit(map: string, place: number, { family, nextHop, tag }: Group): readonly string[] {
  const hop = family === 'ipv4' ? 'set ip next-hop' : 'set ipv6 next-hop global';
  return [
    `route-map ${map} permit ${place}`,
    `match tag ${tag}`,
    ...(nextHop === undefined ? [] : [`${hop} ${nextHop}`]),
  ];
}

function groupOf({ network, nextHop, prefix }: SpeakerSpec['announcements'][number]): Group {
  const family = familyOf(prefix);
  return {
    network,
    family,
    nextHop,
    tag: (hash([network, family, nextHop].join()).readUInt32BE() >>> 1) + 1,
  };
}

function familyOf(address: string): Family {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}

function setting(put: readonly string[], take: readonly string[]): Setting {
  return { digest: hash(put.join('\n')).toString('hex').slice(0, 16), put, take };
}

function hash(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
