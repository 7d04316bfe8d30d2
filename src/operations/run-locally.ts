// The fallback of a client that cannot create an Operation: it runs the same steps with its own permissions.
import { randomUUID } from 'node:crypto';
import type { Operation } from '../api/generated/operation.ts';
import { buildOperation, type OperationRequest } from '../api/operation.ts';
import { systemClock } from '../base/clock.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { pollUntil, type Waiter } from '../runtime/watch-until.ts';
import { advanceOperation } from './advance-operation.ts';
import type { Target } from './step.ts';

const stepMs = 100;

/** Builds an Operation that exists only in this process. */
export function buildLocalOperation(
  target: Target,
  request: OperationRequest,
  annotations: Record<string, string> = {},
): Operation {
  const { metadata, ...rest } = buildOperation(target, request);
  const creationTimestamp = new Date(systemClock.now()).toISOString();
  return {
    ...rest,
    metadata: { ...metadata, annotations, name: '', uid: randomUUID(), creationTimestamp },
    status: { targetUID: target.metadata.uid },
  };
}

export function isLocalOperation({ metadata }: Operation): boolean {
  return metadata.resourceVersion === undefined;
}

/** Advances the operation until `evaluate` returns it or throws. `interrupt` cancels it. */
export function advanceLocally(
  { clusterApi, signal }: Waiter,
  created: Operation,
  evaluate: (operation: Operation) => Operation | undefined,
  interrupt?: AbortSignal,
): Promise<Operation> {
  const clients = { own: clusterApi, requester: clusterApi };
  let operation = created;
  return pollUntil({ signal }, stepMs, async () => {
    const next = { ...operation, spec: { ...operation.spec, cancel: interrupt?.aborted === true } };
    const status = await retryDuringElection(() =>
      advanceOperation(clients, next, systemClock.now(), signal),
    );
    operation = { ...next, status };
    return evaluate(operation);
  });
}
