// The action Rename creates the Instance with `spec.renamedFrom`, and removes that field afterwards, or the Instance after a
// failure. The rename controller and the member do the handover.
import type { Instance } from '../api/generated/instance.ts';
import { isGrantAwaited } from '../api/instance/awaited-grant.ts';
import { buildRenamedInstance, findRenameLoss } from '../api/instance/build-renamed-instance.ts';
import { classifyProgress } from '../api/instance/instance-progress.ts';
import { canRollBackRename, findRenameStage, type RenameStage } from '../api/instance/rename-stage.ts';
import { isCreatedBy } from './plan-copy.ts';
import {
  createdByAnnotation,
  fail,
  planWaitForFix,
  planWaitUntilReady,
  type OperationFacts,
  type Step,
} from './step.ts';

export type RenameFacts = OperationFacts<Instance | undefined>;

/** A rename that cannot begin must not stop the instance at some later time. This is less than a command waits. */
const startTimeoutMs = 110_000;
/** The reasons of an outcome that was decided before the handover began. */
const earlyReasons = new Set(['Cancelled', 'Deleted', 'NotStarted', 'Stalled']);

export function planRename(facts: RenameFacts): Step {
  const { spec, status } = facts.operation;
  const successor = findSuccessor(facts);
  if (status?.applied !== true) return successor === undefined ? createSuccessor(facts) : { kind: 'applied' };
  if (successor === undefined || successor.metadata.deletionTimestamp !== undefined)
    return fail('Deleted', `instance "${spec.to?.name ?? ''}" was deleted`);
  const { name } = successor.metadata;
  switch (findRenameStage(findFormer(facts), successor)) {
    case 'Waiting':
      return awaitHandover(facts, successor);
    case 'HandingOver':
      return followHandover(facts, successor);
    // An instance with this field is not healed.
    case 'HandedOver':
      return { kind: 'patch', object: successor, patch: { spec: { renamedFrom: null } }, by: 'own' };
    case 'Done':
      return planWaitUntilReady(classifyProgress(successor), `it was renamed to ${name}, but: `);
    case 'SourceGone':
      return fail('Deleted', `instance "${spec.of.name}" was deleted, or renamed by another request`);
    case 'Withdrawn':
      return fail('Withdrawn', `spec.renamedFrom of ${name} was removed; ${spec.of.name} was not renamed`);
  }
}

/** Returns undefined if the operation has no new instance, or that is being deleted. */
export function readRenameStage(facts: RenameFacts): RenameStage | undefined {
  const successor = findSuccessor(facts);
  return successor === undefined || successor.metadata.deletionTimestamp !== undefined
    ? undefined
    : findRenameStage(findFormer(facts), successor);
}

export function hasRenameBegun(facts: RenameFacts): boolean {
  const stage = readRenameStage(facts);
  return stage === 'HandingOver' || stage === 'HandedOver';
}

export function planRenameCleanup(facts: RenameFacts): Step | undefined {
  const { spec, status } = facts.operation;
  const successor = findSuccessor(facts);
  if (successor === undefined) return undefined;
  const { name, deletionTimestamp } = successor.metadata;
  if (deletionTimestamp !== undefined) return { kind: 'wait', message: `deleting ${name}` };
  if (hasRenameBegun(facts) && earlyReasons.has(status?.outcome?.reason ?? '')) return { kind: 'resume' };
  if (!canRollBackRename(findFormer(facts), successor)) return undefined;
  if (spec.to?.keep === true && status?.outcome?.reason === 'Deleted') return undefined;
  // A profile may have protected it since its creation.
  if (successor.spec.security?.protectedFromDeletion !== false)
    return {
      kind: 'patch',
      object: successor,
      patch: { spec: { security: { protectedFromDeletion: false } } },
    };
  return { kind: 'withdraw', object: successor };
}

function findSuccessor(facts: RenameFacts): Instance | undefined {
  return isCreatedBy(facts) ? (facts.result as Instance) : undefined; // the result has the kind of the target
}

function findFormer({ target, deletedTarget }: RenameFacts): Instance | undefined {
  return target ?? (deletedTarget as Instance | undefined); // admission allows no volume
}

function createSuccessor({ operation: { metadata, spec }, result, target }: RenameFacts): Step {
  const { name = '' } = spec.to ?? {};
  if (target === undefined) return fail('Deleted', `instance "${spec.of.name}" was deleted`);
  if (result !== undefined) return fail('AlreadyExists', `instance "${name}" already exists`);
  const loss = findRenameLoss(target);
  if (loss !== undefined) return fail('Blocked', loss);
  const successor = buildRenamedInstance(target, name);
  const annotations = { ...successor.metadata.annotations, [createdByAnnotation]: metadata.uid ?? '' };
  return { kind: 'create', object: { ...successor, metadata: { ...successor.metadata, annotations } } };
}

function awaitHandover({ operation, nowMs }: RenameFacts, successor: Instance): Step {
  const { metadata, spec } = operation;
  if (isGrantAwaited(operation, successor, nowMs)) return { kind: 'wait', message: 'waiting for a grant' };
  const progress = classifyProgress(successor);
  if (progress.kind === 'done') return { kind: 'wait', message: 'waiting for the handover' };
  if (spec.to?.keep === true) return planWaitForFix(progress);
  const problem = `${successor.metadata.name}: ${progress.message}; ${spec.of.name} was not renamed`;
  if (progress.isStalled) return fail('Stalled', problem);
  const waitedMs = nowMs - Date.parse(metadata.creationTimestamp ?? '');
  return spec.timeoutSeconds === undefined && waitedMs > startTimeoutMs
    ? fail('NotStarted', problem)
    : planWaitForFix(progress);
}

function followHandover(facts: RenameFacts, successor: Instance): Step {
  if (isGrantAwaited(facts.operation, successor, facts.nowMs))
    return { kind: 'wait', message: 'waiting for a grant' };
  const progress = classifyProgress(successor);
  return progress.kind === 'waiting'
    ? planWaitForFix(progress)
    : { kind: 'wait', message: 'deleting the former name' };
}
