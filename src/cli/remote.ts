import type { ImageRemote } from '../api/generated/image-remote.ts';
import { imageRemotes } from '../api/generated/resources.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { createObject } from './shared/create-object.ts';
import { requireExisting } from './instance/shared/require-existing.ts';
import { createListCommand } from './shared/list-command.ts';
import type { Column } from './shared/output.ts';
import { deleteObjects } from './shared/delete-object.ts';

const columns: readonly Column<ImageRemote>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'URL', cell: ({ spec }) => spec.url },
  { title: 'PROTOCOL', cell: ({ spec }) => spec.protocol ?? 'simplestreams' },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listRemotes = createListCommand(imageRemotes, columns);

export async function addRemote(
  connection: ClusterConnection,
  name: string,
  url: string,
  { protocol }: Pick<ImageRemote['spec'], 'protocol'>,
): Promise<void> {
  await createObject(
    connection,
    imageRemotes,
    name,
    { spec: { url, protocol } },
    `remote "${name}" already exists`,
  );
}

export async function removeRemote(connection: ClusterConnection, name: string): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  await requireExisting(connection, namespace, [['remote', imageRemotes, [name]]]);
  const remote = await clusterApi.get(imageRemotes, { name }, signal);
  if (remote !== undefined) await deleteObjects(connection, imageRemotes, [remote]);
}
