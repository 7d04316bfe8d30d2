import type { ClusterLink } from '../../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';

export async function getLink({ clusterApi, signal }: ClusterConnection, name: string): Promise<ClusterLink> {
  const link = await clusterApi.get(clusterLinks, { name }, signal);
  if (link !== undefined) return link;
  throw new UsageError(`link "${name}" does not exist; "muster cluster link list" lists the links`);
}
