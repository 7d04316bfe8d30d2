import { configMaps, type ConfigMap } from '../../api/builtin.ts';
import { nameHostRecord, systemNamespace } from '../../api/names.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

export const hostProviderKinds = ['vm', 'maas'] as const;
export type HostProviderKind = (typeof hostProviderKinds)[number];

/** The request for a host. It is written first, so that everything created for it can be found. */
export interface HostRecord {
  readonly name: string;
  readonly source: HostProviderKind;
  /** A random tag on every resource created for the host. Resources without it are never deleted. */
  readonly claim: string;
  /** Identifies the provider (`HostProvider`), so that a host is not taken for deleted because another provider lacks it. */
  readonly placeId: string;
  readonly place: string;
  /** The namespace of the VM, if the host is a VM. */
  readonly namespace?: string;
}

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

const recordLabel = 'muster.dev/made-host';

export async function listRecords({ clusterApi, signal }: Connection): Promise<readonly HostRecord[]> {
  const scope = { namespace: systemNamespace, labelSelector: recordLabel };
  return (await clusterApi.list(configMaps, scope, signal)).items.map(parseRecord);
}

/** Fails if a record of that name exists, so that two concurrent commands do not both create the host. */
export async function createRecord({ clusterApi, signal }: Connection, record: HostRecord): Promise<void> {
  const metadata = { ...nameHostRecord(record.name), labels: { [recordLabel]: 'true' } };
  await clusterApi.create(
    configMaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { ...record } },
    signal,
  );
}

export async function deleteRecord({ clusterApi, signal }: Connection, record: HostRecord): Promise<void> {
  await clusterApi.delete(configMaps, nameHostRecord(record.name), {}, signal);
}

function parseRecord({ metadata, data = {} }: ConfigMap): HostRecord {
  const record = readRecord(data);
  if (record !== undefined) return record;
  throw new Error(
    `the ConfigMap ${systemNamespace}/${metadata.name} is not a valid host record; fix or delete it`,
  );
}

/** Returns undefined for an incomplete record: an empty claim would match resources that have none. */
export function readRecord(fields: Readonly<Record<string, unknown>>): HostRecord | undefined {
  const { name, claim, placeId, place, namespace } = fields;
  const source = hostProviderKinds.find((kind) => kind === fields['source']);
  if (typeof name !== 'string' || typeof placeId !== 'string' || typeof place !== 'string') return undefined;
  if (source === undefined || typeof claim !== 'string' || !/^[0-9a-f-]{36}$/.test(claim)) return undefined;
  return { name, source, claim, placeId, place, ...(typeof namespace === 'string' && { namespace }) };
}
