import type { JsonObject } from '../../base/json-object.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { decodeEntryCached } from '../admission/store-view.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { BoundPolicy } from './bound-policies.ts';
import { selects } from './matches-resources.ts';

export type ParamSearch =
  /** The policy runs once for each. It has one undefined entry if there are no parameters. */
  | { readonly params: readonly (JsonObject | undefined)[]; readonly problem?: undefined }
  | { readonly problem: string; readonly isOfPolicy?: true };

export function findParamKind(
  registry: KindRegistry,
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
): ResourceKind | undefined {
  // A view has no stored objects of its own.
  return registry
    .list()
    .find(
      (one) => one.apiVersion === apiVersion && one.served.kind === kind && one.served.view === undefined,
    );
}

/** Finds a binding's parameters for a write in `namespace`. The problems have Kubernetes' wording. */
export function findParams(
  { binding, policy }: BoundPolicy,
  namespace: string | undefined,
  { registry, store }: { readonly registry: KindRegistry; readonly store: StoreReader },
): ParamSearch {
  const { paramKind } = policy.spec;
  const { paramRef } = binding.spec;
  if (paramKind === undefined) return { params: [undefined] };
  const kind = findParamKind(registry, paramKind);
  if (kind === undefined) {
    const type = `${paramKind.apiVersion.includes('/') ? '' : '/'}${paramKind.apiVersion}, Kind=${paramKind.kind}`;
    return { problem: `failed to find resource referenced by paramKind: '${type}'`, isOfPolicy: true };
  }
  if (paramRef === undefined) return { params: [undefined] };
  const { name = '', namespace: named = '' } = paramRef;
  const home = named === '' ? namespace : named;
  if (kind.served.namespaced && home === undefined)
    return {
      problem: 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources',
    };
  if (!kind.served.namespaced && named !== '')
    return { problem: 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`' };
  const prefix = kind.served.namespaced ? `${kind.prefix}${home}/` : kind.prefix;
  const entries = name === '' ? store.range(prefix).entries : [store.get(prefix + name) ?? []].flat();
  const params = entries
    .map((entry) => decodeEntryCached(entry) as JsonObject) // validated when written
    .filter((object) => selects(paramRef.selector, object));
  return params.length === 0 && paramRef.parameterNotFoundAction === 'Deny'
    ? { problem: 'no params found for policy binding with `Deny` parameterNotFoundAction' }
    : { params };
}
