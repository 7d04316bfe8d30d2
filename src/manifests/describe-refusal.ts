import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { describeError } from '../base/describe-error.ts';
import { describeRef, refOf } from './object-ref.ts';

export function describeRefusal(object: KubernetesObject, error: unknown): string {
  return `${describeRef(refOf(object))}: ${explainRefusal(object, error)}`;
}

/** Never quotes a Secret's values: more people may read a plan, or the status of a Member or a GitRepository, than Secrets. */
export function explainRefusal(object: KubernetesObject, error: unknown): string {
  if (object.kind !== 'Secret' || !isApiError(error, 'Invalid', 'BadRequest', 'InternalError'))
    return describeError(error);
  // A key is left out too, because a typing error can turn a part of a value into one.
  const parts = (error.status.details?.causes ?? []).map(({ field = '' }) =>
    field.replace(/(?<=^(data|stringData))[.[][^]*/, ''),
  );
  const fields = [...new Set(parts)].join(', ');
  return `it is invalid${fields && ` in ${fields}`}; with its plain text, "kubectl apply --dry-run=server" shows why`;
}
