import { findCondition } from '../../api/conditions.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { operations } from '../../api/generated/resources.ts';
import {
  buildOperation,
  isOperationUnavailable,
  isRenameOrMove,
  type OperationRequest,
  usesBackupRestore,
  restoresVolumes,
  targetNameOf,
} from '../../api/operation.ts';
import { hasFinished } from '../../operations/advance-operation.ts';
import { advanceLocally, buildLocalOperation, isLocalOperation } from '../../operations/run-locally.ts';
import type { Target } from '../../operations/step.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { WaitFlags } from '../program/flags.ts';
import { noteOnInterrupt } from './interrupt-note.ts';
import { openProgressLine } from './progress-line.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

/** How long the command follows an operation that reports no progress. A copy or the restore of a backup reports none while a disk is written. */
const timeoutMs = 120_000;

/** Creates an Operation. Returns undefined below the action's feature level, or if the user's role predates Operations. */
export async function createOperation(
  { clusterApi, signal }: Connection,
  target: Target,
  request: OperationRequest,
): Promise<Operation | undefined> {
  return clusterApi
    .create(operations, buildOperation(target, request) as Operation, signal)
    .catch((error: unknown) => {
      // the server generates its name
      if (isOperationUnavailable(error, request)) return undefined;
      throw error;
    });
}

/** Creates an Operation and follows it. If none can be created, this process runs the operation's steps itself. */
export async function runOperation(
  connection: Connection,
  target: Target,
  request: OperationRequest,
  flags: WaitFlags = {},
): Promise<void> {
  await followOperation(connection, await startOperation(connection, target, request), flags);
}

/** The first half of `runOperation`. The caller must follow the result, because it may exist only in this process. */
export async function startOperation(
  connection: Connection,
  target: Target,
  request: OperationRequest,
): Promise<Operation> {
  return (await createOperation(connection, target, request)) ?? buildLocalOperation(target, request);
}

/** Returns the Operation's success message. Ctrl-C cancels a copy; any other operation continues. */
export async function followOperation(
  connection: Connection,
  created: Operation,
  { wait }: WaitFlags,
): Promise<string> {
  const of = { ...created.spec.of, name: targetNameOf(created.spec) };
  const isCopy = createsResult(created);
  // These are followed even with --no-wait, until their write has been accepted, because the next commands may rely on it.
  if (wait === false && !isCopy && !isRenameOrMove(created.spec)) return '';
  // A copy that runs in this process cannot outlive the process, so every signal cancels such a copy.
  const isLocal = isLocalOperation(created);
  using interrupt = deferSignals(!isCopy ? [] : isLocal ? endingSignals : ['SIGINT']);
  using _ = isCopy
    ? undefined
    : noteOnInterrupt(`${of.name}: the cluster continues with it${describeCancelling(created)}`);
  using line = openProgressLine();
  let last = { progress: '', sinceMs: performance.now() };
  const evaluate = (operation: Operation): Operation | undefined => {
    const { progress = '', applied, byteProgress } = operation.status ?? {};
    if (hasFinished(operation) || (wait === false && applied === true)) return operation;
    if (progress !== last.progress) last = { progress, sinceMs: performance.now() };
    const stoodMs = performance.now() - last.sinceMs;
    if (isStuck(operation, stoodMs)) throw new Error(`${of.name}: ${progress}; ${describeRest(operation)}`);
    if (progress !== '') line.showIfLasting(`${of.name}: ${progress}`, stoodMs, byteProgress);
    return undefined;
  };
  const follow = isLocal ? advanceLocally : watchOperation;
  const { status } = await follow(connection, created, evaluate, interrupt.signal);
  if (wait === false && status?.applied === true) return '';
  const { phase, message = '' } = status?.outcome ?? {};
  if (phase !== 'Succeeded')
    throw new Error(
      `${of.name}: ${message}${isCopy ? '; everything that was created has been removed' : ''}`,
    );
  return message;
}

function createsResult({ spec }: Operation): boolean {
  return spec.action === 'Copy' || spec.action === 'Publish';
}

function isStuck(operation: Operation, stoodMs: number): boolean {
  const { spec, status } = operation;
  const isSilent = createsResult(operation) || usesBackupRestore(spec) || restoresVolumes(spec);
  const { reason = 'Running' } = findCondition(status, 'Ready') ?? {};
  // `Changed` does not mean blocked: it is the reason only between a cancellation and the controller's next pass.
  const isBlocked = reason !== 'Running' && reason !== 'Changed';
  return status?.outcome === undefined && (isBlocked || (!isSilent && stoodMs > timeoutMs));
}

function describeCancelling({ metadata: { name, namespace = '', resourceVersion } }: Operation): string {
  return resourceVersion === undefined
    ? ''
    : `; to cancel it, run: kubectl delete operation -n ${namespace} ${name}`;
}

function describeRest({ metadata: { name, namespace = '', resourceVersion } }: Operation): string {
  if (resourceVersion === undefined) return 'it continues once that is fixed';
  return `it continues in the background, or cancel with "kubectl delete operation -n ${namespace} ${name}"`;
}

function watchOperation(
  connection: Connection,
  { metadata }: Operation,
  evaluate: (operation: Operation) => Operation | undefined,
  interrupt: AbortSignal,
): Promise<Operation> {
  const { clusterApi, signal } = connection;
  const cancel = (): Promise<Operation> =>
    clusterApi.mergePatch(operations, metadata, { spec: { cancel: true } }, {}, signal);
  return watchUntil(connection, operations, metadata, async (seen) => {
    if (seen === undefined)
      throw new Error(`operation ${metadata.name} was deleted while this command waited for it`);
    return evaluate(
      interrupt.aborted && seen.spec.cancel !== true ? await retryDuringElection(cancel) : seen,
    );
  });
}

export const endingSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Aborts `signal` instead of exiting. The same signal again ends the program. */
export function deferSignals(
  names: readonly NodeJS.Signals[],
): Disposable & { readonly signal: AbortSignal } {
  const interrupted = new AbortController();
  const note = (): void => interrupted.abort(new Error('interrupted'));
  for (const name of names) process.once(name, note);
  return {
    signal: interrupted.signal,
    [Symbol.dispose]: () => names.forEach((name) => process.off(name, note)),
  };
}
