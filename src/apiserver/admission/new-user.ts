import { instances } from '../../api/generated/resources.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import { isRestoredIntoPool } from '../../api/pending-deletion.ts';
import { resourceOfKind } from '../../api/references/find-references.ts';
import { listHeld } from '../../api/references/list-held.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/**
 * Refuses a new reference that would keep an object from completing its deletion. A new instance is accepted, because it does
 * not start, and its conditions say why. So are the cluster's own writes, which copy references that already exist.
 */
export const admitNewUser: AdmissionRule = (
  { kind, object, place, stored, subresource, user },
  { store },
) => {
  if (kind.served.group !== musterGroup || object === undefined || subresource !== undefined)
    return undefined;
  if (stored === undefined && kind.prefix === prefixOf(instances)) return undefined;
  if (user.groups.includes(controllersGroup) || user.groups.includes(membersGroup)) return undefined;
  const before = stored as KubernetesObject | undefined; // validated when it was stored
  const after = object as unknown as KubernetesObject; // validated before admission
  const known = before === undefined ? [] : listHeld(before);
  const view = viewStore(store);
  const doomed = listHeld(after)
    .filter((target) => !known.some((one) => one.kind === target.kind && one.name === target.name))
    .find((target) => {
      const used = view.get(resourceOfKind(target.kind), target);
      return used?.metadata.deletionTimestamp !== undefined && !isRestoredIntoPool(after, used);
    });
  if (doomed === undefined) return undefined;
  throw forbiddenWrite(
    kind,
    place.name,
    `${doomed.kind} "${doomed.name}" is being deleted, and accepts no new users; use another, or recreate it once it is gone`,
  );
};
