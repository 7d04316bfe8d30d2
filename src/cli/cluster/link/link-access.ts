import type { ClusterLink } from '../../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { suggestCommand } from '../../shared/suggest-command.ts';

export async function getLink(connection: ClusterConnection, name: string): Promise<ClusterLink> {
  const link = await connection.clusterApi.get(clusterLinks, { name }, connection.signal);
  if (link !== undefined) return link;
  throw new UsageError(
    `link "${name}" does not exist; "${suggestCommand(connection, 'muster cluster link list')}" lists the links`,
  );
}
