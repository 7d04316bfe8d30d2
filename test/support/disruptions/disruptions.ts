import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { isRestoreFinished } from '../../../src/api/cluster/backup.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { withoutOneShotRequests } from '../../../src/api/instance/without-one-shot-requests.ts';
import { readMoveBlocker } from '../../../src/api/placement/move-target.ts';
import { readDiskID } from '../../../src/api/storage/disk-requests.ts';
import { hasFinished } from '../../../src/operations/advance-operation.ts';
import type { Subject } from './subject.ts';

export interface Disruption {
  /** Resolves when it has ended, and rejects with a refusal. */
  readonly run: (subject: Subject) => Promise<unknown>;
  /** How each phase shows in the instance. */
  readonly phases: Readonly<Record<string, (seen: Instance) => boolean>>;
  /** How a refusal of another disruption names this one. */
  readonly holder: RegExp;
  /** What it leaves of the mark on the root disk. An image has none. */
  readonly root?: 'before' | 'none';
  readonly volume?: 'before';
  /** The instance has another name, namespace or uid afterwards. */
  readonly endsInstance?: true;
  readonly needsSet?: 'InPlace' | 'Replace';
}

const movePhases = Object.fromEntries(
  ['Copying', 'Stopping', 'Finishing', 'Copied', 'Starting'].map((phase) => [
    phase,
    ({ status }: Instance) => status?.move?.phase === phase,
  ]),
);
const erasePhases = {
  requested: ({ status }: Instance) => status?.operation !== undefined,
  started: ({ status }: Instance) => status?.operation?.phase === 'Started',
};
const isStopping = ({ status }: Instance): boolean => status?.state === 'Stopping';
const suffix = (): string => randomBytes(3).toString('hex');

async function operate(subject: Subject, spec: (instance: Instance) => object): Promise<void> {
  const { name } = subject;
  const created = await subject.create(kinds.operations, `${name}-${suffix()}`, {
    of: { kind: 'Instance', name },
    ...spec(await subject.read()),
  });
  const { status } = await subject.until(kinds.operations, created, (seen) => seen && hasFinished(seen));
  assert(status?.phase === 'Succeeded', status?.outcome?.message);
}

async function rollOut(subject: Subject): Promise<void> {
  const template = { spec: { config: { 'environment.RELEASE': suffix() } } };
  const set = await subject.patch(kinds.instanceSets, subject.id, { spec: { template } });
  await subject.until(kinds.instanceSets, set, (seen) => {
    const ready = findCondition(seen?.status, 'Ready');
    assert.doesNotMatch(ready?.reason ?? '', /Roll(ed|ing)Back|RollbackFailed/, ready?.message);
    return ready?.status === 'True' && ready.observedGeneration === seen?.metadata.generation;
  });
}

/** The instance starts on n3. Healing is not here, because it takes the whole member: see `healing-pairs.ts`. */
export const disruptions = {
  move: {
    phases: movePhases,
    holder: /its move to member/,
    async run(subject) {
      const target = (await subject.read()).spec.placement?.member === 'n2' ? 'n1' : 'n2';
      const asked = await subject.patch(kinds.instances, subject.name, {
        spec: { placement: { member: target } },
      });
      await subject.until(kinds.instances, asked, (seen) => {
        assert(seen !== undefined && seen.metadata.uid === asked.metadata.uid, 'it was deleted');
        if (seen.spec.placement?.member !== target) return true;
        if (seen.status?.member === target) return seen.status.move === undefined;
        const blocker = readMoveBlocker(seen);
        assert(blocker === undefined, blocker);
        return false;
      });
    },
  },
  evacuation: {
    phases: { queued: ({ status }) => status?.move !== undefined, ...movePhases },
    holder: /the evacuation of member/,
    async run(subject) {
      const member = await subject.patch(kinds.members, 'n3', { spec: { evacuated: true } });
      await subject.until(
        kinds.members,
        member,
        (seen) =>
          seen?.status?.observedGeneration === seen?.metadata.generation &&
          seen?.status?.state === 'Evacuated',
      );
    },
  },
  restart: {
    phases: { requested: erasePhases.requested, stopping: isStopping },
    holder: /operation /,
    run: (subject) => operate(subject, () => ({ action: 'Restart' })),
  },
  restore: {
    phases: erasePhases,
    holder: /operation |another request has replaced the disk|not the current disk/,
    root: 'before',
    run: (subject) =>
      operate(subject, (seen) => ({
        action: 'Restore',
        snapshot: `${subject.name}.before`,
        withVolumes: false,
        diskID: readDiskID(seen),
      })),
  },
  rebuild: {
    phases: erasePhases,
    holder: /operation |another request has replaced the disk|not the current disk/,
    root: 'none',
    run: (subject) => operate(subject, (seen) => ({ action: 'Rebuild', diskID: readDiskID(seen) })),
  },
  overwrite: {
    phases: {
      claimed: ({ status }) => status?.claim?.action === 'Overwrite',
      stopping: (seen) => seen.status?.claim?.keepsStopped === true && isStopping(seen),
      erasing: ({ status }) => status?.claim?.action === 'Overwrite' && status.operation !== undefined,
    },
    holder: /BackupRestore |another request has replaced the disk|not the current disk/,
    root: 'before',
    volume: 'before',
    async run(subject) {
      const of = { kind: 'Instance', namespace: 'default', name: subject.name };
      const spec = { backup: subject.backup, schedule: subject.schedule, of, overwrite: true };
      const created = await subject.create(kinds.backupRestores, `${subject.id}-${suffix()}`, spec);
      const { status } = await subject.until(
        kinds.backupRestores,
        created,
        (seen) => seen && isRestoreFinished(seen),
      );
      assert(status?.phase === 'Succeeded', findCondition(status, 'Ready')?.message);
      // If a Transfer has finished first, the restore has rightly created another instance in the place that it left.
      const isNew = status.restored?.some(({ kind, former }) => kind === 'Instance' && former === undefined);
      if (isNew !== true || subject.name !== subject.id) return;
      const restored = await subject.read();
      await subject.remove(kinds.instances, restored);
      await subject.until(kinds.instances, restored, (seen) => seen === undefined);
      assert.fail('it was deleted');
    },
  },
  rename: {
    phases: {
      promised: ({ status }) => status?.renamedTo !== undefined,
      stopped: ({ status }) => status?.renamedTo !== undefined && status.state === 'Stopped',
    },
    holder: /its rename to|instance s\w+-\w+ also uses it/,
    endsInstance: true,
    async run(subject) {
      const former = await subject.read();
      const spec = { ...withoutOneShotRequests(former.spec), renamedFrom: subject.name };
      const heir = await subject.create(kinds.instances, `${subject.id}-${suffix()}`, spec);
      await subject.until(kinds.instances, former, (seen) => seen === undefined);
      // As `muster rename` does if the former instance has gone to another holder.
      if ((await subject.read(heir.metadata.name)).status?.renamedFrom !== undefined) return;
      await subject.remove(kinds.instances, heir);
      assert.fail('it was deleted');
    },
  },
  transfer: {
    phases: {
      held: ({ spec }) => spec.hold !== undefined,
      stopped: ({ spec, status }) => spec.hold !== undefined && status?.state === 'Stopped',
    },
    holder: /Transfer |another transfer/,
    endsInstance: true,
    async run(subject) {
      const spec = { of: { kind: 'Instance', name: subject.name }, mode: 'Move', targetNamespace: 'other' };
      const created = await subject.create(kinds.transfers, `${subject.id}-${suffix()}`, spec);
      const { status } = await subject.until(kinds.transfers, created, (seen) =>
        ['Completed', 'Failed'].includes(seen?.status?.phase ?? ''),
      );
      assert(status?.phase === 'Completed', status?.failure);
    },
  },
  'replacing rollout': {
    phases: { deleting: ({ metadata }) => metadata.deletionTimestamp !== undefined },
    // A restore that is planned just after the replacement finds a new instance without a disk.
    holder: /InstanceSet |its set has recreated it/,
    root: 'none',
    endsInstance: true,
    needsSet: 'Replace',
    run: rollOut,
  },
  'in-place rollout': {
    phases: {
      changed: ({ spec }) => spec.config?.['environment.RELEASE'] !== undefined,
      restarting: (seen) => seen.status?.operation !== undefined && isStopping(seen),
    },
    holder: /InstanceSet |operation /,
    needsSet: 'InPlace',
    run: rollOut,
  },
} satisfies Record<string, Disruption>;

export type DisruptionName = keyof typeof disruptions;
