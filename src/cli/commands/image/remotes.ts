import { isApiError } from '../../../api/api-error.ts';
import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import { imageRemotes } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { requireExisting } from '../../instances/require-existing.ts';
import { createListCommand } from '../../list-command.ts';
import type { Column } from '../../output.ts';
import { UsageError } from '../../usage-error.ts';

const columns: readonly Column<ImageRemote>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'URL', cell: ({ spec }) => spec.url },
  { title: 'PROTOCOL', cell: ({ spec }) => spec.protocol ?? 'simplestreams' },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listRemotes = createListCommand(imageRemotes, columns);

export async function addRemote(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  url: string,
  { protocol }: Pick<ImageRemote['spec'], 'protocol'>,
): Promise<void> {
  const { apiVersion, kind } = imageRemotes;
  try {
    await clusterApi.create(
      imageRemotes,
      { apiVersion, kind, metadata: { name }, spec: { url, protocol } },
      signal,
    );
  } catch (error) {
    if (isApiError(error, 'AlreadyExists')) throw new UsageError(`remote "${name}" already exists`);
    throw error;
  }
}

export async function removeRemote(connection: ClusterConnection, name: string): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  await requireExisting(connection, namespace, [['remote', imageRemotes, [name]]]);
  await clusterApi.delete(imageRemotes, { name }, {}, signal);
}
