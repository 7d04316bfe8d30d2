// Guarantee 10: what Muster says about an instance's protection is no better than the result of the loss.
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { MaintenanceReviewStatus } from '../../../src/api/generated/maintenance-review.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { keyOf } from '../../../src/api/resource.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import type { Run } from '../history/run.ts';
import { listPoolEntries, readRecords } from '../record/read-pools.ts';
import { identifyDisks } from './disks.ts';

type Fate = NonNullable<MaintenanceReviewStatus['instances']>[number];

export interface Claim {
  readonly instance: Instance;
  /** Undefined for an instance that the loss does not affect. */
  readonly fate: Fate | undefined;
  /** Its disks before the loss. */
  readonly disks: readonly { readonly object: KubernetesObject; readonly records: readonly string[] }[];
}

/** Returns what Muster says about every instance, or undefined if it does not answer. */
export async function noteClaims(run: Run, member: string): Promise<readonly Claim[] | undefined> {
  const { code, output } = await run.world.muster(
    ['explain', 'loss', member, '-o', 'json'],
    AbortSignal.timeout(10_000),
  );
  if (code === undefined || code === 1) return undefined;
  const { losses } = JSON.parse(output) as { losses: MaintenanceReviewStatus[] };
  const fates = new Map(losses[0]?.instances?.map((fate) => [fate.name, fate]));
  return run.observer.list(kinds.instances).map((instance) => {
    const volumes = Object.values(instance.spec.devices ?? {}).flatMap(
      ({ disk }) => run.observer.get(kinds.storageVolumes, disk?.volume ?? '') ?? [],
    );
    const disks = [instance, ...volumes].flatMap((object) => {
      const records = readDisk(run, object);
      return records === undefined ? [] : { object, records };
    });
    return { instance, fate: fates.get(keyOf(instance)), disks };
  });
}

/** Call it while the member is still down. */
export function checkAvailability(run: Run, claims: readonly Claim[]): void {
  for (const { instance, fate } of withoutDeleted(run, claims)) {
    const { name } = instance.metadata;
    const { status } = run.observer.get(kinds.instances, name) ?? {};
    if (instance.status?.state !== 'Running' || status?.state === 'Running') continue;
    const promises = [
      fate === undefined && 'to keep running',
      fate?.action === 'Heal' && `to be healed on ${fate.to}`,
      isTrue(instance.status, 'Survivable') && 'to be Survivable',
    ].filter(Boolean);
    const why = findCondition(status, 'Ready')?.message;
    if (promises.length > 0)
      run.report(
        10,
        'availability',
        `${name} was said ${promises.join(' and ')}, and is ${status?.state}: ${why}`,
      );
  }
}

/** Call it after the recovery. */
export function checkRecovery(run: Run, claims: readonly Claim[]): void {
  for (const { instance, fate, disks } of withoutDeleted(run, claims)) {
    const promise = readPromise(run, instance, fate);
    if (promise === undefined) continue;
    run.recording.reached.add(`recovery from ${promise.source}`);
    for (const { object, records } of disks) {
      const found = readDisk(run, object);
      const lacking = listRecordsAt(run, object, records, promise.asOfMs).find(
        (one) => found?.includes(one) !== true,
      );
      if (found !== undefined && lacking === undefined) continue;
      const result = found === undefined ? 'has no disk' : `lacks the record ${lacking}`;
      const what = `${object.kind} ${object.metadata.name} ${result}`;
      run.report(
        10,
        'recovery',
        `${what}, although the loss report said ${JSON.stringify(fate ?? 'nothing')}`,
      );
    }
  }
}

/** An earlier commit may prune an instance meanwhile. Guarantee 1 checks each deletion. */
function withoutDeleted({ observer }: Run, claims: readonly Claim[]): readonly Claim[] {
  return claims.filter(({ instance }) => {
    const { uid, deletionTimestamp } = observer.get(kinds.instances, instance.metadata.name)?.metadata ?? {};
    return uid === instance.metadata.uid && deletionTimestamp === undefined;
  });
}

function readPromise(
  { observer }: Run,
  { metadata, status }: Instance,
  fate: Fate | undefined,
): { readonly source: string; readonly asOfMs: number } | undefined {
  // A leader's clock may be wrong, so a copy is of the time at which it was seen to begin.
  const findStartMs = <T>(
    changes: readonly { atMs: number; after: T | undefined }[],
    has: (one: T) => boolean,
  ) => (changes.find(({ after }) => after !== undefined && has(after))?.atMs ?? 0) - 1_000;
  if (fate === undefined || fate.disk === 'Shared') return { source: 'its own disk', asOfMs: Infinity };
  if (fate.action === 'Heal') {
    const own = observer
      .listChanges(kinds.instances)
      .filter(({ after }) => after?.metadata.uid === metadata.uid);
    const asOfMs = findStartMs(own, (one) => one.status?.standby?.next?.at === fate.copiedAt);
    return status?.standby && { source: 'a standby copy', asOfMs };
  }
  const { id } = fate.backup ?? {};
  const asOfMs = findStartMs(
    observer.listChanges(kinds.backupSchedules),
    (one) => one.status?.running?.id === id,
  );
  return id === undefined ? undefined : { source: 'a backup', asOfMs };
}

/** Returns those of the records that the disk had at that time, as far as its guest has seen. */
function listRecordsAt(
  run: Run,
  { metadata }: KubernetesObject,
  records: readonly string[],
  atMs: number,
): readonly string[] {
  const diskOf = identifyDisks(run.observer);
  const lossMs = run.recording.poolLosses.at(-1)?.startMs ?? Infinity;
  const own = run.recording.accesses.filter(
    ({ uid, endMs }) => diskOf(uid) === diskOf(metadata.uid) && endMs < lossMs,
  );
  const last = own.findLastIndex(({ endMs }) => endMs < atMs);
  return last < 0 ? [] : records.filter((one) => own.slice(last).every(({ found }) => found.has(one)));
}

/** Leaves out a stray, which is on another member than its object. */
function readDisk({ observer, world }: Run, object: KubernetesObject): readonly string[] | undefined {
  const resource = (
    object.kind === 'Instance' ? kinds.instances : kinds.storageVolumes
  ) as typeof kinds.instances;
  const { member } = observer.get(resource, object.metadata.name)?.status ?? {};
  const entry = listPoolEntries(world).find(
    (one) => one.name === nameDiskOf(object) && [member, 'shared'].includes(one.member),
  );
  return entry && readRecords(entry);
}
