// Finds the objects that keep a removed one for as long as they stay themselves.
import { namespaces } from '../../api/builtin.ts';
import { instances, instanceSets, networkACLs, storageVolumes } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { keyOfObject } from '../../manifests/object-ref.ts';
import { isLimit, listLimited } from './list-limited.ts';
import type { indexNeeds } from './list-needs.ts';

export interface Hold {
  readonly reason: 'InUse' | 'Limit';
  readonly holder: KubernetesObject;
  /** If the holder leaves too, it has to be gone, and not only terminating, before the held object is deleted. */
  readonly isBlocking: boolean;
}

export interface HoldInputs {
  readonly view: StoreView;
  readonly needs: ReturnType<typeof indexNeeds>;
  /** The objects that have left the manifests, by key. */
  readonly removed: ReadonlyMap<string, KubernetesObject>;
  /** Whether the manifests still have the object or its owner. */
  readonly isDeclared: (object: KubernetesObject) => boolean;
}

const workloadKinds = new Set([instances.kind, instanceSets.kind, storageVolumes.kind]);

/** `dependents` are deleted with the object, so whatever needs one of them holds it too. */
export function listHolds(
  object: KubernetesObject,
  dependents: readonly KubernetesObject[],
  inputs: HoldInputs,
): readonly Hold[] {
  const inside = new Set([object, ...dependents].map(keyOfObject));
  const own = keyOfObject(object);
  const uses = [...inside]
    .flatMap((key) => inputs.needs.get(key) ?? [])
    // An optional object may be withdrawn from its user, but must not vanish from one that is only left over.
    .filter(({ user, isOptional }) => isOptional !== true || isLeftOver(user, inputs))
    .map(({ key, user, isBlocking }): Hold => ({
      reason: 'InUse',
      holder: user,
      isBlocking: isBlocking && key === own,
    }));
  const isBlocking = object.kind === networkACLs.kind;
  const limits = listStillLimited(object, inputs).map((holder): Hold => ({
    reason: 'Limit',
    holder,
    isBlocking: isBlocking && holder.kind === instances.kind,
  }));
  return [...uses, ...limits].filter(({ holder }) => !inside.has(keyOfObject(holder)));
}

/** Leaves out what the removal deliberately frees: a namespace or a member that was not removed, and the manifests' own instances. */
function listStillLimited(limit: KubernetesObject, inputs: HoldInputs): readonly KubernetesObject[] {
  if (!isLimit(limit)) return [];
  const { view, removed, isDeclared } = inputs;
  const { namespace } = limit.metadata;
  const home = view.get(namespaces, { name: namespace ?? '' });
  const limited = listLimited(limit, view);
  const inHome =
    home !== undefined && limited.includes(home)
      ? [...removed.values()].filter(
          (one) => workloadKinds.has(one.kind) && one.metadata.namespace === namespace,
        )
      : [];
  return [...new Set([...(home === undefined ? [] : [home]), ...limited, ...inHome])].filter((one) =>
    workloadKinds.has(one.kind) ? !isDeclared(one) : isLeftOver(one, inputs),
  );
}

function isLeftOver(object: KubernetesObject, { removed }: HoldInputs): boolean {
  return removed.has(keyOfObject(object));
}
