import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isTrue } from '../../../api/conditions.ts';
import { wantsRunning } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { images, instances, snapshots } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import {
  chooseName,
  nameSnapshot,
  parseSnapshotWord,
  shortNameOf,
} from '../../../api/storage/snapshot-names.ts';
import { systemClock } from '../../../base/clock.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { waitForImage } from '../../images/fetch-image.ts';
import { reportVolumes } from '../../instances/attached-volumes.ts';
import { getInstance } from '../../instances/instance-access.ts';
import { classifyProgress } from '../../../api/instance/instance-progress.ts';
import { getSnapshot, listSnapshots, explainSnapshot } from '../../instances/snapshot-access.ts';
import { waitForInstance } from '../../instances/wait-for-instance.ts';
import { takeSnapshotOf } from '../../instances/take-snapshot.ts';
import { findUsageHint } from '../../program/lxc-words.ts';
import { UsageError } from '../../usage-error.ts';
import { replaceImage } from '../../images/replace-image.ts';

interface SnapshotFlags {
  readonly expiry?: string;
  readonly stateful?: boolean;
}

/** What follows `incus snapshot`. An instance may be called so too. */
const incusWords: ReadonlySet<string> = new Set(['create', 'delete', 'list', 'rename', 'restore', 'show']);

export async function takeSnapshot(
  connection: ClusterConnection,
  name: string,
  given: string | undefined,
  { expiry, stateful }: SnapshotFlags,
): Promise<void> {
  const instance = await getInstance(connection, name).catch((error: unknown) => {
    if (!(error instanceof UsageError && incusWords.has(name))) throw error;
    throw new UsageError(
      `this command creates a snapshot: muster snapshot INSTANCE [NAME]\n${findUsageHint('snapshot')}`,
    );
  });
  if (stateful === true) requireMemory(instance);
  const snapshot = given ?? chooseName(await listSnapshots(connection, instance));
  const taken = await takeOne(connection, instance, snapshot, expiry, stateful);
  console.error(`Snapshot ${name}/${shortNameOf(taken)} created`);
}

/** The object would stay, and be taken whenever the machine runs again. */
function requireMemory({ metadata: { name }, spec }: Instance): void {
  if (spec.type !== 'virtual-machine')
    throw new UsageError(`${name} is a container, whose memory state cannot be saved; omit --stateful`);
  if (!wantsRunning(spec)) throw new UsageError(`${name} is not running; start it, or omit --stateful`);
}

/** The instance is stopped and started again by its member, also when this program ends before. */
export async function restoreSnapshot(
  connection: ClusterConnection,
  name: string,
  snapshot: string,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const instance = await getInstance(connection, name);
  const found = await getSnapshot(connection, instance, snapshot);
  if (!isTrue(found.status, 'Ready')) throw new Error(`${name}/${snapshot}: ${explainSnapshot(found)}`);
  await reportVolumes(connection, instance, 'is not restored; use "muster volume restore" for it');
  // The time makes it another request than the last one for the same snapshot.
  const restore = { snapshot: found.metadata.name, request: new Date(systemClock.now()).toISOString() };
  const changed = await clusterApi.mergePatch(
    instances,
    { name, namespace },
    { spec: { restore } },
    {},
    signal,
  );
  await waitForInstance(connection, changed, {
    evaluate: (seen) => {
      const progress = classifyProgress(seen);
      const isRestored = isDeepStrictEqual(seen.status?.restored, restore);
      if (progress.kind === 'waiting' || isRestored) return progress;
      const message = 'its member has not started the operation yet';
      return { kind: 'waiting', isStalled: false, isMemberOffline: false, message };
    },
    done: 'is restored',
  });
  console.error(`Instance ${name} restored from snapshot ${name}/${snapshot}`);
}

interface PublishFlags {
  readonly alias?: string;
  readonly reuse?: boolean;
}

/** Makes an image of an instance as it is now, also while it runs, or of a snapshot. */
export async function publishInstance(
  connection: ClusterConnection,
  source: string,
  { alias, reuse }: PublishFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const word = parseSnapshotWord(source);
  const instance = await getInstance(connection, word?.instance ?? source);
  const name = alias ?? source.replaceAll('/', '-');
  const existing = await clusterApi.get(images, { name, namespace }, signal);
  if (existing !== undefined && reuse !== true)
    throw new Error(
      `image "${name}" already exists; pass --reuse to replace it, or --alias for another name`,
    );
  const snapshot =
    word === undefined
      ? await takeOne(connection, instance, `publish-${randomBytes(3).toString('hex')}`, '1d')
      : await getSnapshot(connection, instance, word.snapshot);
  const { apiVersion, kind } = images;
  const spec = { source: { snapshot: snapshot.metadata.name }, type: instance.spec.type };
  try {
    const metadata = { name, namespace };
    await (existing === undefined
      ? waitForImage(
          connection,
          await clusterApi.create(images, { apiVersion, kind, metadata, spec }, signal),
        )
      : replaceImage(connection, existing, spec));
  } finally {
    if (word === undefined) await removeSnapshot(connection, snapshot);
  }
  console.error(`image "${name}" published`);
}

export async function deleteSnapshot(
  connection: ClusterConnection,
  instance: Instance,
  snapshot: string,
): Promise<void> {
  await removeSnapshot(connection, await getSnapshot(connection, instance, snapshot));
}

export async function removeSnapshot(
  { clusterApi, signal }: ClusterConnection,
  { metadata }: Snapshot,
): Promise<void> {
  const { name, namespace = '', uid } = metadata;
  await clusterApi.delete(snapshots, { namespace, name }, uid === undefined ? {} : { uid }, signal);
}

/** Waits until it is taken. */
export async function takeOne(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  { metadata: { name, namespace = '' }, status }: Instance,
  snapshot: string,
  expiry: string | undefined,
  stateful?: boolean,
): Promise<Snapshot> {
  // The object would stay, and keep some later moment under a name that was meant for this one.
  if (status?.imageDigest === undefined)
    throw new UsageError(`${name} has no disk yet; "muster info ${name}" shows what it is waiting for`);
  const of = { kind: 'Instance', name } as const;
  const order = { of, name: nameSnapshot({ instance: name, snapshot }), expiry, stateful };
  return takeSnapshotOf({ ...connection, namespace }, order);
}
