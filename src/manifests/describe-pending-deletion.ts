import type { KubernetesObject } from '../api/meta.ts';
import { inUseFinalizer } from '../api/names.ts';
import { findRemovalRule } from '../api/removal/find-removal-rule.ts';
import { asObject, valueAt } from '../base/json-object.ts';

/** Explains that a declared object waits for its deletion, and how to get it back. A deletion cannot be withdrawn. */
export function describePendingDeletion(live: KubernetesObject): string {
  const { name, namespace, finalizers = [] } = live.metadata;
  const start = 'it is being deleted, and will be recreated afterwards';
  const manual = 'see "An object that is being deleted" in docs/how-to/gitops.md';
  const place = namespace === undefined ? '' : ` -n ${namespace}`;
  if (findRemovalRule(live)?.holds === 'nothing' && finalizers.join() === inUseFinalizer) {
    const patch = `kubectl patch ${live.kind.toLowerCase()} ${name}${place} --type merge -p '{"metadata":{"finalizers":null}}'`;
    const devices = Object.values(asObject(valueAt(live, ['spec', 'devices'])));
    // A host detaches the NICs of a missing profile, and a guest may not request its address again.
    const hasNic = devices.some((device) => valueAt(device, ['type']) === 'nic');
    const caveat = hasNic ? ' and then restart its instances, whose NICs are replugged' : '';
    return `${start}; to recreate it now, remove its finalizer${caveat}: ${patch}`;
  }
  const way = finalizers.includes(inUseFinalizer)
    ? 'detach what uses it, and do not remove its finalizer'
    : `it waits for ${finalizers.length === 0 ? 'its contents' : `the finalizer ${finalizers.join(', ')}`}`;
  return `${start}; ${way}; ${manual}`;
}
