// The action Move sets `spec.moveToPool` and the root device's pool, and the member copies the disk. Afterwards the action
// removes that field, and after a failure it names the former pool again.
import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { findBackupRestoreClaim } from '../api/instance/claim.ts';
import { classifyProgress, findSpecRejection } from '../api/instance/instance-progress.ts';
import { buildRootOnPool, findRootDevice, type RootDevice } from '../api/instance/root-device.ts';
import { fail, planWaitForFix, succeed, type OperationFacts, type Step } from './step.ts';

type MoveFacts = OperationFacts<Instance | undefined>;

export function planPoolMove(facts: OperationFacts<Instance>): Step {
  const { operation, target } = facts;
  const { pool = '' } = operation.spec;
  const root = readRoot(facts, target);
  const isRequested = target.spec.moveToPool === pool && root.disk?.pool === pool;
  if (operation.status?.applied === true)
    return isRequested
      ? followMove(target, pool)
      : fail('Withdrawn', `another write has changed spec.moveToPool or the pool of device ${root.name}`);
  if (isRequested) return { kind: 'applied' };
  const formerRoot = {
    device: root.name,
    ...(target.spec.devices?.[root.name] === undefined && { inherited: true }),
    ...(root.disk?.pool !== undefined && { pool: root.disk.pool }),
  };
  // Stored before the write, so that a new leader can revert it.
  if (!isDeepStrictEqual(operation.status?.formerRoot, formerRoot)) return { kind: 'remember', formerRoot };
  const patch = { spec: { devices: buildRootOnPool(root, pool), moveToPool: pool } };
  return { kind: 'patch', object: target, patch };
}

/** Whether the member may be copying the disk. It finishes a copy even if the request is withdrawn. */
export function hasPoolMoveBegun({ operation, target }: MoveFacts): boolean {
  if (operation.status?.applied !== true || target === undefined) return false;
  const progress = classifyProgress(target);
  return progress.kind === 'waiting' && !progress.isStalled && !progress.isMemberOffline;
}

export function planPoolMoveCleanup(facts: MoveFacts): Step | undefined {
  const { operation, target } = facts;
  const { applied, formerRoot, outcome } = operation.status ?? {};
  const { pool } = operation.spec;
  if (applied !== true || target === undefined || target.spec.moveToPool !== pool) return undefined;
  const root = readRoot(facts, target);
  const isUnchanged = root.name === formerRoot?.device && root.disk?.pool === pool;
  if (outcome?.phase === 'Succeeded' || !isUnchanged)
    return { kind: 'patch', object: target, patch: { spec: { moveToPool: null } } };
  // Otherwise the instance would stay stopped while its member retries the move.
  const device = formerRoot.inherited === true ? null : { disk: { pool: formerRoot.pool ?? null } };
  const patch = { spec: { devices: { [root.name]: device }, moveToPool: null } };
  return { kind: 'patch', object: target, patch, by: 'requester' };
}

function readRoot({ profiles = [] }: MoveFacts, instance: Instance): RootDevice {
  return findRootDevice(instance, (name) => profiles.find(({ metadata }) => metadata.name === name));
}

function followMove(instance: Instance, pool: string): Step {
  const { metadata, status } = instance;
  const failWith = (reason: string, cause: string): Step =>
    fail(reason, `moving it to pool ${pool} failed: ${cause}`);
  const ready = findCondition(status, 'Ready');
  if (ready?.reason === 'Failed' && ready.observedGeneration === metadata.generation)
    return failWith('Failed', ready.message);
  const progress = classifyProgress(instance);
  if (progress.kind === 'waiting') {
    const rejection = progress.isStalled ? findSpecRejection(instance) : undefined;
    return rejection === undefined ? planWaitForFix(progress) : failWith('Unresolved', rejection);
  }
  // The member moves no disk during these, although the instance may be ready.
  if ((status?.move ?? findBackupRestoreClaim(instance)) !== undefined)
    return { kind: 'wait', message: `waiting for ${status?.claim?.holder ?? 'its move'}` };
  const prepared = findCondition(status, 'Prepared');
  return prepared?.reason === 'MoveNeeded' ? failWith('NotMoved', prepared.message) : succeed();
}
