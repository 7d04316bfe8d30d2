import { namespaces, type Namespace } from '../api/builtin.ts';
import { instances, storageVolumes } from '../api/generated/resources.ts';
import { readReplicaState } from '../api/link/replica.ts';
import { watchUntil } from '../runtime/watch-until.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { createObject } from './shared/create-object.ts';
import { formatObjects, type Column } from './shared/output.ts';
import type { OutputFlags, WaitFlags } from './program/flags.ts';
import { isWorthShowing, openProgressLine } from './shared/progress-line.ts';
import { UsageError } from '../base/usage-error.ts';
import { printNote, type InputFlags } from './shared/forms/read-input.ts';
import { MapFieldReader } from '../documents/fields.ts';
import { readBody } from '../lxd/forms/lxd-form.ts';
import { projectForm } from '../lxd/forms/project-form.ts';
import { withKeyErrorLocation } from '../lxd/key-error.ts';
import { describeDeletionWait } from '../api/pending-deletion.ts';
import { instanceCommandMs } from './instance/shared/wait-for-instance.ts';

const marginMs = 10_000;
const namesShown = 5;

export async function listProjects(
  { clusterApi, namespace, signal }: ClusterConnection,
  { output }: OutputFlags,
): Promise<void> {
  const columns: readonly Column<Namespace>[] = [
    { title: 'NAME', cell: ({ metadata }) => metadata.name },
    { title: 'CURRENT', cell: ({ metadata }) => (metadata.name === namespace ? 'yes' : undefined) },
    { title: 'STATE', cell: ({ status }) => status?.phase },
    { title: 'REPLICA MODE', cell: (one) => readReplicaState(one).mode },
  ];
  const { items } = await clusterApi.list(namespaces, {}, signal);
  process.stdout.write(formatObjects(items, columns, output));
}

export async function createProject(
  connection: ClusterConnection,
  name: string,
  { input }: InputFlags,
): Promise<void> {
  const annotations =
    input &&
    withKeyErrorLocation(input, () =>
      projectForm.translate(readBody(new MapFieldReader(input), projectForm), {}, { note: printNote }),
    );
  await createObject(
    connection,
    namespaces,
    name,
    { metadata: { ...(annotations && { annotations }) } },
    `namespace "${name}" already exists`,
  );
  console.error(`Namespace ${name} created; select it with "-n ${name}"`);
}

export async function deleteProject(
  connection: ClusterConnection,
  name: string,
  { force, wait }: WaitFlags & { readonly force?: boolean },
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { uid } = (await clusterApi.get(namespaces, { name }, signal))?.metadata ?? {};
  if (uid === undefined)
    throw new UsageError(`namespace "${name}" does not exist; "muster project list" lists them`);
  // Refuse here as LXD does, because the API would accept the deletion, which cannot be undone.
  if (force !== true) await requireNoData(connection, name);
  await clusterApi.delete(namespaces, { name }, { uid }, signal);
  if (wait === false) return;
  await waitUntilGone(connection, name, uid);
  console.error(`Namespace ${name} deleted`);
}

async function requireNoData({ clusterApi, signal }: ClusterConnection, namespace: string): Promise<void> {
  const held = [
    ...(await clusterApi.list(instances, { namespace }, signal)).items.map(
      (one) => ['instance', one] as const,
    ),
    ...(await clusterApi.list(storageVolumes, { namespace }, signal)).items.map(
      (one) => ['volume', one] as const,
    ),
  ]
    .filter(([, { metadata }]) => metadata.deletionTimestamp === undefined)
    .map(([what, { metadata }]) => `${what} ${metadata.name}`);
  if (held.length === 0) return;
  const some = held.slice(0, namesShown).join(', ') + (held.length > namesShown ? ' and others' : '');
  throw new UsageError(`namespace "${namespace}" has ${some}; delete them first, or pass --force`);
}

async function waitUntilGone(connection: ClusterConnection, name: string, uid: string): Promise<void> {
  const startMs = performance.now();
  using line = openProgressLine();
  await watchUntil(connection, namespaces, { name }, (seen) => {
    if (seen?.metadata.uid !== uid) return true;
    const left = seen.status?.conditions?.find(({ status }) => status === 'True')?.message;
    // Before the command's own limit, which would not say what is left.
    if (performance.now() - startMs > instanceCommandMs - marginMs)
      throw new Error(
        `the deletion of Namespace ${name} is pending: ${describeDeletionWait(seen, false).text}`,
      );
    if (isWorthShowing(performance.now() - startMs)) line.show(`${name}: ${left ?? 'being emptied'}`);
    return undefined;
  });
}
