import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { networks, profiles } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import {
  findHostAccess,
  listDeniedHostAccess,
  listNetworkGrants,
  type HostGrant,
} from '../../api/instance/host-access.ts';
import type { KubernetesObject } from '../../api/meta.ts';

/**
 * Returns the `hostAccess` grants that a preseed's object needs. They need no confirmation, because only the host's root can
 * apply a preseed.
 */
export function planGrants(object: KubernetesObject): readonly HostGrant[] {
  if (object.kind === networks.kind) return listNetworkGrants(object as Network); // the kind was checked
  if (object.kind !== profiles.kind) return [];
  const { name, namespace = '' } = object.metadata;
  const asked = expandWithExistingProfiles({ spec: { profiles: [name] } }, () => object as Profile); // the kind was checked
  const fields = Map.groupBy(
    listDeniedHostAccess(asked, findHostAccess(undefined, object.metadata)),
    ({ field }) => field,
  );
  const granted = [...fields].map(([field, denials]) => {
    const entries = denials.flatMap(({ entry }) => entry ?? []);
    return [field, entries.length === 0 ? true : [...new Set(entries)]] as const;
  });
  // Grant to the whole namespace, because any of its instances can use the profile.
  return granted.length === 0 ? [] : [{ instances: [`${namespace}/*`], ...Object.fromEntries(granted) }];
}
