import type { NetworkZone } from '../../api/generated/network-zone.ts';
import { systemNamespace } from '../../api/names.ts';
import { zoneKeysSecret } from '../../api/network/zone-records.ts';
import { HostError } from '../exec/host-error.ts';

/** The user that Debian's Knot DNS package creates. */
export const knotUser = 'knot';

export function buildServerConfig(directory: string, port: number): string {
  return `server:
  rundir: "${directory}/run"
  user: ${knotUser}:${knotUser}
  listen: [ 0.0.0.0@${port}, ::@${port} ]
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
control:
  listen: "${directory}/run/ctl"
database:
  storage: "${directory}/run"
log:
  - target: syslog
    any: warning
include: "${directory}/*.peers"
`;
}

/**
 * Only the zone's peers get answers, because every instance can reach its member, and a private network's names are private.
 */
export function buildPeersConfig(
  { metadata: { name: zone }, spec: { peers } }: NetworkZone,
  directory: string,
  secrets: Readonly<Record<string, string>>,
): string {
  const sections = peers.map(({ address, name, port = 53, signed = false }) => {
    const id = `${zone}_${name}`;
    const key = signed ? `    key: ${id}\n` : '';
    const secret = signed
      ? `key:\n  - id: ${id}\n    algorithm: hmac-sha256\n    secret: ${readKey(secrets, id)}\n`
      : '';
    return `${secret}remote:
  - id: ${id}
    address: ${address}@${port}
${key}acl:
  - id: ${id}
    address: ${address}
    action: transfer
${key}`;
  });
  const ids = `[ ${peers.map(({ name }) => `${zone}_${name}`).join(', ')} ]`;
  return `${sections.join('')}mod-queryacl:
  - id: ${zone}
    address: [ ${peers.map(({ address }) => address).join(', ')} ]
zone:
  - domain: ${zone}
    file: "${directory}/${zone}.zone"
    zonefile-sync: -1
    journal-content: none
    notify: ${ids}
    acl: ${ids}
    module: mod-queryacl/${zone}
`;
}

export function buildZoneFile({ metadata, spec, status }: NetworkZone, lines: readonly string[]): string {
  const times = '120 60 86400 30'; // refresh, retry, expiry, and the TTL of negative answers
  const soa = `@ SOA ${spec.nameservers[0] ?? ''}. hostmaster ${status?.serial ?? 0} ${times}`;
  return [`$ORIGIN ${metadata.name}.`, '$TTL 300', soa, ...lines, ''].join('\n');
}

function readKey(secrets: Readonly<Record<string, string>>, id: string): string {
  const text = Buffer.from(secrets[id] ?? '', 'base64')
    .toString()
    .trim();
  if (text.length % 4 === 0 && /^[A-Za-z0-9+/]{16,}={0,2}$/.test(text)) return text;
  const where = `${id} of the Secret ${zoneKeysSecret} in ${systemNamespace}`;
  throw new HostError(
    'Unavailable',
    `a signed peer needs ${where}: its key in base64, as "openssl rand -base64 32" prints one`,
  );
}
