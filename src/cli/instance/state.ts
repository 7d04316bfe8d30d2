import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { instances, snapshots } from '../../api/generated/resources.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { parseSnapshotArgument } from '../../api/storage/snapshot-names.ts';
import { checkNotDeclared } from '../../workflows/check-not-declared.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getInstance } from './shared/instance-access.ts';
import { classifyProgress } from '../../api/instance/instance-progress.ts';
import { freeze, restart, setRunning, type StateFlags } from './shared/set-running.ts';
import { getSnapshot } from './shared/snapshot-access.ts';
import { waitForInstance } from './shared/wait-for-instance.ts';
import { deferSignals, endingSignals } from '../shared/run-operation.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findNameReferences } from './shared/find-name-references.ts';
import { inBootOrder } from './shared/in-boot-order.ts';
import { hasExited, shouldRun } from '../../api/instance/should-run.ts';
import { deleteObjects } from '../shared/delete-object.ts';

interface ChoiceFlags extends StateFlags {
  readonly all?: boolean;
}

export async function startInstances(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags,
): Promise<void> {
  const found = await chooseInstances(
    connection,
    names,
    flags,
    (one) => !shouldRun(one) || one.spec.frozen === true,
  );
  await checkAll(connection, found, (one) => buildRunPatch(one, true, flags));
  await inBootOrder(connection, found, { ...flags, direction: 'start' }, (one) =>
    setRunning(connection, one, true, flags),
  );
}

export async function freezeInstances(
  connection: ClusterConnection,
  names: readonly string[],
  flags: StateFlags,
): Promise<void> {
  const found = await getInstances(connection, names);
  refuseStopped(found);
  await checkAll(connection, found, () => ({ spec: { frozen: true } }));
  await Promise.all(found.map((instance) => freeze(connection, instance, flags)));
}

export async function unfreezeInstances(
  connection: ClusterConnection,
  names: readonly string[],
  flags: StateFlags,
): Promise<void> {
  const found = await getInstances(connection, names);
  refuseStopped(found);
  await checkAll(connection, found, (one) => buildRunPatch(one, true, flags));
  await Promise.all(found.map((instance) => setRunning(connection, instance, true, flags)));
}

export async function stopInstances(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags,
): Promise<void> {
  const found = await chooseInstances(connection, names, flags, (one) => shouldRun(one) || isUp(one));
  await checkAll(connection, found, (one) => buildRunPatch(one, false, flags));
  await inBootOrder(connection, found, { ...flags, direction: 'stop' }, (one) =>
    setRunning(connection, one, false, flags),
  );
}

export async function restartInstances(
  connection: ClusterConnection,
  names: readonly string[],
  flags: ChoiceFlags,
): Promise<void> {
  const found = await chooseInstances(connection, names, flags, (one) => shouldRun(one) && isUp(one));
  refuseStopped(found.filter((one) => !hasExited(one)));
  using interrupt = deferSignals(endingSignals);
  const own = { ...connection, signal: AbortSignal.any([connection.signal, interrupt.signal]) };
  await inBootOrder(own, found, { ...flags, direction: 'start' }, (one) =>
    hasExited(one) ? setRunning(own, one, true, flags) : restart(own, one, flags),
  ).catch((error: unknown) => {
    throw interrupt.signal.aborted
      ? new Error('interrupted; any instance that was stopped is started again by its member')
      : error;
  });
}

const gone = { evaluate: classifyProgress, done: 'is deleted' };

/** As in LXD, deleting a running instance requires `--force`, because a name is easily mistyped. */
export async function deleteInstances(
  connection: ClusterConnection,
  words: readonly string[],
  { force, wait, purge }: StateFlags & { readonly purge?: boolean },
): Promise<void> {
  const { clusterApi, signal } = connection;
  const taken: Snapshot[] = [];
  for (const { instance, snapshot } of words.map(parseSnapshotArgument).filter((word) => word !== undefined))
    taken.push(await getSnapshot(connection, await getInstance(connection, instance), snapshot));
  const names = words.filter((word) => parseSnapshotArgument(word) === undefined);
  const found = await getInstances(connection, names);
  const running = found.find((instance) => shouldRun(instance) && isUp(instance));
  if (running !== undefined && force !== true) {
    throw new UsageError(`${running.metadata.name} is running; stop it first, or pass --force`);
  }
  const deletions = [
    ...taken.map((object) => ({ resource: snapshots, object })),
    ...found.map((object) => ({ resource: instances, object, purge })),
  ];
  if (deletions.length > 1) await checkNotDeclared(clusterApi, deletions, signal);
  await deleteObjects(connection, snapshots, taken, { wait });
  for (const instance of found) {
    const { name, namespace = '', uid } = instance.metadata;
    const references = await findNameReferences(connection, name);
    await clusterApi.delete(
      instances,
      { namespace, name },
      uid === undefined ? { purge } : { uid, purge },
      signal,
    );
    // Printed only now, because the server refuses to delete a protected instance.
    for (const line of references) console.error(line);
  }
  if (wait === false) return;
  await Promise.all(found.map((instance) => waitForInstance(connection, instance, gone)));
}

/** Refuses the command for all instances if Git would undo it for one. */
async function checkAll(
  { clusterApi, signal }: ClusterConnection,
  found: readonly Instance[],
  buildPatch: (instance: Instance) => object,
): Promise<void> {
  const writes = found.map((object) => ({
    resource: instances,
    object,
    patch: buildPatch(object),
  }));
  if (writes.length > 1) await checkNotDeclared(clusterApi, writes, signal);
}

function refuseStopped(found: readonly Instance[]): void {
  const stopped = found.find((one) => !shouldRun(one));
  if (stopped === undefined) return;
  const { name } = stopped.metadata;
  throw new UsageError(`${name} is not running; "muster start ${name}" starts it`);
}

function isUp({ status }: Instance): boolean {
  return ['Frozen', 'Running'].includes(status?.state ?? '');
}

async function chooseInstances(
  connection: ClusterConnection,
  names: readonly string[],
  { all = false }: ChoiceFlags,
  isConcerned: (instance: Instance) => boolean,
): Promise<readonly Instance[]> {
  const hasNames = names.length > 0;
  if (all === hasNames) throw new UsageError('either name instances or pass --all');
  if (hasNames) return getInstances(connection, names);
  const { clusterApi, namespace, signal } = connection;
  const { items } = await clusterApi.list(instances, { namespace }, signal);
  return items.filter((one) => one.metadata.deletionTimestamp === undefined && isConcerned(one));
}

/** Fails if any instance is missing, before any of them is changed. */
function getInstances(connection: ClusterConnection, names: readonly string[]): Promise<readonly Instance[]> {
  return Promise.all([...new Set(names)].map((name) => getInstance(connection, name)));
}
