import { X509Certificate } from 'node:crypto';
import { setCondition } from '../../api/conditions.ts';
import { memberRotationCondition } from '../../api/cluster/authority.ts';
import { succeedsWithin } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { alignTimer } from '../../base/align-timer.ts';
import { isAborted } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import { applyRotationStep, type RotationStepDeps } from './apply-rotation-step.ts';
import { readRotationFile } from './rotation-file.ts';
import {
  isRotationUnfinished,
  rotationWithoutKeys,
  type CaRotation,
  type UnfinishedRotation,
} from './rotation-record.ts';
import type { StoredRotation } from './stored-rotation.ts';

export interface FollowRotationDeps extends RotationStepDeps {
  readonly record: StoredRotation;
  /** Authenticates as a controller. */
  readonly clusterApi: Pick<ClusterApi, 'get' | 'mergePatch'>;
}

// A fallback resync. Changes to the record wake the loop.
const lookEveryMs = 600_000;
const retryMs = 1_000;
const barrierMs = 5_000;

/** What a member must do about the stored CA rotation. */
type OwnDuty =
  | { readonly kind: 'rest' }
  | { readonly kind: 'carry out'; readonly exchange: UnfinishedRotation }
  /** The rotation finished without this member, and the new key is no longer in the store. */
  | { readonly kind: 'missed'; readonly exchange: CaRotation; readonly problem: string };

/** Applies each step of a CA rotation on this member, and reports it on the Member. Runs until aborted. */
export async function followRotation(deps: FollowRotationDeps, signal: AbortSignal): Promise<void> {
  const { context, record } = deps;
  const { clock } = context;
  const logger = context.logger.child({ part: 'authority' });
  using changes = createChangeWaiter([record], clock);
  const done: Done = { duty: '', isCurrent: false };
  while (!isAborted(signal)) {
    const isDone = await look(deps, done, signal).catch((error: unknown) => {
      if (!isAborted(signal)) {
        logger.warn({ reason: describeError(error) }, 'a step of the CA rotation failed, retrying');
      }
      return false;
    });
    await changes.wait(isDone ? alignTimer(clock, lookEveryMs) : retryMs, signal);
  }
}

interface Done {
  duty: string;
  /** Whether this member's cache has caught up since startup. A stale cache could make it apply a step that is over. */
  isCurrent: boolean;
}

/** Reconciles once. Returns false if it must be retried. */
async function look(deps: FollowRotationDeps, done: Done, signal: AbortSignal): Promise<boolean> {
  const { context, record } = deps;
  // Without quorum the rotation cannot advance either, so this member keeps its current certificates.
  if (!done.isCurrent)
    done.isCurrent = await succeedsWithin(context.clock, barrierMs, (until) => record.refresh(until), signal);
  if (!done.isCurrent) return false;
  const { revision, exchange } = record.read();
  const begun = await readRotationFile(context.dataDir);
  const duty = planRotationStep(exchange, begun, context.identity.authority.certPem);
  const key = `${duty.kind} ${revision}`;
  if (key === done.duty) return true;
  if (duty.kind === 'carry out') await applyRotationStep(deps, duty.exchange);
  if (duty.kind !== 'rest' && !(await report(deps, duty, signal))) return false;
  done.duty = key;
  return true;
}

/** Writes this member's progress to its Member. Returns whether the write succeeded. */
async function report(
  { context, clusterApi }: FollowRotationDeps,
  duty: Exclude<OwnDuty, { readonly kind: 'rest' }>,
  signal: AbortSignal,
): Promise<boolean> {
  const { config, clock, logger } = context;
  const { exchange } = duty;
  const conditionText =
    duty.kind === 'missed'
      ? ({ status: 'False', reason: 'Missed', message: duty.problem } as const)
      : ({ status: 'True', reason: exchange.step, message: describeStep(exchange) } as const);
  if (duty.kind === 'missed') logger.error({ problem: duty.problem }, 'this member missed the CA rotation');
  const edited = await editOwnStatus(
    clusterApi,
    { name: config.name, fieldManager: 'muster-authority' },
    (status) => {
      status.rotationID = rotationWithoutKeys(exchange).id;
      setCondition(status, { type: memberRotationCondition, ...conditionText }, clock.now());
    },
    signal,
  );
  return edited !== undefined;
}

function describeStep(exchange: CaRotation): string {
  const { step, id } = rotationWithoutKeys(exchange);
  switch (step) {
    case 'Trusted':
    case 'Returning':
      return `it signs with the old CA, and also trusts the new one (SHA-256 ${id})`;
    case 'Signing':
      return `it signs with the new CA (SHA-256 ${id}), and also trusts the old one`;
    case 'Ended':
      return `it trusts only the new CA (SHA-256 ${id})`;
    case 'Canceled':
      return `it trusts only the old CA, not the new one (SHA-256 ${id})`;
  }
}

/** Decides from the stored rotation, the one in this member's rotation file, and the PEM of its signing CA. */
export function planRotationStep(
  stored: CaRotation | undefined,
  begun: UnfinishedRotation | undefined,
  signing: string,
): OwnDuty {
  if (isRotationUnfinished(stored)) return { kind: 'carry out', exchange: stored };
  // No stored rotation: there never was one, or the store was restored from an older copy. Cancel any local one.
  if (stored === undefined) {
    return begun === undefined
      ? { kind: 'rest' }
      : { kind: 'carry out', exchange: { ...begun, step: 'Canceled' } };
  }
  if (begun?.newCert === stored.newCert) {
    return { kind: 'carry out', exchange: { ...begun, step: stored.step } };
  }
  const agreed = stored.step === 'Ended' ? stored.newCert : stored.formerCert;
  if (isSameKey(agreed, signing)) return { kind: 'rest' };
  const problem =
    'the CA was rotated while this member was offline, and all other members have finished: remove ' +
    'this member, and join its host again';
  return { kind: 'missed', exchange: stored, problem };
}

/** A different certificate with the same key is a renewal of the same CA. */
function isSameKey(certPem: string, other: string): boolean {
  return new X509Certificate(certPem).publicKey.equals(new X509Certificate(other).publicKey);
}
