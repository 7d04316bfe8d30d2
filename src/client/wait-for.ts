import { filter, firstValueFrom, map, throwError, timeout, type Observable } from 'rxjs';
import { apiError } from '../api/api-error.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import type { Change, WaitOptions } from './client.ts';

interface Reporting extends KubernetesObject {
  readonly status?: { readonly observedGeneration?: number; readonly conditions?: readonly Condition[] };
}

const longestMs = 2 ** 31 - 1;

/** `changes` holds the changes of one object, which `title` names in errors. */
export async function waitForCondition<T extends KubernetesObject>(
  changes: Observable<Change<T>>,
  title: string,
  type: string,
  { status = 'True', timeoutMs = 300_000 }: WaitOptions,
): Promise<T> {
  if (!(timeoutMs > 0 && timeoutMs <= longestMs))
    throw new RangeError(`timeoutMs must be from 1 to ${longestMs}`);
  let state = 'it does not exist';
  const holds = ({ type: change, object }: Change<T>): boolean => {
    if (change === 'DELETED') throw apiError('NotFound', `${title} was deleted before ${type} was ${status}`);
    const condition = findCurrent(object, type);
    const stalled = findCurrent(object, 'Stalled');
    if (condition?.status === status) return true;
    if (type === 'Ready' && status === 'True' && stalled?.status === 'True')
      throw apiError('Conflict', `${title} is stalled: ${stalled.message}`);
    state =
      condition === undefined
        ? 'it has no such condition for its current spec'
        : `${condition.reason}: ${condition.message}`;
    return false;
  };
  const giveUp = (): Error =>
    apiError('Timeout', `${type} of ${title} was not ${status} within ${timeoutMs} ms: ${state}`);
  return firstValueFrom(
    changes.pipe(
      filter(holds),
      map(({ object }) => object),
      timeout({ first: timeoutMs, with: () => throwError(giveUp) }),
    ),
  );
}

/** Returns undefined if the condition is absent, or describes an earlier generation of the spec. */
function findCurrent(
  { metadata: { generation = 0 }, status = {} }: Reporting,
  type: string,
): Condition | undefined {
  const condition = status.conditions?.find((one) => one.type === type);
  const observed = condition?.observedGeneration ?? status.observedGeneration ?? generation;
  return observed >= generation ? condition : undefined;
}
