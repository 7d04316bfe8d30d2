import { buildCapture } from '../api/capture/build-capture.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { Image } from '../api/generated/image.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { OperationTo, Operation } from '../api/generated/operation.ts';
import { images } from '../api/generated/resources.ts';
import { classifyProgress, findPlacementFailure } from '../api/instance/instance-progress.ts';
import { withoutMacAndIpAddresses } from '../api/instance/without-one-shot-requests.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { stalledAfterMs } from '../api/report-condition.ts';
import { asObject } from '../base/json-object.ts';
import { applyMergePatch } from '../base/merge-patch.ts';
import { mergeDiff } from '../runtime/commit.ts';
import { nameSnapshotFor, planSnapshotWait, nameTemporarySnapshotFor } from './plan-snapshot.ts';
import { planVolumeCopies, withVolumeCopies } from './plan-volume-copies.ts';
import {
  fail,
  planWaitUntilReady,
  hasDisk,
  isInstance,
  succeed,
  type OperationFacts,
  type Step,
  type Target,
  createdByAnnotation,
} from './step.ts';
import { isGrantAwaited } from '../api/instance/awaited-grant.ts';

/** Plans the actions Copy and Publish, which take a snapshot and create the result from it. */
export function planCopy(facts: OperationFacts): Step {
  const {
    operation: { spec, status },
    result,
  } = facts;
  if (status?.applied === true) return fail('Deleted', `${spec.to?.name ?? ''} was deleted or replaced`);
  if (result !== undefined && spec.to?.replace !== true)
    return fail('AlreadyExists', `${result.kind} "${result.metadata.name}" already exists`);
  if ((facts.snapshot ?? spec.snapshot) === undefined) return takeSnapshot(facts);
  return planSnapshotWait(facts) ?? planVolumeCopies(facts) ?? writeResult(facts);
}

/** Tracks the created copy or Image once it exists. From then on, the original may be deleted. */
export function trackCreatedObject(facts: OperationFacts<Target | undefined>): Step | undefined {
  const {
    operation: { metadata, status },
    result,
  } = facts;
  if (result === undefined) return undefined;
  if (!isCreatedBy(facts) && !(isImage(result) && result.spec.refresh === metadata.uid)) return undefined;
  if (status?.applied !== true) return { kind: 'applied' };
  return isImage(result) ? followImage(facts, result) : followCopy(facts, result);
}

function takeSnapshot(facts: OperationFacts): Step {
  const { operation, target, result, nowMs } = facts;
  // Fails if there is no disk yet, because the snapshot would capture some later moment.
  if (isInstance(target) ? !hasDisk(target) : target.status?.member === undefined)
    return fail('NoDisk', 'it has no disk yet');
  const { of, withVolumes } = operation.spec;
  const request = {
    ...nameTemporarySnapshotFor(operation),
    namespace: target.metadata.namespace ?? '',
    nowMs,
  };
  const object = buildCapture({ ...request, spec: { withVolumes: withVolumes === true } }, of);
  return {
    kind: 'create',
    object,
    ...(result === undefined && withVolumes !== true && { dryRunFirst: buildResult(facts) }),
  };
}

/** An Image that is replaced gets a new version. The old one serves until then. */
function writeResult(facts: OperationFacts): Step {
  const { operation, result } = facts;
  const object = buildResult(facts);
  if (result === undefined) return { kind: 'create', object };
  const wanted = { ...object.spec, refresh: operation.metadata.uid, description: result.spec.description };
  return { kind: 'patch', object: result, patch: { spec: mergeDiff(result.spec, wanted) } };
}

export function isCreatedBy({ operation, result }: OperationFacts<Target | undefined>): boolean {
  return (
    result !== undefined && result.metadata.annotations?.[createdByAnnotation] === operation.metadata.uid
  );
}

/** Returns the `spec.to` that gives the copy this spec. */
export function buildCopyTarget(target: Target, name: string, spec: object): OperationTo {
  return { name, patch: asObject(mergeDiff(buildCopySpec(target), spec)) };
}

/** Returns the original with the disks that its copy would get. The patch has not been validated yet. */
export function predictCopy<T extends Target>({ spec }: Operation, original: T): T {
  const { devices, pool, profiles } = asObject(
    applyMergePatch(buildCopySpec(original), spec.to?.patch ?? {}),
  );
  const changes = {
    devices: asObject(devices),
    pool,
    profiles: Array.isArray(profiles) ? profiles : undefined,
  };
  return { ...original, spec: { ...original.spec, ...changes } };
}

/** The spec of a copy, before `spec.to.patch`. */
function buildCopySpec({ spec }: Target): object {
  if ('pool' in spec) return { pool: spec.pool, size: spec.size, contentType: spec.contentType };
  return { ...withoutMacAndIpAddresses(spec), placement: undefined, running: false };
}

function buildResult(facts: OperationFacts): KubernetesObject & { readonly spec: object } {
  const { operation, target } = facts;
  const {
    metadata: { uid = '', namespace = '' },
    spec: { action, to },
  } = operation;
  const metadata = { name: to?.name ?? '', namespace, annotations: { [createdByAnnotation]: uid } };
  const snapshot = nameSnapshotFor(operation);
  const { apiVersion, kind } = target;
  if (action === 'Publish')
    return {
      apiVersion,
      kind: images.kind,
      metadata,
      spec: { source: { snapshot, compression: to?.compression }, type: (target as Instance).spec.type },
    }; // admission does not allow publishing a volume
  const spec = withVolumeCopies(facts, asObject(applyMergePatch(buildCopySpec(target), to?.patch ?? {})));
  return { apiVersion, kind, metadata, spec: { ...spec, from: { kind: 'Snapshot', name: snapshot } } };
}

function isImage(object: KubernetesObject): object is Image {
  return object.kind === images.kind;
}

function followCopy({ nowMs, operation }: OperationFacts<Target | undefined>, result: Target): Step {
  // A user has already changed the copy, so a failure, such as that of its start, must not delete it.
  if (hasDisk(result) && (result.metadata.generation ?? 1) > 1) return succeed();
  if (isGrantAwaited(operation, result, nowMs)) return { kind: 'wait', message: 'waiting for a grant' };
  // A stopped copy does not wait for a member with free capacity.
  const isOld = nowMs - Date.parse(result.metadata.creationTimestamp ?? '') > stalledAfterMs;
  const unplaced = isInstance(result) && isOld ? findPlacementFailure(result) : undefined;
  return unplaced === undefined ? planWaitUntilReady(classifyProgress(result)) : fail('Unplaced', unplaced);
}

function followImage(facts: OperationFacts<Target | undefined>, { metadata: { name }, status }: Image): Step {
  const isNew = isCreatedBy(facts);
  const { status: state, message = '' } = findCondition(status, isNew ? 'Ready' : 'UpToDate') ?? {};
  const hasResult = isNew
    ? state === 'True' || isTrue(status, 'Stalled')
    : status?.refreshed === facts.operation.metadata.uid;
  if (!hasResult) return { kind: 'wait', message: `image ${name}: ${message || 'being created'}` };
  return state === 'True'
    ? succeed()
    : fail('Stalled', isNew ? message : `image "${name}" keeps its old content: ${message}`);
}
