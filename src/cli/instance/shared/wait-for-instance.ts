import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { openProgressLine } from '../../shared/progress-line.ts';
import {
  findPlacementFailure,
  type Progress,
  type WaitingProgress,
} from '../../../api/instance/instance-progress.ts';
import { findByteProgress } from '../../../api/byte-progress.ts';
import { waitFor } from '../../../runtime/wait-for.ts';

const timeoutMs = 120_000;
/**
 * How long an instance may stay unplaced. That is enough for a new pool or network, and waiting longer does not help if
 * capacity is missing.
 */
const placementTimeoutMs = 10_000;
/** The limit for the whole command. It exceeds the waits, so that the command can report what it was waiting for. */
export const instanceCommandMs = 2 * timeoutMs + 30_000;

export interface AwaitedInstanceState {
  readonly evaluate: (instance: Instance) => Progress;
  /** The awaited state, for messages, such as "is stopped". */
  readonly done: string;
}

/** Waits for the requested state, and shows the cause of a delay. Returns undefined if the instance is deleted or recreated. */
export async function waitForInstance(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  given: Instance,
  { evaluate, done }: AwaitedInstanceState,
): Promise<Instance | undefined> {
  const { name } = given.metadata;
  let endMs = performance.now() + timeoutMs;
  using line = openProgressLine();
  const check = (instance: Instance): string | true => {
    const progress = evaluate(instance);
    if (progress.kind === 'waiting') {
      refuseToWait(instance, progress, done);
      return progress.message;
    }
    line.clear();
    if (progress.lacks !== undefined) console.error(`${name} ${done}, but: ${progress.lacks}`);
    return true;
  };
  return await waitFor(connection, instances, given, check, {
    rereads: true,
    stallMs: Infinity,
    onWaiting(message, stoodMs, instance) {
      if (stoodMs > placementTimeoutMs) refuseUnplaced(instance);
      // Work that reports its progress may take any time, as long as it advances.
      if (stoodMs === 0 && isCopying(instance)) endMs = performance.now() + timeoutMs;
      if (performance.now() > endMs) throw explainTimeout(name, message);
      line.showIfLasting(`${name}: ${message}`, stoodMs, findByteProgress(instance));
    },
  });
}

/** Whether its image or its disk is being fetched, unpacked or moved. */
function isCopying({ status }: Instance): boolean {
  const reasons = status?.conditions?.map(({ reason }) => reason) ?? [];
  return (
    status?.move !== undefined ||
    reasons.some((reason) => reason === 'Preparing' || reason.startsWith('Image'))
  );
}

function refuseToWait(
  { metadata: { name }, spec, status }: Instance,
  { isMemberOffline, isStalled, message }: WaitingProgress,
  done: string,
): void {
  if (isMemberOffline) {
    const member = status?.member ?? spec.placement?.member ?? '';
    throw new Error(`member ${member} is offline; ${name} ${done} when it is back`);
  }
  if (isStalled) {
    const hasData = status?.imageDigest !== undefined || spec.renamedFrom !== undefined;
    const wayOut = hasData ? '' : `, or cancel with "muster delete ${name}"`;
    throw new Error(`${name}: ${message}; it continues once that is fixed${wayOut}`);
  }
}

function refuseUnplaced(instance: Instance): void {
  const { name } = instance.metadata;
  const message = findPlacementFailure(instance);
  if (message === undefined) return;
  throw new Error(
    `${name}: ${message}; it continues once a suitable member is available, or cancel with "muster delete ${name}"`,
  );
}

function explainTimeout(name: string, message: string): Error {
  const seconds = timeoutMs / 1_000;
  return new Error(
    `${name} after ${seconds} s: ${message}; it continues in the background, and "muster info ${name}" shows its progress`,
  );
}
