import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { describeError } from '../base/describe-error.ts';
import { describeRef, refOf } from './object-ref.ts';

/** Never quotes a Secret's values: more people may read the status of a Member or a GitRepository than Secrets. */
export function describeRefusal(object: KubernetesObject, error: unknown): string {
  const name = describeRef(refOf(object));
  if (object.kind !== 'Secret' || !isApiError(error, 'Invalid', 'BadRequest'))
    return `${name}: ${describeError(error)}`;
  const fields = (error.status.details?.causes ?? []).map(({ field }) => field).join(', ');
  return `${name}: it is invalid${fields && ` in ${fields}`}; "kubectl apply --dry-run=server" shows why`;
}
