import { isApiError } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath, type ObjectName, type Resource } from '../../src/api/resource.ts';
import { request, sleep } from './request.ts';

export function readObject<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName): Promise<T> {
  return request(resourcePath(resource, name));
}

/** Polls until `evaluate` returns a value or throws. */
export async function waitFor<T extends KubernetesObject, R>(
  resource: Resource<T>,
  { metadata }: T,
  evaluate: (current: T) => R | undefined,
  deadlineMs = 30_000,
): Promise<R> {
  const endMs = performance.now() + deadlineMs;
  for (let pauseMs = 50; performance.now() < endMs; pauseMs = Math.min(2 * pauseMs, 1_000)) {
    await sleep(pauseMs);
    const current = await readObject(resource, metadata).catch((error: unknown) => {
      // Keep polling: the cluster continues the work through a member failure or a leader change.
      if (isApiError(error) && error.code < 500) throw error;
    });
    const answer = current && evaluate(current);
    if (answer !== undefined) return answer;
  }
  throw new Error(`Timed out after ${deadlineMs / 1_000} s waiting for ${resource.kind} ${metadata.name}.`);
}
