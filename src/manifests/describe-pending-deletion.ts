import type { KubernetesObject } from '../api/meta.ts';
import { inUseFinalizer } from '../api/names.ts';
import { findRemovalRule } from '../api/removal-rule.ts';

/** Explains that a declared object waits for its deletion, and how to get it back. A deletion cannot be withdrawn. */
export function describePendingDeletion(live: KubernetesObject): string {
  const { name, namespace, finalizers = [] } = live.metadata;
  const start = 'it is being deleted, and will be recreated afterwards';
  const manual = 'see "An object that is being deleted" in docs/how-to/gitops.md';
  const place = namespace === undefined ? '' : ` -n ${namespace}`;
  if (findRemovalRule(live)?.holds === 'nothing' && finalizers.join() === inUseFinalizer) {
    const patch = `kubectl patch ${live.kind.toLowerCase()} ${name}${place} --type merge -p '{"metadata":{"finalizers":null}}'`;
    return `${start}; to recreate it now, remove its finalizer: ${patch}`;
  }
  const way = finalizers.includes(inUseFinalizer)
    ? 'detach what uses it, and do not remove its finalizer'
    : `it waits for ${finalizers.length === 0 ? 'its contents' : `the finalizer ${finalizers.join(', ')}`}`;
  return `${start}; ${way}; ${manual}`;
}
