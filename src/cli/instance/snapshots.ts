import { includesVolumeSnapshots } from '../../api/capture/with-volumes.ts';
import { isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { images } from '../../api/generated/resources.ts';
import { classifyProgress } from '../../api/instance/instance-progress.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import {
  chooseName,
  nameSnapshot,
  parseSnapshotArgument,
  shortNameOf,
} from '../../api/storage/snapshot-names.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findUsageHint } from '../program/lxc-words.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { runOperation } from '../shared/run-operation.ts';
import { readVolumeFlags, reportVolumes, type VolumeFlags } from './shared/attached-volumes.ts';
import { getInstance } from './shared/instance-access.ts';
import { explainSnapshot, getSnapshot, listSnapshots } from './shared/snapshot-access.ts';
import { takeSnapshotOf, warnOfInconsistency } from './shared/take-snapshot.ts';
import { waitForInstance } from './shared/wait-for-instance.ts';

interface SnapshotFlags extends VolumeFlags {
  readonly expiry?: string;
  readonly stateful?: boolean;
}

/** The subcommands of `incus snapshot`. They are valid instance names too. */
const incusWords: ReadonlySet<string> = new Set(['create', 'delete', 'list', 'rename', 'restore', 'show']);

export async function takeSnapshot(
  connection: ClusterConnection,
  name: string,
  given: string | undefined,
  { expiry, stateful, ...flags }: SnapshotFlags,
): Promise<void> {
  const instance = await getInstance(connection, name).catch((error: unknown) => {
    if (!(error instanceof UsageError && incusWords.has(name))) throw error;
    throw new UsageError(
      `this command creates a snapshot: muster snapshot INSTANCE [NAME]\n${findUsageHint('snapshot')}`,
    );
  });
  if (stateful === true) requireMemory(instance);
  const snapshot = given ?? chooseName(await listSnapshots(connection, instance));
  requireDisk(instance);
  const order = {
    of: { kind: 'Instance', name },
    name: nameSnapshot({ instance: name, snapshot }),
    expiry,
    stateful,
    withVolumes: readVolumeFlags(flags),
  } as const;
  const taken = await takeSnapshotOf(connection, order);
  if (flags.withoutVolumes !== true)
    await reportVolumes(
      connection,
      instance,
      'is not in the snapshot; it is read-only, has other writers, or is not on its member',
      taken,
    );
  console.error(`Snapshot ${name}/${shortNameOf(taken)} created`);
}

/** Without this check the Snapshot would stay pending, and be taken whenever the VM runs again. */
function requireMemory(instance: Instance): void {
  const {
    metadata: { name },
    spec,
  } = instance;
  if (spec.type !== 'virtual-machine')
    throw new UsageError(`${name} is a container, whose memory state cannot be saved; omit --stateful`);
  if (!shouldRun(instance)) throw new UsageError(`${name} is not running; start it, or omit --stateful`);
}

export async function restoreSnapshot(
  connection: ClusterConnection,
  name: string,
  snapshot: string,
  flags: VolumeFlags & { readonly purge?: boolean; readonly withSettings?: boolean },
): Promise<void> {
  const instance = await getInstance(connection, name);
  const found = await getSnapshot(connection, instance, snapshot);
  if (!isTrue(found.status, 'Ready')) throw new Error(`${name}/${snapshot}: ${explainSnapshot(found)}`);
  warnOfInconsistency(found);
  const { purge, withSettings } = flags;
  const withVolumes = readVolumeFlags(flags);
  await runOperation(connection, instance, {
    action: 'Restore',
    snapshot: found.metadata.name,
    purge,
    withSettings,
    withVolumes,
  });
  const isWhole = withVolumes !== false && includesVolumeSnapshots(found);
  await reportVolumes(
    connection,
    instance,
    'is not restored; use "muster volume restore" for it',
    isWhole ? found : undefined,
  );
  if (isWhole)
    await waitForInstance(connection, instance, { evaluate: classifyProgress, done: 'is restored' });
  console.error(`Instance ${name} restored from snapshot ${name}/${shortNameOf(found)}`);
}

interface PublishFlags {
  readonly alias?: string;
  readonly reuse?: boolean;
}

/** Creates an image from an instance's current disk, even while it runs, or from a snapshot. */
export async function publishInstance(
  connection: ClusterConnection,
  source: string,
  { alias, reuse }: PublishFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const word = parseSnapshotArgument(source);
  const instance = await getInstance(connection, word?.instance ?? source);
  const name = alias ?? source.replaceAll('/', '-');
  const existing = await clusterApi.get(images, { name, namespace }, signal);
  if (existing !== undefined && reuse !== true)
    throw new Error(
      `image "${name}" already exists; pass --reuse to replace it, or --alias for another name`,
    );
  const snapshot = await chooseSnapshot(connection, instance, word?.snapshot);
  await reportVolumes(connection, instance, 'is not in the image');
  await runOperation(connection, instance, { action: 'Publish', snapshot, to: { name, replace: reuse } });
  console.error(`image "${name}" published`);
}

/** Returns the name of the Snapshot object, or undefined for the current disk. */
export async function chooseSnapshot(
  connection: ClusterConnection,
  instance: Instance,
  snapshot: string | undefined,
): Promise<string | undefined> {
  if (snapshot !== undefined) {
    const found = await getSnapshot(connection, instance, snapshot);
    warnOfInconsistency(found);
    return found.metadata.name;
  }
  requireDisk(instance);
  return undefined;
}

/** A snapshot of an instance without a disk would capture some later moment. */
function requireDisk({ metadata: { name }, status }: Instance): void {
  if (status?.imageDigest === undefined)
    throw new UsageError(`${name} has no disk yet; "muster info ${name}" shows what it is waiting for`);
}
