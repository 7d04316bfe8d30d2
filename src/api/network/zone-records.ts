import { reverseNameOf } from '../../base/net/reverse-name.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { NetworkPort } from '../generated/network-port.ts';
import type { NetworkZone } from '../generated/network-zone.ts';
import { defaultNamespace } from '../names.ts';
import { addressesOfPort } from './network.ts';

/** The Secret in muster-system with the TSIG keys of DNS zones. Each entry is named `ZONE_PEER`. */
export const zoneKeysSecret = 'zone-keys';

const longestName = 253;

export interface ZoneContent {
  /** Zone file lines, without the SOA. */
  readonly lines: readonly string[];
  readonly digest: string;
}

/**
 * Builds a zone's records. The controller detects new versions by the content's digest, and each member computes the same
 * content independently.
 */
export function buildZoneContent(
  zone: NetworkZone,
  zones: readonly NetworkZone[],
  ports: readonly NetworkPort[],
): ZoneContent {
  const { nameservers, records = [] } = zone.spec;
  const own = ports.filter((port) => isIn(zone, port));
  const found = isReverse(zone) ? listPointers(zone, zones, own) : listAddresses(zone, own);
  const lines = [
    ...nameservers.map((server) => `@ NS ${server}.`),
    ...records.map(({ name, ttlSeconds, type, value }) => `${name} ${ttlSeconds ?? ''} ${type} ${value}`),
    ...new Set(found.toSorted()),
  ];
  return { lines, digest: sha256Hex(lines.join('\n')).slice(0, 16) };
}

function listAddresses(zone: NetworkZone, ports: readonly NetworkPort[]): readonly string[] {
  const nameOf = createNamer(zone);
  return ports.flatMap((port) => {
    const name = nameOf(port);
    if (name === undefined) return [];
    return addressesOfPort(port).map(
      (address) => `${name}. ${address.includes(':') ? 'AAAA' : 'A'} ${address}`,
    );
  });
}

/** Returns a PTR record for each port's name in each forward zone that includes the port. */
function listPointers(
  zone: NetworkZone,
  zones: readonly NetworkZone[],
  ports: readonly NetworkPort[],
): readonly string[] {
  const isFree = createGuard(zone);
  return zones
    .filter((one) => !isReverse(one))
    .flatMap((forward) => {
      const nameOf = createNamer(forward);
      return ports.flatMap((port) => {
        const name = isIn(forward, port) ? nameOf(port) : undefined;
        const pointers = addressesOfPort(port)
          .map(reverseNameOf)
          .filter((one) => one.endsWith(`.${zone.metadata.name}`) && isFree(one));
        return name === undefined ? [] : pointers.map((pointer) => `${pointer}. PTR ${name}.`);
      });
    });
}

function createNamer(zone: NetworkZone): (port: NetworkPort) => string | undefined {
  const isFree = createGuard(zone);
  return ({ metadata: { namespace = defaultNamespace }, spec: { instance } }) => {
    const name = [
      instance,
      ...(zone.spec.namespace === undefined ? [namespace] : []),
      zone.metadata.name,
    ].join('.');
    return name.length <= longestName && isFree(name) ? name : undefined;
  };
}

/**
 * Returns whether a generated name is free. Tenants choose instance names, and must not be able to add records to the zone
 * owner's names, or to invalidate the zone with a record next to a CNAME.
 */
function createGuard({ metadata, spec }: NetworkZone): (name: string) => boolean {
  const taken = new Set([
    ...spec.nameservers,
    ...(spec.records ?? []).map(({ name }) => `${name}.${metadata.name}`),
  ]);
  return (name) => !taken.has(name);
}

/** The keys of the zones that have records for any of the ports. */
export function listZonesOf(zones: readonly NetworkZone[], ports: readonly NetworkPort[]): readonly string[] {
  return zones.filter((zone) => ports.some((port) => isIn(zone, port))).map(({ metadata }) => metadata.name);
}

/** The keys of the reverse zones whose pointers depend on any of these zones. */
export function listReverseZones(
  all: readonly NetworkZone[],
  zones: readonly NetworkZone[],
): readonly string[] {
  const networks = zones.flatMap((zone) => (isReverse(zone) ? [] : (zone.spec.networks ?? [])));
  return all
    .filter((zone) => isReverse(zone) && zone.spec.networks?.some((name) => networks.includes(name)))
    .map(({ metadata }) => metadata.name);
}

function isIn({ spec: { namespace, networks = [] } }: NetworkZone, { metadata, spec }: NetworkPort): boolean {
  return networks.includes(spec.network) && (namespace ?? metadata.namespace) === metadata.namespace;
}

function isReverse({ metadata }: NetworkZone): boolean {
  return /\.(in-addr|ip6)\.arpa$/.test(metadata.name);
}
