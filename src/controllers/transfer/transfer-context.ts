import { findCondition } from '../../api/conditions.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import type { Transfer, TransferSpec, TransferStatus } from '../../api/generated/transfer.ts';
import { keepCloudInitId } from '../../api/instance/cloud-init-id.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import type { Condition, KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { isInstance, type InstanceOrVolume } from '../../reconcilers/transfer/evaluate-plan.ts';
import type { TransferEndpoint } from './transfer-endpoint.ts';

/** One reconcile of a Transfer. Each phase is idempotent, because it checks both sides for what is already done. */
export interface TransferContext {
  readonly stored: Transfer;
  readonly spec: TransferSpec;
  /** The draft status, which is written before the next phase begins. */
  readonly status: TransferStatus;
  readonly run: string;
  readonly source: TransferEndpoint;
  readonly target: TransferEndpoint;
  readonly nowMs: number;
  readonly warn: (reason: string, message: string) => void;
}

export type PhaseName = NonNullable<TransferStatus['phase']>;

export interface PhaseWait {
  readonly waitsFor: string;
  /** A step failed and will be retried. */
  readonly isProblem?: boolean;
}

export type Phase = (context: TransferContext) => Promise<PhaseName | PhaseWait>;

/** A permanent failure, which no retry would fix. */
export class TransferRefused extends Error {
  override readonly name = 'TransferRefused';
}

export interface DiskCopyPair {
  readonly original: SnapshotOf & { readonly uid: string };
  readonly copy: SnapshotOf;
}

/** Pairs each original disk with its copy. The object that the Transfer names comes first, then its volumes. */
export function listDiskCopyPairs({ spec, status }: TransferContext): readonly DiskCopyPair[] {
  return (status.disks ?? []).map((original, index) => ({
    original,
    copy: { kind: original.kind, name: index === 0 ? (spec.name ?? original.name) : original.name },
  }));
}

export async function requireSourceObject(
  { source }: TransferContext,
  { original }: DiskCopyPair,
): Promise<InstanceOrVolume> {
  const found = await source.getDisk(original);
  if (found?.metadata.uid === original.uid && found.metadata.deletionTimestamp === undefined) return found;
  throw new TransferRefused(`${describeSnapshotSource(original)} was deleted ${source.where}`);
}

export async function requireCopy(
  { target }: TransferContext,
  { copy }: DiskCopyPair,
): Promise<InstanceOrVolume> {
  const found = await target.getDisk(copy);
  if (found !== undefined && found.metadata.deletionTimestamp === undefined) return found;
  throw new TransferRefused(`${describeSnapshotSource(copy)} was deleted ${target.where}`);
}

/** Builds a wait that includes the message of the object's `Ready` condition. */
export function buildWaitForReady(
  what: string,
  { where }: TransferEndpoint,
  { status }: { readonly status?: { conditions?: Condition[] | undefined } | undefined },
): PhaseWait {
  const ready = findCondition(status, readyCondition);
  const why = ready?.status === 'True' || !ready?.message ? '' : `: ${ready.message}`;
  const isProblem = ready?.reason === 'Failed' || findCondition(status, 'Stalled') !== undefined;
  return { waitsFor: `${what} ${where}${why}`, isProblem };
}

/** Returns the first wait that reports a problem, or else the first wait. */
export function chooseWaitToReport(waits: readonly (PhaseWait | undefined)[]): PhaseWait | undefined {
  return waits.find((one) => one?.isProblem === true) ?? waits.find((one) => one !== undefined);
}

/** Whether it copies an instance within its namespace. The volumes then stay the original's. */
export function isBesideOriginal({ spec, stored }: TransferContext): boolean {
  const isCopy = spec.mode === 'Copy' || spec.mode === 'Refresh';
  return isCopy && spec.of.kind === 'Instance' && spec.targetNamespace === stored.metadata.namespace;
}

/** What is moved or replicated must not run its first-boot scripts again. */
export async function readKeptIdentity(
  { spec, source }: TransferContext,
  original: InstanceOrVolume,
): Promise<Readonly<Record<string, string>>> {
  if (!isInstance(original) || (spec.mode !== 'Move' && spec.mode !== 'Replicate')) return {};
  return keepCloudInitId(
    original,
    expandWithExistingProfiles(original, await source.readProfiles()).cloudInit,
  );
}

/** Marks an object that a transfer has created for an instance that needs it. */
const carriedAnnotation = 'muster.dev/carried';

export function carriedMetadata(name: string): ObjectMeta {
  return { name, annotations: { [carriedAnnotation]: 'true' } };
}

/** Replication keeps what it has carried equal to its original. What the target has created itself is never changed. */
export function isKeptInSync({ spec }: TransferContext, { metadata }: KubernetesObject): boolean {
  return spec.mode === 'Replicate' && metadata.annotations?.[carriedAnnotation] === 'true';
}
