import { describeCapture } from '../../api/capture/consistency.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Replicator } from '../../api/generated/replicator.ts';
import { clusterLinks, replicators, transfers } from '../../api/generated/resources.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { linkTypeOf } from '../../api/link/link.ts';
import { replicatorLabel } from '../../api/link/replica.ts';
import { isApiError } from '../../api/api-error.ts';
import { systemClock } from '../../base/clock.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { printValue } from '../shared/sanitize-console.ts';
import { createObject } from '../shared/create-object.ts';
import { noteWorkContinuesOnInterrupt } from '../shared/interrupt-note.ts';
import { createListCommand } from '../shared/list-command.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { formatObject, formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags, WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitWithProgress } from '../shared/wait-until-ready.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { patchConfig, patchSpec, readSetting } from '../../lxd/translate-config.ts';
import { omitUndefined, valueAt } from '../../base/json-object.ts';
import { replicatorForm, replicatorRules } from '../../lxd/forms/cluster-forms.ts';
import { deleteObjects } from '../shared/delete-object.ts';

function describeLag(copiedAt: string | undefined): string | undefined {
  return copiedAt && `${Math.max(0, Math.round((systemClock.now() - Date.parse(copiedAt)) / 1_000))}s`;
}

const columns: readonly Column<Replicator>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
  { title: 'CLUSTER', cell: ({ spec }) => spec.cluster },
  { title: 'LAST RUN', cell: ({ status }) => status?.lastRunAt },
  { title: 'STATUS', cell: ({ status }) => status?.lastRunStatus },
  { title: 'LAG', cell: ({ status }) => describeLag(status?.copiedAt) },
  { title: 'CONSISTENCY', cell: ({ status }) => status?.copiedAt && describeCapture(status.capture) },
];

const transferColumns: readonly Column<Transfer>[] = [
  { title: 'NAME', cell: ({ spec }) => spec.of.name },
  { title: 'KIND', cell: ({ spec }) => spec.of.kind },
  { title: 'PHASE', cell: ({ status }) => status?.phase },
  { title: 'LAG', cell: ({ status }) => describeLag(status?.copiedAt) },
  { title: 'MESSAGE', cell: ({ status }) => findCondition(status, 'Ready')?.message },
];

export async function getReplicator(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<Replicator> {
  const found = await clusterApi.get(replicators, { namespace, name }, signal);
  if (found !== undefined) return found;
  throw new UsageError(`replicator "${name}" does not exist in namespace ${namespace}`);
}

export const listReplicators = createListCommand(replicators, columns);

export async function showReplicator(
  connection: ClusterConnection,
  name: string,
  { output }: OutputFlags,
): Promise<void> {
  process.stdout.write(formatObject(await getReplicator(connection, name), columns, output));
}

export async function printReplicatorInfo(connection: ClusterConnection, name: string): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { spec, status } = await getReplicator(connection, name);
  const lines = {
    Status: [status?.lastRunStatus, findCondition(status, 'Ready')?.message].filter(Boolean).join(': '),
    Project: namespace,
    Cluster: spec.cluster,
    Schedule: spec.schedule,
    'Last run': status?.lastRunAt,
    'Next run': status?.nextRunAt,
    Lag: describeLag(status?.copiedAt),
    Note: findCondition(status, 'Fresh')?.message,
  };
  for (const [title, value] of Object.entries(lines)) if (value) console.log(`${title}: ${value}`);
  const { items } = await clusterApi.list(
    transfers,
    { namespace, labelSelector: `${replicatorLabel}=${name}` },
    signal,
  );
  if (items.length > 0) process.stdout.write(`\n${formatObjects(items, transferColumns, 'table')}`);
}

/** Throws for a missing link. A manifest may name one that is created later, but on the command line it is probably a typo. */
export async function requireLink({ clusterApi, signal }: ClusterConnection, name: string): Promise<void> {
  try {
    const link = await clusterApi.get(clusterLinks, { name }, signal);
    if (link === undefined) throw new UsageError(`cluster link "${name}" does not exist`);
    if (linkTypeOf(link) === 'public')
      throw new UsageError(`cluster link "${name}" is public, and cannot carry replicas`);
  } catch (error) {
    // A user may use a link without being allowed to read it.
    if (!isApiError(error, 'Forbidden')) throw error;
  }
}

export async function createReplicator(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  { description, input }: InputFlags & { readonly description?: string },
): Promise<void> {
  const patch = { ...patchConfig(replicatorRules, readKeyValues(words)), ...omitUndefined({ description }) };
  const given = await readInputDocument(connection, replicators, {
    input,
    form: replicatorForm,
    stored: { cluster: '' },
  });
  const spec = patchSpec(given.spec, patch);
  if (!spec.cluster) throw new UsageError('a replicator needs the key "cluster": cluster=LINK');
  await requireLink(connection, spec.cluster);
  await given.write(() => createObject(connection, replicators, name, { metadata: given.metadata, spec }));
  console.error(`Replicator ${name} created.`);
}

async function change(connection: ClusterConnection, name: string, spec: object): Promise<Replicator> {
  const { clusterApi, namespace, signal } = connection;
  await getReplicator(connection, name);
  return clusterApi.mergePatch(replicators, { namespace, name }, { spec }, {}, signal);
}

export async function getReplicatorKey(
  connection: ClusterConnection,
  name: string,
  key: string,
): Promise<void> {
  const { spec } = await getReplicator(connection, name);
  printValue([valueAt(spec, readSetting(replicatorRules, [key, undefined]).path)].join(''));
}

export async function setReplicatorKeys(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
): Promise<void> {
  const values = readKeyValues(words);
  const cluster = values.get('cluster');
  if (cluster !== undefined) await requireLink(connection, cluster);
  await change(connection, name, patchConfig(replicatorRules, values));
}

export async function unsetReplicatorKey(
  connection: ClusterConnection,
  name: string,
  key: string,
): Promise<void> {
  await change(connection, name, patchConfig(replicatorRules, [[key, undefined]]));
}

export async function deleteReplicator(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, replicators, [await getReplicator(connection, name)], {
    done: `Replicator ${name} deleted. Its copies are kept.`,
  });
}

export async function runReplicator(
  connection: ClusterConnection,
  name: string,
  { restore = false, wait }: WaitFlags & { readonly restore?: boolean },
): Promise<void> {
  const request = new Date(systemClock.now()).toISOString();
  const asked = await change(connection, name, { run: { request, restore } });
  if (wait === false) return;
  using _ = noteWorkContinuesOnInterrupt(
    'the run',
    `muster replicator delete ${name} -n ${connection.namespace}`,
  );
  const { status } = await waitWithProgress(
    connection,
    replicators,
    asked,
    (seen) => seen.status?.request === request && seen.status.lastRunStatus !== 'Running',
  );
  if (status?.lastRunStatus === 'Failed') throw new Error(findCondition(status, 'Ready')?.message);
  console.error(`Replicator ${name} has ${restore ? 'restored' : 'copied'} everything.`);
}
