// Receives a container whose sender writes each snapshot, and then the present files, into its root disk. The instance is on
// hold meanwhile, so that it never starts on a partial disk.
import { randomBytes } from 'node:crypto';
import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { incomingRsyncHold, takenAtAnnotation } from '../api/instance/incoming.ts';
import { classifyProgress, evaluateChangeProgress } from '../api/instance/instance-progress.ts';
import { shouldRun } from '../api/instance/should-run.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { buildTargetReference } from '../api/operation.ts';
import type { Resource } from '../api/resource.ts';
import { nameSnapshotOf, shortNameOf } from '../api/storage/snapshot-names.ts';
import { describeError } from '../base/describe-error.ts';
import { restoreSnapshot, takeSnapshot } from './apply/overwrite-disks.ts';
import { poll, read, dryRunCreate, waitThroughFailures, waitUnlessFailing, type Client } from './client.ts';
import {
  createWithRestoreMarker,
  ignoreCancellation,
  listCreatedOrClaimedObjects,
  remove,
  startJob,
  update,
  type RestoreJob,
} from './restore-job.ts';

export interface IncomingSnapshot extends Pick<Snapshot['spec'], 'expiresAt' | 'settings'> {
  /** The snapshot's own name, without the instance's name as a prefix. */
  readonly name: string;
  readonly takenAt: string;
}

export interface Sender<S extends IncomingSnapshot> {
  /** The sender's snapshots, oldest first. */
  readonly snapshots: readonly S[];
  /** Asks the sender for these snapshots, once the disk is ready for them. */
  readonly begin: (wanted: readonly S[]) => void;
  /** Writes the snapshot, or else the present files, to the root disk. */
  readonly write: (snapshot?: S) => Promise<void>;
}

const settleMs = 2 * 60_000;

/** Has the API check the new instance in a dry run, or checks that the existing one can be refreshed. */
export async function checkIncomingInstance(
  client: Client,
  draft: Instance,
  existing?: Instance,
): Promise<void> {
  if (existing === undefined) await dryRunCreate(client, instances, withHold(draft));
  else requireIdle(existing);
}

/** Deletes the new instance after a failure, without using the trash. */
export async function receiveNewInstance<S extends IncomingSnapshot>(
  client: Client,
  draft: Instance,
  sender: Sender<S>,
  prepare: (created: Instance) => Promise<void>,
): Promise<void> {
  const job = startJob({ ...client, purges: true }, 'copy');
  const created = await createWithRestoreMarker(job, instances, withHold(draft));
  try {
    await prepare(created);
    await fill(job, created, sender, new Map(sender.snapshots.map((one) => [one, one.name])));
    await release(ignoreCancellation(job), created);
  } catch (error) {
    await removeAll(ignoreCancellation(job), instances, [created]).catch((cause: unknown) => {
      throw new Error(
        `${describeError(error)}; the partial copy is not yet deleted: ${describeError(cause)}`,
      );
    });
    throw error;
  }
}

/**
 * Makes the disk match the sender's, and replaces those of the `present` snapshots that the sender lacks. Nothing is deleted
 * before everything has arrived: until then a snapshot keeps the former disk, and a replacement has a temporary name.
 */
export async function refreshExistingInstance<S extends IncomingSnapshot>(
  client: Client,
  existing: Instance,
  sender: Sender<S>,
  present: readonly Snapshot[],
): Promise<void> {
  const job = startJob(client, 'refresh');
  const tag = randomBytes(3).toString('hex');
  const of = buildTargetReference(existing);
  const lasting = ignoreCancellation(job);
  const isSame = (own: Snapshot, { name, takenAt }: S): boolean =>
    shortNameOf(own) === name && own.status?.takenAt === takenAt;
  const names = new Map(
    sender.snapshots
      .filter((one) => !present.some((own) => isSame(own, one)))
      .map((one, index) => [
        one,
        present.some((own) => shortNameOf(own) === one.name) ? `refresh-${tag}-${index}` : one.name,
      ]),
  );
  const held = await update(
    job.user,
    existing,
    (seen) => (requireIdle(seen), { spec: { hold: incomingRsyncHold } }),
  );
  let former: Snapshot | undefined;
  try {
    const description = 'the disk before a refresh; restore it if that was interrupted';
    former = await takeSnapshot(job, nameSnapshotOf(of, `before-refresh-${tag}`), {}, { of, description });
    await fill(job, held, sender, names);
  } catch (error) {
    await revert(lasting, held, former).catch((cause: unknown) => {
      const kept = former === undefined ? '' : `; the snapshot ${shortNameOf(former)} has the former disk`;
      throw new Error(`${describeError(error)}; the undo failed: ${describeError(cause)}${kept}`);
    });
    throw error;
  }
  await release(lasting, held);
  await removeAll(lasting, snapshots, [
    ...present.filter((own) => !sender.snapshots.some((one) => isSame(own, one))),
    former,
  ]);
  for (const [{ name }, temporary] of names)
    if (name !== temporary)
      await takeSnapshot(
        lasting,
        nameSnapshotOf(of, name),
        {},
        { of, replaces: nameSnapshotOf(of, temporary) },
      );
}

function withHold(draft: Instance): Instance {
  return { ...draft, spec: { ...draft.spec, hold: incomingRsyncHold } };
}

function requireIdle(instance: Instance): void {
  const { metadata, spec, status } = instance;
  if (spec.type === 'virtual-machine' || shouldRun(instance) || status?.state !== 'Stopped')
    throw apiError('BadRequest', `cannot refresh ${metadata.name}: it is not a stopped container`);
  if (spec.hold !== undefined)
    throw apiError('Conflict', `cannot refresh ${metadata.name}: another copy has it on hold (spec.hold)`);
}

/** `names` maps each snapshot to receive to its name in this cluster. */
async function fill<S extends IncomingSnapshot>(
  job: RestoreJob,
  instance: Instance,
  sender: Sender<S>,
  names: ReadonlyMap<S, string>,
): Promise<void> {
  const of = buildTargetReference(instance);
  await waitUnlessFailing(job.user, instances, instance, (seen) => classifyProgress(seen).kind === 'done');
  sender.begin([...names.keys()]);
  for (const [snapshot, name] of names) {
    const { takenAt, expiresAt, settings } = snapshot;
    await sender.write(snapshot);
    await takeSnapshot(
      job,
      nameSnapshotOf(of, name),
      { [takenAtAnnotation]: takenAt },
      { of, expiresAt, settings },
    );
  }
  await sender.write();
}

async function release({ user }: RestoreJob, held: Instance): Promise<Instance> {
  await update(user, held, () => ({ spec: { hold: null } }));
  return waitThroughFailures(
    user,
    instances,
    held,
    (seen) => seen.spec.hold === undefined && evaluateChangeProgress(seen).kind === 'done',
    settleMs,
  );
}

async function revert(job: RestoreJob, held: Instance, former: Snapshot | undefined): Promise<void> {
  const released = await release(job, held);
  if (former !== undefined) await restoreSnapshot(job, job.user, released, former.metadata.name);
  await removeAll(job, snapshots, await listCreatedOrClaimedObjects(job, snapshots));
}

/** Deletes the objects, and returns when their names are free again. */
async function removeAll<T extends KubernetesObject>(
  { user }: RestoreJob,
  resource: Resource<T>,
  objects: readonly T[],
): Promise<void> {
  for (const object of objects) {
    const { name, uid } = object.metadata;
    await remove(user, resource, object);
    if (!(await poll(user, settleMs, async () => (await read(user, resource, name))?.metadata.uid !== uid)))
      throw new Error(`${resource.kind} ${name} is still being deleted`);
  }
}
