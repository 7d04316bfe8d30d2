import { decodeSecretText } from '../formats/secret-text.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { Network } from '../generated/network.ts';

/** The Secret in muster-system with the CA of the OVN that Muster runs. */
export const ovnAuthoritySecret = 'ovn-authority';
/** The Secret in muster-system with the members' client credentials for an external OVN. */
export const ovnClientSecret = 'ovn-client';

export const genevePort = 6081;

export const ovnDatabases = {
  northbound: { schema: 'OVN_Northbound', port: 6641, raftPort: 6643 },
  southbound: { schema: 'OVN_Southbound', port: 6642, raftPort: 6644 },
} as const;

export type OvnDatabase = keyof typeof ovnDatabases;

export interface OvnCredentials {
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
}

export function isOvn({ spec }: Network): boolean {
  return spec.type === 'ovn';
}

export function formatRemote(address: string, port: number): string {
  return `ssl:${address.includes(':') ? `[${address}]` : address}:${port}`;
}

/** Returns a database's servers in OVN's connection syntax. */
export function listDatabaseEndpoints({ spec, status }: Cluster, database: OvnDatabase): readonly string[] {
  if (spec?.ovn !== undefined) return database === 'northbound' ? spec.ovn.northbound : spec.ovn.southbound;
  const { port } = ovnDatabases[database];
  return (status?.ovn?.databases ?? []).map(({ address }) => formatRemote(address, port));
}

export function parseClientSecret(data: Readonly<Record<string, string>> = {}): OvnCredentials {
  const read = (key: string): string => {
    const value = data[key];
    if (value !== undefined) return decodeSecretText(value);
    throw new Error(
      `spec.ovn of the Cluster has ssl addresses, so the Secret ${ovnClientSecret} in muster-system needs ${key}`,
    );
  };
  return { caPem: read('ca.crt'), certPem: read('tls.crt'), keyPem: read('tls.key') };
}

/** The prefix of the names of a network's OVN rows. It includes the uid, so that several clusters can share one OVN. */
export function ovnRowNamePrefix({
  name,
  uid = '',
}: {
  readonly name: string;
  readonly uid?: string | undefined;
}): string {
  return `muster-${name}-${uid.slice(0, 8)}`;
}

export function logicalPortName(network: Parameters<typeof ovnRowNamePrefix>[0], portName: string): string {
  return `${ovnRowNamePrefix(network)}-${portName}`;
}

/** The physical network name by which the chassis and the northbound database refer to an uplink. */
export function physicalNetworkName(uplink: string): string {
  return `muster-${uplink}`;
}

export interface SigningKey {
  readonly certPem: string;
  readonly keyPem: string;
}

/** Issues certificates from OVN's own CA, which the cluster's API does not trust. */
export interface OvnSigner {
  createKey(): { readonly keyPem: string; readonly publicKeyPem: string };
  createAuthority(nowMs: number): Promise<SigningKey>;
  sign(authority: SigningKey, name: string, publicKeyPem: string, nowMs: number): Promise<string>;
}
