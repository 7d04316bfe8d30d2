import type { Condition, ObjectMeta } from '../../../src/api/meta.ts';

/** What waiting clients make of an object: they go on at `Current`, and give up at `Failed`. */
export type WaitStatus = 'Current' | 'Failed' | 'InProgress' | 'Terminating';

export interface Watched {
  readonly metadata: Pick<ObjectMeta, 'deletionTimestamp' | 'generation'>;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly Pick<Condition, 'message' | 'status' | 'type'>[];
    readonly [field: string]: unknown;
  };
}

/** The rules of kstatus for kinds that it does not know, by which Helm, Flux and kpt wait. */
export function readWaitStatus({ metadata, status = {} }: Watched): WaitStatus {
  const { observedGeneration } = status;
  if (metadata.deletionTimestamp !== undefined) return 'Terminating';
  if (observedGeneration !== undefined && observedGeneration !== metadata.generation) return 'InProgress';
  const decisive = findDecisive(status);
  if (decisive === undefined) return 'Current';
  if (decisive.type === 'Stalled') return 'Failed';
  return decisive.type === 'Ready' && decisive.status === 'True' ? 'Current' : 'InProgress';
}

/** All that `kubectl wait --for=condition=Ready` and Ansible look at. Ansible does not even compare generations. */
export function isReady({ status = {} }: Watched): boolean {
  return status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') ?? false;
}

/** What clients print when they give up, or when their time is over. */
export function readWaitMessage({ status = {} }: Watched): string {
  return findDecisive(status)?.message ?? '';
}

/** The first of the two that holds, in the order of the list; only without them `Ready`. */
function findDecisive({ conditions = [] }: NonNullable<Watched['status']>) {
  return (
    conditions.find(
      ({ type, status }) => (type === 'Reconciling' || type === 'Stalled') && status === 'True',
    ) ?? conditions.find(({ type }) => type === 'Ready')
  );
}
