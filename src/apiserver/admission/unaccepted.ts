import { isDeepStrictEqual } from 'node:util';
import { restoredByAnnotation } from '../../api/cluster/backup.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { clusters, profiles } from '../../api/generated/resources.ts';
import { listUngrantedHostAccess } from '../../api/instance/automatic-grants.ts';
import { unacceptedSettingsAnnotation } from '../../api/instance/awaited-grant.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { listRequiredRouteGrants } from '../../api/network/automatic-grants.ts';
import { instancePrefix, profilePrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { type StoreView, viewStore } from './store-view.ts';

/**
 * An automatic grant covers only what an administrator wrote. This marks what a tenant could otherwise slip into one: a
 * profile with a request for host access, and an instance that changes while it is imported. A tenant cannot remove the mark.
 */
export const markUnacceptedSettings: AdmissionRule = (
  { kind, object, stored, subresource, user },
  { authorizer, store },
) => {
  const isProfile = kind.prefix === profilePrefix;
  if ((!isProfile && kind.prefix !== instancePrefix) || object === undefined || subresource !== undefined)
    return undefined;
  // A profile's spec is a part of an instance's.
  const before = stored as Instance | undefined; // validated before admission
  const after = object as unknown as Instance; // validated before admission
  const marks = before?.metadata.annotations ?? {};
  const isSuspect = isProfile
    ? !isDeepStrictEqual(before?.spec, after.spec) && listNeeds(after).length > 0
    : before !== undefined && changesImport(before, after);
  if (!isSuspect && !(unacceptedSettingsAnnotation in marks)) return undefined;
  const granting = { verb: 'patch', group: musterGroup, resource: clusters.plural, name: clusterName };
  const isCopy = before === undefined && isCopyOfMarked(after, viewStore(store));
  if (!isCopy && authorizer.decide(user, granting).isAllowed) return undefined;
  const annotations = { ...after.metadata.annotations, [unacceptedSettingsAnnotation]: 'true' };
  return { object: withMetadata(object, { ...metadataOf(object), annotations }) };
};

function changesImport(before: Instance, after: Instance): boolean {
  const describe = (one: Instance) => [
    one.metadata.annotations?.[restoredByAnnotation],
    one.spec.profiles,
    listNeeds(one),
  ];
  const isImporting =
    before.metadata.annotations?.[restoredByAnnotation] !== undefined &&
    before.status?.imageDigest === undefined;
  return isImporting && !isDeepStrictEqual(describe(before), describe(after));
}

/** A client that copies a profile sends only its settings. */
function isCopyOfMarked(profile: Instance, view: StoreView): boolean {
  return view
    .list(profiles, profile.metadata.namespace)
    .filter(({ metadata }) => metadata.annotations?.[unacceptedSettingsAnnotation] !== undefined)
    .some(({ spec }) =>
      isDeepStrictEqual(new Set(listNeeds({ ...profile, spec })), new Set(listNeeds(profile))),
    );
}

function listNeeds(layer: Instance): readonly object[] {
  return (['container', 'virtual-machine'] as const).flatMap((type) => {
    const instance = { ...layer, spec: { ...layer.spec, type } };
    return [...listUngrantedHostAccess(undefined, instance, []), ...listRequiredRouteGrants(instance, [])];
  });
}
